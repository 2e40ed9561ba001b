//! Metrics over time, and servers side by side.

use super::playground_types;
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
    pub subject: ChartSubject,
    /// For each server a value at the end of each span; none if there is nothing to measure. A
    /// chart of the clients has one row for all of them.
    pub servers: Vec<Vec<Option<f64>>>,
}

/// Whom a chart is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
#[serde(rename_all = "camelCase")]
pub enum ChartSubject {
    Clients,
    /// The servers as they follow the leader, whose own value says nothing.
    Followers,
    Servers,
}

playground_types! {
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
