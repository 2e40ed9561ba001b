//! Walkthroughs of fixed runs. The oracle checks their facts, and the files in `walkthroughs/` hold
//! their words. Together they contain every kind of fact.

use super::visitor::Visitor;
use expect_test::expect_file;
use flotilla_frame::model::{MessageState, NextExperiment, SequelView, StepSubject};
use flotilla_raft::Message;
use flotilla_sim::{Address, InFlight, MessageKind, Payload};
use flotilla_storage::segment_file;
use flotilla_types::{HEADER, Instant, NodeId};
use flotilla_walkthrough::Fact;
use std::collections::BTreeSet;
use strum::VariantNames;

const LESSON_CRASH: &str =
    include_str!("../../../../../www/src/state/lessons/scenarios/lesson-crash.toml");
const STORY_WRITE: &str = include_str!("../../../../../tests/scenarios/story-write.toml");
const STORY_CATCH_UP: &str = include_str!("../../../../../tests/scenarios/story-catch-up.toml");
const EXPIRY: &str = include_str!("../../../../../tests/scenarios/expiry.toml");

const SET: &str = "'send', client = 2, lines = ['SET pet cat']";
const PUT: &str = "'put', client = 1, key = 'pet', value = 'cat'";

/// Opens a cluster in which n1 leads, c1 writes, and c2 has sent nothing yet.
fn busy() -> Visitor {
    Visitor::at(LESSON_CRASH, 650)
}

/// Opens a cluster of three in which n1 leads, and both clients have written once.
pub(super) fn idle_with(settings: &str) -> Visitor {
    let text = format!(
        "{HEADER}\nname = 'x'\nseed = 856\nend = '4s'\nnodes = 3\nclients.count = 2\n\
         raft.trailing_entries = 0\n{settings}\nactions = [\n\
         {{ at = '500ms', do = 'put', client = 1, key = 'color', value = 'red' }},\n\
         {{ at = '600ms', do = 'send', client = 2, lines = ['SET user ada'] }}]"
    );
    Visitor::at(&text, 1_000)
}

pub(super) fn idle() -> Visitor {
    idle_with("")
}

const START_CHECK: &str = "raft.start_check = true";

/// Only n1 runs, and has a committed write that n3 has missed and n2's old disk has lost.
fn with_old_disk() -> Visitor {
    let mut run = idle_with(START_CHECK);
    run.act("'keep_image', node = 2, image = 'old'");
    run.act("'crash', node = 3").act(PUT).wait(200);
    run.act("'crash', node = 2");
    run.act("'restore_image', node = 2, image = 'old'");
    run.wait(1_000);
    run
}

fn with_logs(logs: &str) -> Visitor {
    let text = format!(
        "{HEADER}\nname = 'x'\nend = '4s'\nlogs = '{logs}'\nnetwork.latency = '10ms'\n\
         disk.sync_latency = '2ms'"
    );
    Visitor::at(&text, 1)
}

fn is_to_n3(sent: &InFlight, kind: MessageKind) -> bool {
    sent.to == Address::Node(NodeId(3)) && sent.payload.kind() == kind
}

/// Sends a write, and does something to a message that follows from it.
fn tamper(verb: &str, wanted: impl Fn(&InFlight) -> bool) -> Visitor {
    let mut visitor = idle();
    let message = visitor.act(PUT).await_message(wanted);
    visitor.act(&format!("{verb}, message = {message}"));
    visitor
}

/// Crashes n3, and lets n1 drop entries that it lacks.
fn behind_a_snapshot() -> Visitor {
    let mut visitor = idle();
    visitor.act("'crash', node = 3").act(PUT).wait(500);
    visitor.act("'take_snapshot', node = 1").wait(100);
    visitor
}

/// Opens a cluster in which c2 is a Redis client at the leader, n1.
fn at_leader() -> Visitor {
    let mut run = idle();
    run.act("'connect', client = 2").wait(100);
    run.act(&send("'SET visits 1', 'RPUSH jobs a b'")).wait(100);
    run
}

fn send(lines: &str) -> String {
    format!("'send', client = 2, lines = [{lines}]")
}

