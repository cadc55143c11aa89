//! Look-ups and searches for persons drawn evenly from the imported file.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Cursor, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Result, ensure};
use banyan_client::Client;
use banyan_import::forms::{Format, Reader, command_of};
use banyan_wire::v1::{self, command::Kind};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use super::{Registry, checked};
use crate::load::{self, Failure, Target};
use crate::search;
use crate::systems::Pins;
use crate::systems::banyan::Reads;

const READERS: usize = 4;
/// About half of the forms carry a PIN.
const SAMPLED_FORMS: u64 = 100_000;

#[derive(Default)]
pub(super) struct Sample {
    pub(super) pins: Vec<String>,
    names: Vec<(v1::PersonName, v1::Date)>,
}

impl Sample {
    /// Takes the line after each of many random offsets, to avoid parsing gigabytes.
    pub(super) fn of(forms: &Path, persons: u64) -> Result<Sample> {
        let (mut file, bytes) = (BufReader::new(File::open(forms)?), forms.metadata()?.len());
        let (mut lines, mut random) = (Vec::new(), ChaCha8Rng::seed_from_u64(1));
        file.read_until(b'\n', &mut lines)?;
        for _ in 0..SAMPLED_FORMS.min(persons) {
            file.seek(SeekFrom::Start(random.random_range(0..bytes)))?;
            file.skip_until(b'\n')?;
            file.read_until(b'\n', &mut lines)?;
        }
        let mut forms = Reader::open(
            Cursor::new(lines),
            Format::Csv,
            &Default::default(),
            &|| false,
        )?;
        let mut sample = Sample::default();
        while let Some(form) = forms.next_form()? {
            if let Ok(Some(Kind::RegisterPerson(person))) = command_of(form).map(|it| it.kind) {
                sample
                    .pins
                    .extend(Some(person.pin).filter(|pin| !pin.is_empty()));
                sample
                    .names
                    .extend(person.data.and_then(|data| data.name.zip(data.birth_date)));
            }
        }
        ensure!(!sample.pins.is_empty(), "no sampled form has a PIN");
        Ok(sample)
    }
}

impl Registry<'_> {
    pub(super) async fn reads(&mut self) -> Result<()> {
        let target = Arc::new(Reads {
            pins: Pins::of(self.sample.pins.clone()),
            clients: self.banyan.streams(READERS)?,
            nodes: self.banyan.voters(),
            linearizable: false,
        });
        let reads = checked(load::closed(&target, READERS, self.window).await)?;
        self.sheet.set("read_p50_ms", reads.p50_us as f64 / 1e3)?;
        self.sheet.set("read_p99_ms", reads.p99_us as f64 / 1e3)?;
        for kind in ["name_and_date", "name_only"] {
            let target = Arc::new(Searches {
                client: target.clients[0].clone(),
                requests: self
                    .sample
                    .names
                    .iter()
                    .map(|it| search::query(kind, it))
                    .collect(),
                next: AtomicUsize::new(0),
            });
            let searches = checked(load::closed(&target, 1, self.window).await)?;
            self.sheet
                .set(&format!("{kind}_searches"), searches.calls as f64)?;
            self.sheet
                .set(&format!("{kind}_p99_ms"), searches.p99_us as f64 / 1e3)?;
        }
        Ok(())
    }
}

struct Searches {
    client: Client,
    requests: Vec<v1::FindPersonsRequest>,
    next: AtomicUsize,
}

impl Target for Searches {
    type Request = v1::FindPersonsRequest;

    fn request(&self, _slot: usize) -> Self::Request {
        self.requests[self.next.fetch_add(1, Ordering::Relaxed) % self.requests.len()].clone()
    }

    async fn call(&self, _slot: usize, request: Self::Request) -> Result<u64, Failure> {
        let found = self.client.find_persons(None, request).await;
        if found
            .map_err(|error| error.to_string())?
            .answer
            .persons
            .is_empty()
        {
            return Err("a search found nobody".to_owned().into());
        }
        Ok(1)
    }
}
