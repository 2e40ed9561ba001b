//! CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO. The errors are those of Redis.

use super::broadcast::Prefixes;
use super::readers::ITEM_BYTES;
use super::tracker::{Mode, Tracker};
use crate::front_end::connections::Shared;
use crate::front_end::connections::connection::Connection;
use crate::front_end::connections::host::{ConnectionHost, ConnectionId, ConnectionState};
use bytes::Bytes;
use flotilla_redis::{Error, Outcome, Value, integer, quoted};

fn is_any(word: &Bytes, names: [&str; 2]) -> bool {
    (names.iter()).any(|name| word.eq_ignore_ascii_case(name.as_bytes()))
}

/// Tells whether the arguments of CLIENT begin with TRACKING or CACHING, and the host has those.
pub(in crate::front_end::connections) fn changes_tracking(args: &[Bytes], shared: &Shared) -> bool {
    shared.tracking.is_supported && is_any(&args[0], ["TRACKING", "CACHING"])
}

/// Tells whether [`Connection::run_tracking`] handles these arguments of CLIENT.
pub(in crate::front_end::connections) fn is_tracking(args: &[Bytes], shared: &Shared) -> bool {
    changes_tracking(args, shared)
        || shared.tracking.is_supported && is_any(&args[0], ["GETREDIR", "TRACKINGINFO"])
}

/// Tells whether the arguments of CLIENT begin with TRACKING, which waits for all earlier replies.
/// So each command has one set of options from its beginning to its reply.
pub(in crate::front_end::connections) fn waits_for_replies(
    args: &[Bytes],
    shared: &Shared,
) -> bool {
    shared.tracking.is_supported && args[0].eq_ignore_ascii_case(b"TRACKING")
}

/// The options of CLIENT TRACKING.
#[derive(Default)]
struct Options {
    redirect: Option<ConnectionId>,
    prefixes: Vec<Bytes>,
    broadcast: bool,
    opt_in: bool,
    opt_out: bool,
    no_loop: bool,
}

impl Options {
    fn parse(mut words: &[Bytes], shared: &Shared) -> Result<Options, Error> {
        let mut options = Options::default();
        while let Some(name) = words.split_off_first() {
            let mut value = || words.split_off_first().ok_or_else(Error::syntax);
            match &name.to_ascii_uppercase()[..] {
                b"BCAST" => options.broadcast = true,
                b"OPTIN" => options.opt_in = true,
                b"OPTOUT" => options.opt_out = true,
                b"NOLOOP" => options.no_loop = true,
                b"PREFIX" => options.prefixes.push(Bytes::copy_from_slice(value()?)),
                b"REDIRECT" => {
                    let id = value()?;
                    if options.redirect.is_some() {
                        let why = "A client can only redirect to a single other client";
                        return Err(Error::new(why));
                    }
                    let target = ConnectionId(integer(id)?);
                    if !shared.tracking.open.contains(&target) {
                        let why = "The client ID you want redirect to does not exist";
                        return Err(Error::new(why));
                    }
                    options.redirect = Some(target);
                }
                _ => return Err(Error::syntax()),
            }
        }
        Ok(options)
    }

    /// Returns the mode that the options select. `before` is the mode so far, if tracking is on.
    fn mode(&self, before: Option<Mode>) -> Result<Mode, Error> {
        let must_disable = |what: &str| {
            Error::new(format_args!(
                "You can't switch {what} before disabling tracking for this client, and then re-enabling it with a different mode."
            ))
        };
        if !self.broadcast && !self.prefixes.is_empty() {
            let why = "PREFIX option requires BCAST mode to be enabled";
            return Err(Error::new(why));
        }
        if before.is_some_and(|before| (before == Mode::Broadcast) != self.broadcast) {
            return Err(must_disable("BCAST mode on/off"));
        }

        match (self.broadcast, self.opt_in, self.opt_out, before) {
            (true, false, false, _) => Ok(Mode::Broadcast),
            (true, ..) => Err(Error::new("OPTIN and OPTOUT are not compatible with BCAST")),
            (_, true, true, _) => Err(Error::new(
                "You can't specify both OPTIN mode and OPTOUT mode",
            )),
            (_, true, _, Some(Mode::OptOut)) | (_, _, true, Some(Mode::OptIn)) => {
                Err(must_disable("OPTIN/OPTOUT mode"))
            }
            (_, true, ..) => Ok(Mode::OptIn),
            (_, _, true, _) => Ok(Mode::OptOut),
            _ => Ok(Mode::All),
        }
    }
}

impl Tracker {
    /// Returns a registered prefix that selects some of the same keys as `prefix`.
    fn overlap_with(&self, prefix: &Bytes) -> Option<&Bytes> {
        let next = self.prefixes.range(prefix.clone()..).next();
        let longer = next.filter(|next| next.starts_with(prefix));
        self.prefix_of(prefix).or(longer)
    }

    /// Adds prefixes for BCAST, all or none. Without any, it adds the empty one.
    fn add_prefixes(&mut self, mut prefixes: Vec<Bytes>, all: &mut Prefixes) -> Result<(), Error> {
        let overlap = |prefix: &Bytes, which: &str, other: &Bytes| {
            Error::new(format_args!(
                "Prefix '{}' overlaps with {which} prefix '{}'. Prefixes for a single client must not overlap.",
                quoted(prefix),
                quoted(other)
            ))
        };
        for prefix in &prefixes {
            if let Some(existing) = self.overlap_with(prefix) {
                return Err(overlap(prefix, "an existing", existing));
            }
        }

        // In sorted order, a prefix is followed by those that begin with it.
        let mut sorted = Vec::from_iter(prefixes.iter().zip(0_usize..));
        sorted.sort();
        if let Some(pair) = (sorted.windows(2)).find(|pair| pair[1].0.starts_with(pair[0].0)) {
            let mut pair = [pair[0], pair[1]];
            pair.sort_by_key(|(_, position)| *position);
            return Err(overlap(pair[0].0, "another provided", pair[1].0));
        }

        if prefixes.is_empty() {
            prefixes.push(Bytes::new());
        }
        for prefix in prefixes {
            if self.prefixes.insert(prefix.clone()) {
                self.prefix_bytes += ITEM_BYTES + prefix.len();
                all.add(prefix, self.id);
            }
        }
        Ok(())
    }

