//! What the OpenAPI document states beyond the protobuf descriptors and the response types.

/// The fields without which the service always refuses a message.
pub(crate) fn required(message: &str) -> &'static str {
    match message.trim_end_matches("Request") {
        "Submit" => "command",
        "SubmitBatch" => "submissions",
        "Command" => "legal_basis document",
        "SourceDocument" => "kind number",
        "GetPersons" => "pins",
        "GetHistory" | "GetResidence" | "IssueConfirmation" | "Customer" | "EndStay" => "pin",
        "VerifyConfirmation" | "VerifyDocument" => "code",
        "IssueDocument" => "kind pin",
        "ListParentBars" => "pin",
        "BarParent" => "pin other_pin reason",
        "GetOutboxItem" | "RetryOutboxItem" => "tracking",
        "WithdrawOutboxItem" => "tracking reason",
        "GetMonthlyReport" => "year month",
        "GetCardImages" => "card",
        "PutAttachment" => "pin content",
        "ListAttachments" => "pin",
        "GetAttachment" => "pin id",
        "AttachScan" => "pin upload",
        "WithdrawScan" => "pin id reason",
        "PutCardImages" => "card round images",
        "VerifyCardHolder" => "pin images",
        "CardImage" => "content",
        "ListDirectory" | "ListDrafts" => "kind",
        "QueryPerson" | "ReadEvents" | "ChangeCustomers" | "ListCustomers" => "purpose",
        "VerifyBiometrics" => "purpose pin images",
        "Identify" => "purpose case_number images",
        "ApproveIdentification" => "idempotency_key officer search",
        "ChangeSubscription" => "action id",
        "ChangeTopic" => "action topic",
        "ChangeFollower" => "action organisation purpose",
        "GiveConsent" => "organisation purpose",
        "Authorization" => "client_id redirect_uri code_challenge",
        "RedeemCode" => "code redirect_uri code_verifier",
        "Webhook" => "url",
        "RegisterPerson" => "data",
        "RegisterBirth" => "name birth_date sex birth_registration_place",
        "PersonName" => "given",
        "RelatedPerson" => "name",
        "CorrectPerson" => "pin expected_version data reason",
        "AnnulDeath" | "ReestablishPin" => "pin expected_version reason",
        "RecordDeath" => "pin death",
        "Death" => "kind date",
        "LinkPersons" => "pin other_pin date",
        "EndLink" => "pin other_pin date how",
        "Duplicate" => "pin other_pin reason",
        "MergeWithChoices" => "records",
        "AllotPin" => "person_id",
        "AmendStay" => "stay reason",
        "NameOfficer" => "pin expected_version reason",
        "NameForeigner" => "pin name nationality date",
        "EndNamedMarriage" => "pin spouse how date",
        "RecordUnidentifiedDeath" => "birth_year date place description",
        "ReformUnits" => "since",
        "SearchApproval" => "search",
        "RegisterHousehold" => "pin date",
        "JoinHousehold" => "pin other_pin date relation",
        "RequestMove" => "members date",
        "Newcomer" => "pin",
        "AnswerMove" => "number pin",
        "NamedMember" => "pin relation",
        "EndResidence" => "pin date how",
        "RegisterStay" => "pin from",
        "StayHost" => "name",
        "NotifyStay" => "place arrived_ms until reason",
        "Passport" => "number country name",
        "CardCommand" => "pin step",
        "ExistingCard" => "issued",
        "VoidRecord" => "pin reason",
        "RevertEvent" | "CorrectDocument" => "pin version reason",
        "WithdrawReform" => "number reason",
        "RequestCorrection" => "pin text",
        "ResolveCorrection" => "pin number reply",
        "ChangeDirectory" => "entry",
        "DirectoryEntry" => "id",
        "Organisation" => "title",
        "Officer" => "organisation role",
        "Purpose" => "title daily_limit miss_limit",
        "FeedGrant" => "kinds area daily_limit",
        "FileApplication" => "filing",
        "Filing" => "procedure command",
        "NewbornHousehold" => "other_pin relation",
        "AnswerApplication" | "ApplicationStep" => "id action",
        "DecideApplication" => "id action note expected_version",
        "ApproveApplication" => "id expected_version command",
        "GetApplication" | "GetApplicationFile" => "id",
        "PutApplicationScan" => "content",
        "Draft" => "kind id",
        "ReservePin" => "id birth_date sex birth_registration_place",
        _ => "",
    }
}

