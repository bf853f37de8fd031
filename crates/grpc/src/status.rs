//! The status with which a call ends.

use std::fmt;

use akrida_text::excerpt::cut_text;
use http::HeaderMap;
use percent_encoding::percent_decode;

use crate::limits::STATUS_MESSAGE_CHARS_MAX;

macro_rules! codes {
    ($($code:ident = $name:literal,)*) => {
        /// A gRPC status code.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Code {
            $(#[doc = concat!("`", $name, "`")] $code,)*
        }

        impl Code {
            /// All codes, each at the index that is its number.
            pub const ALL: &[Self] = &[$(Self::$code),*];

            /// The name, such as `NOT_FOUND`.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$code => $name,)*
                }
            }
        }
    };
}

codes! {
    Ok = "OK",
    Cancelled = "CANCELLED",
    Unknown = "UNKNOWN",
    InvalidArgument = "INVALID_ARGUMENT",
    DeadlineExceeded = "DEADLINE_EXCEEDED",
    NotFound = "NOT_FOUND",
    AlreadyExists = "ALREADY_EXISTS",
    PermissionDenied = "PERMISSION_DENIED",
    ResourceExhausted = "RESOURCE_EXHAUSTED",
    FailedPrecondition = "FAILED_PRECONDITION",
    Aborted = "ABORTED",
    OutOfRange = "OUT_OF_RANGE",
    Unimplemented = "UNIMPLEMENTED",
    Internal = "INTERNAL",
    Unavailable = "UNAVAILABLE",
    DataLoss = "DATA_LOSS",
    Unauthenticated = "UNAUTHENTICATED",
}

impl Code {
    /// The code with this number or name; `NotFound` and `not_found` are `NOT_FOUND`.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        if let Ok(number) = text.parse::<usize>() {
            return Self::ALL.get(number).copied();
        }
        let letters = text.replace('_', "");
        Self::ALL.iter().copied().find(|code| code.name().replace('_', "").eq_ignore_ascii_case(&letters))
    }

    /// What the HTTP status of a response without `grpc-status`, such as a proxy's, stands for.
    pub(crate) fn of_http(status: u16) -> Self {
        match status {
            400 => Self::Internal,
            401 => Self::Unauthenticated,
            403 => Self::PermissionDenied,
            404 => Self::Unimplemented,
            429 | 502..=504 => Self::Unavailable,
            _ => Self::Unknown,
        }
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// How a call ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    pub code: Code,
    /// The server's explanation, decoded; often empty.
    pub message: String,
}

impl Status {
    /// Success.
    pub const OK: Self = Self { code: Code::Ok, message: String::new() };

    /// The status in trailers, or in the headers of a response that has nothing else.
    pub(crate) fn parse(fields: &HeaderMap) -> Option<Self> {
        let number = fields.get("grpc-status")?.to_str().ok().and_then(|text| text.parse::<usize>().ok());
        let code = number.and_then(|number| Code::ALL.get(number)).copied().unwrap_or(Code::Unknown);
        let message = fields.get("grpc-message").map(|text| percent_decode(text.as_bytes()).decode_utf8_lossy());
        Some(Self { code, message: message.unwrap_or_default().into_owned() })
    }

    /// The text of the failure, unless the code is expected. Without expected codes, that is `OK`.
    #[must_use]
    pub fn failure(&self, expected: &[Code]) -> Option<String> {
        if expected.contains(&self.code) || (expected.is_empty() && self.code == Code::Ok) {
            return None;
        }
        let names: Vec<_> = expected.iter().map(|code| code.name()).collect();
        let expected = if names.is_empty() { String::new() } else { format!(", expected {}", names.join(" or ")) };
        Some(format!("status was {self}{expected}"))
    }
}

/// On one line, and short: it is a key of the error statistics.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.message.is_empty() {
            return self.code.fmt(f);
        }
        let message = cut_text(&self.message, STATUS_MESSAGE_CHARS_MAX).replace(char::is_control, " ");
        write!(f, "{} ({message})", self.code)
    }
}
