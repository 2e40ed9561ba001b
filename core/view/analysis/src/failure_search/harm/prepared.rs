//! The prepared runs, each of which shows the harm of one injected bug. They are shorter and
//! clearer than random runs, in which some of these harms hardly ever occur.

use flotilla_sim::Scenario;
use flotilla_types::{Duration, InjectedBug, Instant, Mutants};

/// Scenarios that were written for their bug.
pub(super) const WRITTEN: [(InjectedBug, &str); 5] = [
    (
        InjectedBug::VoteNotDurable,
        include_str!("vote-not-durable.toml"),
    ),
    (
        InjectedBug::CommitsOlderTerms,
        include_str!("commits-older-terms.toml"),
    ),
    (
        InjectedBug::SingleStepChange,
        include_str!("single-step-change.toml"),
    ),
    (
        InjectedBug::NoWaitAfterRestart,
        include_str!("no-wait-after-restart.toml"),
    ),
    (
        InjectedBug::AnswerToEarlierRun,
        include_str!("answer-to-earlier-run.toml"),
    ),
];

/// A scenario of the menu in which a bug does harm. The name and description are those of the run
/// with that bug.
struct Borrowed {
    bug: InjectedBug,
    text: &'static str,
    /// Where the run is cut off, some time after its harm.
    end: Duration,
    name: &'static str,
    about: &'static str,
}

macro_rules! menu_scenario {
    ($id:literal) => {
        include_str!(concat!("../../../../../../tests/scenarios/", $id, ".toml"))
    };
}

const BORROWED: [Borrowed; 11] = [
    Borrowed {
        bug: InjectedBug::RecoveryIgnoresIdentity,
        text: menu_scenario!("another-life-believed"),
        end: Duration::millis(15000),
        name: "Writes are skipped",
        about: "n3 trusts the snapshot of a former cluster, and skips the new entries. c1 writes \
                a key, reads it from n3, and finds nothing.",
    },
    Borrowed {
        bug: InjectedBug::RecoveryClampsCommit,
        text: menu_scenario!("log-lost-believed"),
        end: Duration::millis(11000),
        name: "A vote without a log",
        about: "n3 loses its log, but votes as if nothing were missing. So n1 wins without 20 \
                committed entries, and those writes are lost.",
    },
    Borrowed {
        bug: InjectedBug::VotesWithoutLogCheck,
        text: menu_scenario!("story-crash"),
        end: Duration::millis(4000),
        name: "An outdated log wins",
        about: "n2 votes for n3, which never got blue. So n3 leads without that committed entry, \
                and the write is lost.",
    },
    Borrowed {
        bug: InjectedBug::AppendsWithoutPreviousCheck,
        text: menu_scenario!("story-conflict"),
        end: Duration::millis(2500),
        name: "A wrong entry is committed",
        about: "n1 keeps its own entry 4, although the leader has another one. It commits Rome \
                where the others have Oslo.",
    },
    Borrowed {
        bug: InjectedBug::AnswersBeforeCommit,
        text: menu_scenario!("lost-lock"),
        end: Duration::millis(4000),
        name: "Two clients hold one lock",
        about: "n1 grants c1 a lock before a majority has it, and crashes. The next leader has \
                never heard of the lock, and grants it to c2.",
    },
    Borrowed {
        bug: InjectedBug::ReadsWithoutConfirming,
        text: menu_scenario!("story-read"),
        end: Duration::millis(4000),
        name: "A stale read",
        about: "n1 is cut off, and still believes that it leads. It answers red, although c2 has \
                written blue through the new leader.",
    },
    Borrowed {
        bug: InjectedBug::InstallKeepsState,
        text: menu_scenario!("story-catch-up"),
        end: Duration::millis(4000),
        name: "A cache misses a snapshot",
        about: "n3 takes only the index of the leader's snapshot. Its log looks right, but its \
                cache lacks the writes that it missed.",
    },
    Borrowed {
        bug: InjectedBug::DuplicateAppliedTwice,
        text: menu_scenario!("exactly-once"),
        end: Duration::millis(1000),
        name: "One visit counts twice",
        about: "Entries 13 and 16 are the same increment of c1. n2 applies both, so it counts one \
                visit too many.",
    },
    Borrowed {
        bug: InjectedBug::TrustsOwnDisk,
        text: menu_scenario!("one-old-disk"),
        end: Duration::millis(4000),
        name: "An old disk elects a leader",
        about: "n2 returns from an old copy of its disk, and asks no other server. It wins without \
                the committed entry 4, and that write is lost.",
    },
    Borrowed {
        bug: InjectedBug::IgnoresReportedEntries,
        text: menu_scenario!("one-old-disk"),
        end: Duration::millis(4000),
        name: "A report is ignored",
        about: "n1 reports that entry 4 is committed. n2 wins without it anyway, and that write is \
                lost.",
    },
    Borrowed {
        bug: InjectedBug::IgnoresReportedTerm,
        text: menu_scenario!("old-disk-old-leader"),
        end: Duration::millis(3000),
        name: "An old leader commits",
        about: "n1 stays in term 1, although n3 has reported term 2. So it helps the old leader n2 \
                to commit a second entry 4.",
    },
];

/// Returns the prepared run of a bug, if it has one.
pub(super) fn scenario(bug: InjectedBug) -> Option<Scenario> {
    let parse = |text| Scenario::parse(text).expect("a test reads each prepared run");
    if let Some((_, text)) = WRITTEN.iter().find(|(written, _)| *written == bug) {
        return Some(parse(text));
    }

    let borrowed = BORROWED.iter().find(|borrowed| borrowed.bug == bug)?;
    let mut scenario = Scenario {
        end: Instant::ZERO + borrowed.end,
        name: borrowed.name.into(),
        about: borrowed.about.into(),
        mutants: Mutants::named(&[bug.name().into()]).ok()?,
        expect: Default::default(),
        ..parse(borrowed.text)
    };
    scenario.actions.retain(|timed| timed.at <= scenario.end);
    Some(scenario)
}
