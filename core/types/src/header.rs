//! The first line of a scenario, for tests and benchmarks.

/// The first line of a scenario that has the newest level.
pub const HEADER: &str = crate::with_header!();

/// Puts the line [`HEADER`] before the literal text of a scenario.
#[macro_export]
macro_rules! with_header {
    ($($text:literal)?) => {
        concat!("flotilla = 11" $(, "\n", $text)?)
    };
}

#[cfg(test)]
mod tests {
    use super::HEADER;
    use crate::Level;

    #[test]
    fn the_header_has_the_newest_level() {
        assert_eq!(HEADER, format!("flotilla = {}", Level::NEWEST));
    }
}