/// Sends these lines from c2, and crashes the leader after the first step with this in its title.
fn interrupted(lines: &str, title: &str) -> Visitor {
    let mut run = at_leader();
    let steps = run.act(&send(lines)).steps().steps;
    let step = steps.iter().find(|step| step.step.title.contains(title));
    run.go_to(Instant(step.and_then(|step| step.time).expect(title)));
    run.also("'crash', node = 1");
    run
}

const TRANSACTION: &str = "'MULTI', 'INCR visits', 'EXPIRE visits 60', 'EXEC'";

/// Defines the runs. Each ends with the actions whose steps its file shows.
macro_rules! cases {
    ($($name:ident($visitor:ident = $start:expr) $(=> $body:expr)?;)*) => {
        const CASES: &[(&str, fn() -> Visitor)] = &[$((stringify!($name), || {
            #[allow(unused_mut)]
            let mut $visitor = $start;
            $($body;)?
            $visitor
        })),*];
    };
}

cases! {
    // Requests.
    a_write_has_only_its_own_steps_among_other_writes(run = busy()) => run.act(SET);
    a_first_write_is_redirected_and_needs_a_session(run = busy()) =>
        run.act("'put', client = 2, key = 'pet', value = 'cat'");
    a_write_waits_behind_earlier_ones(run = idle()) =>
        run.act("'write', client = 1, keys = 2, prefix = 'k'").act(PUT);
    a_command_behind_another_gets_its_own_stages(run = idle()) =>
        run.act("'send', client = 2, lines = ['INCR visits']").wait(3).act(SET);
    a_write_that_prepares_a_catch_up_is_one_step(run = idle()) =>
        run.act("'crash', node = 3").also(PUT).wait(200).also("'restart', node = 3");
    a_paused_client_holds_its_write_back(run = idle()) =>
        run.act("'pause_client', client = 1").act(PUT);
    many_writes_are_one_action(run = idle()) =>
        run.act("'write', client = 1, keys = 2, prefix = 'k'");
    a_read_asks_a_majority(run = idle()) => run.act("'get', client = 1, key = 'color'");
    a_follower_says_why_it_forwards_a_read(run = busy()) =>
        run.act("'send', client = 2, lines = ['GET color']");
    a_blocking_command_stays_open(run = idle()) =>
        run.act("'send', client = 1, lines = ['BLPOP jobs 0']");
    a_blocking_command_is_followed_until_another_wakes_it(run = idle()) => {
        run.act("'send', client = 1, lines = ['BLPOP jobs 0']").wait(100);
        run.also("'send', client = 2, lines = ['RPUSH jobs a']")
    };
    a_write_is_followed_across_a_crash(run = idle()) =>
        run.act(SET).wait(8).also("'crash', node = 1");
    an_isolated_leader_loses_its_entry(run = idle()) =>
        run.act("'isolate', node = 1").wait(1).also(PUT).wait(999).also("'heal'");
    failed_pre_votes_across_a_cut_are_told_once(run = busy()) => {
        run.act("'cut', from = 1, to = 3").also("'cut', from = 3, to = 1").wait(500);
        run.also(SET).wait(1_000).also("'heal'")
    };
    what_repeats_already_is_no_step_of_a_write(run = idle()) =>
        run.act("'isolate', node = 3").wait(600).act(SET);

    // What a Redis client sees.
    a_lost_reply_hides_an_applied_write(run = interrupted("'INCR visits'", "commits"));
    a_lost_reply_hides_a_write_that_never_ran(run = interrupted("'INCR visits'", "sends"));
    a_lost_reply_takes_a_job_with_it(run = interrupted("'BRPOP jobs 0'", "commits"));
    a_retried_transaction_is_applied_twice(run = interrupted(TRANSACTION, "commits")) =>
        assert!(run.retry());
    a_retried_lock_finds_itself(run = interrupted("'SET lock a NX PX 30000'", "commits")) =>
        assert!(run.retry());
    a_retry_of_a_write_that_never_ran_applies_it_once(run = interrupted("'INCR visits'", "sends")) =>
        assert!(run.retry());
    a_transaction_under_watch_is_not_retried(run = at_leader()) => {
        run.act(&send("'WATCH visits'")).finish();
        run.act(&send(TRANSACTION)).wait(5).also("'crash', node = 1")
    };
    a_changed_key_aborts_a_transaction(run = at_leader()) => {
        run.act(&send("'WATCH pet'")).finish().act(PUT).finish();
        run.act(&send(TRANSACTION))
    };
    a_mistake_aborts_a_transaction(run = at_leader()) => run.act(&send("'MULTI', 'INCR', 'EXEC'"));
    the_title_names_the_command_that_a_crash_interrupts(run = at_leader()) => {
        run.act(&send("'SET warm 1'")).wait(100);
        run.also(&send(TRANSACTION)).wait(5).also("'crash', node = 1")
    };
    a_subscriber_misses_a_message(run = at_leader()) => {
        run.act(&send("'SUBSCRIBE news'")).finish().act("'crash', node = 1").finish();
        run.act("'redis', client = 1, command = 'PUBLISH news hello'");
        assert!(run.retry())
    };
    a_command_waits_until_sentinel_names_a_running_server(run = at_leader()) =>
        run.act("'crash', node = 1").wait(1).act(&send("'INCR visits'"));
    a_leader_without_a_majority_leaves_a_write_undecided(run = idle()) => {
        run.act("'connect', client = 2, node = 1").act(SET).wait(100).act("'crash', node = 2");
        run.act("'crash', node = 3").act(&send("'INCR visits'"))
    };
    a_server_without_a_majority_refuses_a_write(run = idle()) => {
        run.act("'connect', client = 2, node = 1").wait(10).act("'crash', node = 2");
        run.act("'crash', node = 3").wait(2_000).act(&send("'INCR visits'"))
    };

    // Faults, and the writes that they adopt.
    a_split_vote_shows_both_attempts(run = idle()) => run.act("'crash', node = 1");
    a_crash_of_the_leader_follows_the_open_write(run = busy()) =>
        run.act("'crash', node = 1");
    a_crash_follows_the_write_of_a_story(run = Visitor::at(STORY_WRITE, 1_008)) =>
        run.act("'crash', node = 1");
    a_write_that_only_the_crashed_leader_had_is_lost_and_retried(run = idle()) => {
        run.act("'isolate', node = 1").act(PUT).wait(20);
        run.act("'crash', node = 1")
    };
    a_write_whose_client_is_disconnected_is_still_followed(run = idle()) =>
        run.act(SET).wait(2).act("'crash', node = 2");
    nothing_follows_a_crash_of_a_follower(run = idle()) => run.act("'crash', node = 3");
    without_a_majority_a_write_stays_open(run = busy()) =>
        run.act("'crash', node = 1").also("'crash', node = 2");
    a_paused_leader_without_followers_has_no_majority(run = idle()) =>
        run.act("'pause', node = 1").also("'crash', node = 2");
    all_servers_are_down(run = idle()) =>
        run.act("'crash', node = 1").also("'crash', node = 2").also("'crash', node = 3");
    no_server_reaches_a_majority(run = idle()) =>
        run.act("'partition', groups = [[1], [2], [3]]");
    a_vote_on_hold_prevents_an_election(run = idle()) => {
        run.act("'crash', node = 1").also("'crash', node = 3").also("'wipe_disk', node = 3");
        run.act("'restart', node = 3")
    };
    only_the_first_old_disk_says_what_a_real_server_does(run = idle()) => {
        run.act("'keep_image', node = 2, image = 'old'").act("'crash', node = 2");
        run.act("'restore_image', node = 2, image = 'old'").wait(10);
        run.also("'restore_image', node = 2, image = 'old'")
    };
    an_old_disk_waits_for_the_server_with_the_write(run = with_old_disk()) =>
        run.act("'restart', node = 2").also("'restart', node = 3");
    an_old_disk_elects_no_server_that_lacks_a_reported_commit(run = with_old_disk()) => {
        run.act("'restart', node = 2").act("'restart', node = 3").wait(20);
        run.act("'crash', node = 1")
    };
    a_start_check_waits_for_a_server_that_is_down(run = idle_with(START_CHECK)) =>
        run.act("'crash', node = 3").act("'crash', node = 2").act("'restart', node = 2");
    a_hanging_disk_names_the_work_that_is_stuck(run = busy()) =>
        run.act("'hang_disk', node = 1");
    a_full_disk_needs_space_before_a_restart(run = busy()) =>
        run.act("'resize_disk', node = 3, bytes = 1000");
    a_link_that_loses_everything_gives_no_majority(run = idle_with("raft.check_quorum = false")) =>
        run.act("'crash', node = 3").act("'set_link', from = 1, to = 2, loss_ppm = 1000000");
    a_failed_fsync_needs_a_restart(run = busy()) => run.act("'fail_syncs', node = 3, count = 1");
    a_flipped_bit_waits_for_a_restart(run = idle()) =>
        run.act(&format!("'corrupt', node = 3, file = '{}', offset = 300", segment_file(1)));
    a_damaged_log_makes_no_entry_durable(run = idle()) => {
        run.act(&format!("'corrupt', node = 3, file = '{}', offset = 300", segment_file(1)));
        run.act("'crash', node = 2").act(PUT)
    };
    a_server_with_a_mistyped_cluster_id_takes_no_part(run = idle()) =>
        run.act("'mistype_cluster', node = 3").act("'crash', node = 3").act("'restart', node = 3");
    three_of_five_are_down_and_one_more_is_needed(run = with_logs("1 / 1 / 1 / 1 / 1")) =>
        run.wait(20).act("'crash', node = 1").act("'crash', node = 2").act("'crash', node = 3");
    a_vote_on_hold_gives_a_leader_no_majority(run = idle_with("raft.check_quorum = false")) => {
        run.act("'crash', node = 2").act("'crash', node = 3").act("'wipe_disk', node = 3");
        run.act("'restart', node = 3")
    };
    a_first_commit_names_the_first_entry_of_several(run = with_logs("1 / 1 / 1")) => {
        run.act("'crash', node = 3").act("'time_out', node = 1");
        let message = run.await_message(|sent| {
            sent.to == Address::Node(NodeId(2)) && sent.payload.kind() == MessageKind::Append
        });
        run.act("'configure_cache', capacity_bytes = 4096");
        run.act(&format!("'drop', message = {message}"))
    };
    caches_can_differ_only_inside_a_hash(run = idle()) => {
        run.act("'send', client = 2, lines = ['HSET pets rex dog']").wait(200);
        run.act("'isolate', node = 3").act("'send', client = 2, lines = ['HSET pets rex cat']")
    };
    a_clock_that_jumps_is_noticed(run = idle()) =>
        run.act("'jump_clock', node = 2, forward = '1s'");
    a_new_server_catches_up_before_it_votes(run = idle()) => run.act("'add_server'");

    // Catching up.
    a_lag_is_counted_from_the_real_logs(run = busy()) =>
        run.act("'crash', node = 3").wait(3_000).act("'restart', node = 3");
    a_follower_that_is_down_needs_the_entry_after_its_log(run = busy()) =>
        run.act("'crash', node = 3").wait(3_000).act("'take_snapshot', node = 1");
    a_snapshot_is_sent_when_its_receiver_is_back(run = busy()) => {
        run.act("'crash', node = 1").finish();
        run.act("'take_snapshot', node = 2").wait(200);
        run.also("'restart', node = 1")
    };
    a_snapshot_for_a_wiped_server_has_a_sending_step(run = behind_a_snapshot()) =>
        run.act("'wipe_disk', node = 3").act("'restart', node = 3");
    a_large_snapshot_is_sent_in_chunks(run = idle_with("raft.snapshot_chunk_bytes = 128")) => {
        run.act("'crash', node = 3").act(PUT).wait(500);
        run.act("'take_snapshot', node = 1").wait(100).act("'restart', node = 3")
    };
    a_restarted_leader_must_learn_what_is_committed(run = idle()) =>
        run.act(PUT).finish().act("'crash', node = 1").finish().act("'restart', node = 1");
    a_wiped_server_gets_its_vote_back(run = idle()) =>
        run.act("'crash', node = 3").act("'wipe_disk', node = 3").act("'restart', node = 3");
    the_stages_of_a_recovery_stand_among_the_steps_of_an_election(run = idle()) => {
        run.act("'crash', node = 1").also("'add_foreign_snapshot', node = 1");
        run.also("'restart', node = 1")
    };
    the_actions_of_a_story_are_marked_as_scripted(run = Visitor::at(STORY_CATCH_UP, 900)) =>
        run.act("'crash', node = 2");
    a_trusted_snapshot_makes_a_cache_wrong(run = busy()) => {
        run.session.trust_snapshots(true).expect("the bug");
        run.go_to(Instant(650_000));
        run.act("'crash', node = 3").also("'add_foreign_snapshot', node = 3");
        run.also("'restart', node = 3").finish().wait(3_000).act(SET)
    };

    // Given logs.
    a_leader_that_steps_down_also_votes(run = with_logs("1 / 1 / 1")) =>
        run.act("'time_out', node = 1").finish().act("'time_out', node = 2");
    a_hanging_disk_holds_a_vote_back(run = with_logs("1 / 1 / 1")) =>
        run.act("'hang_disk', node = 2").act("'time_out', node = 1");
    figure_8_loses_an_entry(run = with_logs("1 2 4 / 1 2 / 1 2 / 1 / 1 3")) =>
        run.act("'time_out', node = 5");
    held_timers_wait_for_the_visitor(run = with_logs("1 / 1 / 1")) =>
        run.act("'time_out', node = 1").finish().act("'crash', node = 1");

    // Messages.
    a_blocked_append_arrives_if_its_link_heals_in_time(run = idle()) => {
        run.act("'isolate', node = 1").also(PUT);
        run.await_message(|sent| is_to_n3(sent, MessageKind::Append));
        run.steps();
        run.also("'heal'")
    };
    a_dropped_append_is_resent(run = tamper("'drop'", |sent| is_to_n3(sent, MessageKind::Append))) => {};
    a_duplicated_append_adds_nothing(run =
        tamper("'duplicate'", |sent| is_to_n3(sent, MessageKind::Append))) => {};
    a_duplicated_request_is_applied_once(run =
        tamper("'duplicate'", |sent| sent.payload.kind() == MessageKind::Request)) => {};
    a_delayed_answer_comes_too_late(run =
        tamper("'delay', by = '2s'", |sent| sent.payload.kind() == MessageKind::Response)) => {};
    a_follower_answers_before_the_delayed_answer_of_its_leader(run = idle()) => {
        let message = run.act(SET).await_message(|sent| sent.payload.kind() == MessageKind::Response);
        run.also(&format!("'delay', by = '200ms', message = {message}"))
    };
    a_dropped_vote_request_is_not_needed(run = with_logs("1 / 1 / 1")) => {
        run.act("'time_out', node = 1");
        let message = run.await_message(|sent| is_to_n3(sent, MessageKind::VoteRequest));
        run.act(&format!("'drop', message = {message}"))
    };
    a_delayed_snapshot_is_resent_and_the_late_copy_ignored(run = behind_a_snapshot()) => {
        let message = run.act("'restart', node = 3").await_message(|sent| {
            matches!(&sent.payload, Payload::Peer(envelope)
                if matches!(&envelope.message, Message::SnapshotRequest(piece) if !piece.data.is_empty()))
        });
        run.act(&format!("'delay', by = '500ms', message = {message}"))
    };
    a_message_beyond_the_bound_is_still_in_flight(run =
        tamper("'delay', by = '1h'", |sent| is_to_n3(sent, MessageKind::Append))) => {};

    // Keys.
    a_key_of_the_visitor_expires(run = busy()) =>
        run.act("'send', client = 2, lines = ['SET tmp x PX 300']");
    a_distant_expiry_is_announced(run = idle()) =>
        run.act("'send', client = 2, lines = ['SET tmp x EX 60']");
    a_large_value_displaces_other_keys(run = idle()) => {
        run.act("'send', client = 2, lines = ['CONFIG SET cache.capacity_bytes 1024']").finish();
        run.act(&format!("'send', client = 2, lines = ['SET big {}']", "x".repeat(1_010)))
    };
    an_eviction_names_the_tighter_limit(run = idle_with("cache.maxmemory = 1500")) => {
        run.act(&format!("'send', client = 2, lines = ['SET big {}']", "x".repeat(700))).finish();
        run.act(&format!("'send', client = 2, lines = ['SET large {}']", "x".repeat(700)))
    };
    other_keys_expire_in_a_scenario_about_expiry(run = Visitor::at(EXPIRY, 3_400)) =>
        run.act("'take_snapshot', node = 2");
}

