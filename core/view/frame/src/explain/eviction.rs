//! Captions for expiry and eviction, including the leader's questions to the model service, which
//! suggests keys to evict.

use super::user_text::code;
use super::{
    Explanation, count, detail, dissertation, list, ms, number, span, story, truncate_words,
};
use flotilla_cache::eviction::Parameters;
use flotilla_cache::{EvictionPolicy, RemovalReason, Removed, SessionId, text};
use flotilla_replica::AnswerFlaw;
use flotilla_types::{Duration, Index, NodeId};

const RULE: &str = "The model suggests, the log decides";
const SOURCE: &str = "docs/how/cache.md, eviction";

pub(super) fn removed(node: NodeId, index: Index, removed: &[Removed]) -> Explanation {
    let with_reason = |why: fn(RemovalReason) -> bool| -> Vec<&Removed> {
        removed.iter().filter(|removal| why(removal.why)).collect()
    };
    let expired = with_reason(|why| why == RemovalReason::Expired);
    let chosen = with_reason(|why| why == RemovalReason::EvictedByModel);
    let evicted = with_reason(|why| matches!(why, RemovalReason::Evicted(_)));
    let removed_keys = keys(removed);

    let caption = if expired.len() == removed.len() {
        let they_have = if removed.len() == 1 {
            "it has"
        } else {
            "they have"
        };
        format!("{node} removes {removed_keys}: {they_have} expired.")
    } else if chosen.len() == removed.len() {
        let them = if removed.len() == 1 { "it" } else { "them" };
        format!("{node} evicts {removed_keys}: the model suggested {them}.")
    } else if expired.is_empty() {
        format!("{node} evicts {removed_keys} to make room.")
    } else {
        format!("{node} removes {removed_keys}: some have expired, others make room.")
    };

    let parts = [
        ("Expired", expired),
        ("Suggested by the model", chosen),
        ("Evicted", evicted),
    ];
    let parts = parts.iter().filter(|(_, removals)| !removals.is_empty());
    let parts = parts.map(|(what, removals)| {
        let by = match removals[0].why {
            RemovalReason::Evicted(policy) => format!(" by {}", deciding_policy(policy)),
            RemovalReason::Expired | RemovalReason::EvictedByModel => String::new(),
        };
        format!("{what}{by}: {}.", names(removals))
    });
    let parts: Vec<String> = parts.collect();
    let reason = format!(
        "This is part of applying entry {index}. {}",
        parts.join(" ")
    );

    let rule = match removed.first().map(|removed| removed.why) {
        Some(RemovalReason::Expired) => "Keys expire in log time",
        _ => "Eviction depends on the log alone",
    };
    detail("removed", caption, Some(reason)).by(rule, "docs/how/cache.md")
}

/// Returns the policy that picks a key when no model does. The learned policy uses S3-FIFO then.
pub fn deciding_policy(configured: EvictionPolicy) -> EvictionPolicy {
    match configured {
        EvictionPolicy::Learned => EvictionPolicy::S3Fifo,
        other => other,
    }
}

/// Names one key, or counts several: `key-7`, or `three keys`.
fn keys(removed: &[Removed]) -> String {
    match removed {
        [one] => code(&truncate_words(text(&one.key), 5)),
        several => count(several.len() as u64, "key", "keys"),
    }
}

/// Lists the first keys and the total size: `a, b and c (90 bytes)`, or
/// `a, b, c and nine more (200 bytes)`.
fn names(removed: &[&Removed]) -> String {
    const MAX_NAMED: usize = 3;
    let names = removed
        .iter()
        .take(MAX_NAMED)
        .map(|removed| code(&text(&removed.key)));
    let more = removed.len().saturating_sub(MAX_NAMED) as u64;
    let more = (more > 0).then(|| format!("{} more", number(more)));
    let bytes: u64 = removed.iter().map(|removed| removed.size).sum();
    format!("{} ({bytes} bytes)", list(names.chain(more)))
}