    /// Adds what CLIENT LIST shows of tracking.
    pub fn describe(&self, state: &mut ConnectionState) {
        state.is_tracking = true;
        state.is_broadcast = self.mode == Mode::Broadcast;
        state.redirect = self.redirect;
        state.is_redirect_broken = self.is_redirect_broken;
        state.memory += self.memory();
    }

    fn flags(&self) -> Vec<&'static str> {
        let flags = [
            (true, "on"),
            (self.mode == Mode::Broadcast, "bcast"),
            (self.mode == Mode::OptIn, "optin"),
            (
                self.mode == Mode::OptIn && self.has_exception,
                "caching-yes",
            ),
            (self.mode == Mode::OptOut, "optout"),
            (
                self.mode == Mode::OptOut && self.has_exception,
                "caching-no",
            ),
            (self.no_loop, "noloop"),
            (self.is_redirect_broken, "broken_redirect"),
        ];
        let set = flags.into_iter().filter(|(is_set, _)| *is_set);
        set.map(|(_, name)| name).collect()
    }
}

impl<H: ConnectionHost> Connection<H> {
    /// Runs command `number`, for whose arguments [`is_tracking`] holds.
    pub(in crate::front_end::connections) fn run_tracking(
        &mut self,
        number: u64,
        args: &[Bytes],
        shared: &mut Shared,
    ) -> Outcome {
        match (&args[0].to_ascii_uppercase()[..], &args[1..]) {
            (b"TRACKING", [switch, options @ ..]) => {
                let options = Options::parse(options, shared)?;
                // The former options still apply to what is queued.
                self.release_output(&mut shared.tracking);
                match &switch.to_ascii_uppercase()[..] {
                    b"ON" => self.start_tracking(number, options, shared)?,
                    b"OFF" => self.stop_tracking(shared),
                    _ => return Err(Error::syntax()),
                }
                Ok(Value::OK)
            }
            (b"CACHING", [answer]) => self.make_exception(answer),
            (b"GETREDIR", []) => Ok(self.redirect_id()),
            (b"TRACKINGINFO", []) => Ok(self.tracking_info()),
            _ => Err(Error::subcommand("client", &args[0])),
        }
    }

    fn start_tracking(
        &mut self,
        number: u64,
        options: Options,
        shared: &mut Shared,
    ) -> Result<(), Error> {
        let mode = options.mode(self.tracker.as_ref().map(|tracker| tracker.mode))?;
        let mut new = Box::new(Tracker::new(self.id));
        if mode == Mode::Broadcast {
            let tracker = self.tracker.as_mut().unwrap_or(&mut new);
            tracker.add_prefixes(options.prefixes, &mut shared.tracking.prefixes)?;
        }

        let tracker = self.tracker.get_or_insert(new);
        tracker.mode = mode;
        tracker.redirect = options.redirect;
        tracker.is_redirect_broken = false;
        tracker.no_loop = options.no_loop;
        tracker.on_enabled(number);
        if shared.tracking.clients.is_empty() {
            shared.tracking.freshness.restart(shared.now);
        }
        shared.tracking.clients.insert(self.id);
        Ok(())
    }

    pub(in crate::front_end::connections) fn stop_tracking(&mut self, shared: &mut Shared) {
        let Some(mut tracker) = self.tracker.take() else {
            return;
        };
        let tracking = &mut shared.tracking;
        tracker.stop(&mut tracking.readers);
        for prefix in &tracker.prefixes {
            tracking.prefixes.remove(prefix, self.id);
        }
        tracking.clients.remove(&self.id);
    }

    /// Runs CLIENT CACHING.
    fn make_exception(&mut self, answer: &Bytes) -> Outcome {
        let Some(tracker) = &mut self.tracker else {
            return Err(Error::new(
                "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
            ));
        };
        let (answer, mode, name) = match &answer.to_ascii_uppercase()[..] {
            b"YES" => ("YES", Mode::OptIn, "OPTIN"),
            b"NO" => ("NO", Mode::OptOut, "OPTOUT"),
            _ => return Err(Error::syntax()),
        };
        if tracker.mode != mode {
            return Err(Error::new(format_args!(
                "CLIENT CACHING {answer} is only valid when tracking is enabled in {name} mode."
            )));
        }
        tracker.has_exception = true;
        Ok(Value::OK)
    }

    /// Returns the target of the redirect, 0 if there is none, and -1 if tracking is off.
    fn redirect_id(&self) -> Value {
        let target = |tracker: &Tracker| tracker.redirect.map_or(0, |target| target.0);
        self.tracker.as_deref().map_or(-1, target).into()
    }

    fn tracking_info(&self) -> Value {
        let tracker = self.tracker.as_deref();
        let flags = tracker.map_or(vec!["off"], Tracker::flags);
        let prefixes = tracker.iter().flat_map(|tracker| &tracker.prefixes);
        Value::fields([
            (
                "flags",
                Value::Set(flags.into_iter().map(Value::text).collect()),
            ),
            ("redirect", self.redirect_id()),
            ("prefixes", prefixes.cloned().map(Value::Bulk).collect()),
        ])
    }
}
