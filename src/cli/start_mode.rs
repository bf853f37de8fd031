//! The start mode: whether a run starts at once, and what happens at its end.

use akrida_kind::options::StartMode;

use super::flags::load::LoadFlags;
use super::values::Autoquit;

pub(super) fn decide(load: &LoadFlags) -> StartMode {
    if load.headless && !load.headful {
        return StartMode::Headless;
    }
    if !load.autostart {
        return StartMode::WebUi;
    }
    let autoquit = match load.autoquit {
        Some(Autoquit::After(delay)) => Some(delay),
        Some(Autoquit::Never) | None => None,
    };
    StartMode::Autostart { autoquit }
}
