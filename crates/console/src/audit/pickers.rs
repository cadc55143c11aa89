//! The filters that name a person, an account or an organisation.

use banyan_domain::fold;
use banyan_wire::v1::DirectoryKind;

use crate::admin::directory;
use crate::counter::OFFICES;
use crate::form::Field;
use crate::{Input, Page, ui};

const SUGGESTIONS_MAX: usize = 2_000;

/// An auditor may not search the registry by name.
pub(super) fn person(page: &Page) -> Field {
    match page.require(OFFICES) {
        Ok(()) => Field::person("pin", "field.pin"),
        Err(_) => Field::text("pin", "field.pin"),
    }
}

/// It also takes any other text, because a certificate needs no entry in the directory.
pub(super) async fn account(page: &Page, input: &Input) -> Field {
    let accounts = directory::all(page, DirectoryKind::Officer, |_, entry| {
        let label = entry.officer.as_ref().map(|it| {
            let role = page.label("role", &it.role).to_owned();
            ui::join(
                " · ",
                [role, page.unit_name(&it.area), it.organisation.clone()],
            )
        });
        (entry.id.clone(), label.unwrap_or_default())
    });
    let accounts = narrow(accounts.await.unwrap_or_default(), input.get("principal"));
    Field::suggested("principal", "audit.account", accounts)
}

pub(super) async fn organisation(page: &Page) -> Field {
    let all = directory::all(page, DirectoryKind::Organisation, |_, entry| {
        let title = entry
            .organisation
            .as_ref()
            .map_or("", |it| it.title.as_str());
        (entry.id.clone(), format!("{title} ({})", entry.id))
    });
    Field::select("organisation", "audit.body", all.await.unwrap_or_default())
}

/// Of more accounts than a page can offer, those that match the last search.
fn narrow(mut accounts: Vec<(String, String)>, typed: &str) -> Vec<(String, String)> {
    if accounts.len() > SUGGESTIONS_MAX {
        let wanted = fold(typed);
        accounts.retain(|(id, label)| fold(id).contains(&wanted) || fold(label).contains(&wanted));
        accounts.truncate(SUGGESTIONS_MAX);
    }
    accounts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_reaches_an_account_beyond_the_longest_list() {
        let mut all = vec![("an".to_owned(), "Hà Nội".to_owned()); SUGGESTIONS_MAX];
        assert_eq!(narrow(all.clone(), "nghe an"), all);
        all.push(("lan".to_owned(), "Nghệ An".to_owned()));
        assert_eq!(narrow(all.clone(), "").len(), SUGGESTIONS_MAX);
        assert_eq!(narrow(all.clone(), "nghe an"), all[SUGGESTIONS_MAX..]);
    }
}
