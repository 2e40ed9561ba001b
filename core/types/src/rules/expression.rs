//! An expression over whole numbers that is true or false. It has no loops and no calls.
//!
//! It is kept as its words, one byte each, so that it can be copied with the known bugs. One reader
//! both checks and evaluates it: that reads every word whatever the values are, so an expression
//! that was read once can't fail later.

use super::RuleKind;
use crate::error::did_you_mean;
use core::fmt;

/// The code of a word is its place here, from 1. Longer signs come before their beginnings.
const SIGNS: [&str; 21] = [
    "or", "||", "and", "&&", "==", "!=", "<=", ">=", "<", ">", "+", "-", "*", "/", "not", "!", "(",
    ")", "true", "false", "none",
];
/// The code of a rule's first value.
const FIRST_VALUE: u8 = 64;
/// The code of the number 0.
const ZERO: u8 = 128;
const LARGEST_NUMBER: u8 = 100;

/// How tightly signs bind. `not` lies between `and` and the comparisons, as in Python.
const OR: u8 = 1;
const AND: u8 = 2;
const COMPARISON: u8 = 3;
const SUM: u8 = 4;
const PRODUCT: u8 = 5;

/// A reader's version of one rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Expression {
    kind: RuleKind,
    /// Zeros follow the last word.
    words: [u8; Expression::WORDS],
}

/// Why a text is no expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("column {column}: {message}")]
#[non_exhaustive]
pub struct ExpressionError {
    /// From 1, in characters.
    pub column: usize,
    pub message: String,
}

impl Expression {
    /// The most names, numbers and signs that it can have.
    pub const WORDS: usize = 64;

    /// # Errors
    /// What is wrong in the text, and at which column.
    pub fn parse(kind: RuleKind, text: &str) -> Result<Expression, ExpressionError> {
        let wrong = |offset: usize, message: String| ExpressionError {
            column: text[..offset].chars().count() + 1,
            message,
        };
        let mut words = [0; Expression::WORDS];
        let mut offsets = [text.trim_end().len(); Expression::WORDS + 1];
        let (mut rest, mut count) = (text.trim_start(), 0);
        while !rest.is_empty() {
            let offset = text.len() - rest.len();
            if count == Expression::WORDS {
                let message = format!("a rule has at most {count} names, numbers and signs");
                return Err(wrong(offset, message));
            }
            let (code, length) = first_word(kind, rest).map_err(|why| wrong(offset, why))?;
            (words[count], offsets[count]) = (code, offset);
            (rest, count) = (rest[length..].trim_start(), count + 1);
        }
        let expression = Expression { kind, words };
        match expression.evaluate(&[]) {
            Ok(_) => Ok(expression),
            Err((place, why)) => Err(wrong(offsets[place], why.into())),
        }
    }

    #[must_use]
    pub fn kind(&self) -> RuleKind {
        self.kind
    }

    /// `values` are those of [`RuleKind::values`]; a missing one is 0.
    #[must_use]
    pub fn holds(&self, values: &[u64]) -> bool {
        self.evaluate(values) == Ok(true)
    }

    fn evaluate(&self, values: &[u64]) -> Result<bool, Problem> {
        let mut reader = Reader {
            words: &self.words,
            values,
            place: 0,
        };
        let value = reader.expression(OR)?;
        match (reader.code(), value) {
            (0, Value::Truth(truth)) => Ok(truth),
            (0, Value::Number(_)) => Err((
                0,
                "this is a number, but a rule is true or false. Compare it with another",
            )),
            _ if reader.sign() == ")" => Err((reader.place, "this `)` has no `(`")),
            _ => Err((reader.place, "a sign such as `and` or `==` is missing here")),
        }
    }
}

/// The code and the length of the word that `text` begins with.
fn first_word(kind: RuleKind, text: &str) -> Result<(u8, usize), String> {
    let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let name = &text[..text.bytes().take_while(is_letter).count()];
    let is_here = |sign: &&str| match name {
        "" => text.starts_with(sign),
        name => name == *sign,
    };
    if let Some(place) = SIGNS.iter().position(is_here) {
        return Ok((place as u8 + 1, SIGNS[place].len()));
    }
    let names = || kind.values().iter().map(|(name, _)| *name);
    if let Some(place) = names().position(|known| known == name) {
        return Ok((FIRST_VALUE + place as u8, name.len()));
    }
    match (text.as_bytes()[0], name.parse::<u64>()) {
        (_, Ok(number)) if number <= LARGEST_NUMBER.into() => Ok((ZERO + number as u8, name.len())),
        (b'0'..=b'9', _) => Err(format!(
            "a number is a whole one from 0 to {LARGEST_NUMBER}"
        )),
        (b'=', _) => Err("compare with `==`, `!=`, `<=` or `>=`".into()),
        _ if name.is_empty() => Err("a rule can't have this character. It has and, or, not, \
                                     == != < <= > >= + - * / and parentheses"
            .into()),
        _ => {
            let words = SIGNS
                .into_iter()
                .filter(|sign| sign.as_bytes()[0].is_ascii_lowercase());
            let advice = did_you_mean(name, names().chain(words));
            let name = &name[..name.len().min(40)];
            Err(format!("there is no `{name}`{advice}"))
        }
    }
}

