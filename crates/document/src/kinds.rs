//! The table of document kinds.

use banyan_domain::{CalendarDate, Timestamp};

/// What a document is about, which decides when it can be issued.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    Pin,
    Birth,
    Death,
    Marriage,
    MaritalStatus,
    Residence,
    CardApplication,
    /// A command in an outbox, which has changed no record yet.
    Intake,
}

#[derive(Debug)]
pub struct Kind {
    pub subject: Subject,
    pub name: &'static str,
    /// The start of a document's number.
    pub prefix: &'static str,
    /// Days after the day of issue. `None`: until a stated fact changes.
    pub valid_days: Option<u16>,
    /// The facts in print order. `*` marks those that the code carries, and `?` those that are
    /// left out when empty. Adding or removing a fact outdates every issued document of the kind,
    /// unless verification also tries the facts without it.
    facts: &'static str,
}

/// The slip for a queued command. Its number and its subject are the tracking number.
pub const SLIP: &Kind = &Kind {
    subject: Subject::Intake,
    name: "intake-slip",
    prefix: "Q",
    valid_days: None,
    facts: "*name *tracking *intake_time *procedure *legal_effect",
};

/// The kinds that are issued from a record.
pub const KINDS: &[Kind] = &[
    Kind {
        subject: Subject::Pin,
        name: "pin-notice",
        prefix: "DD",
        valid_days: None,
        facts: "*name *pin *birth_date *sex nationalities ethnicity religion blood_group \
                marital_status birth_registration_place native_place permanent_residence \
                ?current_residence father ?father_pin mother ?mother_pin ?spouse \
                ?legal_representative *?under_review *?unconfirmed",
    },
    Kind {
        subject: Subject::Birth,
        name: "birth-extract",
        prefix: "KS",
        valid_days: None,
        facts: "*name *pin *birth_date *sex nationalities ethnicity *?life_status birth_place \
                native_place *father ?father_birth_date ?father_pin *mother ?mother_birth_date \
                ?mother_pin ?adoptive_parents birth_registration_place *source \
                ?source_number ?recorded_date *?under_review *?unconfirmed",
    },
    Kind {
        subject: Subject::Death,
        name: "death-extract",
        prefix: "KT",
        valid_days: None,
        facts: "*name *pin *birth_date *sex nationalities *death_date death_place ?source \
                ?source_number ?recorded_date *?under_review *?unconfirmed",
    },
    Kind {
        subject: Subject::Marriage,
        name: "marriage-extract",
        prefix: "KH",
        valid_days: None,
        facts: "*name *pin *birth_date sex nationalities *spouse *spouse_pin spouse_birth_date \
                spouse_nationalities *marriage_date *marriage_state *?marriage_end_date \
                marriage_place ?source ?source_number ?recorded_date *?under_review \
                *?unconfirmed",
    },
    Kind {
        subject: Subject::MaritalStatus,
        name: "marital-status",
        prefix: "HN",
        valid_days: Some(180),
        facts: "*name *pin *birth_date *sex nationalities permanent_residence *marital_status \
                *?spouse ?spouse_pin ?marriage_date ?marriage_end_date *?under_review \
                *?unconfirmed",
    },
    Kind {
        subject: Subject::Residence,
        name: "residence",
        prefix: "CT",
        valid_days: Some(30),
        facts: "*name *pin *birth_date sex ethnicity religion native_place \
                birth_registration_place *permanent_residence *?temporary_residence \
                *?temporary_from_date *?temporary_until_date ?current_residence *?under_review \
                *?unconfirmed ?household_number ?head_pin ?member",
    },
    Kind {
        subject: Subject::CardApplication,
        name: "card-receipt",
        prefix: "CC",
        valid_days: Some(180),
        facts: "*name *pin *birth_date *card_file card_ground *applied_date *due_date card_office \
                *?under_review *?unconfirmed",
    },
];

impl Kind {
    pub fn find(name: &str) -> Option<&'static Self> {
        KINDS.iter().chain([SLIP]).find(|kind| kind.name == name)
    }

    /// When a document issued at this time expires, in Unix seconds.
    pub fn expiry(&self, issued: Timestamp) -> Option<i64> {
        let last = CalendarDate::in_viet_nam(issued).days_later(self.valid_days?);
        Some(last.next().midnight_in_viet_nam().get() / 1_000)
    }

    /// Each fact's name, and whether it is left out when empty.
    pub fn facts(&self) -> impl Iterator<Item = (&'static str, bool)> {
        let facts = self.facts.split(' ');
        facts.map(|it| (it.trim_start_matches(['*', '?']), it.contains('?')))
    }

    /// Whether the code carries a fact, if there is room for it.
    pub fn signs(&self, name: &str) -> bool {
        let mut signed = self.facts.split(' ').filter_map(|it| it.strip_prefix('*'));
        signed.any(|it| it.trim_start_matches('?') == name)
    }
}
