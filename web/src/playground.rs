//! Bindings for one run of a simulated cluster: playing it, moving through its time, acting on it,
//! and reading its state. The core's `Session` describes the methods.

use crate::{memory, to_js};
use flotilla_core::sim::{Action, Recording, Scenario};
use flotilla_core::types::Instant;
use flotilla_core::view::{Look, Session, SettingChange, SettingRefusal, Stops, WindowQuery};
use js_sys::Error;
use wasm_bindgen::JsCast;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

/// TypeScript's view of `sim::Action`: the types of actions and operations are generated, and a
/// request names its client beside them.
#[wasm_bindgen(typescript_custom_section)]
const ACTION: &str = "export type Action = AnyAction | ({ client: ClientId } & Operation);";

/// Declares the core's map type, which crosses as a plain object.
#[wasm_bindgen(typescript_custom_section)]
const SMALL_MAP: &str = "export type SmallMap<K extends string, V> = Record<K, V>;";

/// Declares `Symbol.dispose`, which the generated classes use, for targets older than `esnext`.
#[wasm_bindgen(typescript_custom_section)]
const DISPOSE: &str =
    "declare global { interface SymbolConstructor { readonly dispose: unique symbol } }";

#[wasm_bindgen(typescript_custom_section)]
const EVENT_KIND: &str = include_str!("event_kinds.d.ts");

/// One simulated or recorded cluster, with its history and its branches.
#[wasm_bindgen]
pub struct Playground(pub(crate) Session);

/// Splits a line into words, as `redis-cli` does. Throws for an unclosed quote, an unknown command
/// or a wrong number of arguments.
#[wasm_bindgen(js_name = commandWords)]
pub fn command_words(line: &str) -> Result<Vec<String>, JsError> {
    flotilla_core::view::command_words(line).map_err(|text| JsError::new(&text))
}

/// Tells whether a line has at least one word, and no unclosed quote.
#[wasm_bindgen(js_name = canSend)]
#[must_use]
pub fn can_send(line: &str) -> bool {
    flotilla_core::view::can_send(line)
}

/// Adds an action to a scenario file without running it. The playground uses this to save what made
/// the core panic.
#[wasm_bindgen(js_name = withAction)]
pub fn with_action(
    scenario: &str,
    time: f64,
    #[wasm_bindgen(unchecked_param_type = "Action")] action: JsValue,
) -> Result<String, JsError> {
    let action: Action = serde_wasm_bindgen::from_value(action)?;
    let scenario = Scenario::parse(scenario)?;
    Ok(scenario.with_action(instant(time), action)?.to_toml())
}

/// A random seed, below 2^53 so that a JavaScript number holds it exactly.
#[wasm_bindgen(js_name = freshSeed)]
pub fn fresh_seed() -> Result<f64, JsValue> {
    let global = js_sys::global();
    let crypto = js_sys::Reflect::get(&global, &JsValue::from_str("crypto"))?;
    let crypto: web_sys::Crypto = crypto
        .dyn_into()
        .map_err(|_| Error::new("this browser has no crypto.getRandomValues"))?;
    let bytes = js_sys::Uint8Array::new_with_length(8);
    crypto.get_random_values_with_array_buffer_view(&bytes)?;
    let mut seed = [0; 8];
    bytes.copy_to(&mut seed);
    Ok((u64::from_le_bytes(seed) >> (u64::BITS - f64::MANTISSA_DIGITS)) as f64)
}

#[wasm_bindgen]
impl Playground {
    /// Starts the cluster that the text of a scenario file describes, at time 0.
    #[wasm_bindgen(constructor)]
    pub fn new(scenario: &str) -> Result<Playground, JsError> {
        Ok(Playground(Session::parse(scenario)?))
    }

    /// Opens a file of `flotilla record save`, or the first frames of a live cluster.
    #[wasm_bindgen(js_name = fromRecording)]
    pub fn from_recording(file: Vec<u8>, is_live: bool) -> Result<Playground, JsError> {
        let open = if is_live {
            Recording::open_live
        } else {
            Recording::open
        };
        Ok(Playground(Session::recorded(open(&file.into())?)))
    }

    /// Appends whole frames to a live recording.
    #[wasm_bindgen(js_name = extendRecording)]
    pub fn extend_recording(&mut self, frames: Vec<u8>) -> Result<(), JsError> {
        Ok(self.0.extend_recording(&frames.into())?)
    }

