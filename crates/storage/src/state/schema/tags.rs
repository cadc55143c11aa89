//! The first byte of every key. Tags are never reused: 0x24 and 0x2f are retired.

/// Declares the tags, and fails to compile unless they ascend and are therefore unique.
macro_rules! tags {
    ($($(#[$doc:meta])* $vis:vis $name:ident = $tag:literal;)*) => {
        $($(#[$doc])* $vis const $name: u8 = $tag;)*

        const _: () = {
            let (tags, mut at) = ([$($name),*], 1);
            while at < tags.len() {
                assert!(tags[at - 1] < tags[at], "tags are unique and in ascending order");
                at += 1;
            }
        };
    };
}

tags! {
    /// Tag of the markers.
    pub META = 0x01;
    /// Tag of a reform of the administrative units.
    pub REFORM = 0x02;
    /// Tag of the withdrawal of a reform.
    pub(crate) WITHDRAWAL = 0x03;
    /// Tag of a version of a person's record.
    pub VERSION = 0x10;
    /// Tag of an event.
    pub EVENT = 0x11;
    /// Tag of an audit record.
    pub AUDIT = 0x12;
    /// Tag of a version of a household.
    pub HOUSEHOLD = 0x15;
    /// Tag of a version of a short stay.
    pub STAY = 0x16;
    /// Tag of a personal identification number.
    pub PIN = 0x20;
    /// Tag of a 9-digit identity card number.
    pub CMND = 0x21;
    /// Tag of a source document.
    pub FORM = 0x22;
    /// Tag of a name with a birth date.
    pub NAME = 0x23;
    /// Tag of a unit and a household with a person who has the domicile there.
    pub DOMICILE = 0x27;
    /// Tag of the count of numbers given out in a page of a bucket.
    pub PAGE = 0x28;
    /// Tag of the count of full pages of a bucket.
    pub FULL_PAGES = 0x29;
    /// Tag of the first outcome under an idempotency key.
    pub KEY = 0x2a;
    /// Tag of the count of persons with their domicile in some units.
    pub RESIDENTS = 0x2b;
    /// Tag of a person whose number is to be re-established.
    pub DUE = 0x2c;
    /// Tag of something that an office has to look at.
    pub TASK = 0x2d;
    /// Tag of the name under which a person acts in the registry.
    pub OFFICER = 0x2e;
    /// Tag of a card file.
    pub(crate) CARD = 0x40;
    /// Tag of an entry of a card file's history.
    pub(crate) CARD_EVENT = 0x41;
    /// Tag of a record's latest card file.
    pub(crate) LATEST_CARD = 0x42;
    /// Tag of a card file in a province's or an office's queue.
    pub(crate) QUEUED = 0x43;
    /// Tag of a province's count of card files.
    pub(crate) CARD_COUNT = 0x44;
    /// Tag of the number of card files.
    pub(crate) CARD_TOTAL = 0x45;
    /// Tag of a year's holidays.
    pub(crate) HOLIDAYS = 0x46;
    /// Tag of a province's campaign target.
    pub(crate) CARD_TARGET = 0x47;
    /// Tag of the serials that a restore reserved.
    pub(crate) RESERVED_PRINTS = 0x48;
    /// Tag of a card held under a merged record.
    pub(crate) INHERITED_CARD = 0x49;
    /// Tag of a year's worked weekend days.
    pub(crate) WORKING_DAYS = 0x4a;
    /// Tag of the chip size.
    pub(crate) CHIP_BYTES = 0x4b;
    /// Tag of the retention period of abandoned applications' images.
    pub(crate) IMAGE_RETENTION = 0x4c;
    /// Tag of the time before which those images had expired when the period last changed.
    pub(crate) IMAGES_EXPIRED = 0x4d;
    /// Tag of numbers that a restore reserved.
    pub(crate) RESERVED_RANGE = 0x4e;
    /// Tag of a reserved PIN.
    pub(crate) RESERVED_PIN = 0x4f;
    /// Tag of the term index.
    pub TERM = 0x58;
    /// Tag of the name search index.
    pub SEARCH = 0x59;
    /// Tag of the quality counts.
    pub QUALITY = 0x5a;
    /// Tag of a current directory entry.
    pub(crate) CURRENT = 0x60;
    /// Tag of a replaced directory entry.
    pub(crate) REPLACED = 0x61;
    /// Tag of an officer's token subject.
    pub(crate) SUBJECT = 0x62;
    /// Tag of a correction request.
    pub(crate) CORRECTION = 0x63;
    /// Tag of an open correction request.
    pub(crate) OPEN = 0x64;
    /// Tag of the bars on a child's documents.
    pub(crate) PARENT_BARS = 0x66;
    /// Tag of an anchor of an access chain.
    pub(crate) ANCHOR = 0x68;
    /// Tag of daily usage.
    pub(crate) USAGE = 0x69;
    /// Tag of the counts of residents, by birth year.
    pub COHORT = 0x70;
    /// Tag of the counts of births, deaths and moves.
    pub EVENTS = 0x71;
    /// Tag of a PIN whose holder has withdrawn a consent.
    pub(crate) WITHDRAWN_PIN = 0x77;
    /// Tag of the revision of the feed.
    pub(crate) REVISION = 0x78;
    /// Tag of a subscription.
    pub(crate) SUBSCRIPTION = 0x79;
    /// Tag of a topic.
    pub(crate) TOPIC = 0x7a;
    /// Tag of a topic's message.
    pub(crate) MESSAGE = 0x7b;
    /// Tag of an agency's customer.
    pub(crate) CUSTOMER = 0x7c;
    /// Tag of the evidence of a consent.
    pub(crate) CONSENT = 0x7d;
    /// Tag of an authorization code or a used client assertion.
    pub(crate) CODE = 0x7e;
    /// Tag of a public key for ID tokens.
    pub(crate) TOKEN_KEY = 0x7f;
    /// Tag of a current draft.
    pub(crate) DRAFT = 0x80;
    /// Tag of a replaced draft.
    pub(crate) DRAFT_REPLACED = 0x81;
    /// Tag of a record's alias.
    pub(crate) ALIAS = 0x82;
    /// Tag of the state of biometric matching.
    pub(crate) MATCHING = 0x90;
    /// Tag of a capture by enrolment number.
    pub(crate) ENROLMENT = 0x91;
    /// Tag of a capture's id at the matcher.
    pub(crate) MATCHER_SUBJECT = 0x92;
    /// Tag of a card file in a biometric backlog.
    pub(crate) PENDING = 0x93;
    /// Tag of the length of a biometric backlog.
    pub(crate) PENDING_COUNT = 0x94;
    /// Tag of the revoked card signers.
    pub(crate) REVOKED_SIGNERS = 0x97;
    /// Tag of an officer's approved searches.
    pub(crate) APPROVALS = 0x98;
    /// Tag of the audit index by person.
    pub(crate) AUDIT_BY_PERSON = 0x99;
    /// Tag of the first use of an undated key.
    pub(crate) FIRST_USE = 0x9a;
    /// Tag of the record of a once-only key.
    pub(crate) REGISTERED = 0x9b;
    /// Tag of the daily use of the draft quota.
    pub(crate) DRAFT_BYTES = 0x9c;
    /// Tag of the count of current cards by signer and province.
    pub(crate) SIGNED_COUNT = 0xa0;
    /// Tag of the count of open reviews that need a card file's images.
    pub(crate) REVIEW_COUNT = 0xa1;
    /// Tag of the postponed start of a card file's retention period.
    pub(crate) RETAINED_FROM = 0xa2;
    /// Tag of the keys of card signers' certificates.
    pub(crate) SIGNER_KEYS = 0xa3;
    /// Tag of a move request.
    pub(crate) MOVE = 0xb0;
    /// Tag of the number of move requests.
    pub(crate) LAST_MOVE = 0xb1;
    /// Tag of a record's open move request.
    pub(crate) OPEN_MOVE = 0xb2;
    /// Tag of a move request in a locality's list.
    pub(crate) LISTED_MOVE = 0xb3;
    /// Tag of a stay by locality.
    pub(crate) GUEST = 0xb8;
    /// Tag of a scan.
    pub(crate) ATTACHMENT = 0xc0;
    /// Tag of a record's scans.
    pub(crate) ATTACHMENTS = 0xc1;
    /// Tag of an import.
    pub(crate) IMPORT = 0xc2;
    /// Tag of the receipt of a queued command.
    pub(crate) RECEIPT = 0xc3;
    /// Tag of the receipt of a direct command.
    pub(crate) DIRECT_OUTCOME = 0xc4;
    /// Tag of a guest's stay by first day.
    pub(crate) ARRIVAL = 0xc5;
    /// Tag of an update from a list.
    pub(crate) UPDATE = 0xc6;
    /// Tag of an online application.
    pub(crate) APPLICATION = 0xc7;
    /// Tag of a person's applications.
    pub(crate) FILED_BY = 0xc8;
    /// Tag of a person's requests for agreement.
    pub(crate) ASKED_OF = 0xc9;
    /// Tag of a refusal to agree.
    pub(crate) DECLINED = 0xca;
    /// Tag of an application in an office's list.
    pub(crate) LISTED_APPLICATION = 0xcb;
    /// Tag of an application by the day on which it lapses or expires.
    pub(crate) APPLICATION_TIMER = 0xcc;
    /// Tag of the application that waits for a move request.
    pub(crate) APPLICATION_OF_MOVE = 0xcd;
    /// Tag of the subject of an application's event.
    pub(crate) APPLICATION_EVENT = 0xce;
    /// Tag of a month's figures of a procedure.
    pub(crate) APPLICATION_FIGURES = 0xcf;
    /// Tag of open work by locality and queue.
    pub(crate) WORK = 0xd0;
    /// Tag of the country's count of open work.
    pub(crate) WORK_COUNT = 0xd1;
    /// Tag of the audit index by officer.
    pub(crate) AUDIT_BY_OFFICER = 0xd2;
    /// Tag of an import or enrollment by locality.
    pub(crate) BY_AREA = 0xd3;
    /// Tag of a log entry in which a registrar has registered somebody.
    pub(crate) REGISTRAR_ENTRY = 0xd4;
}
