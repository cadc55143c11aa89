//! Response bodies: the command line's shapes, plus the fields that paging needs.

use banyan_wire::cards::given;
use banyan_wire::errors::Code;
use banyan_wire::json::attachments::{Attachment, Attachments};
use banyan_wire::json::biometrics::{MatchingStatus, ReviewPage};
use banyan_wire::json::imports::ImportSummary;
use banyan_wire::json::moves::MovePage;
use banyan_wire::json::outbox::{OutboxItem, OutboxPage, Queued};
use banyan_wire::json::residence::{CorrectedRelation, Residence, ShortStay, Stay, Task};
use banyan_wire::json::statistics::{MonthlyReport, Statistics};
use banyan_wire::json::units::{Part, Quality, Reform, Unit};
use banyan_wire::json::{
    Accepted, AsOf, Person, access, cards, consent, differences, directory, feed, identification,
    token, word,
};
use banyan_wire::v1::call::Method;
use banyan_wire::v1::{self, ErrorDetail, batch_answer, outcome};
use schemars::JsonSchema;
use serde::Serialize;

use crate::problem::Problem;

/// What a response repeats from its request.
#[derive(Default)]
pub(crate) struct Sent {
    /// The key of each command, and whether it is a dry run.
    commands: Vec<(String, bool)>,
    unit: String,
    dry_run: bool,
}

impl Sent {
    pub(crate) fn of(call: &Method) -> Self {
        let command = |it: &v1::SubmitRequest| {
            (
                uuid::Uuid::from_slice(&it.idempotency_key)
                    .unwrap_or_default()
                    .to_string(),
                it.dry_run,
            )
        };
        let mut sent = Self::default();
        match call {
            Method::Submit(it) => sent.commands.push(command(it)),
            Method::SubmitBatch(it) => sent.commands.extend(it.submissions.iter().map(command)),
            Method::CountResidents(it) => sent.unit.clone_from(&it.unit),
            Method::CollectCardImages(it) => sent.dry_run = it.dry_run,
            Method::FileApplication(it) => sent.dry_run = it.dry_run,
            Method::DecideApplication(it) => sent.dry_run = it.dry_run,
            _ => {}
        }
        sent
    }

    /// The result of one command. A rejection becomes an error with its code's HTTP status.
    fn accepted(&self, at: usize, outcome: &v1::Outcome) -> Result<Accepted, ErrorDetail> {
        match (outcome.result.clone(), self.commands.get(at).cloned()) {
            (Some(outcome::Result::Accepted(it)), Some((key, dry_run))) => {
                Ok(Accepted::of(outcome, &it, key, dry_run))
            }
            (Some(outcome::Result::Rejected(it)), _) => Err(ErrorDetail::rejected(it)),
            _ => Err(ErrorDetail::new(
                Code::OutcomeUnknown,
                "the leader returned no outcome",
            )),
        }
    }

    pub(crate) fn queued(&self, item: &v1::OutboxItem) -> Result<Queued, ErrorDetail> {
        let (key, _) = self.commands.first().cloned().unwrap_or_default();
        Queued::of(item, key)
    }

    fn batch_result(&self, at: usize, answer: v1::BatchAnswer) -> BatchResult {
        let result = match answer.answer {
            Some(batch_answer::Answer::Error(detail)) => Err(detail),
            Some(batch_answer::Answer::Outcome(outcome)) => self.accepted(at, &outcome),
            None => self.accepted(at, &v1::Outcome::default()),
        };
        result.map_or_else(
            |detail| BatchResult::Error(Problem::of(&detail)),
            |it| BatchResult::Accepted(Box::new(it)),
        )
    }
}

/// Whether the caller may start a job on a record.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Offer {
    job: String,
    /// `allowed`, `for_province`, `for_centre`, `unfit` or `refused`.
    verdict: String,
    /// The error that a refused job would get.
    refusal: Option<Problem>,
}

