//! The demo's reform of units, and life events in families that only imported forms have linked.

use anyhow::{Context as _, Result, bail, ensure};
use banyan_client::{Client, new_key};
use banyan_domain::CalendarDate;
use banyan_import::reforms;
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, command::Kind};

use crate::cluster::LocalCluster;
use crate::load::commands::{self, Known};
use crate::load::history::Pin;
use crate::reports::demo_report::Families;

/// The number of couples to whom something happens.
const COUPLES: u64 = 20;

/// Enters the merger of July 2025, which leaves 34 provinces.
pub(super) async fn reform(cluster: &LocalCluster, seed: u64) -> Result<()> {
    let centre = cluster.client(&cluster.centre_name())?;
    let since = Some(date_to_wire(CalendarDate::new(2025, 7, 1)?));
    for (index, reform) in (0..).zip(reforms::read(reforms::JULY_2025, &Default::default())?) {
        submit(
            &centre,
            commands::reform(v1::ReformUnits { since, ..reform }, seed, index),
        )
        .await?;
    }
    Ok(())
}

/// Applies a death, a divorce, a birth or a merge to each of some couples in `sample`, and checks
/// the effect on the spouse. Removes those couples from `sample`.
pub(super) async fn live(
    cluster: &LocalCluster,
    sample: &mut Vec<Pin>,
    seed: u64,
    day: CalendarDate,
) -> Result<Families> {
    let (centre, reviewer) = (
        cluster.client(&cluster.centre_name())?,
        cluster.client(&cluster.reviewer_name())?,
    );
    let events = Events {
        centre,
        reviewer,
        seed: seed ^ 0xFA,
        day,
    };
    let (mut done, mut used) = (Families::default(), Vec::new());
    for pin in &*sample {
        let index = used.len() as u64 / 2;
        if index == COUPLES {
            break;
        }
        let one = events.read(&pin.0).await?;
        let Some(link) = marriage(&one).filter(|_| !used.contains(&pin.0)) else {
            continue;
        };
        let couple = [
            events.known(&one),
            events.known(&events.read(&link.pin).await?),
        ];
        let count = match index % 4 {
            0 => events
                .death(&couple, index)
                .await
                .map(|()| &mut done.deaths),
            1 => events
                .divorce(&couple, index)
                .await
                .map(|()| &mut done.divorces),
            2 => events
                .birth(&couple, index)
                .await
                .map(|()| &mut done.births),
            _ => events
                .merge(&couple, index)
                .await
                .map(|()| &mut done.merges),
        };
        *count? += 1;
        used.extend(couple.map(|it| it.pin));
    }
    sample.retain(|pin| !used.contains(&pin.0));
    Ok(done)
}

fn marriage(person: &v1::PersonVersion) -> Option<&v1::Link> {
    person
        .links
        .iter()
        .find(|it| it.tie() == v1::Tie::Spouse && it.from_forms && it.ended.is_none())
}

async fn submit(client: &Client, command: v1::Command) -> Result<v1::Accepted> {
    match client
        .submit(new_key(), command)
        .await?
        .outcome
        .result
        .context("an outcome has no result")?
    {
        v1::outcome::Result::Accepted(accepted) => Ok(accepted),
        v1::outcome::Result::Rejected(it) => bail!("{} {}", it.code, it.message),
    }
}

struct Events {
    centre: Client,
    reviewer: Client,
    seed: u64,
    day: CalendarDate,
}

impl Events {
    async fn read(&self, pin: &str) -> Result<v1::PersonVersion> {
        let level = Some(v1::consistency::Level::Linearizable(v1::Linearizable {}));
        let request = v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(pin.to_owned())),
            consistency: Some(v1::Consistency {
                level,
                forward: true,
            }),
            purpose: "demonstration: families".to_owned(),
            ..Default::default()
        };
        self.centre
            .get_person(request)
            .await?
            .answer
            .person
            .context("an imported person was not found")
    }

    fn known(&self, person: &v1::PersonVersion) -> Known {
        Known {
            pin: person.pin.clone(),
            version: person.version,
            data: person.data.clone().unwrap_or_default(),
            office: "C06".to_owned(),
            day: date_to_wire(self.day),
        }
    }

    async fn end(&self, command: v1::Command, spouse: &Known) -> Result<()> {
        submit(&self.centre, command).await?;
        let status = self
            .read(&spouse.pin)
            .await?
            .data
            .unwrap_or_default()
            .marital_status();
        ensure!(
            status == v1::MaritalStatus::DivorcedOrWidowed,
            "the spouse is still married"
        );
        Ok(())
    }

    async fn death(&self, [one, spouse]: &[Known; 2], index: u64) -> Result<()> {
        self.end(commands::death(one, self.seed, index), spouse)
            .await
    }

    async fn divorce(&self, [one, spouse]: &[Known; 2], index: u64) -> Result<()> {
        self.end(commands::divorce(one, spouse, self.seed, index), spouse)
            .await
    }

    async fn birth(&self, couple: &[Known; 2], index: u64) -> Result<()> {
        let mut command = commands::birth(self.seed, index, self.day, None);
        if let Some(Kind::RegisterBirth(birth)) = &mut command.kind {
            let named = |sex| {
                let parent = couple.iter().find(|it| it.data.sex() == sex)?;
                Some(v1::RelatedPerson {
                    name: parent.data.name.clone(),
                    pin: parent.pin.clone(),
                    ..Default::default()
                })
            };
            (birth.father, birth.mother) = (named(v1::Sex::Male), named(v1::Sex::Female));
        }
        let child = self.read(&submit(&self.centre, command).await?.pin).await?;
        ensure!(
            child.links.len() == 2,
            "a newborn is not linked to both parents"
        );
        Ok(())
    }

    /// Keeps a second form that names nobody, and closes the imported record.
    async fn merge(&self, [one, _]: &[Known; 2], index: u64) -> Result<()> {
        let data = v1::PersonData {
            spouse: None,
            father: None,
            mother: None,
            household: None,
            cmnd: String::new(),
            ..one.data.clone()
        };
        let second = Known {
            data,
            ..one.clone()
        };
        let pin = submit(
            &self.centre,
            commands::second_form(&second, self.seed, index, false),
        )
        .await?
        .pin;
        let second = Known { pin, ..second };
        let step = |versions, kind| {
            commands::duplicate(&second, &one.pin, versions, (self.seed, index), kind)
        };
        let reported = submit(&self.centre, step([0, 0], Kind::ReportDuplicate)).await?;
        let versions = [reported.version, self.read(&one.pin).await?.version];
        submit(&self.reviewer, step(versions, Kind::MergeRecords)).await?;
        ensure!(
            marriage(&self.read(&second.pin).await?).is_some(),
            "a merge lost the spouse"
        );
        Ok(())
    }
}
