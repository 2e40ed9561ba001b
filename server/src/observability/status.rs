//! The output of `flotilla status`: all servers, as the one that was asked knows them.

use crate::cluster::report::Report;
use crate::format::date;
use crate::settings::limits::Limits;
use flotilla_types::words::{count_in_digits, list, sentence};
use flotilla_types::{CalendarTime, Duration, NodeId};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::SocketAddr;

#[derive(Debug, Serialize, Deserialize)]
pub struct Status {
    pub cluster: String,
    /// The server that was asked. Another one's report lasts for two seconds, or until its
    /// connection ends.
    pub asked: u32,
    pub servers: Vec<Report>,
}

/// Returns where clients reach a server. One that listens on all addresses has the host name that
/// the other servers use.
pub(crate) fn client_address(report: &Report) -> String {
    match (
        report.listen.parse::<SocketAddr>(),
        report.address.rsplit_once(':'),
    ) {
        (Ok(listen), Some((host, _))) if listen.ip().is_unspecified() => {
            format!("{host}:{}", listen.port())
        }
        _ => report.listen.clone(),
    }
}

impl Status {
    pub fn leader(&self) -> Option<&Report> {
        let leaders = self
            .servers
            .iter()
            .filter(|server| server.leader == Some(server.node));
        leaders.max_by_key(|server| server.term)
    }

    fn own(&self) -> Option<&Report> {
        self.servers.iter().find(|server| server.node == self.asked)
    }

    /// Tells whether the asked server itself knows a leader. Unlike `leader`, this ignores the
    /// other servers' reports, because a failed leader's last report still says that it leads.
    pub fn has_leader(&self) -> bool {
        self.own().is_some_and(|own| own.leader.is_some())
    }

    /// Tells whether a report claims leadership although a later term has a leader.
    fn is_outdated_leader(&self, server: &Report) -> bool {
        let is_successor =
            |leader: &Report| leader.term > server.term && leader.founding == server.founding;
        server.leader == Some(server.node) && self.leader().is_some_and(is_successor)
    }

    fn facts(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for server in &self.servers {
            if self.is_outdated_leader(server) {
                lines.push(format!(
                    "The report of n{} is outdated: it was the leader in term {}.",
                    server.node, server.term
                ));
            }
        }

        let promises = self.grouped(|server| {
            let wait = server.earlier_promise_ms.map(Duration::millis);
            Vec::from_iter(wait.map(|wait| wait.to_string()))
        });
        lines.extend(promises.map(|(wait, nodes)| {
            format!(
                "A promise from before a restart still binds {nodes}, so a failover may take \
                 {wait}. It ends that long after the next change of leader: run `flotilla transfer`."
            )
        }));

        if let Some(limits) = self
            .leader()
            .into_iter()
            .chain(self.own())
            .find_map(|report| report.limits.as_ref())
        {
            lines.push(sentence(limits));
        }
        // During an upgrade, only some servers know all warnings.
        let warnings =
            self.grouped(|server| server.limits.iter().flat_map(Limits::warnings).collect());
        lines.extend(warnings.map(|(text, _)| format!("Warning: {text}.")));
        let ends = self.grouped(|server| {
            Vec::from_iter(
                server
                    .certificate_end
                    .map(|end| date(CalendarTime(end.saturating_mul(1_000_000)))),
            )
        });
        lines.extend(ends.map(|(end, nodes)| format!("Certificate expiry of {nodes}: {end}.")));
        let known = self
            .servers
            .iter()
            .filter(|server| !server.listen.is_empty());
        let known = Vec::from_iter(
            known.map(|server| format!("n{} at {}", server.node, client_address(server))),
        );
        if !known.is_empty() {
            lines.push(format!(
                "Client addresses (use them with --address): {}. The table shows peer addresses.",
                list(&known)
            ));
        }
        lines
    }

    fn reasons_not_ready(&self) -> Vec<String> {
        let reasons = self.grouped(|server| Vec::from_iter(server.not_ready.clone()));
        Vec::from_iter(reasons.map(|(why, nodes)| format!("{nodes}, not ready: {why}")))
    }

    fn catch_ups(&self) -> Vec<String> {
        let all = self
            .leader()
            .into_iter()
            .flat_map(|leader| &leader.catching_up);
        Vec::from_iter(all.map(|(node, catch_up)| catch_up.text(NodeId(*node)) + "."))
    }

