use super::{Delivery, Subscribers, Subscribing};
use crate::CallError;
use crate::deadlines::Deadlines;
use crate::testing::{Cluster, command};
use flotilla_cache::{Answer, Cache, Command, Config, Notice, Operation, Scope};
use flotilla_redis::Value;
use flotilla_types::{Duration, Instant, NodeId};

struct Server {
    subscribers: Subscribers<u64>,
    cluster: Cluster,
}

impl Server {
    fn new() -> Server {
        Server {
            subscribers: Subscribers::new(NodeId(1)),
            cluster: Cluster::new(),
        }
    }

    fn ask(&mut self, subscriber: u64, line: &str) -> &mut Server {
        let words = command(line).words;
        let wanted = Subscribing {
            adds: !line.contains("UNSUBSCRIBE"),
            scope: if line.starts_with('P') {
                Scope::Pattern
            } else {
                Scope::Channel
            },
            names: words[1..].into(),
        };
        self.subscribers
            .change(subscriber, wanted, subscriber, false);
        self
    }

    /// The cluster answers, and this server applies all entries.
    fn settle(&mut self) -> &mut Server {
        loop {
            let session = Some(self.cluster.session);
            for notice in self.cluster.notices.drain(..) {
                self.subscribers
                    .on_notice(&notice, session, &self.cluster.cache);
            }
            let submissions = self.subscribers.take_submissions();
            if submissions.is_empty() {
                return self;
            }
            for ticket in submissions {
                let answers = self.cluster.answer(ticket.asked());
                self.subscribers.on_answer(ticket, &answers);
            }
        }
    }

    fn deliveries(&mut self) -> Vec<String> {
        let text = |(to, delivery)| match delivery {
            Delivery::Message(array) => {
                format!("{to}: {}", Value::decode(&mut &array[..]).expect("RESP"))
            }
            Delivery::Changed(replies, _) => format!("{to}: {}", Value::Array(replies)),
            Delivery::Refused(error) => format!("{to}: {}", error.0),
            Delivery::Closed(_) => format!("{to}: closed"),
        };
        let all = self.settle().subscribers.take_deliveries().into_iter();
        all.map(text).map(|text| text.replace('"', "")).collect()
    }

    fn count(&self, channel: &str) -> u64 {
        let all = self.cluster.cache.subscriptions();
        all.count(Scope::Channel, channel.as_bytes())
    }
}

#[test]
fn a_subscriber_gets_exactly_the_messages_that_have_counted_it() {
    let mut server = Server::new();
    assert_eq!(
        server
            .ask(1, "SUBSCRIBE a b")
            .cluster
            .write("PUBLISH a early"),
        "0"
    );
    server.ask(2, "PSUBSCRIBE [a-c]").settle();
    assert_eq!(
        server.ask(1, "UNSUBSCRIBE").cluster.write("PUBLISH a both"),
        "2"
    );
    assert_eq!(server.settle().cluster.write("PUBLISH b late"), "1");

    let expected = [
        "1: [[subscribe a 1] [subscribe b 2]]",
        "2: [[psubscribe [a-c] 1]]",
        "1: [message a both]",
        "2: [pmessage [a-c] a both]",
        "1: [[unsubscribe a 1] [unsubscribe b 0]]",
        "2: [pmessage [a-c] b late]",
    ];
    assert_eq!(server.deliveries(), expected);

    let entries = server.cluster.index;
    assert_eq!(
        server.ask(1, "UNSUBSCRIBE").deliveries(),
        ["1: [[unsubscribe nil 0]]"]
    );
    assert_eq!(server.cluster.index, entries, "nothing has changed");

    server.subscribers.leave(2);
    assert_eq!(
        server.settle().cluster.cache.subscriptions(),
        &Default::default()
    );
    assert!(server.subscribers.all.is_empty());
    assert!(server.subscribers.by_name.iter().all(|all| all.is_empty()));
}

#[test]
fn a_committed_change_must_be_applied_here_by_its_deadline() {
    let timeout = Duration::secs(4);
    let deadlines = Deadlines::new(timeout);
    let deadline = Instant::ZERO + timeout;
    for (is_applied, expected) in [(true, "1: [[subscribe a 1]]"), (false, "1: closed")] {
        let mut server = Server::new();
        for mut ticket in server.ask(1, "SUBSCRIBE a").subscribers.take_submissions() {
            ticket.since = Some(Instant::ZERO);
            let answers = server.cluster.answer(ticket.asked());
            server.subscribers.on_answer(ticket, &answers);
        }
        assert_eq!(server.subscribers.deadline(&deadlines), Some(deadline));

        if is_applied {
            server.settle();
        }
        server.subscribers.close_late(deadline, &deadlines);
        assert_eq!(server.deliveries(), [expected]);
        assert_eq!(server.subscribers.deadline(&deadlines), None);
        assert_eq!(server.count("a"), u64::from(is_applied));
    }
}

