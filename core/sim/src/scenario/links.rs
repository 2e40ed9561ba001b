//! The table `[sites]`, and the fields of the actions that change links.

use super::action::Action;
use super::model::{Scenario, bounds};
use super::schema::{FieldError, FieldKind, FieldValue, ReadError, Row, shorten};
use super::validate::check_text;
use super::value::Value;
use crate::network::latency::Latency;
use crate::network::{Bandwidth, LinkLimits, Route};
use flotilla_types::{ConfigError, Duration, NodeId, SettingValue, check_range, units};

impl Scenario {
    pub(super) fn read_sites(&mut self, table: Row<'_>) -> Result<(), FieldError> {
        for name in table.fields.keys() {
            self.sites.insert(name.clone(), table.field(name, None)?);
        }
        Ok(())
    }

    pub(super) fn written_sites(&self) -> impl Iterator<Item = String> {
        self.sites.iter().filter_map(|(name, nodes)| {
            Some(format!(
                "{} = {}",
                Value::from(name.as_str()),
                nodes.write()?
            ))
        })
    }

    pub(super) fn check_sites(&self) -> Result<(), ConfigError> {
        let mut placed: Vec<NodeId> = Vec::new();
        for (name, nodes) in self.sites.iter() {
            check_text("the name of a site", name, 1, bounds::NAME)?;
            let field = format!("sites.{}", shorten(name));
            if nodes.is_empty() {
                return Err(ConfigError::new(
                    &field,
                    "empty",
                    "a list of servers, such as [1, 2]",
                ));
            }
            for node in nodes {
                if !(1..=self.nodes).contains(&node.0) || placed.contains(node) {
                    let accepted =
                        format!("a server, 1 to {}, that is in no other site", self.nodes);
                    return Err(ConfigError::new(&field, node.0, accepted));
                }
                placed.push(*node);
            }
        }
        Ok(())
    }
}

/// What `set_link` and `set_connection` have in common.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkChange {
    pub route: Route,
    pub limits: LinkLimits,
    pub is_one_way: bool,
}

impl Action {
    /// Returns the action that gives a route these limits in both directions.
    #[must_use]
    pub fn limit(route: Route, limits: LinkLimits) -> Action {
        let LinkLimits {
            latency,
            bandwidth,
            loss_ppm,
        } = limits;
        let one_way = false;
        match route {
            Route::Link(from, to) => Action::SetLink {
                from,
                to,
                latency,
                bandwidth,
                loss_ppm,
                one_way,
            },
            Route::Connection(from, to) => Action::SetConnection {
                from,
                to,
                latency,
                bandwidth,
                loss_ppm,
                one_way,
            },
        }
    }

    /// Returns the change that `set_link` or `set_connection` makes, or `None` for other actions.
    #[must_use]
    pub fn link_change(&self) -> Option<LinkChange> {
        let route = match self {
            Action::SetLink { from, to, .. } => Route::Link(*from, *to),
            Action::SetConnection { from, to, .. } => Route::Connection(from.clone(), to.clone()),
            _ => return None,
        };
        let (Action::SetLink {
            latency,
            bandwidth,
            loss_ppm,
            one_way,
            ..
        }
        | Action::SetConnection {
            latency,
            bandwidth,
            loss_ppm,
            one_way,
            ..
        }) = self
        else {
            return None;
        };

        let limits = LinkLimits {
            latency: latency.clone(),
            bandwidth: *bandwidth,
            loss_ppm: *loss_ppm,
        };
        Some(LinkChange {
            route,
            limits,
            is_one_way: *one_way,
        })
    }
}

impl LinkChange {
    pub(super) fn validate(
        &self,
        check_link: impl Fn(NodeId, NodeId) -> Result<(), ConfigError>,
    ) -> Result<(), ConfigError> {
        match &self.route {
            Route::Link(from, to) => check_link(*from, *to)?,
            Route::Connection(from, to) => {
                check_text("from", from, 1, bounds::NAME)?;
                check_text("to", to, 1, bounds::NAME)?;
                if from == to {
                    return Err(ConfigError::new("to", to, "another site than `from`"));
                }
            }
        }
        if let Some(latency) = &self.limits.latency {
            latency.check("latency", Duration::ZERO..=Latency::MAX)?;
        }
        if let Some(bandwidth) = self.limits.bandwidth {
            check_range("bandwidth", bandwidth, Bandwidth::MIN, Bandwidth::MAX)?;
        }
        check_range("loss_ppm", self.limits.loss_ppm.unwrap_or(0), 0, 1_000_000)
    }
}

fn invalid_value(field: &str, value: &Value, accepted: &str) -> ReadError {
    ReadError::Inside(format!(
        "`{field}` is {}, but must be {accepted}",
        shorten(&value.to_string())
    ))
}

impl FieldValue for Latency {
    const KIND: FieldKind = FieldKind::Text;

    fn read(value: &Value) -> Result<Latency, ReadError> {
        let read = <Latency as SettingValue>::read(value.as_str().unwrap_or_default());
        read.map_err(|accepted| invalid_value("latency", value, &accepted))
    }

    fn write(&self) -> Option<Value> {
        Some(Value::String(self.to_string()))
    }
}

impl FieldValue for Bandwidth {
    const KIND: FieldKind = FieldKind::Text;

    fn read(value: &Value) -> Result<Bandwidth, ReadError> {
        let accepted = "a number with kbit/s, Mbit/s or Gbit/s, such as \"8 Mbit/s\"";
        let read = value.as_str().and_then(units::rate).map(Bandwidth);
        read.ok_or_else(|| invalid_value("bandwidth", value, accepted))
    }

    fn write(&self) -> Option<Value> {
        Some(Value::String(self.to_string()))
    }
}
