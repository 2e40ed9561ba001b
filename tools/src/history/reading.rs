//! Options for how to interpret Jepsen's events, on the points where other checkers disagree.

use clap::{Args, ValueEnum};
use std::fmt;

#[derive(Args, Clone, Debug, Default, PartialEq, Eq)]
#[command(next_help_heading = "Jepsen histories")]
pub struct Reading {
    /// How to interpret a cas that failed without an error
    #[arg(long, value_enum, value_name = "MEANING", default_value_t)]
    pub failed_cas: FailedCas,
    /// How to interpret a read that returns nil
    #[arg(long, value_enum, value_name = "MEANING", default_value_t)]
    pub nil_read: NilRead,
    /// The initial value of every key, in EDN [default: none]
    #[arg(long, value_name = "VALUE", allow_negative_numbers = true)]
    pub initial: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum FailedCas {
    /// The cas had no effect, as in Jepsen and Knossos
    #[default]
    NoEffect,
    /// The key had a different value, as in Porcupine
    Mismatch,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum NilRead {
    /// The key was absent, as in Porcupine
    #[default]
    Absent,
    /// The key may have had any value, as in Knossos
    Any,
}

/// The options that choose this reading.
impl fmt::Display for Reading {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut options: Vec<String> = Vec::new();
        if self.failed_cas == FailedCas::Mismatch {
            options.push("--failed-cas mismatch".into());
        }
        if self.nil_read == NilRead::Any {
            options.push("--nil-read any".into());
        }
        if let Some(value) = &self.initial {
            options.push(format!("--initial {value}"));
        }

        if options.is_empty() {
            write!(f, "--failed-cas no-effect")
        } else {
            write!(f, "{}", options.join(" "))
        }
    }
}
