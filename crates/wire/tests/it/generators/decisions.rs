//! What was decided: refusals, stored outcomes, audit records.

use banyan_domain::applications::ApplicationRule;
use banyan_domain::law::policy::Denial;
use banyan_domain::law::{Item, Rule};
use banyan_domain::{
    AuditRecord, AuthorisedScope, CommandName, Contradiction, DeathKind, Decision, DocumentKind,
    Fingerprint, LegalBasis, MadeStay, MergeObstacle, PersonId, PlaceProblem, Position,
    ReformNumber, Rejection, StayId, StoredOutcome, UnitFault, UnitProblem, Verdict, VersionNumber,
};
use proptest::collection::vec;
use proptest::option::of;
use proptest::prelude::*;
use proptest::sample::select;

use super::{actor, area, date, head, key, time};

fn rejection() -> BoxedStrategy<Rejection> {
    let what = select(vec![
        Contradiction::BirthYear,
        Contradiction::Sex,
        Contradiction::BirthYearAndSex,
        Contradiction::PlaceCode,
    ]);
    let reason = select(vec![
        PlaceProblem::ProvinceUnknown,
        PlaceProblem::Abroad,
        PlaceProblem::BornBefore1900,
    ]);
    prop_oneof![
        select(vec![
            Rejection::PinAlreadyRegistered,
            Rejection::CmndAlreadyRegistered,
            Rejection::FormAlreadyRegistered,
            Rejection::PersonNotFound,
            Rejection::PersonAlreadyDeceased,
            Rejection::PersonNotDeceased,
            Rejection::PinNotDue,
            Rejection::DeathBeforeBirth,
            Rejection::BucketExhausted,
            Rejection::IdempotencyKeyReused,
            Rejection::KeyExpired,
            Rejection::KeyAhead,
            Rejection::KeysFull,
            Rejection::OtherPersonNotFound,
            Rejection::NotLinked,
            Rejection::LinksFull,
            Rejection::NotInHousehold,
            Rejection::NotResident,
        ]),
        select(ApplicationRule::ALL).prop_map(Rejection::from),
        vec(select(Rule::ALL), 1..4).prop_map(|rules| Rejection::LinkRefused { rules }),
        vec(select(Rule::ALL), 1..4).prop_map(|rules| Rejection::ResidenceRefused { rules }),
        "[a-z_.]{0,30}".prop_map(|field| Rejection::CountryNumberTaken { field }),
        vec(select(Item::ALL), 1..4).prop_map(|items| Rejection::ItemNotListed { items }),
        vec(select(MergeObstacle::ALL), 1..4)
            .prop_map(|obstacles| Rejection::NotMergeable { obstacles }),
        "[a-z_.]{0,30}".prop_map(|field| Rejection::HeldByLink { field }),
        "[a-z_.]{0,30}".prop_map(|field| Rejection::NotChangeable { field }),
        "[a-z_.]{0,30}".prop_map(|field| Rejection::MemberNotFound { field }),
        (date(), date())
            .prop_map(|(earliest, latest)| Rejection::ReformOutOfOrder { earliest, latest }),
        vec((area(), select(UnitProblem::ALL)), 1..4).prop_map(|faults| {
            let faults = faults.into_iter();
            let faults = faults.map(|(unit, problem)| UnitFault { unit, problem });
            Rejection::ReformRefused {
                faults: faults.collect(),
            }
        }),
        what.prop_map(|what| Rejection::PinContradictsRecord { what }),
        (reason, "[a-z_.]{0,30}")
            .prop_map(|(reason, field)| Rejection::BirthPlaceUnknown { reason, field }),
        (select(DocumentKind::ALL), select(DeathKind::ALL))
            .prop_map(|(document, death)| Rejection::DocumentMismatch { document, death }),
        (select(DocumentKind::ALL), select(CommandName::ALL))
            .prop_map(|(document, command)| Rejection::DocumentInsufficient { document, command }),
        "[a-z_.]{0,30}".prop_map(|field| Rejection::DateInFuture { field }),
        "[a-z_.]{0,30}".prop_map(|field| Rejection::DateBeforeBirth { field }),
        any::<u32>().prop_map(|version| Rejection::VersionConflict {
            current: VersionNumber(version)
        }),
        select(vec![
            Denial::Role,
            Denial::OutsideArea,
            Denial::NumberUnconfirmed,
            Denial::DeathUnproven,
            Denial::OfficeLevel,
            Denial::OwnRecord,
            Denial::HomeElsewhere,
        ])
        .prop_map(|denial| Rejection::NotAllowed { denial }),
        (select(LegalBasis::ALL), select(CommandName::ALL))
            .prop_map(|(basis, command)| Rejection::LegalBasisMismatch { basis, command }),
    ]
    .boxed()
}

pub(crate) fn stored_outcome() -> BoxedStrategy<StoredOutcome> {
    let place = || {
        (1_u64.., 1_u32..).prop_map(|(person, version)| (PersonId(person), VersionNumber(version)))
    };
    let judged = prop_oneof![
        Just(AuthorisedScope::Nothing),
        Just(AuthorisedScope::Command),
        (place(), of(place())).prop_map(|((person, version), other)| AuthorisedScope::Record {
            person,
            version,
            other,
        }),
    ];
    let rejected = (rejection(), judged, any::<u64>(), any::<u64>(), time());
    let verdict = prop_oneof![
        (place(), of(place())).prop_map(|((person, version), other)| Verdict::Accepted {
            person,
            version,
            other,
        }),
        (
            place(),
            1_u64..,
            any::<bool>(),
            of(place()),
            any::<u64>(),
            time()
        )
            .prop_map(|((person, version), stay, late, judged, index, time)| {
                Verdict::Stayed {
                    made: MadeStay {
                        person,
                        stay: StayId(stay),
                        version,
                        late,
                        others: (stay % 50) as u32,
                    },
                    judged,
                    position: Position { term: 3, index },
                    time,
                }
            }),
        (1_u32.., any::<u64>(), any::<u64>(), time()).prop_map(|(reform, term, index, time)| {
            Verdict::Reformed {
                reform: ReformNumber(reform),
                position: Position { term, index },
                time,
            }
        }),
        rejected.prop_map(|(rejection, judged, term, index, time)| Verdict::Rejected {
            rejection,
            judged,
            position: Position { term, index },
            time,
        }),
    ];
    (any::<[u8; 16]>(), verdict)
        .prop_map(|(fingerprint, verdict)| StoredOutcome {
            fingerprint: Fingerprint(fingerprint),
            verdict,
        })
        .boxed()
}

pub(crate) fn audit() -> BoxedStrategy<AuditRecord> {
    let decision = prop_oneof![
        Just(Decision::Accepted),
        Just(Decision::Replayed),
        rejection().prop_map(|rejection| Decision::Rejected(rejection.name().to_owned())),
    ];
    let whose = (of(1_u64..), of(1_u32..));
    let place = (any::<u64>(), any::<u64>(), any::<u32>());
    (
        actor(),
        head(),
        select(CommandName::ALL),
        decision,
        whose,
        key(),
        time(),
        place,
    )
        .prop_map(
            |(actor, head, command, decision, whose, key, time, place)| AuditRecord {
                position: Position {
                    term: place.0,
                    index: place.1,
                },
                ordinal: place.2,
                actor,
                office: head.office,
                document: (decision == Decision::Accepted).then_some(head.document),
                command,
                decision,
                person: whose.0.map(PersonId),
                version: whose.1.map(VersionNumber),
                key,
                time,
            },
        )
        .boxed()
}