fn sign(code: u8) -> &'static str {
    let place = usize::from(code).wrapping_sub(1);
    SIGNS.get(place).copied().unwrap_or_default()
}

/// With one space between words, whatever the text had.
impl fmt::Display for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut before = "(";
        for code in self.words.into_iter().take_while(|code| *code != 0) {
            if !matches!(before, "(" | "!") && sign(code) != ")" {
                f.write_str(" ")?;
            }
            before = sign(code);
            match code {
                ZERO.. => write!(f, "{}", u64::from(code - ZERO))?,
                FIRST_VALUE.. => {
                    f.write_str(self.kind.values()[usize::from(code - FIRST_VALUE)].0)?
                }
                _ => f.write_str(before)?,
            }
        }
        Ok(())
    }
}

#[derive(Clone, Copy)]
enum Value {
    Number(i64),
    Truth(bool),
}

/// The place of a word, and what is wrong there.
type Problem = (usize, &'static str);

struct Reader<'a> {
    words: &'a [u8],
    values: &'a [u64],
    place: usize,
}

impl Reader<'_> {
    fn code(&self) -> u8 {
        self.words.get(self.place).copied().unwrap_or(0)
    }

    fn sign(&self) -> &'static str {
        sign(self.code())
    }

    /// Reads on while the signs bind at least as tightly as `least`.
    fn expression(&mut self, least: u8) -> Result<Value, Problem> {
        let mut left = self.operand()?;
        loop {
            let (place, sign) = (self.place, self.sign());
            let binds = match sign {
                "or" | "||" => OR,
                "and" | "&&" => AND,
                "==" | "!=" | "<=" | ">=" | "<" | ">" => COMPARISON,
                "+" | "-" => SUM,
                "*" | "/" => PRODUCT,
                _ => return Ok(left),
            };
            if binds < least {
                return Ok(left);
            }
            self.place += 1;
            if sign == "/" && self.code() <= ZERO {
                return Err((self.place, "divide by a number from 1 on, such as 2"));
            }
            let right = self.expression(binds + 1)?;
            left = combine(left, (sign, binds), right).map_err(|why| (place, why))?;
        }
    }

    fn operand(&mut self) -> Result<Value, Problem> {
        let (place, code) = (self.place, self.code());
        self.place += 1;
        match (code, sign(code)) {
            (ZERO.., _) => Ok(Value::Number((code - ZERO).into())),
            (FIRST_VALUE.., _) => {
                let value = self.values.get(usize::from(code - FIRST_VALUE));
                let value = value.copied().unwrap_or(0);
                Ok(Value::Number(value.try_into().unwrap_or(i64::MAX)))
            }
            (_, "none") => Ok(Value::Number(0)),
            (_, "true") => Ok(Value::Truth(true)),
            (_, "false") => Ok(Value::Truth(false)),
            (_, "not" | "!") => match self.expression(COMPARISON)? {
                Value::Truth(truth) => Ok(Value::Truth(!truth)),
                Value::Number(_) => Err((place, "this needs a comparison after it, not a number")),
            },
            (_, "(") => {
                let value = self.expression(OR)?;
                match (self.code(), self.sign()) {
                    (_, ")") => self.place += 1,
                    (0, _) => return Err((place, "this `(` has no `)`")),
                    _ => return Err((self.place, "a sign such as `and` or `==` is missing here")),
                }
                Ok(value)
            }
            _ => Err((place, "a name or a number is missing here")),
        }
    }
}

/// Arithmetic stops at the ends of the range, and division drops the remainder.
fn combine(left: Value, (sign, binds): (&str, u8), right: Value) -> Result<Value, &'static str> {
    use Value::{Number, Truth};
    Ok(match (left, right) {
        (Truth(left), Truth(right)) if binds == OR => Truth(left || right),
        (Truth(left), Truth(right)) if binds == AND => Truth(left && right),
        _ if binds <= AND => return Err("this needs a comparison on each side, not a number"),
        (Number(left), Number(right)) => match sign {
            "==" => Truth(left == right),
            "!=" => Truth(left != right),
            "<=" => Truth(left <= right),
            ">=" => Truth(left >= right),
            "<" => Truth(left < right),
            ">" => Truth(left > right),
            "+" => Number(left.saturating_add(right)),
            "-" => Number(left.saturating_sub(right)),
            "*" => Number(left.saturating_mul(right)),
            _ => Number(left / right.max(1)),
        },
        _ => return Err("this needs a number on each side. Join comparisons with `and`"),
    })
}
