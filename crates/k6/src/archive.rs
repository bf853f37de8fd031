//! k6's archive: a tar file with `metadata.json`, the main script as `data`, and the files that it uses.

use std::fs::File;
use std::io::{self, BufWriter, Read, Seek, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use serde_json::Value;
use tar::{EntryType, Header};

const METADATA: &str = "metadata.json";
const MAIN: &str = "data";

#[derive(Clone, Default)]
pub(crate) struct Archive {
    pub(crate) metadata: Value,
    pub(crate) main: Vec<u8>,
    /// The main script's place among the files, where the archive has a link.
    main_path: PathBuf,
    files: Vec<(PathBuf, Vec<u8>)>,
}

impl Archive {
    pub(crate) fn read(bytes: &[u8]) -> anyhow::Result<Self> {
        let mut archive = Self::default();
        for entry in tar::Archive::new(bytes).entries()? {
            let (mut entry, mut content) = (entry.ok().context("not a k6 archive")?, Vec::new());
            entry.read_to_end(&mut content)?;
            let path = entry.path()?.into_owned();
            match (entry.header().entry_type(), path.to_str()) {
                (EntryType::Regular, Some(METADATA)) => archive.metadata = serde_json::from_slice(&content)?,
                (EntryType::Regular, Some(MAIN)) => archive.main = content,
                (EntryType::Regular, _) => archive.files.push((path, content)),
                (EntryType::Link, _) => archive.main_path = path,
                _ => {}
            }
        }
        ensure!(archive.metadata["options"].is_object(), "not a k6 archive");
        Ok(archive)
    }

    /// Leaves out modification times, so that an unchanged script keeps its version.
    pub(crate) fn write(&self, metadata: &Value, to: impl Write) -> io::Result<()> {
        let header = |kind, bytes: usize| {
            let mut header = Header::new_gnu();
            header.set_entry_type(kind);
            header.set_mode(0o644);
            header.set_size(bytes as u64);
            header
        };
        let (mut builder, metadata) = (tar::Builder::new(to), serde_json::to_vec(metadata)?);
        let files = self.files.iter().map(|(path, content)| (path.as_path(), content));
        for (path, content) in
            [(Path::new(METADATA), &metadata), (Path::new(MAIN), &self.main)].into_iter().chain(files)
        {
            builder.append_data(&mut header(EntryType::Regular, content.len()), path, &content[..])?;
        }
        builder.append_link(&mut header(EntryType::Link, 0), &self.main_path, MAIN)?;
        builder.into_inner()?.flush()
    }

    /// The file has no name: it holds the run's variables, and must not remain after a crash.
    pub(crate) fn to_file(&self, metadata: &Value) -> io::Result<File> {
        let mut file = tempfile::tempfile()?;
        self.write(metadata, BufWriter::new(&file))?;
        file.rewind()?;
        Ok(file)
    }

    /// Makes another module the main one, in the same directory. `source` gets the URL of the former.
    pub(crate) fn wrap(&mut self, source: impl FnOnce(&Value) -> String) {
        const SUFFIX: &str = ".akrida.js";
        let url = &mut self.metadata["filename"];
        self.files.push((self.main_path.clone(), std::mem::replace(&mut self.main, source(url).into_bytes())));
        *url = format!("{}{SUFFIX}", url.as_str().unwrap_or_default()).into();
        self.main_path.as_mut_os_string().push(SUFFIX);
    }

    /// Has the local modules import this source in place of one of k6's modules. Returns whether any imports it.
    pub(crate) fn replace_module(&mut self, name: &str, source: &str) -> bool {
        let (path, mut is_used) = (format!("/akrida-{}.js", name.replace('/', "-")), false);
        let modules = self.files.iter_mut().filter(|(path, _)| is_local_module(path)).map(|(_, content)| content);
        for content in modules.chain([&mut self.main]) {
            let Ok(text) = str::from_utf8(content) else { continue };
            let replace = |text: String, quote| text.replace(&format!("{quote}{name}{quote}"), &format!("'{path}'"));
            let replaced = ['"', '\''].into_iter().fold(text.to_owned(), replace);
            is_used |= replaced != text;
            *content = replaced.into_bytes();
        }
        self.files.push((format!("file{path}").into(), source.into()));
        is_used
    }

    /// The text of the local modules.
    pub(crate) fn sources(&self) -> impl Iterator<Item = &str> {
        let modules = self.files.iter().filter(|(path, _)| is_local_module(path));
        modules.map(|(_, content)| content).chain([&self.main]).filter_map(|content| str::from_utf8(content).ok())
    }
}

fn is_local_module(path: &Path) -> bool {
    path.starts_with("file") && crate::is_script(path)
}

/// False only if a module cannot export the name. That saves starting k6 for a hook that does not exist.
pub(crate) fn may_export(source: &[u8], name: &str) -> bool {
    let source = String::from_utf8_lossy(source);
    source.contains(name)
        || source.split("export").skip(1).any(|rest| rest.starts_with('s') || rest.trim_start().starts_with(['*', '/']))
}
