//! Compiles `.proto` files, and finds methods in them.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::{fmt, io};

use akrida_document::problem::Position;
use akrida_text::excerpt::shown;
use akrida_text::likeness::closest;
use akrida_text::text_file;
use prost_reflect::{DescriptorPool, MethodDescriptor};
use protox::file::{File, FileResolver, GoogleFileResolver};

use crate::limits::{LISTED_NAMES_MAX, PROTO_BYTES_MAX, PROTO_FILES_MAX};

/// The full name of a method.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MethodName {
    /// `/package.Service/Method`
    path: String,
    /// Where the service ends in it.
    slash: usize,
}

impl MethodName {
    /// Parses `package.Service/Method`, a URL that ends so, or `package.Service.Method`. With it comes the URL, or the
    /// path if the text names no server.
    ///
    /// # Errors
    /// What is expected instead.
    pub fn parse(text: &str) -> Result<(Self, String), String> {
        let (rest, method) = text.rsplit_once('/').or_else(|| text.rsplit_once('.')).unwrap_or_default();
        let (server, service) = rest.rsplit_once('/').unwrap_or(("", rest));
        let is_name =
            |name: &str| !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let is_server = server.is_empty() || server.contains("://") || server.starts_with("{{");
        if !is_name(method) || !service.split('.').all(is_name) || !is_server {
            let expected = "`package.Service/Method`, alone or behind http://host:port/ or https://host:port/";
            return Err(format!("invalid method {:?}: expected {expected}", shown(text)));
        }
        let name = Self { path: format!("/{service}/{method}"), slash: 1 + service.len() };
        let url = format!("{server}{}", name.path);
        Ok((name, url))
    }

    /// The path of its calls.
    #[must_use]
    pub fn path(&self) -> &str {
        &self.path
    }

    /// `package.Service/Method`
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.path[1..]
    }

    pub(crate) fn service(&self) -> &str {
        &self.path[1..self.slash]
    }
}

/// Why `.proto` files do not compile.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ProtoError {
    /// The file and the position in it; none if a file cannot be read.
    pub(crate) place: Option<(String, Position)>,
    pub(crate) message: String,
}

impl fmt::Display for ProtoError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some((file, at)) = &self.place {
            write!(f, "{file}:{}:{}: ", at.line, at.column)?;
        }
        f.write_str(&self.message)
    }
}

/// Compiled `.proto` files.
#[derive(Clone, Debug)]
pub struct Protos(pub(crate) DescriptorPool);

impl Protos {
    /// Compiles files by their names, as imports have them, and their texts, as `include_str!` gives them. The
    /// well-known types are built in.
    ///
    /// # Errors
    /// The first error, with its file and line.
    pub fn compile(files: &[(&str, &str)]) -> Result<Self, ProtoError> {
        let read = |name: &str| {
            let (_, text) = files.iter().find(|(known, _)| *known == name).ok_or(io::ErrorKind::NotFound)?;
            Ok(text.as_bytes().to_vec())
        };
        Self::load(&files.iter().map(|(name, _)| *name).collect::<Vec<_>>(), &[""], &read)
    }

    /// Compiles files and their imports. An import is resolved in the import paths first, then in each file's directory
    /// and its ancestors.
    pub(crate) fn load(
        files: &[&str],
        import_paths: &[&str],
        read: &akrida_scenario::ReadFile<'_>,
    ) -> Result<Self, ProtoError> {
        let above = files.iter().flat_map(|file| Path::new(file).ancestors().skip(1)).filter_map(Path::to_str);
        let directories: Vec<&str> = import_paths.iter().copied().chain(above).collect();
        let mut sources = Sources::default();
        for file in files {
            let bytes = read(file).map_err(|error| unreadable(file, &error))?;
            sources.add(&normalize(file), &bytes)?;
        }
        while let Some(import) = sources.pending_imports.pop() {
            sources.resolve(import, &directories, read)?;
        }
        let names: Vec<String> = files.iter().map(|file| sources.name_for(normalize(file))).collect();
        let paths = sources.paths.clone();
        let mut compiler = protox::Compiler::with_file_resolver(sources);
        compiler.open_files(names).map_err(|error| locate(&error, &paths))?;
        Ok(Self(compiler.descriptor_pool()))
    }

    /// The descriptor of a method.
    ///
    /// # Errors
    /// The allowed names, if there is no such method.
    #[doc(hidden)]
    pub fn method(&self, name: &MethodName) -> Result<MethodDescriptor, String> {
        let Some(service) = self.0.get_service_by_name(name.service()) else {
            let services: Vec<_> = self.0.services().map(|service| service.full_name().to_owned()).collect();
            return Err(unknown("service", name.service(), &services));
        };
        let wanted = &name.path[name.slash + 1..];
        let found = service.methods().find(|method| method.name() == wanted);
        found.ok_or_else(|| {
            unknown("method", wanted, &service.methods().map(|method| method.name().to_owned()).collect::<Vec<_>>())
        })
    }

    /// The encoded `FileDescriptorProto` of each file, as server reflection sends them.
    #[doc(hidden)]
    #[must_use]
    pub fn file_descriptors(&self) -> Vec<Vec<u8>> {
        self.0.files().map(|file| file.encode_to_vec()).collect()
    }
}

