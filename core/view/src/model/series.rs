//! Metrics over time, and servers side by side.

use super::border;
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct SeriesView {
    /// When each span ends; the last one ends at the moment shown.
    pub until: Vec<u64>,
    pub servers: Vec<u32>,
    pub charts: Vec<ChartView>,
}

#[derive(Clone, Debug, PartialEq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
pub struct ChartView {
    pub id: String,
    pub name: String,
    pub unit: String,
    /// An explanation beyond the chart's name.
    pub help: String,
    /// For each server a value at the end of each span; none if there is nothing to measure.
    pub servers: Vec<Vec<Option<f64>>>,
}

border! {
    pub struct ComparisonView {
        pub servers: Vec<u32>,
        /// The server that the others are compared with.
        pub leader: Option<u32>,
        pub rows: Vec<ComparisonRow>,
    }

    pub struct ComparisonRow {
        pub name: String,
        /// Empty for strings and plain numbers.
        pub unit: String,
        /// An explanation beyond the row's name.
        pub hint: String,
        /// One for each server.
        pub cells: Vec<CellView>,
    }

    pub struct CellView {
        pub text: String,
        /// The difference from the leader's value; none if there is no difference.
        pub beside_leader: Option<i64>,
    }
}