#[test]
fn changes_that_wait_keep_their_order_and_a_refused_one_leaves_the_others_alone() {
    let mut server = Server::new();
    for task in 0..50 {
        server
            .ask(1, &format!("SUBSCRIBE {task}"))
            .ask(1, &format!("UNSUBSCRIBE {task}"));
    }
    let expected = (0..50).flat_map(|task| {
        [
            format!("1: [[subscribe {task} 1]]"),
            format!("1: [[unsubscribe {task} 0]]"),
        ]
    });
    assert_eq!(server.deliveries(), Vec::from_iter(expected));
    assert!(server.subscribers.all.is_empty());

    for name in ["a", "b", &"x".repeat(257), "b", "c"] {
        server.ask(1, &format!("SUBSCRIBE {name}"));
    }
    let mut deliveries = server.deliveries();
    assert!(deliveries.remove(2).contains("257 bytes"));
    let expected = ["a 1", "b 2", "b 2", "c 3"].map(|reply| format!("1: [[subscribe {reply}]]"));
    assert_eq!((deliveries, server.count("b")), (expected.into(), 1));
}

#[test]
fn a_lagging_server_asks_for_each_change_once_the_one_before_it_is_answered() {
    let mut server = Server::new();
    let too_long = format!("SUBSCRIBE {}", "x".repeat(257));
    for line in ["SUBSCRIBE a", "UNSUBSCRIBE a", &too_long, "SUBSCRIBE b"] {
        let ticket = server.ask(1, line).subscribers.take_submissions().remove(0);
        let is_awaited = server.subscribers.first_uncommitted() < u64::MAX;
        assert_eq!(is_awaited, !line.starts_with("UN"));

        let answers = server.cluster.answer(ticket.asked());
        server.subscribers.on_answer(ticket, &answers);
        assert_eq!(server.subscribers.first_uncommitted(), u64::MAX);
    }
    assert_eq!(server.cluster.write("PUBLISH b done"), "1");
    assert_eq!(server.subscribers.take_deliveries(), []);

    let mut deliveries = server.deliveries();
    assert!(deliveries.remove(2).contains("257 bytes"));
    let expected = [
        "1: [[subscribe a 1]]",
        "1: [[unsubscribe a 0]]",
        "1: [[subscribe b 1]]",
        "1: [message b done]",
    ];
    assert_eq!(deliveries, expected);
}

#[test]
fn a_duplicate_publishes_once_and_an_undone_transaction_never() {
    let mut server = Server::new();
    server.ask(1, "SUBSCRIBE a").deliveries();
    let cluster = &mut server.cluster;
    let redis = |line| Operation::Redis(command(line));
    let request = cluster.request(redis("PUBLISH a once"));
    assert_eq!(cluster.apply(request.clone()), cluster.apply(request));
    let undone = Operation::Batch(vec![redis("PUBLISH a never"), redis("INCRBY k x")]);
    cluster.apply(cluster.request(Operation::Series(vec![redis("PUBLISH a kept"), undone])));
    assert_eq!(
        server.deliveries(),
        ["1: [message a once]", "1: [message a kept]"]
    );
}

#[test]
fn subscriptions_are_in_snapshots_and_a_server_that_installs_one_closes_its_subscribers() {
    let mut server = Server::new();
    server
        .ask(1, "SUBSCRIBE a ''")
        .ask(2, "PSUBSCRIBE a*")
        .ask(3, "SUBSCRIBE a")
        .deliveries();
    let cache = &server.cluster.cache;
    assert_eq!(
        Cache::restore(Config::default(), &cache.snapshot()).as_ref(),
        Ok(cache)
    );
    server.cluster.notices.push(Notice::Skipped);
    assert_eq!(server.deliveries(), ["1: closed", "2: closed", "3: closed"]);
    assert_eq!(server.cluster.cache.subscriptions(), &Default::default());
}

#[test]
fn subscriptions_end_with_their_session() {
    let mut server = Server::new();
    server.ask(1, "SUBSCRIBE a").deliveries();
    server.cluster.time = server.cluster.time + Duration::secs(60);
    server.cluster.apply(Command::Advance);
    assert_eq!(
        (server.count("a"), server.deliveries()),
        (0, vec!["1: closed".into()])
    );
}

#[test]
fn subscriptions_of_a_former_run_and_of_a_removed_server_are_ended() {
    for (node, was_removed, left) in [(1, false, 0), (2, true, 0), (2, false, 1)] {
        let mut server = Server::new();
        server.ask(1, "SUBSCRIBE a").settle();
        server.subscribers = Subscribers::new(NodeId(node));
        let Answer::SessionOpened(session) = server.cluster.apply(Command::OpenSession) else {
            panic!("no session");
        };
        server.cluster.session = session;
        server.ask(2, "SUBSCRIBE b").settle();
        let all = server.cluster.cache.subscriptions();
        let was_removed = |node| was_removed && node == NodeId(1);
        server
            .subscribers
            .end_former(Some(session), all, was_removed);
        assert_eq!((server.settle().count("a"), server.count("b")), (left, 1));
    }
}