/// The error for a name that is not among the allowed ones.
pub(crate) fn unknown(what: &str, name: &str, allowed: &[String]) -> String {
    let without_package = allowed.iter().map(String::as_str).find(|known| known.rsplit('.').next() == Some(name));
    let meant = without_package.or_else(|| closest(name, allowed.iter().map(String::as_str)));
    let meant = meant.map(|meant| format!(", did you mean `{meant}`?")).unwrap_or_default();
    let listed = match allowed.len() {
        0 => "none".to_owned(),
        1..=LISTED_NAMES_MAX => allowed.join(", "),
        _ => format!("{}, …", allowed[..LISTED_NAMES_MAX].join(", ")),
    };
    format!("unknown {what} `{}`{meant} (allowed: {listed})", shown(name))
}

/// The files of one compilation. They are read beforehand, since the compiler cannot borrow a reader.
#[derive(Default)]
struct Sources {
    /// By path.
    texts: BTreeMap<String, String>,
    /// By the name that the compiler knows.
    paths: BTreeMap<String, String>,
    pending_imports: Vec<String>,
    seen_imports: BTreeSet<String>,
    bytes: usize,
}

impl Sources {
    fn add(&mut self, path: &str, bytes: &[u8]) -> Result<(), ProtoError> {
        if self.texts.contains_key(path) {
            return Ok(());
        }
        self.bytes += bytes.len();
        if self.texts.len() >= PROTO_FILES_MAX || self.bytes > PROTO_BYTES_MAX {
            let limit = format!("{PROTO_FILES_MAX} files or {} MiB", PROTO_BYTES_MAX >> 20);
            return Err(ProtoError { place: None, message: format!("the .proto files exceed the limit of {limit}") });
        }
        if bytes.starts_with(b"\n") && bytes.contains(&0x12) {
            return Err(ProtoError {
                place: None,
                message: format!("{path} is a descriptor set; name it with `protoset`"),
            });
        }
        let text = text_file::decode(bytes).map_err(|error| ProtoError {
            place: Some((path.to_owned(), Position { line: error.line, column: error.column })),
            message: error.to_string(),
        })?;
        let text = text_file::normalize_line_ends(&text).into_owned();
        let file = File::from_source(path, &text).map_err(|error| locate(&error, &BTreeMap::new()))?;
        let imports = file.file_descriptor_proto().dependency.iter();
        self.pending_imports.extend(imports.filter(|import| self.seen_imports.insert((*import).clone())).cloned());
        self.texts.insert(path.to_owned(), text);
        Ok(())
    }

    /// Reads an import. One that is not found is left to the compiler, which knows the line that names it.
    fn resolve(
        &mut self,
        import: String,
        directories: &[&str],
        read: &akrida_scenario::ReadFile<'_>,
    ) -> Result<(), ProtoError> {
        // The reader takes `${NAME}` for a variable of the environment.
        if import.contains("${") || GoogleFileResolver::new().open_file(&import).is_ok() {
            return Ok(());
        }
        for directory in directories {
            let path = normalize(&Path::new(directory).join(&import).to_string_lossy());
            if !self.texts.contains_key(&path) {
                match read(&path) {
                    Ok(bytes) => self.add(&path, &bytes)?,
                    Err(error) if matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) => {
                        continue;
                    }
                    Err(error) => return Err(unreadable(&path, &error)),
                }
            }
            self.paths.insert(import, path);
            break;
        }
        Ok(())
    }

    /// The name of a file that a step names. One that is imported as well keeps that name, or it would be compiled twice.
    fn name_for(&mut self, path: String) -> String {
        if let Some((name, _)) = self.paths.iter().find(|(_, known)| **known == path) {
            return name.clone();
        }
        let name = if self.paths.contains_key(&path) { format!("./{path}") } else { path.clone() };
        self.paths.insert(name.clone(), path);
        name
    }
}

impl FileResolver for Sources {
    fn resolve_path(&self, path: &Path) -> Option<String> {
        path.to_str().map(str::to_owned)
    }

    fn open_file(&self, name: &str) -> Result<File, protox::Error> {
        match self.paths.get(name).and_then(|path| self.texts.get(path)) {
            Some(text) => File::from_source(name, text),
            None => GoogleFileResolver::new().open_file(name),
        }
    }
}

/// A path without `.` in it.
fn normalize(path: &str) -> String {
    path.split('/').filter(|part| *part != ".").collect::<Vec<_>>().join("/")
}

fn unreadable(file: &str, error: &io::Error) -> ProtoError {
    ProtoError { place: None, message: format!("cannot read {:?}: {error}", shown(file)) }
}

fn locate(error: &protox::Error, paths: &BTreeMap<String, String>) -> ProtoError {
    let hint = if error.is_file_not_found() { "; add its directory to `import_paths`" } else { "" };
    let place = error.file().map(|name| {
        // The position is public only in this form: `file:line:column: message`.
        let debug = format!("{error:?}");
        let mut numbers =
            debug.strip_prefix(name).unwrap_or_default().split(':').skip(1).map_while(|part| part.parse().ok());
        let at = numbers.next().zip(numbers.next()).map_or(Position::START, |(line, column)| Position { line, column });
        (paths.get(name).map_or(name, String::as_str).to_owned(), at)
    });
    ProtoError { place, message: format!("{error}{hint}") }
}
