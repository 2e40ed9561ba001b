//! Captions for the traffic on clients' Redis connections.

use super::actions::connection_name;
use super::cache::reply_text;
use super::{Explanation, end, quote_code, span, story, trace};
use flotilla_cache::text;
use flotilla_client::OVERLOADED;
use flotilla_sim::{ClosedBy, ConnectionEvent, Traffic};

pub(super) fn is_overload_refusal(event: &ConnectionEvent) -> bool {
    let Traffic::Reply(reply) = &event.traffic else {
        return false;
    };
    reply.trim_ascii_end().strip_prefix(b"-") == Some(OVERLOADED.as_bytes())
}

pub(super) fn explain(event: &ConnectionEvent) -> Explanation {
    let client = event.client;
    let connection = connection_name(event.connection);
    // The caption quotes six words at most. If that cuts the text, the reason has all of it.
    let describe = |start: &str, what: String| {
        let (short, whole) = quote_code(what, 6);
        (
            end(format!("{client} {start} on {connection}: {short}")),
            whole,
        )
    };
    let closed = |why: String| (format!("{client} has lost {connection}."), Some(why));

    let (caption, reason) = match &event.traffic {
        Traffic::Opened { server, .. } => {
            (format!("{client} opens {connection} to {server}."), None)
        }
        Traffic::OpenedSentinel { server } => (
            format!("{client} opens {connection} to {server}'s Sentinel port."),
            Some("That port only names the master, and carries no data.".into()),
        ),
        Traffic::SubstituteNamed { member } => (
            format!("{client}'s server has no leader, and names {member} as the master."),
            Some(format!(
                "Some libraries ask no other server if they get no name. {member} may have a leader, and every \
                 server takes every command. The name changes at most once a second, and prefers members that \
                 the server has heard from recently."
            )),
        ),
        Traffic::Sent(words) => describe("sends", Vec::from_iter(words.iter().map(text)).join(" ")),
        Traffic::Reply(_) if is_overload_refusal(event) => {
            let caption = format!("{client}'s server refuses a write: the cluster is overloaded.");
            let reason = "The write has waited for so long that its answer would come too late. It was never \
                sent, so it has cost the cluster nothing, and the client can safely send it again.";
            return story("traffic", caption, Some(reason.into()));
        }
        Traffic::Reply(reply) => describe("gets an answer", reply_text(reply)),
        Traffic::Message(message) => describe("gets a message", reply_text(message)),
        Traffic::InputEnded => (
            format!("{client} sends nothing more on {connection}."),
            None,
        ),
        Traffic::LateWriteRefused { stood } => (
            format!("{client}'s server refuses a late write on {connection}."),
            Some(format!(
                "The server stood still for {}, and {client} sends nothing more. It may have given up and written \
                 something newer elsewhere. All later commands get an error too.",
                span(*stood)
            )),
        ),
        Traffic::Closed(ClosedBy::Server) => {
            closed("The server has closed it after the last command.".into())
        }
        Traffic::Closed(ClosedBy::CutOff(why)) => {
            closed(format!("The server has closed it: {why}."))
        }
        Traffic::Closed(ClosedBy::ServerDown) => closed("The server's process has ended.".into()),
        Traffic::Closed(ClosedBy::Client) => (format!("{client} has closed {connection}."), None),
    };
    trace("traffic", caption, reason)
}