/// The members of responses that hold the words of a protobuf enumeration: schemas, member, enum.
pub(crate) const WORDS: &[(&str, &str, &str)] = &[
    (
        "Person Released Residence FeedEvent IdentifiedPerson ConsentGiven",
        "life_status",
        "LifeStatus",
    ),
    ("Data", "sex", "Sex"),
    ("Data", "marital_status", "MaritalStatus"),
    ("Data", "blood_group", "BloodGroup"),
    ("Death", "kind", "DeathKind"),
    ("Document", "kind", "DocumentKind"),
    (
        "Household Member RelationToHead StatedMember",
        "relation",
        "Relation",
    ),
    ("Consent", "method", "ConsentMethod"),
    ("Consent", "state", "ConsentState"),
    ("Link", "tie", "Tie"),
    ("Person", "marriage_ended", "LinkEnding"),
    ("LinkEnd", "how", "LinkEnding"),
    ("Ended", "how", "ResidenceEnding"),
    ("Registered", "ended_by", "ResidenceEnding"),
    ("Stay TemporaryStay", "absence", "AbsenceCase"),
    ("Move", "state", "MoveState"),
    ("Mover", "state", "MoverState"),
    ("Mover", "relation", "Relation"),
    ("OutboxItem", "state", "OutboxState"),
    ("OutboxItem", "reason", "OutboxReason"),
    ("Task", "kind", "TaskKind"),
    ("Card Event Outcome OtherCapture", "state", "CardState"),
    ("CardEffect", "before", "CardState"),
    ("CardEffect", "after", "CardState"),
    ("RelationEffect", "before", "Relation"),
    ("RelationEffect", "after", "Relation"),
    ("Card", "ground", "CardGround"),
    ("Card Event", "cause", "CardCause"),
    ("Card", "screening", "Screening"),
    ("Status CardCheck", "validity", "CardValidity"),
    ("Verified", "validity", "ConfirmationValidity"),
    ("Image", "position", "ImagePosition"),
    ("BiometricFinding", "kind", "FindingKind"),
    ("BiometricFinding", "decision", "ReviewDecision"),
    (
        "Application Filing ApplicationChange ApplicationFigures",
        "procedure",
        "Procedure",
    ),
    ("Application ApplicationChange", "state", "ApplicationState"),
    ("Application", "legal_basis", "LegalBasis"),
    ("Application", "source", "DocumentKind"),
    ("ApplicationEntry", "action", "ApplicationAction"),
    ("ApplicationParty", "role", "PartyRole"),
    ("ApplicationParty", "agreement", "Agreement"),
    ("AppliedBirth", "sex", "Sex"),
    ("AppliedStay", "absence", "AbsenceCase"),
    (
        "NewbornHousehold AppliedMember AppliedJoining",
        "relation",
        "Relation",
    ),
];

/// Members with a fixed set of words that no protobuf enumeration lists.
pub(crate) const CHOICES: &[(&str, &str, &str)] = &[
    (
        "Subscription",
        "state",
        "active failing paused held gone unconfirmed",
    ),
    ("FeedEvent", "coverage", "entered left outside"),
    ("FeedEvent", "cause", "reform expiry citizen"),
    (
        "CustomerResult",
        "outcome",
        "listed renewed already_listed unmatched ended_by_citizen removed not_listed invalid limit",
    ),
    ("Correction", "state", "open upheld declined"),
    (
        "DocumentVerdict",
        "validity",
        "valid invalid expired outdated authentic no_document",
    ),
    (
        "Caller",
        "role",
        "registrar centre auditor planner agency citizen",
    ),
];

