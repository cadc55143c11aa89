//! One row for each public error code. Numbers and names are never reused.

use tonic::Code as Grpc;

/// The kinds of error that a caller must tell apart.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// The request itself is at fault; sending it again gives the same answer.
    Request,
    /// The caller is not known, or may not do this.
    Denied,
    /// The registry decided "no". The decision is replicated and is the same on every retry with the same key.
    Rejection,
    /// Not possible now; try again, with the same idempotency key.
    Unavailable,
    /// The node is at fault and stops or has stopped; another node may serve.
    Fault,
}

/// What is known about a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Row {
    /// The code itself.
    pub code: Code,
    /// 101 to 599; the hundreds are the group.
    pub number: u16,
    /// `BNY-` and the number with four digits.
    pub label: &'static str,
    /// The name that programs compare.
    pub name: &'static str,
    /// The kind that decides how a caller goes on.
    pub kind: Kind,
    /// Status code over gRPC. A rejection is an outcome and travels with status OK; the code here is for
    /// edges that have no outcome to put it in.
    pub grpc: Grpc,
    /// Status code over HTTP.
    pub http: u16,
    /// What it means, in a few words.
    pub title: &'static str,
    /// What to do next, one sentence.
    pub next: &'static str,
}

/// Writes the enum, the list of all codes and the rows from one table.
macro_rules! codes {
    ($($code:ident $number:literal $label:literal $name:literal $kind:ident $grpc:ident $http:literal
        $title:literal => $next:literal;)+) => {
        /// A public error code.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Code {
            $(#[doc = concat!($label, ": ", $title, ".")] $code,)+
        }

        impl Code {
            /// Every code, in the order of the numbers.
            pub const ALL: &'static [Self] = &[$(Self::$code,)+];

            pub(super) fn of_label(label: &str) -> Option<Self> {
                match label {
                    $($label => Some(Self::$code),)+
                    _ => None,
                }
            }

            /// What is known about this code.
            #[must_use]
            pub fn row(self) -> &'static Row {
                match self {
                    $(Self::$code => {
                        const ROW: Row = Row {
                            code: Code::$code,
                            number: $number,
                            label: $label,
                            name: $name,
                            kind: Kind::$kind,
                            grpc: Grpc::$grpc,
                            http: $http,
                            title: $title,
                            next: $next,
                        };
                        &ROW
                    })+
                }
            }
        }
    };
}

