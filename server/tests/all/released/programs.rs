//! The Rust programs of the latest release's manual compile and run unchanged.
//!
//! They are included, not declared as modules or examples: so rustfmt leaves them alone, and they
//! add no program to link.

use std::cell::RefCell;

thread_local! {
    static PRINTED: RefCell<String> = const { RefCell::new(String::new()) };
}

/// Replaces that of the standard library in the programs below.
macro_rules! println {
    ($($text:tt)*) => {{
        let line = format!($($text)*) + "\n";
        super::PRINTED.with_borrow_mut(|printed| *printed += &line);
    }};
}

macro_rules! program {
    ($version:literal $name:ident prints $expected:expr) => {
        #[allow(warnings, clippy::all, reason = "a released program is never edited")]
        mod $name {
            include!(concat!(
                env!("CARGO_MANIFEST_DIR"),
                "/../tests/released/",
                $version,
                "/programs/",
                stringify!($name),
                ".rs"
            ));

            #[test]
            fn runs() {
                main().expect("it ran in its release");
                let printed = super::PRINTED.take();
                for expected in $expected {
                    assert!(printed.contains(expected), "no {expected:?} in:\n{printed}");
                }
            }
        }
    };
}

program!("0.11.0" simulated_cluster prints ["n1: Down", "Leader"]);
program!("0.11.0" three_servers prints ["BecameLeader"]);
program!("0.11.0" one_server prints ["answer: Written"]);
program!("0.11.0" redis_commands prints ["EXPIRETIME scores => 1800000060"]);
program!("0.11.0" replicated_sum prints ["The sums are [5050, 5050, 5050]"]);
