//! The collections with cheap clones are encoded as sequences of their items, in order.

use super::number_map::Item;
use super::{List, Map, NumberMap, Set};
use serde::ser::SerializeSeq;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

fn sequence<S: Serializer>(
    to: S,
    len: usize,
    mut items: impl Iterator<Item: Serialize>,
) -> Result<S::Ok, S::Error> {
    let mut output = to.serialize_seq(Some(len))?;
    items.try_for_each(|item| output.serialize_element(&item))?;
    output.end()
}

macro_rules! encoded {
    ($($collection:ty where $($name:ident: $($bound:ident)+),+;)+) => {$(
        impl<$($name: $($bound +)+ Serialize),+> Serialize for $collection {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                sequence(to, self.len(), self.iter())
            }
        }

        impl<'de, $($name: $($bound +)+ Deserialize<'de>),+> Deserialize<'de> for $collection {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                Vec::deserialize(from).map(Self::from_iter)
            }
        }
    )+};
}

encoded! {
    List<T> where T: Item;
    NumberMap<V> where V: Item;
    Map<K, V> where K: Ord Clone, V: Clone;
    Set<K> where K: Ord Clone;
}
