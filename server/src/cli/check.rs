//! `check`: an error for what keeps a server from running in its cluster, and a warning for what is
//! probably a mistake.

use super::args::print;
use crate::format::date;
use crate::host::data_dir;
use crate::host::ports::Port;
use crate::observability::alerts;
use crate::settings::warnings::warnings;
use crate::settings::{ServerSettings, limits, policies};
use crate::system::clock::calendar;
use crate::system::dns::{self, SLOW_LOOKUP, host_of};
use crate::system::files::has_data;
use anyhow::{Context as _, Error, Result, ensure};
use flotilla_replica::monitoring::Monitor;
use flotilla_storage::{DirectoryReader, Finding, Identity, RecoveryError, recover_in_parts};
use flotilla_types::Incarnation;
use flotilla_types::terminal::one_line;
use std::io;
use std::net::ToSocketAddrs as _;
use std::path::Path;
use std::time::Instant;

struct Check<'s> {
    settings: &'s ServerSettings,
    facts: Vec<String>,
    warnings: Vec<String>,
    /// A server runs in the directory.
    is_running: bool,
}

pub fn check(settings: &ServerSettings) -> Result<()> {
    let mut check = Check {
        settings,
        facts: Vec::new(),
        warnings: warnings(settings),
        is_running: false,
    };

    limits::reserve_for_scripts()?;
    check.data_dir()?;
    check.ports()?;
    check.certificate()?;
    check.host_names();
    check.policy();
    let cache = &settings.core.cache;
    check
        .warnings
        .extend(limits::low_capacity(cache.capacity_bytes, cache.maxmemory));

    let mut text = format!(
        "The settings are valid. This is {} of {} servers of cluster {}.\n",
        settings.node,
        settings.servers.len(),
        settings.cluster,
    );
    text.extend(check.facts.iter().map(|fact| one_line(fact) + ".\n"));
    text.extend(
        check
            .warnings
            .iter()
            .map(|warning| format!("Warning: {}.\n", one_line(warning))),
    );
    print(&text);
    Ok(())
}

#[cfg(unix)]
fn may_write(dir: &Path) -> io::Result<()> {
    Ok(rustix::fs::access(dir, rustix::fs::Access::WRITE_OK)?)
}

#[cfg(not(unix))]
fn may_write(_: &Path) -> io::Result<()> {
    Ok(())
}

impl Check<'_> {
    fn data_dir(&mut self) -> Result<()> {
        let dir = std::path::absolute(&self.settings.dir)?;
        let shown = dir.display();
        let has_data = has_data(&dir);
        self.facts.push(format!(
            "{shown} has {}",
            if has_data { "data" } else { "no data yet" }
        ));

        if let Some(parent) = dir.parent()
            && dir.symlink_metadata().is_err()
        {
            let shown = parent.display();
            ensure!(
                parent.is_dir(),
                "`dir` can't be created, because the directory {shown} does not exist"
            );
            return may_write(parent).with_context(|| format!("`dir` can't be created in {shown}"));
        }

        let disk = DirectoryReader::open(&dir).context("`dir` can't be used")?;
        may_write(&dir).with_context(|| format!("this user can't write to {shown}"))?;
        self.is_running = disk.holder().is_some();
        self.facts.extend(
            disk.holder()
                .map(|holder| format!("It is in use by {holder}")),
        );

        if has_data {
            self.data(&disk)
                .with_context(|| format!("the server can't start in {shown}"))
        } else {
            Ok(())
        }
    }

    /// Checks the stored data by a dry run of recovery, which writes nothing.
    fn data(&mut self, disk: &DirectoryReader) -> Result<()> {
        let settings = self.settings;
        data_dir::stored_founders(settings, disk)?;
        let identity = Identity {
            cluster: settings.cluster,
            node: settings.node,
            incarnation: Incarnation(calendar().0 / 1_000),
        };

        // The entries are not needed, so allow 0 bytes for committed payloads and ask for none.
        let config = &settings.core.storage;
        let recovered = match recover_in_parts(disk, identity, config, (0, &|_| false)) {
            // A running server may remove a file while it is being read, which is not
            // corruption.
            Err(RecoveryError::Disk(_)) if self.is_running => return Ok(()),
            recovered => recovered?.0,
        };

        for finding in &recovered.report.steps {
            if let Finding::OtherCluster { cluster } = finding {
                self.warnings.push(format!(
                    "the data directory belongs to cluster {cluster}, but `cluster` is {}. \
                     Starting the server would quarantine that data",
                    settings.cluster
                ));
                break;
            }
            if !self.is_running {
                self.warnings.extend(super::inspect::damage(finding));
            }
        }
        Ok(())
    }

    fn ports(&mut self) -> Result<()> {
        let settings = self.settings;
        for port in Port::all(settings)? {
            match port.bind() {
                Err(error) if error.kind() != io::ErrorKind::AddrInUse => {
                    return Err(port.failure(error).into());
                }
                // Only a warning: the program that this server will replace may still hold the
                // port.
                Err(error) if !self.is_running => {
                    self.warnings.push(port.failure(error).to_string())
                }
                _ => {}
            }
        }

        let with = |has: bool| if has { "with" } else { "without" };
        self.facts.push(format!(
            "Clients connect to {}, {} TLS and {} a password",
            settings.listen,
            with(settings.tls_dir.is_some() && settings.tls_clients),
            with(settings.passwords.are_set())
        ));
        let sentinel = settings.sentinel_listen;
        self.facts
            .extend(sentinel.map(|address| {
                format!("Its Sentinel port is {address}, with the same protection")
            }));
        Ok(())
    }

    fn certificate(&mut self) -> Result<()> {
        let settings = self.settings;
        let Some(tls) = settings.open_tls().map_err(Error::msg)? else {
            return Ok(());
        };
        match tls.serves_own_name() {
            Err(why) if settings.servers.len() == 1 => self.warnings.push(why),
            served => served.map_err(Error::msg)?,
        }

        let credentials = tls.credentials();
        self.facts.push(format!(
            "The certificate expires on {}, and is valid for {}",
            date(credentials.end),
            credentials.names().join(", ")
        ));
        let alert = Monitor::certificate_alert(credentials.end, calendar());
        self.warnings.extend(alert.as_ref().map(alerts::text));

        for node in settings.nodes().filter(|node| *node != settings.node) {
            let address = settings.address_of(node);
            if credentials.serves(host_of(&address)).is_err() {
                self.warnings.push(format!(
                    "the certificate lacks the name {}, so {node} needs another one",
                    host_of(&address)
                ));
            }
        }
        Ok(())
    }

    fn host_names(&mut self) {
        for node in self.settings.names.keys() {
            let address = self.settings.address_of(*node);
            let begin = Instant::now();
            if let Err(error) = address.to_socket_addrs() {
                self.warnings
                    .push(format!("{address} can't be resolved now: {error}"));
            } else if begin.elapsed() > SLOW_LOOKUP {
                self.warnings.push(dns::slow(&address, begin.elapsed()));
            }
        }
    }

    fn policy(&mut self) {
        let name = self.settings.policy_name.as_deref();
        self.warnings.extend(name.and_then(policies::substitution));
    }
}
