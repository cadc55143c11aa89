//! `banyan_console` as released. Generated and frozen: do not edit.

use super::*;

calls! {
    console::Boundaries::load(&std::path::Path) -> Result<console::Boundaries,
    console::BoundariesError>; console::pages(service::Service,
    std::sync::Arc<service::pipeline::admission::Gate>) -> _;
    console::session::Console::new(service::Service,
    std::sync::Arc<service::pipeline::admission::Gate>, &oidc::Providers, std::time::Duration) ->
    console::session::Console; console::session::Console::respond(&console::session::Console,
    Option<std::sync::Arc<service::Authenticated>>, _) -> std::pin::Pin<Box<_>>;
    console::session::Console::with_boundaries(console::session::Console,
    Option<std::sync::Arc<console::Boundaries>>) -> console::session::Console;
}

closed_enums! {
    console::BoundariesError { Read { 0: std::io::Error }, Json { 0: _ }, Feature { 0: usize, 1:
    &str }, Empty, TooLarge }
}

implements! {
    [Clone + Debug + Eq + PartialEq + Send + Sync] console::Boundaries; [Debug + Display + Error +
    Send + Sync] console::BoundariesError; [Send + Sync] console::session::Console;
}

paths! {
    console { Boundaries, BoundariesError, isolate_workbooks, pages } console::session { Console }
}
