//! Reads the sections that the files of masters and of workers have in common.

use akrida_document::cursor::{Cursor, Object};
use akrida_model::limits::NODE_NAME_BYTES_MAX;
use akrida_text::excerpt::shown;
use akrida_text::line_break::without_line_break;

use super::reader::Reader;
use super::{RawLogging, RawMonitoring, RawTrust};
use crate::credentials::TlsFiles;
use crate::keys::Section;
use crate::logging::{LogFormat, LogLevel};
use crate::quantity::{SIZE, bytes_of};
use crate::secret::Secret;

const LEVELS: &[(&str, LogLevel)] = &[
    ("DEBUG", LogLevel::Debug),
    ("INFO", LogLevel::Info),
    ("WARNING", LogLevel::Warning),
    ("ERROR", LogLevel::Error),
    ("CRITICAL", LogLevel::Critical),
];

const FORMATS: &[(&str, LogFormat)] = &[("text", LogFormat::Text), ("json", LogFormat::Json)];

/// The keys of what all nodes know.
const SECRET: [&str; 2] = ["secret", "secret_file"];

/// The keys of what workers know in its place.
const WORKER_SECRET: [&str; 2] = ["worker_secret", "worker_secret_file"];

const ENCRYPTION_KEYS: [[&str; 2]; 2] =
    [["encryption_key", "encryption_key_file"], ["previous_encryption_key", "previous_encryption_key_file"]];

/// Log files that may be kept.
const BACKUPS_MAX: u32 = 1_000;

impl Reader<'_> {
    /// The object `cluster` of a master or worker.
    pub(super) fn trust(&mut self, parent: &Object<'_>, section: &Section, tls: &Section) -> RawTrust {
        let Some(object) = self.section(parent, "cluster", section) else { return RawTrust::default() };
        let secret = self.secret(&object, SECRET);
        let has_worker_secret = section.keys.contains(&WORKER_SECRET[0]);
        let worker_secret = if has_worker_secret { self.worker_secret(&object) } else { None };
        let [encryption_key, previous_encryption_key] =
            ENCRYPTION_KEYS.map(|keys| if section.keys.contains(&keys[0]) { self.secret(&object, keys) } else { None });
        RawTrust { secret, worker_secret, encryption_key, previous_encryption_key, tls: self.tls(&object, tls) }
    }

    fn worker_secret(&mut self, object: &Object<'_>) -> Option<Secret> {
        let given = object.given(&WORKER_SECRET);
        if let Some((_, alone)) = given.first().filter(|_| object.given(&SECRET).is_empty()) {
            return self.refused(alone, "`secret` is also required; without it anyone could join as a master");
        }
        self.secret(object, WORKER_SECRET)
    }

    /// A secret by the keys of its text and of its file.
    fn secret(&mut self, object: &Object<'_>, keys: [&'static str; 2]) -> Option<Secret> {
        let [text_key, file_key] = keys;
        if let [_, (_, file)] = &object.given(&keys)[..] {
            let message = format!("the secret is already specified; allowed: `{text_key}` or `{file_key}`");
            return self.refused(file, message);
        }
        if let Some(path) = self.read_path(object, file_key) {
            let cursor = object.get(file_key)?;
            let content = (self.surroundings.read_file)(&path);
            return match content.map(String::from_utf8) {
                Ok(Ok(text)) => self.secret_text(&cursor, without_line_break(&text)),
                Ok(Err(_)) => self.refused(&cursor, format!("{} is not valid UTF-8", path.display())),
                Err(error) => self.refused(&cursor, format!("{} cannot be read: {error}", path.display())),
            };
        }
        let cursor = object.get(text_key)?;
        let text = self.secret_value(&cursor, "a text")?;
        self.secret_text(&cursor, text)
    }

    fn secret_text(&mut self, cursor: &Cursor<'_>, text: &str) -> Option<Secret> {
        if text.is_empty() {
            return self.refused(cursor, "the secret is empty");
        }
        Some(Secret::new(text))
    }

    fn refused<T>(&mut self, cursor: &Cursor<'_>, message: impl Into<String>) -> Option<T> {
        self.problems.of_node(cursor, message);
        None
    }

    fn tls(&mut self, parent: &Object<'_>, section: &Section) -> Option<TlsFiles> {
        let object = self.section(parent, "tls", section)?;
        self.needs_all(&object, section);
        let (ca, certificate) = (self.read_path(&object, "ca"), self.read_path(&object, "certificate"));
        let key = self.read_path(&object, "key");
        Some(TlsFiles { ca: ca?, certificate: certificate?, key: key? })
    }

    /// The object `monitoring` of a master or worker.
    pub(super) fn monitoring(&mut self, parent: &Object<'_>, section: &Section) -> RawMonitoring {
        let Some(object) = self.section(parent, "monitoring", section) else { return RawMonitoring::default() };
        RawMonitoring {
            metrics_enabled: self.switch(&object, "metrics_enabled"),
            metrics_port: self.port(&object, "metrics_port"),
            health_check_port: self.port(&object, "health_check_port"),
        }
    }

    /// The object `logging` of a master or worker.
    pub(super) fn logging(&mut self, parent: &Object<'_>, section: &Section) -> RawLogging {
        let Some(object) = self.section(parent, "logging", section) else { return RawLogging::default() };
        RawLogging {
            level: self.word(&object, "level", LEVELS),
            format: self.word(&object, "format", FORMATS),
            file: self.written_path(&object, "file"),
            max_bytes: self.parsed(&object, "max_size", SIZE, bytes_of),
            backups: self.whole_u32(&object, "backup_count", 0, BACKUPS_MAX),
        }
    }
}

/// The name of a master, which is also that of its directory of data.
///
/// # Errors
/// What is wrong with it.
pub fn master_name(text: &str) -> Result<String, String> {
    let fits = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
    if text.chars().all(fits) && text.starts_with(|c: char| c.is_ascii_alphanumeric()) && is_short(text) {
        return Ok(text.to_owned());
    }
    Err(format!("invalid master name {:?}; allowed: letters, digits, dots, `-` and `_`", shown(text)))
}

/// The name of a worker.
///
/// # Errors
/// What is wrong with it.
pub fn worker_name(text: &str) -> Result<String, String> {
    if !text.trim().is_empty() && is_short(text) && !text.chars().any(char::is_control) {
        return Ok(text.to_owned());
    }
    Err(format!("invalid worker name {:?}; allowed: 1 to {NODE_NAME_BYTES_MAX} bytes", shown(text)))
}

/// A tag of a worker.
///
/// # Errors
/// What is wrong with it.
pub fn worker_tag(text: &str) -> Result<String, String> {
    if !text.is_empty() && is_short(text) && !text.contains(|c: char| c.is_control() || c.is_whitespace() || c == ',') {
        return Ok(text.to_owned());
    }
    Err(format!("invalid tag {:?}; allowed: no spaces or commas, such as `zone:a`", shown(text)))
}

fn is_short(text: &str) -> bool {
    text.len() <= NODE_NAME_BYTES_MAX
}
