//! The playground's data for the tour: the experiments that lead from a write to the stale-snapshot
//! bug.

use super::{NextExperiment, playground_types};
use serde::{Deserialize, Serialize};

playground_types! {
    /// What a walkthrough contributes to the tour, and how the tour can go on after it.
    pub struct TourView {
        /// The subjects that the walkthrough's steps show.
        pub shown: Vec<TourSubject>,
        /// An experiment for each subject that the cluster's state allows, in the tour's order.
        pub offers: Vec<TourOffer>,
        /// The server that the question is about, if the steps answer one of the tour's questions.
        pub answered_for: Option<u32>,
    }

    #[derive(Copy)]
    pub struct TourOffer {
        pub subject: TourSubject,
        pub experiment: NextExperiment,
    }

    #[derive(Copy, Deserialize)]
    pub enum TourSubject {
        Replication,
        LeaderCrash,
        CatchUpByEntries,
        CatchUpBySnapshot,
        /// A server quarantines another cluster's snapshot.
        ForeignSnapshot,
        /// With the injected bug, a server trusts that snapshot and then skips a write.
        SkippedWrite,
    }
}
