//! A Boolean expression over integers, with which a user replaces a rule of Raft. It has no loops
//! and no calls.
//!
//! It is stored as tokens ("words") of one byte each, so that it is `Copy`, like the injected bugs.
//! One parser both checks and evaluates it. The parser never short-circuits, so an expression that
//! was accepted once can't fail later.

use super::RuleKind;
use crate::error::did_you_mean;
use core::fmt;

/// The operators and keywords. A token's code is its position here, from 1. An operator comes
/// before its prefixes, so that `<=` is not read as `<`.
const SIGNS: [&str; 21] = [
    "or", "||", "and", "&&", "==", "!=", "<=", ">=", "<", ">", "+", "-", "*", "/", "not", "!", "(",
    ")", "true", "false", "none",
];
/// The code of a rule's first value.
const FIRST_VALUE: u8 = 64;
/// The code of the number 0.
const ZERO: u8 = 128;
const LARGEST_NUMBER: u8 = 100;

/// The precedences of operators. `not` lies between `and` and the comparisons, as in Python.
const OR: u8 = 1;
const AND: u8 = 2;
const COMPARISON: u8 = 3;
const SUM: u8 = 4;
const PRODUCT: u8 = 5;

/// A user's version of one rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Expression {
    kind: RuleKind,
    /// The codes of the tokens, padded with zeros.
    words: [u8; Expression::WORDS],
}

/// Why a text is no expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("column {column}: {message}")]
#[non_exhaustive]
pub struct ExpressionError {
    /// The column in characters, counted from 1.
    pub column: usize,
    pub message: String,
}

impl Expression {
    /// The most tokens in an expression.
    pub const WORDS: usize = 64;

    /// Parses and checks an expression for the rule `kind`.
    ///
    /// # Errors
    /// What is wrong in the text, and at which column.
    pub fn parse(kind: RuleKind, text: &str) -> Result<Expression, ExpressionError> {
        let wrong = |offset: usize, message: String| ExpressionError {
            column: text[..offset].chars().count() + 1,
            message,
        };
        let mut words = [0; Expression::WORDS];
        let mut offsets = [text.trim_end().len(); Expression::WORDS + 1];
        let mut rest = text.trim_start();
        let mut count = 0;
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
        // Evaluate once with all values 0, only to find errors of syntax and type.
        match expression.evaluate(&[]) {
            Ok(_) => Ok(expression),
            Err((place, why)) => Err(wrong(offsets[place], why.into())),
        }
    }

    #[must_use]
    pub fn kind(&self) -> RuleKind {
        self.kind
    }

    /// Evaluates the expression. `values` are those of [`RuleKind::values`]; a missing one is 0.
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

/// Returns the code and the length of the word that `text` begins with.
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

/// Returns the operator or keyword with this code, or "" for any other code.
fn sign(code: u8) -> &'static str {
    let place = usize::from(code).wrapping_sub(1);
    SIGNS.get(place).copied().unwrap_or_default()
}

/// Writes the expression with normalized spaces.
impl fmt::Display for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Begin as if after a parenthesis, so that the first token gets no space.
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

/// A precedence-climbing parser that evaluates as it reads.
struct Reader<'a> {
    words: &'a [u8],
    values: &'a [u64],
    place: usize,
}

impl Reader<'_> {
    /// Returns the code of the current token, or 0 at the end.
    fn code(&self) -> u8 {
        self.words.get(self.place).copied().unwrap_or(0)
    }

    fn sign(&self) -> &'static str {
        sign(self.code())
    }

    /// Evaluates tokens as long as the operators have a precedence of at least `least`.
    fn expression(&mut self, least: u8) -> Result<Value, Problem> {
        let mut left = self.operand()?;
        loop {
            let place = self.place;
            let sign = self.sign();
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
            // Only the literals from 1 on have codes above `ZERO`, so this rules out division by
            // zero.
            if sign == "/" && self.code() <= ZERO {
                return Err((self.place, "divide by a number from 1 on, such as 2"));
            }
            let right = self.expression(binds + 1)?;
            left = combine(left, (sign, binds), right).map_err(|why| (place, why))?;
        }
    }

    fn operand(&mut self) -> Result<Value, Problem> {
        let place = self.place;
        let code = self.code();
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

/// Applies a binary operator. Arithmetic saturates, and division drops the remainder.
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
