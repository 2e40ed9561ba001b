//! Finds the values of a file that are accepted, but do nothing.
//!
//! A finding that is marked as a *mistake* is an error, unless the file's origin is lenient. Others
//! stay warnings: values that a later action or the user may put to use, and values that the
//! playground's forms can write, because every file that the playground writes must open.

use super::schema::shorten;
use super::value::{Table, Value};
use super::{
    Action, Distribution, Exercise, Operation, Scenario, ScenarioFile, TimedAction, Workload,
    sent_value,
};
use flotilla_cache::{ClusterSettings, EvictionPolicy, PolicyKind};
use flotilla_redis::{is_config_set, split_line};
use flotilla_replica::monitoring::AlertKind;
use flotilla_types::{Instant, Level, Settings, SmallSet, did_you_mean};

pub(super) struct Unused {
    pub path: String,
    pub message: String,
    pub is_mistake: bool,
}

/// A value of the file, which may be absent, with its path.
struct Part<'a> {
    path: String,
    value: Option<&'a Value>,
}

impl<'a> Part<'a> {
    fn child(&self, name: &str, value: Option<&'a Value>) -> Part<'a> {
        let dot = if self.path.is_empty() { "" } else { "." };
        Part {
            path: format!("{}{dot}{}", self.path, shorten(name)),
            value,
        }
    }

    fn get(&self, name: &str) -> Part<'a> {
        self.child(name, self.value.and_then(|value| value.get(name)))
    }

    fn name(&self) -> &str {
        self.path.rsplit('.').next().unwrap_or_default()
    }

    fn text(&self) -> String {
        self.value.map(Value::text).unwrap_or_default()
    }

    fn fields(&self) -> Vec<Part<'a>> {
        let fields = self.value.and_then(Value::as_table).into_iter().flatten();
        fields
            .map(|(name, value)| self.child(name, Some(value)))
            .collect()
    }

    fn rows(&self) -> Vec<Part<'a>> {
        let rows = self.value.into_iter().flat_map(Value::rows);
        rows.enumerate()
            .map(|(index, row)| self.child(&index.to_string(), Some(row)))
            .collect()
    }
}

/// Finds the values without effect. `fields` is the parsed TOML of `file`.
pub(super) fn find(file: &ScenarioFile, fields: Table) -> Vec<Unused> {
    let fields = Value::Table(fields);
    let root = Part {
        path: String::new(),
        value: Some(&fields),
    };
    let mut found = Findings(Vec::new());
    found.in_tables(&root);
    found.in_expect(&root.get("expect"));
    found.in_settings(&root, &file.scenario);
    found.in_actions(&root, &file.scenario);
    if let Some(story) = &file.story {
        found.in_actions(&root.get("what_if"), &story.told);
    }
    if let Some(exercise) = &file.exercise {
        found.in_exercise(&root, exercise, &file.scenario);
    }
    found.0
}

pub(super) fn name(timed: &TimedAction) -> String {
    format!(
        "`{}` at {}",
        timed.action.verb(),
        timed.at.since(Instant::ZERO)
    )
}

/// The findings so far. Its methods add nothing for a part that is absent.
struct Findings(Vec<Unused>);

impl Findings {
    fn add(&mut self, part: &Part<'_>, message: String, is_mistake: bool) {
        let path = part.path.clone();
        self.0.extend(part.value.map(|_| Unused {
            path,
            message,
            is_mistake,
        }));
    }

    fn mistake(&mut self, part: &Part<'_>, what: &str) {
        self.add(part, format!("`{}` {what}", part.name()), true);
    }

    fn warn(&mut self, part: &Part<'_>, what: &str) {
        self.add(part, format!("`{}` {what}", part.name()), false);
    }

    fn in_tables(&mut self, root: &Part<'_>) {
        self.outside_of_actions(root);
        for table in root
            .fields()
            .iter()
            .filter(|table| !matches!(table.name(), "actions" | "sites"))
        {
            match table.value.and_then(Value::as_array) {
                Some(_) => table
                    .rows()
                    .iter()
                    .for_each(|row| self.outside_of_actions(row)),
                None => self.outside_of_actions(table),
            }
        }
    }

    fn outside_of_actions(&mut self, table: &Part<'_>) {
        self.mistake(
            &table.get("do"),
            "does nothing here: an action belongs in `actions`",
        );
        self.repetitions(table, &["voters", "snapshot_installed", "choices"]);
        self.relative_times(table);
    }

    fn relative_times(&mut self, table: &Part<'_>) {
        for moment in ["at", "start", "end"].map(|name| table.get(name)) {
            if moment
                .value
                .and_then(Value::as_str)
                .is_some_and(|text| text.trim_start().starts_with('+'))
            {
                self.mistake(
                    &moment,
                    "counts from the start of the run, so its `+` does nothing",
                );
            }
        }
    }

