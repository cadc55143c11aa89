//! Who may do what: one pure table, default deny. Runs at the edge before a command is proposed and again in apply.
//!
//! | action | registrar of an area | centre | operator |
//! |---|---|---|---|
//! | register a person | record in the area | yes | no |
//! | ... under a number issued before | also: birth registration in the area, and the number opens with its province | yes | no |
//! | register a birth | birth registration in the area | yes | no |
//! | correct a person, or change it from a day on | record in the area | yes | no |
//! | record a death | home in the area; or death or temporary residence in the area, with a death certificate or a court's decision | yes | no |
//! | take back a recorded death | home in the area, which is no ward, and does not lie in the area of whoever recorded it | yes, but not whoever recorded it | no |
//! | link two persons, or part them | home or temporary residence of one of them in the area; of a foreigner or from abroad: a ward only from 1 July 2025; adoptions in Viet Nam: home only, and of a foreigner no ward | yes | no |
//! | report that two records may be of one person | as for links | yes | no |
//! | merge two records, part them again, dismiss a report | no | yes, but not whoever reported or merged them | no |
//! | ask to void a record, or withdraw that | record in the area | yes | no |
//! | void a record | no | yes, but not whoever asked | no |
//! | take back an event, or correct its date | as for the command that the table names | yes | no |
//! | ask for that, or withdraw the request | record in the area, or own entry and own request | yes | no |
//! | correct the number of an entry's document | entered by an office in the area | yes | no |
//! | record an unidentified person's death | death in the area | yes | no |
//! | allot a number to whoever is registered without | record in the area; born since 2016: birth registration in the area | yes | no |
//! | re-establish a number | no | yes, but not whoever made the change that calls for it | no |
//! | say under which name a person acts in the registry | no | yes | no |
//! | reform administrative units | no | yes | no |
//! | register a household, a new member, a temporary residence | place in the area, and home there, or let go to there | yes | no |
//! | read and settle a home in a split ward | one of its successors in the area | yes | no |
//! | request a move, or withdraw that | new address in the area | yes | no |
//! | confirm or refuse a move | old home in the area | yes | no |
//! | enter that somebody stays for fewer than 30 days | place in the area | yes | no |
//! | say that such a stay is longer, shorter or none | place or home in the area | yes | no |
//! | name another head, end a residence, declare an absence, end it | home in the area | yes | no |
//! | end a temporary residence | home or that residence in the area | yes | no |
//! | take and process a card application; report, hold and release a card | record or application in the area | yes | no |
//! | approve, reject, produce, import and revoke cards | no | yes | no |
//! | read a person, find, history | in the area: all; elsewhere: identity fields | yes | no |
//! | scan persons by number | numbers of the province that is the area: records in the area | yes | no |
//! | scan persons by domicile | units in the area: records in the area | yes | no |
//! | count residents | in the area: exact; elsewhere: rounded | yes | no |
//! | administer the cluster, read metrics | no | no | yes |
//! | open or resolve a correction request | record in the area | yes | no |
//! | bar a parent from a child's documents, or lift that | child's record in the area | yes | no |
//! | reserve a PIN | birth registration in the area | yes | no |
//! | save a draft | its person, or else its creator, in the area | yes | no |
//! | attach a scan | record in the area, or event registered there | yes | no |
//! | withdraw a scan | attached in the area | yes | no |
//! | decide an application | its ward in the area | yes | no |
//! | change the directory | no | yes | no |
//!
//! Auditors read the logs and the directory, planners read statistics, and agencies query persons
//! under a purpose. Citizens read their own record, report their card lost and request corrections.
//! They, and trusted portals for them, file and answer applications.
//!
//! A record is *in an area* if its place of birth registration or its permanent, temporary or current residence lies
//! there; a temporary residence counts as soon as it is recorded, since the office that awaits somebody prepares the papers, and through its last day. A person's *home* is the permanent residence, and where none is known the temporary residence and the place of
//! birth registration. A number that was issued before and names another place than the registrar's area is for the centre to
//! confirm and enter: any officer allowed to enter it could exhaust the numbers of any province
//! (`docs/guides/registry.md#jurisdiction`).
//!
//! Nobody is drawn into an area by his number alone: whoever could do that would read and correct every record. The office of the home *lets go* of a person by taking
//! the declaration of an absence to that area; a newborn goes where a parent lives whom its birth names, and whose residence was ended is free to go anywhere. For the same
//! reason a registrar corrects where somebody lives only at the home, and the centre registers
//! every other move (`docs/guides/registry.md#residence`).
//!
//! Test persons are born where no registrar's area is, so that only the centre makes any (ADR 0040).
//!
//! The identity fields are number, name, birth date, sex, nationality and life status: what a look-up by number, name and
//! birth date must show so that the registrar knows whom it found (Decree 70/2024/ND-CP Art. 10). The rest is withheld by
//! name, never silently left out.

