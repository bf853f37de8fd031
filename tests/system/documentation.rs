//! The manual: its links lead somewhere, its examples are right, and what it tells people to type works.
#![allow(clippy::unwrap_used, reason = "tests")]

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

mod addresses;
mod reference;

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_akrida");

pub(crate) fn sources() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR"))
}

fn pages_in(directory: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(sources().join(directory)).unwrap().map(|entry| entry.unwrap().path());
    entries.filter(|path| path.extension().is_some_and(|extension| extension == "md")).collect()
}

/// The pages of the manual, without the internals.
fn manual_pages() -> Vec<PathBuf> {
    let parts =
        ["docs", "docs/tutorial", "docs/recipes", "docs/recipes/operating", "docs/reference", "docs/explanation"];
    parts.into_iter().flat_map(pages_in).collect()
}

/// The lines of a page that are text, and not part of a block of code.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    let mut is_code = false;
    text.lines().filter(move |line| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    })
}

/// The blocks of code in this language.
pub(crate) fn blocks(text: &str, language: &str) -> Vec<String> {
    let fence = format!("```{language}\n");
    let after = text.split(&fence).skip(1);
    after.map(|rest| rest.split("```").next().unwrap().to_owned()).collect()
}

/// The anchors of a page's headings, as code hosts and mdBook make them.
fn anchors(text: &str) -> BTreeSet<String> {
    let headings = prose(text).filter(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#').trim());
    let anchor = |heading: &str| {
        let kept = heading.chars().filter(|letter| letter.is_alphanumeric() || " -_".contains(*letter));
        kept.collect::<String>().to_lowercase().replace(' ', "-")
    };
    headings.map(anchor).collect()
}

fn links(text: &str) -> Vec<String> {
    let in_line = |line: &str| -> Vec<String> {
        line.split("](").skip(1).filter_map(|rest| rest.split(')').next()).map(str::to_owned).collect()
    };
    prose(text).flat_map(in_line).collect()
}

#[test]
fn every_link_leads_somewhere() {
    let mut broken = Vec::new();
    for page in [manual_pages(), pages_in("docs/internals"), pages_in("")].concat() {
        let text = fs::read_to_string(&page).unwrap();
        for link in links(&text).into_iter().filter(|link| !link.contains("://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((&link, ""));
            let target = if file.is_empty() { page.clone() } else { page.parent().unwrap().join(file) };
            let is_there = target.exists()
                && (anchor.is_empty() || anchors(&fs::read_to_string(&target).unwrap()).contains(anchor));
            if !is_there {
                broken.push(format!("{}: {link}", page.display()));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn a_release_has_what_its_manual_links_to() {
    let script = fs::read_to_string(sources().join("scripts/release.sh")).unwrap();
    let (_, copied) = script.split_once(" cp -rL --parents -t \"$OUT/$name\" ").expect("links become files");
    let copied: Vec<&str> = copied.split("\n  cp ").next().unwrap().split_whitespace().collect();
    let readme = fs::read_to_string(sources().join("README.md")).unwrap();
    let mut named = links(&readme);
    for page in manual_pages() {
        let to_top = "../".repeat(page.strip_prefix(sources()).unwrap().components().count() - 1);
        let links = links(&fs::read_to_string(page).unwrap());
        named.extend(links.iter().filter_map(|link| link.strip_prefix(&to_top)).map(str::to_owned));
    }
    for link in named.iter().filter(|link| !link.contains("://")) {
        let top = link.split(['/', '#']).next().unwrap();
        assert!(copied.contains(&top), "{link} is not in the archive: {copied:?}");
    }
}

#[test]
fn the_table_of_contents_has_every_page_once() {
    let summary = fs::read_to_string(sources().join("docs/SUMMARY.md")).unwrap();
    let mut listed = links(&summary);
    listed.sort();
    let docs = sources().join("docs");
    let paths = manual_pages().into_iter();
    let names = paths.map(|page| page.strip_prefix(&docs).unwrap().to_str().unwrap().to_owned());
    let mut pages: Vec<_> = names.filter(|name| name != "SUMMARY.md").collect();
    pages.sort();
    assert_eq!(listed, pages);
}

#[test]
fn the_internals_are_reached_from_the_architecture_and_not_from_the_manual() {
    let named = links(&fs::read_to_string(sources().join("ARCHITECTURE.md")).unwrap());
    for page in pages_in("docs/internals") {
        let name = page.strip_prefix(sources()).unwrap().to_str().unwrap();
        assert!(named.iter().any(|link| link.starts_with(name)), "ARCHITECTURE.md has no link to {name}");
    }
    for page in manual_pages() {
        let links = links(&fs::read_to_string(&page).unwrap());
        assert!(!links.iter().any(|link| link.contains("internals/")), "{} links to the internals", page.display());
    }
}

#[test]
fn examples_of_moving_from_other_tools_are_scenarios() {
    let directory = tempfile::tempdir().unwrap();
    fs::write(directory.path().join("users.csv"), "name\nann\n").unwrap();
    let page = fs::read_to_string(sources().join("docs/tutorial/moving.md")).unwrap();
    let examples = blocks(&page, "yaml");
    assert!(examples.len() >= 3);
    for example in examples {
        let file = directory.path().join("example.yml");
        fs::write(&file, &example).unwrap();
        let output = Command::new(PROGRAM).arg("check").arg(&file).output().unwrap();
        assert!(output.status.success(), "{example}\n{}", String::from_utf8_lossy(&output.stderr));
    }
}

#[test]
fn the_book_is_made() {
    let directory = tempfile::tempdir().unwrap();
    let mut mdbook = Command::new(sources().join("target/tools/deployment/bin/mdbook"));
    let output = mdbook.arg("build").arg("--dest-dir").arg(directory.path()).current_dir(sources()).output().unwrap();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success() && !said.contains("WARN"), "{said}");
    let published = include_str!("documentation/published.txt").lines();
    let lost: Vec<_> = published.filter(|page| !directory.path().join(page).exists()).collect();
    assert!(lost.is_empty(), "these addresses need a redirect in book.toml: {lost:#?}");
}
