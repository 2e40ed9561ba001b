//! Bindings for exercises: showing and answering the current run's exercise, and turning a run into
//! one. A `solution` lists the IDs of the run's actions that solve it.

use crate::playground::Playground;
use crate::to_js;
use wasm_bindgen::prelude::{JsError, JsValue, wasm_bindgen};

#[wasm_bindgen]
impl Playground {
    /// Returns the open exercise, or null if the run is not one.
    #[wasm_bindgen(unchecked_return_type = "ExerciseView | null")]
    pub fn exercise(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.exercise())
    }

    /// Evaluates the exercise's goals at the current time.
    #[wasm_bindgen(unchecked_return_type = "Expectation[]")]
    pub fn goals(&self) -> Result<JsValue, JsError> {
        to_js(&self.0.goals())
    }

    /// Stores the `answer` field of `answered` as the student's answer.
    #[wasm_bindgen(js_name = answerExercise)]
    pub fn answer_exercise(
        &mut self,
        #[wasm_bindgen(unchecked_param_type = "Exercise")] answered: JsValue,
    ) -> Result<(), JsError> {
        let answered = serde_wasm_bindgen::from_value(answered)?;
        Ok(self.0.answer_exercise(answered)?)
    }

    /// Stores in the answer whether it meets the goals, and how the test of its rule went.
    #[wasm_bindgen(js_name = judgeAnswer)]
    pub fn judge_answer(&mut self, rule_passed: Option<bool>) {
        self.0.judge_answer(rule_passed);
    }

    /// Lists the goals that an exercise made from this run could have.
    #[wasm_bindgen(js_name = exerciseChoices, unchecked_return_type = "ExerciseChoices")]
    pub fn exercise_choices(&self, solution: &[u32]) -> Result<JsValue, JsError> {
        to_js(&self.0.exercise_choices(solution)?)
    }

    /// Turns the run into an exercise with these goals, without the actions in `solution`.
    #[wasm_bindgen(js_name = asExercise, unchecked_return_type = "ExerciseFiles")]
    pub fn as_exercise(
        &self,
        name: &str,
        #[wasm_bindgen(unchecked_param_type = "Exercise")] exercise: JsValue,
        solution: &[u32],
        goals: Vec<String>,
    ) -> Result<JsValue, JsError> {
        let exercise = serde_wasm_bindgen::from_value(exercise)?;
        to_js(&self.0.as_exercise(name, exercise, solution, &goals)?)
    }
}
