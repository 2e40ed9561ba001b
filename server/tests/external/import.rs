//! `flotilla import`, from a real Redis and from its files.

use crate::common::contents::{add_collections, assert_same, contents, stream_counts};
use crate::common::import::{dump, dumps, import, refused_with_all, run_all};
use crate::common::{Connection, output, program, refused, servers};
use crate::programs::Redis;
use anyhow::{Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::{Cluster, free_ports, wait_for};
use rcgen::{BasicConstraints, CertificateParams, IsCa, KeyPair};
use std::fs;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;

pub fn add_every_encoding(port: u16) -> Result<()> {
    let script = fs::read(dumps().join("keys.lua"))?;
    let reply = Connection::to(port)?.ask_words(&["EVAL".into(), script.into(), "0".into()])?;
    ensure!(reply == Value::Nil, "{reply}");
    Ok(())
}

/// Starts a Redis that keeps its files in `place`.
fn redis_in(place: &Path, flags: &str) -> Result<Redis> {
    Redis::start_with(
        Command::new("redis-server")
            .current_dir(place)
            .args(flags.split_whitespace()),
    )
}

fn cluster_and_redis(set: &[&str], flags: &str) -> Result<(Cluster, Redis, TempDir)> {
    let (cluster, place) = servers(1, set)?;
    Ok((cluster, redis_in(place.path(), flags)?, place))
}

/// Saves an RDB file in `place`, and returns both ways to name the Redis as a source.
pub fn sources(redis: &Redis, place: &Path) -> Result<[String; 2]> {
    let file = place.join("dump.rdb");
    run_all(&mut Connection::to(redis.1)?, &["SAVE"])?;
    Ok([
        file.display().to_string(),
        format!("redis://127.0.0.1:{}", redis.1),
    ])
}

#[test]
fn every_encoding_of_redis_and_valkey_is_imported() -> Result<()> {
    let (cluster, redis, place) = cluster_and_redis(&[], "")?;
    add_every_encoding(redis.1)?;
    let expected = contents(redis.1)?;
    let mut client = Connection::to(cluster.port(1))?;
    let saved = [
        "redis-6",
        "redis-7.2",
        "redis-7.4",
        "redis-8.6",
        "redis-8.8",
        "valkey-9.1",
    ]
    .map(dump);

    for source in sources(&redis, place.path())?.into_iter().chain(saved) {
        run_all(
            &mut client,
            &[
                "FLUSHALL",
                "SET hash:wide former EX 1000",
                "RPUSH list former",
            ],
        )?;
        import(&cluster, &format!("{source} --replace"))?;

        let counts = if source == dump("redis-6") {
            r#"[6 "0-0" "210000-0" nil nil]"#
        } else {
            r#"[8 "0-0" "210000-0" nil 7]"#
        };
        assert_eq!(
            stream_counts(cluster.port(1))?["stream:trimmed"],
            counts,
            "{source}"
        );
        assert_eq!(client.text("PFCOUNT hll:sparse hll:sparse")?, "3");
        assert_same(&contents(cluster.port(1))?, &expected);
        // The ids of deleted entries stay used.
        assert_eq!(client.text("XADD stream 24-* a b")?, "24-10", "{source}");
        assert_eq!(client.text("XADD stream:empty 5-* a b")?, "5-6", "{source}");
    }
    Ok(())
}

#[test]
fn a_large_value_arrives_in_bounded_requests() -> Result<()> {
    // Less than the list `heavy` has.
    let (cluster, redis, place) = cluster_and_redis(
        &["cache.batch_bytes=1500000", "cache.value_bytes=1000000"],
        "",
    )?;
    let mut source = Connection::to(redis.1)?;
    add_collections(&mut source, 3_000)?;
    let more = "for n = 1, 600 do redis.call('set', n, n) end for n = 1, 9 do redis.call('rpush', 'heavy', string.rep(n, 200000)) end";
    run_all(
        &mut source,
        &[
            &format!("EVAL \"{more}\" 0"),
            "XGROUP CREATE large:stream group 0",
            "XREADGROUP GROUP group reader COUNT 2100 STREAMS large:stream >",
        ],
    )?;
    let expected = contents(redis.1)?;

    for source in sources(&redis, place.path())? {
        run_all(
            &mut Connection::to(cluster.port(1))?,
            &["FLUSHALL", "SET large:list former EX 1000"],
        )?;
        let said = import(&cluster, &format!("{source} --replace"))?;
        ensure!(said.contains("Imported 606 keys"), "{said}");
        assert_same(&contents(cluster.port(1))?, &expected);
    }
    Ok(())
}

#[test]
fn what_cannot_be_taken_is_listed_and_replaces_nothing() -> Result<()> {
    let (cluster, redis, place) = cluster_and_redis(&["cache.value_bytes=1000000"], "")?;
    let late = "for n = 1, 2500 do redis.call('rpush', 'late', n) end redis.call('rpush', 'late', string.rep('x', 2000000))";
    run_all(
        &mut Connection::to(redis.1)?,
        &[
            "SET small 1",
            "SETRANGE huge 2000000 x",
            &format!("EVAL \"{late}\" 0"),
            "FUNCTION LOAD \"#!lua name=lib\\nredis.register_function('f', function() end)\"",
        ],
    )?;
    let mut client = Connection::to(cluster.port(1))?;
    run_all(&mut client, &["SET late former"])?;

    for source in sources(&redis, place.path())? {
        refused_with_all(
            import(&cluster, &format!("{source} --replace")),
            &[
                "Imported 1 keys",
                "2 keys were not",
                "\"huge\" of database 0: the value has 2000001 bytes",
                "\"late\" of database 0: the value has 2000000 bytes",
                "a function library",
            ],
        );
        assert_eq!(
            [client.text("DBSIZE")?, client.text("GET late")?],
            ["2", "former"]
        );
    }
    Ok(())
}

/// Enough to tell a shard by its keys. A shard refuses those of the others.
fn add_strings(redis: &Redis) -> Result<()> {
    let mut source = Connection::to(redis.1)?;
    let value = "x".repeat(100);
    (0..1_500).try_for_each(|number| {
        source
            .ask(&format!("SET user:{{{number}}}:name {value}"))
            .map(drop)
    })
}

#[test]
fn a_full_cluster_fails_the_import() -> Result<()> {
    let (cluster, redis, place) =
        cluster_and_redis(&["cache.capacity_bytes=80000", "cache.policy=s3-fifo"], "")?;
    let mut client = Connection::to(cluster.port(1))?;
    add_strings(&redis)?;
    let [file, running] = sources(&redis, place.path())?;

    for source in [&file, &running] {
        run_all(&mut client, &["FLUSHALL"])?;
        refused_with_all(
            import(&cluster, source),
            &["stopped after 1000 keys", "has evicted"],
        );
    }

    let said = import(&cluster, &format!("{file} --allow-eviction --replace"))?;
    let left: u32 = client.text("DBSIZE")?.parse()?;
    let counts = format!(
        "Imported {left} keys. 0 had expired.\n{} more keys were written",
        1_500 - left
    );
    assert!(said.contains(&counts), "{said}");

    run_all(
        &mut client,
        &["FLUSHALL", "CONFIG SET maxmemory-policy noeviction"],
    )?;
    refused(
        import(&cluster, &file),
        "again with --replace: the cluster is full: raise",
    );
    Ok(())
}

#[test]
fn one_shard_of_a_redis_cluster_is_imported_only_on_request() -> Result<()> {
    let bus = free_ports(1)[0];
    let flags =
        format!("--cluster-enabled yes --cluster-port {bus} --cluster-require-full-coverage no");
    let (cluster, redis, place) = cluster_and_redis(&[], &flags)?;
    let mut client = Connection::to(cluster.port(1))?;
    let mut shard = Connection::to(redis.1)?;
    run_all(&mut shard, &["CLUSTER ADDSLOTSRANGE 0 8191"])?;
    wait_for("the shard to serve", || {
        shard
            .text("CLUSTER INFO")
            .ok()
            .filter(|info| info.contains("state:ok"))
    })?;
    add_strings(&redis)?;
    let [file, running] = sources(&redis, place.path())?;

    // Each of the saved files is of a server with `cluster-enabled yes`, after `SET a 1`.
    for source in [
        &file,
        &running,
        &dump("shard-redis-8.8"),
        &dump("shard-valkey-9.1"),
    ] {
        refused_with_all(
            import(&cluster, source),
            &["one shard of a Redis Cluster", "--partial"],
        );
    }
    refused(import(&cluster, &running), &format!(":{})", redis.1));
    assert_eq!(client.text("DBSIZE")?, "0");

    for source in [&file, &running] {
        run_all(&mut client, &["FLUSHALL"])?;
        import(&cluster, &format!("{source} --partial"))?;
        assert_eq!(client.text("DBSIZE")?, shard.text("DBSIZE")?);
    }

    run_all(&mut shard, &["CLUSTER ADDSLOTSRANGE 8192 16383"])?;
    import(&cluster, &format!("{running} --replace")).map(drop)
}

#[test]
fn a_source_that_shows_only_a_part_fails_the_import() -> Result<()> {
    let (cluster, redis, place) = cluster_and_redis(&[], "--appendonly yes")?;
    let mut source = Connection::to(redis.1)?;
    let [_, running] = sources(&redis, place.path())?;
    run_all(
        &mut source,
        &[
            "XGROUP CREATE jobs workers 0 MKSTREAM",
            "ACL SETUSER default -xinfo",
        ],
    )?;
    refused(
        import(&cluster, &running),
        "\"jobs\" of database 0: the source replied NOPERM",
    );

    let base = format!(
        "{}/appendonlydir/appendonly.aof.1.base.rdb",
        place.path().display()
    );
    refused(import(&cluster, &base), "lacks the later writes");

    let silent_master = std::net::TcpListener::bind("127.0.0.1:0")?;
    run_all(
        &mut source,
        &[&format!(
            "REPLICAOF 127.0.0.1 {}",
            silent_master.local_addr()?.port()
        )],
    )?;
    refused(import(&cluster, &running), "a replica without a link");
    Ok(())
}

#[test]
fn a_source_with_tls_is_verified_and_gets_a_certificate_and_a_password() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let port = free_ports(1)[0];
    output(program().current_dir(&place).args(["certs", "127.0.0.1"]))?;
    let files = "--tls-cert-file certs/tls.crt --tls-key-file certs/tls.key --tls-ca-cert-file certs/ca.crt";
    let redis = redis_in(place.path(), &format!("--tls-port {port} {files}"))?;
    run_all(
        &mut Connection::to(redis.1)?,
        &["SET a 1", "CONFIG SET requirepass secret"],
    )?;

    let command = |source: &str, flags: &[&str]| {
        let line = format!(
            "import {source}:{port} --address :{} {}",
            cluster.port(1),
            flags.join(" ")
        );
        let mut command = program();
        command
            .current_dir(&place)
            .env("REDISCLI_AUTH", "secret")
            .args(line.split_whitespace());
        command
    };
    let secure = "rediss://127.0.0.1";
    let authority = "--source-ca certs/ca.crt";
    let own = "--source-cert certs/tls.crt --source-key certs/tls.key";

    for (source, flags, words) in [
        (secure, &[own][..], "is not signed by"),
        (
            secure,
            &[authority],
            "--source-cert for a client certificate",
        ),
        (
            secure,
            &["--source-ca certs/tls.key"],
            "certs/tls.key has no certificate",
        ),
        ("redis://127.0.0.1", &[], "write rediss://"),
        ("redis://127.0.0.1", &[authority], "begins with rediss://"),
    ] {
        refused(output(&mut command(source, flags)), words);
    }

    output(&mut command(secure, &[authority, own]))?;
    // This variable replaces the system's CAs.
    output(command(secure, &[own, "--replace"]).env("SSL_CERT_FILE", "certs/ca.crt"))?;
    assert_eq!(Connection::to(cluster.port(1))?.text("GET a")?, "1");
    Ok(())
}

