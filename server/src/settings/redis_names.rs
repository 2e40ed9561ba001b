//! Settings of Redis that have another name here, or no equivalent.

const ADVICE: &[(&[&str], &str)] = &[
    (&["requirepass"], "use `password` or `password_file`"),
    (
        &["user", "aclfile"],
        "use `password`, `password_write` and `password_read`",
    ),
    (
        &["masterauth", "masteruser", "tls-replication"],
        "servers authenticate each other by `password` and the certificates in `tls.dir`",
    ),
    (
        &["bind", "port", "tls-port", "unixsocket"],
        "use `listen`, like 127.0.0.1:6379",
    ),
    (&["protected-mode"], "see `open_to_anyone`"),
    (
        &[
            "tls-cert-file",
            "tls-key-file",
            "tls-ca-cert-file",
            "tls-ca-cert-dir",
        ],
        "use `tls.dir`, a folder with tls.crt, tls.key and ca.crt",
    ),
    (&["tls-auth-clients"], "clients authenticate by `password`"),
    (
        &["replicaof", "slaveof", "cluster-enabled"],
        "list all servers in `servers`",
    ),
    (
        &["appendonly", "appendfsync", "save", "min-replicas-to-write"],
        "leave it out, because a majority stores every write before its reply",
    ),
    (
        &["dbfilename", "appendfilename", "appenddirname"],
        "all files are in `dir`, and `flotilla import` reads an RDB file",
    ),
    (
        &["loglevel", "logfile"],
        "the server logs to its standard error: see `log_format` and -v",
    ),
    (
        &["daemonize", "pidfile", "supervised"],
        "leave it out, because the server always runs in the foreground",
    ),
    (&["databases"], "leave it out, because there are always 16"),
    (&["proto-max-bulk-len"], "use `cache.value_bytes`"),
    (
        &["client-output-buffer-limit", "client-query-buffer-limit"],
        "use `maxmemory-clients`",
    ),
    (
        &["slowlog-log-slower-than", "slowlog-max-len"],
        "set it with CONFIG SET",
    ),
];

/// Returns advice if `name` is a setting that only Redis has. It may be spelled `LIKE_THIS`.
pub(crate) fn advice(name: &str) -> Option<String> {
    let name = name.to_ascii_lowercase().replace('_', "-");
    let advice = instead(&name)?;
    Some(format!(
        "`{name}` is a setting of Redis, but not here: {advice}"
    ))
}

/// Returns what to do in place of a setting of Redis.
pub(super) fn instead(name: &str) -> Option<&'static str> {
    Some(ADVICE.iter().find(|(names, _)| names.contains(&name))?.1)
}
