//! A scenario's settings, for the page to offer.

use super::model::{SettingRefusal, SettingView, SettingsTable};
use flotilla_sim::World;
use flotilla_sim::internal::Scenario;
use flotilla_types::{ConfigError, Settings};

/// The defaults of a recording are those of real servers.
pub(super) fn of_world(world: &World) -> Vec<SettingsTable> {
    let mut all = tables(world.current_scenario());
    if let Some(recording) = world.recording() {
        let usual = tables(&Scenario {
            server: flotilla_replica::Config::for_servers(),
            ..recording.to_scenario()
        });
        let usual = usual.into_iter().flat_map(|table| table.settings);
        for (own, usual) in all
            .iter_mut()
            .flat_map(|table| &mut table.settings)
            .zip(usual)
        {
            own.setting.default = usual.setting.given;
        }
    }
    all
}

fn tables(scenario: &Scenario) -> Vec<SettingsTable> {
    let table = |(name, table): (&str, &dyn Settings)| SettingsTable {
        name: name.into(),
        about: table.about(),
        settings: table
            .settings()
            .into_iter()
            .map(|setting| SettingView {
                path: format!("{name}.{}", setting.name),
                setting,
            })
            .collect(),
    };
    scenario.tables().map(table).into()
}

impl From<ConfigError> for SettingRefusal {
    fn from(error: ConfigError) -> SettingRefusal {
        SettingRefusal {
            sentence: error.to_string(),
            path: error.field,
        }
    }
}
