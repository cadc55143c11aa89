//! The JSON forms of `banyan_wire` in release 0.2.0. Frozen: do not edit.

mod json {
    use banyan_wire::json::{
        Accepted, AsOf, Finding, Person, Provenance, date, differences, findings, full_name,
        timestamp, token, word,
    };

    use crate::api_0_2::*;

    implements! {
        [Debug + Serialize] AsOf, Finding, Person, Provenance;
        [Serialize] Accepted;
    }

    items! {
        Accepted::of: fn(&v1::Outcome, &v1::Accepted, String, bool) -> Accepted;
        AsOf::of: fn(&v1::AsOf) -> AsOf;
        Person::of: fn(&v1::PersonVersion) -> Person;
        Provenance::of: fn(&v1::Provenance) -> Provenance;
        date: fn(&v1::Date) -> String;
        differences: fn(&v1::FindPersonsResponse) -> Vec<Vec<&'static str>>;
        findings: fn(&[v1::Finding]) -> Vec<Finding>;
        full_name: fn(&v1::PersonName) -> String;
        timestamp: fn(i64) -> Option<String>;
        token: fn(&[u8]) -> Option<String>;
        word: fn(&str, &str) -> String;
    }
}

mod json_access {
    use banyan_wire::json::access::{AccessPage, AccessVerification, AuditPage};

    use crate::api_0_2::*;

    implements! {
        [Serialize] AccessPage, AccessVerification, AuditPage;
        [From<v1::ListAccessResponse>] AccessPage;
        [From<v1::VerifyAccessResponse>] AccessVerification;
        [From<v1::ListAuditResponse>] AuditPage;
    }
}

mod json_biometrics {
    use banyan_wire::json::biometrics::{
        BiometricFinding, MatchingStatus, OtherCapture, Review, ReviewPage,
    };
    use banyan_wire::json::cards::Card;

    use crate::api_0_2::*;

    open_structs! {
        BiometricFinding { kind: String, round: u32, officer: String, decision: Option<String>,
            other: Option<OtherCapture> }
        MatchingStatus { mode: String }
        OtherCapture { pin: String, card: u64, round: u32, state: String, deceased: bool,
            score: f64 }
        Review { card: Card, findings: Vec<BiometricFinding> }
        ReviewPage { reviews: Vec<Review>, next_after: Option<u64> }
    }

    implements! {
        [Serialize] BiometricFinding, MatchingStatus, OtherCapture, Review, ReviewPage;
    }

    items! {
        MatchingStatus::of: fn(&v1::GetMatchingStatusResponse) -> MatchingStatus;
        ReviewPage::of: fn(&v1::ListBiometricReviewsResponse) -> ReviewPage;
    }
}

mod json_cards {
    use banyan_wire::json::cards::{Card, Outcome, Progress, Stats, Status, cause, state};
    use std::collections::BTreeMap;

    use crate::api_0_2::*;

    open_structs! {
        Card { card: u64, pin: String, version: u32, state: String, ground: String, office: String,
            overdue: bool, expired: bool, outdated: bool, province: Option<String>,
            cause: Option<String>, applied: Option<String>, due: Option<String>,
            issued: Option<String>, expires: Option<String>, lease_until: Option<String>,
            captured_by: Option<String>, features: Option<String>, serial: Option<u64>,
            replaces: Option<u64>, missing: BTreeMap<String, String>, screening: Option<String>,
            retake: Vec<String>, needs_holder_check: bool }
        Outcome { card: u64, version: u32, state: String, serial: Option<u64> }
        Stats { provinces: Vec<Progress>, total: Progress, holidays: Vec<String> }
    }

    open_default_structs! {
        Progress { province: String, name: String, open: u64, holders: u64, delivered: u64,
            target: u64, states: BTreeMap<String, u64> }
    }

    implements! {
        [Default + Serialize] Progress;
        [Serialize] Card, Outcome, Stats, Status;
    }

    items! {
        Card::of: fn(&v1::Card) -> Card;
        Outcome::of: fn(&v1::CardOutcome) -> Outcome;
        Stats::of: fn(&v1::CountCardsResponse) -> Stats;
        Status::of: fn(&v1::GetCardStatusResponse) -> Status;
        cause: fn(v1::CardCause) -> Option<String>;
        state: fn(v1::CardState) -> String;
    }
}

mod json_directory {
    use banyan_wire::json::directory::{
        Caller, Correction, CorrectionPage, DirectoryPage, Released,
    };

    use crate::api_0_2::*;

    open_structs! {
        Correction { pin: String, name: String, number: u32, state: &'static str, text: String,
            requested: Option<String>, resolved: Option<String>, reply: Option<String> }
        CorrectionPage { corrections: Vec<Correction> }
    }

