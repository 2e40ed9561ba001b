//! Chooses the stages of `cargo xtask test` by its options.

use anyhow::{Result, ensure};
use pico_args::Arguments;

use crate::stages::{STAGES, Stage};
use crate::system::{MICROMAMBA, Need};

/// The stages that run without options. They need only Rust, a C compiler and Node.js.
const DEFAULT_STAGES: [&str; 5] = ["data", "consensus", "servers", "wasm-node", "page-main"];

/// The stages that need a browser or the build for publishing.
const SLOW_STAGES: [&str; 4] = ["wasm-browser", "wasm-size", "page-main", "page-e2e"];

/// The options of the test command. Each of them, except `force`, chooses from all stages.
#[derive(Default)]
pub(crate) struct Plan {
    /// Whether to also run the stages that have passed with the same inputs.
    pub(crate) force: bool,
    /// Makes a missing program an error, even if the tests could do less without it.
    pub(crate) all: bool,
    /// Leaves out the [`DEFAULT_STAGES`].
    rest: bool,
    /// Leaves out the [`SLOW_STAGES`].
    quick: bool,
    /// Names the stages to run, whatever the other options leave out.
    only: Vec<String>,
    /// The part of the playground's tests to run, like `1/2`.
    pub(crate) shard: Option<String>,
}

impl Plan {
    pub(crate) fn all() -> Plan {
        Plan {
            all: true,
            ..Plan::default()
        }
    }

    pub(crate) fn parse(args: &mut Arguments) -> Result<Plan> {
        let only: Vec<String> = args.values_from_str("--only")?;
        let names = STAGES.each_ref().map(|stage| stage.name);
        for name in &only {
            ensure!(
                names.contains(&name.as_str()),
                "there is no stage `{name}`, only {names:?}"
            );
        }

        Ok(Plan {
            force: args.contains("--force"),
            all: args.contains("--all"),
            rest: args.contains("--rest"),
            quick: args.contains("--quick"),
            only,
            shard: args.opt_value_from_str("--shard")?,
        })
    }

    /// Returns whether no option chooses the stages.
    pub(crate) fn is_default(&self) -> bool {
        !(self.all || self.rest || self.quick) && self.only.is_empty() && self.shard.is_none()
    }

    pub(crate) fn has(&self, stage: &str) -> bool {
        if self.is_default() {
            return DEFAULT_STAGES.contains(&stage);
        }
        if !self.only.is_empty() {
            return self.only.iter().any(|only| only == stage);
        }
        let is_left_out = (self.rest && DEFAULT_STAGES.contains(&stage))
            || (self.quick && SLOW_STAGES.contains(&stage));
        !is_left_out
    }

    pub(crate) fn stages(&self) -> impl Iterator<Item = &'static Stage> {
        STAGES.iter().filter(|stage| self.has(stage.name))
    }

    /// Returns the system's programs that each of these stages needs.
    pub(crate) fn needs(&self, stages: &[&Stage]) -> Vec<&'static Need> {
        let has_external = stages.iter().any(|stage| stage.name == "external");
        let for_redis = (self.all && has_external).then_some(&MICROMAMBA);
        let needs = stages.iter().flat_map(|stage| stage.needs).copied();
        needs.chain(for_redis).collect()
    }

    /// Returns the option that changes how much a stage tests, if there is one.
    pub(crate) fn variant_of(&self, stage: &str) -> Option<&str> {
        match stage {
            "external" => self.all.then_some("all"),
            "page-e2e" => self.shard.as_deref(),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Arguments, Plan, STAGES};

    fn stages(options: &str) -> Vec<&'static str> {
        let words = options.split_whitespace().map(Into::into).collect();
        let plan = Plan::parse(&mut Arguments::from_vec(words)).expect("the options exist");
        plan.stages().map(|stage| stage.name).collect()
    }

    #[test]
    fn the_default_and_the_rest_run_each_stage_once() {
        let default = stages("");
        let rest = stages("--all --rest");
        assert_eq!(
            default.join(" "),
            "data consensus servers wasm-node page-main"
        );
        assert_eq!(stages("--force"), default);
        for name in STAGES.iter().map(|stage| stage.name) {
            assert_ne!(default.contains(&name), rest.contains(&name), "{name}");
        }
    }

    #[test]
    fn each_option_chooses_from_all_stages() {
        assert_eq!(stages("--all").len(), STAGES.len());
        assert_eq!(stages("--shard 1/2"), stages("--all"));
        assert_eq!(stages("--quick --only page-e2e"), ["page-e2e"]);
        assert_eq!(
            stages("--quick").join(" "),
            "fmt clippy doc page-check data consensus servers wasm-node documents native-rest long \
             external sweep wasm-long"
        );
    }

    #[test]
    fn the_workflow_runs_every_stage() {
        let workflow = include_str!("../../.github/workflows/test.yml");
        for name in stages("--all") {
            assert!(workflow.contains(&format!("--only {name} ")), "{name}");
        }
    }
}
