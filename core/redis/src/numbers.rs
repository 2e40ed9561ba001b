//! INCR and its relatives, which treat strings as numbers.

use crate::arguments::{Error, Outcome, integer};
use crate::decimal::Decimal;
use crate::resp::Value;
use bytes::Bytes;
use flotilla_cache::{CachedKey, KeyEvent, Keyspace, Refusal};
use flotilla_types::InjectedBug;

pub(crate) fn add(keyspace: &mut Keyspace<'_>, key: &[u8], by: i64) -> Outcome {
    let cached = keyspace.string(key)?;
    let expires = cached.is_some_and(|cached| cached.expires.is_some());
    let value = cached.map_or(Ok(0), |cached| integer(cached.value()))?;
    let sum = value
        .checked_add(by)
        .ok_or(Refusal::Overflow { value, by })?;

    let mut buffer = itoa::Buffer::new();
    let digits = buffer.format(sum).as_bytes();
    if expires && keyspace.shows_bug(InjectedBug::CounterLosesExpiry) {
        keyspace.set(key, digits, None)?;
    } else {
        keyspace.set_value(key, digits)?;
    }
    keyspace.notify(KeyEvent::INCRBY, key);
    Ok(sum.into())
}

pub(crate) fn incrby(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    add(keyspace, &args[0], integer(&args[1])?)
}

pub(crate) fn decrby(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let by = integer(&args[1])?.checked_neg();
    add(
        keyspace,
        &args[0],
        by.ok_or_else(|| Error::new("decrement would overflow"))?,
    )
}

/// The length from which a float is refused, as in Redis.
const MAX_FLOAT_BYTES: usize = 5 << 10;

pub(crate) fn decimal(word: &[u8]) -> Result<Decimal, Error> {
    let short = (word.len() < MAX_FLOAT_BYTES).then_some(word);
    short
        .and_then(|word| Decimal::read(core::str::from_utf8(word).ok()?))
        .ok_or_else(|| Error::new("value is not a valid float"))
}

pub(crate) fn sum(one: Decimal, other: Decimal) -> Result<String, Error> {
    one.sum_text(other).ok_or_else(|| {
        Error::new("increment would produce NaN or Infinity: only floats below 1e308 are accepted")
    })
}

pub(crate) fn incrbyfloat(keyspace: &mut Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let before = keyspace
        .string(&args[0])?
        .map_or(&b"0"[..], CachedKey::value);
    let sum = sum(decimal(before)?, decimal(&args[1])?)?;
    keyspace.set_value(&args[0], sum.as_bytes())?;
    keyspace.notify(KeyEvent::string("incrbyfloat"), &args[0]);
    Ok(Value::text(sum))
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn a_counter_keeps_its_expiry_and_never_wraps() {
        check(
            "
            SET k 9223372036854775806 EX 5 => OK
            INCR k => 9223372036854775807
            INCR k => ERR increment or decrement would overflow
            DECRBY k -9223372036854775808 => ERR decrement would overflow
            INCRBY k 01 => ERR value is not an integer or out of range
            TTL k => 5
        ",
        );
    }

    #[test]
    fn fractions_add_up_in_decimal() {
        check(
            r#"
            INCRBYFLOAT k 0.1 => "0.1"
            INCRBYFLOAT k .2 => "0.3"
            INCRBYFLOAT k -5.03E1 => "-50"
            INCRBYFLOAT k 0x1.9p5 => "0"
            INCRBYFLOAT k 9007199254740993 => "9007199254740993"
            INCRBYFLOAT k 1e-30 => "9007199254740993"
            INCRBYFLOAT k inf => ERR increment would produce NaN or Infinity…
            INCRBYFLOAT k nan => ERR value is not a valid float
            INCRBYFLOAT huge 1e21 => "1000000000000000000000"
            INCRBYFLOAT huge 0.5 => "1000000000000000000000.5"
            INCRBYFLOAT huge -1e40 => "-9999999999999999999000…
            INCRBYFLOAT huge 1e40 => "1000000000000000000000"
            INCRBYFLOAT huge 1e308 => ERR increment would produce NaN or Infinity…
            INCRBYFLOAT small -0x1p-3 => "-0.125"
            INCRBYFLOAT small 1e => ERR value is not a valid float
            INCRBYFLOAT small . => ERR value is not a valid float
        "#,
        );
    }
}
