//! Client-side caching. A write to `end` marks the end of the expected invalidations, so that a
//! surplus one is noticed. DBSIZE makes a follower apply the earlier writes, which it might
//! otherwise report too.

use super::waiting::compare_in;
use crate::common::{servers, three};
use anyhow::Result;

#[test]
fn each_mode_invalidates_what_redis_does() -> Result<()> {
    let (cluster, _place) = three(&[])?;
    compare_in(
        &[3],
        cluster.ports(),
        r#"
        a 4 CLIENT GETREDIR; CLIENT TRACKINGINFO; CLIENT CACHING YES; CLIENT TRACKING MAYBE
        a 3 CLIENT TRACKING ON PREFIX a; CLIENT TRACKING ON BCAST OPTIN; CLIENT TRACKING ON OPTIN OPTOUT
        a 3 CLIENT TRACKING ON REDIRECT 99999; CLIENT TRACKING ON REDIRECT; CLIENT TRACKING ON BCAST PREFIX a PREFIX ab
        b 3 MSET k 1 j 1; SADD set x; EVAL_RO "return redis.call('get', KEYS[1])" 1 j
        a 1 DBSIZE
        a 4 CLIENT TRACKING ON; CLIENT GETREDIR; CLIENT TRACKINGINFO; CLIENT TRACKING ON BCAST
        a 3 MGET k absent end; SMEMBERS set; EVAL_RO "return redis.call('get', KEYS[1])" 1 j
        b 3 SADD set x; SET k 2; SET k 3
        a 1
        c 1 EVAL "return redis.call('set', 'absent', 1)" 0
        a 1
        c 2 SELECT 1; SET j 2
        a 1
        b 1 SET end 1
        a 1
        a 1 GET k
        a 2 PEXPIRE k 9000
        a 1 GET j
        b 1 FLUSHALL
        a 1

        a 3 CLIENT TRACKING ON OPTIN; CLIENT CACHING NO; GET j
        a 6 CLIENT CACHING YES; CLIENT TRACKINGINFO; MULTI; PTTL k; GET end; EXEC
        a 2 GET absent; CLIENT TRACKING ON OPTOUT
        b 3 SET j 1; SET absent 1; SET k 1
        a 1
        b 1 SET end 1
        a 1

        a 5 CLIENT TRACKING OFF; CLIENT TRACKING ON OPTOUT NOLOOP; CLIENT CACHING NO; CLIENT TRACKINGINFO; GET j
        a 1 MGET k end
        a 1 SET k 2
        b 2 SET j 2; SET end 2
        a 1

        a 3 RESET; HELLO 3 AUTH; CLIENT GETREDIR
        "#,
    )?;
    compare_in(
        &[3],
        cluster.ports(),
        "
        a 1 DBSIZE
        a 3 CLIENT TRACKING ON BCAST PREFIX a: PREFIX b: NOLOOP; CLIENT TRACKING ON BCAST PREFIX a:b; CLIENT TRACKINGINFO
        a 1 SET a:own 1
        b 2 SET other 1; MSET b:2 1 b:1 1
        a 1
        a 3 CLIENT TRACKING OFF; CLIENT TRACKING ON BCAST; CLIENT TRACKINGINFO
        b 1 DEL other
        a 1
        ",
    )
}

#[test]
fn a_redirect_reaches_a_subscriber_in_both_versions() -> Result<()> {
    let (cluster, _place) = servers(1, &[])?;
    compare_in(
        &[2, 3],
        &[cluster.port(1); 3],
        "
        a 1 SUBSCRIBE __redis__:invalidate
        b 2 CLIENT TRACKING ON REDIRECT {a}; GET k
        c 1 SET k 1
        a 1
        c 1 FLUSHDB
        a 1
        ",
    )
}
