//! The commands that wait for an element. Their functions make one attempt, as Redis does in a
//! transaction. The server of the client waits between attempts.

use crate::arguments::{Error, Options, Outcome, at_least, counted_keys, float};
use crate::command::{AwaitedKeys, Family, Flag, Keys, TimeoutPlace, find};
use crate::lists::{ENDS, End};
use crate::sorted_sets::EXTREMES;
use crate::streams::Reading;
use bytes::Bytes;
use flotilla_cache::{Keyspace, Kind, Refusal};
use flotilla_types::Duration;

/// What a blocking command waits for, and for how long.
#[derive(Clone, Debug, PartialEq)]
pub struct Blocking {
    /// The awaited keys. An attempt may succeed when one of them gets items.
    pub keys: Vec<Bytes>,
    pub kind: Kind,
    /// How long it waits. `None` waits forever.
    pub timeout: Option<Duration>,
    /// Whether it takes what it finds.
    pub pops: bool,
    /// How many items it takes at most.
    pub count: u32,
    /// The consumer group for which it takes the entries of streams.
    pub group: Option<Bytes>,
}

/// Describes how a command waits, or returns `None` if it never does.
#[must_use]
pub fn blocking(words: &[Bytes]) -> Option<Result<Blocking, Error>> {
    let row = find(words).ok()?;
    let args = &words[1..];
    if !row.flags.contains(&Flag::Blocking) {
        return None;
    }
    if let Keys::Streams(reader) = row.keys {
        return Reading::of(reader, args).map(for_streams).transpose();
    }

    let is_list = row.family == Family::List;
    let kind = if is_list { Kind::List } else { Kind::SortedSet };
    let (awaited, timeout_place) = row.waits?;
    let timeout = match timeout_place {
        TimeoutPlace::TimeoutFirst => timeout(&args[0]),
        TimeoutPlace::TimeoutLast => timeout(&args[args.len() - 1]),
    };
    let max_keys = match awaited {
        AwaitedKeys::AnyKey => usize::MAX,
        AwaitedKeys::SourceKey => 1,
    };

    Some(count(row.name, args).and_then(|count| {
        Ok(Blocking {
            keys: row.keys(words).take(max_keys).cloned().collect(),
            kind,
            timeout: Some(timeout?).filter(|timeout| *timeout > Duration::ZERO),
            pops: true,
            group: None,
            count: count.try_into().unwrap_or(u32::MAX),
        })
    }))
}

fn for_streams(reading: Reading<'_>) -> Option<Blocking> {
    let group = reading.consumer.map(|(group, _)| group.clone());
    let count = if group.is_some() { reading.count } else { 1 };
    Some(Blocking {
        timeout: Some(reading.timeout?).filter(|timeout| *timeout > Duration::ZERO),
        keys: reading.keys.into(),
        kind: Kind::Stream,
        pops: group.is_some(),
        count: count.try_into().unwrap_or(u32::MAX),
        group,
    })
}

/// Returns how many items a command pops at most. It refuses wrong options, so that such a command
/// never waits.
fn count(name: &str, args: &[Bytes]) -> Result<u64, Error> {
    match name {
        "blmpop" => multiple_pop(&args[1..], ENDS).map(|(_, _, count)| count),
        "bzmpop" => multiple_pop(&args[1..], EXTREMES).map(|(_, _, count)| count),
        "blmove" => End::named(&args[2], ENDS)
            .and(End::named(&args[3], ENDS))
            .map(|_| 1),
        _ => Ok(1),
    }
}

/// The cap on timeouts: a hundred years, which is as good as for ever.
const MAX_TIMEOUT: Duration = Duration::secs(100 * 366 * 86_400);

pub(crate) fn milliseconds(given: i64) -> Result<Duration, Error> {
    match given {
        ..0 => Err(Error::new("timeout is negative")),
        // Redis refuses a timeout that overflows when the present time is added.
        _ if given > i64::MAX - MAX_TIMEOUT.0 as i64 / 1_000 => {
            Err(Error::new("timeout is out of range"))
        }
        _ => Ok(Duration::micros((given as u64).saturating_mul(1_000)).min(MAX_TIMEOUT)),
    }
}

fn timeout(seconds: &[u8]) -> Result<Duration, Error> {
    let seconds =
        float(seconds).map_err(|_| Error::new("timeout is not a float or out of range"))?;
    milliseconds((seconds * 1_000.0).ceil() as i64)
}

/// Runs a command whose last argument is its timeout.
pub(crate) fn timeout_last(args: &[Bytes], attempt: impl FnOnce(&[Bytes]) -> Outcome) -> Outcome {
    let (others, last) = args.split_at(args.len() - 1);
    timeout(&last[0]).and_then(|_| attempt(others))
}

pub(crate) fn timeout_first(args: &[Bytes], attempt: impl FnOnce(&[Bytes]) -> Outcome) -> Outcome {
    timeout(&args[0]).and_then(|_| attempt(&args[1..]))
}

pub(crate) fn first_with_items<'a>(
    keyspace: &Keyspace<'_>,
    keys: &'a [Bytes],
    kind: Kind,
) -> Result<Option<&'a Bytes>, Refusal> {
    for key in keys {
        if !keyspace.collection(key, kind)?.is_empty() {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Parses the keys, the end and the count of LMPOP and ZMPOP.
pub(crate) fn multiple_pop<'a>(
    args: &'a [Bytes],
    ends: [&str; 2],
) -> Result<(&'a [Bytes], End, u64), Error> {
    let (keys, rest) = counted_keys(args)?;
    let mut options = Options(rest);
    let end = End::named(options.value()?, ends)?;
    match (options.name().as_deref(), options.0) {
        (None, _) => Ok((keys, end, 1)),
        (Some(b"COUNT"), [count]) => Ok((keys, end, at_least(1, count)?)),
        _ => Err(Error::syntax()),
    }
}

#[cfg(test)]
mod tests {
    use crate::command::{Flag, Keys};

    #[test]
    fn the_row_of_a_blocking_command_says_how_it_waits() {
        for row in crate::table::COMMANDS {
            let waits = row.waits.is_some() || matches!(row.keys, Keys::Streams(_));
            assert_eq!(waits, row.flags.contains(&Flag::Blocking), "{}", row.name);
        }
    }

    #[test]
    fn a_command_says_what_it_waits_for_and_how_long() {
        let waits = |line: &str| {
            let words = crate::split_line(line.as_bytes()).expect("no quotes");
            let found = super::blocking(&words)?.map_err(|error| error.0);
            Some(
                found.map(|blocking| (blocking.keys.concat(), blocking.timeout.map(|time| time.0))),
            )
        };

        for (line, keys, micros) in [
            ("BLPOP a b 0.0001", "ab", Some(1_000)),
            ("BLMOVE a b LEFT LEFT 0", "a", None),
            ("BZMPOP 2 2 a b MIN", "ab", Some(2_000_000)),
            ("XREAD BLOCK 5 STREAMS a b 0 $", "ab", Some(5_000)),
        ] {
            assert_eq!(waits(line), Some(Ok((keys.into(), micros))), "{line}");
        }

        assert_eq!((waits("XREAD STREAMS a 0"), waits("LPOP a")), (None, None));
        let refused = Err("ERR timeout is out of range".into());
        assert_eq!(waits("BRPOP a inf"), Some(refused));
    }
}
