//! Loads the other files of a description, which its `$ref`s name.
//!
//! Each reference is rewritten to `PATH#POINTER`, with a path from the directory of the main file, so that it means the
//! same wherever it stands. The lines of each file are numbered on from those before it: see [`Notes::add_file`].

use std::collections::BTreeMap;

use akrida_document::problem::Problems;
use akrida_document::{Format, Source, read_up_to};
use akrida_draft::note::Notes;
use percent_encoding::percent_decode_str;

use crate::ReadFile;
use crate::limits::{REFERENCED_BYTES_MAX, REFERENCED_FILES_MAX};
use crate::node::{Node, NodeValue};

/// The other files by their paths, or why one is not loaded.
pub(crate) type Files = BTreeMap<String, Result<Node, String>>;

/// Loads all files that `root` refers to, directly or not. `main` and `text` are its own path and text.
pub(crate) fn load(root: &mut Node, main: &str, text: &str, read_file: &ReadFile<'_>, notes: &mut Notes) -> Files {
    let (directory, main) = main.split_at(main.rfind(['/', '\\']).map_or(0, |slash| slash + 1));
    let (mut files, mut pending) = (Files::new(), Vec::new());
    let (mut lines_before, mut bytes_left) = (count_lines(text), REFERENCED_BYTES_MAX);
    Linker { file: main, main, pending: &mut pending }.link(root);
    while let Some(path) = pending.pop() {
        if files.contains_key(&path) {
            continue;
        }
        let file = check_path(&path, files.len()).and_then(|()| read_file(&path)).and_then(|text| {
            let too_large = || format!("the files have more than {REFERENCED_BYTES_MAX} bytes together");
            bytes_left = bytes_left.checked_sub(text.len()).ok_or_else(too_large)?;
            let mut node = parse(&path, &text, lines_before)?;
            notes.add_file(format!("{directory}{path}"), lines_before);
            lines_before += count_lines(&text);
            Linker { file: &path, main, pending: &mut pending }.link(&mut node);
            Ok(node)
        });
        files.insert(path, file);
    }
    files
}

/// At least as many lines as a text has, however they end.
fn count_lines(text: &str) -> usize {
    1 + text.matches(['\n', '\r']).count()
}

fn check_path(path: &str, loaded: usize) -> Result<(), String> {
    if is_absolute(path) {
        Err("only relative paths are followed, and nothing is downloaded".to_owned())
    } else if ![".yml", ".yaml", ".json"].iter().any(|extension| path.to_lowercase().ends_with(extension)) {
        Err("only .yml, .yaml and .json files are read".to_owned())
    } else if loaded >= REFERENCED_FILES_MAX {
        Err(format!("the description has more than {REFERENCED_FILES_MAX} files"))
    } else {
        Ok(())
    }
}

fn is_absolute(path: &str) -> bool {
    path.starts_with(['/', '\\']) || path.contains(':')
}

fn parse(name: &str, text: &str, lines_before: usize) -> Result<Node, String> {
    let mut problems = Problems::new(name);
    let format =
        if text.trim_start().starts_with(['{', '[']) && name.ends_with("json") { Format::Json } else { Format::Yaml };
    let node = read_up_to(&Source { name, text, format }, REFERENCED_BYTES_MAX, &mut problems);
    node.filter(|_| problems.is_empty())
        .map(|node| node.moved_down(lines_before).into())
        .ok_or_else(|| problems.in_order().first().map(ToString::to_string).unwrap_or_default())
}

/// Rewrites the references of one file.
struct Linker<'a> {
    file: &'a str,
    main: &'a str,
    /// The files that they name.
    pending: &'a mut Vec<String>,
}

impl Linker<'_> {
    fn link(&mut self, node: &mut Node) {
        match &mut node.value {
            NodeValue::List(items) => items.iter_mut().for_each(|item| self.link(item)),
            NodeValue::Map(entries) => {
                let is_discriminator = entries.iter().any(|entry| entry.key == "propertyName");
                for entry in entries {
                    match (&*entry.key, &mut entry.node.value) {
                        ("$ref", NodeValue::Text(reference)) => self.rewrite(reference),
                        ("mapping", NodeValue::Map(targets)) if is_discriminator => {
                            targets.iter_mut().for_each(|target| self.link_mapping(&mut target.node));
                        }
                        // Data, in which `$ref` is a key like any other.
                        ("example", NodeValue::Map(data)) if data.iter().any(|entry| entry.key == "$ref") => {}
                        _ => self.link(&mut entry.node),
                    }
                }
            }
            _ => {}
        }
    }

    /// The target of a discriminator is a reference, or the name of a schema.
    fn link_mapping(&mut self, target: &mut Node) {
        let NodeValue::Text(reference) = &mut target.value else { return };
        if reference.contains(['/', '#']) || check_path(reference, 0).is_ok() {
            self.rewrite(reference);
        } else {
            reference.insert_str(0, "#/components/schemas/");
        }
    }

    fn rewrite(&mut self, reference: &mut String) {
        let (path, pointer) = reference.split_once('#').unwrap_or((reference, ""));
        let path = join(self.file, &percent_decode_str(path).decode_utf8_lossy());
        if path == self.main {
            *reference = format!("#{pointer}");
        } else {
            *reference = if pointer.is_empty() { path.clone() } else { format!("{path}#{pointer}") };
            self.pending.push(path);
        }
    }
}

/// The path that `relative` names in `file`.
fn join(file: &str, relative: &str) -> String {
    if relative.is_empty() || is_absolute(relative) {
        return if relative.is_empty() { file } else { relative }.to_owned();
    }
    let mut segments: Vec<&str> = file.split('/').collect();
    segments.pop();
    for segment in relative.split(['/', '\\']) {
        match segment {
            "" | "." => {}
            ".." if segments.last().is_some_and(|last| *last != "..") => drop(segments.pop()),
            _ => segments.push(segment),
        }
    }
    segments.join("/")
}
