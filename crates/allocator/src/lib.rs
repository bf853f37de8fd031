//! The allocator of the `akrida` program. Every allocation runs code of the crate that declares it, and the program's
//! own crate is optimised for size in the release profile.

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;
