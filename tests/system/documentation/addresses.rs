//! Addresses that lead into the manual from outside: the redirects of moved pages, and the links of the web UI.

use std::fs;
use std::path::{Path, PathBuf};

use super::{anchors, sources};

fn has_section(page: &Path, section: &str) -> bool {
    fs::read_to_string(page).is_ok_and(|text| section.is_empty() || anchors(&text).contains(section))
}

/// The page's source and the section of an address in the book, which is relative to `directory`.
fn to_source<'a>(directory: &Path, address: &'a str) -> (PathBuf, &'a str) {
    let (file, section) = address.split_once('#').unwrap_or((address, ""));
    (directory.join(file).with_extension("md"), section)
}

#[test]
fn every_redirect_leads_from_what_is_gone_to_what_exists() {
    let book = fs::read_to_string(sources().join("book.toml")).unwrap();
    let redirects = book.lines().filter_map(|line| line.strip_prefix("\"/")?.strip_suffix('"')?.split_once("\" = \""));
    let redirects: Vec<_> = redirects.collect();
    assert!(redirects.len() > 40);
    for (from, to) in redirects {
        let (old, section) = to_source(&sources().join("docs"), from);
        assert!(from.starts_with("internals/") || !has_section(&old, section), "{from} still exists");
        let (new, section) = to_source(old.parent().unwrap(), to);
        assert!(has_section(&new, section), "{from} leads to {to}, which does not exist");
    }
}

fn read_sources(directory: &Path) -> String {
    let read = |entry: fs::DirEntry| match entry.path() {
        path if path.is_dir() => read_sources(&path),
        path if path.extension().is_some_and(|extension| extension == "tsx") => fs::read_to_string(path).unwrap(),
        _ => String::new(),
    };
    fs::read_dir(directory).unwrap().map(Result::unwrap).map(read).collect()
}

#[test]
fn every_link_of_the_web_ui_leads_to_a_page() {
    let code = read_sources(&sources().join("ui/src"));
    let calls: Vec<_> = code.split("manualLink(").skip(1).map(|rest| rest.split(')').next().unwrap()).collect();
    assert!(calls.len() > 5);
    for call in calls {
        let mut texts = call.split('"').skip(1).step_by(2);
        let page = sources().join("docs").join(texts.next().unwrap()).with_extension("md");
        assert!(has_section(&page, texts.next().unwrap_or_default()), "manualLink({call})");
    }
}
