//! Tells the console which fields of the residence forms the cluster accepts.

use banyan_domain::View as _;
use banyan_domain::engine::Feature;

use crate::Service;

impl Service {
    /// Whether the cluster's feature level includes a feature. Not part of the stable API.
    #[must_use]
    pub fn enables(&self, feature: Feature) -> bool {
        let features = self.read_local(|view| view.features());
        features.is_ok_and(|it| it.level >= feature.level())
    }
}
