//! Talks to the process of one server in `test-raft`: writes an input line, and reads lines until
//! the answer comes. All other output is kept as notes.

use super::process_tree::ProcessTree;
use anyhow::{Context, Result, anyhow, bail};
use flotilla_core::trace::{Answer, shorten};
use std::collections::VecDeque;
use std::ffi::{OsStr, OsString};
use std::io::{BufRead, BufReader, ErrorKind, PipeReader, Write};
use std::process::{ChildStdin, Command, ExitStatus};
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread;
use std::time::Duration;

/// The most output of one step.
const MAX_STEP_BYTES: usize = 1 << 20;
/// The most notes of a step. It keeps the first and last ones, because the cause of a crash may be
/// at either end.
const MAX_NOTES: usize = 100;
/// The placeholder for omitted notes.
pub const LEFT_OUT: &str = "(more lines)";
const MAX_NOTE_CHARS: usize = 1_000;
/// How much of an invalid answer an error message quotes.
const MAX_QUOTED_CHARS: usize = 600;

pub const SECONDS_FOR_START: u32 = 30;
pub const SECONDS_FOR_STEP: u32 = 5;

/// The rate of the watchdog thread. Timeouts count its ticks, so a pause of the whole machine is
/// not taken for a hang.
const TICKS_PER_SECOND: u32 = 10;

/// Converts seconds to ticks, and adds one because the first tick may come at once.
fn ticks(seconds: u32) -> u32 {
    seconds * TICKS_PER_SECOND + 1
}

/// Whether the text has the field `done`, even in a form that makes it no answer.
pub fn says_done(text: &str) -> bool {
    ["\"done\"", "\"Done\"", "'done'", "{ done: true"]
        .iter()
        .any(|field| text.contains(field))
}

/// Why a step has no answer.
#[derive(Clone, Debug)]
pub enum Silence {
    /// The process has exited. Without a status, it has only closed its output.
    Exited(Option<ExitStatus>),
    Hung,
    /// The program reports that it hangs, with this cause.
    SaysItHangs(String),
    TooMuchOutput,
}

pub struct Reply {
    pub answer: Result<Answer, Silence>,
    pub notes: Vec<String>,
}

/// What a process shares with the thread that ends it when it hangs.
struct Watched {
    tree: Mutex<ProcessTree>,
    /// The ticks until the process counts as hung, or 0 while no answer is due.
    ticks_left: AtomicU32,
    has_hung: AtomicBool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Watched {
    fn tick(&self) {
        let left = self.ticks_left.load(SeqCst);
        if left == 0 {
            return;
        }

        // The exchange fails if an answer has arrived meanwhile, and then this tick doesn't count.
        let counted = self
            .ticks_left
            .compare_exchange(left, left - 1, SeqCst, SeqCst);
        if counted == Ok(1) {
            self.has_hung.store(true, SeqCst);
            // Killing the process closes its pipes, which wakes the thread that waits for the
            // answer.
            lock(&self.tree).kill();
        }
    }
}

pub struct Program {
    words: Vec<OsString>,
    watched: Arc<Mutex<Vec<Weak<Watched>>>>,
}

impl Program {
    /// Takes the program's command line, which must not be empty, and starts the watchdog thread.
    pub fn new(words: &[OsString]) -> Program {
        let watched = Arc::new(Mutex::new(Vec::<Weak<Watched>>::new()));
        let list = Arc::downgrade(&watched);
        thread::spawn(move || {
            while let Some(list) = list.upgrade() {
                lock(&list)
                    .retain(|weak| weak.upgrade().inspect(|watched| watched.tick()).is_some());
                thread::sleep(Duration::from_secs(1) / TICKS_PER_SECOND);
            }
        });
        let mut words = words.to_vec();
        words[0] = find(&words[0]);
        Program { words, watched }
    }

    pub fn spawn(&self) -> Result<Process> {
        let mut command = Command::new(&self.words[0]);
        command.args(&self.words[1..]);
        let (tree, input, output) = ProcessTree::spawn(command).with_context(|| {
            format!(
                "can't start `{}`. Write the program and its arguments as separate words, like `-- python3 raft.py` or `-- ./node`",
                self.words[0].display()
            )
        })?;
        let watched = Arc::new(Watched {
            tree: Mutex::new(tree),
            ticks_left: AtomicU32::new(0),
            has_hung: AtomicBool::new(false),
        });
        lock(&self.watched).push(Arc::downgrade(&watched));
        let output = BufReader::with_capacity(64 << 10, output);
        Ok(Process {
            watched,
            input,
            output,
        })
    }
}

/// Finds the program's file. `Command` adds only `.exe` to a name, but `npx` and `gradlew` are
/// batch files. This looks for all extensions in `PATHEXT`, on the path and then in the current
/// directory.
#[cfg(windows)]
fn find(program: &OsStr) -> OsString {
    let here = std::path::Path::new(".").join(program);
    let file = which::which(program).or_else(|_| which::which(here));
    file.map_or_else(|_| program.into(), OsString::from)
}

#[cfg(unix)]
fn find(program: &OsStr) -> OsString {
    program.into()
}

pub struct Process {
    watched: Arc<Watched>,
    input: ChildStdin,
    output: BufReader<PipeReader>,
}

impl Process {
    /// Sends `input`, which ends with a newline, and waits up to `seconds` for the answer.
    ///
    /// # Errors
    /// The answer breaks the protocol.
    pub fn ask(&mut self, input: &str, seconds: u32, nodes: &[String]) -> Result<Reply> {
        self.watched.ticks_left.store(ticks(seconds), SeqCst);
        // Ignore a failed write: if the process has exited, its last output is still to be read.
        drop(self.input.write_all(input.as_bytes()));
        let mut notes = VecDeque::new();
        let answer = self.read(nodes, &mut notes);
        self.watched.ticks_left.store(0, SeqCst);
        Ok(Reply {
            answer: answer?,
            notes: notes.into(),
        })
    }