    /// Describes the open recording. Returns null if the run is a pure simulation.
    #[wasm_bindgen(unchecked_return_type = "RecordingView | null")]
    pub fn recording(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.recording())
    }

    /// Returns the run's name, seed, actions and injected bugs.
    #[wasm_bindgen(unchecked_return_type = "ScenarioView")]
    pub fn scenario(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.scenario())
    }

    /// Like `scenario`, but leaves out the actions that the last call has already described.
    #[wasm_bindgen(js_name = scenarioChange, unchecked_return_type = "ScenarioChange")]
    pub fn scenario_change(&mut self) -> Result<JsValue, JsError> {
        to_js(&self.0.scenario_change())
    }

    /// Returns a `PageUpdate` as JSON text, which crosses from a worker to the playground faster
    /// than thousands of objects. The core's `Look` describes the arguments.
    pub fn update(
        &mut self,
        max_details: u32,
        message: Option<f64>,
        server: Option<u32>,
        glance: Option<bool>,
    ) -> Result<String, JsError> {
        let update = self.0.update(&look(max_details, message, server, glance));
        Ok(serde_json::to_string(&update)?)
    }

    /// Returns a `LogsView` as JSON text, or nothing if it has not changed since the last call.
    #[wasm_bindgen(js_name = changedLogs)]
    pub fn changed_logs(&mut self) -> Result<Option<String>, JsError> {
        Ok(self
            .0
            .changed_logs()
            .map(serde_json::to_string)
            .transpose()?)
    }

    /// Returns a counter that rises whenever the run's scenario file may have changed.
    #[must_use]
    pub fn changes(&self) -> f64 {
        self.0.changes() as f64
    }

    /// Simulates up to `time`. Like every method with `max_steps`, returns whether it is done. If
    /// not, call it again.
    #[wasm_bindgen(js_name = runUntil)]
    pub fn run_until(&mut self, time: f64, max_steps: u32) -> bool {
        self.make_room();
        self.0.run_until(instant(time), u64::from(max_steps))
    }

    /// Like `runUntil`, but is also done as soon as one of the conditions in `stops` is met.
    #[wasm_bindgen(js_name = runUntilStop)]
    pub fn run_until_stop(
        &mut self,
        time: f64,
        #[wasm_bindgen(unchecked_param_type = "Stops")] stops: JsValue,
        max_steps: u32,
    ) -> Result<bool, JsError> {
        let stops: Stops = serde_wasm_bindgen::from_value(stops)?;
        self.make_room();
        Ok(self
            .0
            .run_until_stop(instant(time), stops, u64::from(max_steps)))
    }

    /// Handles one action, message or timer. Returns false if none is left.
    #[wasm_bindgen(js_name = stepForward)]
    pub fn step_forward(&mut self) -> bool {
        self.0.step_forward()
    }

    /// Rewinds by one step. Returns false at the start of the run.
    #[wasm_bindgen(js_name = stepBack)]
    pub fn step_back(&mut self) -> bool {
        self.0.step_back()
    }

    /// Moves to `time`, forwards or backwards, but simulates at most `max_steps` new steps.
    pub fn seek(&mut self, time: f64, max_steps: u32) {
        self.make_room();
        self.0.seek(instant(time), u64::from(max_steps));
    }

    /// Moves towards `time`, forwards or backwards. Until it is done, the run shows a moment on the
    /// way.
    #[wasm_bindgen(js_name = goTowards)]
    pub fn go_towards(&mut self, time: f64, max_steps: u32) -> bool {
        self.make_room();
        self.0.go_towards(instant(time), u64::from(max_steps))
    }

    /// Moves to just after a step that was already simulated, or to the start if `number` is 0.
    #[wasm_bindgen(js_name = goToStep)]
    pub fn go_to_step(&mut self, number: f64) {
        self.0.go_to_step(number as u64);
    }

    /// Looks for the next key event. When it is done, `searchResult` says what was found.
    #[wasm_bindgen(js_name = seekNext)]
    pub fn seek_next(&mut self, max_steps: u32) -> bool {
        self.make_room();
        self.0.seek_next(u64::from(max_steps))
    }

    /// Like `seekNext`, but searches backwards.
    #[wasm_bindgen(js_name = seekPrevious)]
    pub fn seek_previous(&mut self, max_steps: u32) -> bool {
        self.make_room();
        self.0.seek_previous(u64::from(max_steps))
    }

    /// Simulates until the cluster has a leader and no work left, or for one simulated minute. When
    /// it is done, `searchResult` says which.
    #[wasm_bindgen(js_name = runUntilIdle)]
    pub fn run_until_idle(&mut self, max_steps: u32) -> bool {
        self.make_room();
        self.0.run_until_idle(u64::from(max_steps))
    }

    /// Returns the result of `seekNext`, `seekPrevious` or `runUntilIdle`, once that is done.
    #[wasm_bindgen(js_name = searchResult, unchecked_return_type = "SearchResult | undefined")]
    pub fn search_result(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.search_result())
    }

    /// Lists the run's alternative histories, including the current one, oldest first.
    #[wasm_bindgen(unchecked_return_type = "BranchView[]")]
    pub fn branches(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.branches())
    }

    /// Switches to another branch. Its history after the branch point must be simulated again.
    #[wasm_bindgen(js_name = switchBranch, unchecked_return_type = "BranchView")]
    pub fn switch_branch(&mut self, id: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.switch_branch(id)?)
    }

    /// Tells whether switching to this branch restarts the session.
    #[wasm_bindgen(js_name = beginsAgainFor)]
    #[must_use]
    pub fn begins_again_for(&self, id: u32) -> bool {
        self.0.begins_again_for(id)
    }

    /// Names the release that made the scenario, and what no longer applies in this one. Each
    /// call simulates at most `max_steps` steps, and returns undefined if that was not enough.
    #[wasm_bindgen(js_name = findOriginNotice)]
    pub fn find_origin_notice(&mut self, max_steps: u32) -> Option<String> {
        self.0.find_origin_notice(max_steps)
    }

    /// Opens the text of a scenario file as a new branch. Returns the former branch's name.
    #[wasm_bindgen(js_name = openAsBranch)]
    pub fn open_as_branch(&mut self, text: &str, name: &str) -> Result<String, JsError> {
        Ok(self.0.open_as_branch(text, name)?)
    }

    #[wasm_bindgen(js_name = renameBranch)]
    pub fn rename_branch(&mut self, id: u32, name: &str) -> Result<(), JsError> {
        Ok(self.0.rename_branch(id, name)?)
    }

    #[wasm_bindgen(js_name = deleteBranch)]
    pub fn delete_branch(&mut self, id: u32) -> Result<(), JsError> {
        Ok(self.0.delete_branch(id)?)
    }

    /// Compares the current branch with the branch `id`. Returns whether it is done.
    pub fn compare(&mut self, id: u32, max_steps: u32) -> Result<bool, JsError> {
        Ok(self.0.compare(id, u64::from(max_steps))?)
    }

    /// Returns the result of `compare`, once that is done.
    #[wasm_bindgen(js_name = branchComparison, unchecked_return_type = "BranchComparison | undefined")]
    pub fn branch_comparison(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.branch_comparison())
    }

    /// Carries out an action at the present moment, such as a client's command or a crash.
    pub fn act(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "Action")] action: JsValue,
    ) -> Result<Option<String>, JsError> {
        let action: Action = serde_wasm_bindgen::from_value(action)?;
        Ok(self.0.act(action)?)
    }

    /// Tells whether the open exercise forbids this action.
    pub fn forbids(
        &self,
        #[wasm_bindgen(unchecked_param_type = "Action")] action: JsValue,
    ) -> Result<bool, JsError> {
        Ok(self.0.forbids(&serde_wasm_bindgen::from_value(action)?))
    }

    /// Marks actions of a run that was just opened as the visitor's, by their numbers from 1.
    #[wasm_bindgen(js_name = restoreByHand)]
    pub fn restore_by_hand(&mut self, numbers: &[usize]) -> Result<(), JsError> {
        Ok(self.0.restore_by_hand(numbers)?)
    }

    #[wasm_bindgen(js_name = hasStory)]
    #[must_use]
    pub fn has_story(&self) -> bool {
        self.0.has_story()
    }

    /// Switches to a new branch without this action, and rewinds to before the change. Returns the
    /// former branch's name.
    #[wasm_bindgen(js_name = removeAction)]
    pub fn remove_action(&mut self, id: u32) -> Result<String, JsError> {
        Ok(self.0.remove_action(id)?)
    }

    /// Like `removeAction`, but reschedules the action. Returns nothing if its time is unchanged.
    #[wasm_bindgen(js_name = moveAction)]
    pub fn move_action(&mut self, id: u32, time: f64) -> Result<Option<String>, JsError> {
        Ok(self.0.move_action(id, instant(time))?)
    }

    /// Returns the metrics as time series, up to the current time.
    #[wasm_bindgen(unchecked_return_type = "SeriesView")]
    pub fn series(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.series())
    }

    /// Returns the newest faults that were simulated, at most `max`, oldest first.
    #[wasm_bindgen(unchecked_return_type = "EventView[]")]
    pub fn faults(&self, max: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.faults(max as usize))
    }

    /// Returns the commands that a client sent without a connection, with their replies.
    #[wasm_bindgen(unchecked_return_type = "PromptView")]
    pub fn prompt(&self, client: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.prompt(client))
    }

    /// Returns the commands of a client, with the replies that it has got.
    #[wasm_bindgen(unchecked_return_type = "TranscriptLine[]")]
    pub fn transcript(&self, client: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.transcript(client))
    }

    /// A `ConnectionsView` as JSON text.
    pub fn connections(&self) -> Result<String, JsError> {
        Ok(serde_json::to_string(&self.0.connections())?)
    }

    /// Tells whether the scenario starts a simulated application at any time.
    #[wasm_bindgen(js_name = hasApplications)]
    #[must_use]
    pub fn has_applications(&self) -> bool {
        self.0.has_applications()
    }

    /// Returns the metrics of all servers side by side. It is unrelated to `compare`.
    #[wasm_bindgen(unchecked_return_type = "ComparisonView")]
    pub fn comparison(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.comparison())
    }

    /// Returns the first keys of a server's cache, or none while the server is down.
    #[wasm_bindgen(js_name = cacheRows, unchecked_return_type = "CacheRowView[]")]
    pub fn cache_rows(&self, server: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.cache_rows(server))
    }

    /// The eviction policy of a server; nothing while it is down.
    #[wasm_bindgen(unchecked_return_type = "PolicyView | null | undefined")]
    pub fn policy(&self, server: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.policy(server))
    }

    /// Returns the details of a message, if it is in flight.
    #[wasm_bindgen(unchecked_return_type = "MessageDetail | undefined")]
    pub fn message(&self, id: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.message(id as u64))
    }

    /// Explains the event with this ID by at most `max_causes` steps that led to it.
    #[wasm_bindgen(unchecked_return_type = "WhyView | undefined")]
    pub fn why(&self, event: f64, max_causes: u32) -> Result<JsValue, JsError> {
        to_js(&self.0.why(event as u64, max_causes as usize))
    }

    /// Follows the data behind a reply, or behind a check that fails in the event's step.
    #[wasm_bindgen(unchecked_return_type = "Diagnosis | undefined")]
    pub fn diagnosis(&self, event: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.diagnosis(event as u64))
    }

    /// Explains the state of a key just after a step.
    #[wasm_bindgen(js_name = keyDiagnosis, unchecked_return_type = "Diagnosis | undefined")]
    pub fn key_diagnosis(
        &self,
        #[wasm_bindgen(unchecked_param_type = "KeyName")] key: JsValue,
        step: f64,
    ) -> Result<JsValue, JsError> {
        let key = serde_wasm_bindgen::from_value(key)?;
        to_js(&self.0.key_diagnosis(&key, step as u64))
    }

    /// Returns the question that `why` answers, such as "Why did n2 commit entry 13?"
    #[must_use]
    pub fn question(&self, event: f64) -> Option<String> {
        self.0.question(event as u64)
    }

    /// Returns the ID of the event in which a leader committed the entry at this index, if that was
    /// recent.
    #[must_use]
    #[wasm_bindgen(js_name = commitOf)]
    pub fn commit_of(&self, entry: f64) -> Option<f64> {
        self.0.commit_of(entry as u64).map(|event| event as f64)
    }

    /// Returns the sequence diagram of a time range.
    #[wasm_bindgen(unchecked_return_type = "WindowView")]
    pub fn window(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "WindowQuery")] query: JsValue,
    ) -> Result<JsValue, JsError> {
        let query: WindowQuery = serde_wasm_bindgen::from_value(query)?;
        to_js(&self.0.window(&query))
    }

    /// Exports the events of the steps after `after`, up to `upto`, as JSON Lines. If the result
    /// has a `next`, pass that as `after` to get the rest.
    #[wasm_bindgen(js_name = traceJsonLines, unchecked_return_type = "ExportView")]
    pub fn trace_json_lines(&self, after: f64, upto: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.trace_json_lines(after as u64, upto as u64))
    }

    /// Returns the events of a step, or none if it was not simulated yet.
    #[wasm_bindgen(js_name = stepEvents, unchecked_return_type = "EventView[]")]
    pub fn step_events(&self, step: f64) -> Result<JsValue, JsError> {
        to_js(&self.0.step_events(step as u64))
    }

    /// Returns the run as a scenario file, including the actions of `act`.
    #[must_use]
    pub fn toml(&self) -> String {
        self.0.toml()
    }

    /// Returns the run as a scenario whose expectations are what holds at its end.
    #[wasm_bindgen(js_name = asTest, unchecked_return_type = "SavedTest")]
    pub fn as_test(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.as_test()?)
    }

    /// Restarts the run with another seed, on a branch.
    pub fn reseed(&mut self, seed: f64) -> Result<(), JsError> {
        if seed.fract() != 0.0 || seed < 0.0 {
            let reason = format!("seed is {seed}, but must be a whole number from 0");
            return Err(JsError::new(&reason));
        }
        Ok(self.0.reseed(seed as u64)?)
    }

    /// Returns the scenario's settings, which `configure` changes.
    #[wasm_bindgen(unchecked_return_type = "SettingsTable[]")]
    pub fn settings(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.settings())
    }

    /// Changes settings. If they are refused, returns the reason instead of throwing it, and the
    /// run stays as it is.
    #[wasm_bindgen(unchecked_return_type = "SettingRefusal | undefined")]
    pub fn configure(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "SettingChange[]")] changes: JsValue,
    ) -> Result<JsValue, JsError> {
        let changes: Vec<SettingChange> = serde_wasm_bindgen::from_value(changes)?;
        let refused = self.0.configure(&changes).err();
        to_js(&refused.map(SettingRefusal::from))
    }

    /// Restarts the run with exactly these injected bugs, on a branch.
    #[wasm_bindgen(js_name = setMutants)]
    pub fn set_mutants(&mut self, names: Vec<String>) -> Result<(), JsError> {
        Ok(self.0.set_mutants(&names)?)
    }

    /// Switches to a new branch with or without the injected bug that skips snapshot validation.
    /// Returns the former branch's name.
    #[wasm_bindgen(js_name = trustSnapshots)]
    pub fn trust_snapshots(&mut self, trust: bool) -> Result<String, JsError> {
        Ok(self.0.trust_snapshots(trust)?)
    }

    /// Returns the clients' requests and replies up to the current time, with labels for a chart.
    #[wasm_bindgen(unchecked_return_type = "LabeledHistory")]
    pub fn history(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "HistoryQuery")] query: JsValue,
    ) -> Result<JsValue, JsError> {
        to_js(&self.0.history(&serde_wasm_bindgen::from_value(query)?))
    }

    /// Returns the hash of the run's history, in hexadecimal. Equal runs have equal fingerprints.
    #[must_use]
    pub fn fingerprint(&self) -> String {
        format!("{:016x}", self.0.fingerprint())
    }
}

impl Playground {
    /// Reserves memory before work that needs it, and frees some if too much is in use.
    pub(crate) fn make_room(&mut self) {
        memory::make_room();
        if memory::is_over_limit() {
            self.0.save_memory();
        }
    }
}

pub(crate) fn instant(us: f64) -> Instant {
    Instant(us as u64)
}

/// Collects the arguments of `update`, which say what the playground is showing.
pub(crate) fn look(
    max_details: u32,
    message: Option<f64>,
    server: Option<u32>,
    glance: Option<bool>,
) -> Look {
    Look {
        servers: max_details as usize,
        server,
        message: message.map(|id| id as u64),
        glance: glance.unwrap_or(false),
    }
}
