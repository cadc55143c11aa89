//! The drill scenarios that damage a node's data directory, which must be on this machine.
//!
//! [`Strike`] is closed, so such a [`Plan`] holds the loss of that node, and its scenario names the
//! damage. In JSON, the strike names the damage too.

use schemars::JsonSchema;
use serde::ser::SerializeStruct as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::plan::{Plan, PlanError, Strike};
use super::scenario::Scenario;
use crate::cluster::LocalCluster;

/// What is done to the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Damage {
    /// One bit of the state is flipped; the node repairs itself.
    Rot,
    /// The node starts on an older copy of its data, stops, and gets its current data back.
    RollBack,
}

/// Why there is no plan to damage a node.
#[derive(Debug, thiserror::Error)]
pub enum DamageError {
    #[error(transparent)]
    Plan(#[from] PlanError),
    #[error(
        "this drill needs a scratch cluster: it damages the data directory of {node}, which is not in nodes/{node}/data under --dir"
    )]
    Elsewhere { node: String },
}

impl Damage {
    pub const ALL: &[Self] = &[Self::Rot, Self::RollBack];

    /// The name of the scenario in commands and reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Rot => "bit-rot",
            Self::RollBack => "rollback",
        }
    }

    /// What is rehearsed, in one line.
    pub fn rehearses(self) -> &'static str {
        match self {
            Self::Rot => "a flipped bit in a voter's state, which it repairs",
            Self::RollBack => "a voter that starts on an older copy of its data",
        }
    }

    /// What the drill would do to a node.
    pub fn describe(self, node: &str) -> String {
        match self {
            Self::Rot => format!(
                "flip one bit in the state of {node}, which then refills all of it from a voter"
            ),
            Self::RollBack => {
                format!("start {node} on an older copy of its data, then put its current data back")
            }
        }
    }

    /// Plans the damage to the named node, or to a voter that follows.
    ///
    /// # Errors
    /// As [`Plan::make`], or no second voter holds the data, or the data is on another machine.
    pub async fn plan(
        self,
        cluster: &mut LocalCluster,
        node: Option<&str>,
    ) -> Result<Plan, DamageError> {
        let follower = Plan::spare(cluster, None).await?;
        let node = node.map_or(follower, str::to_owned);
        let nodes = vec![node.clone()];
        let mut plan = Plan::make(cluster, &Scenario::NodeDown { nodes }).await?;
        if !cluster.has_data_of(&node) {
            return Err(DamageError::Elsewhere { node });
        }
        plan.scenario = self.name().into();
        Ok(plan)
    }
}

impl Plan {
    /// The damage and its node, if [`Damage::plan`] made this plan.
    pub fn damage(&self) -> Option<(Damage, &String)> {
        let damage = Damage::ALL.iter().find(|it| it.name() == self.scenario)?;
        Some((*damage, self.strike.away()?.first()?))
    }
}

#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(untagged, expecting = "the strike of the plan is not valid")]
pub(super) enum JsonStrike {
    Damage { does: Damage, to: String },
    Other(Strike),
}

pub(super) fn read_strike<'de, D: Deserializer<'de>>(from: D) -> Result<Strike, D::Error> {
    Ok(match JsonStrike::deserialize(from)? {
        JsonStrike::Damage { to, .. } => Strike::Kill(vec![to]),
        JsonStrike::Other(strike) => strike,
    })
}

impl Serialize for Plan {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let strike = match self.damage() {
            Some((does, node)) => JsonStrike::Damage {
                does,
                to: node.clone(),
            },
            None => JsonStrike::Other(self.strike.clone()),
        };
        let mut plan = serializer.serialize_struct("Plan", 7 + usize::from(self.site.is_some()))?;
        plan.serialize_field("scenario", &self.scenario)?;
        if self.site.is_some() {
            plan.serialize_field("site", &self.site)?;
        }
        plan.serialize_field("strike", &strike)?;
        plan.serialize_field("voters", &self.voters)?;
        plan.serialize_field("voters_left", &self.voters_left)?;
        plan.serialize_field("majority", &self.majority)?;
        plan.serialize_field("survival_goal", &self.survival_goal)?;
        plan.serialize_field("covered", &self.covered)?;
        plan.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plans_keep_their_json() {
        let rest =
            r#""voters":5,"voters_left":4,"majority":3,"survival_goal":"site","covered":true"#;
        for (start, damage) in [
            (
                r#""bit-rot","strike":{"does":"rot","to":"a"}"#,
                Some(Damage::Rot),
            ),
            (
                r#""rollback","strike":{"does":"roll_back","to":"a"}"#,
                Some(Damage::RollBack),
            ),
            (r#""disk-full","strike":{"does":"fill","to":"a"}"#, None),
            (
                r#""site-down","site":"s","strike":{"does":"kill","to":["a"]}"#,
                None,
            ),
        ] {
            let json = format!(r#"{{"scenario":{start},{rest}}}"#);
            let plan: Plan = serde_json::from_str(&json).unwrap();
            assert_eq!(plan.damage().map(|it| it.0), damage);
            assert_eq!(serde_json::to_string(&plan).unwrap(), json);
        }
    }
}
