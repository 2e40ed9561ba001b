//! Recognizes a `redis.conf` that was given as a file of settings, and says what it means here.

use super::{Given, names, redis_names};
use flotilla_cache::setting_aliases;
use std::collections::BTreeMap;

/// Lists the settings that carry over, by their names in Redis and here, with the `max*` limits
/// first. `bind` and `port` together become `listen`.
fn equivalents() -> Vec<(&'static str, &'static str)> {
    let of_server = [
        "maxmemory-clients",
        "maxclients",
        "timeout",
        "tcp-keepalive",
    ];
    let same = setting_aliases().into_keys().chain(of_server);
    let mut all = Vec::from_iter(same.map(|name| (name, name)));
    all.push(("proto-max-bulk-len", "cache.value_bytes"));
    all.sort_by_key(|(name, _)| !name.starts_with("max"));
    all
}

/// The first argument of each directive. As in Redis, a later line replaces an earlier one.
type Directives<'t> = BTreeMap<String, &'t str>;

/// Explains how to convert a `redis.conf`, or returns `None` if `text` is none. It quotes only
/// values that are valid here, so it never shows a password.
pub(super) fn explain(text: &str) -> Option<String> {
    let mut directives = directives(text)?;
    let mut carried = Vec::new();
    let port = directives.get("port").copied();
    // In Redis, port 0 turns the plain TCP port off.
    if port != Some("0") && (port.is_some() || directives.contains_key("bind")) {
        let host = directives.get("bind").copied().unwrap_or("127.0.0.1");
        let listen = address(host, port.unwrap_or("6379"));
        if is_valid("listen", &listen) {
            directives.retain(|name, _| name != "bind" && name != "port");
            carried.push(format!("listen = \"{listen}\""));
        }
    }

    for (of_redis, own) in equivalents() {
        match directives.get(of_redis) {
            Some(value) if is_valid(own, value) => {
                carried.push(format!("{own} = \"{value}\""));
                directives.remove(of_redis);
            }
            None if own == "maxmemory" => carried.push(format!(
                "{own} = \"0\" # no limit: the default of Redis, but not of Flotilla"
            )),
            _ => {}
        }
    }

    let mut text = format!(
        "this is a Redis configuration file, but Flotilla's settings are TOML. These carry over:\n\n    {}\n\n",
        carried.join("\n    ")
    );
    if !directives.is_empty() {
        text += &format!("These don't:\n\n{}\n", others(&directives));
    }
    Some(text + "`flotilla settings` lists all settings")
}

fn directives(text: &str) -> Option<Directives<'_>> {
    let mut all = Directives::new();
    for line in text.lines().filter(|line| !line.trim().starts_with('#')) {
        let mut words = line.split_whitespace();
        let Some(name) = words.next() else { continue };
        let value = words.next().unwrap_or_default();
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if !name.chars().all(is_plain) || value.starts_with('=') {
            return None;
        }
        all.insert(name.to_ascii_lowercase(), value.trim_matches(['"', '\'']));
    }
    let is_known = |name: &String| {
        redis_names::instead(name).is_some() || equivalents().iter().any(|(known, _)| known == name)
    };
    all.keys().any(is_known).then_some(all)
}

/// Joins `bind` and `port`. In Redis, `-` marks an address that may be missing, and `*` stands for
/// all.
fn address(host: &str, port: &str) -> String {
    match host.trim_start_matches('-') {
        "*" => format!("0.0.0.0:{port}"),
        "::*" => format!("[::]:{port}"),
        host if host.contains(':') => format!("[{host}]:{port}"),
        host => format!("{host}:{port}"),
    }
}

/// Tells whether a setting is accepted when it is added to a minimal configuration.
fn is_valid(name: &str, value: &str) -> bool {
    let mut given = Given::default();
    for (name, value) in [
        ("cluster", "0000000000000001"),
        ("node", "1"),
        ("dir", "."),
        ("listen", ":1"),
        ("servers", ":2"),
        ("open_to_anyone", "true"),
        (name, value),
    ] {
        given.set(name, value);
    }
    given.check().is_ok()
}

/// Lists the directives that don't carry over, in one line for each piece of advice.
fn others(directives: &Directives<'_>) -> String {
    let mut groups = BTreeMap::<&str, Vec<&str>>::new();
    let own = names();
    for name in directives.keys() {
        let advice = match &**name {
            "dir" => "set `dir` to an empty directory, and load the data with `flotilla import`",
            "include" => "pass that file to `flotilla check --config` too",
            _ if own.contains(name) => "Flotilla has it, but does not accept this value",
            _ => redis_names::instead(name).unwrap_or("there is no such setting"),
        };
        groups.entry(advice).or_default().push(name);
    }
    let line = |(advice, names): (&str, Vec<&str>)| format!("    {}: {advice}\n", names.join(", "));
    groups.into_iter().map(line).collect()
}
