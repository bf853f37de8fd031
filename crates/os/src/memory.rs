//! Measures how much memory a process uses.

pub use crate::system::{
    disable_huge_pages, read_own_resident_bytes as resident_bytes, read_resident_bytes, read_total_bytes,
};
