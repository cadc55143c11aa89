//! Ethnic groups and religions: their codes, names and usual spellings.

use super::{is_digits, is_one_of, same_words};
use banyan_domain::values::{FaultReason, reasons};

/// Names for consecutive two-digit codes. Codes without a name are still valid.
#[derive(Debug)]
pub struct CodeList {
    first: u8,
    /// The name to print, then other spellings, separated by `|`.
    names: &'static [&'static str],
}

/// The 54 groups in the order of QCVN 109:2017/BTTTT annex E, and foreigners. Codes 01 to 20 are
/// from the General Statistics Office (gso.gov.vn, document 15172), the rest from unofficial copies
/// of its list. Names that several groups share are left out.
pub const ETHNICITIES: CodeList = CodeList {
    first: 1,
    names: &[
        "Kinh|Việt",
        "Tày|Ngạn|Phén|Thù Lao|Pa Dí",
        "Thái|Tày Khao|Thái Trắng|Tày Đăm|Thái Đen|Tày Mười|Tày Thanh|Mán Thanh|Hàng Tổng|\
         Tày Mường|Pa Thay|Thổ Đà Bắc|Tày Dọ",
        "Mường|Mol|Mual|Mọi|Mọi Bi|Ao Tá|Ậu Tá",
        "Khmer|Khơ-me|Khơ Me|Cur|Cul|Cu|Việt gốc Miên|Khơ-me Krôm",
        "Hoa|Hán|Triều Châu|Phúc Kiến|Quảng Đông|Quảng Tây|Hải Nam|Xạ Phạng|Minh Hương",
        "Nùng|Xuồng|Giang|Nùng An|Phàn Sinh|Nùng Cháo|Nùng Lòi|Quy Rin|Khèn Lài",
        "Mông|H'Mông|HMông|Mèo|Mẹo|Mèo Xanh|Mèo Đỏ|Mèo Đen|Ná Mẻo|Na Miẻo|Mán Trắng",
        "Dao|Mán|Động|Dìu|Miên|Kiềm|Miền|Quần Trắng|Dao Đỏ|Quần Chẹt|Lô Gang|Dao Tiền|Thanh Y|\
         Lan Tẻn|Đại Bản|Tiểu Bản|Cóc Ngáng|Cóc Mùn|Sơn Đầu",
        "Gia Rai|Gia-rai|Jrai|Jarai|Giơ-rai|Tơ-buăn|Chơ-rai|Hơ-bau|Hđrung|Chor",
        "Ê Đê|Ê-đê|Ra-đê|Đê|Kpạ|A-đham|Krung|Ktul|Đliê Ruê|Blô|Epan|Mđhur|Bih",
        "Ba Na|Ba-na|Bana|Bahnar|Gơ-lar|Tơ-lô|Giơ-lâng|Y-lăng|Rơ-ngao|Krem|Roh|ConKđe|A-la Công|\
         Kpăng Công|Bơ-nâm",
        "Sán Chay|Cao Lan|Sán Chỉ|Mán Cao Lan|Hờn Bạn|Sơn Tử",
        "Chăm|Chàm|Chiêm Thành|Hroi",
        "Cơ Ho|Cơ-ho|Kơ Ho|Koho|K Ho|Xrê|Nốp|Tu-lốp|Cơ-don|Lat|Lach|Trinh",
        "Xơ Đăng|Xơ-đăng|Sedang|Xơ-teng|Hđang|Tơ-đra|Mơ-nâm|Ha-lăng|Ca-dong|Kmrâng|ConLan|Bri-la|\
         Tang",
        "Sán Dìu|Sán Dẻo|Trại Đất|Mán Quần Cộc",
        "Hrê|H'rê|Chăm Rê|Chom|Krẹ|Luỹ",
        "Raglay|Ra-glai|Ra Glai|Raglai|Ra-clây|Rai|Noang|La-oang",
        "Mnông|M'Nông|Pnông|Nông|Pré|Bu-đâng|ĐiPri|Biat|Gar|Rơ-lam",
        "Thổ|Kẹo|Mọn|Cuối|Họ|Đan Lai|Ly Hà|Tày Pọng|Con Kha",
        "Xtiêng|X'Tiêng|Stiêng|Xa-điêng",
        "Khơ Mú|Khơ-mú|Khmu|Xá Cẩu|Mứn Xen|Pu Thênh|Tềnh|Tày Hay",
        "Bru Vân Kiều|Bru-Vân Kiều|Bru|Vân Kiều|Măng Coong|Trì|Khùa",
        "Cơ Tu|Cơ-tu|Ca-tu|Cao|Phương",
        "Giáy|Nhắng|Dẩng|Pầu Thìn|Cùi Chu",
        "Tà Ôi|Tà-ôi|Ta-ôi|Tôi-ôi|Pa-co|Pa-hi|Ba-hi",
        "Mạ|Châu Mạ|Mạ Ngăn|Mạ Xóp|Mạ Tô|Mạ Krung",
        "Gié Triêng|Gié-Triêng|Giẻ Triêng|Giẻ-Triêng|Đgiéh|Tareb|Triêng|Treng|Ta-riêng|Ve|Veh|\
         La-ve",
        "Co|Cor|Kor|Col|Cùa|Trầu",
        "Chơ Ro|Chơ-ro|Dơ-ro|Châu-ro",
        "Xinh Mun|Xinh-mun|Puộc",
        "Hà Nhì|U Ni|Xá U Ni",
        "Chu Ru|Chu-ru|Chru|Chơ-ru|Chu",
        "Lào|Lào Nọi",
        "La Chí|Cù Tê|La Quả",
        "Kháng|Xá Súa|Xá Dón|Xá Dẩng|Xá Hốc|Xá Ái|Quảng Lâm",
        "Phù Lá|Bồ Khô Pạ|Mú Dí Pạ|Xá Pó|Lao Va Xơ",
        "La Hủ|Khù Xung|Cò Xung|Khả Quy",
        "La Ha|Khlá Phlạo",
        "Pà Thẻn|Pà Hưng|Tống",
        "Lự|Lừ|Nhuồn|Duôn",
        "Ngái|Xín|Lê|Đản|Khách Gia",
        "Chứt|Sách|Mày|Rục|Mã-liêng|A-rem|Tu Vang|Pa-leng|Xơ-lang|Tơ-hung|Chà-củi|Tắc-củi|U-mo",
        "Lô Lô|Mun Di",
        "Mảng|Mảng Ư",
        "Cơ Lao|Cờ Lao",
        "Bố Y|Chủng Chá|Trọng Gia|Tu Dí|Tu Dìn",
        "Cống|Xắm Khống|Mấng Nhé|Xá Xeng",
        "Si La|Cù Dề Xừ|Khả Pẻ",
        "Pu Péo|Ka Pèo|Pen Ti Lô Lô",
        "Rơ Măm|Rơ-măm|Rơ Mâm",
        "Brâu|Brao",
        "Ơ Đu|Tày Hạt",
        "Người nước ngoài",
    ],
};