    fn repetitions(&mut self, table: &Part<'_>, lists: &[&str]) {
        for list in lists.iter().map(|name| table.get(name)) {
            let mut seen = SmallSet::new();
            if let Some(again) = list.rows().iter().find(|row| !seen.insert(row.text())) {
                self.mistake(&list, &format!("has {} twice", shorten(&again.text())));
            }
        }
    }

    fn in_expect(&mut self, expect: &Part<'_>) {
        for field in expect.fields() {
            let given = field.text();
            let advice = match (field.name(), &*given) {
                // An empty `broken` does mean something: no check may fail.
                ("broken", _) => continue,
                (_, "false") => "only `true` can be expected",
                (_, "[]" | "{}") => "only what it lists is expected",
                ("elections", "0") => "it is a minimum, unlike `elections_at_most`",
                ("repeated_at_least", "0") => "it is a minimum",
                _ => continue,
            };
            self.add(
                &field,
                format!("`{} = {given}` checks nothing: {advice}", field.name()),
                true,
            );
        }

        let kinds = || AlertKind::ALL.iter().map(|kind| kind.name());
        for alert in expect.get("alerts").rows() {
            let given = alert.text();
            if kinds().all(|kind| kind != given) {
                let advice = did_you_mean(&given, kinds());
                self.add(
                    &alert,
                    format!("there is no alert `{}`{advice}", shorten(&given)),
                    true,
                );
            }
        }
    }

    fn in_settings(&mut self, root: &Part<'_>, scenario: &Scenario) {
        for setting in scenario
            .tables()
            .iter()
            .flat_map(|(name, _)| root.get(name).fields())
        {
            let parts = setting.get("uniform").rows().len();
            if setting.fields().len() > 1
                || parts > 2
                || setting.get("long_tail").fields().len() > 3
            {
                self.mistake(
                    &setting,
                    "has parts that are not read: write it as a string, such as \"2ms to 8ms\"",
                );
            }
        }

        if let Err(error) = scenario.service.check_ranges() {
            self.add(
                &root.get("model_service").get(&error.field),
                error.to_string(),
                false,
            );
        }
        if scenario.disk.survival_ppm == 1_000_000 && scenario.disk.torn_ppm > 0 {
            self.warn(&root.get("disk"), "tears no write, because all survive");
        }
        let cache = root.get("cache");
        self.substitution(&cache.get("policy"));

        // The remaining warnings hold only if the policy never changes.
        if scenario
            .actions
            .iter()
            .any(|timed| may_configure(&timed.action))
        {
            return;
        }
        if scenario.server.cache.policy != PolicyKind::Learned {
            let scores = Some(cache.get("model_scores")).filter(|setting| setting.text() == "true");
            for part in [root.get("model"), root.get("model_service")]
                .into_iter()
                .chain(scores)
            {
                self.warn(&part, "does nothing unless the cache's policy is `learned`");
            }
        }
    }

    /// Warns if a policy's name stands for another policy here.
    fn substitution(&mut self, policy: &Part<'_>) {
        if let Some(other) = EvictionPolicy::substitute_for(&policy.text()) {
            self.add(
                policy,
                format!("`{}` runs as {other}", policy.text().trim()),
                false,
            );
        }
    }

    fn in_actions(&mut self, table: &Part<'_>, scenario: &Scenario) {
        for row in table.get("actions").rows() {
            let Some(Ok(timed)) = row.value.map(|value| scenario.read_action(value.clone())) else {
                continue;
            };
            if timed.at > scenario.end {
                let end = scenario.end.since(Instant::ZERO);
                self.add(
                    &row,
                    format!("{} comes after the run's `end`, {end}", name(&timed)),
                    false,
                );
            }
            self.repetitions(
                &row,
                &["voters", "learners", "nodes", "except", "add", "remove"],
            );
            self.relative_times(&row);
            self.substitution(&row.get("policy"));
            row.get("keep")
                .fields()
                .iter()
                .for_each(|field| self.outside_of_actions(field));
            match &timed.action {
                Action::Workload(workload) => self.in_workload(&row, workload),
                Action::Ask { operation, .. } => self.in_request(&row, operation, scenario),
                Action::Send { .. } => row
                    .get("lines")
                    .rows()
                    .iter()
                    .for_each(|line| self.joined_lines(line)),
                Action::EditSetting { .. } => self.substitution(&row.get("value")),
                Action::Partition { groups }
                    if groups.iter().filter(|group| !group.is_empty()).count() < 2 =>
                {
                    self.warn(
                        &row.get("groups"),
                        "cuts nothing unless two of them have servers",
                    );
                }
                _ => {}
            }
            let path = row.get("path");
            if scenario.clients.connections > 0
                && timed.action.connected_client().is_none()
                && path.text() != "quorum"
            {
                self.warn(
                    &path,
                    "does nothing with `clients.connections`: all reads ask a majority",
                );
            }
        }
    }