codes! {
    InvalidFields 101 "BNY-0101" "INVALID_FIELDS" Request InvalidArgument 400
        "the request has invalid fields"
        => "Correct the fields listed in the error and resend the request.";
    IdempotencyKeyInvalid 102 "BNY-0102" "IDEMPOTENCY_KEY_INVALID" Request InvalidArgument 400
        "the idempotency key is missing or is not a UUID of version 4 or 7"
        => "Use a UUIDv7 or UUIDv4 as the key, and reuse it on every retry.";
    BatchSize 103 "BNY-0103" "BATCH_SIZE" Request InvalidArgument 400
        "the batch is empty or has too many commands" => "Send 1 to 1000 commands in a batch.";
    MessageTooLarge 104 "BNY-0104" "MESSAGE_TOO_LARGE" Request OutOfRange 413
        "the message exceeds the node's size limit" => "Split it into smaller batches.";
    ConsistencyNotServed 105 "BNY-0105" "CONSISTENCY_NOT_SERVED" Request Unimplemented 501
        "this node does not support the requested consistency level"
        => "Use `local`, or send the read to a node that supports the level.";
    CommandMissing 106 "BNY-0106" "COMMAND_MISSING" Request InvalidArgument 400
        "the command is missing or unknown to this release"
        => "Send one of the commands of banyan.v1, or upgrade the node.";
    QueryIncomplete 107 "BNY-0107" "QUERY_INCOMPLETE" Request InvalidArgument 400
        "the query has too few search criteria"
        => "Provide a PIN or identity card number, or a full name and a birth date.";
    KeyTwiceInBatch 108 "BNY-0108" "KEY_TWICE_IN_BATCH" Request InvalidArgument 400
        "two commands in the batch have the same idempotency key"
        => "Give every command its own key.";
    MemberUnknown 109 "BNY-0109" "MEMBER_UNKNOWN" Request InvalidArgument 400
        "the cluster has no member with this node ID"
        => "Run `banyan cluster status` to list the member IDs.";
    MemberNotVoter 110 "BNY-0110" "MEMBER_NOT_VOTER" Request FailedPrecondition 409
        "the member is a learner and cannot become leader"
        => "Specify a voter, or omit the target to let the cluster choose.";
    MethodUnknown 111 "BNY-0111" "METHOD_UNKNOWN" Request Unimplemented 404
        "the node does not implement this method"
        => "Check the address and that the client and node versions are compatible.";

    TokenMalformed 112 "BNY-0112" "TOKEN_MALFORMED" Request InvalidArgument 400
        "the session token is malformed"
        => "Send the token exactly as it was returned, or omit it.";
    TokenOtherHistory 113 "BNY-0113" "TOKEN_OTHER_HISTORY" Request FailedPrecondition 409
        "the session token is from another cluster or another incarnation of this one"
        => "Discard the token and retry the read without it.";
    TokenAhead 114 "BNY-0114" "TOKEN_AHEAD" Request FailedPrecondition 409
        "the session token is ahead of the cluster's committed log"
        => "Check the source of the token; this cluster did not issue it.";
    CursorExpired 115 "BNY-0115" "CURSOR_EXPIRED" Request FailedPrecondition 410
        "the scan cursor has expired or is unknown to this node"
        => "Restart the scan without a cursor; it will read a newer state.";
    MembershipMismatch 116 "BNY-0116" "MEMBERSHIP_MISMATCH" Request FailedPrecondition 409
        "the change conflicts with the current membership"
        => "Compare the node and reason in the error with `banyan cluster status`.";
    SurvivalAtRisk 117 "BNY-0117" "SURVIVAL_AT_RISK" Request FailedPrecondition 409
        "the change would violate the survival goal or lose quorum"
        => "Repair unavailable voters and broken links first, promote new voters together in one command, or add a voter before removing one.";
    LinksNotCut 118 "BNY-0118" "LINKS_NOT_CUT" Request FailedPrecondition 409
        "network fault injection is disabled on this node"
        => "Set `cut_links = true` in `[drills]` of the node's configuration and restart the node.";
    DiskNotDisturbed 119 "BNY-0119" "DISK_NOT_DISTURBED" Request FailedPrecondition 409
        "disk fault injection is disabled on this node"
        => "Set `disturb_disk = true` in `[drills]` of the node's configuration and restart the node.";
    UpgradeBlocked 120 "BNY-0120" "UPGRADE_BLOCKED" Request FailedPrecondition 409
        "a member is unreachable or does not support the new feature level" => "Start or upgrade the members that the error names, or exclude an offline learner.";
    FeatureNotEnabled 121 "BNY-0121" "FEATURE_NOT_ENABLED" Request FailedPrecondition 409
        "the command needs a higher feature level than the cluster has" => "Ask an operator to finalize the upgrade, then send the command again.";
    ImageNotStored 122 "BNY-0122" "IMAGE_NOT_STORED" Request FailedPrecondition 409
        "the image is not in the image store"
        => "If you are capturing, upload the images again before you submit. Otherwise the image was deleted or lost; the centre checks with `banyan card collect`.";
    NotQueueable 123 "BNY-0123" "NOT_QUEUEABLE" Request FailedPrecondition 409
        "this node cannot queue the command"
        => "Queue only births, deaths and stays, one at a time, at a node of your own province.";
    OutboxFull 124 "BNY-0124" "OUTBOX_FULL" Request ResourceExhausted 507
        "the node's outbox is full"
        => "Keep the paper form, and send it again when the outbox has drained, with `--key` if one was printed.";
    OutboxItemNotFound 125 "BNY-0125" "OUTBOX_ITEM_NOT_FOUND" Request NotFound 404
        "this node knows no item with this tracking number"
        => "Check the number, or ask the node that queued the item.";
    OutboxItemState 126 "BNY-0126" "OUTBOX_ITEM_STATE" Request FailedPrecondition 409
        "the state of the queued item does not allow this"
        => "Check the item with `banyan outbox show`.";
    OutboxNotEmpty 127 "BNY-0127" "OUTBOX_NOT_EMPTY" Request FailedPrecondition 409
        "the node's outbox may hold open items"
        => "Let the outbox drain, and retry or withdraw what needs review, before removing the node.";

    IdentityMissing 201 "BNY-0201" "IDENTITY_MISSING" Denied Unauthenticated 401
        "the certificate does not contain exactly one Banyan identity"
        => "Use a certificate issued by `banyan pki`, or one with exactly one banyan:// URI.";
    IdentityOtherCluster 202 "BNY-0202" "IDENTITY_OTHER_CLUSTER" Denied Unauthenticated 401
        "the identity belongs to another cluster" => "Use a context for this cluster.";
    AuthorityMismatch 203 "BNY-0203" "AUTHORITY_MISMATCH" Denied Unauthenticated 401
        "the certificate's CA is not trusted for this kind of identity"
        => "Obtain a certificate from the CA for this kind of identity.";
    NotAuthorised 204 "BNY-0204" "NOT_AUTHORISED" Denied PermissionDenied 403
        "the caller is not authorised for this operation"
        => "Use a principal whose role and area permit the operation.";
    OperatorOnly 205 "BNY-0205" "OPERATOR_ONLY" Denied PermissionDenied 403
        "the method requires the operator role" => "Use an operator's context.";
    ForwarderNotTrusted 206 "BNY-0206" "FORWARDER_NOT_TRUSTED" Denied PermissionDenied 403
        "the node is not trusted to forward requests for this caller"
        => "Send the request directly to the leader.";
    PeerNotVoter 207 "BNY-0207" "PEER_NOT_VOTER" Denied PermissionDenied 403
        "the peer has a learner certificate or was removed, and may not request votes or append"
        => "Check the node's certificate and whether it is still a member.";
    PeerIdentityMismatch 208 "BNY-0208" "PEER_IDENTITY_MISMATCH" Denied PermissionDenied 403
        "the sender of the peer message does not match its certificate"
        => "Install the certificate issued for this node.";
    AllotmentSpent 209 "BNY-0209" "ALLOTMENT_SPENT" Denied ResourceExhausted 429
        "the daily registration quota of this area or its province would be exceeded"
        => "Send the same entries again tomorrow as the same registrar, or ask an operator to raise the quota.";
    NotReleased 210 "BNY-0210" "NOT_RELEASED" Denied PermissionDenied 403
        "no person matches, or the purpose does not allow the query"
        => "Check the PIN, name and birth date, and the purposes that `banyan whoami` lists.";
    DailyLimit 211 "BNY-0211" "DAILY_LIMIT" Denied ResourceExhausted 429
        "the organisation has reached the daily limit of this purpose"
        => "Retry after midnight in Viet Nam, or ask the centre to raise the limit.";
    MissLimit 212 "BNY-0212" "MISS_LIMIT" Denied ResourceExhausted 429
        "too many queries under this purpose found nobody today"
        => "Find the source of the failed queries, then ask the centre to raise the limit.";
    Suspended 213 "BNY-0213" "SUSPENDED" Denied PermissionDenied 403
        "the caller is suspended or has no account"
        => "Ask the centre to check the officer and the organisation.";
    AccessTokenInvalid 215 "BNY-0215" "ACCESS_TOKEN_INVALID" Denied Unauthenticated 401
        "the access token is not valid"
        => "Get a new access token from the identity provider.";
    ApprovalRequired 216 "BNY-0216" "APPROVAL_REQUIRED" Denied PermissionDenied 403
        "a biometric search needs the approval of a second officer"
        => "Have another officer of the agency run `banyan biometric approve` for this search.";

    PinAlreadyRegistered 301 "BNY-0301" "PIN_ALREADY_REGISTERED" Rejection AlreadyExists 409
        "a person is already registered with this PIN"
        => "Look the person up and correct that record; if it is voided, two officers reinstate it with `banyan person revert`.";
    CmndAlreadyRegistered 302 "BNY-0302" "CMND_ALREADY_REGISTERED" Rejection AlreadyExists 409
        "a person is already registered with this 9-digit card number"
        => "Look the person up by card number; correct that record, or the number on the form.";
    FormAlreadyRegistered 303 "BNY-0303" "FORM_ALREADY_REGISTERED" Rejection AlreadyExists 409
        "this document from this office has already been entered"
        => "Look up the person it registered; a different form needs its own number.";
    PinContradictsRecord 304 "BNY-0304" "PIN_CONTRADICTS_RECORD" Rejection FailedPrecondition 422
        "the birth year, sex or place encoded in the PIN does not match the record"
        => "Check the PIN against the card; if it still does not match, send the form to the centre.";
    PersonNotFound 305 "BNY-0305" "PERSON_NOT_FOUND" Rejection NotFound 404
        "no person is registered under this number" => "Check the number, or find the person by name and birth date.";
    PersonAlreadyDeceased 306 "BNY-0306" "PERSON_ALREADY_DECEASED" Rejection FailedPrecondition 409
        "a death or disappearance is already recorded"
        => "Check the record and its history; undo an incorrect entry with `banyan death annul`.";
    DeathBeforeBirth 307 "BNY-0307" "DEATH_BEFORE_BIRTH" Rejection FailedPrecondition 422
        "the date of death is before the date of birth" => "Check both dates against the document.";
    DateInFuture 308 "BNY-0308" "DATE_IN_FUTURE" Rejection FailedPrecondition 422
        "a date is in the future" => "Check the date identified in the error.";
    VersionConflict 309 "BNY-0309" "VERSION_CONFLICT" Rejection Aborted 409
        "the record has changed since it was read"
        => "Read the record again and retry with its current version.";
    // 310 was PIN_REESTABLISHMENT_REQUIRED: such a change is accepted by now, and a new number is due.
    BirthPlaceUnknown 311 "BNY-0311" "BIRTH_PLACE_UNKNOWN" Rejection FailedPrecondition 422
        "a PIN cannot be derived from the place of birth registration, birth year and sex"
        => "Provide the field identified in the error; a PIN encodes place, birth year and sex.";
    BucketExhausted 312 "BNY-0312" "BUCKET_EXHAUSTED" Rejection ResourceExhausted 422
        "no PINs are left for this province, sex and birth year"
        => "Notify the centre that all one million PINs in this range are assigned.";
    IdempotencyKeyReused 313 "BNY-0313" "IDEMPOTENCY_KEY_REUSED" Rejection AlreadyExists 409
        "the idempotency key was already used for a different command"
        => "Send the command with a new key.";
    NotAllowedAtDecision 314 "BNY-0314" "NOT_ALLOWED_AT_DECISION" Rejection PermissionDenied 403
        "authorisation failed when the command was applied"
        => "Ask an officer whose role and area cover the current record and who has no conflict of interest.";
    LegalBasisMismatch 315 "BNY-0315" "LEGAL_BASIS_MISMATCH" Rejection FailedPrecondition 422
        "the legal basis is not valid for this command"
        => "Specify a valid legal basis for the command; the error page lists them.";
    DocumentMismatch 316 "BNY-0316" "DOCUMENT_MISMATCH" Rejection FailedPrecondition 422
        "the source document is not valid for this death or disappearance"
        => "Use an accepted type of source document; the error page lists them.";
    KeyExpired 317 "BNY-0317" "KEY_EXPIRED" Rejection FailedPrecondition 409
        "the idempotency key is older than 30 days"
        => "Check whether the first attempt took effect; if not, resend the command with a new key.";
    KeyAhead 318 "BNY-0318" "KEY_AHEAD" Rejection FailedPrecondition 409
        "the idempotency key's timestamp is more than 5 minutes in the future"
        => "Correct the client's clock and resend the command with a new key.";
    PersonNotDeceased 319 "BNY-0319" "PERSON_NOT_DECEASED" Rejection FailedPrecondition 409
        "there is no recorded death or disappearance to annul"
        => "Check the record: the entry may already be annulled, or the PIN may be wrong.";
    DocumentInsufficient 320 "BNY-0320" "DOCUMENT_INSUFFICIENT" Rejection FailedPrecondition 422
        "the source document is not valid for this command"
        => "Use an accepted type of source document; the error page lists them.";
    OtherPersonNotFound 321 "BNY-0321" "OTHER_PERSON_NOT_FOUND" Rejection NotFound 404
        "the other person's PIN is not registered"
        => "Check the other person's PIN against the document.";
    LinkRefused 322 "BNY-0322" "LINK_REFUSED" Rejection FailedPrecondition 409
        "the law does not allow this relationship to be registered or ended"
        => "Check both records; the error page lists every rule and its legal source.";
    NotLinked 323 "BNY-0323" "NOT_LINKED" Rejection FailedPrecondition 409
        "the two persons do not have this relationship"
        => "Check the order of the PINs, and whether the relationship or merge has ended. If a relationship is not on record, register it from its certificate first.";
    LinksFull 324 "BNY-0324" "LINKS_FULL" Rejection FailedPrecondition 409
        "a record has reached the limit of 200 links or 500 wards"
        => "For a guardianship, appoint another guardian. Otherwise notify the centre.";
    HeldByLink 325 "BNY-0325" "HELD_BY_LINK" Rejection FailedPrecondition 409
        "the correction changes a field derived from a registered relationship"
        => "Take back a wrong event with `banyan person revert`, or register the new one. Correct a birth's wrong parent with `--by-certificate`.";
    PinNotDue 326 "BNY-0326" "PIN_NOT_DUE" Rejection FailedPrecondition 409
        "the person does not need a new PIN"
        => "Check the record: the PIN matches it or has already been replaced.";
    ResidenceRefused 327 "BNY-0327" "RESIDENCE_REFUSED" Rejection FailedPrecondition 409
        "the law does not allow this residence to be registered or ended"
        => "Check the record with `banyan residence get`; the error page lists every rule and its legal source.";
    NotInHousehold 328 "BNY-0328" "NOT_IN_HOUSEHOLD" Rejection FailedPrecondition 409
        "the person is not registered in a household"
        => "Register the household first, with `banyan household register`.";
    NotResident 329 "BNY-0329" "NOT_RESIDENT" Rejection FailedPrecondition 409
        "no such residence or absence is on record"
        => "Check with `banyan residence get`: the entry has already ended or was never registered.";
    MemberNotFound 330 "BNY-0330" "MEMBER_NOT_FOUND" Rejection NotFound 404
        "a household member's PIN is not registered"
        => "Check the PIN identified in the error against the document.";
    ReformOutOfOrder 331 "BNY-0331" "REFORM_OUT_OF_ORDER" Rejection FailedPrecondition 409
        "the reform predates the latest reform or is too far in the future"
        => "Check `banyan unit reforms` and enter reforms in order of effective date; `banyan unit withdraw` removes a mistaken future one.";
    ReformRefused 332 "BNY-0332" "REFORM_REFUSED" Rejection FailedPrecondition 409
        "the change to the administrative units is invalid"
        => "Inspect the units identified in the error with `banyan unit get`.";
    NotChangeable 333 "BNY-0333" "NOT_CHANGEABLE" Rejection FailedPrecondition 409
        "the field cannot be changed with an effective date"
        => "Omit the effective date to correct an error, or register the event that changes the field.";
    NotMergeable 334 "BNY-0334" "NOT_MERGEABLE" Rejection FailedPrecondition 409
        "a conflict prevents merging or separating the two records"
        => "Resolve each listed conflict with its own source document, then retry.";
    OfficerNamed 335 "BNY-0335" "OFFICER_NAMED" Rejection FailedPrecondition 409
        "the principal is already assigned to another person"
        => "Issue the officer a certificate with a unique name, or end the other person's assignment first.";
    ItemNotListed 336 "BNY-0336" "ITEM_NOT_LISTED" Rejection FailedPrecondition 409
        "a field is not allowed by the law in force when the document was issued"
        => "Omit the field, or use a source document issued on or after 1 July 2024.";
    CountryNumberTaken 337 "BNY-0337" "COUNTRY_NUMBER_TAKEN" Rejection FailedPrecondition 409
        "the PIN prefix is already assigned to another country"
        => "Compare the submitted list with `banyan unit reforms`.";
    CardRefused 338 "BNY-0338" "CARD_REFUSED" Rejection FailedPrecondition 409
        "a rule of the card life cycle forbids this step"
        => "Check the person's files with `banyan card get`; the error page lists every rule.";
    DirectoryRefused 339 "BNY-0339" "DIRECTORY_REFUSED" Rejection FailedPrecondition 409
        "a rule of the directory forbids this change"
        => "Follow the rule in the message; create purposes before organisations, and those before officers.";
    CorrectionPending 340 "BNY-0340" "CORRECTION_PENDING" Rejection FailedPrecondition 409
        "the person has too many open correction requests, or one with this text"
        => "Wait for the office to resolve an open request.";
    CorrectionNotOpen 341 "BNY-0341" "CORRECTION_NOT_OPEN" Rejection FailedPrecondition 409
        "this person has no open correction request with that number"
        => "List the open requests again.";
    ConfirmationRefused 343 "BNY-0343" "CONFIRMATION_REFUSED" Rejection FailedPrecondition 409
        "the document cannot be issued for this record"
        => "Check the record with `banyan person get`.";
    DocumentKeyMissing 344 "BNY-0344" "DOCUMENT_KEY_MISSING" Rejection FailedPrecondition 409
        "this node has no usable document key"
        => "Ask an operator to run `banyan pki document-key` and copy its files to this node.";
    CursorLost 345 "BNY-0345" "CURSOR_LOST" Rejection FailedPrecondition 409
        "the cursor's event is not in this registry"
        => "Resume from the cursor of an earlier event, or from `start`.";
    SubscriptionRefused 346 "BNY-0346" "SUBSCRIPTION_REFUSED" Rejection FailedPrecondition 409
        "the subscription or topic cannot be changed this way"
        => "Correct the cause in the message; only an operator can extend the allow-list.";

    DraftRefused 350 "BNY-0350" "DRAFT_REFUSED" Rejection FailedPrecondition 409
        "the draft conflicts with a person, an alias or a reserved PIN"
        => "Use the person's existing alias, or another id.";
    MatchingOff 351 "BNY-0351" "MATCHING_OFF" Rejection FailedPrecondition 409
        "biometric matching is turned off"
        => "Check `banyan biometric status`; cards are delivered without fingers while matching is off.";
    NotComparable 355 "BNY-0355" "NOT_COMPARABLE" Rejection FailedPrecondition 409
        "the fingerprints cannot be compared"
        => "Scan other fingers, or check the person's identity in another way.";
    VoidRefused 356 "BNY-0356" "VOID_REFUSED" Rejection FailedPrecondition 409
        "a rule forbids this step towards voiding the record"
        => "One officer asks with `banyan person void`, and another one confirms with `--approve`.";
    DateBeforeBirth 357 "BNY-0357" "DATE_BEFORE_BIRTH" Rejection FailedPrecondition 422
        "a date is before the person's birth" => "Check the date identified in the error.";
    AttachmentRefused 360 "BNY-0360" "ATTACHMENT_REFUSED" Rejection FailedPrecondition 409
        "the scan cannot be attached, withdrawn or read"
        => "Check the person's scans with `banyan attachment list`.";
    MoveRefused 365 "BNY-0365" "MOVE_REFUSED" Rejection FailedPrecondition 409
        "a rule forbids this move request or answer"
        => "Check the request with `banyan move show`; if it is open but out of date, refuse or withdraw it.";
    OutboxItemHeld 370 "BNY-0370" "OUTBOX_ITEM_HELD" Rejection FailedPrecondition 409
        "the command was queued, and then held for review or withdrawn"
        => "Find the item with `banyan outbox list` on the node that queued it, and retry or withdraw it.";
    RevertRefused 375 "BNY-0375" "REVERT_REFUSED" Rejection FailedPrecondition 409
        "the entry cannot be taken back or given that date"
        => "Check the history. If the error names a later entry, take that back first, unless the error says that it is final.";
    RowNeedsDecision 380 "BNY-0380" "ROW_NEEDS_DECISION" Rejection FailedPrecondition 409
        "a row of a list differs from a record, or may be a registered person"
        => "Give the person's PIN, correct the record with --update, or confirm with --distinct.";
    NothingToChange 381 "BNY-0381" "NOTHING_TO_CHANGE" Rejection FailedPrecondition 409
        "the command would change nothing"
        => "Check the record with `banyan person get`. If it is right, nothing more is needed.";
    ApplicationRefused 385 "BNY-0385" "APPLICATION_REFUSED" Rejection FailedPrecondition 409
        "a rule forbids this step of an online application"
        => "Read the application again, and follow the rule in the message.";
    ConsentRefused 386 "BNY-0386" "CONSENT_REFUSED" Rejection FailedPrecondition 409
        "the consent cannot be given, or the authorization code cannot be redeemed"
        => "Follow the cause in the message, and start the sign-in again.";
    NotLeader 401 "BNY-0401" "NOT_LEADER" Unavailable Unavailable 503
        "this node is not the leader"
        => "Retry at the endpoint given in the error.";
    NoLeader 402 "BNY-0402" "NO_LEADER" Unavailable Unavailable 503
        "no leader is currently known"
        => "Retry after the delay given in the error.";
    NoQuorum 403 "BNY-0403" "NO_QUORUM" Unavailable Unavailable 503
        "the leader cannot reach a majority of voters"
        => "Retry; ask an operator to check `banyan cluster status`.";
    Overloaded 404 "BNY-0404" "OVERLOADED" Unavailable ResourceExhausted 429
        "the node is overloaded" => "Retry after the delay given in the error.";
    OutcomeUnknown 405 "BNY-0405" "OUTCOME_UNKNOWN" Unavailable DeadlineExceeded 504
        "the command was proposed but its outcome is not yet known"
        => "Repeat the request with its idempotency key (`--key`) to get the original outcome.";
    DeadlineExceeded 406 "BNY-0406" "DEADLINE_EXCEEDED" Unavailable DeadlineExceeded 504
        "the deadline expired before anything was proposed" => "Retry with a longer timeout.";
    ShuttingDown 407 "BNY-0407" "SHUTTING_DOWN" Unavailable Unavailable 503
        "the node is shutting down" => "Retry on another node.";
    NotFormed 408 "BNY-0408" "NOT_FORMED" Unavailable Unavailable 503
        "the cluster is not bootstrapped, or this node has not joined it yet"
        => "Ask an operator to bootstrap the cluster or add the node with `banyan member add`, then retry.";
    TooStale 409 "BNY-0409" "TOO_STALE" Unavailable Unavailable 503
        "the node's data may be staler than the read allows"
        => "Use another node, or retry when this node has caught up with the leader.";
    StateReplaced 410 "BNY-0410" "STATE_REPLACED" Unavailable Unavailable 503
        "the node is installing a snapshot and cannot serve reads"
        => "Use another node, or retry later.";
    TransferFailed 411 "BNY-0411" "TRANSFER_FAILED" Unavailable Unavailable 503
        "the leader transfer did not complete in time"
        => "Check `banyan cluster status`, then retry or choose another voter.";
    JournalFull 412 "BNY-0412" "JOURNAL_FULL" Unavailable Unavailable 503
        "the node's access journal is full"
        => "Use another node; ask an operator to raise this node's journal size limit.";
    KeysFull 415 "BNY-0415" "KEYS_FULL" Unavailable ResourceExhausted 503
        "the registry has reached its limit of stored idempotency keys"
        => "Retry later; room is freed as requests become 30 days old.";
    ClockSkewed 416 "BNY-0416" "CLOCK_SKEWED" Unavailable Unavailable 503
        "the leader's clock is too far from other voters' clocks"
        => "Retry; ask an operator to synchronise the voters' clocks.";
    MembersNotChanged 417 "BNY-0417" "MEMBERS_NOT_CHANGED" Unavailable Unavailable 503
        "the membership change is temporarily blocked or timed out"
        => "Check `banyan cluster status`, then retry the same change.";
    ImageStoreUnavailable 418 "BNY-0418" "IMAGE_STORE_UNAVAILABLE" Unavailable Unavailable 503
        "the image store is unavailable or not configured"
        => "Retry; ask an operator to check the leader's `[images]` configuration and its sites.";
    DiskLow 419 "BNY-0419" "DISK_LOW" Unavailable Unavailable 503
        "there is too little free disk space"
        => "Retry; ask an operator to free disk space.";
    TimeUnconfirmed 420 "BNY-0420" "TIME_UNCONFIRMED" Unavailable Unavailable 503
        "the voters' clocks are far from the registry's time"
        => "Ask an operator to correct the clocks or run `banyan cluster set-time`, then retry.";
    AccessLogUnavailable 421 "BNY-0421" "ACCESS_LOG_UNAVAILABLE" Unavailable Unavailable 503
        "part of the access log cannot be read"
        => "Retry; ask an operator to check the leader's log and the object store.";
    IdentityProviderUnavailable 425 "BNY-0425" "IDENTITY_PROVIDER_UNAVAILABLE" Unavailable Unavailable 503
        "the identity provider's signing keys cannot be fetched"
        => "Retry, use another node, or use a certificate.";
    MatcherUnavailable 426 "BNY-0426" "MATCHER_UNAVAILABLE" Unavailable Unavailable 503
        "the biometric matcher is unavailable"
        => "Retry later; `banyan biometric status` shows the cause.";

    NodeFault 501 "BNY-0501" "NODE_FAULT" Fault Internal 500
        "the node is stopping after a fatal error"
        => "Use another node; ask an operator to check this node's log.";
    StorageFault 502 "BNY-0502" "STORAGE_FAULT" Fault Internal 500
        "a disk read or write failed on the node"
        => "Use another node; ask an operator to check this node's disk and free space.";
    DataCorrupt 503 "BNY-0503" "DATA_CORRUPT" Fault DataLoss 500
        "stored data cannot be decoded or fails its checksum"
        => "Use another node; ask an operator to replace this node unless it repairs itself.";
    CommandVersionUnknown 504 "BNY-0504" "COMMAND_VERSION_UNKNOWN" Fault Internal 500
        "the log holds a command of a version that this node does not know" => "An operator upgrades the node; it continues where it stopped.";
    EncryptionKey 505 "BNY-0505" "ENCRYPTION_KEY" Fault Internal 500
        "the key of an encrypted data directory is missing or wrong"
        => "Make the right master key available. The data is unchanged.";
}
