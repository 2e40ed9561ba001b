//! The requests of clients, as a scenario writes them. A client sends a Redis command for each one
//! that has an equivalent: see [`Operation::sent`].

use super::action::{Action, ReadPath};
use super::as_command::redis_words;
use super::model::bounds;
use super::schema::{
    self, FieldError, FieldKind, FieldValue, ReadError, Row, Verb, Written, described, table,
};
use super::validate::check_text;
use super::value::Value;
use super::{AsCommand, CommandLine, TimeSpan};
use bytes::Bytes;
use flotilla_cache::{Condition, DATABASES, Expiry, KeyId, Query, RedisCommand, Seen, TimeToLive};
use flotilla_redis::{Command, Run, find, split_line};
use flotilla_replica::ClientId;
use flotilla_types::{CalendarTime, ConfigError, Duration, NodeId, check_range};
use serde::{Serialize, Serializer};
use strum::{IntoStaticStr, VariantNames};

described! {
    /// One request of a client.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, IntoStaticStr, VariantNames)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    #[cfg_attr(feature = "typescript", serde(tag = "do", rename_all = "snake_case"))]
    #[strum(serialize_all = "snake_case")]
    pub enum Operation {
        /// Sets a key, with SET.
        Put {
            key: String,
            value: String,
            /// When it expires; never if omitted.
            ttl: Option<TimeSpan> = None,
        },
        /// Removes a key, with DEL.
        Delete { key: String },
        /// Reads a key, with GET.
        Get {
            key: String,
            /// The server to ask; any if omitted.
            node: Option<NodeId> = None,
            path: ReadPath = ReadPath::default(),
        },
        /// Gives a key a new expiry, with EXPIRE or PERSIST.
        Touch {
            key: String,
            /// When it expires; never if omitted.
            ttl: Option<TimeSpan> = None,
        },
        /// Sets a key if its version matches.
        CompareAndSwap {
            key: String,
            /// The version that the key must have; it must be absent if omitted.
            expected: Option<u64> = None,
            value: String,
            /// When it expires; never if omitted.
            ttl: Option<TimeSpan> = None,
        },
        /// Increments an integer, with INCRBY. A missing key counts as 0.
        Increment {
            key: String,
            /// The increment, which may be negative; 1 if omitted.
            add: i64 = 1,
        },
        /// Appends to a value, with APPEND. A missing key counts as empty.
        Append { key: String, value: String },
        /// Reads several keys at the same moment, with MGET.
        GetMany {
            /// The keys.
            of: Vec<String>,
            /// The server to ask; any if omitted.
            node: Option<NodeId> = None,
            path: ReadPath = ReadPath::default(),
        },
        /// Lists one page of keys, in order.
        List {
            /// The key prefix to match.
            prefix: String = String::new(),
            /// Only keys after this one.
            after: Option<String> = None,
            /// The maximum number of keys; 100 if omitted.
            limit: u32 = PAGE,
            /// The server to ask; any if omitted.
            node: Option<NodeId> = None,
            path: ReadPath = ReadPath::default(),
        },
        /// Sends several requests that are applied together, all or none.
        Batch { operations: Vec<Operation> },
        /// Sets a key depending on whether it exists, with SET. In a batch, the other requests are
        /// applied either way.
        PutWhen {
            key: String,
            value: String,
            /// Whether the key must exist or must be absent; either if omitted.
            exists: Option<bool> = None,
            /// When it expires; unchanged if both this and `at_time` are omitted.
            ttl: Option<TimeSpan> = None,
            /// The wall-clock time at which it expires, from the start of the run.
            at_time: Option<TimeSpan> = None,
        },
        /// Aborts the enclosing batch unless a key has this version, as WATCH does.
        Expect {
            key: String,
            /// The key must be absent if omitted.
            version: Option<u64> = None,
        },
        /// Sets a key to expire at a wall-clock time, with EXPIREAT.
        ExpireAt {
            key: String,
            /// From the start of the run.
            time: TimeSpan,
        },
        /// Reads the wall-clock time at which a key expires, with PEXPIRETIME.
        GetExpiry { key: String },
        /// Reads the version, size and time to live of several keys.
        Describe {
            /// The keys.
            of: Vec<String>,
        },
        /// Counts the keys, with DBSIZE.
        Count {},
        /// Lists one page of keys, in insertion order.
        Scan {
            /// The position in insertion order after which the page starts.
            cursor: u64 = 0,
            /// The maximum number of keys; 100 if omitted.
            limit: u32 = PAGE,
        },
        /// Changes a cache setting for the whole cluster, as CONFIG SET does.
        SetSetting {
            /// As in `[cache]`, or `level` to raise the cluster's feature level.
            name: String,
            value: String,
        },
        /// Has no effect. To raise the feature level, use `set_setting`.
        RaiseLevel {},
        /// Sends a Redis command.
        Redis {
            /// The command in redis-cli syntax, such as `INCRBY visits 2`.
            command: CommandLine,
            /// From 0 to 15; 0 if omitted.
            database: u32 = 0,
            /// The server to ask, if the command only reads; any if omitted.
            node: Option<NodeId> = None,
            path: ReadPath = ReadPath::default(),
        },
        /// Reads the key state that `unchanged` checks, as WATCH does.
        Watch {
            /// The keys.
            of: Vec<String>,
            database: u32 = 0,
        },
        /// Aborts the enclosing batch if a key has changed since `watch` read it, as EXEC does.
        Unchanged {
            key: String,
            database: u32 = 0,
            /// The key was absent if omitted.
            version: Option<u64> = None,
            /// For an absent key, how many keys the cache had created by then.
            created: u64 = 0,
        },
        /// Any other request that a server has sent, such as the read for a connection's WATCH. It
        /// is only shown, so no file can name it.
        #[cfg_attr(feature = "typescript", serde(skip))]
        Other { description: String },
    }
}