mod fields;
mod home;
mod residence;

use crate::engine::command::metadata::{CommandFamily, CommandName, Submitters};
use crate::engine::command::provenance::{Actor, DocumentKind, Role};
use crate::engine::command::{Command, Envelope};
use crate::engine::features::Features;
use crate::law::Jurisdiction;
use crate::person::pin::Pin;
use crate::person::record::{Death, PersonData, TemporaryStay};
use crate::person::version::PersonVersion;
use crate::units::{Units, UnitsOn};
use crate::values::date::CalendarDate;
use crate::values::ids::PersonId;
use crate::values::level::FeatureLevel;
use crate::values::places::{AreaCode, CountryCode, Place, ProvinceCode};

pub(crate) use crate::law::state::settlement::settles;
pub use fields::Fields;
pub use home::is_at_home;
use home::{addresses_lie_in, is_numbered_elsewhere, record_lies_in, stays_in, vouches};
pub use residence::moves;
pub(crate) use residence::{fields_of_home_office, is_let_go};

/// What somebody wants to do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// Submit a command.
    Submit(CommandName),
    /// Read one person by number.
    ReadPerson,
    /// Find persons by number, name and birth date.
    FindPersons,
    /// Read all versions of a record.
    ReadHistory,
    /// Read everyone of a scope.
    ScanPersons,
    /// Read how many persons have their domicile in a unit.
    CountResidents,
    /// Form the cluster, move leadership, read its state, take digests.
    AdministerCluster,
    /// Read metrics and the description of the service.
    ReadMetrics,
    /// Read one's own record, residence, cards and access log.
    ReadOwnRecord,
    /// Query a person under a purpose.
    QueryPerson,
    /// Read the access log, the audit trail and the directory.
    Audit,
    /// Read population statistics.
    ReadStatistics,
    /// Read the administrative units.
    ReadUnits,
}