impl Offer {
    fn of(offer: &v1::Offer) -> Self {
        let refusal = offer.refusal.clone().map(ErrorDetail::rejected);
        Self {
            job: offer.job.clone(),
            verdict: word(offer.verdict().as_str_name(), "OFFER_VERDICT_"),
            refusal: refusal.as_ref().map(Problem::of),
        }
    }
}

/// A message that has a JSON form. Every response in the operation table needs one.
pub(crate) trait Json {
    type Shape;

    fn json(self, sent: &Sent) -> Result<Self::Shape, ErrorDetail>;
}

fn list<M: Json>(messages: Vec<M>, sent: &Sent) -> Result<Vec<M::Shape>, ErrorDetail> {
    messages.into_iter().map(|it| it.json(sent)).collect()
}

macro_rules! shapes {
    ($it:ident, $sent:ident; $($message:ident as $shape:ty = $value:expr;)+) => {
        $(impl Json for v1::$message {
            type Shape = $shape;

            fn json(self, $sent: &Sent) -> Result<$shape, ErrorDetail> {
                let $it = self;
                let _ = (&$it, $sent);
                $value
            }
        })+
    };
    ($it:ident, $sent:ident; $(
        $message:ident => $shape:ident { $($field:ident: $type:ty = $value:expr,)* }
    )+) => {
        $(#[derive(Serialize, JsonSchema)]
        pub(crate) struct $shape { $($field: $type),* })+

        shapes! { $it, $sent; $($message as $shape = Ok($shape { $($field: $value),* });)+ }
    };
}

shapes! {
    it, sent;
    SubmitResponse as Accepted = sent.accepted(0, &it.outcome.unwrap_or_default());
    GetCardStatusResponse as cards::Status = Ok(Self::Shape::of(&it));
    GetStatisticsResponse as Statistics = Ok(Self::Shape::of(&it));
    GetMonthlyReportResponse as MonthlyReport = Ok(Self::Shape::of(&it));
    ListAccessResponse as access::AccessPage = Ok(it.into());
    ListAuditResponse as access::AuditPage = Ok(it.into());
    VerifyAccessResponse as access::AccessVerification = Ok(it.into());
    ListBiometricReviewsResponse as ReviewPage = Ok(Self::Shape::of(&it));
    GetMatchingStatusResponse as MatchingStatus = Ok(Self::Shape::of(&it));
    CountCardsResponse as cards::Stats = Ok(Self::Shape::of(&it));
    ReadEventsResponse as feed::FeedPage = Ok(Self::Shape::of(it));
    ListSubscriptionsResponse as v1::ListSubscriptionsResponse = Ok(it);
    ChangeSubscriptionResponse as v1::ChangeSubscriptionResponse = Ok(it);
    ChangeTopicResponse as v1::ChangeTopicResponse = Ok(it);
    WhoAmIResponse as directory::Caller = Ok(Self::Shape::of(it));
    ListDirectoryResponse as directory::DirectoryPage = Ok(Self::Shape::of(it));
    QueryPersonResponse as directory::Released = Ok(Self::Shape::of(it));
    VerifyBiometricsResponse as identification::BiometricMatch = Ok(Self::Shape::of(it));
    ChangeCustomersResponse as v1::ChangeCustomersResponse = Ok(it);
    ListFollowersResponse as feed::Followers = Ok(Self::Shape::of(it));
    ChangeFollowerResponse as v1::ChangeFollowerResponse = Ok(it);
    GiveConsentResponse as consent::ConsentGiven = Ok(Self::Shape::of(it));
    ApproveIdentificationResponse as identification::SearchApproved = Ok(Self::Shape::of(it));
    IdentifyResponse as identification::Identification = Ok(Self::Shape::of(it));
    ListAttachmentsResponse as Attachments = Ok(Self::Shape::of(&it));
    ListDraftsResponse as drafts::DraftPage = Ok(Self::Shape::of(it));
    ListOutboxResponse as OutboxPage = Ok(Self::Shape::of(&it));
    ListMovesResponse as MovePage = Ok(Self::Shape::of(it));
    ListCorrectionsResponse as directory::CorrectionPage = Ok(Self::Shape::of(it));
}

