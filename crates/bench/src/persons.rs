//! Synthetic persons without end, each distinct, the same for every system: the person of number `n` is a function of `n`.
//!
//! Records come from a synthetic population (`banyan_synth`), so that they have the sizes and the spread of real forms. When all of them
//! were used they come again with the number, the card number, the form's number and the name of others: no two persons share
//! a unique value, and the index of names keeps its spread.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufWriter, Cursor};
use std::path::Path;

use anyhow::{Context as _, ensure};
use banyan_import::forms::{Column, Form, Format, Reader, Writer, command_of};
use banyan_synth::{Population, PopulationSpec};
use banyan_wire::v1;
use banyan_wire::v1::command::Kind;
use prost::Message as _;

/// Citizens of whom those with a number and without a death become templates.
const CITIZENS: u64 = 12_000;
const SEED: u64 = 1;
/// Numbers that share the first six digits.
const BUCKET: u64 = 1_000_000;
/// How the numbers open of women who were born in 1905 in Nghệ An. No template has it: nobody is that old.
pub(crate) const CROWDED: &str = "040105";
/// Birth date, sex and province behind that.
const CROWD: (&str, &str, &str) = ("1905-06-01", "female", "40");
/// Shares no divisor with a power of ten, so that a walk with it meets each number once.
const STEP: u64 = 617_283;
const CMND_NUMBERS: u64 = 1_000_000_000;

/// Where registrations come from.
pub(crate) struct Persons {
    templates: Vec<Template>,
    numbered: bool,
}

struct Template {
    form: Form,
    command: v1::Command,
    /// First six digits of the number: place code, century and sex, year.
    prefix: String,
    /// Its place among the templates with this prefix, and how many there are.
    rank: u64,
    of: u64,
}

/// What a person has of their own.
struct Drawn<'a> {
    template: &'a Template,
    /// Whose name they have.
    named: &'a Template,
    pin: String,
    form_number: String,
    /// For those who have one.
    cmnd: String,
    /// Differs each time the template is used, so that a household has one head. Empty if none.
    household: String,
}

/// One person to be registered.
#[derive(Debug, Clone)]
pub(crate) struct Registration {
    pub(crate) pin: String,
    pub(crate) command: v1::Command,
}

impl Registration {
    /// What the command registers.
    pub(crate) fn data(&self) -> Option<&v1::PersonData> {
        match &self.command.kind {
            Some(Kind::RegisterPerson(register)) => register.data.as_ref(),
            _ => None,
        }
    }

    /// The record as one value: the encoded command.
    pub(crate) fn record(&self) -> Vec<u8> {
        self.command.encode_to_vec()
    }

    /// The number of the form.
    pub(crate) fn form(&self) -> &str {
        let document = self.command.document.as_ref();
        document.map_or("", |document| document.number.as_str())
    }

    /// The number of the old identity card, where there is one.
    pub(crate) fn cmnd(&self) -> Option<&str> {
        let cmnd = self.data().map(|data| data.cmnd.as_str());
        cmnd.filter(|cmnd| !cmnd.is_empty())
    }

    /// `yyyy-mm-dd`, with zeros for what is not known.
    pub(crate) fn birth_date(&self) -> String {
        let birth = self.data().and_then(|data| data.birth_date);
        let birth = birth.unwrap_or_default();
        format!("{:04}-{:02}-{:02}", birth.year, birth.month, birth.day)
    }

    /// The ward of the permanent residence.
    pub(crate) fn domicile(&self) -> &str {
        let data = self.data();
        let residence = data.and_then(|data| data.permanent_residence.as_ref());
        residence.map_or("", |place| place.ward.as_str())
    }

    /// The name in the order in which it is written.
    pub(crate) fn name(&self) -> String {
        let name = self.data().and_then(|data| data.name.as_ref());
        name.map_or_else(String::new, |name| {
            format!("{} {} {}", name.family, name.middle, name.given)
        })
    }
}

