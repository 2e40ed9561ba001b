//! Lets a comparison change what clients send: a steady workload instead of the scenario's
//! requests, a workload's parameters, and the kind of read.

use super::fields::{NONE, SCENARIO};
use super::plan::{Plan, is_of_client};
use flotilla_frame::explain::span;
use flotilla_frame::model::CompareField;
use flotilla_redis::is_config_set;
use flotilla_sim::{Action, Operation, ReadPath, Workload};
use flotilla_types::{ConfigError, Duration, SettingKind, units};
use serde_json::Value;

pub(super) const LOAD: &str = "load";
pub(super) const STEADY: &str = "steady";
pub(super) const READS: &str = "reads";
pub(super) const WORKLOAD: &str = "workload.";
/// One field that sets both `value_least` and `value_most`.
const VALUE_BYTES: &str = "value_bytes";
/// The minimum duration of a steady workload.
const STEADY_FOR: Duration = Duration::secs(5);

pub(super) fn workload(plan: &Plan) -> Option<&Workload> {
    plan.actions().find_map(|action| match action {
        Action::Workload(workload) => Some(workload),
        _ => None,
    })
}

/// Returns an endless workload for all clients: the plan's first one, or else that of a cache in
/// front of a database.
fn steady(plan: &Plan) -> Workload {
    // 40 requests a second, for 100 keys.
    let usual = || Workload {
        reads_percent: 80,
        read_through: true,
        ..Workload::new(40, 100)
    };
    Workload {
        client: None,
        duration: None,
        ..workload(plan).cloned().unwrap_or_else(usual)
    }
}

/// Returns the action's kind of read, or `None` if it doesn't read.
fn read_path(action: &mut Action) -> Option<&mut ReadPath> {
    match action {
        Action::Ask { operation, .. } if operation.writes() => None,
        Action::Workload(Workload {
            path,
            reads_percent: 1..,
            ..
        })
        | Action::Read { path, .. }
        | Action::RunApplication { path, .. }
        | Action::Ask {
            operation:
                Operation::Get { path, .. }
                | Operation::GetMany { path, .. }
                | Operation::List { path, .. }
                | Operation::Redis { path, .. },
            ..
        } => Some(path),
        _ => None,
    }
}

pub(super) fn read_paths(plan: &Plan) -> impl Iterator<Item = ReadPath> {
    plan.actions()
        .filter_map(|action| read_path(&mut action.clone()).copied())
}

fn reads_field(plan: &Plan) -> CompareField {
    let label = |path: &ReadPath| match path {
        ReadPath::Quorum => "majority reads",
        ReadPath::Lease => "lease reads",
        ReadPath::Stale => "stale reads",
        ReadPath::Log => "reads through the log",
    };

    let first = read_paths(plan).next().unwrap_or_default();
    let is_mixed = read_paths(plan).any(|path| path != first);
    let value = if is_mixed { SCENARIO } else { first.name() };
    let mixed = is_mixed.then_some((SCENARIO, "several kinds of reads"));

    let about = "The leader asks a majority, or answers alone while its lease lasts. A stale read is answered by the server that the client asks, which is mostly the leader.";
    CompareField::new(READS, "Kind of read", about, value).with_choices(
        mixed
            .into_iter()
            .chain(ReadPath::ALL.iter().map(|path| (path.name(), label(path)))),
    )
}

pub(super) fn fields(plan: &Plan) -> [CompareField; 9] {
    let workload = steady(plan);
    let field = |path, name, about, value: String| {
        CompareField::new(&format!("{WORKLOAD}{path}"), name, about, value)
    };
    let mut sizes = vec![workload.value_least, workload.value_most];
    sizes.dedup();
    let sizes = sizes
        .iter()
        .map(|size| units::typed(SettingKind::Bytes, &size.to_string()));

    let about = "In a steady workload, all clients send requests for the whole run.";
    [
        CompareField::new(
            LOAD,
            "Load",
            about,
            if plan.is_steady { STEADY } else { SCENARIO },
        )
        .with_choices([
            (SCENARIO, "the scenario's requests"),
            (STEADY, "a steady workload"),
        ]),
        reads_field(plan),
        field(
            "rate",
            "Requests per second",
            "Of each client, at most: it waits for answers, as its window says.",
            workload.rate.to_string(),
        ),
        field(
            "reads_percent",
            "Share of reads",
            "The other requests write.",
            format!("{}%", workload.reads_percent),
        ),
        field(
            "keys",
            "Number of keys",
            "How many keys the clients choose from.",
            workload.keys.to_string(),
        ),
        field(
            VALUE_BYTES,
            "Value size",
            "In bytes, or such as 4kb.",
            Vec::from_iter(sizes).join(" to "),
        ),
        field(
            "ttl",
            "Expiry (TTL)",
            "When written keys expire, such as 2s.",
            workload.ttl.map_or(NONE.into(), |ttl| ttl.to_string()),
        ),
        field(
            "distribution",
            "Popularity of keys",
            "How clients choose a key.",
            <&str>::from(workload.distribution).into(),
        )
        .with_choices([
            ("zipf", "few popular keys"),
            ("uniform", "equally popular keys"),
            ("scan", "keys in order"),
            ("shifting", "popular keys that change"),
        ]),
        field(
            "read_through",
            "Missing keys",
            "Whether a client sets a key that it did not find.",
            workload.read_through.to_string(),
        )
        .with_choices([
            ("true", "a write after each miss"),
            ("false", "no write after a miss"),
        ]),
    ]
}

