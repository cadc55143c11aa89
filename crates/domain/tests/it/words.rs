//! What single words and lines of a story mean.

use banyan_domain::{
    Actor, AreaCode, BirthDate, CalendarDate, Cmnd, CommandName, Contact, CountryChange,
    CountryCode, CountryNumber, Death, DeathKind, DistrictCode, EmailAddress, Ethnicity,
    Fingerprint, IdempotencyKey, MobileNumber, Nationalities, PersonData, PersonName, Place,
    ProvinceCode, Reason, Reform, Relation, RelationToHead, RelationshipKind, Religion, Role, Sex,
    TemporaryStay, Text, Timestamp, UnitChange, UnitName, WardCode,
};

use crate::fixtures::actor;

/// When a story plays if nothing is said.
pub(crate) const TODAY: &str = "2026-11-22";

/// The lines of one block.
pub(crate) struct Given<'a>(pub(crate) &'a [(&'a str, &'a str)]);

impl<'a> Given<'a> {
    pub(crate) fn get(&self, key: &str) -> Option<&'a str> {
        self.0
            .iter()
            .find(|(name, _)| *name == key)
            .map(|(_, value)| *value)
    }

    /// The fields that a line names, separated by spaces.
    pub(crate) fn fields(&self, key: &str) -> Vec<banyan_domain::PersonField> {
        let names = self.get(key).unwrap_or_default().split_whitespace();
        names
            .map(|it| banyan_domain::PersonField::parse(it).unwrap())
            .collect()
    }

    /// What the client would send: the same lines give the same fingerprint, whoever sends them and when.
    pub(crate) fn fingerprint(&self) -> Fingerprint {
        let mut hasher = blake3::Hasher::new();
        for (key, value) in self
            .0
            .iter()
            .filter(|(key, _)| !["as", "today", "key", "made", "salt"].contains(key))
        {
            hasher.update(format!("{key}: {value}\n").as_bytes());
        }
        Fingerprint::from_slice(&hasher.finalize().as_bytes()[..16]).unwrap()
    }
}

/// Splits a block written as one line: `COMMAND; word: value; word: value`.
pub(crate) fn fields(line: &str) -> Vec<(&str, &str)> {
    let (command, rest) = line.split_once("; ").unwrap_or((line, ""));
    let rest = rest.split("; ").filter_map(|it| it.split_once(": "));
    [("command", command)].into_iter().chain(rest).collect()
}

pub(crate) fn bond(command: CommandName) -> RelationshipKind {
    match command {
        CommandName::RegisterMarriage | CommandName::EndMarriage => RelationshipKind::Marriage,
        CommandName::RecogniseParent | CommandName::EndParentage => RelationshipKind::Parentage,
        CommandName::RegisterAdoption | CommandName::EndAdoption => RelationshipKind::Adoption,
        _ => RelationshipKind::Guardianship,
    }
}

/// When something has happened: the day of the story if nothing is said.
pub(crate) fn day(given: &Given<'_>) -> CalendarDate {
    let today = given.get("today").unwrap_or(TODAY);
    CalendarDate::parse(given.get("on").unwrap_or(today)).unwrap()
}

pub(crate) fn reason(given: &Given<'_>) -> Reason {
    Reason::new(given.get("reason").unwrap_or("wrongly entered")).unwrap()
}

pub(crate) fn labelled<T: Copy>(all: &[T], label: fn(T) -> &'static str, word: &str) -> T {
    *all.iter()
        .find(|value| label(**value) == word)
        .unwrap_or_else(|| panic!("no such word: {word}"))
}

pub(crate) fn who(words: &str) -> Actor {
    match words.split_once(' ') {
        None if words == "centre" => actor("centre@central", Role::Centre),
        None if words == "operator" => actor("operator@central", Role::Operator),
        Some(("centre", name)) => actor(name.trim_start_matches("named "), Role::Centre),
        Some(("registrar", area)) => {
            let usual = format!("registrar@{area}");
            let (area, name) = area.split_once(" named ").unwrap_or((area, &usual));
            let area = AreaCode::parse(area).unwrap();
            actor(name, Role::Registrar { area })
        }
        _ => panic!("who is {words}?"),
    }
}

/// A word as a key: its first nine letters stand where randomness would.
pub(crate) fn key(word: &str, made: Timestamp) -> IdempotencyKey {
    let mut letters = [0; 10];
    for (place, letter) in letters[1..].iter_mut().zip(word.bytes()) {
        *place = letter;
    }
    IdempotencyKey::new(made, letters)
}

/// Noon of a day, and so many minutes on, or before it.
pub(crate) fn moment(words: &str) -> Timestamp {
    let (day, minutes) = words.split_once(' ').unwrap_or((words, "0"));
    Timestamp(noon(day).get() + minutes.parse::<i64>().unwrap() * 60_000)
}

pub(crate) fn noon(day: &str) -> Timestamp {
    let midnight = CalendarDate::parse(day).unwrap().midnight_in_viet_nam();
    Timestamp(midnight.get() + 12 * 3_600_000)
}

