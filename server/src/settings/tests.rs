use super::{Given, ServerSettings, SettingsError};
use flotilla_replica::{Config, Consistency};
use flotilla_types::{ClusterId, Duration, NodeId, Rng};

const FILE: &str = "
        cluster = \"00000000000000ff\"
        node = 2
        dir = \"data/n2\"
        listen = \"127.0.0.1:7002\"
        servers = [\"127.0.0.1:7101\", \"127.0.0.1:7102\"]
        [raft]
        heartbeat_interval = \"20ms\"
        pre_vote = false
        [cache]
        sessions = 100
    ";

fn parsed(text: &str, flags: &[(&str, &str)]) -> Result<ServerSettings, SettingsError> {
    let mut given = Given::default();
    given.parse("n2.toml", text)?;
    for (name, value) in flags {
        given.set(name, *value);
    }
    given.check()
}

#[test]
fn flags_replace_the_settings_of_the_file() {
    let flags = [
        ("listen", "[::1]:9"),
        ("raft.pre_vote", "true"),
        ("reads", "lease"),
    ];
    let settings = parsed(FILE, &flags).expect("all are possible");

    assert_eq!(settings.cluster, ClusterId(255));
    assert_eq!(settings.node, NodeId(2));
    assert_eq!(settings.listen.to_string(), "[::1]:9");
    assert_eq!(settings.reads, Consistency::Lease);
    assert_eq!(settings.core.raft.heartbeat_interval, Duration::millis(20));
    assert!(settings.core.raft.pre_vote);
    assert_eq!(settings.core.cache.sessions, 100);
    assert_eq!(
        settings.core.cache.value_bytes,
        1 << 20,
        "the server's default"
    );
}

#[test]
fn a_written_file_reads_back() {
    let mut settings = parsed(FILE, &[]).expect("all are possible");
    settings.core = Config::for_servers();
    settings.chosen_in_cache.clear();
    assert_eq!(parsed(&settings.to_toml(), &[]), Ok(settings));
}

#[test]
fn an_error_names_the_setting_its_source_and_what_is_right() {
    let refused = |name: &str, value: &str| {
        let refused = parsed(FILE, &[(name, value)]);
        refused.expect_err("a wrong setting").to_string()
    };
    let cases = [
        (
            "listen",
            "0.0.0.0:7001",
            "listen is \"0.0.0.0:7001\", but must be a loopback address, like 127.0.0.1:7001",
        ),
        (
            "servers",
            "127.0.0.1:1,10.0.0.1:1",
            "n2's address in `servers` is \"10.0.0.1:1\", but must be a loopback address",
        ),
        ("servers", "localhost:1, :1", "127.0.0.1:1 is listed twice"),
        ("servers", "a:1,b", "a host and a port"),
        (
            "node",
            "3",
            "node is \"3\", but must be between 1 and 2, because `servers` lists 2",
        ),
        (
            "cluster",
            "x",
            "cluster is \"x\", but must be 16 hexadecimal digits",
        ),
        (
            "reads",
            "fast",
            "reads is \"fast\", but must be quorum, lease or stale",
        ),
        (
            "request_timeout",
            "5",
            "request_timeout is \"5\", but must be a number and its unit",
        ),
        (
            "raft.heartbeat_intervall",
            "5ms",
            "raft.heartbeat_intervall is not a setting. Did you mean `heartbeat_interval`?",
        ),
        (
            "raft.heartbeat_interval",
            "0ms",
            "raft.heartbeat_interval is 0ms, but must be between 1ms and 30s",
        ),
        (
            "lisen",
            "x",
            "lisen is not a setting. Did you mean `listen`?",
        ),
        (
            "raft.listen",
            ":1",
            "`listen` belongs above the first table",
        ),
        ("raft.tls.dir", "a", "`tls.dir` belongs above"),
        ("pre_vote", "true", "belongs in `[raft]`"),
        ("tls", "true", "such as `tls.dir`"),
        ("maxmemory", "1xb", "cache.maxmemory"),
        ("maxmemory", "lots", "or a size with kb"),
        ("alerts.disk_percent", "0.9", "number between 1 and 100"),
        ("cache.subscriptions", "-1", "a whole number between"),
        ("model.url", "ftp://host", "an http URL"),
        ("maxmemory-clients", "5", "at least 1mb"),
    ];

    for (name, value, expected) in cases {
        let error = refused(name, value);
        assert!(error.starts_with("the command line: "), "{error}");
        assert!(error.contains(expected), "{error}\n{expected}");
    }
}

#[test]
fn an_error_in_a_file_names_the_file() {
    let error = |text: &str| parsed(text, &[]).expect_err("wrong").to_string();
    let file = FILE.replace("node = 2", "node = 0");
    assert!(error(&file).starts_with("n2.toml: node is \"0\""));
    assert!(error("node = ").contains("line 1"));
    let missing = FILE.replace("cluster = \"00000000000000ff\"", "");
    assert!(error(&missing).contains("`cluster` is missing: 16 hexadecimal digits"));
    assert!(error("node = 2024-01-01").contains("node is 2024-01-01"));
}

#[test]
fn settings_are_read_as_people_type_them() {
    let typed = [
        ("maxmemory", "1 GiB"),
        ("cache.value_bytes", "2MB"),
        ("cache.capacity_bytes", "2gb"),
        ("cache.session_timeout", "5m"),
        ("cache.ttl_max", "30d"),
        ("request_timeout", "1h"),
        ("listen", ":7001"),
        ("http", "localhost:9121"),
        ("dir", "~/data"),
    ];
    let ServerSettings {
        core,
        request_timeout,
        listen,
        http,
        dir,
        ..
    } = parsed(FILE, &typed).expect("all are possible");

    assert_eq!(
        (
            core.cache.maxmemory,
            core.cache.value_bytes,
            core.cache.capacity_bytes
        ),
        (1 << 30, 2 << 20, 2 << 30)
    );
    assert_eq!(
        [
            core.cache.session_timeout,
            core.cache.ttl_max,
            request_timeout
        ],
        [300, 30 * 86_400, 3_600].map(Duration::secs)
    );
    assert_eq!(
        format!("{listen} {http:?}"),
        "127.0.0.1:7001 Some(127.0.0.1:9121)"
    );
    assert_eq!(
        Some(dir),
        std::env::home_dir().map(|home| home.join("data"))
    );

    for (given, policy) in [
        ("LRU", "lru"),
        ("allkeys-lfu", "s3-fifo"),
        ("Volatile-LRU", "volatile-ttl"),
        ("noeviction", "noeviction"),
    ] {
        assert_eq!(
            parsed(FILE, &[("maxmemory-policy", given)]).map(|settings| settings
                .core
                .cache
                .policy
                .name()),
            Ok(policy)
        );
    }
}

#[test]
fn a_file_turns_on_keyspace_notifications_by_the_name_in_redis() -> Result<(), SettingsError> {
    let settings = parsed(&format!("notify-keyspace-events = 'Exe'{FILE}"), &[])?;
    let cache = settings.cache.of_new_cluster(&settings.core.cache);
    assert_eq!(cache.added.notify_keyspace_events.to_string(), "xeE");
    Ok(())
}

#[test]
fn beyond_loopback_a_server_needs_tls_and_a_password_or_the_flag() {
    let anywhere = ("listen", "0.0.0.0:1");
    let tls = ("tls.dir", "certs");
    let password = ("password_read", "secret");
    let named = ("servers", "a.example:1,b.example:1");
    for (flags, is_accepted) in [
        (&[anywhere, tls][..], false),
        (&[anywhere, password], false),
        (&[anywhere, tls, password, ("tls.clients", "false")], false),
        (&[named, password], false),
        (&[("http", "0.0.0.0:1")], false),
        (&[("sentinel.listen", "0.0.0.0:1"), password], false),
        (&[("sentinel.listen", "0.0.0.0:1"), tls, password], true),
        (&[("peer_listen", "[::]:1")], false),
        (&[anywhere, tls, password], true),
        (&[named, tls], true),
        (&[anywhere, named, ("open_to_anyone", "true")], true),
    ] {
        let settings = parsed(FILE, flags);
        assert_eq!(settings.is_ok(), is_accepted, "{flags:?}");
        assert!(!format!("{settings:?}").contains("secret\""));
    }

    let error = parsed("\npassword = secret", &[])
        .expect_err("no quotes")
        .to_string();
    assert!(
        error.contains("line 2") && !error.contains("secret"),
        "{error}"
    );
}

#[test]
fn a_relative_folder_is_found_beside_its_file() -> std::io::Result<()> {
    let place = tempfile::tempdir()?;
    let folder = place.path().join("data");
    std::fs::create_dir_all(folder.join("n2"))?;
    let dir = |text: &str| {
        std::fs::write(folder.join("n2.toml"), text).expect("it can be written");
        let mut given = Given::default();
        given
            .read(&folder.join("n2.toml"))
            .and_then(|()| given.check())
            .expect("it is valid")
            .dir
    };

    assert_eq!(dir(FILE), std::path::Path::new("data/n2"));
    std::fs::write(folder.join("n2/wal-00000001.log"), "")?;
    for text in [
        FILE.into(),
        FILE.replace("data/n2", "n2"),
        format!("\u{feff}{}", FILE.replace('\n', "\r\n")),
    ] {
        assert_eq!(dir(&text), folder.join("n2"));
    }
    assert_eq!(
        dir(&FILE.replace("data/n2", "other/n2")),
        std::path::Path::new("other/n2")
    );
    Ok(())
}

fn refusal(text: &str) -> String {
    parsed(text, &[]).expect_err("it is no TOML").to_string()
}

#[test]
fn a_file_of_redis_is_translated_without_its_password() {
    let error = refusal(
        "# a = b\r\nbind * -::*\nport 6380\nmaxmemory 1gb\nMAXMEMORY \"300mb\"\nmaxmemory-clients 5%\n\
         requirepass se=cret\nsave 60 1\nappendonly yes\nhz 10\nproto-max-bulk-len 2mb\n",
    );
    let parts = Vec::from_iter(error.split("\n\n"));
    assert!(parts[0].contains("a Redis configuration file") && !error.contains("cret"));

    let file = format!(
        "cluster = '00000000000000ff'\nnode = 1\ndir = 'n1'\nservers = ':1'\n{}",
        parts[1]
    );
    let settings = parsed(&file, &[("open_to_anyone", "true")]).expect("they carry over");
    let cache = &settings.core.cache;
    assert_eq!(settings.listen.to_string(), "0.0.0.0:6380");
    assert_eq!((cache.maxmemory, cache.value_bytes), (300 << 20, 2 << 20));
    assert!(refusal("port 6380\nsave 60 1").contains("maxmemory = \"0\" # no limit"));

    for other in [
        "maxmemory-clients: Flotilla has it, but",
        "requirepass: use `password`",
        "appendonly, save: leave it out",
        "hz: there is no",
    ] {
        assert!(parts[3].contains(other), "no {other} in {error}");
    }

    // In a file of Flotilla, it is one wrong line.
    assert!(refusal("node = 1\nmaxmemory 300mb").contains("line 2"));
}

#[test]
fn a_pasted_file_gets_the_cause_of_its_error() {
    for (text, cause) in [
        (
            FILE.replace("node =", "node\u{a0}="),
            "line 3: the line has a no-break space",
        ),
        (
            format!("```toml\n{FILE}\n```"),
            "line 1: the text is within a Markdown fence",
        ),
        (
            FILE.replace("data/n2", "C:\\Users\\n2"),
            "line 4: a backslash",
        ),
    ] {
        assert!(refusal(&text).contains(cause), "{}", refusal(&text));
    }
}

const REQUIRED: &str =
    "cluster = '00000000000000ff'\nnode = 2\ndir = 'n2'\nlisten = ':1'\nservers = [':2', ':3']\n";

fn warnings(more: &str, flags: &[(&str, &str)]) -> String {
    let settings = parsed(&format!("{REQUIRED}{more}"), flags);
    settings
        .expect("a release started with it")
        .warnings
        .join("\n")
}

#[test]
fn what_has_no_effect_is_named() {
    for (more, warning) in [
        (
            "maxmemory-policy = 'lru'\n[cache]\npolicy = 'noeviction'",
            "`cache.policy` is overridden by `maxmemory-policy`",
        ),
        (
            "'raft.pre_vote' = true\nraft.pre_vote = false",
            "`raft.pre_vote` is given twice",
        ),
        ("[rafft]", "`rafft` is not a table"),
        ("password = ['secret', 'new']", "`password` takes one value"),
        ("password = '${secret}'", "`password` looks like a variable"),
        (
            "password_read = 'src/secret'",
            "`password_read` looks like a path",
        ),
        ("maxmemory = 0.5", "`maxmemory` is less than a byte"),
        ("password = 1.50", "`password` is a number"),
        (
            "password = 'secret'\npassword_read = 'secret'",
            "`password_read` has no effect",
        ),
        (r#"tls.dir = "C:\tls""#, "`tls.dir` has a control character"),
        ("tls.clients = true", "`tls.clients` has no effect"),
        (
            "reads = 'lease'\nraft.check_quorum = false",
            "`reads` has no effect",
        ),
        (
            "model.url = 'http://127.0.0.1:4/'",
            "`model.url` has no effect",
        ),
        ("model.failures = 7", "`model.failures` has no effect"),
        ("level = 9", "`level` is 9, and is taken as 10"),
    ] {
        let said = warnings(more, &[]);
        assert!(
            said.starts_with(&format!("n2.toml: {warning}")),
            "{more}: {said}"
        );
        assert!(!said.contains("secret"));
    }

    assert!(
        warnings("", &[("dir", "a"), ("dir", "b")])
            .starts_with("the command line: `dir` is given twice")
    );
    assert!(
        warnings("reads_file = 'a'", &[("reads", "stale")])
            .contains("`reads_file` is not a setting")
    );
    assert_eq!(
        warnings("maxmemory = '1gb'\n[tls]", &[("cache.maxmemory", "2gb")]),
        ""
    );
    assert_eq!(warnings(&super::described_defaults(), &[]), "");
    assert_eq!(warnings("password = '/Qx/9z='\nmaxmemory = 0.0", &[]), "");
}

#[cfg(unix)]
#[test]
fn a_password_file_that_protects_nothing_is_named() -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt as _;
    let place = tempfile::tempdir()?;
    let mut text = REQUIRED.to_owned();
    for (name, passwords, mode) in [
        ("password", "a\nor\nb", 0o640),
        ("password_write", "b\n", 0o644),
    ] {
        let file = place.path().join(name);
        std::fs::write(&file, passwords)?;
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(mode))?;
        text += &format!("{name}_file = {file:?}\n");
    }

    let settings = parsed(&text, &[]).expect("a release started with it");
    assert_eq!(
        settings.warnings,
        ["n2.toml: `password_write_file` has no effect while it is the same as `password_file`"]
    );
    let of_files = settings.passwords.warnings();
    assert!(
        matches!(&of_files[..], [one] if one.contains("password_write is world-readable: run `chmod"))
    );
    Ok(())
}

