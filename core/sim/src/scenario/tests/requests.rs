//! Every operation and every workload reads back as it was written, or is refused with a reason.

use super::super::{Action, Distribution, Gaps, Operation, Workload};
use super::{MINIMAL, acting, check, names, node, path};
use expect_test::expect;
use flotilla_cache::PolicyKind;
use flotilla_replica::ClientId;
use flotilla_types::Duration;
use proptest::option::of;
use proptest::prelude::*;

fn client() -> impl Strategy<Value = ClientId> {
    (1u32..=4).prop_map(ClientId)
}

fn ttl() -> impl Strategy<Value = Option<Duration>> {
    of((1u64..1 << 40).prop_map(Duration))
}

fn list() -> impl Strategy<Value = Vec<String>> {
    proptest::collection::vec(names(), 1..4)
}

/// An operation that a batch may contain.
#[rustfmt::skip]
fn step() -> impl Strategy<Value = Operation> {
    prop_oneof![
        (names(), names(), ttl()).prop_map(|(key, value, ttl)| Operation::Put { key, value, ttl }),
        names().prop_map(|key| Operation::Delete { key }),
        (names(), ttl()).prop_map(|(key, ttl)| Operation::Touch { key, ttl }),
        (names(), of(1u64..1 << 53), names(), ttl()).prop_map(|(key, expected, value, ttl)| {
            Operation::CompareAndSwap { key, expected, value, ttl }
        }),
        (names(), -9i64..9).prop_map(|(key, add)| Operation::Increment { key, add }),
        names().prop_map(|key| Operation::Get { key, node: None, path: Default::default() }),
    ]
}

/// Any request, workload or change of the cache's settings.
#[rustfmt::skip]
pub(super) fn request() -> impl Strategy<Value = Action> {
    let policies = proptest::sample::select(PolicyKind::ALL.to_vec());
    prop_oneof![
        (client(), names(), names(), ttl())
            .prop_map(|(client, key, value, ttl)| Operation::Put {  key, value, ttl }.asked_by(client)),
        (client(), names(), ttl()).prop_map(|(client, key, ttl)| Operation::Touch {  key, ttl }.asked_by(client)),
        (client(), names(), of(1u64..1 << 53), names(), ttl())
            .prop_map(|(client, key, expected, value, ttl)| {
                Operation::CompareAndSwap {  key, expected, value, ttl }.asked_by(client)
            }),
        (client(), names(), any::<i64>())
            .prop_map(|(client, key, add)| Operation::Increment {  key, add }.asked_by(client)),
        (client(), list(), of(node()), path())
            .prop_map(|(client, of, node, path)| Operation::GetMany {  of, node, path }.asked_by(client)),
        (client(), names(), of(names()), 1u32..1_000, of(node()), path())
            .prop_map(|(client, prefix, after, limit, node, path)| {
                Operation::List {  prefix, after, limit, node, path }.asked_by(client)
            }),
        (client(), proptest::collection::vec(step(), 1..4))
            .prop_map(|(client, operations)| Operation::Batch {  operations }.asked_by(client)),
        (policies, of(1u64..1 << 40)).prop_map(|(policy, capacity_bytes)| {
            let policy = Some(policy);
            Action::ConfigureCache { policy, capacity_bytes }
        }),
        workload().prop_map(Action::Workload),
        (of(client()), proptest::bool::ANY)
            .prop_map(|(client, drain)| Action::StopWorkload { client, drain }),
        client().prop_map(|client| Action::RestClient { client }),
        client().prop_map(|client| Action::WakeClient { client }),
    ]
}

fn workload() -> impl Strategy<Value = Workload> {
    use Distribution::{Scan, Shifting, Uniform, Zipf};
    let ways = (
        proptest::sample::select(vec![Gaps::Exponential, Gaps::Constant]),
        proptest::sample::select(vec![Uniform, Zipf, Scan, Shifting]),
        path(),
        any::<[bool; 2]>(),
    );
    let amounts = (0u64..=400, 1u64..100, 0u64..1_000, 0u64..1_000, 0u64..=100);
    let ends = (of(client()), of(1u64..1_000_000), names(), ttl());

    (ways, amounts, ends).prop_map(|(ways, amounts, ends)| {
        let (gaps, distribution, path, [long_tail, read_through]) = ways;
        let (skew, shift_every, value_least, more, reads_percent) = amounts;
        let (client, duration, prefix, ttl) = ends;
        Workload {
            client,
            duration: duration.map(Duration),
            rate: 7 + skew,
            gaps,
            keys: 1 + more,
            prefix,
            distribution,
            skew,
            shift_every: Duration::millis(shift_every),
            value_least,
            value_most: value_least + more,
            long_tail,
            reads_percent,
            path,
            read_through,
            ttl,
        }
    })
}

