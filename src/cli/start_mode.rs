//! The start mode: whether a run starts at once, and what happens at its end.

use akrida_kind::options::StartMode;

use super::flags::load::LoadFlags;
use super::values::Autoquit;

/// Returns the start mode and an optional notice for the user.
pub(super) fn decide(load: &LoadFlags) -> (StartMode, Option<&'static str>) {
    if load.headless && !load.headful {
        let notice = load.autostart.then_some("--autostart has no effect with --headless");
        return (StartMode::Headless, notice);
    }
    if !load.autostart {
        return (StartMode::WebUi, None);
    }
    let autoquit = match load.autoquit {
        Some(Autoquit::After(delay)) => Some(delay),
        Some(Autoquit::Never) | None => None,
    };
    (StartMode::Autostart { autoquit }, None)
}