pub(super) fn sessions_expired(node: NodeId, sessions: &[SessionId]) -> Explanation {
    let (which, they_were) = match sessions {
        [one] => (format!("session {one}"), "it was"),
        several => (
            count(several.len() as u64, "session", "sessions"),
            "they were",
        ),
    };
    detail(
        "session-expired",
        format!("{node} closes {which}: {they_were} silent for too long."),
        Some(format!(
            "By the time in the log, nothing came from {} for longer than a session lasts.",
            list(sessions)
        )),
    )
    .by("Client sessions", &dissertation("6.3"))
}

pub(super) fn model_asked(node: NodeId, request: u64, candidates: u64, bytes: u64) -> Explanation {
    detail(
        "model-asked",
        format!("{node} asks the model which of {candidates} keys to evict."),
        Some(format!(
            "The cache is almost full: {bytes} bytes must go. This is question {request}."
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn model_answered(
    node: NodeId,
    request: u64,
    after: Duration,
    chosen: u64,
    bytes: u64,
) -> Explanation {
    detail(
        "model-answered",
        format!(
            "{node} gets the model's answer and proposes to evict {}.",
            count(chosen, "key", "keys")
        ),
        Some(format!(
            "Question {request} was answered after {}. The keys with the lowest scores go; they have \
             {bytes} bytes.",
            ms(after.as_micros())
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn model_of_no_use(node: NodeId, request: u64, flaw: AnswerFlaw) -> Explanation {
    let what = match flaw {
        AnswerFlaw::Late { .. } => "gets no answer from the model",
        AnswerFlaw::Unreachable => "can't reach the model",
        AnswerFlaw::Missing { .. }
        | AnswerFlaw::NotANumber { .. }
        | AnswerFlaw::OutOfRange { .. }
        | AnswerFlaw::Repeated { .. }
        | AnswerFlaw::Unknown { .. } => "can't use the model's answer",
    };

    let reason = match flaw {
        AnswerFlaw::Late { waited } => format!("{node} waited {}.", ms(waited.as_micros())),
        AnswerFlaw::Unreachable => "The model service is down.".into(),
        AnswerFlaw::Missing { scored, asked } => {
            format!(
                "The model scored {} of {} keys.",
                number(scored),
                number(asked)
            )
        }
        AnswerFlaw::NotANumber { entry } => format!("The score of {entry} is not a number."),
        AnswerFlaw::OutOfRange { entry } => format!("The score of {entry} is not between 0 and 1."),
        AnswerFlaw::Repeated { entry } => format!("The model scored {entry} twice."),
        AnswerFlaw::Unknown { entry } => {
            format!("The model scored {entry}, which was not in the question.")
        }
    };
    story(
        "model-of-no-use",
        format!("{node} {what}, so the eviction policy decides."),
        Some(format!("{reason} This was question {request}.")),
    )
    .by(RULE, SOURCE)
}

pub(super) fn model_paused(node: NodeId, failures: u32, pause: Duration) -> Explanation {
    story(
        "model-paused",
        format!(
            "{node} stops asking the model for {} after {}.",
            span(pause),
            count(u64::from(failures), "bad answer", "bad answers")
        ),
        None,
    )
    .by(RULE, SOURCE)
}

pub(super) fn model_back(node: NodeId) -> Explanation {
    story(
        "model-back",
        format!("{node} uses the model again: its answer was good."),
        None,
    )
    .by(RULE, SOURCE)
}

pub(super) fn reads_flushed(node: NodeId, index: Index, keys: u64) -> Explanation {
    let keys = count(keys, "key", "keys");
    detail(
        "reads-flushed",
        format!("{node} appends entry {index} to record reads of {keys}."),
        Some("The cache is nearly full, so all servers must know which keys are in use.".into()),
    )
    .by("Eviction depends on the log alone", SOURCE)
}

pub(super) fn new_parameters(node: NodeId, parameters: Parameters) -> Explanation {
    story(
        "new-parameters",
        format!("{node} evicts by new parameters: {parameters}."),
        Some("They had fewer misses in the leader's shadow caches.".into()),
    )
    .by("The leader chooses the parameters of eviction, and all servers change them at the same entry.", SOURCE)
}
