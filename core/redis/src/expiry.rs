//! The commands that set and read the expiry of keys, such as EXPIRE, PERSIST and TTL.

use crate::arguments::{Error, Options, Outcome, integer, quoted};
use crate::resp::Value;
use bytes::Bytes;
use flotilla_cache::{HIGHEST_TTL_MAX, Keyspace, OldRule, Refusal};
use flotilla_types::CalendarTime;

/// How a command counts time. The constants have the names of SET's options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Scale {
    unit_ms: i64,
    /// Whether the time counts from now, rather than from 1970.
    from_now: bool,
}

pub(crate) const EX: Scale = Scale {
    unit_ms: 1_000,
    from_now: true,
};
pub(crate) const PX: Scale = Scale { unit_ms: 1, ..EX };
pub(crate) const EXAT: Scale = Scale {
    from_now: false,
    ..EX
};
pub(crate) const PXAT: Scale = Scale {
    from_now: false,
    ..PX
};

const YEAR_10_000: CalendarTime = CalendarTime(253_402_300_800_000_000);

impl Scale {
    pub(crate) fn of_option(name: &[u8]) -> Option<Scale> {
        match name {
            b"EX" => Some(EX),
            b"PX" => Some(PX),
            b"EXAT" => Some(EXAT),
            b"PXAT" => Some(PXAT),
            _ => None,
        }
    }

    fn origin(self, keyspace: &Keyspace<'_>) -> CalendarTime {
        if self.from_now {
            keyspace.now()
        } else {
            CalendarTime(0)
        }
    }

    /// Converts a command's argument to a calendar time. As in Redis, it must fit into 64 bits of
    /// milliseconds.
    fn time(
        self,
        keyspace: &Keyspace<'_>,
        given: i64,
        command: &str,
    ) -> Result<CalendarTime, Error> {
        let origin = self.origin(keyspace).0;
        let ms = given
            .checked_mul(self.unit_ms)
            .filter(|ms| ms.checked_add((origin / 1_000) as i64).is_some());
        let micros = ms.ok_or_else(|| invalid(command))?.saturating_mul(1_000);
        let at = CalendarTime(origin.saturating_add_signed(micros));
        let limit = keyspace.limits().ttl_max.0;

        // Programs write "for ever" as 9999999999 seconds, which is above the setting's range. So
        // the highest `ttl_max` means no limit.
        let has_limit = keyspace.follows(OldRule::TtlAlwaysLimited) || limit < HIGHEST_TTL_MAX.0;
        match u64::try_from(micros) {
            Ok(given) if self.from_now && given > limit && has_limit => Err(keyspace
                .refuse(Refusal::TimeToLiveTooLong { given, limit })
                .into()),
            _ if at >= YEAR_10_000 => {
                Err(Error::new("only times before the year 10000 are accepted"))
            }
            _ => Ok(at),
        }
    }

    /// Parses the expiry of a command like SETEX or GETEX, which must be positive.
    pub(crate) fn positive_time(
        self,
        keyspace: &Keyspace<'_>,
        word: &[u8],
        command: &str,
    ) -> Result<CalendarTime, Error> {
        match integer(word)? {
            ..=0 => Err(invalid(command)),
            given => self.time(keyspace, given, command),
        }
    }
}

fn invalid(command: &str) -> Error {
    Error::new(format_args!("invalid expire time in '{command}' command"))
}

pub(crate) fn expire(
    keyspace: &mut Keyspace<'_>,
    args: &[Bytes],
    scale: Scale,
    command: &str,
) -> Outcome {
    let key = &args[0];
    let mut options = Options(&args[2..]);
    let [mut nx, mut xx, mut gt, mut lt] = [false; 4];
    while let Some(name) = options.name() {
        match &name[..] {
            b"NX" => nx = true,
            b"XX" => xx = true,
            b"GT" => gt = true,
            b"LT" => lt = true,
            _ => {
                return Err(Error::new(format_args!(
                    "Unsupported option {}",
                    quoted(&name)
                )));
            }
        }
    }

    if nx && (xx || gt || lt) {
        return Err(Error::new(
            "NX and XX, GT or LT options at the same time are not compatible",
        ));
    }
    if gt && lt {
        return Err(Error::new(
            "GT and LT options at the same time are not compatible",
        ));
    }

    let at = scale.time(keyspace, integer(&args[1])?, command)?;
    let applies = keyspace
        .before_write(key)
        .is_some_and(|cached| match keyspace.expiry(cached) {
            None => !xx && !gt,
            Some(before) => !nx && (!gt || at > before) && (!lt || at < before),
        });
    if applies {
        keyspace.set_expiry(key, Some(at));
    }
    Ok(applies.into())
}

pub(crate) fn persist(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let expires = keyspace
        .before_write(&args[0])
        .is_some_and(|cached| keyspace.expiry(cached).is_some());
    if expires {
        keyspace.set_expiry(&args[0], None);
    }
    Ok(expires.into())
}

pub(crate) fn ttl(keyspace: &Keyspace<'_>, args: &[Bytes], scale: Scale) -> Outcome {
    let unit = scale.unit_ms as u64 * 1_000;
    Ok(Value::Integer(
        match keyspace
            .peek(&args[0])
            .map(|cached| keyspace.expiry(cached))
        {
            // Redis replies -2 for an absent key, and -1 for one without an expiry.
            None => -2,
            Some(None) => -1,
            Some(Some(at)) => ((at.since(scale.origin(keyspace)).0 + unit / 2) / unit) as i64,
        },
    ))
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn a_key_lives_until_its_time() {
        check(
            "
            SET k v PX 1600 => OK
            TTL k => 2
            PEXPIRETIME k => 1001600
            wait 1599
            PTTL k => 1
            wait 1
            PTTL k => -2
            SET k v EXAT 2000 => OK
            PERSIST k => 1
            PERSIST k => 0
            EXPIREAT k 1001 => 1
            EXISTS k => 0
        ",
        );
    }

    #[test]
    fn a_condition_or_an_invalid_time_leaves_the_key_alone() {
        check("
            SET k v => OK
            EXPIRE k -1 XX => 0
            EXPIRE k 200 GT => 0
            EXPIRE k 200 LT => 1
            EXPIRE k 500 XX LT => 0
            EXPIRE k 10 NX GT => ERR NX and XX…
            EXPIRE k -9223372036854776 => ERR invalid expire time in 'expire' command
            GETEX k EX 0 => ERR invalid expire time in 'getex' command
            SET k w EXAT 0 => ERR invalid expire time in 'set' command
            EXPIRE k 99999999999 => ERR the time to live is 99999999999 seconds, and at most 31622400 are accepted (cache.ttl_max)
            TTL k => 200
            PEXPIREAT k 9223372036854775807 => ERR only times before…
            PEXPIREAT k 4102444800123 => 1
        ");
    }
}