    fn problems(&self) -> Vec<String> {
        let is_shown = |node: &u32| self.servers.iter().any(|server| server.node == *node);
        let all = self.grouped(|server| {
            let alerts = server
                .alerts
                .iter()
                .map(|alert| format!("{}: {}", alert.severity, alert.text));
            let failures = server.unreachable.iter().filter(|(node, _)| is_shown(node));
            alerts
                .chain(failures.map(|(_, why)| format!("connection: {why}")))
                .collect()
        });
        all.map(|(text, nodes)| format!("{nodes}, {text}"))
            .collect()
    }

    /// Returns each text once, with the servers that have it.
    fn grouped(
        &self,
        texts: impl Fn(&Report) -> Vec<String>,
    ) -> impl Iterator<Item = (String, String)> {
        let mut all: Vec<(String, Vec<NodeId>)> = Vec::new();
        for server in &self.servers {
            for text in texts(server) {
                match all.iter_mut().find(|(known, _)| *known == text) {
                    Some((_, nodes)) => nodes.push(NodeId(server.node)),
                    None => all.push((text, vec![NodeId(server.node)])),
                }
            }
        }
        all.into_iter().map(|(text, nodes)| (text, list(&nodes)))
    }

    fn row(&self, server: &Report) -> [String; 8] {
        let or_dash =
            |text: Option<String>| text.filter(|text| !text.is_empty()).unwrap_or("-".into());
        let lag = self.leader().and_then(|leader| {
            leader
                .lags
                .get(&server.node)
                .or((leader.node == server.node).then_some(&0))
        });
        let disk = (server.disk_used_bytes * 100).checked_div(server.disk_capacity_bytes);

        // `member_as` is empty if the server has sent no report. Its role is then a placeholder
        // such as "unreachable", it is not ready, and its lag is not shown.
        let role = match &*server.member_as {
            _ if self.is_outdated_leader(server) => "outdated",
            "" | "voter" => &server.role,
            _ => &server.member_as,
        };
        let mut alerts = Vec::from_iter(server.alerts.iter().map(|alert| &*alert.name));
        alerts.dedup();
        let has_report = !server.member_as.is_empty();
        let is_ready = has_report && server.not_ready.is_none();
        let lag = if has_report { lag } else { None };

        [
            format!("n{}", server.node),
            or_dash(Some(server.address.clone())),
            role.into(),
            if is_ready { "yes" } else { "no" }.into(),
            or_dash(lag.map(u64::to_string)),
            or_dash(disk.map(|percent| format!("{percent}%"))),
            or_dash(Some(server.version.clone())),
            or_dash(Some(alerts.join(","))),
        ]
    }
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.leader() {
            Some(Report {
                node,
                term,
                level,
                keys,
                ..
            }) => writeln!(
                f,
                "Cluster {}: n{node} leads in term {term}, at feature level {level}, with {}.\n",
                self.cluster,
                count_in_digits(*keys, "key")
            )?,
            None => writeln!(
                f,
                "Cluster {}: n{} has no leader.\n",
                self.cluster, self.asked
            )?,
        }

        let heading = [
            "SERVER", "ADDRESS", "ROLE", "READY", "LAG", "DISK", "VERSION", "ALERTS",
        ]
        .map(String::from);
        let rows = Vec::from_iter(
            [heading]
                .into_iter()
                .chain(self.servers.iter().map(|server| self.row(server))),
        );
        let width = |column: usize| rows.iter().map(|row| row[column].len()).max().unwrap_or(0);
        for row in &rows {
            let cells = row
                .iter()
                .enumerate()
                .map(|(column, cell)| format!("{cell:0$}  ", width(column)));
            writeln!(f, "{}", cells.collect::<String>().trim_end())?;
        }

        for lines in [
            self.reasons_not_ready(),
            self.catch_ups(),
            self.facts(),
            self.problems(),
        ] {
            if !lines.is_empty() {
                writeln!(f, "\n{}", lines.join("\n"))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::{Report, Status};

    #[test]
    fn the_older_of_two_leaders_is_marked_as_outdated() {
        let leader = |node, term| Report {
            node,
            term,
            leader: Some(node),
            role: "leader".into(),
            member_as: "voter".into(),
            ..Report::default()
        };
        let status = Status {
            cluster: "c".into(),
            asked: 1,
            servers: vec![leader(1, 2), leader(2, 3)],
        };

        let roles = status
            .servers
            .iter()
            .map(|server| status.row(server)[2].clone());

        assert_eq!(Vec::from_iter(roles), ["outdated", "leader"]);
        assert!(status.to_string().contains("The report of n1 is outdated"));
    }
}
