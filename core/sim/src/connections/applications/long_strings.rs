//! Random dialogues on a string that is so long that servers change it in place. The expected
//! replies come from a copy that the program keeps.

use super::{Draw, script};

/// Some strings begin just below the length from which the cache changes them in place.
const FIRST_BYTES: [usize; 2] = [4_090, 4_200];
const STEPS: usize = 6;

/// Draws a dialogue in the form of `dialogues.txt`: `command > reply | …`, with `@` as key prefix.
pub(super) fn dialogue(draw: &mut Draw) -> String {
    let mut value = "b".repeat(draw.one_of(FIRST_BYTES));
    let mut exchanges = vec![format!("SET @a {value} > OK")];

    for _ in 0..STEPS {
        let before = value.clone();
        let [(one, first), (other, second)] = [(); 2].map(|()| write(draw, &mut value));
        let (step, is_rolled_back) = match draw.rng.below(6) {
            0 => (format!("{one} > {first} | {other} > {second}"), false),
            1 => (
                format!(
                    "GET @a > {before} | {} > [{first} {second}]",
                    script(&[one, other])
                ),
                false,
            ),
            2 => (
                transaction(&[&one, &script(&[other])], &format!("[{first} [{second}]]")),
                false,
            ),
            3 => (
                transaction(&[&one, &script(&[other]), "INCR @a"], "EXECABORT"),
                true,
            ),
            4 => (
                transaction(
                    &[&one, "RENAME @a @b", &other.replace("@a", "@b"), "INCR @b"],
                    "EXECABORT",
                ),
                true,
            ),
            _ => (
                format!("{} > ERR", script(&[one, other, "ABORT".into()])),
                true,
            ),
        };
        exchanges.push(step);
        if is_rolled_back {
            value = before;
        }
    }

    exchanges.push(format!("GET @a > {value}"));
    exchanges.join(" | ")
}

fn transaction(commands: &[&str], reply: &str) -> String {
    let queued = commands.join(" > QUEUED | ");
    format!("MULTI > OK | {queued} > QUEUED | EXEC > {reply}")
}

/// Draws a write, applies it to `value`, and returns the command and its reply. The value has only
/// letters, and writes often overlap at its end.
fn write(draw: &mut Draw, value: &mut String) -> (String, usize) {
    let at = value.len() - draw.rng.between(1, 8) as usize;
    let byte = value.as_bytes()[at];
    let text = draw.one_of(["d", "efg", "hijkl"]);
    match draw.rng.below(3) {
        0 => {
            value.push_str(text);
            (format!("APPEND @a {text}"), value.len())
        }
        1 => {
            value.replace_range(at..value.len().min(at + text.len()), text);
            (format!("SETRANGE @a {at} {text}"), value.len())
        }
        _ => {
            // Redis counts bits from the highest, so bit 7 is a byte's lowest.
            value.replace_range(at..=at, &char::from(byte | 1).to_string());
            (format!("SETBIT @a {} 1", 8 * at + 7), (byte & 1).into())
        }
    }
}