/// Keys in a page of a listing.
const PAGE: u32 = 100;

impl FieldValue for Operation {
    const KIND: FieldKind = FieldKind::Operations;
    const LIST: FieldKind = FieldKind::Operations;

    fn read(value: &Value) -> Result<Operation, ReadError> {
        let fields = value.as_table().ok_or(ReadError::OtherKind)?;
        Ok(Operation::read_row(Row::acting(fields)?)?)
    }

    fn write(&self) -> Option<Value> {
        Some(Value::Table(table(self.written())))
    }
}

impl Serialize for Operation {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        schema::serialize(&self.written(), serializer)
    }
}

impl Operation {
    /// The names that a file can give in `do`: all but that of `Other`, the last variant.
    pub(super) const NAMES: &[&str] = Operation::VARIANTS.split_last().expect("it has variants").1;

    /// Lists the requests that a file can name, with their fields.
    #[must_use]
    pub fn file_verbs() -> Vec<Verb> {
        let mut verbs = Operation::verbs();
        verbs.truncate(Operation::NAMES.len());
        verbs
    }

    pub(super) fn read_row(row: Row<'_>) -> Result<Operation, FieldError> {
        if !Operation::NAMES.contains(&row.verb) {
            return Err(row.unknown_verb(Operation::NAMES));
        }
        Operation::read_fields(row)
    }

    fn written(&self) -> Written {
        let mut fields = vec![("do", <&str>::from(self).into())];
        self.write_fields(&mut fields);
        fields
    }

    /// Returns the action in which `client` sends this request.
    #[must_use]
    pub fn asked_by(self, client: ClientId) -> Action {
        let operation = self;
        Action::Ask { client, operation }
    }

    /// Creates a Redis command for database 0. A read may ask any server, by the default path.
    #[must_use]
    pub fn redis(command: impl Into<CommandLine>) -> Operation {
        Operation::Redis {
            command: command.into(),
            database: 0,
            node: None,
            path: ReadPath::default(),
        }
    }

    /// Returns the request as a client sends it: as a Redis command, if there is an equivalent one.
    /// A scenario keeps the request as it was written.
    #[must_use]
    pub fn sent(self) -> Operation {
        // A failed comparison aborts its batch, which `SET … NX` would not.
        let in_batch = |part| match part {
            Operation::CompareAndSwap { .. } => part,
            _ => part.sent(),
        };
        if let Operation::Batch { operations } = self {
            let operations = operations.into_iter().map(in_batch).collect();
            return Operation::Batch { operations };
        }

        let Some(words) = redis_words(&(&self).into()) else {
            return self;
        };
        let (node, path) = self.read().unwrap_or_default();
        Operation::Redis {
            command: CommandLine::of(words.into()),
            database: 0,
            node,
            path,
        }
    }

