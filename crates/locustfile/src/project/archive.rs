//! The files of a project as large files of a bundle: one tar archive, without times and owners.
//!
//! A file of a chunk or more is empty in the archive and has an entry of its own in the bundle, so that editing the code
//! beside it does not upload it again.

use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, symlink};
use std::path::Path;
use std::sync::Arc;

use akrida_kind::bundle_file::{LargeFile, ReadLarge, large_file_in};
use akrida_model::bundle::Bundle;
use akrida_model::limits::{CHUNK_BYTES, DATA_BYTES_MAX};
use anyhow::{Context, bail, ensure};
use tar::{Archive, Builder, EntryType, Header};

use super::layout::{is_contained, is_contained_link, parent};
use super::listing::size;
use super::walk::{Entries, Entry};
use crate::limits::{PROJECT_BYTES_MAX, PROJECT_ENTRIES_MAX};

/// The name of the archive among the large files of a bundle.
pub(super) const ARCHIVE: &str = "project.tar";

/// The name of a file that has an entry of its own.
fn own_entry(path: &Path) -> Option<String> {
    path.to_str().map(|path| format!("project/{path}"))
}

/// Packs entries whose paths are relative to `base`.
pub(super) fn pack(base: &Path, entries: &Entries) -> anyhow::Result<BTreeMap<Arc<str>, LargeFile>> {
    let (mut builder, mut files) = (Builder::new(Vec::new()), BTreeMap::new());
    for (path, entry) in entries {
        let source = base.join(path);
        let unreadable = || format!("cannot read {}", source.display());
        match entry {
            Entry::Directory => builder.append_data(&mut header(EntryType::Directory, true, 0), path, io::empty())?,
            Entry::Link(target) => builder.append_link(&mut header(EntryType::Symlink, true, 0), path, target)?,
            Entry::File { bytes, is_executable } => {
                let mut content = Vec::new();
                match own_entry(path).filter(|_| *bytes >= CHUNK_BYTES as u64) {
                    Some(name) => {
                        files.insert(name.into(), LargeFile::of_file(&source, *bytes).with_context(unreadable)?);
                    }
                    None => content = fs::read(&source).with_context(unreadable)?,
                }
                builder.append_data(&mut header(EntryType::Regular, *is_executable, content.len()), path, &*content)?;
            }
        }
    }
    let archive = builder.into_inner()?;
    ensure!(archive.len() <= DATA_BYTES_MAX, "the archive of the project exceeds {}", size(DATA_BYTES_MAX as u64));
    files.insert(ARCHIVE.into(), LargeFile::of_bytes(archive));
    Ok(files)
}

fn header(kind: EntryType, is_executable: bool, bytes: usize) -> Header {
    let mut header = Header::new_gnu();
    header.set_entry_type(kind);
    header.set_mode(if is_executable { 0o755 } else { 0o644 });
    header.set_size(bytes as u64);
    header.set_mtime(0);
    header.set_uid(0);
    header.set_gid(0);
    header
}

/// Unpacks the project of a bundle into an empty directory. Nothing in the bundle is trusted.
pub(super) fn unpack(bundle: &Bundle, read_large: &ReadLarge, into: &Path) -> anyhow::Result<()> {
    ensure!(bundle.large_files.contains_key(ARCHIVE), "the project has no archive");
    let too_large = || format!("the project exceeds the limit of {}", size(PROJECT_BYTES_MAX));
    let archive = large_file_in(bundle, ARCHIVE, read_large).context("cannot fetch the project")?;
    let (mut links, mut total_bytes) = (Vec::new(), 0_u64);
    for (count, entry) in Archive::new(&*archive).entries()?.enumerate() {
        ensure!(count < PROJECT_ENTRIES_MAX, "the project has more than {PROJECT_ENTRIES_MAX} files and directories");
        let mut entry = entry.context("invalid project archive")?;
        let path = entry.path()?.into_owned();
        ensure!(is_contained(&path) && path.file_name().is_some(), "the path {path:?} leads out of the project");
        let (destination, unwritable) = (into.join(&path), || format!("cannot unpack {path:?}"));
        fs::create_dir_all(parent(&destination)).with_context(unwritable)?;
        match entry.header().entry_type() {
            EntryType::Directory => fs::create_dir_all(&destination).with_context(unwritable)?,
            EntryType::Symlink => {
                let target = entry.link_name()?.unwrap_or_default().into_owned();
                ensure!(is_contained_link(&path, &target), "the link {path:?} leads out of the project, to {target:?}");
                links.push((path.clone(), target));
            }
            EntryType::Regular => {
                let large = own_entry(&path).and_then(|name| bundle.large_files.get_key_value(&*name));
                total_bytes = total_bytes.saturating_add(large.map_or(entry.size(), |(_, file)| file.bytes));
                ensure!(total_bytes <= PROJECT_BYTES_MAX, too_large());
                let mode = if entry.header().mode()? & 0o100 == 0 { 0o644 } else { 0o755 };
                let file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&destination);
                let written = file.and_then(|mut file| match large {
                    Some((name, _)) => file.write_all(&large_file_in(bundle, name, read_large)?),
                    None => io::copy(&mut entry, &mut file).map(drop),
                });
                written.with_context(unwritable)?;
            }
            other => bail!("{path:?} is not a file, a directory or a symbolic link, but of type {other:?}"),
        }
    }
    // Last, when all directories exist: nothing is ever written through a link.
    for (path, target) in links {
        symlink(target, into.join(&path)).with_context(|| format!("cannot unpack {path:?}"))?;
    }
    Ok(())
}
