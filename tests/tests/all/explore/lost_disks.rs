//! The clusters that lose disks, and so put votes on hold.
//!
//! The way from a lost disk to a restored vote is long. So most models begin at one of its stages,
//! with one disk already lost. In the stage "restoring", the entry that restores the vote is in
//! flight.
//!
//! Messages are reordered and lost freely, and status messages are always lost. No model combines
//! all faults.
//!
//! | model | begins with | lost disks in all | further elections | other bounds | states |
//! |---|---|--:|--:|---|--:|
//! | a vote is forgotten | a new cluster | 1 | 2 | one term | 33,529 |
//! | a disk is lost | an entry on two servers | 1 | 1 | a heartbeat | 909,452 |
//! | two disks are lost | a leader | 2 | 1 |  | 320,860 |
//! | a voter joins while a disk is lost | two voters | 1 | 0 | a change of members | 4,536 |
//! | two leaders | two leaders | 1 | 0 | two writes | 20,052 |
//! | two leaders with slow disks | two leaders | 1 | 0 | a write, a crash, slow syncs | 99,603 |
//! | elections during a hold | a vote on hold | 1 | 2 |  | 72,751 |
//! | a message is repeated during a hold | a vote on hold | 2 | 0 | a repeated message | 6,151 |
//! | a voter leaves after a hold | a vote on hold | 2 | 0 | a change of members | 47,182 |
//! | a second disk is lost | restoring | 2 | 1 |  | 48,043 |
//! | a vote is restored on slow disks | restoring | 1 | 1 | a crash, slow syncs | 54,626 |
//! | a lost disk is found | restoring | 1 | 1 | a write, the old disk returns | 330,290 |
//! | a message is repeated in an election | restoring | 1 | 1 | a repeated message | 4,430 |
//! | a voter leaves during an election | restoring | 1 | 1 | a change of members | 46,879 |
//! | a second slow disk is lost | restoring | 2 | 1 | slow syncs | 321,215 |

use super::cluster::{Budget, Cluster};
use super::models::{explore, paper};
use super::prologue;
use super::rules::CoverageMark;
use super::server::Disks;
use flotilla_core::raft::MembershipChange;
use flotilla_core::types::{NodeId, Term};

#[test]
fn a_disk_is_lost() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            heartbeats: 1,
            disk_losses: 1,
            ..Budget::default()
        },
        prologue: prologue::third_has_the_committed_entry,
        marks: &[CoverageMark::LeaderElected, CoverageMark::VoteRestored],
        ..paper("a disk is lost")
    });
}

#[test]
fn a_vote_is_forgotten() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            disk_losses: 1,
            ..Budget::default()
        },
        last_term: Term(1),
        marks: &[CoverageMark::LeaderElected, CoverageMark::VoteRestored],
        ..paper("a vote is forgotten")
    });
}

#[test]
fn two_disks_are_lost() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            disk_losses: 2,
            ..Budget::default()
        },
        prologue: prologue::led,
        marks: &[CoverageMark::VoteRestored, CoverageMark::TooManyVotesOnHold],
        ..paper("two disks are lost")
    });
}

/// The third server forgets the later term, and acknowledges entries of the earlier leader.
#[test]
fn two_leaders() {
    explore(Cluster {
        budget: Budget {
            proposals: 2,
            disk_losses: 1,
            ..Budget::default()
        },
        prologue: prologue::two_leaders,
        marks: &[
            CoverageMark::FormerIncarnationRefused,
            CoverageMark::LeaderDeposed,
        ],
        ..paper("two leaders")
    });
}

#[test]
fn two_leaders_with_slow_disks() {
    explore(Cluster {
        budget: Budget {
            proposals: 1,
            crashes: 1,
            disk_losses: 1,
            ..Budget::default()
        },
        disks: Disks::Later,
        prologue: prologue::two_leaders,
        marks: &[
            CoverageMark::FormerIncarnationRefused,
            CoverageMark::WriteLost,
        ],
        ..paper("two leaders with slow disks")
    });
}

