//! Macros that let an enum or struct grow without breaking callers of earlier releases.
//!
//! Such a type exists twice: the *open* type gains cases and fields, and the *closed* or *released*
//! type stays as it was published.
//!
//! [`open!`](crate::open) declares the type that working code uses. What follows `[later]` in it
//! was added after release 0.3.0. In the crate's `released.rs`, [`released!`](crate::released)
//! makes the closed type from the rest, with conversions in both directions.
//!
//! For clippy, each module `released` is deprecated, so that working code can't use it by mistake.
//! Where released bytes store a new case as an old one, only a file `codec.rs` knows that.

use std::any::Any;
use std::ops::{Deref, DerefMut};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::sync::{Arc, OnceLock};

/// Declares an enum or a struct. New cases and fields go at the end, behind `[later]`.
///
/// An enum of events ends with a mark such as `[since V0_11]`. The cases behind it stay out of the
/// fingerprint (the digest of all events) of a run that behaves as an earlier release.
#[doc(hidden)]
#[macro_export]
macro_rules! open {
    ($(#[$of_type:meta])* pub enum $name:ident {
        $($(#[$of_case:meta])* $case:ident $({ $($fields:tt)* })? $(($($types:tt)*))?,)*
        $([later] $(
            $(#[$of_later:meta])* $later:ident $({ $($later_fields:tt)* })? $(($($later_types:tt)*))?,
        )*)?
        $([since $release:ident] $(
            $(#[$of_new:meta])* $new:ident $({ $($new_fields:tt)* })? $(($($new_types:tt)*))?,
        )*)*
    }) => {
        $crate::open! { $(#[$of_type])* enum $name
            { $($(#[$of_case])* $case $({ $($fields)* })? $(($($types)*))?,)* }
            {
                $($($(#[$of_later])* $later $({ $($later_fields)* })? $(($($later_types)*))?,)*)?
                $($($(#[$of_new])* $new $({ $($new_fields)* })? $(($($new_types)*))?,)*)*
            }
        }

        impl $name {
            /// Returns the release of the last mark `[since …]` before this case.
            #[doc(hidden)]
            #[inline]
            pub fn since(&self) -> Option<$crate::internal::Release> {
                $($(if let Self::$new { .. } = self {
                    return Some($crate::internal::Release::$release);
                })*)*
                None
            }
        }
    };
    ($(#[$of_type:meta])* pub struct $name:ident {
        $($(#[$of_field:meta])* pub $field:ident: $type:ty,)*
        $([later] $($later:tt)*)?
    }) => {
        $crate::open! { $(#[$of_type])* struct $name
            { $($(#[$of_field])* pub $field: $type,)* } { $($($later)*)? } }
    };
    ($(#[$of_type:meta])* $keyword:ident $name:ident { $($released:tt)* } { $($later:tt)* }) => {
        $(#[$of_type])*
        pub $keyword $name { $($released)* $($later)* }

        // A macro with the name of the type keeps the released part for `released!`.
        #[allow(unused_macros)]
        macro_rules! released_part {
            ($request:tt) => { $crate::released! { $request $($released)* } };
        }
        #[allow(unused_imports)]
        pub(crate) use released_part as $name;
    };
}

/// Declares the released part of an [open](crate::open) type as a closed type. Its fields' types
/// are resolved where this macro is called, so they can be released types too.
///
/// ```text
/// released! {
///     #[derive(Clone, Debug)]
///     pub enum Event from open::Event;
///     to_released { open::Event::Doubled => Event::Added { times: 2 }, }
///     to_open { Event::Added { times: 2 } => open::Event::Doubled, }
/// }
/// ```
///
/// A later case is left out, unless `to_released` has an arm for it. For a struct, `to_open` gives
/// the later fields.
#[doc(hidden)]
#[macro_export]
macro_rules! released {
    ($($(#[$of_type:meta])* pub $keyword:ident $name:ident from $($open:ident)::+;
        $(to_released $to_released:tt)? $(to_open $to_open:tt)?
    )+) => {$(
        $($open)::+! {{ $(#[$of_type])* $keyword $name ($($open)::+) [$($to_released)?] [$($to_open)?] }}

        impl From<$name> for $($open)::+ {
            fn from(released: $name) -> Self {
                $crate::internal::Convert::convert(released).expect("an open type has all released cases")
            }
        }
    )+};
    ({ $(#[$of_type:meta])* enum $name:ident ($open:ty) [$({ $($down:tt)* })?] [$({ $($up:tt)* })?] } $($cases:tt)*) => {
        $(#[$of_type])*
        pub enum $name { $($cases)* }

        $crate::released! { @cases $open => $name { $($($down)*)? } $($cases)* }
        $crate::released! { @cases $name => $open { $($($up)*)? } $($cases)* }
    };
    ({ $(#[$of_type:meta])* struct $name:ident ($open:ty) [] [$({ $($later:tt)* })?] } $($fields:tt)*) => {
        $(#[$of_type])*
        pub struct $name { $($fields)* }

        $crate::released! { @fields $open => $name {} $($fields)* }
        $crate::released! { @fields $name => $open { $($($later)*)? } $($fields)* }
    };
    (@cases $from:ty => $to:ty { $($pattern:pat $(if $guard:expr)? => $value:expr,)* } $(
        $(#[$_case:meta])* $case:ident
        $({ $($(#[$_field:meta])* $field:ident: $_type:ty),* $(,)? })? $(($first:ty $(, $second:ty)?))?,
    )*) => {
        impl $crate::internal::Convert<$to> for $from {
            #[allow(unreachable_patterns)]
            fn convert(self) -> Option<$to> {
                type To = $to;
                Some(match self {
                    $($pattern $(if $guard)? => $value,)*
                    $(Self::$case { $($($field),*)? $(0: $crate::released!(@name a $first) $(, 1: $crate::released!(@name b $second))?)? } => {
                        To::$case {
                            $($($field: $crate::internal::field($field)?),*)?
                            $(0: $crate::internal::field($crate::released!(@name a $first))?
                            $(, 1: $crate::internal::field($crate::released!(@name b $second))?)?)?
                        }
                    })*
                    _ => return None,
                })
            }
        }
    };
    (@fields $from:ty => $to:ty { $($later:tt)* } $($(#[$_field:meta])* pub $field:ident: $_type:ty,)*) => {
        impl $crate::internal::Convert<$to> for $from {
            fn convert(self) -> Option<$to> {
                type To = $to;
                Some(To { $($field: $crate::internal::field(self.$field)?,)* $($later)* })
            }
        }
    };
    // Expands to `$name`. The unused type lets a caller's `$(…)?` depend on whether a tuple field
    // exists.
    (@name $name:ident $_type:ty) => { $name };
}

/// A conversion between an open type and its released one, in either direction.
pub trait Convert<To> {
    /// Converts the value. Returns `None` if the target type can't represent it.
    fn convert(self) -> Option<To>;
}

/// Converts a field, which has the same type on both sides, or an open type, or holds some.
pub fn field<To, How>(value: impl Field<To, How>) -> Option<To> {
    value.convert_field()
}

/// The conversion of one field. `How` is inferred, and only keeps the implementations from
/// overlapping.
pub trait Field<To, How> {
    fn convert_field(self) -> Option<To>;
}

impl<T> Field<T, ()> for T {
    fn convert_field(self) -> Option<T> {
        Some(self)
    }
}

impl<A: Convert<B>, B> Field<B, [(); 1]> for A {
    fn convert_field(self) -> Option<B> {
        self.convert()
    }
}

impl<A: Convert<B>, B> Convert<Box<B>> for Box<A> {
    fn convert(self) -> Option<Box<B>> {
        (*self).convert().map(Box::new)
    }
}

impl<A: Convert<B>, B> Convert<Option<B>> for Option<A> {
    fn convert(self) -> Option<Option<B>> {
        Some(self.and_then(A::convert))
    }
}

impl<A: Convert<B>, B> Convert<Vec<B>> for Vec<A> {
    fn convert(self) -> Option<Vec<B>> {
        Some(convert_all(self))
    }
}

/// Converts all items, and skips those that the target type can't represent.
pub fn convert_all<A: Convert<B>, B>(all: impl IntoIterator<Item = A>) -> Vec<B> {
    all.into_iter().filter_map(A::convert).collect()
}

/// A value with a cached copy in its released type, so that a released function can return a
/// reference to that. Changing the value drops the copy.
#[derive(Clone, Default)]
pub struct Convertible<T> {
    value: T,
    converted: OnceLock<Arc<dyn Any + Send + Sync>>,
}

impl<T> Convertible<T> {
    pub fn new(value: T) -> Convertible<T> {
        let converted = OnceLock::new();
        Convertible { value, converted }
    }

    /// Returns the cached copy, which `convert` makes if there is none.
    ///
    /// # Panics
    /// An earlier call asked for another type.
    pub fn converted<R: Any + Send + Sync>(&self, convert: impl FnOnce(&T) -> R) -> &R {
        let kept = self
            .converted
            .get_or_init(|| Arc::new(convert(&self.value)));
        kept.downcast_ref().expect("it has one released type")
    }
}

// `dyn Any` would take these traits away. They still hold, because the cached copy is immutable, so
// a panic can't leave it half changed.
impl<T: UnwindSafe> UnwindSafe for Convertible<T> {}
impl<T: RefUnwindSafe> RefUnwindSafe for Convertible<T> {}

impl<T> Deref for Convertible<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> DerefMut for Convertible<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.converted.take();
        &mut self.value
    }
}

impl<T: core::fmt::Debug> core::fmt::Debug for Convertible<T> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        self.value.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::{Convert, Convertible};

    mod new {
        crate::open! {
            #[derive(Debug, PartialEq)]
            pub enum Event {
                Added { times: u8 },
                [later]
                Doubled,
                [since V0_5]
                Halved,
                [since V0_6]
                Divided(u8),
            }
        }

        crate::open! {
            #[derive(Debug, PartialEq)]
            pub struct Step {
                pub events: Vec<Event>,
                [later]
                pub is_new: bool,
            }
        }
    }

    crate::released! {
        #[derive(Debug, PartialEq)]
        pub enum Event from new::Event;
        to_released { new::Event::Doubled => Event::Added { times: 2 }, }
        to_open { Event::Added { times: 2 } => new::Event::Doubled, }

        #[derive(Debug, PartialEq)]
        pub struct Step from new::Step;
        to_open { is_new: false }
    }

    #[test]
    fn a_later_case_is_left_out_unless_it_has_a_released_form() {
        use new::Event::{Added, Doubled, Halved};
        let events = vec![Added { times: 1 }, Halved, Doubled];
        let is_new = true;
        let released: Step = new::Step { events, is_new }.convert().expect("a step");
        assert_eq!(released.events, [1, 2].map(|times| Event::Added { times }));
        let events = vec![Added { times: 1 }, Doubled];
        let is_new = false;
        assert_eq!(new::Step::from(released), new::Step { events, is_new });
    }

    #[test]
    fn a_case_has_the_release_of_the_mark_before_it() {
        use crate::internal::Release::{V0_5, V0_6};
        use new::Event::{Added, Divided, Doubled, Halved};
        let releases = [Added { times: 1 }, Doubled, Halved, Divided(3)].map(|event| event.since());
        assert_eq!(releases, [None, None, Some(V0_5), Some(V0_6)]);
    }

    #[test]
    fn a_converted_copy_follows_its_value() {
        let mut numbers = Convertible::new(vec![1]);
        assert_eq!(numbers.converted(Vec::len), &1);
        numbers.push(2);
        assert_eq!(numbers.converted(Vec::len), &2);
    }
}
