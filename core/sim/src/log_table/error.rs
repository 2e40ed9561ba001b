//! Says why a string is not a table of logs.

use super::LogTable;
use crate::bounds;
use flotilla_types::Term;

/// What is wrong or ambiguous in the text of a [`LogTable`], and where.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}: {problem}")]
pub struct TableError {
    /// The line, counted from 1.
    pub line: usize,
    problem: Problem,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Problem {
    #[error("there is no log. Write a line for each server, such as \"S1: 1 1 2\"")]
    NoServer,
    #[error("the text is longer than {} KiB. Leave out all but the logs", LogTable::MAX_TEXT >> 10)]
    LongText,
    #[error("a table has at most {} servers", bounds::NODES)]
    ManyServers,
    #[error("a log has at most {} entries", LogTable::MAX_ENTRIES)]
    ManyEntries,
    #[error(
        "\"{0:.20}\" is not a term. Write a line for each server, such as \"S1: 1 1 2\" or \"S2: 1 down\""
    )]
    NoTerm(String),
    #[error("terms go from 1 to {max}, so {0:.20} is not one. Put a space between two terms", max = LogTable::MAX_TERM)]
    HighTerm(String),
    #[error("terms begin at 1. Leave out a placeholder of term 0, or add 1 to every term")]
    TermZero,
    #[error(
        "{0} could be one term or several. Put spaces between terms, or add the line \"term {0}\""
    )]
    JoinedTerms(Term),
    #[error("an entry follows an empty place, but a log has no gaps. Give each entry its term")]
    Gap,
    #[error(
        "this could be one log or several. Give each server a line, and separate all its terms alike"
    )]
    MixedSeparators,
    #[error(
        "a name has up to {} letters, digits and spaces, as in \"Server 1: 1 1 2\"",
        LogTable::MAX_NAME
    )]
    BadName,
    #[error(
        "\"{0}\" doesn't name one server. Give each its own name and a colon, as in \"Server 1: 1 1 2\""
    )]
    UnclearName(String),
    #[error("this log has no name, but others have. Name all servers or none")]
    MissingName,
    #[error(
        "this could be a title or a server. Put # before a title. Write a server as \"{0}: 1 2\", or \"{0}: -\" if its log is empty"
    )]
    Title(String),
    #[error(
        "a header must count the indexes up by one, from 1 or higher. Write a row for each server below it"
    )]
    Header,
    #[error(
        "a log ends at index {} at the latest. Begin the header at a lower index",
        LogTable::MAX_ENTRIES
    )]
    HighIndex,
    #[error(
        "this could be a header or a server. Begin a header with \"index\", or put a colon after the name"
    )]
    HeaderOrServer,
    #[error("all servers share one present term. Give it once, as in \"term 7\"")]
    PresentTerm,
    #[error(
        "the present term is lower than an entry's. Write \"term {0}\" or higher, or remove this line"
    )]
    LowPresentTerm(Term),
}

impl Problem {
    pub(super) fn at(self, line: usize) -> TableError {
        TableError {
            line,
            problem: self,
        }
    }
}
