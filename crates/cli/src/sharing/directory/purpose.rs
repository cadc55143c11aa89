//! `banyan purpose`: why agencies may query persons, and what they get.

use banyan_domain::EventKind;
use banyan_wire::v1::{self, DirectoryEntry, DirectoryKind};
use clap::{Args, Subcommand, ValueEnum};

use super::{Common, Target, set};
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Define a purpose
    Add(Purpose),
    /// Change the given settings of a purpose
    Update(Purpose),
    #[command(flatten)]
    Common(Common),
}

#[derive(Debug, Args)]
pub(crate) struct Purpose {
    /// Start from a built-in example
    #[arg(long, value_enum)]
    example: Option<Example>,
    /// Name that citizens see in their access log
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// The law that permits the queries; a purpose without one needs each citizen's consent
    #[arg(long, value_name = "TEXT")]
    legal_basis: Option<String>,
    /// Remove the legal basis, so that the purpose needs each citizen's consent
    #[arg(long, conflicts_with = "legal_basis")]
    needs_consent: bool,
    /// All `acr` values of the sign-ins with which a citizen can consent, or `certificate`; without a value, none [initially: none]
    #[arg(long, value_name = "ACR", value_delimiter = ',', num_args = 0..=1)]
    assurance: Option<Vec<String>>,
    /// Whether the organisation can record a consent by the number of its form [initially: false]
    #[arg(long, value_name = "BOOL")]
    paper_consent: Option<bool>,
    /// All fields that are returned in full, such as name,life_status,death_date; without a value, none
    #[arg(long, value_name = "FIELD", value_delimiter = ',', num_args = 0..=1)]
    released: Option<Vec<String>>,
    /// All fields that can only be checked, with a yes or no
    #[arg(long, value_name = "FIELD", value_delimiter = ',', num_args = 0..=1)]
    verified: Option<Vec<String>>,
    /// Whether PIN, name and birth date must be given together [initially: true]
    #[arg(long, value_name = "BOOL")]
    identity_required: Option<bool>,
    /// Queries per organisation and day [initially: 10000]
    #[arg(long, value_name = "COUNT")]
    daily_limit: Option<u32>,
    /// Queries that find nobody, per organisation and day [initially: 200]
    #[arg(long, value_name = "COUNT")]
    miss_limit: Option<u32>,
    /// Days until the citizen sees an access, at most 365 [initially: 0]
    #[arg(long, value_name = "DAYS")]
    disclosure_delay_days: Option<u32>,
    /// All kinds of event in the change feed, separated by commas; without a value, no feed
    #[arg(long, value_name = "KIND", value_delimiter = ',', num_args = 0..=1)]
    events: Option<Vec<String>>,
    /// Unit whose residents are in the change feed, or `all`
    #[arg(long, value_name = "CODE")]
    event_area: Option<String>,
    /// Events per organisation and day [initially: 100000]
    #[arg(long, value_name = "COUNT")]
    event_limit: Option<u32>,
    /// Whether fingerprints can be checked against one person's [initially: false]
    #[arg(long, value_name = "BOOL")]
    biometric_verify: Option<bool>,
    /// Whether fingerprints can be searched for; for police purposes only [initially: false]
    #[arg(long, value_name = "BOOL")]
    biometric_identify: Option<bool>,
    /// Whether a query can ask if the person's card is valid [initially: false]
    #[arg(long, value_name = "BOOL")]
    card_status: Option<bool>,
    /// How old the data behind an answer may be; callers can only tighten it. With 0, it is 30 unless the caller states another bound, and 5 under consent [initially: 0]
    #[arg(long, value_name = "SECONDS")]
    max_staleness_seconds: Option<u32>,
    /// Whether a query can name the person by CMND [initially: false]
    #[arg(long, value_name = "BOOL")]
    by_cmnd: Option<bool>,
    /// Whether names without diacritics match [initially: false]
    #[arg(long, value_name = "BOOL")]
    fold_names: Option<bool>,
    /// Whether the change feed has only the organisation's listed customers [initially: false]
    #[arg(long, value_name = "BOOL")]
    customers_only: Option<bool>,
    /// Days until a customer's listing expires unless it is added again; required with --customers-only. A consent lasts this long, or else 365 days
    #[arg(long, value_name = "DAYS")]
    listing_days: Option<u32>,
    /// Only true: citizens can always end their own listing
    #[arg(long, value_name = "BOOL", value_parser = ["true"])]
    citizens_may_end: Option<String>,
    /// Whether a trusted portal can apply and agree for citizens whom it has signed in [initially: false]
    #[arg(long, value_name = "BOOL")]
    files_applications: Option<bool>,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Example {
    Tax,
    Justice,
    OneStop,
    Police,
    Portal,
    BankAccount,
}

fn template(title: &str, legal_basis: &str, released: &str, verified: &str) -> v1::Purpose {
    let list = |fields: &str| fields.split_whitespace().map(String::from).collect();
    v1::Purpose {
        title: title.into(),
        legal_basis: legal_basis.into(),
        released: list(released),
        verified: list(verified),
        identity_required: true,
        daily_limit: 10_000,
        miss_limit: 200,
        ..Default::default()
    }
}

impl Example {
    pub(crate) fn purpose(self) -> v1::Purpose {
        match self {
            Self::Tax => template(
                "Xác minh người nộp thuế",
                "Luật 38/2019/QH14",
                "name birth_date life_status",
                "permanent_residence cmnd",
            ),
            Self::Justice => template(
                "Đăng ký hộ tịch",
                "Luật 60/2014/QH13",
                "name birth_date sex nationalities marital_status father mother spouse life_status",
                "permanent_residence birth_registration_place",
            ),
            Self::OneStop => template(
                "Giải quyết thủ tục hành chính",
                "Nghị định 61/2018/NĐ-CP",
                "name birth_date sex permanent_residence temporary_residence",
                "marital_status life_status cmnd",
            ),
            Self::Portal => v1::Purpose {
                daily_limit: 1_000_000,
                feed: Some(v1::FeedGrant {
                    kinds: vec![EventKind::ApplicationChanged.label().into()],
                    area: "all".into(),
                    daily_limit: 1_000_000,
                }),
                // What a form needs, so that the portal does not ask for it.
                ..template(
                    "Cổng Dịch vụ công quốc gia",
                    "Nghị định 61/2018/NĐ-CP",
                    "name birth_date sex permanent_residence temporary_residence",
                    "",
                )
            },
            Self::BankAccount => v1::Purpose {
                biometric_verify: true,
                feed: Some(v1::FeedGrant {
                    kinds: [
                        EventKind::DeathRecorded,
                        EventKind::PersonCorrected,
                        EventKind::PersonChanged,
                    ]
                    .map(|kind| kind.label().into())
                    .into(),
                    area: "all".into(),
                    daily_limit: 100_000,
                }),
                ..template(
                    "Mở tài khoản ngân hàng",
                    "",
                    "name birth_date sex nationalities permanent_residence life_status",
                    "",
                )
            },
            Self::Police => v1::Purpose {
                identity_required: false,
                daily_limit: 1_000,
                miss_limit: 20,
                disclosure_delay_days: 90,
                biometric_verify: true,
                biometric_identify: true,
                ..template(
                    "Điều tra hình sự",
                    "Bộ luật 101/2015/QH13",
                    "name birth_date sex nationalities cmnd life_status father mother spouse \
                     permanent_residence temporary_residence current_residence",
                    "",
                )
            },
        }
    }
}

impl Purpose {
    fn edit(&self, entry: &mut DirectoryEntry) {
        let mut terms = entry.terms.clone().unwrap_or_default();
        terms.card_status |= matches!(self.example, Some(Example::BankAccount));
        set(&mut terms.card_status, self.card_status.as_ref());
        set(
            &mut terms.max_staleness_seconds,
            self.max_staleness_seconds.as_ref(),
        );
        set(&mut terms.by_cmnd, self.by_cmnd.as_ref());
        set(&mut terms.fold_names, self.fold_names.as_ref());
        set(&mut terms.customers_only, self.customers_only.as_ref());
        set(&mut terms.listing_days, self.listing_days.as_ref());
        set(&mut terms.assurance, self.assurance.as_ref());
        set(&mut terms.paper_consent, self.paper_consent.as_ref());
        let is_portal = self.example.map(|it| matches!(it, Example::Portal));
        set(
            &mut terms.files_applications,
            self.files_applications.or(is_portal).as_ref(),
        );
        terms.citizens_may_end |= self.citizens_may_end.is_some();
        // A cluster that is not upgraded yet takes no terms.
        entry.terms = (entry.terms.is_some() || terms != v1::Terms::default()).then_some(terms);
        let it = entry
            .purpose
            .get_or_insert_with(|| template("", "", "", ""));
        set(it, self.example.map(Example::purpose).as_ref());
        set(&mut it.title, self.title.as_ref());
        set(&mut it.legal_basis, self.legal_basis.as_ref());
        if self.needs_consent {
            it.legal_basis.clear();
        }
        set(&mut it.released, self.released.as_ref());
        set(&mut it.verified, self.verified.as_ref());
        set(&mut it.identity_required, self.identity_required.as_ref());
        set(&mut it.daily_limit, self.daily_limit.as_ref());
        set(&mut it.miss_limit, self.miss_limit.as_ref());
        set(&mut it.biometric_verify, self.biometric_verify.as_ref());
        set(&mut it.biometric_identify, self.biometric_identify.as_ref());
        set(
            &mut it.disclosure_delay_days,
            self.disclosure_delay_days.as_ref(),
        );
        if self.events.as_ref().is_some_and(Vec::is_empty) {
            it.feed = None;
        } else if self.events.is_some() || self.event_area.is_some() || self.event_limit.is_some() {
            let feed = it.feed.get_or_insert_with(|| v1::FeedGrant {
                daily_limit: 100_000,
                ..Default::default()
            });
            set(&mut feed.kinds, self.events.as_ref());
            set(&mut feed.area, self.event_area.as_ref());
            set(&mut feed.daily_limit, self.event_limit.as_ref());
        }
    }
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let kind = DirectoryKind::Purpose;
    match command {
        Command::Add(new) => new.target.create(global, &|it| new.edit(it)).await,
        Command::Update(new) => new.target.change(global, kind, &|it| new.edit(it)).await,
        Command::Common(common) => common.run(global, kind).await,
    }
}