#[test]
fn impossible_requests_are_refused_at_their_place() {
    let rows = [
        "{ at = \"2s\", do = \"put\", client = 1, key = \"a\", value = \"1\", ttl = \"0ms\" }",
        "{ at = \"2s\", do = \"put\", client = 1, key = \"a\", value = \"1\", ttl = 5 }",
        "{ at = \"2s\", do = \"touch\", client = 1 }",
        "{ at = \"2s\", do = \"touch\", client = 1, key = \"a\", ttl = \"800000min\" }",
        "{ at = \"2s\", do = \"compare_and_swap\", client = 1, key = \"a\" }",
        "{ at = \"2s\", do = \"compare_and_swap\", client = 1, key = \"a\", value = \"1\", expected = 0 }",
        "{ at = \"2s\", do = \"increment\", client = 2, key = \"a\" }",
        "{ at = \"2s\", do = \"increment\", client = 1, key = \"a\", add = 0.5 }",
        "{ at = \"2s\", do = \"get_many\", client = 1 }",
        "{ at = \"2s\", do = \"get_many\", client = 1, of = [] }",
        "{ at = \"2s\", do = \"get_many\", client = 1, of = [\"a\"], node = 9 }",
        "{ at = \"2s\", do = \"list\", client = 1, limit = 0 }",
        "{ at = \"2s\", do = \"list\", client = 1, path = \"fast\" }",
        "{ at = \"2s\", do = \"batch\", client = 1 }",
        "{ at = \"2s\", do = \"batch\", client = 1, operations = [] }",
        "{ at = \"2s\", do = \"batch\", client = 1, operations = [{ do = \"put\", key = \"a\" }] }",
        "{ at = \"2s\", do = \"batch\", client = 1, operations = [{ do = \"fly\" }] }",
        "{ at = \"2s\", do = \"batch\", client = 1, operations = [{ do = \"batch\", operations = [{ do = \"delete\", key = \"a\" }] }] }",
        "{ at = \"2s\", do = \"batch\", client = 1, operations = [{ do = \"get\", key = \"a\", path = \"lease\" }] }",
        "{ at = \"2s\", do = \"configure_cache\" }",
        "{ at = \"2s\", do = \"configure_cache\", policy = \"random\" }",
        "{ at = \"2s\", do = \"configure_cache\", capacity_bytes = 0 }",
        "{ at = \"2s\", do = \"workload\", keys = 5 }",
        "{ at = \"2s\", do = \"workload\", rate = 5 }",
        "{ at = \"2s\", do = \"workload\", rate = 0, keys = 5 }",
        "{ at = \"2s\", do = \"workload\", rate = 5, keys = 100001 }",
        "{ at = \"2s\", do = \"workload\", rate = 5, keys = 5, distribution = \"normal\" }",
        "{ at = \"2s\", do = \"workload\", rate = 5, keys = 5, skew = 401 }",
        "{ at = \"2s\", do = \"workload\", rate = 5, keys = 5, value_least = 500 }",
        "{ at = \"2s\", do = \"workload\", rate = 5, keys = 5, reads_percent = 101 }",
        "{ at = \"2s\", do = \"workload\", rate = 5, keys = 5, client = 2 }",
        "{ at = \"2s\", do = \"workload\", rate = 10000, keys = 5, for = \"200s\" }",
        "{ at = \"2s\", do = \"stop_workload\", client = 0 }",
    ];

    check(
        &rows.map(|row| (row, acting(row))),
        &expect![[r#"
            { at = "2s", do = "put", client = 1, key = "a", value = "1", ttl = "0ms" }
                action 1: line 6, column 74: `ttl` of `put` is 0ms, but must be between 1us and 31622400s
                  | , do = "put", client = 1, key = "a", value = "1", ttl = "0ms" } ]
                  |                                                   ^
            { at = "2s", do = "put", client = 1, key = "a", value = "1", ttl = 5 }
                action 1: line 6, column 74: `ttl` of `put` is 5, but must be a duration, such as "50ms"
                  | , do = "put", client = 1, key = "a", value = "1", ttl = 5 } ]
                  |                                                   ^
            { at = "2s", do = "touch", client = 1 }
                action 1: line 6, column 32: `touch` needs `key`: a string, such as "blue"
                  | actions = [ { at = "2s", do = "touch", client = 1 } ]
                  |                                ^
            { at = "2s", do = "touch", client = 1, key = "a", ttl = "800000min" }
                action 1: line 6, column 63: `ttl` of `touch` is 48000000s, but must be between 1us and 31622400s
                  | { at = "2s", do = "touch", client = 1, key = "a", ttl = "800000min" } ]
                  |                                                   ^
            { at = "2s", do = "compare_and_swap", client = 1, key = "a" }
                action 1: line 6, column 32: `compare_and_swap` needs `value`: a string, such as "blue"
                  | actions = [ { at = "2s", do = "compare_and_swap", client = 1,
                  |                                ^
            { at = "2s", do = "compare_and_swap", client = 1, key = "a", value = "1", expected = 0 }
                action 1: line 6, column 87: `expected` of `compare_and_swap` is 0, but must be between 1 and 9007199254740991
                  | re_and_swap", client = 1, key = "a", value = "1", expected = 0 } ]
                  |                                                   ^
            { at = "2s", do = "increment", client = 2, key = "a" }
                action 1: line 6, column 44: `client` of `increment` is 2, but must be a client, 1 to 1 (set by `[clients] count`)
                  | actions = [ { at = "2s", do = "increment", client = 2, key = "a" } ]
                  |                                            ^
            { at = "2s", do = "increment", client = 1, key = "a", add = 0.5 }
                action 1: line 6, column 67: `add` of `increment` is 0.5, but must be a whole number
                  |  = "2s", do = "increment", client = 1, key = "a", add = 0.5 } ]
                  |                                                   ^
            { at = "2s", do = "get_many", client = 1 }
                action 1: line 6, column 32: `get_many` needs `of`: a list of strings, such as ["a", "b"]
                  | actions = [ { at = "2s", do = "get_many", client = 1 } ]
                  |                                ^
            { at = "2s", do = "get_many", client = 1, of = [] }
                action 1: line 6, column 13: `the number of keys` of `get_many` is 0, but must be between 1 and 1000
                  | actions = [ { at = "2s", do = "get_many",
                  |             ^
            { at = "2s", do = "get_many", client = 1, of = ["a"], node = 9 }
                action 1: line 6, column 67: `node` of `get_many` is 9, but must be a server, 1 to 3
                  |  = "2s", do = "get_many", client = 1, of = ["a"], node = 9 } ]
                  |                                                   ^
            { at = "2s", do = "list", client = 1, limit = 0 }
                action 1: line 6, column 51: `limit` of `list` is 0, but must be between 1 and 65536
                  | actions = [ { at = "2s", do = "list", client = 1, limit = 0 } ]
                  |                                                   ^
            { at = "2s", do = "list", client = 1, path = "fast" }
                action 1: line 6, column 51: `path` of `list` is "fast", but must be one of quorum, lease, stale, log
                  | actions = [ { at = "2s", do = "list", client = 1, path = "fast" } ]
                  |                                                   ^
            { at = "2s", do = "batch", client = 1 }
                action 1: line 6, column 32: `batch` needs `operations`: a list of requests, such as [{ do = "put", key = "a", value = "1" }]
                  | actions = [ { at = "2s", do = "batch", client = 1 } ]
                  |                                ^
            { at = "2s", do = "batch", client = 1, operations = [] }
                action 1: line 6, column 13: `the number of operations` of `batch` is 0, but must be between 1 and 1000
                  | actions = [ { at = "2s", do = "batch", cli
                  |             ^
            { at = "2s", do = "batch", client = 1, operations = [{ do = "put", key = "a" }] }
                action 1: line 6, column 52: `put` needs `value`: a string, such as "blue"
                  | ctions = [ { at = "2s", do = "batch", client = 1, operations = [{ do = "put", ke
                  |                                                   ^
            { at = "2s", do = "batch", client = 1, operations = [{ do = "fly" }] }
                action 1: line 6, column 52: `do` can't be `fly`. There are `put`, `delete`, `get`, `touch`, `compare_and_swap`, `increment`, `append`, `get_many`, `list`, `batch`, `put_when` and more
                  | ctions = [ { at = "2s", do = "batch", client = 1, operations = [{ do = "fly" }]
                  |                                                   ^
            { at = "2s", do = "batch", client = 1, operations = [{ do = "batch", operations = [{ do = "delete", key = "a" }] }] }
                action 1: line 6, column 52: `operations` of `batch` is MULTI; DEL a; EXEC, but must be requests other than a batch
                  | ctions = [ { at = "2s", do = "batch", client = 1, operations = [{ do = "batch",
                  |                                                   ^
            { at = "2s", do = "batch", client = 1, operations = [{ do = "get", key = "a", path = "lease" }] }
                action 1: line 6, column 52: `operations` of `batch` is GET a by lease, but must be reads without `node` and `path`, because the whole batch goes through the log
                  | ctions = [ { at = "2s", do = "batch", client = 1, operations = [{ do = "get", ke
                  |                                                   ^
            { at = "2s", do = "configure_cache" }
                action 1: line 6, column 13: `capacity_bytes` of `configure_cache` is not given, but must be a number of bytes, unless `policy` is given
                  | actions = [ { at = "2s", do = "configure_c
                  |             ^
            { at = "2s", do = "configure_cache", policy = "random" }
                action 1: line 6, column 50: `policy` of `configure_cache` is "random", but must be one of lru, s3-fifo, learned, noeviction, volatile-ttl
                  | actions = [ { at = "2s", do = "configure_cache", policy = "random" } ]
                  |                                                  ^
            { at = "2s", do = "configure_cache", capacity_bytes = 0 }
                action 1: line 6, column 50: `capacity_bytes` of `configure_cache` is 0, but must be between 1 and 1099511627776
                  | actions = [ { at = "2s", do = "configure_cache", capacity_bytes = 0 } ]
                  |                                                  ^
            { at = "2s", do = "workload", keys = 5 }
                action 1: line 6, column 32: `workload` needs `rate`: a whole number from 0
                  | actions = [ { at = "2s", do = "workload", keys = 5 } ]
                  |                                ^
            { at = "2s", do = "workload", rate = 5 }
                action 1: line 6, column 32: `workload` needs `keys`: a whole number from 0
                  | actions = [ { at = "2s", do = "workload", rate = 5 } ]
                  |                                ^
            { at = "2s", do = "workload", rate = 0, keys = 5 }
                action 1: line 6, column 43: `rate` of `workload` is 0, but must be between 1 and 10000
                  | actions = [ { at = "2s", do = "workload", rate = 0, keys = 5 } ]
                  |                                           ^
            { at = "2s", do = "workload", rate = 5, keys = 100001 }
                action 1: line 6, column 53: `keys` of `workload` is 100001, but must be between 1 and 100000
                  | tions = [ { at = "2s", do = "workload", rate = 5, keys = 100001 } ]
                  |                                                   ^
            { at = "2s", do = "workload", rate = 5, keys = 5, distribution = "normal" }
                action 1: line 6, column 63: `distribution` of `workload` is "normal", but must be one of uniform, zipf, scan, shifting
                  | { at = "2s", do = "workload", rate = 5, keys = 5, distribution = "normal" } ]
                  |                                                   ^
            { at = "2s", do = "workload", rate = 5, keys = 5, skew = 401 }
                action 1: line 6, column 63: `skew` of `workload` is 401, but must be between 0 and 400
                  | { at = "2s", do = "workload", rate = 5, keys = 5, skew = 401 } ]
                  |                                                   ^
            { at = "2s", do = "workload", rate = 5, keys = 5, value_least = 500 }
                action 1: line 6, column 63: `value_least` of `workload` is 500, but must be between 0 and 100
                  | { at = "2s", do = "workload", rate = 5, keys = 5, value_least = 500 } ]
                  |                                                   ^
            { at = "2s", do = "workload", rate = 5, keys = 5, reads_percent = 101 }
                action 1: line 6, column 63: `reads_percent` of `workload` is 101, but must be between 0 and 100
                  | { at = "2s", do = "workload", rate = 5, keys = 5, reads_percent = 101 } ]
                  |                                                   ^
            { at = "2s", do = "workload", rate = 5, keys = 5, client = 2 }
                action 1: line 6, column 63: `client` of `workload` is 2, but must be a client, 1 to 1 (set by `[clients] count`)
                  | { at = "2s", do = "workload", rate = 5, keys = 5, client = 2 } ]
                  |                                                   ^
            { at = "2s", do = "workload", rate = 10000, keys = 5, for = "200s" }
                the number of operations of all clients is 2000000, but must be between 0 and 1000000
            { at = "2s", do = "stop_workload", client = 0 }
                action 1: line 6, column 48: `client` of `stop_workload` is 0, but must be a client, 1 to 1 (set by `[clients] count`)
                  | actions = [ { at = "2s", do = "stop_workload", client = 0 } ]
                  |                                                ^
        "#]],
    );
}

#[test]
fn impossible_client_settings_are_refused() {
    let tables = [
        "[clients]\nwindow = 65\n",
        "[clients]\nwindow = 0\n",
        "[clients]\nwindow = 9\n[cache]\nanswers = 8\n",
        "[clients]\ndeadline = \"0ms\"\n",
        "[expect]\nhit_percent_at_least = 101\n",
    ];
    check(
        &tables.map(|table| (table, format!("{MINIMAL}{table}"))),
        &expect![[r#"
            [clients]
            window = 65

                clients.window is 65, but must be at most cache.answers (64)
            [clients]
            window = 0

                clients.window is 0, but must be between 1 and 1024
            [clients]
            window = 9
            [cache]
            answers = 8

                clients.window is 9, but must be at most cache.answers (8)
            [clients]
            deadline = "0ms"

                clients.deadline is 0ms, but must be between 1ms and 604800s
            [expect]
            hit_percent_at_least = 101

                expect.hit_percent_at_least is 101, but must be between 0 and 100
        "#]],
    );
}
