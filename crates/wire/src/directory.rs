//! Directory entries and correction requests between the wire and the domain.

use std::collections::BTreeSet;

use banyan_domain::cards::Hash;
use banyan_domain::sharing::directory::{
    ApprovalCommand, Correction, CorrectionCommand, CorrectionStep, Details, DirectoryChange,
    Entry, EntryId, EntryVersion, Officer, Organisation, Purpose, SharedField, Subject, Terms,
    Title,
};
use banyan_domain::values::{Fault, FaultReason, reasons};
use banyan_domain::{Actor, AsciiCode, Command, Office, Pin, Reason, Role, VersionNumber};

use crate::gather::Gather;
use crate::identity::principal_of;
use crate::person::{provenance_to_wire, role_to_wire};
use crate::v1::{self, command::Kind};

type Faults = Vec<Fault>;

const LIST_MAX: usize = 100;
const DELAY_DAYS_MAX: u32 = 365;
const LISTING_DAYS_MAX: u32 = 36_500;

/// Parses the name of an entry.
///
/// # Errors
/// It could not be the principal of a certificate.
pub fn entry_id(text: &str) -> Result<EntryId, FaultReason> {
    principal_of(text).map_err(|_| reasons::ACCOUNT_ID)
}

pub(crate) fn read_change(change: &v1::ChangeDirectory) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let entry = gather.required("entry", change.entry.as_ref(), read_entry);
    let terms = change.entry.as_ref().filter(|it| it.terms.is_some());
    let terms = gather.maybe("entry.terms", terms, read_terms);
    let reason = gather.optional("reason", &change.reason, Reason::new);
    let change = Box::new(DirectoryChange {
        entry: gather.finish(entry)?,
        expected_version: VersionNumber(change.expected_version),
        reason,
    });
    Ok(match terms {
        Some(terms) => Command::DirectoryWithTerms(change, Box::new(terms)),
        None => Command::Directory(change),
    })
}

pub(crate) fn read_terms(entry: &v1::DirectoryEntry) -> Result<Terms, Faults> {
    let (mut gather, mut terms) = (Gather::default(), Terms::default());
    let given = entry.terms.clone().unwrap_or_default();
    terms.max_staleness_seconds = Some(given.max_staleness_seconds).filter(|it| *it > 0);
    terms.card_status = given.card_status;
    terms.by_cmnd = given.by_cmnd;
    terms.paper_consent = given.paper_consent;
    terms.assurance = read_set(&mut gather, "assurance", &given.assurance, AsciiCode::new);
    terms.files_applications = given.files_applications;
    terms.fold_names = given.fold_names;
    terms.customers_only = given.customers_only;
    terms.citizens_may_end = given.citizens_may_end;
    terms.listing_days = u16::try_from(given.listing_days).ok().filter(|it| *it > 0);
    if given.listing_days > LISTING_DAYS_MAX {
        gather.add("listing_days", reasons::AT_MOST.with(&[&LISTING_DAYS_MAX]));
    }
    if entry.purpose.is_none() && terms != Terms::default() {
        gather.add("", reasons::PURPOSES_ONLY);
    }
    terms.office = gather.optional("office", &given.office, Office::new);
    if entry.officer.is_none() && terms.office.is_some() {
        gather.add("office", reasons::OFFICERS_ONLY);
    }
    terms.redirect_uris = read_set(
        &mut gather,
        "redirect_uris",
        &given.redirect_uris,
        AsciiCode::new,
    );
    terms.client_keys = read_set(
        &mut gather,
        "client_keys",
        &given.client_keys,
        AsciiCode::new,
    );
    for (field, count, most) in [
        ("assurance", given.assurance.len(), 10),
        ("redirect_uris", given.redirect_uris.len(), 10),
        ("client_keys", given.client_keys.len(), 4),
    ] {
        if count > most {
            gather.add(field, reasons::LIST_TOO_LONG.with(&[&most]));
        }
    }
    gather.finish(Some(terms))
}

fn terms_to_wire(terms: &Terms) -> v1::Terms {
    v1::Terms {
        office: terms.office.as_ref().map_or("", Office::as_str).into(),
        card_status: terms.card_status,
        by_cmnd: terms.by_cmnd,
        paper_consent: terms.paper_consent,
        assurance: terms
            .assurance
            .iter()
            .map(|acr| acr.as_str().into())
            .collect(),
        redirect_uris: terms
            .redirect_uris
            .iter()
            .map(|uri| uri.as_str().into())
            .collect(),
        client_keys: terms
            .client_keys
            .iter()
            .map(|key| key.as_str().into())
            .collect(),
        files_applications: terms.files_applications,
        fold_names: terms.fold_names,
        customers_only: terms.customers_only,
        listing_days: terms.listing_days.map_or(0, u32::from),
        citizens_may_end: terms.citizens_may_end,
        max_staleness_seconds: terms.max_staleness_seconds.unwrap_or(0),
    }
}

