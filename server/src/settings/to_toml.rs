//! Writes settings as TOML.

use super::{OWN, ServerSettings, described_tables};
use flotilla_types::SettingKind;

impl ServerSettings {
    /// Formats the settings that every server needs, as a file.
    pub fn to_toml(&self) -> String {
        let servers: Vec<String> = self
            .nodes()
            .map(|node| format!("\"{}\"", self.address_of(node)))
            .collect();
        let dir = toml::Value::String(self.dir.display().to_string());
        format!(
            "cluster = \"{}\"\nnode = {}\ndir = {dir}\nlisten = \"{}\"\nservers = [{}]\n",
            self.cluster,
            self.node.0,
            self.listen,
            servers.join(", ")
        )
    }
}

/// Formats all settings with their defaults, as a file.
pub(crate) fn described_defaults() -> String {
    let mut text =
        "# Server configuration. Where no value is shown, the description gives the default.\n# \
         Each setting is also an environment variable, such as FLOTILLA_RAFT_PRE_VOTE.\n\n"
            .to_owned();
    for (name, about) in OWN {
        text += &format!("# {about}.\n# {name} =\n\n");
    }
    for (table, about, settings) in described_tables() {
        text += &format!("# {about}\n[{table}]\n\n");
        for setting in settings {
            let range = match setting.kind {
                SettingKind::String => setting.unit.into(),
                SettingKind::Switch => "true or false".into(),
                SettingKind::Choice => setting.choices.join(", "),
                _ => format!("{} to {} {}", setting.low, setting.high, setting.unit),
            };
            text += &format!("# {}\n# {}\n", setting.about, range.trim_end());
            // Writing out this default would lift the limit of 1 GiB.
            text += &if (table, setting.name) == ("cache", "maxmemory") {
                format!("# {} =\n\n", setting.name)
            } else {
                format!("{} = \"{}\"\n\n", setting.name, setting.given)
            };
        }
    }
    text
}
