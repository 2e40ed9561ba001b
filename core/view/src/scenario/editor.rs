//! Checks and completes the text of a scenario while it is typed.

use crate::Session;
use core::ops::Range;
use flotilla_frame::model::{CheckedText, CompletionView, MarkedText};
use flotilla_sim::{Scenario, ScenarioError, ScenarioFile, StoryStep, Warning, editing};
use flotilla_types::Duration;

/// The offset in bytes of each UTF-16 unit of a string, and of its end.
struct Offsets(Vec<usize>);

impl Offsets {
    fn new(text: &str) -> Offsets {
        let units = text
            .char_indices()
            .flat_map(|(at, letter)| core::iter::repeat_n(at, letter.len_utf16()));
        Offsets(units.chain([text.len()]).collect())
    }

    fn in_units(&self, byte: usize) -> usize {
        self.0.partition_point(|at| *at < byte)
    }

    fn mark(&self, text: String, part: &Range<usize>) -> MarkedText {
        let from = self.in_units(part.start);
        let to = self.in_units(part.end);
        MarkedText { text, from, to }
    }
}

/// Formats a file's warnings for the notice that the playground shows on opening it. There is room
/// for only one in full.
pub(crate) fn notice(warnings: &[Warning]) -> String {
    let sentence = |warning: &Warning| {
        let stop = if warning.message.ends_with('?') {
            ""
        } else {
            "."
        };
        format!(
            "Line {}: {}{stop}",
            warning.line,
            warning.message.replace('`', "")
        )
    };
    let [first, others @ ..] = warnings else {
        return String::new();
    };
    match others {
        [] => sentence(first),
        [second] => format!(
            "{} Line {} has a warning too.",
            sentence(first),
            second.line
        ),
        _ => format!(
            "{} The file has {} more warnings.",
            sentence(first),
            others.len()
        ),
    }
}

/// Finds the error for which the text would not open, or else its warnings.
#[must_use]
pub fn check_text(text: &str) -> CheckedText {
    let offsets = Offsets::new(text);
    match ScenarioFile::parse(text) {
        Ok(file) => {
            let positions = editing::action_places(text, &file.scenario);
            let positions = positions
                .into_iter()
                .map(|(time, at)| (time.0, offsets.in_units(at)));
            CheckedText {
                error: None,
                warnings: file
                    .warnings()
                    .iter()
                    .map(|warning| offsets.mark(warning.message.clone(), &warning.span))
                    .collect(),
                actions: positions.collect(),
            }
        }
        Err(error) => {
            let (part, message) = editing::locate(text, &error);
            CheckedText {
                error: Some(offsets.mark(message, &part)),
                warnings: Vec::new(),
                actions: Vec::new(),
            }
        }
    }
}

/// Lists the completions at the UTF-16 offset `at`.
#[must_use]
pub fn complete_text(text: &str, at: usize) -> Vec<CompletionView> {
    let offsets = Offsets::new(text);
    let (word, completions) =
        editing::complete(text, offsets.0.get(at).copied().unwrap_or(text.len()));
    let view = |completion: editing::Completion| CompletionView {
        name: completion.name,
        about: completion.about,
        replacement: offsets.mark(completion.text, &word),
    };
    completions.into_iter().map(view).collect()
}

