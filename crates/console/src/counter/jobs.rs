//! The table of counter forms. The menus and a record's actions are generated from it.

mod facts;
mod menus;

use banyan_domain::{AreaCode, CommandName as Name, DocumentKind as Document, Role, Submitters};
use banyan_wire::v1::Tie;

use super::events::Draft;
use super::subject::Subject;
use super::{
    civil_status, decisions, duplicates, households, kinship, registration, requests, residence,
    short_stays, tenants,
};
use crate::{Input, Page};
pub(super) use facts::Facts;
pub(crate) use menus::{actions, menu, next_steps, short_menu};

pub(crate) struct Job {
    /// The form is at `/console/counter/{path}`.
    pub(crate) path: &'static str,
    pub(crate) command: Name,
    /// The usual source document.
    pub(super) document: Document,
    pub(super) builder: Builder,
    section: Section,
    /// Whether a person's record offers the form. The state machine decides what is allowed.
    pub(super) fits: fn(&Facts<'_>) -> bool,
    above_ward: bool,
}

#[derive(Clone, Copy)]
pub(super) enum Builder {
    /// The officer enters everything.
    Typed(fn(&Page, &mut Input) -> Draft),
    /// The form acts on something in a record, so it first asks whose.
    OnRecord(fn(&Page, &mut Input, &Subject) -> Draft),
}

#[derive(Clone, Copy, PartialEq)]
enum Section {
    Records,
    Civil,
    Family,
    Permanent,
    Temporary,
    Undo,
    /// Reached only from the comparison of two records.
    Compared,
}

#[rustfmt::skip]
pub(crate) const JOBS: &[Job] = {
    use {Builder::*, Document::*, Section::*};
    &[
        job("birth", Name::RegisterBirth, BirthCertificate, Civil, Typed(registration::birth), |it| it.is_at_least(14)),
        job("death", Name::RecordDeath, DeathCertificate, Civil, Typed(civil_status::death), |it| !it.is_deceased()),
        job("marriage", Name::RegisterMarriage, MarriageCertificate, Civil, Typed(civil_status::marriage), |it| it.may_marry() || it.lacks_certificate()),
        job("foreign-marriage", Name::RegisterMarriage, MarriageCertificate, Civil, Typed(kinship::foreign_spouse), |it| it.may_marry()),
        job("divorce", Name::EndMarriage, CourtDecision, Civil, Typed(civil_status::divorce), |it| it.is_linked(&[Tie::Spouse])),
        job("end-named-marriage", Name::EndMarriage, CourtDecision, Civil, OnRecord(kinship::end_named_marriage), |it| it.has_unlinked_spouse()),
        job("unidentified-death", Name::RecordUnidentifiedDeath, DeathCertificate, Civil, Typed(decisions::unidentified_death), |_| false),

        job("parentage", Name::RecogniseParent, CivilStatusExtract, Family, Typed(kinship::parentage), |it| it.has_pin()),
        job("foreign-parent", Name::RecogniseParent, CivilStatusExtract, Family, Typed(kinship::foreign_parent), |it| it.is_active() && it.lacks_parent()),
        job("adoption", Name::RegisterAdoption, AuthorityDecision, Family, Typed(kinship::adoption), |it| it.is_active()),
        job("guardianship", Name::AppointGuardian, CivilStatusExtract, Family, Typed(kinship::guardianship), |it| it.is_active()),
        job("end-adoption", Name::EndAdoption, CourtDecision, Family, OnRecord(kinship::end_adoption), |it| it.can_end(Name::EndAdoption)),
        job("end-guardianship", Name::EndGuardianship, CivilStatusExtract, Family, OnRecord(kinship::end_guardianship), |it| it.can_end(Name::EndGuardianship)),
        job("bar-parent", Name::BarParent, CourtDecision, Family, OnRecord(super::parent_bars::form::<true>), |it| it.can_end(Name::BarParent) && !it.is_at_least(18)),

        job("household", Name::RegisterHousehold, ResidenceForm, Permanent, Typed(households::household), |it| it.is_at_least(14)),
        job("join", Name::JoinHousehold, ResidenceForm, Permanent, Typed(households::join), |it| it.is_active()),
        job("head", Name::ChangeHead, ResidenceForm, Permanent, Typed(households::head), |it| it.may_become_head()),
        job("end-residence", Name::EndResidence, ResidenceForm, Permanent, Typed(residence::end), |it| it.is_active() && it.residence.permanent.is_some()),

        job("stay", Name::RegisterStay, ResidenceForm, Temporary, Typed(tenants::stay), |it| it.is_active()),
        job("end-stay", Name::EndStay, ResidenceForm, Temporary, Typed(tenants::end), |it| it.is_active() && it.residence.temporary.is_some()),
        job("absence", Name::DeclareAbsence, ResidenceForm, Temporary, Typed(residence::absence), |it| it.is_active()),
        job("end-absence", Name::EndAbsence, ResidenceForm, Temporary, Typed(residence::end_absence), |it| it.is_active() && it.residence.absence.is_some()),
        job("short-stay", Name::NotifyStay, ResidenceForm, Temporary, Typed(short_stays::notify), |it| it.is_active()),
        job("amend-short-stay", Name::AmendStay, ResidenceForm, Temporary, OnRecord(short_stays::amend::<false>), |it| !it.residence.short_stays.is_empty()),

        job("register", Name::RegisterPerson, CollectionForm, Records, Typed(registration::adult), |_| false),
        job("request-correction", Name::RequestCorrection, UpdateForm, Records, Typed(requests::take), |it| it.has_pin()),
        job("allot-pin", Name::AllotPin, CollectionForm, Records, OnRecord(decisions::allot_pin), |it| it.awaits_pin()),
        job("replace-pin", Name::ReestablishPin, AuthorityDecision, Records, OnRecord(decisions::replace_pin), |it| it.may_need_new_pin()),
        job("duplicate", Name::ReportDuplicate, UpdateForm, Records, Typed(duplicates::report), |_| true),
        job("earlier-card", Name::ImportCard, Other, Records, Typed(decisions::earlier_card), |it| it.is_at_least(14)),
        job("name-officer", Name::NameOfficer, AuthorityDecision, Records, OnRecord(decisions::officer::<true>), |it| it.is_at_least(18)),
        job("end-officer", Name::NameOfficer, AuthorityDecision, Records, OnRecord(decisions::officer::<false>), |it| !it.person.officer.is_empty()),
        job("merge", Name::MergeRecords, AuthorityDecision, Compared, Typed(duplicates::merge), |_| false),
        job("dismiss", Name::DismissDuplicate, AuthorityDecision, Compared, Typed(duplicates::dismiss), |_| false),

        job("annul-death", Name::AnnulDeath, AuthorityDecision, Undo, OnRecord(decisions::annul_death), |it| it.person.death.is_some()).above_ward(),
        job("end-parentage", Name::EndParentage, CourtDecision, Undo, OnRecord(kinship::end_parentage), |it| it.can_end(Name::EndParentage)),
        job("lift-parent-bar", Name::LiftParentBar, CourtDecision, Undo, OnRecord(super::parent_bars::form::<false>), |it| it.can_end(Name::LiftParentBar) && !it.is_at_least(18)),
        job("withdraw-short-stay", Name::WithdrawStay, ResidenceForm, Undo, OnRecord(short_stays::amend::<true>), |it| !it.residence.short_stays.is_empty()),
        job("part", Name::PartRecords, AuthorityDecision, Undo, OnRecord(decisions::part), |it| it.can_end(Name::PartRecords)),
        job("remove-earlier-card", Name::RemoveImportedCard, Other, Undo, Typed(decisions::remove_earlier_card), |_| false),
        job("request-void", Name::RequestVoid, UpdateForm, Undo, OnRecord(decisions::request_void), |it| !it.is_void_requested()),
        job("void", Name::VoidRecord, AuthorityDecision, Undo, OnRecord(decisions::void), |it| it.is_void_requested()),
        job("withdraw-void", Name::WithdrawVoid, UpdateForm, Undo, OnRecord(decisions::withdraw_void), |it| it.is_void_requested()),
    ]
};

const fn job(
    path: &'static str,
    command: Name,
    document: Document,
    section: Section,
    builder: Builder,
    fits: fn(&Facts<'_>) -> bool,
) -> Job {
    Job {
        path,
        command,
        document,
        builder,
        section,
        fits,
        above_ward: false,
    }
}

impl Job {
    pub(crate) fn at(path: &str) -> Option<&'static Self> {
        JOBS.iter().find(|job| job.path == path)
    }

    const fn above_ward(self) -> Self {
        Self {
            above_ward: true,
            ..self
        }
    }

    /// The key of the title: the form's own, or else its command's.
    pub(super) fn title(&self, page: &Page) -> String {
        let own = format!("job.title.{}", self.path);
        page.language
            .find(&own)
            .map_or_else(|| format!("command.{}", self.command), |_| own)
    }

    /// If this role can never save the form, the key of a sentence that says who can.
    pub(super) fn referral(&self, role: &Role) -> Option<&'static str> {
        match role.area()? {
            _ if self.command.metadata().submitters == Submitters::Centre => Some("job.by_centre"),
            AreaCode::Ward(_) if self.above_ward => Some("job.by_province"),
            _ => None,
        }
    }

    fn is_grave(&self) -> bool {
        self.section == Section::Undo
            || matches!(self.command, Name::EndResidence | Name::ReestablishPin)
    }
}
