//! Each command gets one reply. While nothing fails, it gets it soon, however many others are sent meanwhile, and
//! each idle worker gets a share of the jobs.

use super::history::{History, News, Op, Topic};
use super::{Judged, SOON};
use flotilla_sim::ClosedBy;
use flotilla_types::Instant;
use std::collections::BTreeMap;

/// Of so many jobs, each idle worker gets at least a tenth.
const SHARED_JOBS: usize = 150;

/// Whether it may wait for an element. The keys `own:…` get theirs from the command before.
fn may_block(history: &History, op: &Op) -> bool {
    let is_pushed = || history.before(op).next().is_some_and(Op::is_done);
    let blocks = op.calls.first().filter(|call| {
        ["BL", "BR", "BZ"]
            .iter()
            .any(|it| call.name().starts_with(it))
    });
    blocks.is_some_and(|call| !(call.key().starts_with("own:") && is_pushed()))
}

pub(super) fn judge(history: &History, news: &News, is_calm: bool) -> Judged {
    match *news {
        News::Unasked(ref reply) => Err(format!("a client gets {reply:?}, and has asked nothing")),
        News::Ended(op) => {
            let (op, error) = (&history[op], &history[op].error);
            let is_down = ["CLUSTERDOWN", "UNCERTAIN"]
                .iter()
                .any(|code| error.starts_with(code));
            match is_calm && is_down
                || error.contains("unexpected answer")
                || error.contains("not RESP2")
            {
                true => Err(format!("{op} gets {error}")),
                false => Ok(()),
            }
        }
        News::Closed {
            by: ClosedBy::Server,
            unanswered: Some(op),
            ..
        } if !may_block(history, &history[op]) => Err(format!(
            "the server closes the connection, and {} gets no reply",
            history[op]
        )),
        News::Closed {
            by: ClosedBy::CutOff(why),
            ..
        } if is_calm => Err(format!("a subscriber is closed: {why}")),
        _ => Ok(()),
    }
}

pub(super) fn look(history: &History, now: Instant) -> Judged {
    for connection in history.open.values().filter(|it| it.since + SOON < now) {
        let oldest = connection
            .pending
            .iter()
            .flatten()
            .next()
            .map(|op| &history[*op]);
        if let Some(op) = oldest.filter(|op| !may_block(history, op)) {
            return Err(format!(
                "{op} has no reply after {SOON}, and nothing has failed"
            ));
        }
    }
    Ok(())
}

pub(super) fn judge_shares(history: &History) -> Judged {
    let mut shares = BTreeMap::new();
    for pop in history
        .of(Topic::Shares)
        .filter(|op| op.calls[0].name() == "BLPOP")
    {
        *shares.entry(pop.client).or_insert(0) += usize::from(pop.is_done());
    }
    let all: usize = shares.values().sum();
    match shares
        .iter()
        .find(|(_, own)| all >= SHARED_JOBS && **own * 10 < all)
    {
        Some((client, own)) => Err(format!(
            "the idle worker of {client} has got {own} of {all} jobs"
        )),
        None => Ok(()),
    }
}
