//! All servers as one of them knows them.

use crate::cluster::note::Report;
use serde::{Deserialize, Serialize};
use std::fmt;

#[derive(Debug, Serialize, Deserialize)]
pub struct Status {
    pub cluster: String,
    /// The others' reports are up to two seconds old.
    pub asked: u32,
    pub servers: Vec<Report>,
}

impl Status {
    pub fn leader(&self) -> Option<&Report> {
        let leaders = self
            .servers
            .iter()
            .filter(|server| server.leader == Some(server.node));
        leaders.max_by_key(|server| server.term)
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
        let role = match &*server.member_as {
            "" | "voter" => &server.role,
            _ => &server.member_as,
        };
        let alerts = Vec::from_iter(server.alerts.iter().map(|alert| &*alert.name));
        [
            format!("n{}", server.node),
            or_dash(Some(server.address.clone())),
            role.clone(),
            if server.not_ready.is_none() && !server.member_as.is_empty() {
                "yes"
            } else {
                "no"
            }
            .into(),
            or_dash(
                lag.filter(|_| !server.member_as.is_empty())
                    .map(u64::to_string),
            ),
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
                "Cluster {}: n{node} leads in term {term}, at level {level}, with {keys} keys.\n",
                self.cluster
            )?,
            None => writeln!(
                f,
                "Cluster {}: n{} knows no leader.\n",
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
        let mut gap = "\n";
        for (server, alert) in self
            .servers
            .iter()
            .flat_map(|server| server.alerts.iter().map(move |alert| (server, alert)))
        {
            writeln!(
                f,
                "{}n{}, {}: {}",
                std::mem::take(&mut gap),
                server.node,
                alert.severity,
                alert.text
            )?;
        }
        Ok(())
    }
}