    /// Returns the server to ask (`None` for any) and the read path, if this is a read.
    #[must_use]
    pub fn read(&self) -> Option<(Option<NodeId>, ReadPath)> {
        match self {
            Operation::Get { node, path, .. }
            | Operation::GetMany { node, path, .. }
            | Operation::List { node, path, .. } => Some((*node, *path)),
            Operation::Redis {
                command,
                node,
                path,
                ..
            } => {
                let reads = matches!(command.row()?.run, Run::Read(_) | Run::Alone(_));
                reads.then_some((*node, *path))
            }
            Operation::GetExpiry { .. }
            | Operation::Describe { .. }
            | Operation::Count {}
            | Operation::Watch { .. }
            | Operation::Scan { .. } => Some((None, ReadPath::Quorum)),
            Operation::PutWhen { .. }
            | Operation::Unchanged { .. }
            | Operation::Expect { .. }
            | Operation::ExpireAt { .. }
            | Operation::SetSetting { .. }
            | Operation::RaiseLevel {}
            | Operation::Put { .. }
            | Operation::Delete { .. }
            | Operation::Touch { .. }
            | Operation::CompareAndSwap { .. }
            | Operation::Increment { .. }
            | Operation::Append { .. }
            | Operation::Batch { .. }
            | Operation::Other { .. } => None,
        }
    }

    /// Returns the entry in the command table, if this is a Redis command.
    #[must_use]
    pub fn redis_command(&self) -> Option<&'static Command> {
        match self {
            Operation::Redis { command, .. } => command.row(),
            _ => None,
        }
    }

    /// Tells whether the request may change the cache.
    #[must_use]
    pub fn writes(&self) -> bool {
        let Operation::Batch { operations } = self else {
            return self.read().is_none();
        };
        operations.iter().any(Operation::writes)
    }

    /// Checks only the limits of a scenario. The cache checks its own, because a scenario may show
    /// such a refusal. Versions and cursors borrow `bounds::MESSAGE`, 2^53, so that JavaScript can
    /// represent them.
    ///
    /// # Errors
    /// The first field that is wrong.
    pub fn validate(&self, nodes: u32) -> Result<(), ConfigError> {
        let target = self.read().and_then(|(node, _)| node);
        if let Some(node) = target.filter(|node| !(1..=nodes).contains(&node.0)) {
            let accepted = format!("a server, 1 to {nodes}");
            return Err(ConfigError::new("node", node.0, accepted));
        }

        let key = |key: &str| check_text("key", key, 1, bounds::NAME);
        match self {
            Operation::Put {
                key: name,
                value,
                ttl,
            } => {
                key(name)?;
                check_text("value", value, 0, bounds::VALUE)?;
                check_ttl(*ttl)
            }
            Operation::CompareAndSwap {
                key: name,
                expected,
                value,
                ttl,
            } => {
                key(name)?;
                check_text("value", value, 0, bounds::VALUE)?;
                if let Some(expected) = expected {
                    check_range("expected", *expected, 1, bounds::MESSAGE - 1)?;
                }
                check_ttl(*ttl)
            }
            Operation::Append { key: name, value } => {
                key(name)?;
                check_text("value", value, 0, bounds::VALUE)
            }
            Operation::Touch { key: name, ttl } => {
                key(name)?;
                check_ttl(*ttl)
            }
            Operation::Delete { key: name }
            | Operation::Get { key: name, .. }
            | Operation::Increment { key: name, .. } => key(name),
            Operation::GetMany { of, .. } | Operation::Describe { of } => check_keys(of),
            Operation::Watch { of, database } => {
                check_keys(of)?;
                check_database(*database)
            }
            Operation::Unchanged {
                key: name,
                database,
                version,
                created,
            } => {
                key(name)?;
                check_database(*database)?;
                check_range("version", version.unwrap_or(1), 1, bounds::MESSAGE - 1)?;
                check_range("created", *created, 0, bounds::MESSAGE - 1)
            }
            Operation::List {
                prefix,
                after,
                limit,
                ..
            } => {
                check_text("prefix", prefix, 0, bounds::NAME)?;
                check_text("after", after.as_deref().unwrap_or(""), 0, bounds::NAME)?;
                check_range("limit", *limit, 1, bounds::PAGE)
            }
            Operation::Batch { operations } => check_batch(operations, nodes),
            Operation::PutWhen {
                key: name,
                value,
                ttl,
                at_time,
                ..
            } => {
                key(name)?;
                check_text("value", value, 0, bounds::VALUE)?;
                if let (Some(_), Some(at)) = (ttl, at_time) {
                    return Err(ConfigError::new(
                        "at_time",
                        at,
                        "left out if `ttl` is given",
                    ));
                }
                check_ttl(*ttl)
            }
            Operation::Expect { key: name, version } => {
                key(name)?;
                check_range("version", version.unwrap_or(1), 1, bounds::MESSAGE - 1)
            }
            Operation::ExpireAt { key: name, .. } | Operation::GetExpiry { key: name } => key(name),
            Operation::Scan { cursor, limit } => {
                check_range("cursor", *cursor, 0, bounds::MESSAGE - 1)?;
                check_range("limit", *limit, 1, bounds::PAGE)
            }
            Operation::SetSetting { name, value } => {
                check_text("name", name, 1, bounds::NAME)?;
                check_text("value", value, 1, bounds::NAME)
            }
            Operation::Redis {
                command, database, ..
            } => {
                check_text("command", command, 1, bounds::LINE)?;
                check_database(*database)?;
                check_command(command)
                    .map_err(|accepted| ConfigError::new("command", command, accepted))
            }
            Operation::Count {} | Operation::RaiseLevel {} => Ok(()),
            Operation::Other { .. } => Err(ConfigError::new("do", "other", "a client's request")),
        }
    }
}

