//! The table of counter forms. The menus and a record's actions list those that the service offers.

mod menus;
mod offers;

use banyan_domain::{CommandName as Name, DocumentKind as Document};

use super::events::Draft;
use super::subject::Subject;
use super::{
    civil_status, decisions, duplicates, households, kinship, registration, requests, residence,
    short_stays, tenants,
};
use crate::{Input, Page};
pub(crate) use menus::{actions, menu, next_steps, short_menu};
pub(crate) use offers::Offers;

pub(crate) struct Job {
    /// The form is at `/console/counter/{path}`. It is also the job's name in [`Offers`].
    pub(crate) path: &'static str,
    pub(crate) command: Name,
    /// The usual source document.
    pub(super) document: Document,
    pub(super) builder: Builder,
    section: Section,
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
        job("birth", Name::RegisterBirth, BirthCertificate, Civil, Typed(registration::birth)),
        job("death", Name::RecordDeath, DeathCertificate, Civil, Typed(civil_status::death)),
        job("marriage", Name::RegisterMarriage, MarriageCertificate, Civil, Typed(civil_status::marriage)),
        job("foreign-marriage", Name::RegisterMarriage, MarriageCertificate, Civil, Typed(kinship::foreign_spouse)),
        job("divorce", Name::EndMarriage, CourtDecision, Civil, Typed(civil_status::divorce)),
        job("end-named-marriage", Name::EndMarriage, CourtDecision, Civil, OnRecord(kinship::end_named_marriage)),
        job("unidentified-death", Name::RecordUnidentifiedDeath, DeathCertificate, Civil, Typed(decisions::unidentified_death)),

        job("parentage", Name::RecogniseParent, CivilStatusExtract, Family, Typed(kinship::parentage)),
        job("foreign-parent", Name::RecogniseParent, CivilStatusExtract, Family, Typed(kinship::foreign_parent)),
        job("adoption", Name::RegisterAdoption, AuthorityDecision, Family, Typed(kinship::adoption)),
        job("guardianship", Name::AppointGuardian, CivilStatusExtract, Family, Typed(kinship::guardianship)),
        job("end-adoption", Name::EndAdoption, CourtDecision, Family, OnRecord(kinship::end_adoption)),
        job("end-guardianship", Name::EndGuardianship, CivilStatusExtract, Family, OnRecord(kinship::end_guardianship)),
        job("bar-parent", Name::BarParent, CourtDecision, Family, OnRecord(super::parent_bars::form::<true>)),

        job("household", Name::RegisterHousehold, ResidenceForm, Permanent, Typed(households::household)),
        job("join", Name::JoinHousehold, ResidenceForm, Permanent, Typed(households::join)),
        job("head", Name::ChangeHead, ResidenceForm, Permanent, Typed(households::head)),
        job("end-residence", Name::EndResidence, ResidenceForm, Permanent, Typed(residence::end)),

        job("stay", Name::RegisterStay, ResidenceForm, Temporary, Typed(tenants::stay)),
        job("end-stay", Name::EndStay, ResidenceForm, Temporary, Typed(tenants::end)),
        job("absence", Name::DeclareAbsence, ResidenceForm, Temporary, Typed(residence::absence)),
        job("end-absence", Name::EndAbsence, ResidenceForm, Temporary, Typed(residence::end_absence)),
        job("short-stay", Name::NotifyStay, ResidenceForm, Temporary, Typed(short_stays::notify)),
        job("amend-short-stay", Name::AmendStay, ResidenceForm, Temporary, OnRecord(short_stays::amend::<false>)),

        job("register", Name::RegisterPerson, CollectionForm, Records, Typed(registration::adult)),
        job("request-correction", Name::RequestCorrection, UpdateForm, Records, Typed(requests::take)),
        job("allot-pin", Name::AllotPin, CollectionForm, Records, OnRecord(decisions::allot_pin)),
        job("replace-pin", Name::ReestablishPin, AuthorityDecision, Records, OnRecord(decisions::replace_pin)),
        job("duplicate", Name::ReportDuplicate, UpdateForm, Records, Typed(duplicates::report)),
        job("earlier-card", Name::ImportCard, Other, Records, Typed(decisions::earlier_card)),
        job("name-officer", Name::NameOfficer, AuthorityDecision, Records, OnRecord(decisions::officer::<true>)),
        job("end-officer", Name::NameOfficer, AuthorityDecision, Records, OnRecord(decisions::officer::<false>)),
        job("merge", Name::MergeRecords, AuthorityDecision, Compared, Typed(duplicates::merge)),
        job("dismiss", Name::DismissDuplicate, AuthorityDecision, Compared, Typed(duplicates::dismiss)),

        job("annul-death", Name::AnnulDeath, AuthorityDecision, Undo, OnRecord(decisions::annul_death)),
        job("end-parentage", Name::EndParentage, CourtDecision, Undo, OnRecord(kinship::end_parentage)),
        job("lift-parent-bar", Name::LiftParentBar, CourtDecision, Undo, OnRecord(super::parent_bars::form::<false>)),
        job("withdraw-short-stay", Name::WithdrawStay, ResidenceForm, Undo, OnRecord(short_stays::amend::<true>)),
        job("part", Name::PartRecords, AuthorityDecision, Undo, OnRecord(decisions::part)),
        job("remove-earlier-card", Name::RemoveImportedCard, Other, Undo, Typed(decisions::remove_earlier_card)),
        job("request-void", Name::RequestVoid, UpdateForm, Undo, OnRecord(decisions::request_void)),
        job("void", Name::VoidRecord, AuthorityDecision, Undo, OnRecord(decisions::void)),
        job("withdraw-void", Name::WithdrawVoid, UpdateForm, Undo, OnRecord(decisions::withdraw_void)),
    ]
};

const fn job(
    path: &'static str,
    command: Name,
    document: Document,
    section: Section,
    builder: Builder,
) -> Job {
    Job {
        path,
        command,
        document,
        builder,
        section,
    }
}

impl Job {
    pub(crate) fn at(path: &str) -> Option<&'static Self> {
        JOBS.iter().find(|job| job.path == path)
    }

    /// The key of the title: the form's own, or else its command's.
    pub(super) fn title(&self, page: &Page) -> String {
        let own = format!("job.title.{}", self.path);
        page.language
            .find(&own)
            .map_or_else(|| format!("command.{}", self.command), |_| own)
    }

    fn is_grave(&self) -> bool {
        self.section == Section::Undo
            || matches!(self.command, Name::EndResidence | Name::ReestablishPin)
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::law;

    use super::JOBS;

    #[test]
    fn the_service_knows_every_form_and_its_command() {
        for form in JOBS {
            let job = law::Job::ALL.iter().find(|job| job.label() == form.path);
            assert_eq!(
                job.map(|job| job.command()),
                Some(form.command),
                "{}",
                form.path
            );
        }
    }
}
