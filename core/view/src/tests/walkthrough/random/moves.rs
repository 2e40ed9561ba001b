//! What a random visitor can do: a table with a row for every kind of action.

use super::pick;
use Row::{Never, Weighted};
use flotilla_sim::{Action, World};
use flotilla_types::Rng;

enum Row {
    /// The relative frequency of the action, and its templates. A template has one or more actions,
    /// separated by semicolons, with the variables of [`variables`].
    Weighted(usize, &'static [&'static str]),
    /// The reason why the visitor never takes the action.
    Never(#[expect(dead_code, reason = "it is only for readers")] &'static str),
}

/// Declares the table, and a match that doesn't compile unless every action has a row.
macro_rules! rows {
    ($($kind:ident => $row:expr,)*) => {
        const ROWS: &[(&str, Row)] = &[$((stringify!($kind), $row)),*];

        pub(super) fn kind_of(action: &Action) -> &'static str {
            match action {
                $(Action::$kind { .. } => stringify!($kind),)*
            }
        }
    };
}

rows! {
    // Clients.
    Send => Weighted(16, &[
        "'send', client = 2, lines = ['$command']",
        "'send', client = 2, lines = ['$command']",
        "'send', client = 2, lines = ['$queue']",
    ]),
    Connect => Weighted(2, &["'connect', client = 2", "'connect', client = 2, $node"]),
    Ask => Weighted(12, &[
        "'put', client = $client, key = 'big', value = '$large'",
        "'redis', client = 1, command = '$command'",
        "'get', client = 1, key = 'pet', path = '$path'",
        "'increment', client = 1, key = 'count'",
    ]),
    Close => Weighted(1, &["'close', client = 2"]),
    Write => Weighted(1, &["'write', client = 1, keys = 3, prefix = 'w'"]),
    Read => Weighted(1, &["'read', client = 1, keys = 3, prefix = 'k'"]),
    Workload => Weighted(1, &["'workload', client = 1, rate = 10, keys = 5, for = '2s'"]),
    StopWorkload => Weighted(1, &["'stop_workload'"]),
    PauseClient => Weighted(1, &["'pause_client', client = 1"]),
    RestClient => Weighted(1, &["'rest_client', client = 1"]),
    WakeClient => Weighted(1, &["'wake_client', client = 1"]),

    // Processes and clocks.
    Crash => Weighted(8, &["'crash', $node", "'crash', $node, keep = 'everything'"]),
    Kill => Weighted(1, &["'kill', $node"]),
    ShutDown => Weighted(1, &["'shut_down', $node"]),
    Restart => Weighted(1, &["'restart', $node"]),
    Pause => Weighted(2, &["'pause', $node"]),
    Resume => Weighted(1, &["'resume', $node"]),
    SlowServer => Weighted(1, &["'slow_server', $node, factor = $factor"]),
    Throttle => Weighted(1, &["'throttle', $node, runs = '75ms', stands = '250ms'"]),
    StopThrottling => Weighted(1, &["'stop_throttling', $node"]),
    BlockDialing => Weighted(1, &["'block_dialing', $node"]),
    AllowDialing => Weighted(1, &["'allow_dialing', $node"]),
    DriftClock => Weighted(1, &[
        "'drift_clock', $node, ppm = 50000",
        "'drift_clock', $node, ppm = -50000",
    ]),
    JumpClock => Weighted(2, &[
        "'jump_clock', $node, forward = '1s'",
        "'jump_clock', $node, back = '400ms'",
    ]),
    SetCalendar => Weighted(1, &["'set_calendar', $node, ahead = '1s'"]),

    // Elections.
    TimeOut => Weighted(2, &["'time_out', $node"]),
    HoldTimers => Weighted(1, &["'hold_timers'"]),
    ReleaseTimers => Weighted(1, &["'release_timers'"]),
    AlignTimers => Weighted(1, &["'align_timers'"]),
    SpreadTimers => Weighted(1, &["'spread_timers'"]),

    // Links and messages.
    Isolate => Weighted(4, &["'isolate', $node"]),
    Partition => Weighted(2, &["'partition', groups = [[$id, $other], $rest]"]),
    Cut => Weighted(2, &["'cut', from = $id, to = $other"]),
    Mend => Weighted(1, &["'mend', from = $id, to = $other"]),
    Heal => Weighted(1, &["'heal'"]),
    SetLink => Weighted(5, &[
        "'set_link', from = $id, to = $other, $limits",
        "'set_link', from = $id, to = $other, $limits, one_way = true",
    ]),
    SetSite => Weighted(1, &["'set_site', name = 'east', nodes = [$id]"]),
    SetConnection => Weighted(2, &[
        "'set_site', name = 'east', nodes = [$id, $other]; \
         'set_site', name = 'west', nodes = $rest; \
         'set_connection', from = 'east', to = 'west', $limits",
    ]),
    LimitMessages => Weighted(2, &["'limit_messages', $node, bytes = 200"]),
    Drop => Weighted(6, &["'drop', message = $message"]),
    Delay => Weighted(6, &["'delay', message = $message, by = '500ms'"]),
    Duplicate => Weighted(6, &["'duplicate', message = $message"]),
    Deliver => Weighted(2, &["'deliver', message = $message"]),

    // Disks.
    HangDisk => Weighted(2, &["'hang_disk', $node"]),
    HangDiskPart => Weighted(2, &["'hang_disk_part', $node, part = '$part'"]),
    ResumeDisk => Weighted(1, &["'resume_disk', $node"]),
    SlowDisk => Weighted(1, &["'slow_disk', $node, factor = $factor"]),
    LimitDisk => Weighted(1, &["'limit_disk', $node, bandwidth = '64 kbit/s'"]),
    ResizeDisk => Weighted(2, &["'resize_disk', $node, bytes = $used"]),
    FailSyncs => Weighted(2, &["'fail_syncs', $node, count = 1", "'fail_syncs', $node, count = 3"]),
    Corrupt => Weighted(2, &["'corrupt', $node, file = '$file', offset = $offset"]),
    Tear => Weighted(1, &[
        "'crash', $node; 'tear', $node, file = '$file', bytes = 9; 'restart', $node",
    ]),
    RemoveFile => Weighted(1, &[
        "'crash', $node; 'remove_file', $node, file = '$file'; 'restart', $node",
    ]),
    WipeDisk => Weighted(2, &["'crash', $node; 'wipe_disk', $node; 'restart', $node"]),
    AddForeignSnapshot => Weighted(3, &[
        "'crash', $node; 'add_foreign_snapshot', $node; 'restart', $node",
    ]),
    KeepImage => Weighted(2, &["'keep_image', $node, image = 'copy'"]),
    RestoreImage => Weighted(12, &[
        "'crash', $node; 'restore_image', $node, image = '$image'; 'restart', $node",
    ]),

    // Operators.
    TakeSnapshot => Weighted(5, &["'take_snapshot', $node"]),
    TransferLeadership => Weighted(2, &["'transfer_leadership'", "'transfer_leadership', to = $id"]),
    AddServer => Weighted(2, &["'add_server'", "'add_server', replaces = $id"]),
    ChangeMembership => Weighted(3, &[
        "'change_membership', voters = $remaining",
        "'change_membership', voters = $remaining, learners = [$id]",
        "'change_membership', voters = $rest",
    ]),
    ConfigureCache => Weighted(1, &[
        "'configure_cache', capacity_bytes = 1024",
        "'configure_cache', policy = 'learned'",
    ]),
    ModelService => Weighted(1, &["'model_service', mode = 'silent'"]),
    RecreateCluster => Weighted(1, &["'recreate_cluster', except = [$id]"]),

    Simulate => Never("It only ends the replay of a recording, and these runs are simulated."),
    RunApplication => Never("No control starts an application. Its commands are those of `Send`."),
    OrderMembers => Never("The controls use `ChangeMembership` and `AddServer` instead."),
    AlterState => Never("No control corrupts a server's memory."),
    Init => Never("No control runs `init`. The disk's card offers `WipeDisk`."),
    EditSetting => Never("No control edits one server's configuration file."),
    MistypeCluster => Never("No control edits one server's configuration file."),
    CorrectCluster => Never("It only undoes `MistypeCluster`."),
}

