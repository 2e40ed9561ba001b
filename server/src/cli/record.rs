//! `record save` merges the recordings of all servers into one file.

use super::admin::fetch;
use super::args::print;
use super::progress::Progress;
use super::redis_client::{RedisClient, Target};
use crate::cluster::report::Report;
use crate::flight_recorder::directory::Folder;
use crate::flight_recorder::merge::{Merger, beginning};
use crate::flight_recorder::reader::{Reader, Source};
use crate::observability::status::client_address;
use crate::system::clock::calendar;
use crate::system::files::{Unfinished, check_output};
use anyhow::{Context, Result, bail, ensure};
use bytes::Bytes;
use flotilla_redis::Value;
use flotilla_replica::recording::{self, Header, Record};
use flotilla_storage::DirectoryReader;
use flotilla_types::file_kinds::{Existing, FileKind};
use flotilla_types::terminal::one_line;
use flotilla_types::{CalendarTime, Duration, NodeId};
use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// A server whose process runs, and that has recorded nothing for so long, is paused or hangs.
const SILENCE: Duration = Duration::secs(2);

impl Source for RedisClient {
    fn list(&mut self) -> Result<Vec<(String, u64)>> {
        let Value::Array(all) = self.ask(&["FLOTILLA", "RECORD"])? else {
            bail!("this is not a Flotilla server")
        };
        let file = |pair: &[Value]| match pair {
            [Value::Bulk(name), Value::Integer(len)] => {
                Some((String::from_utf8_lossy(name).into(), *len as u64))
            }
            _ => None,
        };
        Ok(all.chunks(2).filter_map(file).collect())
    }

    fn read(&mut self, name: &str, offset: u64, len: u64) -> Result<Bytes> {
        match self.ask(&[
            "FLOTILLA",
            "RECORD",
            name,
            &offset.to_string(),
            &len.min(u32::MAX.into()).to_string(),
        ])? {
            Value::Bulk(bytes) => Ok(bytes),
            _ => bail!("this is not a Flotilla server"),
        }
    }
}

struct Server {
    reader: Reader,
    is_running: bool,
    is_responding: bool,
    from: String,
}

/// By server: its recording, or why there is none.
type Servers = BTreeMap<NodeId, Result<Server>>;

fn ask_cluster(target: &Target) -> Result<Servers> {
    let mut asked = target.connect()?;
    let status = fetch(&mut asked)?;
    let mut asked = Some(asked);

    let mut open = |report: &Report| {
        ensure!(!report.listen.is_empty(), "it is not responding");
        let address = client_address(report);
        let client = asked
            .take_if(|_| report.node == status.asked)
            .map_or_else(|| target.connect_to(&address), Ok)?;
        Ok(Server {
            reader: Reader::open(Box::new(client))?,
            is_running: true,
            is_responding: true,
            from: address,
        })
    };

    Ok(status
        .servers
        .iter()
        .map(|report| (NodeId(report.node), open(report)))
        .collect())
}

/// Opens the recordings in `dir`, which is a server's directory or, as in `flotilla dev`, their
/// parent.
fn read_directories(dir: &Path) -> Result<Vec<Server>> {
    let inner = std::fs::read_dir(dir)
        .with_context(|| dir.display().to_string())?
        .flatten()
        .map(|entry| entry.path());
    let open = |dir: PathBuf| {
        let is_running = DirectoryReader::open(&dir)?.holder().is_some();
        Ok(Server {
            reader: Reader::open(Box::new(Folder::of(&dir)))?,
            is_running,
            is_responding: false,
            from: one_line(&dir.to_string_lossy()),
        })
    };

    let found: Vec<Server> = [dir.into()]
        .into_iter()
        .chain(inner)
        .filter(|dir: &PathBuf| Folder::of(dir).exists())
        .map(open)
        .collect::<Result<_>>()?;
    ensure!(
        !found.is_empty(),
        "{} has no recording: give the `dir` of a server that ran with `record_size`",
        dir.display()
    );
    Ok(found)
}

fn find_servers(target: &Target, folders: &[PathBuf]) -> Result<Servers> {
    let mut servers = match ask_cluster(target) {
        Err(error) if folders.is_empty() => {
            bail!(
                "{error:#}. Ask another server with --address, or read data directories with \
                 --folder"
            )
        }
        Err(error) if target.has_address() => {
            super::logging::warn(&format!("reading only the data directories: {error:#}"));
            Servers::new()
        }
        asked => asked.unwrap_or_default(),
    };
    for folder in folders {
        for server in read_directories(folder)? {
            if let Some(node) = server
                .reader
                .node()
                .filter(|node| !matches!(servers.get(node), Some(Ok(_))))
            {
                servers.insert(node, Ok(server));
            }
        }
    }
    Ok(servers)
}

