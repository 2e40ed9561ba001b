//! Gives the fuzzer's bytes to `flotilla_tests::fuzz::recording`, which has the checks.

#![no_main]

libfuzzer_sys::fuzz_target!(
    // The fuzzer's hook would also abort at a failed assertion that the replay reports as a
    // difference.
    init: drop(std::panic::take_hook()),
    |bytes: &[u8]| flotilla_tests::fuzz::recording(bytes)
);