    fn in_workload(&mut self, row: &Part<'_>, workload: &Workload) {
        if matches!(
            workload.distribution,
            Distribution::Uniform | Distribution::Scan
        ) {
            self.mistake(
                &row.get("skew"),
                "does nothing unless `distribution` is zipf or shifting",
            );
        }
        if workload.distribution != Distribution::Shifting {
            self.mistake(
                &row.get("shift_every"),
                "does nothing unless `distribution` is shifting",
            );
        }
        if workload.long_tail && workload.value_least == workload.value_most {
            self.mistake(
                &row.get("long_tail"),
                "does nothing unless `value_most` is above `value_least`",
            );
        }

        let (fields, never): (&[&str], _) = match (workload.reads_percent, workload.read_through) {
            (0, _) => (&["path", "read_through"], "reads"),
            (100, false) => (&["ttl", "value_least", "value_most"], "writes"),
            _ => return,
        };
        for field in fields {
            self.warn(
                &row.get(field),
                &format!("does nothing, because this workload never {never}"),
            );
        }
    }

    /// Warns of a Redis command with a line end outside of quotes, which only separates words.
    fn joined_lines(&mut self, command: &Part<'_>) {
        let text = command.text();
        let count_words = |text: &str| split_line(text.as_bytes()).map(|words| words.len());
        // Put a word in the place of each line end. That changes the count only outside of quotes.
        if count_words(&text.trim().replace('\n', " word ")) != count_words(&text) {
            let message =
                "the lines of this text become one command: give each command its own text";
            self.add(command, message.into(), false);
        }
    }

    fn in_request(&mut self, row: &Part<'_>, request: &Operation, scenario: &Scenario) {
        self.joined_lines(&row.get("command"));
        match request {
            Operation::Batch { operations } => {
                for (row, request) in row.get("operations").rows().iter().zip(operations) {
                    self.in_request(row, request, scenario);
                }
            }
            Operation::Redis { .. } if request.writes() => {
                for field in ["node", "path"] {
                    self.warn(&row.get(field), "does nothing, because the command writes");
                }
            }
            Operation::Unchanged {
                version: Some(_),
                created: 1..,
                ..
            } => {
                self.mistake(&row.get("created"), "does nothing beside `version`");
            }
            Operation::SetSetting { name, value } if name != "level" => {
                self.substitution(&row.get("value"));
                let change = (name.clone(), sent_value(name, value));
                let settings = ClusterSettings::from(scenario.server.cache.clone());
                if let Err(why) = settings.with(Level::NEWEST, &[change]) {
                    self.add(
                        row,
                        format!("`set_setting` does not fit the cache's settings: {why}"),
                        false,
                    );
                }
            }
            _ => {}
        }
    }

    fn in_exercise(&mut self, root: &Part<'_>, exercise: &Exercise, scenario: &Scenario) {
        let task = &exercise.exercise;
        let answer = root.get("answer");
        if task.allow.is_empty() || (scenario.expect.names().is_empty() && task.bugs.is_empty()) {
            self.warn(
                &root.get("exercise").get("actions_at_most"),
                "counts only with `allow` and with goals",
            );
        }
        for (row, question) in root.get("questions").rows().iter().zip(&exercise.questions) {
            if question.right.is_none() && !question.reasons.is_empty() {
                self.mistake(&row.get("reasons"), "does nothing without `right`");
            }
        }

        for (index, given) in answer.get("predictions").rows().iter().enumerate() {
            match exercise.questions.get(index) {
                Some(question) if question.choices.is_empty() => {}
                Some(question) => self.choice(given, &question.choices),
                None => self.add(
                    given,
                    format!("prediction {} has no question", index + 1),
                    true,
                ),
            }
        }
        self.choice(&answer.get("bug"), &task.bugs);
        let numbers = 1..=scenario.actions.len() as u64;
        // Grading doesn't rely on the list, so it costs a student no points.
        if let Some(number) = exercise
            .answer
            .own_actions
            .iter()
            .find(|number| !numbers.contains(number))
        {
            self.warn(
                &answer.get("own_actions"),
                &format!("has {number}, but there is no such action"),
            );
        }
    }

    fn choice(&mut self, answer: &Part<'_>, choices: &[String]) {
        let given = answer.text();
        if !given.is_empty() && !choices.contains(&given) {
            let advice = did_you_mean(&given, choices.iter().map(String::as_str));
            self.add(
                answer,
                format!(
                    "the answer `{}` is none of the choices{advice}",
                    shorten(&given)
                ),
                true,
            );
        }
    }
}

/// Tells whether an action may change the policy.
fn may_configure(action: &Action) -> bool {
    match action {
        Action::Send { lines, .. } => lines.iter().any(|line| is_config_set(line)),
        _ => matches!(
            action.verb(),
            "set_setting" | "edit_setting" | "configure_cache"
        ),
    }
}
