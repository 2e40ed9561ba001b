//! Collections with cheap clones, because the simulation keeps a copy of the whole world for many
//! moments of a run; and small ones.

mod encoding;
mod list;
mod map;
mod number_map;
mod prefetch;
mod radix;
mod set;
mod small;

pub use list::List;
pub use map::Map;
pub use number_map::NumberMap;
pub use prefetch::prefetch;
pub use set::Set;
pub use small::{SmallMap, SmallSet};
