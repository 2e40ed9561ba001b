//! The actions as release 0.3.0 published them, kept for its callers. That type has no actions on
//! connections, so it carries one as a Redis command whose text is the action's TOML row.

use crate::scenario::TimeSpan;
use crate::scenario::schema::table;
use crate::scenario::value::{self, Value};
use crate::{
    Application, Keep, MessageId, Operation, ReadPath, ServiceMode, Verb, Workload,
    internal as open,
};
use flotilla_cache::PolicyKind;
use flotilla_replica::ClientId;
use flotilla_types::internal::Convert;
use flotilla_types::{ConfigError, Instant, NodeId, released};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use strum::{IntoStaticStr, VariantNames};

released! {
    /// An action by hand or by a scenario. In a file each is a row,
    /// `{ at = "2s", do = "crash", node = 1 }`.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, IntoStaticStr, VariantNames)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    #[cfg_attr(feature = "typescript", tsify(rename = "WorldAction"))]
    #[cfg_attr(feature = "typescript", serde(tag = "do", rename_all = "snake_case"))]
    #[strum(serialize_all = "snake_case")]
    pub enum Action from open::Action;
    to_released {
        action if action.connected_client().is_some() => {
            let (command, path) = (Value::Table(table(action.written())).to_string(), ReadPath::default());
            Operation::Redis { command, database: 0, node: None, path }.of(action.connected_client()?)
        },
    }
    to_open {
        Action::Ask { client, operation } => carried_by(&operation).unwrap_or_else(|| operation.asked_by(client)),
    }

    #[derive(Clone, Debug, PartialEq, Eq, Hash)]
    pub struct TimedAction from open::TimedAction;
}

/// Extracts the action on a connection that an operation carries, if any.
fn carried_by(operation: &Operation) -> Option<open::Action> {
    let Operation::Redis { command, .. } = operation else {
        return None;
    };
    let row = command.starts_with('{').then_some(command)?;
    let file = value::parse(&format!("row = {row}")).ok()?;
    let action = open::Action::read(file.get("row")?.as_table()?).ok()?;
    action.connected_client().and(Some(action))
}

fn verbs_named(names: &[&str]) -> Vec<Verb> {
    let all = open::Action::verbs().into_iter();
    all.filter(|verb| names.contains(&verb.name)).collect()
}

impl Action {
    #[must_use]
    pub fn verbs() -> Vec<Verb> {
        verbs_named(Action::VARIANTS)
    }

    /// Lists all actions that a file can name in `do`, with their fields.
    #[must_use]
    pub fn all_verbs() -> &'static [Verb] {
        open::Action::all_verbs()
    }

    /// Returns the value of `do`.
    #[must_use]
    pub fn verb(&self) -> &'static str {
        self.to_open().verb()
    }

    /// Returns a crash after which the disk's settings decide what survives.
    #[must_use]
    pub fn crash(node: NodeId) -> Action {
        let keep = Keep::Drawn;
        Action::Crash { node, keep }
    }

    /// Returns how many operations it gives to a client.
    #[must_use]
    pub fn operations(&self) -> u64 {
        self.to_open().operations()
    }

    /// # Errors
    /// The first field that is wrong.
    pub fn validate(&self, nodes: u32, clients: u32) -> Result<(), ConfigError> {
        self.to_open().validate(nodes, clients)
    }

    pub(super) fn to_open(&self) -> open::Action {
        self.clone().into()
    }
}

impl Serialize for Action {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.to_open().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Action {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Action, D::Error> {
        let action = open::Action::deserialize(deserializer)?;
        let later = format!("`{}` is newer than release 0.3.0", action.verb());
        action.convert().ok_or_else(|| de::Error::custom(later))
    }
}

impl TimedAction {
    /// # Errors
    /// The first field that is wrong.
    pub fn validate(&self, nodes: u32, clients: u32) -> Result<(), ConfigError> {
        open::TimedAction::from(self.clone()).validate(nodes, clients)
    }
}

impl Operation {
    /// Returns the action in which this client sends it.
    #[must_use]
    pub fn of(self, client: ClientId) -> Action {
        let operation = self;
        Action::Ask { client, operation }
    }
}

/// Declares [`ConnectionAction`] and its conversions.
macro_rules! connection_actions {
    ($($case:ident { $($field:ident: $type:ty),+; $($optional:ident: $optional_type:ty),+ })+) => {
        /// What a client does on its connections. `docs/reference/actions.md` describes the fields.
        #[derive(Clone, Debug, PartialEq, Eq, Hash, IntoStaticStr, VariantNames)]
        #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
        #[cfg_attr(feature = "typescript", serde(tag = "do", rename_all = "snake_case"))]
        #[strum(serialize_all = "snake_case")]
        #[non_exhaustive]
        pub enum ConnectionAction {$(
            $case { $($field: $type,)+ $(#[cfg_attr(feature = "typescript", tsify(optional))] $optional: $optional_type,)+ },
        )+}

        impl From<ConnectionAction> for Action {
            fn from(action: ConnectionAction) -> Action {
                let open = match action {$(
                    ConnectionAction::$case { $($field,)+ $($optional),+ } => open::Action::$case { $($field,)+ $($optional),+ },
                )+};
                open.convert().expect("it has a released form")
            }
        }

        impl ConnectionAction {
            /// Converts an action on a connection. Returns `None` for any other.
            #[must_use]
            pub fn of(action: &Action) -> Option<ConnectionAction> {
                match action.to_open() {
                    $(open::Action::$case { $($field,)+ $($optional),+ } => Some(ConnectionAction::$case { $($field,)+ $($optional),+ }),)+
                    _ => None,
                }
            }

            #[must_use]
            pub fn client(&self) -> ClientId {
                match self { $(ConnectionAction::$case { client, .. } => *client,)+ }
            }

            #[must_use]
            pub fn verbs() -> Vec<Verb> {
                verbs_named(ConnectionAction::VARIANTS)
            }
        }
    };
}

connection_actions! {
    Send { client: ClientId, lines: Vec<String>; connection: u32, node: Option<NodeId> }
    Close { client: ClientId; connection: u32, only_sending: bool }
    RunApplication {
        client: ClientId, application: Application, duration: TimeSpan;
        connections: u32, node: Option<NodeId>, path: ReadPath, timeout: TimeSpan, pause: TimeSpan, burst: Option<TimeSpan>
    }
}
