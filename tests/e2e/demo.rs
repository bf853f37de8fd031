//! `akrida demo` on a terminal, with somebody in front of it and without.

use std::fs;
use std::path::Path;

use crate::support::raw_http;
use crate::support::terminal::Terminal;

#[test]
fn a_demo_that_is_stopped_in_its_live_view_ends() {
    let mut terminal = Terminal::start(Path::new(env!("CARGO_BIN_EXE_akrida")), &["demo"], &[]);
    terminal.wait_for("q stop");
    terminal.press("q");
    assert_eq!(terminal.ended().code(), Some(0), "{:?}", terminal.seen());
    assert!(!terminal.seen().contains("until Ctrl-C"), "{:?}", terminal.seen());
}

mod extended {
    use super::*;

    #[test]
    fn in_continuous_integration_the_demo_ends_by_itself_and_its_counts_agree() {
        let mut terminal = Terminal::start(Path::new(env!("CARGO_BIN_EXE_akrida")), &["demo"], &[("CI", "1")]);
        let status = terminal.ended();
        let said = terminal.seen();
        assert_eq!(status.code(), Some(0), "{said}");
        assert!(said.contains(": they agree."), "{said}");
        assert!(!said.contains("until Ctrl-C"), "nobody is there to press it: {said}");
    }

    #[test]
    fn on_a_terminal_the_pages_stay_until_control_c() {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let temporary = directory.path().to_str().expect("a path in UTF-8");
        let mut terminal =
            Terminal::start(Path::new(env!("CARGO_BIN_EXE_akrida")), &["demo"], &[("TMPDIR", temporary)]);
        terminal.wait_for("watch it in a browser at ");
        terminal.wait_for(": they agree.");
        terminal.wait_for("the web UI stays at ");
        let address = terminal.wait_for("/ until Ctrl-C");
        let page = raw_http::get(&address, "/");
        assert_eq!(page.status, 200, "{}", page.text());

        terminal.press("\x03");
        assert_eq!(terminal.ended().code(), Some(0), "{:?}", terminal.seen());
        let left: Vec<_> = fs::read_dir(directory.path()).expect("a folder").collect();
        assert!(left.is_empty(), "{left:?}");
    }
}
