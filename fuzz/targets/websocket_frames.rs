#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| akrida_fuzz::protocols::websocket_frames(bytes));