pub(super) fn note(plan: &Plan) -> Option<String> {
    if !plan.is_steady {
        return None;
    }

    let workload = workload(plan)?;
    let misses = if workload.read_through {
        ", and sets the keys that it misses"
    } else {
        ""
    };
    Some(format!(
        "For {}, each client sends up to {} requests a second for {} keys, {}% of them reads{misses}. It sends fewer if answers are slow.",
        span(plan.length),
        workload.rate,
        workload.keys,
        workload.reads_percent
    ))
}

fn configures(request: &Operation) -> bool {
    match request {
        Operation::Redis { command, .. } => is_config_set(command),
        Operation::SetSetting { .. } | Operation::RaiseLevel {} => true,
        _ => false,
    }
}

/// Replaces the plan's requests with a steady workload. Requests that configure the cluster stay.
pub(super) fn replace(plan: &mut Plan, typed: &str) -> Result<(), ConfigError> {
    if typed != STEADY {
        return Err(ConfigError::unread(
            LOAD,
            typed,
            format!("{SCENARIO} or {STEADY}"),
        ));
    }

    let workload = steady(plan);
    for action in plan.actions_mut() {
        if let Action::Send { lines, .. } = action {
            lines.retain(|line| is_config_set(line));
        }
    }
    plan.retain(|action| match action {
        Action::Send { lines, .. } => !lines.is_empty(),
        Action::Ask { operation, .. } => configures(operation),
        _ => !is_of_client(action),
    });

    plan.is_steady = true;
    plan.length = STEADY_FOR;
    plan.add(Duration::ZERO, Action::Workload(workload), None);
    Ok(())
}

pub(super) fn set_reads(plan: &mut Plan, typed: &str) -> Result<(), ConfigError> {
    let names = Vec::from_iter(ReadPath::ALL.iter().map(|path| path.name())).join(", ");
    let wanted = ReadPath::ALL
        .iter()
        .find(|path| path.name().eq_ignore_ascii_case(typed));
    let wanted =
        wanted.ok_or_else(|| ConfigError::unread(READS, typed, format!("one of {names}")))?;
    for path in plan.actions_mut().filter_map(read_path) {
        *path = *wanted;
    }
    Ok(())
}

/// Changes a field of each workload. It goes through JSON to reuse the action's own parsing and
/// limits.
pub(super) fn set_in_workloads(
    plan: &mut Plan,
    name: &str,
    typed: &str,
) -> Result<(), ConfigError> {
    let path = format!("{WORKLOAD}{name}");
    let valid_paths = fields(plan).map(|field| field.path);
    if !valid_paths.contains(&path) {
        return Err(ConfigError::unknown(
            &path,
            &valid_paths.each_ref().map(String::as_str),
        ));
    }

    let (least, most) = typed.split_once(" to ").unwrap_or((typed, typed));
    let texts = match name {
        VALUE_BYTES => vec![("value_least", least.into()), ("value_most", most.into())],
        "ttl" if typed == NONE => Vec::new(),
        "ttl" => vec![(name, units::with_unit(typed, "ms"))],
        _ => vec![(name, typed.into())],
    };

    for action in plan
        .actions_mut()
        .filter(|action| matches!(action, Action::Workload(_)))
    {
        let Ok(Value::Object(mut row)) = serde_json::to_value(&*action) else {
            continue;
        };
        // A field that gets no new text (a TTL of "none") stays unset. Text that isn't JSON, such
        // as `2s`, becomes a string.
        row.remove(name);
        for (name, text) in &texts {
            row.insert(
                (*name).into(),
                text.parse().unwrap_or_else(|_| text.as_str().into()),
            );
        }
        *action = serde_json::from_value(row.into()).map_err(|error| {
            let message = error.to_string();
            ConfigError::unread(
                &path,
                typed,
                message.rsplit("must be ").next().unwrap_or_default(),
            )
        })?;
        // Only the workload's own limits matter here, so allow any client's number.
        let valid = action.validate(1, u32::MAX);
        valid.map_err(|error| ConfigError {
            field: path.clone(),
            ..error
        })?;
    }
    Ok(())
}