/// Returns the text with a story step that says `caption` at a moment, between the steps before and
/// after it. The title of the step is marked.
///
/// # Errors
/// The text has an error, or the step would move another one.
pub fn text_with_step(text: &str, time: u64, caption: &str) -> Result<MarkedText, String> {
    let moments = |text: &str| {
        let steps = Session::parse(text)?
            .story()
            .into_iter()
            .flat_map(|story| story.steps);
        Ok(Vec::from_iter(steps.map(|step| step.time)))
    };
    let message = |text: &str, error: ScenarioError| editing::locate(text, &error).1;

    let scenario = Scenario::parse(text).map_err(|error| message(text, error))?;
    let mut expected_times = moments(text).map_err(|error| message(text, error))?;

    // A story step can't be at time 0, so use the first microsecond.
    let time = time.max(1);
    let is_earlier = |step_time: &Option<u64>| step_time.is_some_and(|moment| moment < time);
    let last_earlier = expected_times.iter().rposition(is_earlier);
    let before = last_earlier.map_or(0, |index| index + 1);
    let step = StoryStep::at_moment(Duration::micros(time), "A new step", caption);
    let (text, title) = editing::with_step(text, &scenario, before, &step);
    expected_times.insert(before, Some(time));

    // A step's moment can depend on the step before it, so check that none has moved.
    if moments(&text).map_err(|error| message(&text, error))? != expected_times {
        let number = before + 1;
        return Err(format!(
            "step {number} is at this moment, or its event has just happened. Choose another moment"
        ));
    }
    Ok(Offsets::new(&text).mark(text, &title))
}

#[cfg(test)]
mod tests {
    use super::{check_text, complete_text, text_with_step};
    use crate::Session;
    use flotilla_types::with_header;

    const CRASH: &str = with_header!(
        "name = \"😀 Größe\"\nend = \"2s\"\nnodes = 3\n\
        actions = [{ at = \"1s\", do = \"crash\", node = 1 }]\n\n\
        # The crash\n[[steps]]\ntitle = \"Down\"\nevent = \"crashed\"\nwait = \"5ms\"\ntext = \"n1 is down.\"\n"
    );

    fn part(text: &str, from: usize, to: usize) -> String {
        String::from_utf16_lossy(&Vec::from_iter(text.encode_utf16())[from..to])
    }

    #[test]
    fn places_are_counted_as_in_javascript() {
        let [(time, row)] = check_text(CRASH).actions[..] else {
            panic!("it has one action")
        };
        assert_eq!((time, &part(CRASH, row, row + 4)[..]), (1_000_000, "{ at"));
        let wrong = CRASH.replace("\"crash\"", "\"crush\"");
        let error = check_text(&wrong).error.expect("there is no such action");
        assert_eq!(part(&wrong, error.from, error.to), "crush");
        let word = &complete_text(&wrong, error.to)[0].replacement;
        assert_eq!(part(&wrong, word.from, word.to), "\"crush\"");
    }

    #[test]
    fn a_step_is_added_in_the_order_of_time_also_after_the_end() {
        let mut text = CRASH.to_owned();
        for time in [3_000_001, 0, 1_500_000] {
            let added = text_with_step(&text, time, "It says \"so\".").expect("no step is there");
            assert_eq!(part(&added.text, added.from, added.to), "A new step");
            text = added.text;
        }

        let story = Session::parse(&text)
            .expect("it opens")
            .story()
            .expect("it has steps");
        let times = Vec::from_iter(story.steps.iter().filter_map(|step| step.time));
        assert_eq!(times, [1, 1_005_000, 1_500_000, 3_000_001]);
        assert!(
            text.contains("# The crash\n[[steps]]\ntitle = \"Down\""),
            "{text}"
        );
    }

    #[test]
    fn a_step_that_would_move_another_is_refused() {
        for time in [1_002_000, 1_005_000] {
            let refusal = text_with_step(CRASH, time, "Here").expect_err("step 1 waits");
            assert!(refusal.starts_with("step 1 is at this moment"), "{refusal}");
        }
    }

    #[test]
    fn a_changed_run_keeps_comments_and_is_edited_as_the_run_of_its_story() {
        let mut session = Session::parse(CRASH).expect("it opens");
        session.reseed(7).expect("it is small");
        assert!(
            session.toml().contains("# The crash\n[[steps]]")
                && session.toml().contains("original")
        );
        let text = session.text();
        assert!(
            text.contains("seed = 7") && text.contains("# The crash\n[[steps]]"),
            "{text}"
        );
        assert!(!text.contains("original"), "{text}");
    }
}
