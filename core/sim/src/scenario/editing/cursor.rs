//! Finds the context of the editor's cursor in a scenario file, for autocompletion. It reads only
//! tokens, because an unfinished text is not valid TOML.

use core::ops::Range;
use toml_parser::Source;
use toml_parser::lexer::TokenKind;

/// What may come next. Each number is the index of a [`Scope`].
#[derive(Clone, Copy)]
pub(super) enum Expected<'a> {
    Nothing,
    /// The name of a table, after `[` or `[[`.
    Header {
        is_list: bool,
    },
    Name(usize),
    Equals(usize, &'a str),
    Value(usize, &'a str),
    /// An item in the list that is the value of this field.
    Row(usize, &'a str),
}

/// The top of the file, a table, or a row in braces.
#[derive(Default)]
pub(super) struct Scope<'a> {
    /// The name of the table, or of the field that has the row. Empty for the top.
    pub name: &'a str,
    pub is_row: bool,
    /// Names and values, without quotes. The value of a list or a row is empty.
    pub fields: Vec<(&'a str, &'a str)>,
}

impl<'a> Scope<'a> {
    pub fn get(&self, name: &str) -> Option<&'a str> {
        let (_, value) = self.fields.iter().find(|(field, _)| *field == name)?;
        Some(value)
    }
}

pub(super) struct Cursor<'a> {
    pub expected: Expected<'a>,
    /// The word that is being typed, with its quotes.
    pub word: Range<usize>,
    /// The scopes of the whole text, the top first.
    pub scopes: Vec<Scope<'a>>,
    /// How many scopes begin before the cursor.
    pub before: usize,
}

pub(super) fn cursor(text: &str, at: usize) -> Cursor<'_> {
    let mut reader = Reader {
        scopes: vec![Scope::default()],
        table: 0,
        open: Vec::new(),
    };

    let mut expected = Expected::Name(0);
    let mut found = None;
    let mut before = 0;
    for token in Source::new(text).lex() {
        let kind = token.kind();
        let span = token.span().start()..token.span().end();
        let raw = &text[span.clone()];
        let is_inside = span.start < at && at <= span.end;
        if found.is_none() {
            before = reader.scopes.len();
            found = match kind {
                TokenKind::Comment if is_inside => Some((Expected::Nothing, at..at)),
                // An unclosed string's token takes the rest of the line, so end the word at the
                // cursor.
                _ if is_word(kind) && is_inside && is_unclosed(raw) => {
                    Some((expected, span.start..at))
                }
                _ if is_word(kind) && is_inside => Some((expected, span)),
                _ if span.end > at || kind == TokenKind::Eof => Some((expected, at..at)),
                _ => None,
            };
        }
        expected = reader.after(expected, kind, raw.trim_matches(['"', '\'']));
    }

    let (expected, word) = found.unwrap_or((Expected::Nothing, at..at));
    Cursor {
        expected,
        word,
        scopes: reader.scopes,
        before,
    }
}

fn is_word(kind: TokenKind) -> bool {
    kind == TokenKind::Atom || kind.encoding().is_some()
}

fn is_unclosed(word: &str) -> bool {
    word.strip_prefix('"')
        .is_some_and(|rest| !rest.ends_with('"'))
}

struct Reader<'a> {
    scopes: Vec<Scope<'a>>,
    /// The scope of the last header.
    table: usize,
    /// What follows a comma in each list and row that has begun.
    open: Vec<Expected<'a>>,
}

impl<'a> Reader<'a> {
    /// Consumes one token, and returns what is expected after it.
    fn after(&mut self, expected: Expected<'a>, kind: TokenKind, word: &'a str) -> Expected<'a> {
        use Expected::{Equals, Header, Name, Nothing, Row, Value};
        match (kind, expected) {
            (TokenKind::Newline, _) if self.open.is_empty() => Name(self.table),
            (TokenKind::Newline | TokenKind::Whitespace | TokenKind::Comment, _) => expected,
            (TokenKind::LeftSquareBracket, Name(_)) => Header { is_list: false },
            (TokenKind::LeftSquareBracket, Header { .. }) => Header { is_list: true },
            (TokenKind::LeftSquareBracket, Value(scope, name) | Row(scope, name)) => {
                self.enter(Row(scope, name))
            }
            (TokenKind::LeftCurlyBracket, Value(_, name) | Row(_, name)) => {
                let row = self.add_scope(name, true);
                self.enter(Name(row))
            }
            (TokenKind::RightSquareBracket | TokenKind::RightCurlyBracket, _) => {
                self.open.pop();
                Nothing
            }
            (TokenKind::Comma, _) => self.open.last().copied().unwrap_or(Nothing),
            (TokenKind::Equals, Equals(scope, name)) => {
                self.scopes[scope].fields.push((name, ""));
                Value(scope, name)
            }
            (_, Header { .. }) if is_word(kind) => {
                self.table = self.add_scope(word, false);
                Nothing
            }
            (_, Name(scope)) if is_word(kind) => Equals(scope, word),
            (_, Value(scope, name)) if is_word(kind) => {
                self.scopes[scope].fields.pop();
                self.scopes[scope].fields.push((name, word));
                Nothing
            }
            _ => Nothing,
        }
    }

    fn enter(&mut self, inside: Expected<'a>) -> Expected<'a> {
        self.open.push(inside);
        inside
    }

    fn add_scope(&mut self, name: &'a str, is_row: bool) -> usize {
        let fields = Vec::new();
        self.scopes.push(Scope {
            name,
            is_row,
            fields,
        });
        self.scopes.len() - 1
    }
}
