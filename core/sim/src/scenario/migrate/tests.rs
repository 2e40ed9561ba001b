//! Tests of the origin and the notice.