const COMMANDS: [&str; 12] = [
    "SET pet cat",
    "SET tmp x PX 300",
    "SET user ada EX 60",
    "INCR visits",
    "GET pet",
    "DEL pet",
    "HSET pets rex dog",
    "HINCRBY pets count 1",
    "LPUSH recent a b",
    "SADD tags red blue",
    "ZINCRBY scores 1 ada",
    "XADD events * kind login",
];

const LINK_LIMITS: [&str; 6] = [
    "loss_ppm = 1000000",
    "loss_ppm = 1000000, latency = '20ms'",
    "loss_ppm = 300000",
    "latency = '45ms'",
    "latency = '500ms'",
    "bandwidth = '64 kbit/s'",
];

/// Draws a value for each variable of the templates. Variables without a possible value, such as a
/// message while none is in flight, are left out.
fn variables(world: &World, rng: &mut Rng) -> Vec<(&'static str, String)> {
    let node = match world.leader() {
        Some(leader) if rng.below(2) == 0 => world.node(leader),
        _ => pick(rng, &Vec::from_iter(world.nodes())),
    };
    let id = node.id().0;
    let ids = world.nodes().iter().map(|node| node.id().0);
    let remaining = Vec::from_iter(ids.filter(|server| *server != id));
    let other = pick(rng, &remaining);
    let rest = Vec::from_iter(remaining.iter().filter(|server| **server != other));
    let disk = node.device().disk();

    let mut values = vec![
        ("$node", format!("node = {id}")),
        ("$id", id.to_string()),
        ("$other", other.to_string()),
        ("$remaining", format!("{remaining:?}")),
        ("$rest", format!("{rest:?}")),
        ("$used", disk.used().to_string()),
        ("$client", rng.between(1, 2).to_string()),
        ("$large", "x".repeat(900)),
        ("$command", pick(rng, &COMMANDS).into()),
        (
            "$queue",
            pick(rng, &["BLPOP jobs 0", "RPUSH jobs a"]).into(),
        ),
        (
            "$path",
            pick(rng, &["quorum", "lease", "stale", "log"]).into(),
        ),
        ("$factor", pick(rng, &["5", "20"]).into()),
        ("$limits", pick(rng, &LINK_LIMITS).into()),
        ("$part", pick(rng, &["log", "snapshot", "reads"]).into()),
    ];

    let messages = Vec::from_iter(world.network().in_flight());
    if !messages.is_empty() {
        values.push(("$message", pick(rng, &messages).id.0.to_string()));
    }
    let files = Vec::from_iter(disk.files().filter(|file| file.info.len > 0));
    if !files.is_empty() {
        let file = &pick(rng, &Vec::from_iter(&files)).info;
        values.push(("$file", file.name.clone()));
        values.push(("$offset", rng.below(file.len).to_string()));
    }
    if let Some((image, _)) = world.saved_disks().first() {
        values.push(("$image", image.clone()));
    }
    values
}

/// Draws what a visitor does next. Returns the kind of action, and that action together with those
/// that it needs, each as in a scenario after `do = `.
pub(super) fn draw(world: &World, rng: &mut Rng) -> (&'static str, Vec<String>) {
    let choices = Vec::from_iter(ROWS.iter().flat_map(|(kind, row)| match row {
        Weighted(weight, templates) => vec![(*kind, *templates); *weight],
        Never(_) => Vec::new(),
    }));
    let values = variables(world, rng);

    loop {
        let (kind, templates) = pick(rng, &choices);
        let mut text = pick(rng, templates).to_string();
        for (name, value) in &values {
            text = text.replace(name, value);
        }
        let optional = ["$message", "$file", "$image"];
        if !optional.iter().any(|name| text.contains(name)) {
            return (kind, text.split("; ").map(String::from).collect());
        }
    }
}