pub fn save(
    target: &Target,
    folders: &[PathBuf],
    last: Duration,
    path: &Path,
    existing: Existing,
) -> Result<()> {
    check_output(path, FileKind::Recording, existing)?;
    let mut servers = find_servers(target, folders)?;
    let mut new = Unfinished::create(path)?;
    let found = || servers.values().flatten();
    let mut heads = found().filter_map(|server| Some((server.reader.newest()?, &server.from)));
    let Some((first, from)) = heads.next() else {
        let why = servers
            .iter()
            .filter_map(|(node, server)| Some(format!("\n{node}: {:#}", server.as_ref().err()?)));
        bail!("no server has a recording{}", String::from_iter(why));
    };
    if let Some((other, elsewhere)) = heads.find(|(head, _)| head.cluster != first.cluster) {
        bail!(
            "{from} belongs to cluster {}, but {elsewhere} belongs to cluster {}",
            first.cluster,
            other.cluster
        );
    }

    // If no server runs, `last` counts back from the newest recording instead of the present.
    let newest = found()
        .filter_map(|server| server.reader.newest())
        .map(|head| head.calendar)
        .max();
    let is_any_running = found().any(|server| server.is_running);
    let now = match newest {
        Some(newest) if !is_any_running => newest,
        _ => calendar(),
    };
    let wanted = now - last;

    let mut merger = Merger::default();
    let (summary, has_older) = collect(&mut servers, wanted, &mut merger)?;
    merger.align();
    merger.mark_unwritten();
    let began = merger.time_zero(wanted);
    let highest = servers
        .keys()
        .last()
        .map_or(1, |node| node.0)
        .max(merger.highest_server);

    let mut file = beginning(&Header {
        release: env!("CARGO_PKG_VERSION").into(),
        cluster: first.cluster,
        servers: highest,
        began,
    });
    merger.order_to_end();
    let end = merger.write((began, CalendarTime(u64::MAX)), &mut file);
    new.file
        .write_all(&file)
        .with_context(|| format!("can't write {}", path.display()))?;
    new.finish()?;

    let older = if has_older {
        " The servers have more: see --last."
    } else {
        ""
    };
    let advice = if file.len() as u64 + merger.zeros <= recording::MAX_PAGE_BYTES
        && highest <= recording::MAX_PAGE_SERVERS
    {
        "Drop it on the playground to watch it."
    } else {
        "The playground can't open it: it supports at most 300 MB, and servers n1 to n9. Use \
         `flotilla replay`, or save less with --last."
    };
    print(&format!(
        "{summary}{} has {:.1} s of cluster {} in {} bytes.{older}\nIt holds keys and values, and the commands, replies and addresses of clients, but no passwords: guard it like a backup.\n{advice}\n",
        path.display(),
        end.0 as f64 / 1e6,
        first.cluster,
        file.len()
    ));
    Ok(())
}

/// Reads each recording into `merger`, from about `wanted` on. Returns a line of text for each
/// server, and whether the servers have older records.
fn collect(
    servers: &mut Servers,
    wanted: CalendarTime,
    merger: &mut Merger,
) -> Result<(String, bool)> {
    let mut summary = String::new();
    let mut has_older = false;
    let mut progress = Progress::new();
    let mut any = false;
    let started_at = calendar();
    for (node, server) in servers {
        let first = server
            .as_mut()
            .ok()
            .and_then(|server| server.reader.skip_to(wanted));
        let (
            Server {
                reader,
                is_running,
                is_responding,
                from,
            },
            first,
        ) = match (server, first) {
            (Ok(server), Some(first)) => (server, first),
            (Ok(_), None) => {
                summary += &format!(
                    "{node} is missing: its recording has no checkpoint. Its log says why.\n"
                );
                continue;
            }
            (Err(error), _) => {
                summary += &format!(
                    "{node} is missing: {error:#}. Its data directory can be read with \
                     --folder.\n"
                );
                continue;
            }
        };
        has_older |= first.calendar < wanted;
        while reader.read(merger).with_context(|| {
            format!("can't read {node}'s recording; if it was rotated meanwhile, try again")
        })? {
            progress.show(|| format!("{node}: {} MB", reader.bytes / 1_000_000));
        }
        summary += &format!("{node}: {} bytes from {from}.\n", reader.bytes);
        any = true;
        if !*is_running {
            reader.end_run(merger, &Record::Killed);
        } else if *is_responding || reader.latest + SILENCE > started_at {
            reader.end_run(merger, &Record::End);
        }
    }

    ensure!(
        any,
        "no server has a recording that can be replayed\n{summary}"
    );
    Ok((summary, has_older))
}