/// Lists the messages of a step, and the entries that it shows as needed or removed.
fn moving_data(subject: &StepSubject) -> Vec<String> {
    let mut lines = Vec::new();
    for message in &subject.messages {
        let view = &message.view;
        let state = match message.state {
            MessageState::InFlight => String::new(),
            other => format!(" {other:?}"),
        };
        lines.push(format!(
            "  [{} to {}: {}]{state}",
            view.from, view.to, view.label
        ));
    }
    if let Some(snapshot) = &subject.snapshot {
        let values = snapshot.values.iter();
        let values = Vec::from_iter(values.map(|(key, value)| format!("{} = {value}", key.name)));
        let foreign = if snapshot.is_foreign { "foreign " } else { "" };
        lines.push(format!(
            "  [n{}'s {foreign}snapshot to {}: {}] {:?}",
            snapshot.server,
            snapshot.last,
            values.join(", "),
            snapshot.role
        ));
    }
    for needed in &subject.needed {
        lines.push(format!("  [n{} needs {}]", needed.server, needed.index));
    }
    for removed in &subject.removed {
        for group in &removed.entries {
            let range = format!("{} to {} of term {}", group.first, group.last, group.term);
            lines.push(format!("  [n{} removes {range}]", removed.server));
        }
    }
    lines
}