impl Persons {
    /// Makes the templates; takes a fraction of a second.
    ///
    /// # Errors
    /// That the population has no usable person, which would be a fault of the generator.
    pub(crate) fn new() -> anyhow::Result<Persons> {
        let spec = PopulationSpec {
            citizens: CITIZENS,
            seed: SEED,
            dirt: 0.0,
        };
        let mut forms = Vec::new();
        Population::new(spec).write(&mut forms, Format::Csv)?;
        let mut ranks: BTreeMap<String, u64> = BTreeMap::new();
        let mut templates = Vec::new();
        let mut forms = Reader::open(
            Cursor::new(forms),
            Format::Csv,
            &Default::default(),
            &|| false,
        )?;
        while let Some(form) = forms.next_form()? {
            let Ok(command) = command_of(form.clone()) else {
                continue;
            };
            let Some(Kind::RegisterPerson(register)) = &command.kind else {
                continue;
            };
            let Some(prefix) = register.pin.get(..6).map(str::to_owned) else {
                continue;
            };
            if register.death.is_some() || command.document.is_none() {
                continue;
            }
            let rank = ranks.entry(prefix.clone()).or_default();
            templates.push(Template {
                form,
                command,
                prefix,
                rank: *rank,
                of: 0,
            });
            *rank += 1;
        }
        ensure!(!templates.is_empty(), "the population holds no template");
        for template in &mut templates {
            template.of = *ranks
                .get(&template.prefix)
                .context("each prefix has a rank")?;
        }
        Ok(Persons {
            templates,
            numbered: true,
        })
    }

    /// Registers the persons without PINs and card numbers, which another population may hold.
    pub(crate) fn without_numbers(mut self) -> Persons {
        self.numbered = false;
        self
    }

