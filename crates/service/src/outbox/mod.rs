//! Commands that this node holds while it cannot reach a leader. See `docs/guides/outbox.md`.

mod copy;
pub(crate) mod doubts;
pub(crate) mod drain;
pub(crate) mod export;
pub(crate) mod hand_over;
pub(crate) mod import;
pub(crate) mod intake;
pub(crate) mod members;
pub(crate) mod queue;
pub(crate) mod read;
pub(crate) mod review;
mod sealing;
mod viewer;
pub(crate) mod vouch;

use banyan_consensus::DiskSpace;
use banyan_domain::outbox::{Tracking, receipt, sees};
use banyan_domain::{Actor, FeatureLevel, View};
use banyan_outbox::Refusal;
use banyan_topology::SiteRole;
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use crate::Service;
use crate::cluster::sites::role_of;
use crate::cluster::upgrade::check_enabled;
use crate::pipeline::trust::{site_speaks_for, speaks_for};

impl Service {
    /// Whether no leader has answered this node for longer than an election takes, directly or
    /// through another voter.
    #[must_use]
    pub fn is_cut_off(&self) -> bool {
        self.consensus.is_cut_off() && !self.is_relaying()
    }

    /// The counts of the items that an actor may see, or of all items.
    #[must_use]
    pub fn outbox_status(&self, actor: Option<&Actor>) -> v1::OutboxStatus {
        // After a logged failure, the actor sees no item.
        let units = actor.and_then(|_| self.units().ok());
        let visible =
            |area| actor.is_none_or(|actor| units.iter().any(|it| sees(it.list(), actor, area)));
        v1::OutboxStatus {
            cut_off: self.is_cut_off(),
            node: self.facts.name.clone(),
            ..self.outbox.status(visible)
        }
    }

    /// The counts that this node gives to voters. They are unknown if its outbox did not open.
    pub(crate) fn outbox_report(&self) -> Option<v1::OutboxStatus> {
        self.outbox.is_open().then(|| self.outbox_status(None))
    }

    /// Whether this node would queue an actor's commands.
    #[must_use]
    pub fn queues_for(&self, actor: &Actor) -> bool {
        require_officer(self, actor).is_ok()
    }

    /// Whether this node has an item or a receipt with a tracking number.
    ///
    /// # Errors
    /// A store cannot be read.
    pub fn knows_tracking(&self, tracking: Tracking) -> Result<bool, ErrorDetail> {
        Ok(state_of(self, tracking)?.is_some())
    }

    /// The nodes of an officer's province, if this is not one of them. Each has an outbox of its
    /// own, which this node cannot show.
    #[must_use]
    pub fn other_outboxes(&self, actor: &Actor) -> Vec<String> {
        let (Ok(units), Some(_)) = (self.units(), actor.role.area()) else {
            return Vec::new();
        };
        let members = self.consensus.status().members.into_values();
        let sites = members.filter_map(|it| self.site_of(&it.member));
        let provincial = sites.filter(|it| role_of(it) == Some(SiteRole::Province));
        let own = provincial.filter(|it| site_speaks_for(Some(it), units.list(), actor));
        let mut names = Vec::from_iter(own.map(|it| it.node));
        if names.contains(&self.facts.name) {
            names.clear();
        }
        names
    }
}

/// The state of the local item, or else of the receipt. Anybody with the number may learn it.
pub(crate) fn state_of(
    service: &Service,
    tracking: Tracking,
) -> Result<Option<v1::OutboxState>, ErrorDetail> {
    if let Some(item) = queue::get_blocking(service, tracking)? {
        let in_doubt = service.read_local(|view| viewer::may_be_undone(service, view, &item))?;
        return Ok(Some(if in_doubt {
            v1::OutboxState::Waiting
        } else {
            item.state()
        }));
    }
    let outcome = service.read_local(|view| {
        receipt(view, tracking)?
            .map(|it| it.outcome(view))
            .transpose()
    })?;
    Ok(outcome.map(|it| banyan_wire::outbox::state_of(&it).0))
}

fn require_enabled(service: &Service) -> Result<(), ErrorDetail> {
    if service.stores.state.applied().is_none() {
        let text = "this node has no copy of the registry yet; it must reach the leader first";
        return Err(ErrorDetail::new(Code::NotFormed, text));
    }
    check_enabled(
        service.read_local(View::features)?.level,
        FeatureLevel::RELEASE_0_3,
    )
}

/// Refuses an actor whose items this node could never deliver.
fn require_officer(service: &Service, actor: &Actor) -> Result<(), ErrorDetail> {
    require_enabled(service)?;
    actor.role.area().ok_or(Refusal::Role)?;
    let text = if service.test_copy {
        "a restored test copy does not deliver queued commands"
    } else if !speaks_for(service, service.units()?.list(), service.facts.id, actor) {
        "a provincial node queues only for the registrars of its own province"
    } else {
        return Ok(());
    };
    Err(ErrorDetail::new(Code::NotQueueable, text))
}

fn require_space(service: &Service) -> Result<(), ErrorDetail> {
    if service.consensus.disk_space() == DiskSpace::Full {
        return Err(ErrorDetail::new(
            Code::DiskLow,
            "this node has no disk space for its outbox",
        ));
    }
    Ok(())
}

/// Refuses a change that this node could not store or deliver.
fn require_writable(service: &Service) -> Result<(), ErrorDetail> {
    require_space(service)?;
    if !service
        .consensus
        .status()
        .members
        .contains_key(&service.facts.id)
    {
        return Err(ErrorDetail::new(
            Code::NotFormed,
            "this node is not a member of the cluster",
        ));
    }
    Ok(())
}