    fn read(
        &mut self,
        nodes: &[String],
        notes: &mut VecDeque<String>,
    ) -> Result<Result<Answer, Silence>> {
        let mut bytes = Vec::new();
        let mut bytes_left = MAX_STEP_BYTES;
        while bytes_left > 0 {
            bytes.clear();
            self.read_line(&mut bytes, bytes_left);
            if bytes.is_empty() {
                return Ok(Err(self.why_closed()));
            }
            bytes_left -= bytes.len();

            let line = String::from_utf8_lossy(&bytes);
            let line = line.trim_end();
            let answer = if bytes_left > 0 {
                Answer::read(line, nodes)
            } else {
                None
            };
            match answer {
                Some(Ok(_)) if !bytes.ends_with(b"\n") && self.watched.has_hung.load(SeqCst) => {
                    bail!(
                        "it has no trailing newline. Print a newline after each answer\n  answer: {}",
                        shorten(line, MAX_QUOTED_CHARS)
                    )
                }
                Some(Ok(Answer {
                    hangs: Some(cause), ..
                })) => return Ok(Err(Silence::SaysItHangs(cause))),
                Some(Ok(answer)) => return self.refuse_second_answer(nodes).map(|()| Ok(answer)),
                Some(Err(what)) => {
                    return Err(anyhow!(
                        "{what}\n  answer: {}",
                        shorten(line, MAX_QUOTED_CHARS)
                    ));
                }
                None if line.is_empty() => {}
                None => {
                    if notes.len() > MAX_NOTES {
                        notes.remove(MAX_NOTES / 2);
                        notes[MAX_NOTES / 2] = LEFT_OUT.into();
                    }
                    notes.push_back(shorten(line, MAX_NOTE_CHARS));
                }
            }
        }
        Ok(Err(Silence::TooMuchOutput))
    }

    /// Reads up to a line end, the end of the output, or `max_bytes` bytes.
    fn read_line(&mut self, line: &mut Vec<u8>, max_bytes: usize) {
        while line.len() < max_bytes && !line.ends_with(b"\n") {
            let arrived = match self.output.fill_buf() {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Ok([]) | Err(_) => return,
                Ok(arrived) => arrived,
            };
            let end = arrived.iter().position(|byte| *byte == b'\n');
            let count = end
                .map_or(arrived.len(), |end| end + 1)
                .min(max_bytes - line.len());
            line.extend(&arrived[..count]);
            self.output.consume(count);
            // Output that resembles an answer shows that the program has started, so cut the long
            // timeout for a start down to that of a step.
            let left = &self.watched.ticks_left;
            let step_ticks = ticks(SECONDS_FOR_STEP);
            if left.load(SeqCst) > step_ticks && says_done(&String::from_utf8_lossy(line)) {
                left.fetch_min(step_ticks, SeqCst);
            }
        }
    }

    /// Fails if a second answer follows, which would be taken for the answer to the next input.
    /// Only one that has arrived already is noticed.
    fn refuse_second_answer(&self, nodes: &[String]) -> Result<()> {
        let rest = String::from_utf8_lossy(self.output.buffer());
        if let Some(line) = rest
            .lines()
            .find(|line| matches!(Answer::read(line, nodes), Some(Ok(_))))
        {
            bail!(
                "it has a second line with \"done\":true. To log an answer, print a word before it\n  answer: {}",
                shorten(line, MAX_QUOTED_CHARS)
            );
        }
        Ok(())
    }

    fn why_closed(&self) -> Silence {
        if self.watched.has_hung.load(SeqCst) {
            return Silence::Hung;
        }
        // The output closes just before the process ends, so wait about a second for its status.
        for _ in 0..1_000 {
            if let Some(status) = lock(&self.watched.tree).status() {
                return Silence::Exited(Some(status));
            }
            thread::sleep(Duration::from_millis(1));
        }
        Silence::Exited(None)
    }
}

impl Drop for Process {
    /// Kills the process before its input closes, even if the watchdog thread still refers to it.
    fn drop(&mut self) {
        lock(&self.watched.tree).kill();
    }
}