fn officer_to_wire(officer: &Officer) -> v1::Officer {
    let (role, area) = role_to_wire(&officer.role);
    v1::Officer {
        organisation: officer.organisation.as_str().into(),
        role: role.into(),
        area: area.into(),
        subject: officer.subject.as_ref().map_or("", Subject::as_str).into(),
    }
}

pub(crate) fn read_entry(entry: &v1::DirectoryEntry) -> Result<Entry, Faults> {
    let mut gather = Gather::default();
    let id = gather.value("id", entry_id(&entry.id));
    if entry.officer.is_some() && entry.id.starts_with(Actor::CITIZEN_PREFIX) {
        gather.add("id", reasons::ID_RESERVED);
    }
    let details = match (&entry.organisation, &entry.officer, &entry.purpose) {
        (Some(it), None, None) => gather.nested("organisation", read_organisation(it)),
        (None, Some(it), None) => gather.nested("officer", read_officer(it).map(Details::Officer)),
        (None, None, Some(it)) => gather.nested("purpose", read_purpose(it)),
        _ => {
            gather.add("", reasons::ENTRY_KIND);
            None
        }
    };
    let (id, details) = gather.finish(id.zip(details))?;
    Ok(Entry {
        id,
        suspended: entry.suspended,
        details,
    })
}

pub(crate) fn read_set<T: Ord>(
    gather: &mut Gather,
    field: &str,
    items: &[String],
    parse: fn(&str) -> Result<T, FaultReason>,
) -> BTreeSet<T> {
    if items.len() > LIST_MAX {
        gather.add(field, reasons::LIST_TOO_LONG.with(&[&LIST_MAX]));
        return BTreeSet::new();
    }
    let read = |(at, item): (usize, &String)| gather.value(&format!("{field}[{at}]"), parse(item));
    items.iter().enumerate().filter_map(read).collect()
}

fn read_organisation(organisation: &v1::Organisation) -> Result<Details, Faults> {
    let mut gather = Gather::default();
    let title = gather.value("title", Title::new(&organisation.title));
    let purposes = read_set(&mut gather, "purposes", &organisation.purposes, entry_id);
    let title = gather.finish(title)?;
    Ok(Details::Organisation(Organisation { title, purposes }))
}

pub(crate) fn read_officer(officer: &v1::Officer) -> Result<Officer, Faults> {
    let mut gather = Gather::default();
    let organisation = gather.value("organisation", entry_id(&officer.organisation));
    let role = gather.value("role", Role::parse(&officer.role, &officer.area));
    if matches!(role, Some(Role::Operator | Role::Citizen)) {
        gather.add("role", reasons::ROLE_UNLISTED);
    }
    let subject = gather.optional("subject", &officer.subject, Subject::new);
    let (organisation, role) = gather.finish(organisation.zip(role))?;
    Ok(Officer {
        organisation,
        role,
        subject,
    })
}

fn read_purpose(purpose: &v1::Purpose) -> Result<Details, Faults> {
    let mut gather = Gather::default();
    let title = gather.value("title", Title::new(&purpose.title));
    let legal_basis = gather.optional("legal_basis", &purpose.legal_basis, Title::new);
    let released = read_set(
        &mut gather,
        "released",
        &purpose.released,
        SharedField::parse,
    );
    let verified = read_set(
        &mut gather,
        "verified",
        &purpose.verified,
        SharedField::parse,
    );
    if !released.is_disjoint(&verified) {
        gather.add("verified", reasons::RELEASED_AND_VERIFIED);
    }
    for (field, limit) in [
        ("daily_limit", purpose.daily_limit),
        ("miss_limit", purpose.miss_limit),
    ] {
        if limit == 0 {
            gather.add(field, reasons::AT_LEAST_ONE);
        }
    }
    if purpose.disclosure_delay_days > DELAY_DAYS_MAX {
        gather.add(
            "disclosure_delay_days",
            reasons::AT_MOST.with(&[&DELAY_DAYS_MAX]),
        );
    }
    let feed = gather.maybe("feed", purpose.feed.as_ref(), crate::feed::read_grant);
    let title = gather.finish(title)?;
    Ok(Details::Purpose(Purpose {
        title,
        legal_basis,
        released,
        verified,
        identity_required: purpose.identity_required,
        daily_limit: purpose.daily_limit,
        miss_limit: purpose.miss_limit,
        disclosure_delay_days: purpose.disclosure_delay_days,
        feed,
        biometric_verify: purpose.biometric_verify,
        biometric_identify: purpose.biometric_identify,
    }))
}