/// The code in [`ETHNICITIES`] of each group of the 1979 list, in that list's order.
const ETHNICITIES_OF_1979: [u8; 55] = [
    1, 2, 3, 6, 5, 4, 7, 8, 9, 10, 43, 11, 12, 16, 13, 15, 14, 17, 18, 20, 19, 22, 24, 21, 26, 25,
    29, 28, 23, 30, 27, 31, 37, 32, 33, 34, 35, 36, 40, 38, 39, 42, 45, 44, 46, 41, 47, 49, 48, 50,
    51, 53, 54, 52, 55,
];

/// The protocol defines 00. Codes 01 to 14 are from QCVN 109:2017/BTTTT annex G, which counts
/// Adventists under 08. The annex has no code for the last two entries.
pub const RELIGIONS: CodeList = CodeList {
    first: 0,
    names: &[
        "Không|Không có|Không theo tôn giáo|Không theo tôn giáo nào|Không tôn giáo|None",
        "Phật giáo|Phật|Đạo Phật",
        "Công giáo|Thiên chúa|Thiên Chúa giáo|Đạo Thiên Chúa",
        "Phật giáo Hòa Hảo|Hòa Hảo",
        "Hồi giáo|Đạo Hồi|Islam",
        "Cao Đài|Đạo Cao Đài",
        "Minh Sư đạo|Giáo hội Phật đường Nam Tông Minh Sư đạo|Phật đường Nam Tông Minh Sư đạo",
        "Minh Lý đạo|Hội thánh Minh Lý đạo - Tam Tông Miếu|Minh Lý đạo - Tam Tông Miếu",
        "Tin Lành|Đạo Tin Lành|Cơ đốc Phục lâm|Giáo hội Cơ đốc Phục lâm Việt Nam",
        "Tịnh độ Cư sĩ Phật hội Việt Nam|Tịnh độ Cư sỹ Phật hội Việt Nam|Tịnh độ Cư sĩ Phật hội|\
         Tịnh độ Cư sỹ Phật hội",
        "Đạo Tứ Ân Hiếu Nghĩa|Đạo Tứ ấn hiếu nghĩa|Tứ Ân Hiếu Nghĩa|Phật giáo Tứ Ân Hiếu Nghĩa",
        "Bửu Sơn Kỳ Hương|Bửu Sơn Kì Hương",
        "Baha'i|Đạo Ba Ha'i|Tôn giáo Baha'i|Đạo Bahá'í|Bahá'í|Bahai",
        "Bà La Môn|Chăm Bà la môn|Bà-la-môn giáo",
        "Mặc Môn|Mormon|Giáo hội Các Thánh hữu Ngày sau của Chúa Giêsu Kytô",
        "Tôn giáo khác|Khác",
        "Phật giáo Hiếu Nghĩa Tà Lơn|Hiếu Nghĩa Tà Lơn",
    ],
};