#[test]
fn a_server_that_was_cut_off_removes_the_subscriptions_that_it_closed_meanwhile() {
    let mut server = Server::new();
    server.ask(1, "SUBSCRIBE a").settle().subscribers.cut_off();
    let removal = server.subscribers.take_submissions().remove(0);
    let error = CallError::DeadlineExceeded {
        may_have_been_applied: false,
    };
    server.subscribers.on_answer(removal, &Err(error));
    server.ask(2, "SUBSCRIBE a").settle();
    assert_eq!(server.count("a"), 2);

    let session = Some(server.cluster.session);
    let all = server.cluster.cache.subscriptions();
    server.subscribers.end_former(session, all, |_| false);

    assert_eq!(server.settle().count("a"), 1);
}

#[test]
fn failed_removals_are_repeated_one_at_a_time_and_faster_once_they_succeed() {
    let mut server = Server::new();
    for subscriber in 0..7 {
        server.ask(subscriber, "SUBSCRIBE a").settle();
    }
    (0..7).for_each(|subscriber| server.subscribers.leave(subscriber));
    let timeout = Err(CallError::DeadlineExceeded {
        may_have_been_applied: true,
    });

    let rounds = [true, true, false, false, false, false].map(|fails| {
        let submissions = server.subscribers.take_submissions();
        for ticket in submissions.clone() {
            let answers = if fails {
                timeout.clone()
            } else {
                server.cluster.answer(ticket.asked())
            };
            server.subscribers.on_answer(ticket, &answers);
        }
        submissions.len()
    });

    assert_eq!(rounds, [7, 1, 1, 2, 4, 0]);
    assert_eq!(server.count("a"), 0);
}

#[test]
fn a_subscription_that_is_applied_after_its_client_has_left_is_removed() {
    let mut server = Server::new();
    let late = server
        .ask(1, "SUBSCRIBE a")
        .subscribers
        .take_submissions()
        .remove(0);
    let error = CallError::DeadlineExceeded {
        may_have_been_applied: true,
    };

    server.subscribers.on_answer(late.clone(), &Err(error));
    assert_eq!(server.deliveries(), ["1: closed"]);

    assert_eq!(
        server.cluster.answer(late.asked()),
        Ok(vec![Answer::Configured])
    );
    assert_eq!((server.count("a"), server.settle().count("a")), (1, 0));
}

#[test]
fn a_change_beyond_a_limit_changes_nothing() {
    let mut server = Server::new();
    for hundred in 0..100 {
        let names = String::from_iter((0..100).map(|number| format!(" {hundred}:{number}*")));
        server.ask(1, &format!("PSUBSCRIBE{names}")).deliveries();
    }
    let before = server.cluster.cache.subscriptions().clone();

    let too_long = format!("SUBSCRIBE a {}", "x".repeat(257));
    for (line, words) in [
        ("PSUBSCRIBE 0:0* new", "10000 different patterns"),
        (&too_long, "at most 256"),
    ] {
        let refused = server.ask(2, line).deliveries().concat();
        assert!(refused.contains(words), "{refused}");
    }
    assert_eq!(server.cluster.cache.subscriptions(), &before);

    assert_eq!(
        server.ask(2, "PSUBSCRIBE 0:0*").deliveries(),
        ["2: [[psubscribe 0:0* 1]]"]
    );
    assert_eq!(server.cluster.write("PUBLISH 0:0 x"), "2");
}

fn with_notifications() -> Server {
    let mut server = Server::new();
    let setting = ("notify_keyspace_events".into(), "KEA".into());
    let request = server.cluster.request(Operation::Configure(vec![setting]));
    server.cluster.apply(request);
    server
        .ask(1, "SUBSCRIBE __keyevent@0__:set")
        .ask(2, "PSUBSCRIBE *space*")
        .ask(3, "PSUBSCRIBE news:*")
        .deliveries();
    server
}

#[test]
fn a_repeated_request_notifies_once() {
    let mut server = with_notifications();
    let request = server.cluster.request(Operation::Redis(command("SET k v")));
    server.cluster.apply(request.clone());
    server.cluster.apply(request);
    assert_eq!(
        server.deliveries(),
        [
            "2: [pmessage *space* __keyspace@0__:k set]",
            "1: [message __keyevent@0__:set k]"
        ]
    );
}

#[test]
fn only_subscribers_that_could_miss_a_notification_are_closed() {
    let mut server = with_notifications();
    server.cluster.notices.push(Notice::NotificationsDropped);
    assert_eq!(server.deliveries(), ["1: closed", "2: closed"]);

    // One notification costs between 200 and 400 units here.
    let mut server = with_notifications();
    server.subscribers.notification_work = flotilla_cache::MAX_WORK - 200;
    server.cluster.write("MSET a 1 b 2");
    assert_eq!(server.deliveries()[2..], ["1: closed", "2: closed"]);

    server.ask(4, "SUBSCRIBE __keyspace@0__:a").deliveries();
    server.cluster.write("DEL a");
    assert_eq!(server.deliveries(), ["4: [message __keyspace@0__:a del]"]);
}