/// What it is to be done to.
#[derive(Debug, Clone, Copy)]
pub enum Resource<'a> {
    /// A record as it stands on a day.
    Record {
        /// The record.
        data: &'a PersonData,
        /// The day in Viet Nam. A temporary stay that is over puts a record into no area.
        day: CalendarDate,
    },
    /// A record as it would be registered.
    Registration {
        /// The record.
        data: &'a PersonData,
        /// The number, where one was issued before.
        pin: Option<&'a Pin>,
    },
    /// A death that is to be recorded.
    Death {
        /// The record as it stands.
        data: &'a PersonData,
        /// The death.
        death: &'a Death,
        /// What proves it.
        document: DocumentKind,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
    /// A recorded death that is to be taken back.
    Annulment {
        /// The record as it stood when the death was recorded.
        data: &'a PersonData,
        /// Who recorded the death, as far as is known.
        recorded_by: Option<&'a Actor>,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
    /// Two persons who are to be linked or parted.
    Couple {
        /// The record of one as it stands.
        one: &'a PersonData,
        /// The record of the other.
        other: &'a PersonData,
        /// It was registered in another country.
        abroad: bool,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
    /// Somebody who is to be registered at a place.
    Residence {
        /// The record as it stands.
        person: &'a PersonVersion,
        /// The place.
        place: &'a Place,
        /// A parent whom the person's birth names is registered there, or is to be.
        with_parent: bool,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
    /// A stay of fewer than 30 days. It opens nobody's record.
    ShortStay {
        /// Where.
        place: &'a Place,
        /// The guest's record as it stands, where a stay on record is to be changed.
        guest: Option<&'a PersonData>,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
    /// A person's card file, or the scans of an event.
    Card {
        /// The person's record.
        data: &'a PersonData,
        /// The area of the office that is processing the application.
        filed_in: Option<AreaCode>,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
    /// The place where a birth, or the death of an unidentified person, is to be registered.
    BirthPlace(&'a Place),
    /// A record that was not read yet: only the role is judged, and the decision must be repeated with the record. Until
    /// then a registrar's read shows identity fields only.
    UnreadRecord,
    /// The administrative units.
    Units,
    /// Everyone whose number opens with this province; without one, everyone.
    Scope(Option<ProvinceCode>),
    /// Everyone whose domicile is in this unit.
    Residents(AreaCode),
    /// The cluster itself.
    Cluster,
    /// A record that a citizen claims as their own.
    Own(PersonId),
    /// The new address or an old home in a move request, or the ward of an application.
    Address(&'a Place),
    /// The parts of a [`Resource::Record`] that decide an office's read.
    RecordAddresses {
        /// The place of birth registration, and the permanent and current residence.
        places: [&'a Place; 3],
        /// The temporary residence.
        stay: Option<&'a TemporaryStay>,
        /// The day in Viet Nam.
        day: CalendarDate,
    },
}

impl<'a> Resource<'a> {
    /// The area of the office that entered a version. The centre's is the whole country.
    #[must_use]
    pub fn office_of(made: &PersonVersion) -> Self {
        let area = made.provenance.actor.role.area();
        area.map_or(Self::Scope(None), Self::Residents)
    }

    /// A person's record, in the form in which this actor's rights are decided.
    #[must_use]
    pub fn record(actor: &Actor, person: &'a PersonVersion, day: CalendarDate) -> Self {
        match actor.role {
            Role::Citizen => Self::Own(person.person),
            _ => Self::Record {
                data: &person.data,
                day,
            },
        }
    }
}

/// Why policy said no.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Denial {
    /// The role never does this.
    Role,
    /// The record lies outside the registrar's area, or the scope of a scan holds more than that.
    OutsideArea,
    /// The number is one of another place; the centre confirms and enters it.
    NumberUnconfirmed,
    /// The person's home is elsewhere, and the document does not prove the death.
    DeathUnproven,
    /// An office above the one that registered decides, and never that of a ward. Also a foreign matter that the law keeps from wards.
    OfficeLevel,
    /// Whoever recorded something does not decide on it.
    OwnRecord,
    /// The person's home is elsewhere, and its office has not let go.
    HomeElsewhere,
    /// Nobody decides on the own record, or on that of close kin.
    OwnAffair,
    /// One officer alone vouches for both accounts, so they may be one person's.
    SameSponsor,
}

impl Denial {
    /// Words for an answer.
    #[must_use]
    pub const fn reason(self) -> &'static str {
        match self {
            Self::Role => "the role does not permit this action",
            Self::OutsideArea => "the record lies outside the actor's area",
            Self::NumberUnconfirmed => {
                "a PIN from outside the actor's area must be confirmed and entered by the centre"
            }
            Self::DeathUnproven => {
                "outside the person's home area a death needs a death certificate or a court's decision"
            }
            Self::OfficeLevel => {
                "this requires an office above ward level and above the one that made the record"
            }
            Self::OwnRecord => "the officer who recorded it cannot decide on it",
            Self::SameSponsor => {
                "the two accounts may belong to one person: another centre officer must first approve the new account (`banyan org officer approve`)"
            }
            Self::OwnAffair => {
                "officers cannot decide on their own record or that of a close relative"
            }
            Self::HomeElsewhere => {
                "the person resides in another area: that area's office must record a declaration of absence to this area, or the centre must register the move"
            }
        }
    }
}

/// Decides by the table of [this module](self), and says which fields may be shown. What no row
/// allows is denied (`docs/internals/requests.md#authorisation`).
///
/// # Errors
/// The [`Denial`] that says why not.
pub fn decide(
    units: UnitsOn<'_>,
    actor: &Actor,
    action: Action,
    resource: &Resource<'_>,
) -> Result<Fields, Denial> {
    let latest = Features {
        level: FeatureLevel::LATEST,
        ..Features::default()
    };
    decide_with(latest, units, actor, action, resource)
}

/// [`decide`] by the rules of a cluster's feature level, as apply must.
pub(crate) fn decide_with(
    features: Features,
    units: UnitsOn<'_>,
    actor: &Actor,
    action: Action,
    resource: &Resource<'_>,
) -> Result<Fields, Denial> {
    match (&actor.role, action, resource) {
        (Role::Operator, Action::AdministerCluster | Action::ReadMetrics, Resource::Cluster) => {
            Ok(Fields::All)
        }
        // Nobody's data hangs on the cluster, and the cluster is run by nobody else.
        (_, _, Resource::Cluster) | (_, Action::AdministerCluster | Action::ReadMetrics, _) => {
            Err(Denial::Role)
        }
        (role, Action::Submit(command), _)
            if command.metadata().submitters == Submitters::Agencies =>
        {
            // Denying `UnreadRecord` keeps agencies out of `Submit`.
            let allowed = matches!((role, resource), (Role::Agency, Resource::Units));
            allowed.then_some(Fields::All).ok_or(Denial::Role)
        }
        (role, Action::Submit(command), _)
            if command.metadata().submitters == Submitters::Applicants =>
        {
            let allowed = match (role, resource) {
                (Role::Citizen | Role::Agency, Resource::Units) => true,
                (Role::Citizen, Resource::Own(person)) => actor.citizen() == Some(*person),
                _ => false,
            };
            allowed.then_some(Fields::All).ok_or(Denial::Role)
        }
        (
            Role::Centre,
            Action::Submit(CommandName::AnnulDeath),
            Resource::Annulment {
                recorded_by: Some(by),
                ..
            },
        ) if by.principal == actor.principal => Err(Denial::OwnRecord),
        (
            Role::Centre,
            Action::Submit(_)
            | Action::ReadPerson
            | Action::FindPersons
            | Action::ReadHistory
            | Action::ScanPersons
            | Action::CountResidents,
            _,
        )
        | (Role::Registrar { .. }, Action::CountResidents, _) => Ok(Fields::All),
        // The edge lets a command through whose record it has not read; apply judges it by the record.
        (Role::Registrar { .. }, Action::Submit(_), Resource::UnreadRecord) => Ok(Fields::All),
        (Role::Registrar { area }, Action::Submit(command), _) => {
            may_submit(features, units, actor, *area, command, resource).map(|()| Fields::All)
        }
        (
            Role::Registrar { area },
            Action::ReadPerson | Action::FindPersons | Action::ReadHistory,
            _,
        ) => Ok(match resource {
            Resource::Record { data, day } if record_lies_in(units, data, *area, Some(*day)) => {
                Fields::All
            }
            Resource::RecordAddresses { places, stay, day }
                if addresses_lie_in(units, *places, *stay, *area, Some(*day)) =>
            {
                Fields::All
            }
            _ if card_lies_in(units, resource, *area) => Fields::All,
            _ => Fields::Identity,
        }),
        (Role::Registrar { area }, Action::ScanPersons, _) => may_scan(units, *area, resource),
        (Role::Operator, _, _) => Err(Denial::Role),
        (_, Action::ReadUnits, _)
        | (Role::Centre | Role::Auditor, Action::Audit, _)
        | (Role::Centre | Role::Registrar { .. } | Role::Planner, Action::ReadStatistics, _)
        | (Role::Agency, Action::QueryPerson, _) => Ok(Fields::All),
        (Role::Citizen, _, _) if citizen_may(actor, action, resource) => Ok(Fields::All),
        _ => Err(Denial::Role),
    }
}

fn citizen_may(actor: &Actor, action: Action, resource: &Resource<'_>) -> bool {
    let is_self_service = matches!(
        action,
        Action::ReadOwnRecord
            | Action::Submit(CommandName::ReportCardLost | CommandName::RequestCorrection)
    );
    match resource {
        Resource::UnreadRecord => is_self_service,
        Resource::Own(person) if actor.citizen() == Some(*person) => {
            is_self_service || action == Action::ReadPerson
        }
        _ => false,
    }
}

fn card_lies_in(units: UnitsOn<'_>, resource: &Resource<'_>, area: AreaCode) -> bool {
    let Resource::Card {
        data,
        filed_in,
        day,
    } = resource
    else {
        return false;
    };
    filed_in.is_some_and(|office| units.is_within(office, area))
        || record_lies_in(units, data, area, Some(*day))
}

/// What a registrar may list. A look-up shows the identity of whoever is asked for; a list shows nobody outside the area.
fn may_scan(units: UnitsOn<'_>, area: AreaCode, resource: &Resource<'_>) -> Result<Fields, Denial> {
    match resource {
        Resource::Scope(Some(province)) if units.is_within(AreaCode::Province(*province), area) => {
            Ok(Fields::All)
        }
        Resource::Residents(unit) if units.is_within(*unit, area) => Ok(Fields::All),
        Resource::Record { data, day } if record_lies_in(units, data, area, Some(*day)) => {
            Ok(Fields::All)
        }
        Resource::Scope(_) | Resource::Residents(_) | Resource::Record { .. } => {
            Err(Denial::OutsideArea)
        }
        Resource::UnreadRecord => Ok(Fields::Identity),
        _ => Err(Denial::Role),
    }
}

/// What a registrar may write. A command that does not go with its resource is denied.
fn may_submit(
    features: Features,
    units: UnitsOn<'_>,
    actor: &Actor,
    area: AreaCode,
    command: CommandName,
    resource: &Resource<'_>,
) -> Result<(), Denial> {
    if command.metadata().submitters == Submitters::Centre {
        return Err(Denial::Role);
    }
    let inside = match (command, resource) {
        (CommandName::RegisterPerson, Resource::Registration { data, pin }) => {
            // A form is judged at the edge, too, which has no time that all nodes agree on.
            let inside = record_lies_in(units, data, area, None);
            let unconfirmed = match pin {
                Some(pin) => !vouches(units, area, pin, data),
                None => is_numbered_elsewhere(units, area, data),
            };
            if inside && unconfirmed {
                return Err(Denial::NumberUnconfirmed);
            }
            inside
        }
        (CommandName::AttachScan, Resource::Card { .. }) => card_lies_in(units, resource, area),
        (
            CommandName::SaveDraft | CommandName::WithdrawScan | CommandName::CorrectDocument,
            Resource::Residents(unit),
        ) => units.is_within(*unit, area),
        (CommandName::CorrectDocument, Resource::Scope(None)) => false,
        (
            CommandName::RegisterBirth
            | CommandName::ReservePin
            | CommandName::RecordUnidentifiedDeath,
            Resource::BirthPlace(place),
        ) => units.lies_in(place, area),
        (
            CommandName::CorrectPerson
            | CommandName::ChangePerson
            | CommandName::RequestCorrection
            | CommandName::ResolveCorrection
            | CommandName::BarParent
            | CommandName::LiftParentBar
            | CommandName::RequestVoid
            | CommandName::WithdrawVoid
            | CommandName::RevertEvent
            | CommandName::RequestRevert
            | CommandName::WithdrawRevert
            | CommandName::SaveDraft,
            Resource::Record { data, day },
        ) => record_lies_in(units, data, area, Some(*day)),
        (CommandName::AllotPin, Resource::Record { data, day }) => {
            let inside = record_lies_in(units, data, area, Some(*day));
            if inside && is_numbered_elsewhere(units, area, data) {
                return Err(Denial::NumberUnconfirmed);
            }
            inside
        }
        (
            CommandName::RecordDeath,
            Resource::Death {
                data,
                death,
                document,
                day,
            },
        ) => {
            let at_home = is_at_home(units, data, area, *day);
            let law = Jurisdiction::of(features, command, false, *day);
            let is_here = units.lies_in(&death.place, area)
                || law.temporary_residents && stays_in(units, data, area, *day);
            if is_here && !at_home && !document.proves_death() {
                return Err(Denial::DeathUnproven);
            }
            at_home || is_here
        }
        (
            CommandName::AnnulDeath,
            Resource::Annulment {
                data,
                recorded_by,
                day,
            },
        ) => {
            let at_home = is_at_home(units, data, area, *day);
            if at_home && recorded_by.is_some_and(|by| by.principal == actor.principal) {
                return Err(Denial::OwnRecord);
            }
            let theirs = recorded_by.and_then(|by| by.role.area());
            // Also under another code, or as a part of what it was then.
            let same = |theirs: AreaCode| {
                std::mem::discriminant(&theirs) == std::mem::discriminant(&area)
                    && units.today(theirs) == units.today(area)
            };
            let below = theirs.is_some_and(|theirs| units.is_within(area, theirs) || same(theirs));
            if at_home && (below || matches!(area, AreaCode::Ward(_))) {
                return Err(Denial::OfficeLevel);
            }
            at_home
        }
        (
            command,
            Resource::Couple {
                one,
                other,
                abroad,
                day,
            },
        ) if command.is_of_links() => {
            let people: [&PersonData; 2] = [one, other];
            let law = Jurisdiction::of(features, command, *abroad, *day);
            let resides = people.into_iter().any(|data| {
                is_at_home(units, data, area, *day)
                    || law.temporary_residents && stays_in(units, data, area, *day)
            });
            let foreign =
                |data: &PersonData| !data.nationalities.codes().contains(&CountryCode::VN);
            let concerns_abroad = *abroad || people.into_iter().any(foreign);
            let is_ward = matches!(area, AreaCode::Ward(_));
            if resides && concerns_abroad && is_ward && !law.foreign_element {
                return Err(Denial::OfficeLevel);
            }
            if concerns_abroad && Jurisdiction::is_for_childs_province(features, command, *abroad) {
                let is_home = is_at_home(units, one, area, *day);
                if is_home && !matches!(area, AreaCode::Province(_)) {
                    return Err(Denial::OfficeLevel);
                }
                is_home
            } else {
                resides
            }
        }
        (
            CommandName::RegisterHousehold | CommandName::JoinHousehold | CommandName::RegisterStay,
            Resource::Residence {
                person,
                place,
                with_parent,
                day,
            },
        ) => {
            let here = units.lies_in(place, area);
            if here && !is_let_go(units, person, area, *with_parent, *day) {
                return Err(Denial::HomeElsewhere);
            }
            // The office of the home may enter that somebody stays elsewhere.
            here || command == CommandName::RegisterStay
                && is_at_home(units, &person.data, area, *day)
        }
        (
            CommandName::NotifyStay | CommandName::AmendStay | CommandName::WithdrawStay,
            Resource::ShortStay { place, guest, day },
        ) => {
            let at_home = |guest: &PersonData| is_at_home(units, guest, area, *day);
            units.lies_in(place, area) || guest.is_some_and(at_home)
        }
        (
            CommandName::RequestMove
            | CommandName::ConfirmMove
            | CommandName::RefuseMove
            | CommandName::WithdrawMove
            | CommandName::DecideApplication,
            Resource::Address(place),
        ) => units.lies_in(place, area),
        (CommandName::EndStay, Resource::Record { data, day }) => {
            is_at_home(units, data, area, *day)
                || data
                    .stay_terms()
                    .any(|term| units.lies_in(term.place(), area))
        }
        (
            CommandName::ChangeHead
            | CommandName::EndResidence
            | CommandName::DeclareAbsence
            | CommandName::EndAbsence,
            Resource::Record { data, day },
        ) => is_at_home(units, data, area, *day),
        (_, Resource::Card { .. }) if command.metadata().family == CommandFamily::Cards => {
            card_lies_in(units, resource, area)
        }
        _ => return Err(Denial::Role),
    };
    if inside {
        Ok(())
    } else {
        Err(Denial::OutsideArea)
    }
}

/// Something that policy has allowed. Only [`authorise`] makes one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authorised<T>(T);

impl<T> Authorised<T> {
    /// The thing that was allowed.
    #[must_use]
    pub fn into_inner(self) -> T {
        self.0
    }

    /// The thing that was allowed.
    #[must_use]
    pub const fn get(&self) -> &T {
        &self.0
    }
}

/// The check of the edge, before a command is proposed. What it allows is judged again in apply, where the record of a
/// correction or a death is at hand. It goes by the first list of units, and by the others where that one does not allow it.
///
/// # Errors
/// The [`Denial`] by the last list; the envelope is dropped.
pub fn authorise<const N: usize>(
    lists: [UnitsOn<'_>; N],
    envelope: Envelope,
) -> Result<Authorised<Envelope>, Denial> {
    let mut allowed = Err(Denial::Role);
    for units in lists {
        allowed = judge_unread(units, &envelope).or_else(|denial| {
            let intake = envelope
                .command
                .queued()
                .map(|it| CalendarDate::in_viet_nam(it.intake));
            let issued = envelope.head.document.issued.or(intake);
            let dated = issued.and_then(|day| envelope.with_dated_places(units, day, None));
            judge_unread(units, &dated.ok_or(denial)?)
        });
        if allowed.is_ok() {
            break;
        }
    }
    allowed.map(|_| Authorised(envelope))
}

/// What policy judges of a birth. A province's registrar may queue that of a test person, who is
/// in nobody's area, so that drills can exercise the outbox (ADR 0040).
pub(crate) fn of_birth<'a>(sent: &Envelope, place: &'a Place) -> Resource<'a> {
    let is_provincial = matches!(sent.actor.role.area(), Some(AreaCode::Province(_)));
    if is_provincial && place.is_of_tests() && sent.command.queued().is_some() {
        Resource::UnreadRecord
    } else {
        Resource::BirthPlace(place)
    }
}

fn judge_unread(units: UnitsOn<'_>, envelope: &Envelope) -> Result<Fields, Denial> {
    if envelope.command.name().is_of_matcher() {
        return Err(Denial::Role);
    }
    match envelope.command.queued() {
        Some(it) if !it.command.name().is_queueable() => return Err(Denial::Role),
        // A hold only writes a receipt, and must do so even if the officer has lost the area.
        Some(it) if it.hold.is_some() => return Ok(Fields::All),
        _ => {}
    }
    let resource = match envelope.command.plain() {
        Command::RegisterPerson(command) | Command::ImportPerson(command, _) => {
            Resource::Registration {
                data: &command.data,
                pin: command.number.issued(),
            }
        }
        Command::RegisterBirth(command) | Command::BirthWithPin(command, _) => {
            of_birth(envelope, &command.birth_registration_place)
        }
        Command::RecordUnidentifiedDeath(command) => Resource::BirthPlace(&command.place),
        Command::NotifyStay(command) => Resource::ShortStay {
            place: &command.place,
            guest: None,
            // Nothing about the place depends on it.
            day: Units::FIRST_DAY,
        },
        Command::ReformUnits(_)
        | Command::WithdrawReform(_)
        | Command::Directory(_)
        | Command::DirectoryWithTerms(..) => Resource::Units,
        Command::Application(step) if step.citizen.is_some() => Resource::Units,
        _ => Resource::UnreadRecord,
    };
    let action = Action::Submit(envelope.command.name());
    decide(units, &envelope.actor, action, &resource)
}
