//! The stable reasons of field faults, and their messages.
//!
//! The registry passes a reason as a code with arguments, and renders its message from the row.

/// Declares a reason for each row, and `ALL`. `{}` stands for a number, `{*}` for any text.
#[macro_export]
macro_rules! reason_table {
    (in $family:literal; $($name:ident = $message:literal;)+) => {
        use $crate::values::FaultReason;

        $(
            #[doc = concat!("``` ", $message, " ```")]
            pub const $name: FaultReason = FaultReason::of(&($family, stringify!($name), $message));
        )+
        /// Every reason of this table.
        pub const ALL: &[FaultReason] = &[$($name),+];
    };
}

crate::reason_table! {
    in "fault";
    REQUIRED = "must be given";
    EMPTY = "must not be empty";
    INCOMPLETE = "is incomplete";
    UNKNOWN_VALUE = "value {*} is unknown to this version";
    ONE_OF = "must be one of {*}";
    NOT_ONE_VALUE = "cannot be given as one value";
    GIVEN_TWICE = "is given twice";
    NAMED_TWICE = "is named twice";
    AT_MOST = "must be at most {}";
    AT_LEAST_ONE = "must be at least 1";
    LIST_TOO_LONG = "has more than {} elements";
    TOO_LONG = "has {} characters, the maximum is {}";
    RAW_TOO_LONG = "must not have more than {} characters as sent";
    CODE_TOO_LONG = "has {} bytes, the maximum is {}";
    EMAIL_TOO_LONG = "must not have more than {} bytes";
    CONTENT_TOO_LONG = "has more than {} bytes";
    CONTROL = "must not contain control, invisible or private-use characters (U+{*})";
    MARKS = "must not have more than {} combining marks on one letter";
    ASCII = "must be printable ASCII without spaces around it";
    NAME_SIGNS = "must contain letters, spaces, apostrophes, hyphens, full stops and commas \
        only";
    NAME_LETTER = "must contain a letter";
    NAME_NOTATION = "must be a name: `Family Middle Given`, or `family|middle|given` to \
        separate the parts explicitly";
    PIN = "a personal identification number must be 12 digits";
    CMND = "an identity card number must be 9 digits";
    RECORD_NUMBER = "a person without a number must be named by R and the number of the \
        record, for instance R4711";
    PIN_AND_LATER = "must not be set with a number";
    IMPORT_ID = "must be the 16 characters that the import printed";
    MOBILE = "must be ten digits starting with 0, or + and 8 to 15 digits including the \
        country code";
    EMAIL = "must be an address such as name@example.vn";
    ETHNICITY = "must be a code of two digits, 01 to 55";
    RELIGION = "must be a code of two digits, 00 to 99";
    LISTED_NAME = "must be a code of two digits, or a name listed by `banyan explain \
        ethnicity` or `religion`";
    NATIONALITIES = "must be 1 to {} country codes, got {}";
    NATIONALITIES_MAX = "has {} codes, the maximum is {}";
    COUNTRY_TWICE = "must not name one country twice";
    COUNTRY = "must be a country code of two upper-case letters (ISO 3166-1)";
    COUNTRY_NUMBER = "must be three digits, 100 to 999: those below are provinces";
    NOT_ABROAD = "must not be VN";
    NOT_FOREIGN = "must not be VN: register a citizen first, and give the PIN";
    FOREIGNER_SEX = "must be male or female for a parent, and absent for a spouse";
    PROVINCE_CODE = "must be 2 digits";
    DISTRICT_CODE = "must be 3 digits";
    WARD_CODE = "must be 5 digits";
    UNIT_CODE = "an area must be a unit code of 2, 3 or 5 digits";
    PROVINCE = "must be the code of a province";
    UNIT_MERGED = "{} is now part of {*}";
    UNIT_UNKNOWN = "no unit has the code {}";
    UNIT_COUNT = "must name {} to {} {*}, and names {}";
    YEAR = "year must be {} to {}";
    MONTH = "month must be 1 to 12";
    DAY = "day must be 1 to 31";
    DAY_OF_MONTH = "day must be 1 to {} in that month";
    FULL_DATE = "a full date is needed, yyyy-mm-dd";
    YEAR_ONLY = "must be given: the date must be a full one";
    MONTH_AND_DAY = "month and day must both be given, or neither";
    DATE_ZERO = "month and day must not be zero; give the year alone where no more is known";
    DATE_ISO = "a date must read yyyy-mm-dd, yyyymmdd or yyyy";
    DATE_NOTATION = "must be a date written dd/mm/yyyy, yyyy-mm-dd, yyyymmdd or yyyy";
    DATE_WITH_TIME = "must be a date without a time of day, which a time zone may have \
        shifted";
    DATE_PARTIAL = "lacks the day or the month: if either is unknown, enter only the year";
    DATE_SERIAL = "looks like a spreadsheet's day number: format the cell as a date";
    DATE_ORDER = "seems to have the month first: write dd/mm/yyyy";
    YEAR_DIGITS = "the year must have four digits";
    PERIOD = "must not be before `from`";
    TERMS_OVERLAP = "must be in order, and each must end before the next begins";
    STAY_ONLY = "is only for a temporary residence";
    CLAIMED_TERM = "must claim one term, without a host";
    STAY_END = "must be given unless the stay is withdrawn";
    PIN_OR_PASSPORT = "needs either a PIN or a passport";
    PIN_AND_GUESTS = "must not be set with `guests`";
    PASSPORT_NUMBER = "must contain only digits and the letters A to Z";
    RELATION_TEXT = "must be given for the relation OTHER, and only then";
    HEAD_OF_HEAD = "must be empty for the head of the household";
    HEAD_REQUIRED = "must be named by every member but the head";
    SECOND_HEAD = "must not be HEAD: the head is specified separately";
    MEMBERS_MAX = "has {} members, the maximum is {}";
    OTHERS_MAX = "names {} beside the head, the maximum is {}";
    ENDING = "is not a valid way to end this relationship";
    TAKE_CMND = "cannot have cmnd: both numbers will lead to the person";
    TAKE_AND_KEEP = "must not repeat a field of `take`";
    CARDS_ONLY = "is only allowed for card commands";
    NOT_FOR_STEP = "is not allowed for this step";
    ISSUED_ONLY = "takes only `issued` for this step";
    NEVER_EXPIRES = "cannot be combined with `expires`";
    EXPIRED = "cannot be combined with `expires` or `never_expires`";
    CARD_STATE = "must be active, held, replaced, lost or revoked";
    ON_HOLD = "needs the state replaced, lost or revoked";
    BYTES_RANGE = "must be from {} to {} bytes";
    HASH = "must be 32 bytes";
    SIGNER_ID = "must be 16 hexadecimal digits";
    YEAR_TWICE = "repeats a year";
    PROVINCE_TWICE = "repeats a province";
    IN_YEAR = "must be in {}";
    WORKING_HOLIDAY = "must not include a holiday";
    CARD_FILE = "must be the number of a card file";
    FINGER_EXCUSE = "only a single finger can be declared missing";
    IMAGE_EXCUSED = "has an image but is declared missing";
    IMAGE_TWICE = "is the same file as another image";
    IMAGE_OR_EXCUSE = "needs an image, or a reason why it is missing";
    IMAGE_REQUIRED = "needs an image";
    UNDECODABLE = "cannot be decoded";
    PRINTS_OR_EXCUSE = "give either the holder's fingers or a reason why there are none";
    PRINTS_OLD = "are files of the application; scan the holder's fingers now";
    PRINTS_OTHER = "show none of the fingers that the application has";
    PRINTS_COUNT = "must be 1 to 10 prints, of at most {} bytes in all";
    PRINT_SINGLE = "must be the print of a single finger";
    PRINT_TWICE = "repeats a finger or a file";
    PRINTS_POOR = "have too little detail to be searched";
    ACCOUNT_ID = "must be 1 to 80 letters, digits or @ . - _";
    ID_RESERVED = "is reserved for citizens";
    AREA_OF_ROLE = "only a registrar has an area";
    ROLE = "role must be registrar, centre, operator, auditor, planner, agency or citizen";
    ROLE_UNLISTED = "operators and citizens are not in the directory";
    PURPOSES_ONLY = "has settings that only a purpose can have";
    OFFICERS_ONLY = "is only for officers";
    LISTING_PERIOD = "is required for a feed of listed customers; set it with --listing-days";
    NEEDS_LAW = "is only for a purpose with a legal basis";
    KEEP_CUSTOMERS = "must be set when a purpose with a feed stops needing consent, or the feed would show everybody's past events";
    AGENCIES_ONLY = "is only for an agency's account";
    REDIRECT_URI = "must be an HTTPS address, or HTTP on 127.0.0.1 or [::1], without a fragment, wildcard or user name";
    CLIENT_KEY = "must be a public JSON Web Key of the type EC, RSA or OKP";
    ENTRY_KIND = "needs exactly one of organisation, officer and purpose";
    RELEASED_AND_VERIFIED = "must not repeat a released field";
    REPORT_MONTH = "must be from January {} to the current month";
    REPORT_YEAR = "must be {} to {}, got {}";
    TIME_RANGE = "must be between 1970 and the end of the range";
    MOVERS = "must name 1 to {} persons";
    DESTINATION = "must not be set with a place or a last day";
    NUMBER_IS_ID = "must not begin with #, which marks a household without a number";
    MOVE_NUMBER = "must be set only for a new household";
    MOVER_RELATION = "must not be set for the head or a temporary residence";
    EVENT_KINDS = "must name at least one kind of event";
    FEED_AREA = "must be `all` or a unit code of 2, 3 or 5 digits";
}