    /// What stands on the form of the person of that number.
    fn drawn(&self, number: u64) -> Drawn<'_> {
        let count = self.templates.len() as u64;
        let place = |number: u64| usize::try_from(number % count).unwrap_or(0);
        let (template, round) = (&self.templates[place(number)], number / count);
        let serial = (round * template.of + template.rank) % BUCKET * STEP % BUCKET;
        let stated = |number| if self.numbered { number } else { String::new() };
        Drawn {
            template,
            named: &self.templates[place(number + round * 31)],
            pin: stated(format!("{}{serial:06}", template.prefix)),
            form_number: format!("BM-{number:010}"),
            cmnd: stated(format!(
                "{:09}",
                number % CMND_NUMBERS * STEP % CMND_NUMBERS
            )),
            household: match template.form.get(Column::HouseholdNumber) {
                "" => String::new(),
                household => format!("{household}-{round}"),
            },
        }
    }

    /// Writes the forms of the first persons, as CSV.
    ///
    /// # Errors
    /// What the file system says.
    pub(crate) fn write_forms(&self, path: &Path, count: u64) -> anyhow::Result<()> {
        let mut writer = Writer::new(BufWriter::new(File::create(path)?), Format::Csv)?;
        for number in 0..count {
            writer.write(&self.form(number))?;
        }
        writer.finish()?;
        Ok(())
    }

    /// Writes the forms of as many persons, the first of whom are all of the [`CROWDED`] bucket.
    ///
    /// # Errors
    /// What the file system says.
    pub(crate) fn write_crowded_forms(
        &self,
        path: &Path,
        crowded: u64,
        count: u64,
    ) -> anyhow::Result<()> {
        let mut writer = Writer::new(BufWriter::new(File::create(path)?), Format::Csv)?;
        for number in 0..count {
            let mut form = self.form(number);
            if number < crowded {
                let serial = number * STEP % BUCKET;
                let (born, sex, province) = CROWD;
                form.set(Column::Pin, format!("{CROWDED}{serial:06}"));
                form.set(Column::BirthDate, born);
                form.set(Column::Sex, sex);
                form.set(Column::BirthRegistrationProvince, province);
                for part in [
                    Column::BirthRegistrationDistrict,
                    Column::BirthRegistrationWard,
                ] {
                    form.set(part, "");
                }
            }
            writer.write(&form)?;
        }
        writer.finish()?;
        Ok(())
    }

    /// The person of that number as one who waits for a personal identification number, one of the [`CROWDED`] bucket if need be.
    pub(crate) fn waiting(&self, number: u64, crowded: bool) -> v1::Command {
        let mut command = self.registration(number).command;
        if let Some(Kind::RegisterPerson(register)) = &mut command.kind {
            register.pin.clear();
            register.pin_later = true;
            if let Some(data) = register.data.as_mut().filter(|_| crowded) {
                let (born, _, province) = CROWD;
                data.birth_date = banyan_import::forms::parse_date(born);
                data.sex = v1::Sex::Female.into();
                data.birth_registration_place = Some(v1::Place {
                    province: province.to_owned(),
                    ..v1::Place::default()
                });
            }
        }
        command
    }

    /// The form by which [`registration`](Self::registration) registers the person of that number.
    fn form(&self, number: u64) -> Form {
        let drawn = self.drawn(number);
        let mut form = drawn.template.form.clone();
        form.set(Column::FormNumber, drawn.form_number);
        form.set(Column::Pin, drawn.pin);
        form.set(Column::HouseholdNumber, drawn.household);
        if !form.get(Column::Cmnd).is_empty() {
            form.set(Column::Cmnd, drawn.cmnd);
        }
        for part in [Column::FamilyName, Column::MiddleName, Column::GivenName] {
            form.set(part, drawn.named.form.get(part));
        }
        form
    }

    /// The person of that number.
    pub(crate) fn registration(&self, number: u64) -> Registration {
        let Drawn {
            template,
            named,
            pin,
            form_number,
            cmnd,
            household,
        } = self.drawn(number);
        let mut command = template.command.clone();
        if let Some(document) = &mut command.document {
            document.number = form_number;
        }
        if let Some(Kind::RegisterPerson(register)) = &mut command.kind {
            register.pin.clone_from(&pin);
            if let Some(data) = &mut register.data {
                if !data.cmnd.is_empty() {
                    data.cmnd = cmnd;
                }
                if let Some(stated) = &mut data.household {
                    stated.number = household;
                }
                if let Some(Kind::RegisterPerson(other)) = &named.command.kind
                    && let Some(other) = &other.data
                {
                    data.name.clone_from(&other.name);
                }
            }
        }
        Registration { pin, command }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn persons_share_no_unique_value() {
        let persons = Persons::new().unwrap();
        let count = persons.templates.len() as u64 * 5;
        let (mut pins, mut cmnds, mut forms) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        let mut headed = BTreeSet::new();
        for number in 0..count {
            let person = persons.registration(number);
            let data = person.data().unwrap();
            if let Some(household) = &data.household
                && household.relation() == v1::Relation::Head
            {
                assert!(household.number.is_empty() || headed.insert(household.number.clone()));
            }
            assert!(pins.insert(person.pin.clone()));
            assert!(forms.insert(person.form().to_owned()));
            assert!(data.cmnd.is_empty() || cmnds.insert(data.cmnd.clone()));
        }
        assert!(count > 10_000 && cmnds.len() > 1000);
    }

    #[test]
    fn registry_takes_them() {
        let persons = Persons::new().unwrap();
        for number in (0..200_000).step_by(997) {
            let person = persons.registration(number);
            banyan_wire::command::command_from_wire(&person.command).unwrap();
        }
    }

    #[test]
    fn a_form_registers_the_person_of_its_number() {
        let persons = Persons::new().unwrap();
        for number in (0..200_000).step_by(997) {
            let registered = persons.registration(number).command;
            assert_eq!(command_of(persons.form(number)).unwrap(), registered);
        }
    }

    #[test]
    fn records_have_the_size_of_a_form() {
        let persons = Persons::new().unwrap();
        let bytes: usize = (0..1000)
            .map(|number| persons.registration(number).record().len())
            .sum();
        assert!((300..1200).contains(&(bytes / 1000)), "{}", bytes / 1000);
    }
}