#[test]
fn a_certificate_that_only_openssl_accepts_gets_its_reason_and_the_way_around() -> Result<()> {
    let (cluster, place) = servers(1, &[])?;
    let key = KeyPair::generate()?;
    let unnamed = CertificateParams::default();
    let mut authority = CertificateParams::new(["localhost".into()])?;
    authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    for (name, pem) in [
        ("own.key", key.serialize_pem()),
        ("unnamed.crt", unnamed.self_signed(&key)?.pem()),
        ("authority.crt", authority.self_signed(&key)?.pem()),
        ("first.crt", include_str!("x509-version-1.crt").into()),
    ] {
        fs::write(place.path().join(name), pem)?;
    }

    let first = "--source-cert first.crt --source-key own.key";
    for (certificate, flags, why) in [
        ("authority.crt", "", "(CA:TRUE)"),
        ("unnamed.crt", "", "its common name does not count. Save"),
        ("unnamed.crt", first, "X.509 version 1"),
    ] {
        let port = free_ports(1)[0];
        let own = cluster.port(1);
        let files =
            format!("--tls-cert-file {certificate} --tls-key-file own.key --tls-auth-clients no");
        let _redis = redis_in(place.path(), &format!("--tls-port {port} {files}"))?;
        let line = format!(
            "import rediss://localhost:{port} --address :{own} --source-ca {certificate} {flags}"
        );
        let result = output(program().current_dir(&place).args(line.split_whitespace()));
        refused_with_all(result, &[why, "redis-cli --tls --rdb"]);
    }
    Ok(())
}
