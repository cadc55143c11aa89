//! Starts what token authentication and the console need.

use std::sync::Arc;

use banyan_console::session::Console;
use banyan_service::Service;
use banyan_service::pipeline::admission::Gate;
use tokio_util::task::TaskTracker;

use crate::config::NodeConfig;
use crate::edge::authority::Authorities;
use crate::edge::callers::Tokens;
use crate::edge::http::Adapters;

/// Builds the HTTP adapters, and refreshes the identity providers' keys until the gate stops.
pub(super) fn start(
    config: &NodeConfig,
    authorities: &Authorities,
    service: &Service,
    gate: &Arc<Gate>,
    tasks: &TaskTracker,
) -> Arc<Adapters> {
    let providers = authorities.providers.get().cloned().unwrap_or_default();
    for provider in providers.all() {
        let refreshing = service.run_job(provider.job());
        tasks.spawn(gate.stop.clone().run_until_cancelled_owned(refreshing));
    }
    Arc::new(Adapters {
        api: banyan_http::Api::new(service.clone(), Arc::clone(gate)),
        osia: banyan_osia::Osia::new(service.clone(), Arc::clone(gate)),
        issuer: banyan_oidc::issuer::Endpoints::new(service.clone(), Arc::clone(gate)),
        console: Console::new(
            service.clone(),
            Arc::clone(gate),
            &providers,
            config.console_idle_timeout,
        )
        .with_boundaries(
            config
                .console_boundaries
                .as_ref()
                .map(|(_, it)| Arc::clone(it)),
        ),
        tokens: Arc::new(Tokens {
            providers,
            service: service.clone(),
        }),
        bodies: service.bodies().clone(),
    })
}
