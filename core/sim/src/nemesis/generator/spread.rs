//! Draws each server's own settings for the mode `swarm`, from their declarations.

use crate::nemesis::{FaultKind, pick};
use crate::scenario::set_own_setting;
use flotilla_replica::Config;
use flotilla_types::{Duration, Rng, Setting, SettingKind, SettingValue};

/// How far the servers' settings are apart in one run.
#[derive(Clone, Copy, Debug)]
pub(in crate::nemesis) struct Spread {
    /// The longest election timeout, as a multiple of the scenario's.
    pub(super) timeouts: u64,
    /// The probability that another setting is drawn anew, in millionths.
    ppm: u32,
    changes_members: bool,
}

/// The direction in which a server's setting may differ from the scenario's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Freedom {
    Any,
    Higher,
    Lower,
    None,
}

impl Spread {
    pub(super) fn draw(kinds: &[FaultKind], rng: &mut Rng) -> Spread {
        Spread {
            timeouts: pick(rng, &[1, 1, 2, 2, 4, 4, 8, 20]).unwrap_or(1),
            ppm: pick(rng, &[0, 50_000, 250_000]).unwrap_or(0),
            changes_members: kinds.iter().any(|kind| kind.changes_members()),
        }
    }

    /// Draws one server's settings, as names and values. Each fits `base`, the scenario's settings.
    pub(in crate::nemesis) fn values(self, base: &Config, rng: &mut Rng) -> Vec<(String, String)> {
        // The extremes matter most, because they are furthest apart.
        let between = rng.between(1, self.timeouts);
        let factor = pick(rng, &[1, 1, between, self.timeouts, self.timeouts]).unwrap_or(1);
        let timeout = base.raft.election_timeout_min.times(factor);
        let mut values = vec![("raft.election_timeout".into(), timeout.to_string())];

        for (name, setting) in own_settings(base) {
            if rng.chance(self.ppm)
                && let Some(value) = vary(&setting, self.freedom(&name), rng)
            {
                let mut config = base.clone();
                if set_own_setting(&mut config, &name, &value)
                    .and(config.validate())
                    .is_ok()
                {
                    values.push((name, value));
                }
            }
        }
        values
    }

    fn freedom(self, name: &str) -> Freedom {
        match name {
            // These two are drawn together.
            "raft.election_timeout_min" | "raft.election_timeout_max" => Freedom::None,
            // A follower with the shortest timeout would never stay with a slower leader.
            "raft.heartbeat_interval" => Freedom::Lower,
            // Clocks drift as far as the scenario's bound, and leases need every server to expect
            // that.
            "raft.clock_drift_ppm" => Freedom::Higher,
            // Without pre-vote, a removed server that does not know it disrupts the others again
            // and again (dissertation, section 4.2.3).
            "raft.pre_vote" if self.changes_members => Freedom::None,
            _ => Freedom::Any,
        }
    }
}

/// Lists the settings that each server has for itself, with their paths. Those of the cache are
/// replicated.
pub(super) fn own_settings(config: &Config) -> Vec<(String, Setting)> {
    let mut all = Vec::new();
    for (table, settings) in config.clone().tables() {
        if table != "cache" {
            let with_path = |setting: Setting| (format!("{table}.{}", setting.name), setting);
            all.extend(settings.settings().into_iter().map(with_path));
        }
    }
    all
}

/// Draws another value: any choice, or a number up to four times as high or as low. It may be out
/// of the setting's range.
fn vary(setting: &Setting, freedom: Freedom, rng: &mut Rng) -> Option<String> {
    let is_higher = match freedom {
        Freedom::Any => rng.chance(500_000),
        Freedom::Higher => true,
        Freedom::Lower => false,
        Freedom::None => return None,
    };
    let factor = rng.between(1, 4);
    let scale = |number: u64| {
        if is_higher {
            number.max(1) * factor
        } else {
            number / factor
        }
    };

    Some(match setting.kind {
        SettingKind::Switch => is_higher.to_string(),
        SettingKind::Choice | SettingKind::String => pick(rng, &setting.choices)?.into(),
        SettingKind::Duration | SettingKind::Latency => {
            Duration(scale(Duration::read(&setting.given).ok()?.0)).to_string()
        }
        SettingKind::Bytes | SettingKind::Ppm | SettingKind::Count => {
            scale(u64::read(&setting.given).ok()?).to_string()
        }
    })
}
