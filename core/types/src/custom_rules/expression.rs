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
const SYMBOLS: [&str; 21] = [
    "or", "||", "and", "&&", "==", "!=", "<=", ">=", "<", ">", "+", "-", "*", "/", "not", "!", "(",
    ")", "true", "false", "none",
];
/// The code of a rule's first value.
const FIRST_VALUE: u8 = 64;
/// The code of the number 0.
const FIRST_LITERAL: u8 = 128;
const MAX_LITERAL: u8 = 100;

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

/// Why a string is no expression.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("column {column}: {message}")]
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
        let error_at = |offset: usize, message: String| ExpressionError {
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
                return Err(error_at(offset, message));
            }
            let (code, length) = first_token(kind, rest).map_err(|why| error_at(offset, why))?;
            words[count] = code;
            offsets[count] = offset;
            rest = rest[length..].trim_start();
            count += 1;
        }

        let expression = Expression { kind, words };
        // Evaluate once with all values 0, only to find errors of syntax and type.
        match expression.evaluate(&[]) {
            Ok(_) => Ok(expression),
            Err((position, why)) => Err(error_at(offsets[position], why.into())),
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

    fn evaluate(&self, values: &[u64]) -> Result<bool, ParseError> {
        let mut parser = Parser {
            words: &self.words,
            values,
            position: 0,
        };
        let value = parser.expression(OR)?;
        match (parser.code(), value) {
            (0, Value::Bool(truth)) => Ok(truth),
            (0, Value::Number(_)) => Err((
                0,
                "this is a number, but a rule is true or false. Compare it with another",
            )),
            _ if parser.symbol() == ")" => Err((parser.position, "this `)` has no `(`")),
            _ => Err((
                parser.position,
                "a sign such as `and` or `==` is missing here",
            )),
        }
    }
}

/// Returns the code and the length of the token that `text` begins with.
fn first_token(kind: RuleKind, text: &str) -> Result<(u8, usize), String> {
    let is_letter = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let name = &text[..text.bytes().take_while(is_letter).count()];
    let is_here = |symbol: &&str| match name {
        "" => text.starts_with(symbol),
        name => name == *symbol,
    };
    if let Some(position) = SYMBOLS.iter().position(is_here) {
        return Ok((position as u8 + 1, SYMBOLS[position].len()));
    }

    let names = || kind.values().iter().map(|(name, _)| *name);
    if let Some(position) = names().position(|known| known == name) {
        return Ok((FIRST_VALUE + position as u8, name.len()));
    }

    match (text.as_bytes()[0], name.parse::<u64>()) {
        (_, Ok(number)) if number <= MAX_LITERAL.into() => {
            Ok((FIRST_LITERAL + number as u8, name.len()))
        }
        (b'0'..=b'9', _) => Err(format!("a number is a whole one from 0 to {MAX_LITERAL}")),
        (b'=', _) => Err("compare with `==`, `!=`, `<=` or `>=`".into()),
        _ if name.is_empty() => Err("a rule can't have this character. It has and, or, not, \
                                     == != < <= > >= + - * / and parentheses"
            .into()),
        _ => {
            let words = SYMBOLS
                .into_iter()
                .filter(|symbol| symbol.as_bytes()[0].is_ascii_lowercase());
            let advice = did_you_mean(name, names().chain(words));
            let name = &name[..name.len().min(40)];
            Err(format!("there is no `{name}`{advice}"))
        }
    }
}

/// Returns the operator or keyword with this code, or "" for any other code.
fn symbol(code: u8) -> &'static str {
    let position = usize::from(code).wrapping_sub(1);
    SYMBOLS.get(position).copied().unwrap_or_default()
}

