//! The layout of the checkpoints of releases 0.2.0 to 0.10.0, in postcard's format. It never
//! changes. The comments give the names that the structs and fields had in 0.10.0.

use crate::Request;
use crate::codec::take;
use Shape::{Byte, Fields, List, Number, Optional, Repeated, Stored, Text, Variants};
use flotilla_cache::{Command, Query, StampedCommand};
use flotilla_raft::{Membership, Message};
use serde::de::DeserializeOwned;

/// How a value is encoded.
#[derive(Clone, Copy)]
pub(super) enum Shape {
    /// A `bool` or a `u8`.
    Byte,
    /// Any larger integer.
    Number,
    /// A string, a duration, or bytes.
    Text,
    Optional(&'static Shape),
    /// A sequence or a map.
    List(&'static Shape),
    /// An array.
    Repeated(usize, &'static Shape),
    Fields(&'static [Shape]),
    Variants(&'static [Shape]),
    /// A type that is still a stored format, with the function that skips it.
    Stored(fn(&mut &[u8]) -> Option<()>),
}

impl Shape {
    /// Moves past one value. Returns `None` if the bytes don't have this shape.
    pub(super) fn skip(self, bytes: &mut &[u8]) -> Option<()> {
        match self {
            Byte => skip::<u8>(bytes),
            Number => skip::<u64>(bytes),
            Text => {
                let len = take(bytes)?;
                bytes.split_off(..len).map(drop)
            }
            Optional(shape) => Repeated(take::<bool>(bytes)?.into(), shape).skip(bytes),
            List(shape) => Repeated(take(bytes)?, shape).skip(bytes),
            Repeated(count, shape) => (0..count).try_for_each(|_| shape.skip(bytes)),
            Fields(shapes) => shapes.iter().try_for_each(|shape| shape.skip(bytes)),
            Variants(shapes) => shapes.get(take::<usize>(bytes)?)?.skip(bytes),
            Stored(skip) => skip(bytes),
        }
    }
}

fn skip<T: DeserializeOwned>(bytes: &mut &[u8]) -> Option<()> {
    take::<T>(bytes).map(drop)
}

const fn numbers(count: usize) -> Shape {
    Repeated(count, &Number)
}

const NOTHING: Shape = Fields(&[]);
/// Two numbers, such as a position, an address, a timer or a digest.
const PAIR: Shape = numbers(2);
const MAYBE_NUMBER: Shape = Optional(&Number);
const MAYBE_PAIR: Shape = Optional(&PAIR);
const SETTINGS: Shape = List(&Repeated(2, &Text));
const ROPE: Shape = Fields(&[List(&Fields(&[Number, Text])), PAIR]);

// Raft

pub(super) const INCARNATIONS: Shape = Fields(&[Number, List(&PAIR)]);
pub(super) const RANDOMNESS: Shape = numbers(5);
pub(super) const SNAPSHOT: Shape = Optional(&Fields(&[PAIR, Stored(skip::<Membership>), ROPE]));

const VOTES: Shape = List(&Fields(&[Number, Byte]));
const READERS: Shape = List(&Variants(&[Number, numbers(3)]));

#[rustfmt::skip]
const PROGRESS: Shape = Fields(&[
    numbers(3),                                            // node, matched, next
    Variants(&[
        Byte,                                              // Probe
        Fields(&[List(&PAIR), Number]),                    // Replicate
        Fields(&[numbers(5), MAYBE_NUMBER, MAYBE_NUMBER]), // Snapshot
    ]),
    numbers(3), MAYBE_NUMBER,                              // round to read_round
    Optional(&numbers(3)), MAYBE_PAIR,                     // clock
    MAYBE_NUMBER,                                          // removed_at
]);

#[rustfmt::skip]
pub(super) const ROLE: Shape = Variants(&[
    Fields(&[MAYBE_NUMBER, PAIR, List(&PAIR)]),            // Follower
    Fields(&[VOTES, PAIR]),                                // PreCandidate
    Fields(&[VOTES, numbers(3)]),                          // Candidate
    Fields(&[                                              // Leader
        List(&PROGRESS), Number,                           // progress, first_of_term
        Optional(&Fields(&[PAIR, READERS])), READERS,      // reads
        Number, List(&PAIR), MAYBE_NUMBER, Byte,           // lease
        Optional(&Fields(&[PAIR, Byte])),                  // hand_over
        numbers(4),                                        // uncommitted_bytes to withheld
    ]),
]);

/// The fields of `Raft` after its role, and the replica's `key_stats`.
#[rustfmt::skip]
pub(super) const BEFORE_APPLIED: Shape = Fields(&[
    numbers(4), List(&PAIR), Number,                       // durability
    List(&Fields(&[PAIR, Stored(skip::<Message>)])),       // its waiting messages
    Byte,                                                  // unsynced
    Number, Variants(&[Number, NOTHING, NOTHING]),         // stickiness
    MAYBE_NUMBER,                                          // led_at
    Optional(&Fields(&[numbers(4), ROPE])),                // incoming
    Number, Optional(&Text), MAYBE_NUMBER, Byte,           // latest to level
    MAYBE_NUMBER, MAYBE_PAIR, Text,                        // vote_times
    numbers(4),                                            // key_stats
]);

// Storage

const IDENTITY: Shape = numbers(3);
const HARD_STATE: Shape = Fields(&[Number, MAYBE_NUMBER]);
const SNAPSHOT_MARK: Shape = Fields(&[PAIR, Text, PAIR]);
const LOG_STATE: Shape = Fields(&[HARD_STATE, numbers(3), List(&SNAPSHOT_MARK)]);

#[rustfmt::skip]
const LOG_QUEUE: Shape = Fields(&[
    IDENTITY, PAIR, Text,                                  // wal: identity, config
    List(&Fields(&[PAIR, MAYBE_PAIR, List(&PAIR), Number])), // its segments
    Byte, Number, LOG_STATE,                               // its open, next and state
    List(&Variants(&[                                      // queue
        Fields(&[Number, IDENTITY, Number, List(&PAIR), LOG_STATE]),
        HARD_STATE,
        Fields(&[PAIR, Byte, Text]),
        Number,
        SNAPSHOT_MARK,
        SNAPSHOT_MARK,
        PAIR,
    ])),
    Number,                                                // queued_bytes
    List(&Variants(&[                                      // other_ops
        Repeated(2, &Text), Text, NOTHING, Repeated(2, &Text), Text,
    ])),
    MAYBE_PAIR, PAIR, Optional(&numbers(3)), Byte,         // inflight to sealed
]);

// The replica

const REQUESTS: Shape = List(&Stored(skip::<Request>));
const QUERY: Shape = Stored(skip::<Query>);
const HISTORY: Shape = List(&Fields(&[PAIR, Byte, Number]));
const DIGESTS: Shape = Fields(&[Number, List(&numbers(3)), Number, List(&Number)]);
const FEATURES: Shape = Fields(&[numbers(5), Repeated(4, &MAYBE_NUMBER)]);

#[rustfmt::skip]
const STATUSES: Shape = Fields(&[
    Optional(&SETTINGS), Byte, Byte,                       // own_settings to knew_time
    MAYBE_NUMBER, MAYBE_NUMBER, PAIR,                      // report_settings_at to next_round
    List(&Fields(&[PAIR, Byte, Optional(&numbers(3)), SETTINGS])), // heard
    Byte, Number, REQUESTS,                                // has_news, proposed, held
    Optional(&Fields(&[Number, REQUESTS])),                // raising
    DIGESTS, Byte,                                         // digests, calendars_disagree
]);

#[rustfmt::skip]
const MODEL_CLIENT: Shape = Fields(&[
    PAIR,                                                  // run, requests
    Optional(&Fields(&[numbers(4), List(&Fields(&[numbers(4), FEATURES]))])), // question
    MAYBE_PAIR, Number, MAYBE_NUMBER,                      // eviction_in_flight to paused_until
    Number, List(&Fields(&[numbers(4), FEATURES])), List(&numbers(3)), // feedback
    List(&Fields(&[FEATURES, Variants(&[Number, Number])])), // samples
]);

#[rustfmt::skip]
pub(super) const AFTER_APPLIED: Shape = Fields(&[
    PAIR,                                                  // digest
    Optional(&Fields(&[                                    // bootstrap_state
        PAIR, SETTINGS, List(&Fields(&[Number, SETTINGS])), HISTORY,
    ])),
    Number, MAYBE_PAIR, MAYBE_NUMBER,                      // foundings
    MAYBE_PAIR,                                            // calendar
    STATUSES,
    MAYBE_NUMBER, Optional(&numbers(3)), Byte, MAYBE_NUMBER, Byte, // consistency
    Byte, numbers(5),                                      // has_more_to_apply to called_at
    LOG_QUEUE,
    Number, Byte, Byte, Number,                            // snapshot_queue
    PAIR, List(&Fields(&[PAIR, Stored(skip::<Command>)])), Number, // backpressure
    List(&Fields(&[Number, Text, Number, Text])),          // quarantine
    List(&SNAPSHOT_MARK),                                  // unnamed
    Number, List(&Fields(&[numbers(3), Stored(skip::<StampedCommand>)])), // proposals
    Number, List(&Fields(&[numbers(3), QUERY])), List(&Fields(&[numbers(4), QUERY])), // reads
    MAYBE_PAIR, PAIR, List(&Fields(&[numbers(3), QUERY])), // time_advance
    PAIR, List(&numbers(3)), PAIR,                         // read_digest
    MODEL_CLIENT,
    numbers(4),                                            // snapshot_at, snapshot_refusals
    numbers(3), MAYBE_PAIR, MAYBE_NUMBER,                  // observations
    PAIR, MAYBE_NUMBER, List(&PAIR),                       // their stall and behind
    Optional(&Fields(&[Number, Variants(&[Text, Text])])), // their clock_jump
]);

// What level 3 and later releases have added

/// The number of shadow caches.
const POLICIES: usize = 10;

#[rustfmt::skip]
const SHADOWS: Shape = Fields(&[
    Byte,                                                  // halvings
    List(&Fields(&[PAIR, Repeated(POLICIES, &Optional(&Fields(&[Byte, Number, Byte])))])), // keys
    Repeated(POLICIES, &Fields(&[numbers(4), Repeated(6, &Byte)])), // policies
    Repeated(POLICIES, &List(&Variants(&[                  // ghosts
        numbers(3),
        Fields(&[numbers(5), Repeated(3, &MAYBE_NUMBER)]),
    ]))),
    numbers(1 + POLICIES * POLICIES + POLICIES + 2),       // scores
]);

#[rustfmt::skip]
const LEVEL_THREE: Shape = Fields(&[
    Number, Optional(&numbers(3)), Byte, MAYBE_NUMBER, Byte, // contents
    DIGESTS,                                               // content_digests
    MAYBE_NUMBER, MAYBE_PAIR, Optional(&numbers(3)),       // follower_time
    MAYBE_NUMBER, Number,                                  // commit_waits_since, applied_work
    Optional(&SHADOWS),
]);

#[rustfmt::skip]
const WINDOW: Shape = Fields(&[
    Number, Text, Optional(&Text), Repeated(3, &Text), Byte, // bytes to was_too_small
    Optional(&Fields(&[PAIR, Byte, PAIR])),                // timed
    MAYBE_NUMBER, Optional(&Byte),                         // last_before, keeps_up
]);
const WRITE_TIME: Shape = Fields(&[MAYBE_NUMBER, Text]);

#[rustfmt::skip]
const RELEASE_FOUR: Shape = Fields(&[
    List(&Fields(&[Number, WINDOW, numbers(4)])), SNAPSHOT, Byte, // flow
    MAYBE_NUMBER,                                          // short_timers_until
    WRITE_TIME, WRITE_TIME, Optional(&Fields(&[Number, WRITE_TIME, Byte])), Byte, // disk_stall
]);

#[rustfmt::skip]
const RELEASE_FIVE: Shape = Fields(&[
    MAYBE_NUMBER,                                          // abstains_until
    PAIR, Byte,                                            // stalls
    Repeated(5, &Optional(&Fields(&[Number, Byte, Number, Repeated(3, &Text)]))), // their waits
    List(&Fields(&[                                        // their peers
        Number, Optional(&Text), Repeated(3, &Text),
        Optional(&Fields(&[Text, Text, Byte, Text])),
    ])),
    Text, Text, Byte,                                      // their stall_seen_for to is_leaving
    List(&Number),                                         // heard_slowly
]);

#[rustfmt::skip]
const RELEASE_NINE: Shape = Fields(&[
    Byte, Optional(&Fields(&[Number, Text, Number])),      // counts_promises, earlier_promise
    List(&Fields(&[Number, Text])), MAYBE_NUMBER,          // promises
    Optional(&Text), Optional(&Fields(&[Number, Text])), Byte, // promise
    MAYBE_NUMBER, PAIR, Byte, Number,                      // confirmation
]);

/// The parts that may follow, each behind its mark. No snapshot of a cache begins with a mark.
pub(super) const ADDITIONS: [([u8; 2], Shape); 6] = [
    ([0, 0], LEVEL_THREE),
    ([0, 4], RELEASE_FOUR),
    ([0, 5], RELEASE_FIVE),
    ([0, 8], PAIR),
    ([0, 9], RELEASE_NINE),
    ([0, 10], Fields(&[HISTORY, MAYBE_NUMBER, Number])),
];
