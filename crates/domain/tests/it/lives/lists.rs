//! A list that knows less than the registry changes nothing.

use banyan_domain::person::{Classifier, RowTerms, RowVerdict, inferred};
use banyan_domain::{
    BirthDate, CalendarDate, Command, CountryCode, FIELDS, Household, IdempotencyKey, MemoryView,
    Nationalities, Numbering, PersonData, PersonField, PersonName, Pin, Place, RegisterPerson,
    RelatedPerson, Relation, Sex, Text, Timestamp, View as _, fold,
};

use super::Verdict;
use super::town::Town;
use crate::fixtures::{envelope, person, province};
use crate::one_pin::Country;

/// Classifies a row of an update that is newer than everything on record.
pub(crate) fn update(view: &MemoryView, pin: Pin, data: PersonData, terms: RowTerms) -> RowVerdict {
    let now = view.counters().unwrap().last_time;
    let form = RegisterPerson {
        data: data.into(),
        number: Numbering::Issued(pin),
        death: None,
        assumed: Vec::new(),
    };
    let mut sent = envelope(987_654, 0, Command::RegisterPerson(Box::new(form)));
    // Versions with the time of the row's key would count as made by its own run.
    sent.key = IdempotencyKey::new(Timestamp(1), [0; 10]);
    let tomorrow = Timestamp(now.get() + 86_400_000);
    sent.head.document.issued = Some(CalendarDate::in_viet_nam(tomorrow));
    let terms = RowTerms {
        update: Text::new("a list").ok(),
        ..terms
    };
    let classifier = Classifier::new(
        view,
        Country {
            view,
            may_read: true,
            is_partial: false,
        },
        CalendarDate::in_viet_nam(now),
    )
    .unwrap();
    classifier.classify(&sent, &terms).unwrap().unwrap()
}

/// Random choices that depend only on the version, so that a shrunk history makes the same ones.
struct Choices(blake3::OutputReader);

impl Choices {
    fn below(&mut self, bound: u8) -> u8 {
        let mut byte = [0];
        self.0.fill(&mut byte);
        byte[0] % bound
    }

    fn name(&mut self, name: &PersonName) -> PersonName {
        let text = match self.below(3) {
            0 => Vec::from_iter(name.as_str().split(' ').map(fold)).join(" "),
            1 => format!("{} {}", name.family(), name.given()),
            _ => name.full(),
        };
        PersonName::parse(text.trim()).unwrap_or_else(|_| name.clone())
    }

    fn relative(&mut self, relative: &RelatedPerson) -> RelatedPerson {
        RelatedPerson {
            name: self.name(&relative.name),
            pin: relative.pin.filter(|_| self.below(2) == 0),
            cmnd: None,
            nationality: None,
        }
    }

    fn place(&mut self, place: &mut Place) {
        let has_house = place.detail.iter().any(|it| it.as_str().starts_with("Số "));
        match self.below(4) {
            0 if has_house => place.detail = Text::new("Khối 3").ok(),
            0 | 1 => place.detail = None,
            2 => (place.detail, place.ward) = (None, None),
            _ => (place.detail, place.ward, place.district) = (None, None, None),
        }
    }

    fn degrade(&mut self, data: &mut PersonData) {
        data.name = self.name(&data.name);
        let year = data.birth_date.year();
        let born = [format!("{year}"), format!("{year}-01-01")];
        data.birth_date = BirthDate::parse(&born[usize::from(self.below(2))]).unwrap();
        if self.below(2) == 0 {
            data.sex = Sex::Unknown;
        }
        data.nationalities = Nationalities::new(data.nationalities.codes()[..1].to_vec()).unwrap();
        self.place(&mut data.permanent_residence);
        self.place(&mut data.current_residence);
        self.place(&mut data.birth_registration_place);
        for relative in [&mut data.father, &mut data.mother, &mut data.spouse] {
            *relative = relative.as_ref().map(|it| self.relative(it));
        }
        let head = data.household.as_ref().and_then(Household::head);
        data.household = head.map(|it| self.relative(it)).map(|head| {
            let text = Text::new("thành viên").ok();
            Household::new(None, Relation::Other, text, Some(head), Vec::new()).unwrap()
        });
    }
}

pub(super) fn check(view: &MemoryView, town: &Town, verdict: &mut Verdict) {
    let blank = person("Vô Danh", "1900", Sex::Unknown, &Place::default());
    for record in town.open() {
        let Some(pin) = record.pin else { continue };
        let seed = format!("{} {}", record.person, record.version);
        let mut choices = Choices(blake3::Hasher::new().update(seed.as_bytes()).finalize_xof());
        let (mut data, mut terms) = (PersonData::clone(&record.data), RowTerms::default());
        choices.degrade(&mut data);
        // A list that states an inferred value knows more than the registry.
        let unstated = inferred(view, record).unwrap();
        for info in FIELDS.iter().filter(|it| !it.required) {
            if choices.below(4) == 0 || unstated.iter().any(|it| it.0 == info.field) {
                data.copy_field(info.field, &blank);
            }
        }
        if choices.below(3) == 0 && record.data.permanent_residence.ward.is_some() {
            data.nationalities = Nationalities::new(vec![CountryCode::VN]).unwrap();
            data.permanent_residence = province("79");
            terms.assumed = vec![PersonField::Nationalities, PersonField::PermanentResidence];
        }
        let found = update(view, pin, data, terms);
        verdict.subject(format!("{:?} of person {}", found.changed, record.person));
        verdict.law(
            "a list that knows less than the registry changes nothing",
            found.changed.is_empty() && found.correction.is_none(),
        );
    }
}
