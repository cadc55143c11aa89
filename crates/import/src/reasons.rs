//! The stable reasons of a list's faults and notes; see [`banyan_domain::values::reasons`].
//!
//! The rows named `IN_…` contain another reason.

banyan_domain::reason_table! {
    in "import";
    HEADER_UNREAD = "cannot read the header";
    FILE_EMPTY = "file is empty: a CSV file starts with a line that names its columns";
    DAMAGED = "the file is damaged or is not an .xlsx workbook, .xls or .ods: save it as .xlsx \
        or CSV";
    ENCRYPTED = "the workbook is encrypted or older than Excel 97: save it as .xlsx without a \
        password";
    SHEETS_MAX = "more than {} sheets have data: split the workbook";
    UNPACKED = "the workbook or the text of a sheet exceeds {} MiB when unpacked: save it as \
        CSV";
    SEVERAL_SHEETS = "several sheets have data: choose one with --sheet, or all with --sheet \
        '*'";
    RECORD_VERSION = "record_version must stay the value that the export wrote";
    NO_SHEET = "--sheet matches no sheet of the workbook";
    ONE_SHEET = "--sheet must name one sheet";
    UNREADABLE = "the workbook has a cell format or other content that cannot be read: {*}";
    MEMORY = "the workbook needs too much memory, usually because of cell formats: {*}";
    SLOW = "the workbook takes too long to read: {*}";
    PROCESS = "the process that reads workbooks failed ({*}): try again, or save the file as \
        CSV";
    UTF32 = "the file is in UTF-32: save it as UTF-8";
    ENCODING = "--encoding must be a name such as windows-1258, tcvn3 or vni";
    NOT_UTF8 = "byte {} of the line is not UTF-8: save the file as UTF-8 or .xlsx, or name its \
        encoding, as in --encoding windows-1258";
    TCVN3 = "is typed in a TCVN3 font: convert it with --encoding tcvn3";
    VNI = "is typed in a VNI font: convert it with --encoding vni";
    MIXED_FONTS = "may be in Unicode, like other cells of its row: retype the row in one \
        font";
    NO_HEADER = "the first row is data: add a header above it";
    ABOVE_HEADER = "line {} looks like data, but the header is on line {}: move or delete it";
    COLUMNS_UNKNOWN = "unknown columns: {*}";
    COLUMNS_TWICE = "columns named twice: {*}";
    COLUMNS_MISSING = "missing columns: {*}";
    COLUMN = "column {} ({*})";
    COLUMN_NUMBER = "column {}";
    MAP_NOTATION = "must be SOURCE=TARGET";
    MAP_TARGET = "the target must be a column name or -";
    MAP_SOURCE = "--map {*} matches no column";
    MAP_JSON = "--map, --set and fonts do not apply to JSON, and --office and --document only \
        with --update";
    NAME_END_ALONE = "continues a name, but follows no full name";
    NAME_END_IGNORED = "holds the end of the name before it and cannot be ignored: remove its \
        --map";
    NAME_TWICE = "is a full name before a given name: if it lacks the given name, use --map to \
        read it as family_and_middle_name; if it is complete, ignore the next column";
    UNNAMED_AFTER_NAME = "column {} has no name: if it continues the name before it, use --map \
        {}=name_continued";
    UNNAMED = "column {} has no name: name it, or assign it with --map {}=COLUMN";
    OTHER_COLUMNS = "sheet {} has other columns than the sheets before it: import each with \
        --sheet";
    NO_KNOWN_HEADER = "no sheet has a header with known column names";
    DATE_PARTS = "a date of birth in parts needs one column each for birth_day, birth_month and \
        birth_year";
    OTHER_HEADER = "line {} is a header with other columns: import that table separately";
    LINE_LONG = "line is longer than {} bytes";
    QUOTE = "quotation mark is not closed in its row";
    WIDTH = "row has {} fields, the header {}";
    CUT_OFF = "file ends inside this row: it may have been cut off";
    HIDDEN = "is hidden or struck out: delete it, restore it, or use --include-hidden";
    FORMULA = "the cell holds a formula error, a formula without a saved result or a time of day";
    LOST_LETTERS = "has question marks in place of letters: save the original as .xlsx or UTF-8";
    YEAR_AS_DATE = "may be a year in a cell formatted as a date: retype it in a text cell";
    SWAPPED = "the spreadsheet may have swapped day and month, because it left dates with \
        later days as text: retype the date in a text cell";
    TURNED_DATE = "the spreadsheet has turned this into a date: retype it in a text cell";
    DATE_ORDER = "is ambiguous, because other dates in the file have the month first: write \
        yyyy-mm-dd";
    ETHNIC_CODE = "means different groups in the two official lists: write the group's name, or \
        give --ethnic-codes qcvn (04 is Mường) or 1979 (04 is Hoa)";
    ZEROS = "must be {} digits; {*}";
    ROUNDED = "was rounded by a spreadsheet: format the column as text and retype it";
    UNIT_UNKNOWN = "names no unit of this area on the form's date: enter the code";
    UNIT_SEVERAL = "several units have this name: add the province and district, or enter the \
        code";
    UNIT_NUMBER = "may be a numbered unit or a code without its leading zeros: enter the full \
        name or code";
    UNIT_NOTATION = "must be a name, or a code of plain digits without separators or \
        decimals";
    UNIT_CHANGED = "this unit changed in July 2025 and the form has no earlier date: enter \
        today's name, the former district too, or the code";
    UNIT_UNDATED = "names different units before and after July 2025: give the form's date, as \
        in --set issued=2025-12-31, or enter the code";
    WARD_OR_DISTRICT = "may name a former district or today's ward of that name: write Xã or \
        Phường before the ward, and check its spelling";
    OTHER_PLACE = "may lie outside the ward given for this row: write the whole address with \
        commas, or Xóm, Thôn or Đường before a local name";
    ADDRESS_DIFFERS = "names another place than the other address columns of its row";
    ADDRESS_MARK = "must be an address, not a mark";
    FULL_NAME = "must be a full name, or family|middle|given";
    MEMBERS = "each member must be family|middle|given|pin|cmnd|nationality, members separated \
        by ;";
    BOTH_SEXES = "must be given under either Nam or Nữ, not both";
    SEX_MARK = "must be marked with x under Nam or Nữ";
    DEATH_REMARK = "column {} has a remark or a comment that may say that the person has died or \
        left: act on it and remove it";
    REMARK = "may say that the person has died or left: act on it and clear it, or ignore all \
        remarks with --map {}=-";
    ADDRESS_REMARK = "says that the person has died or left: act on that, and write only the address";
    DEPARTED_HEADING = "the heading on line {}, or its sheet's name, says that these persons have \
        died or left: remove the rows, or give each death by its date";
    FOOTER_REMARK = "line {} of the footer says that somebody has died or left: remove those \
        rows or give each death in death_date, and then delete that line";
    NAME_REMARK = "ends with a remark such as “đã chết”: remove it, and give a death by its \
        date";
    DITTO = "is a ditto mark that cannot be resolved: write the value";
    NO_HEAD = "must be given, because no single row marked Chủ hộ belongs to this member, or \
        that row is refused";
    HEAD_ELSEWHERE = "must be given, or a household number, because the row marked Chủ hộ above \
        has another address";
    JSON_UNKNOWN = "object has a member that is not a known column";
    JSON_ARRAY = "the file is a JSON array: write one object on each line, as `jq -c '.[]'` does";
    JSON_AS_TABLE = "the file holds JSON: name it .jsonl, or give --format jsonl";
    JSON_TWICE = "appears more than once in the object";
    JSON_STRING = "must be a string";
    JSON_END = "JSON ends inside the object, after character {}";
    JSON_OBJECT = "row must be a JSON object";
    JSON_SYNTAX = "JSON syntax error at character {}";
    REFORM_CODE = "must be a code of 2, 3 or 5 digits";
    REFORM_ZEROS = "must be a code of 2, 3 or 5 digits; {*}";
    REFORM_ENDS = "must be empty: a unit without a name ends and inherits nothing";
    NOTE_IGNORED = "column {} ({*}) is ignored";
    NOTE_CONTINUES = "column {} continues the name before it";
    NOTE_NATIONALITY = "there is no nationalities column, so every row gets VN";
    NOTE_XML_NATIONALITY = "a CongDan without QuocTich gets VN";
    NOTE_PROVINCE = "the province of birth registration is taken from the PIN";
    NOTE_RELATIONS = "spouses and children are linked only to the head, from feature level 4: \
        other links need names and PINs";
    NOTE_HIDDEN_SHEETS = "hidden sheets and charts, skipped: {}";
    NOTE_SHEET = "sheet {} has no header and is skipped";
    NOTE_CONTINUED = "sheet {} has no header and is read with the columns of the sheet before it";
    NOTE_LINE = "row 1 of sheet {} is reported as line {}";
    NOTE_HEADER = "the header is on line {}; the lines above it are skipped";
    NOTE_HEADERS = "lines {} to {} are read as one header";
    NOTE_FOOTER = "rows of the footer from line {} on, skipped: {}";
    NOTE_FOOTER_REMARK = "line {} of the footer says that somebody has died or left, and changes \
        no row";
    NOTE_QCVN = "ethnic codes are read as in QCVN 109, where 04 is Mường";
    NOTE_1979 = "ethnic codes are read as in the 1979 list, where 04 is Hoa, and stored as in \
        QCVN 109";
    COUNT_NO_HOUSEHOLD = "members who join no household without its number or the head's PIN";
    COUNT_HEADLESS = "members without a head, whose household stays as it is";
    COUNT_NUMBERED = "households given a number, because the list has neither numbers nor \
        PINs";
    COUNT_UNLINKED = "spouses and children of a head who get no family link without the \
        relative's name and PIN";
    COUNT_NO_ADDRESS = "members without an address whose head was not found";
    COUNT_ADDRESS = "members given the address of their head";
    COUNT_HEAD = "members given the head from the row marked Chủ hộ";
    COUNT_FONT = "cells converted from a legacy font";
    COUNT_ABROAD = "addresses read as abroad";
    COUNT_NO_WARD = "addresses with a province but no known ward, kept in no ward";
    COUNT_NO_PROVINCE = "addresses that end with no province, kept as text in no unit";
    COUNT_NAMESAKE = "addresses read as in today's ward, whose name a former district also had";
    COUNT_ELSEWHERE = "addresses kept outside the place given for the list";
    COUNT_HAMLET = "addresses given the hamlet of the heading above";
    COUNT_HEADINGS = "hamlet headings, skipped";
    COUNT_TOTALS = "subtotals, skipped";
    COUNT_HEADERS = "repeated titles and headers, skipped";
    COUNT_SERIALS = "rows with only a serial number, skipped";
    COUNT_DEATH_REMARKS = "remarks beside a date of death, not stored";
    COUNT_DITTO = "ditto marks read as the value above";
    COUNT_CLEARED = "placeholders such as “không rõ”, “-” and 0 read as empty";
    COUNT_REMARKS = "remarks such as “(đã chết)” removed from relatives' names";
    COUNT_TITLES = "titles such as “Ông” and “Bà” removed from names";
    COUNT_FAMILY_NAMES = "names in which “Ông”, “Bà” or “Cụ” was read as the family name";
    COUNT_INCLUDED = "hidden or struck-out rows, included";
    COUNT_REFUSED = "hidden or struck-out rows, refused";
    IN_FILE = "file cannot be read: {*}";
    HEADER_FAULTS = "invalid header: {*}";
    IN_HEADER = "the header {*}";
    IN_SHEET = "sheet {}: {*}";
    IN_COLUMN = "column {} {*}";
    IN_COUNT = "{*}: {}";
}