/// An example of an operation's request. The people are invented.
pub(crate) fn example(operation: &str) -> String {
    let pin = r#""pin": "040190012345""#;
    let who = format!(
        r#"{pin}, "name": {{"family": "Lô", "middle": "Thị", "given": "An"}}, "birth_date": "1990-11-03""#
    );
    let command = format!(
        r#""command": {{"office": "HT.40", "legal_basis": "civil_status",
        "document": {{"kind": "death_certificate", "number": "KT-81"}},
        "record_death": {{{pin}, "death": {{"kind": "deceased", "date": "2026-03-02"}}}}}}"#
    );
    let key = r#""idempotency_key": "3f2b8c1e-7d4a-4e96-b5a0-9c6d1e8f2a47""#;
    let images = r#""images": [{"position": "right_thumb", "content": "iVBORw0KGgo"}]"#;
    let search = format!(r#""purpose": "police", "case_number": "117/2026", {images}"#);
    let tracking = r#""tracking": "Q-7K3M-9XWD-2HRT-B5NC""#;
    let application = r#""id": "A-7K3M-9XWD-2HRT-B5NC""#;
    let citizen = format!(r#""purpose": "portal", {pin}"#);
    let members = match operation {
        "Submit" => command,
        "SubmitBatch" => format!(r#""submissions": [{{{key}, {command}}}]"#),
        "GetPerson" => format!(r#"{pin}, "consistency": {{"linearizable": {{}}}}"#),
        "GetPersons" => r#""pins": ["040190012345", "001085004321"]"#.into(),
        "FindPersons" => {
            r#""name": {"given": "An"}, "birth_date": "1990", "approximate": true"#.into()
        }
        "GetHistory" | "GetResidence" | "IssueConfirmation" | "GetCards" | "GetCardStatus"
        | "ListAccess" | "ListAudit" | "ListCorrections" => pin.into(),
        "ScanPersons" | "CountResidents" | "GetStatistics" => r#""unit": "16681""#.into(),
        "GetMonthlyReport" => r#""unit": "16681", "year": 2026, "month": 3"#.into(),
        "ListOutbox" => r#""states": ["needs_review"]"#.into(),
        "GetOutboxItem" => format!(r#"{tracking}, "slip": true"#),
        "RetryOutboxItem" => format!(r#"{tracking}, "attempt": 1"#),
        "WithdrawOutboxItem" => format!(r#"{tracking}, "reason": "entered twice""#),
        "ListMoves" => r#""list": "to_confirm""#.into(),
        "GetUnits" => r#""name": "Nam Dan""#.into(),
        "IssueDocument" => format!(r#""kind": "pin-notice", {pin}"#),
        "VerifyDocument" => r#""code": "eyJhbGci.eyJpc3Mi.AAAA""#.into(),
        "VerifyConfirmation" => r#""code": "BNY1.AAAA.BBBB.CCCC""#.into(),
        "ListWork" => r#""queue": "tasks", "count": ["tasks", "deliver"]"#.into(),
        "ListCards" => r#""province": "40", "states": ["received"]"#.into(),
        "GetCardImages" => r#""card": 7, "positions": ["portrait"]"#.into(),
        "PutCardImages" => format!(r#""card": 7, "round": 1, {images}"#),
        "VerifyCardHolder" => format!(r#"{pin}, "office": "CA.40", "serial": 701, {images}"#),
        "PutAttachment" => format!(r#"{pin}, "version": 1, "content": "iVBORw0KGgo""#),
        "ListAttachments" | "ListParentBars" => pin.into(),
        "GetAttachment" => format!(r#"{pin}, "id": "00079fa95c0e41d7b2a86f13c4d9e07b""#),
        "CollectCardImages" => r#""dry_run": true"#.into(),
        "ListDirectory" => r#""kind": "purpose""#.into(),
        "ListDrafts" => r#""kind": "enrollment""#.into(),
        "QueryPerson" => format!(
            r#""purpose": "bank", {who}, "claimed": {{"permanent_residence": {{"province": "40"}}}}"#
        ),
        "VerifyBiometrics" => format!(r#""purpose": "bank", {who}, {images}"#),
        "Identify" => search,
        "ApproveIdentification" => {
            format!(r#"{key}, "officer": "detective", "search": {{{search}}}"#)
        }
        "ReadEvents" => r#""purpose": "bank", "cursor": "start""#.into(),
        "ChangeSubscription" => r#""action": "add", "id": "deaths",
            "webhook": {"url": "https://bank.example/hooks", "purpose": "bank"}"#
            .into(),
        "ChangeTopic" => r#""action": "create", "topic": "notices""#.into(),
        "ChangeCustomers" => format!(r#""purpose": "bank", "add": [{{{who}}}]"#),
        "ChangeFollower" => r#""action": "end", "organisation": "bank", "purpose": "bank""#.into(),
        "GiveConsent" => {
            r#""organisation": "bank", "purpose": "bank", "purpose_version": 1"#.into()
        }
        "RedeemCode" => {
            r#""code": "SplxlOBeZQQYbYS6WxSbIA", "redirect_uri": "https://bank.example/back",
            "code_verifier": "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk""#
                .into()
        }
        "ListCustomers" => r#""purpose": "bank""#.into(),
        "FileApplication" => format!(
            r#"{citizen}, "filing": {{"procedure": "temporary_residence", "command": {{"register_stay": {{
            {pin}, "place": {{"ward": "16681", "detail": "12 Lê Lợi"}},
            "from": "2027-03-01", "until": "2027-12-31"}}}}}}"#
        ),
        "AnswerApplication" => format!(r#"{citizen}, {application}, "action": "withdraw""#),
        "DecideApplication" => format!(
            r#"{application}, "action": "ask", "note": "Hợp đồng thuê nhà", "expected_version": 1"#
        ),
        "ListApplications" => r#""list": "queue""#.into(),
        "GetApplication" | "GetApplicationFile" => format!(r#""purpose": "portal", {application}"#),
        "PutApplicationScan" => format!(r#"{citizen}, "content": "iVBORw0KGgo""#),
        "GetApplicationReport" => r#""year": 2027, "month": 3"#.into(),
        _ => String::new(),
    };
    format!("{{{members}}}")
}