/// Checks that the paper's client can send a command. `Err` says what is accepted.
fn check_command(command: &CommandLine) -> Result<(), String> {
    if command.words().is_empty() {
        return Err("words, whose quotes are closed".into());
    }
    match find(command.words()) {
        Ok(row) if matches!(row.run, Run::Server(_) | Run::Sentinel) => {
            Err("a command about keys, because this request has no connection".into())
        }
        Ok(_) => Ok(()),
        Err(error) => Err(format!(
            "a command that Flotilla has ({})",
            error.0.trim_end()
        )),
    }
}

fn check_keys(of: &[String]) -> Result<(), ConfigError> {
    check_range("the number of keys", of.len(), 1, bounds::AT_ONCE)?;
    of.iter()
        .try_for_each(|name| check_text("of", name, 1, bounds::NAME))
}

fn check_database(database: u32) -> Result<(), ConfigError> {
    check_range("database", database, 0, u32::from(DATABASES) - 1)
}

fn check_ttl(ttl: Option<Duration>) -> Result<(), ConfigError> {
    ttl.map_or(Ok(()), |ttl| {
        check_range("ttl", ttl, Duration::micros(1), bounds::TTL)
    })
}

fn check_batch(operations: &[Operation], nodes: u32) -> Result<(), ConfigError> {
    let count = "the number of operations";
    check_range(count, operations.len(), 1, bounds::AT_ONCE)?;
    for operation in operations {
        operation.validate(nodes)?;
        let accepted = match (operation, operation.read()) {
            (Operation::Batch { .. }, _) => "requests other than a batch",
            (Operation::Watch { .. }, _) => {
                "requests other than `watch`, which comes before the batch"
            }
            (Operation::SetSetting { .. } | Operation::RaiseLevel {}, _) => "requests about keys",
            (_, Some(read)) if read != (None, ReadPath::default()) => {
                "reads without `node` and `path`, because the whole batch goes through the log"
            }
            _ => continue,
        };
        return Err(ConfigError::new("operations", operation, accepted));
    }
    Ok(())
}

