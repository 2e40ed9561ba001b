//! Gives the fuzzer's bytes to `flotilla_tests::fuzz::rdb`, which has the checks.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| flotilla_tests::fuzz::rdb(bytes));