pub(crate) fn place(words: &str) -> Place {
    if let Ok(country) = CountryCode::new(words) {
        return Place {
            country: Some(country),
            ..Place::default()
        };
    }
    let mut codes = words
        .split('/')
        .map(|code| Some(code).filter(|code| *code != "-"));
    let mut next = || codes.next().flatten();
    Place {
        province: next().map(|code| ProvinceCode::new(code).unwrap()),
        district: next().map(|code| DistrictCode::new(code).unwrap()),
        ward: next().map(|code| WardCode::new(code).unwrap()),
        detail: next().map(|words| Text::new(words).unwrap()),
        ..Place::default()
    }
}

pub(crate) fn death(words: &str) -> Death {
    let (what, at) = words.split_once(" at ").unwrap_or((words, "-"));
    let (kind, date) = what.split_once(' ').expect("KIND DATE");
    let kind = labelled(DeathKind::ALL, DeathKind::label, kind);
    Death {
        kind,
        date: BirthDate::parse(date).unwrap(),
        place: place(at),
    }
}

/// The record with the lines given laid over it.
pub(crate) fn record(given: &Given<'_>, mut data: PersonData) -> PersonData {
    if let Some(name) = given.get("name") {
        data.name = PersonName::parse(name).unwrap();
    }
    if let Some(born) = given.get("born") {
        data.birth_date = BirthDate::parse(born).unwrap();
    }
    if let Some(sex) = given.get("sex") {
        data.sex = labelled(Sex::ALL, Sex::label, sex);
    }
    if let Some(cmnd) = given.get("cmnd") {
        data.cmnd = (cmnd != "-").then(|| Cmnd::parse(cmnd).unwrap());
    }
    if let Some(code) = given.get("ethnicity") {
        data.ethnicity = Some(Ethnicity::new(code).unwrap());
    }
    if let Some(code) = given.get("religion") {
        data.religion = Some(Religion::new(code).unwrap());
    }
    if let Some(country) = given.get("nationality") {
        data.nationalities = Nationalities::new(vec![CountryCode::new(country).unwrap()]).unwrap();
    }
    if let Some(words) = given.get("temporarily-at") {
        let (at, until) = words.split_once(" until ").unwrap_or((words, ""));
        let until = (!until.is_empty()).then(|| CalendarDate::parse(until).unwrap());
        data.temporary_residence = Some(TemporaryStay::new(place(at), None, until).unwrap());
    }
    if let Some(name) = given.get("called") {
        data.other_name = Text::optional(name).unwrap();
    }
    if let Some((mobile, email)) = given
        .get("reached-at")
        .map(|words| words.split_once(" and ").expect("and"))
    {
        data.contact = Contact {
            mobile: Some(MobileNumber::parse(mobile).unwrap()),
            email: Some(EmailAddress::parse(email).unwrap()),
        };
    }
    for (word, field) in [
        ("born-at", &mut data.birth_place),
        ("registered-at", &mut data.birth_registration_place),
        ("native", &mut data.native_place),
        ("lives-at", &mut data.permanent_residence),
        ("now-at", &mut data.current_residence),
    ] {
        if let Some(words) = given.get(word) {
            *field = place(words);
        }
    }
    data
}

/// `SPOUSE`, or `OTHER cousin`.
pub(crate) fn to_head(words: &str) -> RelationToHead {
    let (relation, words) = words.split_once(' ').unwrap_or((words, ""));
    let relation = labelled(Relation::ALL, Relation::label, relation);
    RelationToHead::new(relation, Text::optional(words).unwrap()).unwrap()
}

pub(crate) fn date(given: &Given<'_>, word: &str) -> CalendarDate {
    CalendarDate::parse(given.get(word).expect(word)).unwrap()
}

/// A reform of administrative units.
pub(crate) fn reform(given: &Given<'_>) -> Reform {
    let units = given.get("units").unwrap_or_default().split("; ");
    Reform {
        since: date(given, "since"),
        units: units
            .filter(|words| !words.is_empty())
            .map(unit_change)
            .collect(),
        ended: codes(given.get("ended").unwrap_or_default()),
        countries: given
            .get("countries")
            .unwrap_or_default()
            .split_whitespace()
            .map(country_change)
            .collect(),
    }
}

/// `FR=150`: whose birth was registered there gets a number that opens with that.
fn country_change(words: &str) -> CountryChange {
    let (country, number) = words.split_once('=').expect("=");
    CountryChange {
        country: CountryCode::new(country).unwrap(),
        number: CountryNumber::parse(number).unwrap(),
    }
}

/// `CODE [NAME] [in CODE] <- CODES[ + CODES]`.
fn unit_change(words: &str) -> UnitChange {
    let (unit, from) = words.split_once(" <-").expect("<-");
    let (code, name) = unit.split_once(' ').unwrap_or((unit, ""));
    let (name, above) = match name.split_once("in ") {
        Some((name, above)) => (name, Some(AreaCode::parse(above).unwrap())),
        None => (name, None),
    };
    let (heir_of, part_of) = from.split_once('+').unwrap_or((from, ""));
    UnitChange {
        unit: AreaCode::parse(code).unwrap(),
        name: UnitName::optional(name).unwrap(),
        above,
        heir_of: codes(heir_of),
        part_of: codes(part_of),
    }
}

pub(crate) fn codes(words: &str) -> Vec<AreaCode> {
    let codes = words.split_whitespace();
    codes.map(|code| AreaCode::parse(code).unwrap()).collect()
}
