//! Tells the code how far it is optimised.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=AKRIDA_OPT_LEVEL={}", std::env::var("OPT_LEVEL").unwrap_or_default());
}
