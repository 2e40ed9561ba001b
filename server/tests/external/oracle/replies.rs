//! Whether two replies count as the same.

use flotilla_redis::{Command, Family, Flag, Value};

/// The code in the comments of the list of differences: commands, and words of errors.
pub fn declared() -> impl Iterator<Item = &'static str> {
    let page = include_str!("../../../../docs/use/differences.md");
    let comments = page.split("<!-- The oracle allows ").skip(1);
    comments
        .filter_map(|rest| rest.split("-->").next())
        .flat_map(|comment| comment.split('`').skip(1).step_by(2))
}

pub fn is_declared(reply: &Value) -> bool {
    matches!(reply, Value::Error(text) if declared().any(|words| words.contains(' ') && text.contains(words)))
}

/// Tells whether two replies count as the same. `row` says what may vary.
pub fn are_alike(row: Option<&Command>, ours: &Value, theirs: &Value) -> bool {
    let has = |flag| row.is_some_and(|row| row.flags.contains(&flag));
    let sorted = |all: &[Value]| {
        let width = if row.is_some_and(|row| row.name == "hgetall") {
            2
        } else {
            1
        };
        let mut all = Vec::from_iter(all.chunks(width).map(|item| format!("{item:?}")));
        all.sort();
        all
    };

    match (ours, theirs) {
        (Value::Error(ours), Value::Error(theirs)) => {
            ours.split(' ').next() == theirs.split(' ').next()
        }
        _ if row.is_some_and(|row| row.family == Family::Stream) => {
            are_alike_in_stream(ours, theirs)
        }
        (Value::Array(ours), Value::Array(theirs)) | (Value::Set(ours), Value::Set(theirs))
            if has(Flag::Unordered) =>
        {
            sorted(ours) == sorted(theirs)
        }
        (Value::Map(_), Value::Map(_)) if has(Flag::Unordered) => {
            are_alike(row, &flat(ours), &flat(theirs))
        }
        (Value::Map(_), Value::Map(_)) => are_alike(None, &flat(ours), &flat(theirs)),
        // Random members.
        (Value::Array(ours), Value::Array(theirs))
            if row.is_some_and(|row| row.name.contains("rand")) =>
        {
            let shape = |all: &[Value]| (all.len(), all.last().map(std::mem::discriminant));
            shape(ours) == shape(theirs)
        }
        (Value::Bulk(_), Value::Bulk(_)) | (Value::Double(_), Value::Double(_))
            if row.is_some_and(|row| row.family == Family::SortedSet)
                && float(ours).is_some()
                && !has(Flag::Varies) =>
        {
            ours == theirs || is_same_score(ours, theirs)
        }
        // Times to live differ by far more than a test takes, if they differ at all.
        (Value::Integer(ours @ 0..), Value::Integer(theirs @ 0..)) if has(Flag::Varies) => {
            (ours - theirs).abs()
                < if row.is_some_and(|row| row.name.starts_with('p')) {
                    400_000
                } else {
                    400
                }
        }
        (Value::Bulk(_), Value::Bulk(_)) | (Value::Array(_), Value::Array(_))
            if has(Flag::Varies) =>
        {
            true
        }
        (Value::Array(ours), Value::Array(theirs)) => {
            ours.len() == theirs.len()
                && ours
                    .iter()
                    .zip(theirs)
                    .all(|(ours, theirs)| are_alike(row, ours, theirs))
        }
        _ => ours == theirs,
    }
}

/// Tells whether two replies have the same members in the same order.
pub fn are_in_same_order(row: &Command, ours: &Value, theirs: &Value) -> bool {
    match (ours, theirs) {
        (Value::Array(ours), Value::Array(theirs)) => {
            let mut pairs = ours.iter().zip(theirs);
            ours.len() == theirs.len()
                && pairs.all(|(ours, theirs)| are_in_same_order(row, ours, theirs))
        }
        _ => {
            ours == theirs
                || row.family == Family::SortedSet
                    && float(ours).is_some()
                    && is_same_score(ours, theirs)
        }
    }
}

fn flat(map: &Value) -> Value {
    match map {
        Value::Map(pairs) => pairs
            .iter()
            .flat_map(|(key, value)| [key.clone(), value.clone()])
            .collect(),
        other => other.clone(),
    }
}

pub fn float(value: &Value) -> Option<f64> {
    match value {
        Value::Bulk(text) => std::str::from_utf8(text).ok()?.parse().ok(),
        Value::Double(text) => text.parse().ok(),
        _ => None,
    }
}

/// Tells whether two numbers agree in their first 15 digits.
pub fn is_near(row: &Command, ours: &Value, theirs: &Value) -> bool {
    row.name.ends_with("incrbyfloat")
        && float(ours)
            .zip(float(theirs))
            .is_some_and(|(ours, theirs)| (ours - theirs).abs() <= theirs.abs() * 1e-15)
}

/// All that a stream's command says is compared, but for the exact times and for Redis's radix
/// tree.
fn are_alike_in_stream(ours: &Value, theirs: &Value) -> bool {
    let (Value::Array(one), Value::Array(other)) = (flat(ours), flat(theirs)) else {
        return ours == theirs;
    };

    // A pending entry ends with its time and its count.
    let time_at = matches!(
        one[..],
        [Value::Bulk(_), .., Value::Integer(_), Value::Integer(_)]
    )
    .then(|| one.len() - 2);
    let is_alike = |at: usize| {
        let follows =
            |names: &[&str]| at > 0 && names.iter().any(|name| one[at - 1] == Value::text(*name));
        let is_time =
            time_at == Some(at) || follows(&["idle", "inactive", "seen-time", "active-time"]);
        match (&one[at], &other[at]) {
            (Value::Integer(ours @ 0..), Value::Integer(theirs @ 0..)) if is_time => {
                (ours - theirs).abs() < 400_000
            }
            (ours, theirs) => {
                follows(&["radix-tree-keys", "radix-tree-nodes"])
                    || are_alike_in_stream(ours, theirs)
            }
        }
    };

    std::mem::discriminant(ours) == std::mem::discriminant(theirs)
        && one.len() == other.len()
        && (0..one.len()).all(is_alike)
}

/// Writes the floats in a reply as Flotilla does.
pub fn with_short_floats(reply: &Value) -> Value {
    match (reply, float(reply).map(flotilla_redis::double_text)) {
        (Value::Array(all), _) => all.iter().map(with_short_floats).collect(),
        (Value::Bulk(_), Some(text)) => Value::text(text),
        (Value::Double(_), Some(text)) => Value::Double(text),
        _ => reply.clone(),
    }
}

/// Compares two scores as numbers. Redis loses the sign of 0 in a small set, and its Grisu2
/// sometimes finds other or more digits for the same number.
fn is_same_score(ours: &Value, theirs: &Value) -> bool {
    let digits = theirs
        .to_string()
        .matches(|character: char| character.is_ascii_digit())
        .count();
    let has_same_layout = ours.to_string().contains('e') == theirs.to_string().contains('e');
    float(ours) == float(theirs) && (float(ours) == Some(0.0) || digits > 15 && has_same_layout)
}
