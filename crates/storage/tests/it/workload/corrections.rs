//! Commands that change what a record says, and the number that said it, too.

use banyan_domain::{
    CalendarDate, Cmnd, Command, CorrectPerson, DocumentKind, EmailAddress, Envelope, Ethnicity,
    LegalBasis, MobileNumber, PersonData, PersonVersion, Pin, ReestablishPin, Religion, Sex, Text,
    View as _,
};
use rand::RngExt as _;

use super::Workload;

impl Workload {
    /// A record was wrong.
    pub(super) fn correction(&mut self) -> Envelope {
        let Some((pin, current)) = self.somebody() else {
            return self.registration();
        };
        let mut data = PersonData::clone(&current.data);
        let fresh = self.data();
        match self.rng.random_range(0..9) {
            0 => data.name = fresh.name,
            1 => data.current_residence = fresh.current_residence,
            2 => {
                data.cmnd =
                    Some(Cmnd::parse(&format!("{:09}", self.rng.random_range(0..300))).unwrap())
            }
            3 => data.permanent_residence = fresh.permanent_residence,
            4 => data.household = fresh.household,
            5 => data.cmnd = None,
            6 => {
                data.other_name = Text::optional(fresh.name.given()).unwrap();
                data.contact.mobile = MobileNumber::parse("0912345678").ok();
                data.contact.email = EmailAddress::parse("an@example.vn").ok();
            }
            // The number says otherwise from now on.
            7 => data.sex = other_than(data.sex),
            _ => data.birth_date = fresh.birth_date,
        }
        let mut expected_version = current.version;
        if self.rng.random_bool(0.1) {
            expected_version.0 += 1;
        }
        let command = CorrectPerson {
            whose: pin.into(),
            expected_version,
            since: None,
            data: data.into(),
            reason: Text::new("đính chính theo giấy khai sinh").unwrap(),
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        };
        self.seal(
            LegalBasis::Correction,
            DocumentKind::UpdateForm,
            Command::CorrectPerson(Box::new(command)),
        )
    }

    /// The law lets somebody have another name, sex, ethnicity or religion from a day on.
    pub(super) fn change(&mut self) -> Envelope {
        let Some((pin, current)) = self.somebody() else {
            return self.registration();
        };
        let mut data = PersonData::clone(&current.data);
        match self.rng.random_range(0..4) {
            0 => data.name = self.data().name,
            1 => data.sex = other_than(data.sex),
            2 => {
                let code = format!("{:02}", self.rng.random_range(1..=54));
                data.ethnicity = Ethnicity::new(&code).ok();
            }
            _ => data.religion = Religion::new("01").ok(),
        }
        // Everybody was born by then.
        let since = CalendarDate::new(2025, 12, self.rng.random_range(28..=31)).unwrap();
        let command = CorrectPerson {
            whose: pin.into(),
            expected_version: current.version,
            since: Some(since),
            data: data.into(),
            reason: Text::new("thay đổi hộ tịch").unwrap(),
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        };
        self.seal(
            LegalBasis::CivilStatus,
            DocumentKind::CivilStatusExtract,
            Command::CorrectPerson(Box::new(command)),
        )
    }

    /// Somebody gets a new number, whose old one says what is not so any more.
    pub(super) fn reestablishment(&mut self) -> Envelope {
        let due = self.model.due().iter();
        let due = due.filter_map(|person| self.model.version(*person).unwrap());
        // Who waits for a first number has none.
        let due: Vec<_> = due
            .filter_map(|one| Some((one.pin?, one.version)))
            .collect();
        if due.is_empty() {
            return self.correction();
        }
        let (pin, expected_version) = due[self.rng.random_range(0..due.len())];
        let command = ReestablishPin {
            pin,
            expected_version,
            reason: Text::new("số cũ không còn đúng").unwrap(),
        };
        self.seal(
            LegalBasis::Correction,
            DocumentKind::AuthorityDecision,
            Command::ReestablishPin(Box::new(command)),
        )
    }

    /// Somebody on record, by a number that may be an old one.
    fn somebody(&mut self) -> Option<(Pin, PersonVersion)> {
        let pin = self.some_pin()?;
        let person = self.model.person_by_pin(&pin).unwrap()?;
        Some((pin, self.model.version(person).unwrap()?))
    }
}

const fn other_than(sex: Sex) -> Sex {
    match sex {
        Sex::Female => Sex::Male,
        _ => Sex::Female,
    }
}