/// Converts a number of the 1979 list of ethnic groups to its code in [`ETHNICITIES`].
#[must_use]
pub fn ethnicity_of_1979(number: usize) -> Option<String> {
    let code = ETHNICITIES_OF_1979.get(number.checked_sub(1)?)?;
    Some(format!("{code:02}"))
}

impl CodeList {
    /// Codes and their names.
    pub fn entries(&self) -> impl Iterator<Item = (String, &'static str)> {
        self.spellings()
            .map(|(code, names)| (code, names.split('|').next().unwrap_or(names)))
    }

    fn spellings(&self) -> impl Iterator<Item = (String, &'static str)> {
        (self.first..)
            .zip(self.names)
            .map(|(code, names)| (format!("{code:02}"), *names))
    }

    /// Formats a code with its name, if it has one: `01 (Kinh)`.
    #[must_use]
    pub fn describe(&self, code: &str) -> String {
        let entry = self.entries().find(|(known, _)| known == code);
        entry.map_or_else(|| code.to_owned(), |(_, name)| format!("{code} ({name})"))
    }

    /// Returns the code for a number, a name, or a spelling that only one entry has.
    ///
    /// # Errors
    /// The name is not in the list.
    pub fn code(&self, text: &str) -> Result<String, FaultReason> {
        let text = text.trim();
        if is_digits(text) {
            return Ok(format!("{text:0>2}"));
        }
        if let Some((code, _)) = self.entries().find(|(_, name)| same_words(text, name)) {
            return Ok(code);
        }
        let mut found = self.spellings().filter(|(_, names)| is_one_of(text, names));
        match (found.next(), found.next()) {
            (Some((code, _)), None) => Ok(code),
            _ => Err(reasons::LISTED_NAME),
        }
    }
}