/// An entry for the wire.
#[must_use]
pub fn entry_to_wire(entry: &Entry) -> v1::DirectoryEntry {
    let labels = |set: &BTreeSet<SharedField>| set.iter().map(|it| it.label().into()).collect();
    let mut wire = v1::DirectoryEntry {
        id: entry.id.as_str().into(),
        suspended: entry.suspended,
        ..Default::default()
    };
    match &entry.details {
        Details::Organisation(it) => {
            wire.organisation = Some(v1::Organisation {
                title: it.title.as_str().into(),
                purposes: it.purposes.iter().map(|id| id.as_str().into()).collect(),
            });
        }
        Details::Officer(it) => wire.officer = Some(officer_to_wire(it)),
        Details::Purpose(it) => {
            wire.purpose = Some(v1::Purpose {
                title: it.title.as_str().into(),
                legal_basis: it.legal_basis.as_ref().map_or("", Title::as_str).into(),
                released: labels(&it.released),
                verified: labels(&it.verified),
                identity_required: it.identity_required,
                daily_limit: it.daily_limit,
                miss_limit: it.miss_limit,
                disclosure_delay_days: it.disclosure_delay_days,
                feed: it.feed.as_ref().map(crate::feed::grant_to_wire),
                biometric_verify: it.biometric_verify,
                biometric_identify: it.biometric_identify,
            });
        }
    }
    wire
}

/// A version of an entry for the wire.
#[must_use]
pub fn version_to_wire(version: &EntryVersion) -> v1::DirectoryVersion {
    v1::DirectoryVersion {
        entry: Some(v1::DirectoryEntry {
            terms: crate::cards::given(terms_to_wire(&version.terms)),
            ..entry_to_wire(&version.entry)
        }),
        pending: version.pending.as_ref().map(officer_to_wire),
        sponsor: version.sponsor.as_ref().map_or("", EntryId::as_str).into(),
        grantor: version.grantor.as_ref().map_or("", EntryId::as_str).into(),
        version: version.version.get(),
        provenance: Some(provenance_to_wire(&version.provenance)),
        waiting: Vec::new(),
        organisation_suspended: false,
        name_unseen: false,
    }
}

pub(crate) fn change_to_kind(change: &DirectoryChange, terms: Option<&Terms>) -> Kind {
    Kind::ChangeDirectory(Box::new(v1::ChangeDirectory {
        entry: Some(v1::DirectoryEntry {
            terms: terms.map(terms_to_wire),
            ..entry_to_wire(&change.entry)
        }),
        expected_version: change.expected_version.get(),
        reason: change.reason.as_ref().map_or("", Reason::as_str).into(),
    }))
}

pub(crate) fn read_search(bytes: &[u8]) -> Result<Hash, Faults> {
    Hash::try_from(bytes).map_err(|_| vec![Fault::new("search", reasons::HASH)])
}

pub(crate) fn read_approval(command: &v1::SearchApproval) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let search = gather.nested("", read_search(&command.search));
    let officer = gather.optional("officer", &command.officer, entry_id);
    let search = gather.finish(search)?;
    Ok(Command::Approval(Box::new(ApprovalCommand {
        search,
        officer,
    })))
}

/// An approval command for the wire.
#[must_use]
pub fn approval_to_kind(command: &ApprovalCommand) -> Kind {
    Kind::SearchApproval(Box::new(v1::SearchApproval {
        search: command.search.to_vec().into(),
        officer: command.officer.as_ref().map_or("", EntryId::as_str).into(),
    }))
}

pub(crate) fn read_request(request: &v1::RequestCorrection) -> Result<Command, Faults> {
    read_step(&request.pin, "text", &request.text, CorrectionStep::Request)
}

pub(crate) fn read_resolution(resolve: &v1::ResolveCorrection) -> Result<Command, Faults> {
    let (number, upheld) = (resolve.number, resolve.upheld);
    let step = CorrectionStep::Resolve { number, upheld };
    read_step(&resolve.pin, "reply", &resolve.reply, step)
}

fn read_step(pin: &str, field: &str, text: &str, step: CorrectionStep) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(pin));
    let text = gather.value(field, Reason::new(text));
    let (pin, text) = gather.finish(pin.zip(text))?;
    let command = CorrectionCommand { pin, text, step };
    Ok(Command::CorrectionRequest(Box::new(command)))
}

pub(crate) fn step_to_kind(command: &CorrectionCommand) -> Kind {
    let (pin, text) = (command.pin.as_str().into(), command.text.as_str().into());
    match command.step {
        CorrectionStep::Request => {
            Kind::RequestCorrection(Box::new(v1::RequestCorrection { pin, text }))
        }
        CorrectionStep::Resolve { number, upheld } => {
            Kind::ResolveCorrection(Box::new(v1::ResolveCorrection {
                pin,
                number,
                upheld,
                reply: text,
            }))
        }
    }
}

/// A correction request for the wire, without its person.
#[must_use]
pub fn correction_to_wire(correction: &Correction) -> v1::Correction {
    let resolution = correction.resolution.as_ref();
    v1::Correction {
        number: correction.number,
        text: correction.text.as_str().into(),
        requested_ms: correction.requested.get(),
        resolved_ms: resolution.map_or(0, |it| it.time.get()),
        upheld: resolution.is_some_and(|it| it.upheld),
        reply: resolution.map_or("", |it| it.reply.as_str()).into(),
        ..Default::default()
    }
}
