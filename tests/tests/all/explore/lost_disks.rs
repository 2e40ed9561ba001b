//! The clusters that lose disks, and so put votes on hold.
//!
//! The way from a lost disk to a restored vote is long. So most models begin at one of its stages,
//! with one disk already lost.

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
