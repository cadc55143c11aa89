//! The step that follows a refusal whose own sentence names none.

/// The key of each step, with the names of errors and the reasons of causes that it follows.
pub(super) const STEPS: &[(&str, &str)] = &[
    (
        "next_step.form",
        "PIN_CONTRADICTS_RECORD DEATH_BEFORE_BIRTH DATE_IN_FUTURE DATE_BEFORE_BIRTH \
         BIRTH_PLACE_UNKNOWN ITEM_NOT_LISTED REFORM_OUT_OF_ORDER REFORM_REFUSED \
         COUNTRY_NUMBER_TAKEN DRAFT_REFUSED card.province_unknown card.import_differs \
         card.other_holder card.issue_date card.expiry_date card.not_imported \
         card.issued_after_death card.ground contradiction.birth_year contradiction.sex \
         contradiction.birth_year_and_sex contradiction.place_code directory.other_office \
         no_pin.province_unknown no_pin.sex_unknown reform_out_of_order rule.linked_once \
         rule.ends_after_beginning rule.paper_is_not_older rule.named_once rule.household_size \
         rule.head_is_of_age rule.everybody_named rule.in_viet_nam rule.stay_length \
         rule.stay_elsewhere rule.absence_length rule.notice_length unit.not_there \
         unit.code_taken unit.named_twice unit.wrong_level unit.no_heir unit.no_name \
         revert.same_date revert.after_entry move.repeated move.too_early filter_order \
         revert.same_document",
    ),
    (
        "next_step.records",
        "PERSON_ALREADY_DECEASED PERSON_NOT_DECEASED NOT_RESIDENT LINK_REFUSED \
         RESIDENCE_REFUSED PIN_NOT_DUE card.too_young card.not_living card.not_national \
         card.unprintable directory.not_a_parent no_pin.born_before1900 rule.marriage_age \
         rule.one_spouse rule.man_and_woman rule.close_kin rule.parent_is_older \
         rule.one_parent_of_a_sex rule.adopted_as_child rule.adoptive_parent_age \
         rule.one_adoptive_family rule.guardian_age rule.one_guardian rule.both_live \
         rule.no_in_laws rule.adopted_by_others rule.residents_live rule.away_unsaid move.gone",
    ),
    (
        "next_step.number",
        "PIN_ALREADY_REGISTERED CMND_ALREADY_REGISTERED PERSON_NOT_FOUND OTHER_PERSON_NOT_FOUND \
         MEMBER_NOT_FOUND card.test_person row.voided",
    ),
    (
        "next_step.entered",
        "card.already_imported card.issued_here \
         directory.already_approved directory.already_barred revert.already_reverted \
         outbox.already_waiting attachment.already_attached",
    ),
    (
        "next_step.document",
        "LEGAL_BASIS_MISMATCH DOCUMENT_MISMATCH DOCUMENT_INSUFFICIENT denial.death_unproven \
         rule.ward_needs_one",
    ),
    ("next_step.consent", "rule.consent rule.residence_consent"),
    (
        "next_step.reload",
        "CORRECTION_NOT_OPEN MOVE_REFUSED VOID_REFUSED CARD_REFUSED REVERT_REFUSED \
         ATTACHMENT_REFUSED OUTBOX_ITEM_STATE card.no_application card.application_open \
         card.no_card card.other_card card.state card.nothing_to_resolve card.no_findings \
         directory.not_barred merge.other_changed subscription.not_paused subscription.secret \
         subscription.unknown subscription.not_parked subscription.not_failing \
         subscription.no_topic void.not_requested revert.not_found revert.not_requested \
         move.unknown move.closed attachment.no_event attachment.unknown APPLICATION_REFUSED \
         application.not_now application.no_file",
    ),
    (
        "next_step.wait",
        "card.leased card.matcher_pending card.review_open void.already_requested \
         void.correction_open revert.already_requested move.pending move.confirmed \
         outbox.maybe_sent document.void_requested document.revert_requested",
    ),
    ("next_step.then", "card.renewal_too_early"),
    (
        "next_step.tomorrow",
        "ALLOTMENT_SPENT directory.draft_quota",
    ),
    (
        "next_step.connection",
        "NOT_QUEUEABLE read.cannot_confirm document.cut_off",
    ),
    (
        "next_step.officer",
        "OPERATOR_ONLY NOT_AUTHORISED NOT_ALLOWED_AT_DECISION ROW_NEEDS_DECISION denial.role \
         denial.office_level card.pin_due card.card_held attachment.other_office \
         row.outside_area",
    ),
    (
        "next_step.colleague",
        "APPROVAL_REQUIRED card.own_capture card.own_finding denial.own_affair \
         denial.same_sponsor directory.own_entry directory.second_officer \
         directory.not_approved directory.same_sponsor revert.needs_request",
    ),
    (
        "next_step.centre",
        "OFFICER_NAMED DIRECTORY_REFUSED MATCHING_OFF card.imports_exhausted \
         card.finding_unresolved directory.not_reserved merge.officer no_pin.abroad \
         void.officer attachment.record_full attachment.withdrawn",
    ),
    (
        "next_step.operator",
        "FEATURE_NOT_ENABLED card.not_enabled directory.not_enabled",
    ),
    (
        "next_step.office",
        "CONFIRMATION_REFUSED document.closed document.not_living document.unidentified \
         document.no_pin document.no_death document.no_marriage document.status_disputed \
         document.status_inferred document.no_residence document.no_application \
         document.not_for_parents application.no_stay",
    ),
    (
        "next_step.merge",
        "NOT_MERGEABLE merge.identity merge.life_status merge.linked_to_each_other \
         merge.parents merge.links merge.kin_twice",
    ),
    ("next_step.swap", "merge.holds_another"),
    (
        "next_step.history",
        "revert.not_reversible revert.no_event revert.undated",
    ),
    ("next_step.singly", "void.other_import void.touched"),
    (
        "next_step.file",
        "MESSAGE_TOO_LARGE image.too_large image.photo_too_large image.dimensions image.tiny \
         image.corrupt attachment.empty",
    ),
    (
        "next_step.finger",
        "card.holder_unverified print.no_ridges print.straight",
    ),
    ("next_step.identity", "NOT_COMPARABLE"),
    ("next_step.serial", "card.serial"),
    ("next_step.head", "rule.head_is_there"),
    ("next_step.row", "row.household"),
    ("next_step.query", "NOT_RELEASED"),
    (
        "next_step.listed",
        "directory.organisation_unknown directory.purpose_unknown",
    ),
    (
        "next_step.name",
        "directory.subject_taken subscription.taken",
    ),
    ("next_step.unused", "subscription.limit subscription.topics"),
    ("next_step.approvals", "directory.approvals_full"),
];

/// The key of the step after an error with this name, or a cause with this reason.
pub(super) fn after(refusal: &str) -> Option<&'static str> {
    let follows = |refusals: &str| refusals.split(' ').any(|it| it == refusal);
    let (step, _) = STEPS.iter().find(|(_, refusals)| follows(refusals))?;
    Some(*step)
}
