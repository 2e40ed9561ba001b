//! Keeps the encoding of a type apart from its private fields.

/// Implements `Serialize` and `Deserialize` for a struct through the struct of a stored format, which has the named
/// fields and never changes. Fields behind `without` are not stored, and begin with their defaults.
///
/// So a new private field is named behind `without`. If a stored field goes or gets another type, the two
/// implementations are written out, with the conversion.
#[doc(hidden)]
#[macro_export]
macro_rules! encoded_as {
    ($own:ident => $module:ident::$format:ident { $($field:tt),+ } $(without { $($unstored:ident),+ })?) => {
        impl serde::Serialize for $own {
            fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                let stored = $module::$format {
                    $($field: Clone::clone(&self.$field),)+
                };
                serde::Serialize::serialize(&stored, to)
            }
        }

        impl<'de> serde::Deserialize<'de> for $own {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<$own, D::Error> {
                let stored: $module::$format = serde::Deserialize::deserialize(from)?;
                Ok($own {
                    $($field: stored.$field,)+
                    $($($unstored: Default::default(),)+)?
                })
            }
        }
    };
}
