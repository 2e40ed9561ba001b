//! Recognizes misnamed fields in a history. Most unknown fields are harmless, but one may be meant
//! as a field that is missing, like `val` for `value`.

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::Value;
use std::fmt;

/// A JSON object. Unlike a map, it keeps duplicate fields.
pub struct Object(pub Vec<(String, Value)>);

impl<'de> Deserialize<'de> for Object {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Object, D::Error> {
        from.deserialize_map(Object(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Object {
    type Value = Object;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Object, A::Error> {
        while let Some(field) = map.next_entry()? {
            self.0.push(field);
        }
        Ok(self)
    }
}

/// Whether the name alone suggests that it stands for `known`.
pub fn resembles(name: &str, known: &str) -> bool {
    let name = name.to_lowercase();
    let others: &[&str] = match known {
        "key" => &["k", "name", "register", "object", "item", "path"],
        "value" => &["v", "val", "data", "result", "output"],
        _ => &[],
    };
    strsim::osa_distance(&name, known) <= 1 || name.contains(known) || others.contains(&&*name)
}

pub fn misnamed(name: &str, known: &str) -> String {
    format!("it has `{name}` but no `{known}`; rename the field, or remove it")
}