#[test]
fn the_defaults_that_descriptions_name_are_right() {
    let defaults = super::OWN.iter().filter_map(|(name, about)| {
        let (before, _) = about
            .split_once(" by default")
            .or(about.split_once(", the default"))?;
        Some((*name, before.rsplit(' ').next()?))
    });
    let defaults = Vec::from_iter(defaults);
    assert!(defaults.contains(&("reads", "quorum")));
    let mut given = parsed(REQUIRED, &defaults).expect("they are valid");
    given.warnings.clear();
    assert_eq!(Ok(given), parsed(REQUIRED, &[]));
}

#[test]
fn a_misspelled_doubled_or_dropped_setting_gets_a_message_or_changes_nothing() {
    let sample = format!(
        "{REQUIRED}reads = 'lease'\nmaxmemory = 5000000\nsentinel.name = 'mine'\nraft.append_entries = 7\n"
    );
    let expected = parsed(&sample, &[]).expect("it is valid");
    assert!(expected.warnings.is_empty());
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut lines = Vec::from_iter(sample.lines().map(String::from));
        let place = rng.below(lines.len() as u64) as usize;
        let line = lines[place].clone();
        let (name, _) = line.split_once(' ').expect("it has a value");
        let at = rng.below(name.len() as u64) as usize;
        match rng.below(6) {
            0 => lines[place].replace_range(at..=at, ""),
            1 => lines[place].insert(at, rng.between(97, 122) as u8 as char),
            2 => lines[place][at..=at].make_ascii_uppercase(),
            3 => lines.push(format!("'{name}' = 9")),
            4 => lines.push(format!("cache.{name} = 9")),
            _ => lines[place % REQUIRED.lines().count()].clear(),
        }
        if let Ok(found) = parsed(&lines.join("\n"), &[]) {
            assert!(
                found == expected || !found.warnings.is_empty(),
                "seed {seed}: {lines:?}"
            );
        }
    }
}