/// Writes the expression with normalized spaces.
impl fmt::Display for Expression {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Begin as if after a parenthesis, so that the first token gets no space.
        let mut before = "(";
        for code in self.words.into_iter().take_while(|code| *code != 0) {
            if !matches!(before, "(" | "!") && symbol(code) != ")" {
                f.write_str(" ")?;
            }
            before = symbol(code);
            match code {
                FIRST_LITERAL.. => write!(f, "{}", u64::from(code - FIRST_LITERAL))?,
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
    Bool(bool),
}

/// The position of a token, and what is wrong there.
type ParseError = (usize, &'static str);

/// A precedence-climbing parser that evaluates as it reads.
struct Parser<'a> {
    words: &'a [u8],
    values: &'a [u64],
    position: usize,
}

impl Parser<'_> {
    /// Returns the code of the current token, or 0 at the end.
    fn code(&self) -> u8 {
        self.words.get(self.position).copied().unwrap_or(0)
    }

    fn symbol(&self) -> &'static str {
        symbol(self.code())
    }

    /// Evaluates tokens as long as the operators have a precedence of at least `min_precedence`.
    fn expression(&mut self, min_precedence: u8) -> Result<Value, ParseError> {
        let mut left = self.operand()?;
        loop {
            let position = self.position;
            let symbol = self.symbol();
            let precedence = match symbol {
                "or" | "||" => OR,
                "and" | "&&" => AND,
                "==" | "!=" | "<=" | ">=" | "<" | ">" => COMPARISON,
                "+" | "-" => SUM,
                "*" | "/" => PRODUCT,
                _ => return Ok(left),
            };
            if precedence < min_precedence {
                return Ok(left);
            }
            self.position += 1;
            // Only the literals from 1 on have codes above `FIRST_LITERAL`, so this rules out
            // division by zero.
            if symbol == "/" && self.code() <= FIRST_LITERAL {
                return Err((self.position, "divide by a number from 1 on, such as 2"));
            }
            let right = self.expression(precedence + 1)?;
            left =
                apply_operator(left, symbol, precedence, right).map_err(|why| (position, why))?;
        }
    }

    fn operand(&mut self) -> Result<Value, ParseError> {
        let position = self.position;
        let code = self.code();
        self.position += 1;
        match (code, symbol(code)) {
            (FIRST_LITERAL.., _) => Ok(Value::Number((code - FIRST_LITERAL).into())),
            (FIRST_VALUE.., _) => {
                let value = self.values.get(usize::from(code - FIRST_VALUE));
                let value = value.copied().unwrap_or(0);
                Ok(Value::Number(value.try_into().unwrap_or(i64::MAX)))
            }
            (_, "none") => Ok(Value::Number(0)),
            (_, "true") => Ok(Value::Bool(true)),
            (_, "false") => Ok(Value::Bool(false)),
            (_, "not" | "!") => match self.expression(COMPARISON)? {
                Value::Bool(truth) => Ok(Value::Bool(!truth)),
                Value::Number(_) => {
                    Err((position, "this needs a comparison after it, not a number"))
                }
            },
            (_, "(") => {
                let value = self.expression(OR)?;
                match (self.code(), self.symbol()) {
                    (_, ")") => self.position += 1,
                    (0, _) => return Err((position, "this `(` has no `)`")),
                    _ => {
                        return Err((
                            self.position,
                            "a sign such as `and` or `==` is missing here",
                        ));
                    }
                }
                Ok(value)
            }
            _ => Err((position, "a name or a number is missing here")),
        }
    }
}

/// Applies a binary operator. Arithmetic saturates, and division drops the remainder.
fn apply_operator(
    left: Value,
    symbol: &str,
    precedence: u8,
    right: Value,
) -> Result<Value, &'static str> {
    use Value::{Bool, Number};
    Ok(match (left, right) {
        (Bool(left), Bool(right)) if precedence == OR => Bool(left || right),
        (Bool(left), Bool(right)) if precedence == AND => Bool(left && right),
        _ if precedence <= AND => return Err("this needs a comparison on each side, not a number"),
        (Number(left), Number(right)) => match symbol {
            "==" => Bool(left == right),
            "!=" => Bool(left != right),
            "<=" => Bool(left <= right),
            ">=" => Bool(left >= right),
            "<" => Bool(left < right),
            ">" => Bool(left > right),
            "+" => Number(left.saturating_add(right)),
            "-" => Number(left.saturating_sub(right)),
            "*" => Number(left.saturating_mul(right)),
            _ => Number(left / right.max(1)),
        },
        _ => return Err("this needs a number on each side. Join comparisons with `and`"),
    })
}
