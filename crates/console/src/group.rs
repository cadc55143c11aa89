//! The table of page groups.

use axum::Router;
use banyan_domain::Role;

use crate::Console;

/// In navigation order.
pub(crate) const GROUPS: &[&Group] = &[
    &SHELL,
    &crate::effects::GROUP,
    &crate::work::GROUP,
    &crate::counter::GROUP,
    &crate::applications::GROUP,
    &crate::outbox::GROUP,
    &crate::import::GROUP,
    &crate::attachments::GROUP,
    &crate::cards::GROUP,
    &crate::portal::GROUP,
    &crate::consent::GROUP,
    &crate::documents::GROUP,
    &crate::reports::GROUP,
    &crate::audit::GROUP,
    &crate::cluster::GROUP,
    &crate::map::GROUP,
    &crate::admin::GROUP,
];

const SHELL: Group = Group {
    routes: crate::router::shell,
    messages: concat!(
        include_str!("shell/messages.txt"),
        include_str!("shell/forms.txt"),
        include_str!("shell/record.txt"),
        include_str!("shell/errors.txt"),
        include_str!("shell/causes.txt"),
        include_str!("shell/faults.txt"),
        include_str!("shell/fault_fields.txt"),
        include_str!("shell/next_steps.txt"),
    ),
    style: include_str!("shell/style.css"),
    script: concat!(
        include_str!("shell/script.js"),
        include_str!("shell/pickers.js"),
        include_str!("shell/session.js"),
    ),
    ..Group::EMPTY
};

/// Related pages with their message catalogue and assets.
pub(crate) struct Group {
    pub(crate) routes: fn() -> Router<Console>,
    pub(crate) messages: &'static str,
    pub(crate) style: &'static str,
    pub(crate) script: &'static str,
    pub(crate) navigation: &'static [Link],
}

impl Group {
    pub(crate) const EMPTY: Self = Self {
        routes: Router::new,
        messages: "",
        style: "",
        script: "",
        navigation: &[],
    };
}

/// A navigation entry. `roles` only decides who sees it; the service authorises every call.
pub(crate) struct Link {
    pub(crate) label: &'static str,
    pub(crate) path: &'static str,
    pub(crate) roles: &'static [&'static str],
}

pub(crate) fn navigation(role: &Role) -> impl Iterator<Item = &'static Link> {
    let links = GROUPS.iter().flat_map(|group| group.navigation);
    links.filter(|link| link.roles.contains(&role.word()))
}