shapes! {
    it, sent;
    SubmitBatchResponse => Batch {
        results: Vec<BatchResult> =
            (0..).zip(it.answers).map(|(at, one)| sent.batch_result(at, one)).collect(),
    }
    GetPersonResponse => OnePerson {
        person: Option<Person> = it.person.as_ref().map(Person::of),
        replaced: bool = it.replaced,
        offers: Vec<Offer> = each(&it.offers, Offer::of),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetPersonsResponse => Persons {
        persons: Vec<Option<Person>> = each(&it.answers, |it| it.person.as_ref().map(Person::of)),
        more: bool = it.more,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    FindPersonsResponse => Found {
        persons: Vec<Person> = each(&it.persons, Person::of),
        matches: Vec<Vec<&'static str>> = differences(&it),
        approximate: bool = it.approximate,
        total: Option<u32> = given(it.total),
        more: bool = it.more,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetHistoryResponse => History {
        versions: Vec<Person> = each(&it.versions, Person::of),
        relations: Vec<CorrectedRelation> = each(&it.relations, CorrectedRelation::of),
        more: bool = it.more,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ScanPersonsResponse => PersonPage {
        short_stays: Vec<ShortStay> = each(&it.short_stays, ShortStay::of),
        visitors: Vec<ShortStay> = each(&it.visitors, ShortStay::of),
        persons: Vec<Person> = each(&it.persons, Person::of),
        tasks: Vec<Task> = each(&it.tasks, Task::of),
        stays: Vec<Stay> = each(&it.stays, Stay::of),
        more: bool = !it.cursor.is_empty(),
        cursor: Option<String> = token(&it.cursor),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetResidenceResponse => OneResidence {
        residence: Option<Residence> = it.residence.as_ref().map(Residence::of),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    CountResidentsResponse => Counts {
        unit: Option<String> = given(sent.unit.clone()),
        residents: u64 = it.residents,
        parts: Vec<Part> = it.parts.into_iter().map(Part::of).collect(),
        in_no_part: u64 = it.in_no_part,
        rounded_to: Option<u32> = given(it.rounded_to),
        quality: Vec<Quality> = it.quality.into_iter().map(Quality::from).collect(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetUnitsResponse => Units {
        units: Vec<Unit> = each(&it.units, Unit::of),
        places: Vec<PlaceUnits> = each(&it.places, |place| PlaceUnits {
            written: each(&place.written, Unit::of),
            today: each(&place.today, Unit::of),
            or_in: each(&place.or_in, Unit::of),
        }),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ListReformsResponse => Reforms {
        reforms: Vec<Reform> = it.reforms.into_iter().map(Reform::of).collect(),
        more: bool = it.more,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    GetCardsResponse => Cards {
        cards: Vec<cards::Card> = each(&it.cards, cards::Card::of),
        more: bool = it.more,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ListCardsResponse => CardPage {
        cards: Vec<cards::Card> = each(&it.cards, cards::Card::of),
        cursor: Option<String> = given(it.cursor),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    ListWorkResponse => WorkPage {
        items: Vec<WorkItem> = list(it.items, sent)?,
        cursor: Option<String> = given(it.cursor),
        counts: Vec<WorkCount> = list(it.counts, sent)?,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    WorkCount => WorkCount {
        queue: String = word(it.queue().as_str_name(), "WORK_QUEUE_"),
        items: u64 = it.items,
        at_least: bool = it.at_least,
    }
    WorkItem => WorkItem {
        person: Option<Person> = it.person.as_ref().map(Person::of),
        task: Option<Task> = it.task.as_ref().map(Task::of),
        card: Option<cards::Card> = it.card.as_ref().map(cards::Card::of),
        findings: Vec<String> =
            it.findings().map(|it| word(it.as_str_name(), "FINDING_KIND_")).collect(),
        correction: Option<directory::Correction> = it.correction.map(directory::Correction::of),
        command: Option<String> = given(it.command),
        time: Option<String> = banyan_wire::json::timestamp(it.time_ms),
        event: Option<u32> = Some(it.event).filter(|version| *version != 0),
        version: Option<u32> = Some(it.version).filter(|version| *version != 0),
        requested_event: Option<u32> = Some(it.requested_event).filter(|version| *version != 0),
        queued: Option<OutboxItem> = it.queued.as_ref().map(OutboxItem::of),
    }
    GetOutboxItemResponse => OneOutboxItem {
        item: OutboxItem = OutboxItem::of(&it.item.unwrap_or_default()),
        slip_pdf: Option<String> = token(&it.slip_pdf),
        slip_code: Option<String> = given(it.slip_code),
    }
    RetryOutboxItemResponse => RetriedItem {
        item: OutboxItem = OutboxItem::of(&it.item.unwrap_or_default()),
    }
    WithdrawOutboxItemResponse => WithdrawnItem {
        item: OutboxItem = OutboxItem::of(&it.item.unwrap_or_default()),
    }
    ListCustomersResponse => CustomerPage {
        pins: Vec<String> = it.pins,
        listings: Vec<feed::Listing> = each(&it.listings, feed::Listing::of),
        cursor: Option<String> = given(it.cursor),
    }
    RedeemCodeResponse => Redeemed {
        id_token: String = it.id_token,
        purpose: String = it.purpose,
    }
    ListImportsResponse => ImportPage {
        imports: Vec<ImportSummary> = each(&it.imports, ImportSummary::of),
        cursor: Option<u64> = given(it.cursor),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    PutAttachmentResponse => Uploaded {
        upload: String = it.upload,
        id: String = it.id,
        version: u32 = it.version,
    }
    GetAttachmentResponse => AttachedFile {
        attachment: Option<Attachment> = it.attachment.as_ref().map(Attachment::of),
        content: String = token(&it.content).unwrap_or_default(),
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    PutCardImagesResponse => Stored {}
    VerifyCardHolderResponse => HolderCheck {
        matched: bool = it.matched,
    }
    GetCardImagesResponse => Images {
        images: Vec<Image> = each(&it.images, |image| Image {
            position: position(image.position()),
            content: token(&image.content).unwrap_or_default(),
        }),
        remaining: Vec<String> = it.remaining().map(position).collect(),
        round: u32 = it.round,
        as_of: Option<AsOf> = it.as_of.as_ref().map(AsOf::of),
    }
    CollectCardImagesResponse => Collected {
        dry_run: bool = sent.dry_run,
        orphans: u64 = it.orphans,
        repaired: u64 = it.repaired,
        damaged_cards: Vec<u64> = it.damaged_cards,
        damaged_attachments: Vec<String> = it.damaged_attachments,
        unreachable_sites: Vec<String> = it.unreachable_sites,
        next_page: Option<u64> = given(it.next_page),
    }
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
enum BatchResult {
    Accepted(Box<Accepted>),
    Error(Problem),
}

#[derive(Serialize, JsonSchema)]
struct PlaceUnits {
    written: Vec<Unit>,
    today: Vec<Unit>,
    or_in: Vec<Unit>,
}

#[derive(Serialize, JsonSchema)]
struct Image {
    position: String,
    /// The file in base64url, without padding.
    content: String,
}

fn each<T, U>(items: &[T], convert: impl Fn(&T) -> U) -> Vec<U> {
    items.iter().map(convert).collect()
}

fn position(position: v1::ImagePosition) -> String {
    word(position.as_str_name(), "IMAGE_POSITION_")
}

// Declared after `shapes!`, which they use.
pub(crate) mod applications;
pub(crate) mod confirmation;
pub(crate) mod documents;
pub(crate) mod drafts;
pub(crate) mod overview;