impl From<&Operation> for flotilla_cache::Operation {
    fn from(operation: &Operation) -> flotilla_cache::Operation {
        let bytes = |text: &String| Bytes::copy_from_slice(text.as_bytes());
        let ttl_of = |ttl: &Option<Duration>| ttl.map(|ttl| TimeToLive(ttl.as_micros()));
        match operation {
            Operation::Put { key, value, ttl } => flotilla_cache::Operation::Put {
                key: bytes(key),
                value: bytes(value),
                ttl: ttl_of(ttl),
            },
            Operation::Delete { key } => flotilla_cache::Operation::Delete { key: bytes(key) },
            Operation::Touch { key, ttl } => flotilla_cache::Operation::Touch {
                key: bytes(key),
                ttl: ttl_of(ttl),
            },
            Operation::CompareAndSwap {
                key,
                expected,
                value,
                ttl,
            } => flotilla_cache::Operation::CompareAndSwap {
                key: bytes(key),
                expected: *expected,
                value: bytes(value),
                ttl: ttl_of(ttl),
            },
            Operation::Increment { key, add } => flotilla_cache::Operation::Increment {
                key: bytes(key),
                by: *add,
            },
            Operation::Get { key, .. } => {
                flotilla_cache::Operation::Read(Query::Get { key: bytes(key) })
            }
            Operation::Append { key, value } => flotilla_cache::Operation::Append {
                key: bytes(key),
                value: bytes(value),
            },
            Operation::GetMany { of, .. } => flotilla_cache::Operation::Read(Query::GetMany {
                keys: of.iter().map(bytes).collect(),
            }),
            Operation::List {
                prefix,
                after,
                limit,
                ..
            } => flotilla_cache::Operation::Read(Query::List {
                prefix: bytes(prefix),
                after: after.as_ref().map(bytes),
                limit: *limit,
            }),
            Operation::Batch { operations } => {
                flotilla_cache::Operation::Batch(operations.iter().map(Into::into).collect())
            }
            Operation::PutWhen {
                key,
                value,
                exists,
                ttl,
                at_time,
            } => flotilla_cache::Operation::PutWhen {
                key: bytes(key),
                value: bytes(value),
                when: match exists {
                    None => Condition::Always,
                    Some(true) => Condition::IfPresent,
                    Some(false) => Condition::IfAbsent,
                },
                expiry: match (ttl_of(ttl), at_time) {
                    (Some(ttl), _) => Expiry::After(ttl),
                    (None, Some(at)) => Expiry::At(CalendarTime(at.0)),
                    (None, None) => Expiry::Kept,
                },
            },
            Operation::Expect { key, version } => flotilla_cache::Operation::Expect {
                key: bytes(key),
                version: *version,
            },
            Operation::ExpireAt { key, time } => flotilla_cache::Operation::ExpireAt {
                key: bytes(key),
                at: CalendarTime(time.0),
            },
            Operation::GetExpiry { key } => {
                flotilla_cache::Operation::Read(Query::Expiry { key: bytes(key) })
            }
            Operation::Describe { of } => flotilla_cache::Operation::Read(Query::Describe {
                keys: of.iter().map(bytes).collect(),
            }),
            Operation::Count {} => flotilla_cache::Operation::Read(Query::Count),
            Operation::Scan { cursor, limit } => flotilla_cache::Operation::Read(Query::Scan {
                after: KeyId(*cursor),
                limit: *limit,
            }),
            Operation::SetSetting { name, value } => {
                flotilla_cache::Operation::of_stored_settings(vec![(name.clone(), value.clone())])
            }
            Operation::RaiseLevel {} => {
                flotilla_cache::Operation::RaiseLevel(flotilla_cache::FOUNDED)
            }
            Operation::Redis {
                command, database, ..
            } => {
                let mut sent = RedisCommand::new(Vec::new());
                sent.words = command.words().clone();
                sent.database = *database as u8;
                flotilla_cache::Operation::Redis(sent)
            }
            Operation::Watch { of, database } => flotilla_cache::Operation::Read(Query::Watch {
                database: *database as u8,
                keys: of.iter().map(bytes).collect(),
            }),
            Operation::Unchanged {
                key,
                database,
                version,
                created,
            } => flotilla_cache::Operation::Unchanged {
                database: *database as u8,
                key: bytes(key),
                seen: version.map_or(Seen::Absent(KeyId(*created)), Seen::Version),
            },
            // It is never sent. Its words are formatted like those of a command.
            Operation::Other { description } => {
                let words = split_line(description.as_bytes()).unwrap_or_default();
                flotilla_cache::Operation::Redis(RedisCommand::new(words))
            }
        }
    }
}

impl Operation {
    /// Returns the condition that a key is still as WATCH has seen it.
    #[must_use]
    pub fn unchanged(key: &str, database: u32, seen: Seen) -> Operation {
        let (version, created) = match seen {
            Seen::Version(version) => (Some(version), 0),
            Seen::Absent(youngest) => (None, youngest.0),
        };
        Operation::Unchanged {
            key: key.into(),
            database,
            version,
            created,
        }
    }
}

impl core::fmt::Display for Operation {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        AsCommand(&self.into()).fmt(f)?;
        let Some((node, path)) = self.read() else {
            return Ok(());
        };
        if let Some(node) = node {
            write!(f, " from {node}")?;
        }
        match path {
            ReadPath::Quorum => Ok(()),
            ReadPath::Lease => f.write_str(" by lease"),
            ReadPath::Stale => f.write_str(", maybe stale"),
            ReadPath::Log => f.write_str(" through the log"),
        }
    }
}
