//! The longest common subsequence of two values, by dynamic programming.

use crate::arguments::{Error, Options, Outcome, integer};
use crate::resp::Value;
use crate::strings::bytes;
use bytes::Bytes;
use flotilla_cache::Keyspace;

/// The work charged for a cell of the table. It is high, so that the table stays below 25 MB.
const CELL_WORK: u64 = 8;

/// Bytes that follow each other in both values: where they begin in each, and how many they are.
struct Run {
    a: usize,
    b: usize,
    len: usize,
}

pub(crate) fn lcs(keyspace: &Keyspace<'_>, args: &[Bytes]) -> Outcome {
    let mut options = Options(&args[2..]);
    let mut min_len = 0;
    let mut len = false;
    let mut idx = false;
    let mut with_len = false;
    while let Some(name) = options.name() {
        match &name[..] {
            b"LEN" => len = true,
            b"IDX" => idx = true,
            b"WITHMATCHLEN" => with_len = true,
            b"MINMATCHLEN" => min_len = integer(options.value()?)?,
            _ => return Err(Error::syntax()),
        }
    }
    if len && idx {
        return Err(Error::new(
            "If you want both the length and indexes, please just use IDX.",
        ));
    }

    let (Ok(a), Ok(b)) = (bytes(keyspace, &args[0]), bytes(keyspace, &args[1])) else {
        return Err(Error::new("The specified keys must contain string values"));
    };
    keyspace.charge(CELL_WORK * (a.len() as u64 + 1) * (b.len() as u64 + 1))?;
    let runs = runs(a, b);
    let common = Vec::from_iter(
        runs.iter()
            .rev()
            .flat_map(|run| &a[run.a..][..run.len])
            .copied(),
    );

    if !idx {
        return Ok(if len {
            common.len().into()
        } else {
            Value::Bulk(common.into())
        });
    }

    let matches = runs
        .iter()
        .filter(|run| run.len as i64 >= min_len)
        .map(|run| {
            let ends = [run.a, run.b]
                .map(|start| Value::Array(vec![start.into(), (start + run.len - 1).into()]));
            ends.into_iter()
                .chain(with_len.then(|| run.len.into()))
                .collect()
        });
    Ok(Value::fields([
        ("matches", matches.collect()),
        ("len", common.len().into()),
    ]))
}

/// Returns the runs of a longest common subsequence, the last one first. Among equally long
/// subsequences, it chooses the one that Redis does.
fn runs(a: &[u8], b: &[u8]) -> Vec<Run> {
    // The table has the subsequence's length for each pair of prefixes. The charge keeps the
    // shorter value below 65,536 bytes, so a `u16` holds any length.
    let width = b.len() + 1;
    let mut table = vec![0_u16; (a.len() + 1) * width];
    for (i, in_a) in a.iter().enumerate() {
        for (j, in_b) in b.iter().enumerate() {
            let diagonal = i * width + j;
            table[diagonal + width + 1] = if in_a == in_b {
                table[diagonal] + 1
            } else {
                table[diagonal + 1].max(table[diagonal + width])
            };
        }
    }

    // Walk back through the table.
    let mut i = a.len();
    let mut j = b.len();
    let mut runs = Vec::new();
    while i > 0 && j > 0 {
        let same = a[..i]
            .iter()
            .rev()
            .zip(b[..j].iter().rev())
            .take_while(|(a, b)| a == b);
        match same.count() {
            0 if table[(i - 1) * width + j] > table[i * width + j - 1] => i -= 1,
            0 => j -= 1,
            len => {
                i -= len;
                j -= len;
                runs.push(Run { a: i, b: j, len });
            }
        }
    }
    runs
}

#[cfg(test)]
mod tests {
    use crate::testing::check;

    #[test]
    fn the_subsequence_is_found_with_its_runs_unless_that_takes_too_long() {
        check(
            r#"
            MSET a follower b flower => OK
            LCS a b => "flower"
            LCS a b IDX MINMATCHLEN 2 WITHMATCHLEN => ["matches" [[[3 7] [1 5] 5]] "len" 6]
            SETRANGE long 4000 x => 4001
            LCS long long LEN => ERR this takes more than…
        "#,
        );
    }
}
