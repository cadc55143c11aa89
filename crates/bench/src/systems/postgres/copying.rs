//! `COPY`: the fastest way to bring many rows in.

use std::ops::Range;
use std::pin::pin;
use std::time::{Duration, UNIX_EPOCH};

use tokio_postgres::binary_copy::BinaryCopyInWriter;
use tokio_postgres::types::Type;

use super::Postgres;
use crate::persons::Persons;

const PERSONS: &str = "copy person (id, pin, cmnd, form, search_name, birth_date, domicile, version) from stdin binary";
const VERSIONS: &str =
    "copy person_version (person, version, record, office, recorded_at) from stdin binary";
/// Rows per transaction. Each commit waits for a standby, which limits its lag.
const COPIED_AT_ONCE: u64 = 250_000;

impl Postgres {
    /// Copies the first `count` persons in.
    pub(crate) async fn load(&self, persons: &Persons, count: u64) -> anyhow::Result<()> {
        for from in (0..count).step_by(COPIED_AT_ONCE as usize) {
            self.copy(persons, from..count.min(from + COPIED_AT_ONCE))
                .await?;
        }
        Ok(())
    }

    /// Copies the persons of these numbers with their versions in, two tables at once, and commits; a synchronous standby has them then.
    ///
    /// # Errors
    /// That the primary refuses.
    pub(crate) async fn copy(&self, persons: &Persons, numbers: Range<u64>) -> anyhow::Result<()> {
        let (one, other) = (self.connect(0).await?, self.connect(0).await?);
        let text = Type::TEXT;
        let columns = [
            Type::INT8,
            text.clone(),
            text.clone(),
            text.clone(),
            text.clone(),
            text.clone(),
            text.clone(),
            Type::INT4,
        ];
        let mut heads = pin!(BinaryCopyInWriter::new(
            one.copy_in(PERSONS).await?,
            &columns
        ));
        let columns = [Type::INT8, Type::INT4, Type::BYTEA, text, Type::TIMESTAMPTZ];
        let mut versions = pin!(BinaryCopyInWriter::new(
            other.copy_in(VERSIONS).await?,
            &columns
        ));
        let recorded = UNIX_EPOCH + Duration::from_secs(1_612_137_600);
        for number in numbers {
            let person = persons.registration(number);
            let id = i64::try_from(number + 1)?;
            let name = person.name().to_lowercase();
            heads
                .as_mut()
                .write(&[
                    &id,
                    &person.pin,
                    &person.cmnd(),
                    &person.form(),
                    &name,
                    &person.birth_date(),
                    &person.domicile(),
                    &1_i32,
                ])
                .await?;
            let office = &person.command.office;
            versions
                .as_mut()
                .write(&[&id, &1_i32, &person.record(), office, &recorded])
                .await?;
        }
        heads.finish().await?;
        versions.finish().await?;
        Ok(())
    }

    /// What persons and their versions take on disk, indexes included.
    ///
    /// # Errors
    /// That the primary does not answer.
    pub(crate) async fn bytes_of_persons(&self) -> anyhow::Result<u64> {
        let size =
            "select pg_total_relation_size('person') + pg_total_relation_size('person_version')";
        let row = self.connect(0).await?.query_one(size, &[]).await?;
        Ok(u64::try_from(row.get::<_, i64>(0))?)
    }
}
