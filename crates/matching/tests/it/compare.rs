//! Normalisation and levels of agreement.

use banyan_matching::Comparator::{Date, Name, Number, Text};
use banyan_matching::{Level, Term, person};

#[test]
fn values_get_the_expected_level_in_either_order() {
    for (comparator, left, right, level) in [
        (Name, "Đỗ Thị Hòa", " ÐỖ  thị Hoa\u{300}", "exact"),
        (Name, "H'Linh Niê", "H’Linh Niê", "exact"),
        (Name, "Đỗ Thị Hòa", "Do Thi Hoa", "unaccented"),
        (Name, "Đỗ Thị Hòa", "Hòa Thị Đỗ", "reordered"),
        (Name, "Lê Thị Thu Hà", "Lê T. Hà", "partial"),
        (Name, "Lê Thị Hà", "Lê Hà", "partial"),
        (Name, "Nguyễn An", "Nguyển An", "typo"),
        (Name, "Lê Hùng", "Lê Hungf", "typo"),
        (Name, "Phạm Văn Sơn", "Phamj V Spn", "several_typos"),
        (Name, "Lê Minh Anh", "Lê Linh Anh", "similar"),
        (Name, "Lê Huy", "Lê Hiy", "typo"),
        (Name, "Lê Lan", "Lê Loan", "similar"),
        (Name, "Lê Anh", "Lê Ánh", "similar"),
        (Name, "Lê Mai Anh", "Lê Lan Anh", "other_middle_name"),
        (Name, "Hoàng An", "Phạm An", "other_family_name"),
        (Name, "Hoàng An", "Huỳnh An", "typo"),
        (Name, "Chu Thị Mơ", "Châu Thị Mơ", "typo"),
        (Name, "Lê Bảo Châu", "Lê Bảo Chu", "similar"),
        (Name, "Đặng Thị Hường", "Ddawngj Thij Huwowngf", "typo"),
        (Name, "Đặng Thị Hường", "Dangdwj Thij Huongwf", "typo"),
        (Name, "Lưu Tấn Thừa", "Lwu Taans Thuawf", "typo"),
        (Name, "Lê Thị Trúc", "Lê Thị Chúc", "typo"),
        (Name, "Lê Văn Giỏi", "Lê Văn Dỏi", "typo"),
        (Name, "Lê Văn Lộc", "Lê Văn Nột", "typo"),
        (Name, "Lê Thị Mỹ", "Lê Thị Mĩ", "typo"),
        (Name, "Lê Thị Mai", "Lê Thị May", "similar"),
        (Name, "Lê Thị Dung", "Lê Thị Đung", "similar"),
        (Name, "Lê Thị Trâm", "Lê Thị Chàm", "different"),
        (Name, "Lê Hồng Nhung", "Lê Hồngnhung", "typo"),
        (Name, "Trịnh Văn Cẩn", "Cẩn", "partial"),
        (Name, "Trịnh Văn Cẩn", "Cần", "different"),
        (Name, "Lê Thị Hà", "Lê Thị Cúc", "different"),
        (Date, "1987-04-05", "1987-05-04", "reordered"),
        (Date, "1987-04-05", "1987", "partial"),
        (Date, "1987-04-05", "1987-01-01", "partial"),
        (Date, "1987", "1987", "partial"),
        (Date, "1987-04-05", "1978-04-05", "typo"),
        (Date, "1987-04-05", "1987-04-21", "similar"),
        (Date, "1950-01-01", "1980-01-01", "different"),
        (Date, "1950-01-01", "1951-01-01", "similar"),
        (Date, "1987-04-05", "1986", "similar"),
        (Date, "1989-04-05", "1991-04-05", "typo"),
        (Date, "1987-12-05", "1988-01-23", "typo"),
        (Date, "1987", "1957", "different"),
        (Text, "Số 12 Lê Lợi", "So 12 Le Loi, P1", "similar"),
    ] {
        let (a, b) = (Term::new(left), Term::new(right));
        for found in [comparator.compare(&a, &b), comparator.compare(&b, &a)] {
            assert_eq!(found.as_str(), level, "{left} / {right}");
        }
    }
}

/// Returns all strings of up to `length` characters from an alphabet.
fn all_terms(alphabet: &str, length: usize) -> Vec<Term> {
    let mut texts = vec![String::new()];
    for _ in 0..length {
        let longer = texts
            .iter()
            .flat_map(|text| alphabet.chars().map(move |sign| format!("{text}{sign}")));
        texts = longer.chain([String::new()]).collect();
    }
    texts.iter().map(|text| Term::new(text)).collect()
}

#[test]
fn a_typo_is_a_damerau_levenshtein_distance_of_one() {
    let terms = all_terms("123", 4);
    for a in &terms {
        for b in &terms {
            let expected = strsim::damerau_levenshtein(&a.plain, &b.plain) == 1;
            assert_eq!(Number.compare(a, b) == Level::Typo, expected);
        }
    }
}

#[test]
fn odd_values_compare_symmetrically_and_every_level_has_a_prior() {
    let terms = all_terms("aĐ1-\u{301}李", 3);
    for field in person::MODEL.fields {
        for (index, a) in terms.iter().enumerate() {
            for b in &terms[..=index] {
                let level = field.comparator.compare(a, b);
                assert_eq!(level, field.comparator.compare(b, a), "{}", field.name);
                assert!(field.priors.iter().any(|prior| prior.0 == level));
            }
        }
    }
}