#[test]
fn elections_during_a_hold() {
    explore(Cluster {
        budget: Budget {
            elections: 2,
            ..Budget::default()
        },
        last_term: Term(3),
        prologue: prologue::third_is_on_hold,
        marks: &[
            CoverageMark::VoteOnHoldRefused,
            CoverageMark::ElectedByNewIncarnation,
        ],
        ..paper("elections during a hold")
    });
}

#[test]
fn a_second_disk_is_lost() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            disk_losses: 1,
            ..Budget::default()
        },
        prologue: prologue::third_is_restored_soon,
        marks: &[
            CoverageMark::ElectedByNewIncarnation,
            CoverageMark::TooManyVotesOnHold,
        ],
        ..paper("a second disk is lost")
    });
}

#[test]
fn a_vote_is_restored_on_slow_disks() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            crashes: 1,
            ..Budget::default()
        },
        disks: Disks::Later,
        prologue: prologue::third_is_restored_soon,
        marks: &[
            CoverageMark::ElectedByNewIncarnation,
            CoverageMark::WriteLost,
        ],
        ..paper("a vote is restored on slow disks")
    });
}

#[test]
fn a_message_is_repeated_during_a_hold() {
    explore(Cluster {
        budget: Budget {
            duplicates: 1,
            disk_losses: 1,
            ..Budget::default()
        },
        prologue: prologue::third_is_on_hold,
        marks: &[
            CoverageMark::VoteRestored,
            CoverageMark::FormerIncarnationRefused,
        ],
        ..paper("a message is repeated during a hold")
    });
}

#[test]
fn a_voter_leaves_after_a_hold() {
    explore(Cluster {
        budget: Budget {
            disk_losses: 1,
            changes: 1,
            ..Budget::default()
        },
        change: MembershipChange {
            voters: vec![NodeId(1), NodeId(3)],
            learners: vec![],
        },
        prologue: prologue::third_is_on_hold,
        marks: &[
            CoverageMark::VoteRestored,
            CoverageMark::JointCommitted,
            CoverageMark::TooManyVotesOnHold,
        ],
        ..paper("a voter leaves after a hold")
    });
}

#[test]
fn a_voter_joins_while_a_disk_is_lost() {
    explore(Cluster {
        budget: Budget {
            disk_losses: 1,
            changes: 1,
            ..Budget::default()
        },
        voters: vec![NodeId(1), NodeId(2)],
        change: MembershipChange {
            voters: vec![NodeId(1), NodeId(2), NodeId(3)],
            learners: vec![],
        },
        prologue: prologue::led,
        marks: &[CoverageMark::VoteRestored, CoverageMark::JointCommitted],
        ..paper("a voter joins while a disk is lost")
    });
}

#[test]
fn a_lost_disk_is_found() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            proposals: 1,
            disk_returns: 1,
            ..Budget::default()
        },
        prologue: prologue::third_is_restored_soon,
        marks: &[
            CoverageMark::Superseded,
            CoverageMark::ElectedByNewIncarnation,
        ],
        ..paper("a lost disk is found")
    });
}

#[test]
fn a_message_is_repeated_in_an_election() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            duplicates: 1,
            ..Budget::default()
        },
        prologue: prologue::third_is_restored_soon,
        marks: &[CoverageMark::ElectedByNewIncarnation],
        ..paper("a message is repeated in an election")
    });
}

#[test]
fn a_voter_leaves_during_an_election() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            changes: 1,
            ..Budget::default()
        },
        change: MembershipChange {
            voters: vec![NodeId(1), NodeId(3)],
            learners: vec![],
        },
        prologue: prologue::third_is_restored_soon,
        marks: &[
            CoverageMark::ElectedByNewIncarnation,
            CoverageMark::JointCommitted,
        ],
        ..paper("a voter leaves during an election")
    });
}

#[test]
fn a_second_slow_disk_is_lost() {
    explore(Cluster {
        budget: Budget {
            elections: 1,
            disk_losses: 1,
            ..Budget::default()
        },
        disks: Disks::Later,
        prologue: prologue::third_is_restored_soon,
        marks: &[
            CoverageMark::ElectedByNewIncarnation,
            CoverageMark::TooManyVotesOnHold,
        ],
        ..paper("a second slow disk is lost")
    });
}