pub(super) fn transcript(view: &SequelView) -> String {
    let mut lines = vec![format!("# {}", view.title)];
    for step in &view.steps {
        let card = step.evidence.as_ref().map_or("", |_| " [card]");
        lines.push(format!("\n{}{card}", step.step.title));
        lines.extend(
            step.step
                .text
                .split_inclusive(". ")
                .map(|line| format!("  {}", line.trim())),
        );
        lines.extend(step.subject.iter().flat_map(moving_data));
    }
    lines.push(format!("\n{:?}", view.experiments));
    for experiment in &view.experiments {
        if let NextExperiment::Repair { index } = experiment {
            let repair = &view.repairs[*index];
            let verbs = Vec::from_iter(repair.actions.iter().map(|action| action.verb()));
            lines.push(format!("  [{}: {}]", repair.name, verbs.join(", ")));
        }
    }
    if let Some(retry) = &view.retry {
        let actions = retry
            .actions
            .iter()
            .map(flotilla_frame::explain::actions::label);
        lines.push(format!(
            "\n[offers a retry: {}]",
            Vec::from_iter(actions).join(", ")
        ));
    }
    lines.extend(
        view.pitfall
            .map(|story| format!("\n[offers the story {story:?}]")),
    );
    if view.needs_rescue {
        lines.push("\n[offers a rescue]".into());
    }
    if view.can_continue {
        lines.push("\n[offers to continue]".into());
    }
    lines.join("\n") + "\n"
}

#[test]
fn fixed_runs_have_true_steps_in_these_words_and_every_kind_of_fact() {
    let mut missing = BTreeSet::from_iter(Fact::VARIANTS.iter().copied());
    for (name, run) in CASES {
        let mut visitor = run();
        let view = visitor.steps();

        expect_file![format!("walkthroughs/{name}.txt")].assert_eq(&transcript(&view));
        for claim in &visitor.claims {
            missing.remove(<&str>::from(&claim.fact));
        }
    }
    assert!(missing.is_empty(), "no run has {missing:?}");
}