    implements! {
        [Serialize] Caller, Correction, CorrectionPage, DirectoryPage, Released;
    }

    items! {
        Caller::of: fn(v1::WhoAmIResponse) -> Caller;
        CorrectionPage::of: fn(v1::ListCorrectionsResponse) -> CorrectionPage;
        DirectoryPage::of: fn(v1::ListDirectoryResponse) -> DirectoryPage;
        Released::of: fn(v1::QueryPersonResponse) -> Released;
    }
}

mod json_feed {
    use banyan_wire::json::feed::{FeedEvent, FeedPage};

    use crate::api_0_2::*;

    implements! {
        [Serialize] FeedEvent, FeedPage;
    }

    items! {
        FeedEvent::of: fn(v1::FeedEvent) -> FeedEvent;
        FeedPage::of: fn(v1::ReadEventsResponse) -> FeedPage;
    }
}

mod json_identification {
    use banyan_wire::json::identification::{BiometricMatch, Identification, SearchApproved};

    use crate::api_0_2::*;

    open_structs! {
        BiometricMatch { matched: bool }
    }

    implements! {
        [Serialize] BiometricMatch, Identification, SearchApproved;
    }

    items! {
        Identification::of: fn(v1::IdentifyResponse) -> Identification;
        SearchApproved::of: fn(v1::ApproveIdentificationResponse) -> SearchApproved;
    }
}

mod json_residence {
    use banyan_wire::json::residence::{Residence, Task};

    use crate::api_0_2::*;

    implements! {
        [Debug + Serialize] Residence, Task;
    }

    items! {
        Residence::of: fn(&v1::PersonResidence) -> Residence;
        Task::of: fn(&v1::Task) -> Task;
    }
}

mod json_statistics {
    use banyan_wire::json::statistics::{AgeGroup, Figures, Flow, Statistics, Table};

    use crate::api_0_2::*;

    open_structs! {
        AgeGroup { from_age: u32, to_age: Option<u32>, male: Option<u64>, female: Option<u64> }
        Figures { unit: String, name: String, population: Option<u64>, male: Option<u64>,
            female: Option<u64>, births: Option<u64>, deaths: Option<u64>, moved_in: Option<u64>,
            moved_out: Option<u64>, card_age: Option<u64>, card_holders: Option<u64>,
            incomplete: Option<u64>, with_findings: Option<u64>, open_duplicates: Option<u64>,
            sex_ratio: Option<f64>, card_coverage: Option<f64>, incomplete_share: Option<f64> }
        Flow { origin: String, origin_name: String, destination: String, destination_name: String,
            moves: u64 }
        Statistics { year: u32, rounded_to: Option<u32>, total: Figures, parts: Vec<Figures>,
            ages: Vec<AgeGroup>, flows: Vec<Flow> }
    }

    open_enums! {
        Table { Units, Ages, Flows }
    }

    implements! {
        [Copy + Debug + Eq + FromStr] Table;
        [Debug + Serialize] AgeGroup, Figures, Flow, Statistics;
        [From<v1::AgeGroup>] AgeGroup;
        [From<v1::UnitFigures>] Figures;
        [From<v1::MigrationFlow>] Flow;
    }

    items! {
        AgeGroup::label: fn(&AgeGroup) -> String;
        Figures::is_empty_remainder: fn(&Figures) -> bool;
        Statistics::of: fn(&v1::GetStatisticsResponse) -> Statistics;
        Statistics::csv: fn(&Statistics, Table) -> String;
    }
}

mod json_units {
    use banyan_wire::json::units::{Part, Quality, Reform, Unit};
    use std::collections::BTreeMap;

    use crate::api_0_2::*;

    open_structs! {
        Part { unit: String, name: Option<String>, residents: u64 }
        Quality { unit: String, name: String, residents: u64, complete: u64, with_findings: u64,
            open_duplicates: u64, missing: BTreeMap<String, u64>, findings: BTreeMap<String, u64> }
        Reform { number: u32, since: String, units: usize, ended: usize, countries: Vec<String>,
            document: String, office: String, decided: Option<String> }
        Unit { unit: String, name: String, above: Option<String>, today: Option<String> }
    }

    implements! {
        [Serialize] Part, Quality, Reform, Unit;
        [From<v1::UnitQuality>] Quality;
    }

    items! {
        Part::of: fn(v1::UnitCount) -> Part;
        Reform::of: fn(v1::DecidedReform) -> Reform;
        Unit::of: fn(&v1::Unit) -> Unit;
    }
}
