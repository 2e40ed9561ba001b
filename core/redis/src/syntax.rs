//! Reads the syntax in a row of the table, and draws random commands from it.

use crate::command::{Command, Keys, Run};
use bytes::Bytes;
use flotilla_types::Rng;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Argument {
    pub(crate) kind: Kind,
    pub(crate) is_optional: bool,
    pub(crate) repeats: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// Stands for itself.
    Token(&'static str),
    /// Stands for a value, like `seconds`.
    Name(&'static str),
    /// One of these sequences.
    Choice(Vec<Vec<Argument>>),
}

/// Parses arguments up to the end of the syntax, or of the current alternative.
fn sequence(rest: &mut &'static str) -> Vec<Argument> {
    let mut arguments: Vec<Argument> = Vec::new();
    loop {
        *rest = rest.trim_start();
        let word = rest
            .split([' ', '|', '[', ']', '<', '>'])
            .next()
            .unwrap_or_default();
        let is_optional = rest.starts_with('[');
        *rest = &rest[word.len()..];

        let kind = match word {
            "" if rest.starts_with(['[', '<']) => {
                let mut choices = Vec::new();
                while choices.is_empty() || rest.starts_with('|') {
                    *rest = &rest[1..];
                    choices.push(sequence(rest));
                }
                *rest = &rest[1..];
                Kind::Choice(choices)
            }
            "" => return arguments,
            "..." => {
                arguments
                    .last_mut()
                    .expect("`...` follows an argument")
                    .repeats = true;
                continue;
            }
            _ if word.starts_with(char::is_lowercase) => Kind::Name(word),
            _ => Kind::Token(word),
        };

        arguments.push(Argument {
            kind,
            is_optional,
            repeats: false,
        });
    }
}

/// Draws a word for a name in the syntax.
type Draw<'a> = &'a mut dyn FnMut(&'static str, &mut Rng) -> String;

impl Command {
    pub(crate) fn arguments(&self) -> Vec<Argument> {
        sequence(&mut { self.syntax })
    }

    /// Draws a random command that follows the row's syntax. `word` draws one for a name in it: see
    /// [`random_word`].
    pub fn random(&self, rng: &mut Rng, word: Draw<'_>) -> Vec<Bytes> {
        let mut words = vec![self.name.to_ascii_uppercase().into()];
        draw(&self.arguments(), rng, word, &mut words);
        let at = match self.keys {
            // Find `numkeys`, to set it to the number of keys that were drawn. A script needs no
            // such correction, because it takes any further words as its arguments.
            Keys::Counted { at } if !matches!(self.run, Run::Script(_)) => at,
            Keys::Stored => 2,
            _ => return words,
        };
        // The keys end at the first option, which is in capitals.
        let is_key = |word: &&Bytes| !word.first().is_some_and(u8::is_ascii_uppercase);
        words[at] = words[at + 1..]
            .iter()
            .take_while(is_key)
            .count()
            .to_string()
            .into();
        words
    }
}

fn draw(arguments: &[Argument], rng: &mut Rng, word: Draw<'_>, words: &mut Vec<Bytes>) {
    for argument in arguments {
        for _ in 0..rng.between(
            u64::from(!argument.is_optional),
            if argument.repeats { 3 } else { 1 },
        ) {
            match &argument.kind {
                Kind::Token(token) => words.push((*token).into()),
                Kind::Name(name) => words.push(word(name, rng).into()),
                Kind::Choice(choices) => draw(
                    &choices[rng.below(choices.len() as u64) as usize],
                    rng,
                    word,
                    words,
                ),
            }
        }
    }
}

/// Draws a plausible word for a name in a syntax. There are few keys, so that commands interact.
pub fn random_word(name: &str, rng: &mut Rng) -> String {
    let choices = match name {
        "key" | "destination" => "a b c d",
        "value" | "argument" => "1 7 -20 2.5 leader follower flower",
        "fraction" => "0.5 -1.25 3 1e3",
        "pattern" => "* ? [a-c] [^a] b*",
        "database" | "bit" | "numkeys" => "0 1",
        "encoding" => "i1 u1 i5 u8 i16 u63 i64",
        "field" | "member" | "element" | "pivot" => "a b c 7 leader",
        "score" | "weight" => "1 1 2 0.1 -2.5 0 1e100 inf -inf",
        "min" | "max" => "1 (1 2 0 -2.5 (0.1 +inf -inf",
        "min-name" | "max-name" => "- + [a (a [c (leader",
        "entry-id" => "1 1-1 2-0 3-5 9",
        "new-id" => "* 1-* 2-0 3-* 3-5 9 11-*",
        "min-id" | "max-id" => "- + 1 (1-1 3 (3-5 9",
        "after-id" => "0 1-1 3 $",
        "group" => "g g g h",
        "consumer" => "ann bob",
        "pending-id" => "> > > 0 1-1",
        "idle-milliseconds" => "0 0 50 20000",
        "key-pattern" => "* # nosort *->a",
        "timeout" => "0.001",
        "wait-milliseconds" => "1",
        "cursor" => "0",
        "type" => "string list",
        "seconds" | "unix-seconds" => "1 2 60",
        "milliseconds" | "unix-milliseconds" => "50 700 20000",
        "offset" | "count" | "length" => "0 1 3 8 21",
        _ => "0 1 2 5 13 200 -1 -2 -9",
    };

    let choices = Vec::from_iter(choices.split(' '));
    choices[rng.below(choices.len() as u64) as usize].into()
}

#[cfg(test)]
mod tests {
    use super::{random_word, sequence};
    use crate::{COMMANDS, find};
    use flotilla_types::Rng;

    #[test]
    fn the_syntax_of_every_row_agrees_with_its_arity_and_its_keys() {
        let mut rng = Rng::new(1);
        for row in COMMANDS {
            let mut rest = row.syntax;
            sequence(&mut rest);
            assert_eq!(rest, "", "{}", row.name);
            for _ in 0..50 {
                let words = row.random(&mut rng, &mut |name, rng| match name {
                    "key" | "destination" => "key".into(),
                    _ => random_word(name, rng),
                });
                assert!(find(&words).is_ok(), "{words:?}");
                let keys = words[1..].iter().filter(|word| *word == "key");
                assert!(
                    ["eval", "xread"]
                        .iter()
                        .any(|name| row.name.starts_with(name))
                        || row.keys(&words).eq(keys),
                    "{words:?}"
                );
            }
        }
    }
}
