//! The inputs, effects and events of release 0.3.0, and the functions that take them.
//!
//! Released types can't get new variants without breaking their users. So the crate works with
//! *open* types, which can, and the functions here only convert between the two.

pub(crate) mod alerts;
pub(crate) mod recording;

use crate::{
    AnswerFlaw, Busy, CacheOverrides, ClientId, Config, Discarded, EntryRead, Envelope, Member,
    ModelRequest, ModelResponse, OperatorCommand, OperatorRefusal, ReadError, Replica, Request,
    Response, SnapshotReason, Staleness, StartError, StopError, Write, WriteId, internal as open,
};
use flotilla_cache::eviction::Parameters;
use flotilla_cache::{Command as LogCommand, Execution, Removed, SessionId};
use flotilla_raft::Event as RaftEvent;
use flotilla_redis::ScriptEngine;
use flotilla_storage::{Disk, DiskError, Finding};
use flotilla_types::internal::{Convert, convert_all};
use flotilla_types::{
    CalendarTime, ClusterId, Duration, Incarnation, Index, Instant, Level, Mutant as KnownBug,
    NodeId, Position, released,
};
use serde::{Deserialize, Serialize};
use std::mem::take;
use std::sync::Arc;

released! {
    /// Everything that a replica reports.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum Event from open::Event;
    to_released {
        open::Event::ParametersChanged { parameters } => Event::SettingChanged {
            name: Parameters::SETTING.into(),
            value: parameters.to_string(),
        },
        open::Event::ContentsDiffer { server, index } => Event::ServerDiffers { server, index },
    }

    /// What a server did wrong because of an injected bug, beside those of consensus
    /// ([`flotilla_raft::BugEffect`]).
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum BugEffect from open::BugEffect;

    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
    pub enum Input from open::Input;
    to_released {
        open::Input::SnapshotUnreadable { covers, error } => Input::ReadFailed(ReadError { first: covers, error }),
    }
    to_open {
        Input::ReadFailed(failed) => open::Input::of_stored_read_error(failed),
    }

    /// What the host must do, in this order. The host clears it afterwards.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
    pub struct Effects from open::Effects;
}

impl Effects {
    /// Removes all effects, and keeps the buffers.
    pub fn clear(&mut self) {
        self.events.clear();
        self.fill(open::Effects::clear);
    }

    /// Leaves out each acknowledgement that the next message includes: one write to the disk often
    /// stores the entries of several appends.
    pub fn merge_acknowledgements(&mut self) {
        self.fill(open::Effects::merge_acknowledgements);
    }

    /// Moves the effects of a later step to the end.
    pub fn append(&mut self, later: &mut Effects) {
        self.events.append(&mut later.events);
        self.fill(|all| later.fill(|later| all.append(later)));
    }

    /// Lends these effects to `call` as the open type. Only the events that it adds are converted.
    fn fill<T>(&mut self, call: impl FnOnce(&mut open::Effects) -> T) -> T {
        let mut events = take(&mut self.events);
        let mut open = open::Effects::from(take(self));
        let result = call(&mut open);
        events.extend(convert_all::<_, Event>(take(&mut open.events)));
        let effects = open.convert().expect("only events are left out");
        *self = Effects { events, ..effects };
        result
    }
}

impl Replica {
    /// Starts a server from its disk, which may be empty.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    pub fn start(
        config: Arc<Config>,
        member: Member,
        seed: u64,
        disk: &dyn Disk,
        start: (Instant, &mut Effects),
    ) -> Result<Replica, StartError> {
        Replica::start_with_scripts(None, config, member, seed, disk, start)
    }

    /// Like [`Replica::start`]. Without an engine, scripts get an error, so all servers of a
    /// cluster need the same.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    pub fn start_with_scripts(
        scripts: Option<Arc<dyn ScriptEngine>>,
        config: Arc<Config>,
        member: Member,
        seed: u64,
        disk: &dyn Disk,
        start: (Instant, &mut Effects),
    ) -> Result<Replica, StartError> {
        let overrides = CacheOverrides::default();
        Replica::start_with_overrides(overrides, scripts, config, member, seed, disk, start)
    }

    /// Like [`Replica::start_with_scripts`]. Either all servers of a cluster have overrides, or
    /// none.
    ///
    /// # Errors
    /// The server must not start with this disk. Nothing was changed.
    pub fn start_with_overrides(
        overrides: CacheOverrides,
        scripts: Option<Arc<dyn ScriptEngine>>,
        config: Arc<Config>,
        member: Member,
        seed: u64,
        disk: &dyn Disk,
        (now, out): (Instant, &mut Effects),
    ) -> Result<Replica, StartError> {
        let setup = open::Setup {
            scripts,
            overrides,
            ..open::Setup::new(config, member, seed)
        };
        out.fill(|out| Replica::start_from(setup, disk, now, out))
    }

    /// Handles one input at `now`, and adds to `out` what the host must do.
    pub fn step(&mut self, now: Instant, input: Input, out: &mut Effects) {
        self.step_all(now, [input], out);
    }

    /// Handles inputs that wait at the same time. The requests among them share one message to each
    /// follower and one write to the log.
    pub fn step_all(
        &mut self,
        now: Instant,
        inputs: impl IntoIterator<Item = Input>,
        out: &mut Effects,
    ) {
        out.fill(|out| self.take_step(now, inputs.into_iter().map(Into::into), out));
    }
}

/// Gathers inputs for [`Replica::step_all`]. It holds back the pieces of a leader's snapshot while
/// the replica stores earlier ones, so that the snapshot is never whole in memory.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Inputs {
    open: open::Inputs,
}

impl Inputs {
    pub fn push(&mut self, input: Input) {
        self.open.push(input.into());
    }

    /// Whether [`Inputs::take`] would return nothing.
    #[must_use]
    pub fn is_empty(&self, replica: &Replica) -> bool {
        self.open.is_empty(replica)
    }

    /// Takes the inputs of the next step. At `now`, the calendar clock shows `calendar`.
    pub fn take(&mut self, replica: &Replica, now: Instant, calendar: CalendarTime) -> Vec<Input> {
        convert_all(self.open.take(replica, now, calendar))
    }
}
