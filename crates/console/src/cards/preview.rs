//! The main fields of a card, from the approved data or, before approval, from the current record.

use banyan_domain::units::PlaceOf;
use banyan_domain::{BirthDate, PersonField, cards::is_small_child};
use banyan_wire::v1::{self, ImagePosition};
use maud::{Html, html};

use super::file::{File, expiry};
use super::images;
use crate::{Page, person, ui};

pub(super) fn render(page: &Page, File { card, holder }: &File) -> Html {
    let printed = card.printed.clone().unwrap_or_else(|| {
        let data = holder.data.clone().unwrap_or_default();
        v1::PrintedCard {
            name: data.name,
            birth_date: data.birth_date,
            sex: data.sex,
            native_place: page.place_of(
                holder,
                PlaceOf::Field(PersonField::NativePlace),
                data.native_place.as_ref(),
            ),
            birth_registration_place: page.place_of(
                holder,
                PlaceOf::Field(PersonField::BirthRegistrationPlace),
                data.birth_registration_place.as_ref(),
            ),
            residence: page.home(holder),
            ..Default::default()
        }
    });
    let issued = card.issued.unwrap_or_else(|| page.today());
    let date = |it: v1::Date| BirthDate::from_parts(it.year, it.month, it.day).ok();
    let dates = printed
        .birth_date
        .and_then(date)
        .zip(date(issued).and_then(BirthDate::day));
    let under_six = dates.is_some_and(|(born, day)| is_small_child(born, day));
    let has_portrait = card
        .capture
        .iter()
        .flat_map(|it| &it.images)
        .any(|it| it.position() == ImagePosition::Portrait);
    let (title, origin, place) = if (issued.year, issued.month) < (2024, 7) {
        (
            "CĂN CƯỚC CÔNG DÂN",
            "field.native_place",
            printed.native_place.clone(),
        )
    } else {
        (
            "CĂN CƯỚC",
            "field.birth_registration_place",
            printed.birth_registration_place.clone(),
        )
    };
    let fields = [
        ("key", "field.pin", card.pin.clone()),
        ("key", "field.name", ui::name(printed.name.as_ref())),
        (
            "third",
            "field.birth_date",
            ui::date(printed.birth_date.as_ref()),
        ),
        (
            "third",
            "field.sex",
            person::word(page, printed.sex().as_str_name()),
        ),
        ("third", "cards.expires", expiry(page, card)),
        ("line", origin, place),
        ("line", "field.permanent_residence", printed.residence),
    ];
    html! {
        .id-card {
            p { strong lang="vi" { (title) } span lang="en" { "Identity card" } }
            @if under_six {
                .no-image { (page.t("cards.under_six")) }
            } @else if has_portrait && images::are_visible(page, card) {
                (images::element(page, card, ImagePosition::Portrait))
            } @else {
                .no-image { (page.t(if has_portrait { "cards.portrait_closed" } else { "cards.no_portrait" })) }
            }
            dl {
                @for (class, label, value) in fields {
                    div class=(class) { dt { (page.t(label)) } dd { @if value.is_empty() { "–" } @else { (value) } } }
                }
            }
        }
    }
}
