//! What a run specifies about samples and traces.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use url::Url;

/// Stands for the trace id in the template of a link.
const TRACE_ID: &str = "{trace_id}";

const TRACE_URL_BYTES_MAX: usize = 2_000;

/// The whole, in parts per million.
pub const PPM: u32 = 1_000_000;

/// What a run specifies about samples and traces. The default keeps samples and sends no trace context.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaptureSettings {
    /// Whether no samples are kept.
    pub no_samples: bool,
    /// If requests carry a `traceparent`: the share that is marked as sampled, in parts per million.
    pub trace_sampled_ppm: Option<u32>,
    /// The template of links to traces; see [`check_trace_url`].
    pub trace_url: Option<Arc<str>>,
}

impl CaptureSettings {
    /// Fills in what these settings leave open.
    #[must_use]
    pub fn or(self, defaults: &Self) -> Self {
        Self {
            no_samples: self.no_samples || defaults.no_samples,
            trace_sampled_ppm: self.trace_sampled_ppm.or(defaults.trace_sampled_ppm),
            trace_url: self.trace_url.or_else(|| defaults.trace_url.clone()),
        }
    }

    /// The link to a trace, if there is a valid template.
    #[must_use]
    pub fn trace_link(&self, trace: TraceContext) -> Option<String> {
        let template = self.trace_url.as_deref().filter(|template| check_trace_url(template).is_ok())?;
        Some(template.replace(TRACE_ID, &trace.id()))
    }
}

/// Checks the template of links to traces.
///
/// # Errors
/// Unless it is an `http` or `https` URL with `{trace_id}` and without credentials.
pub fn check_trace_url(template: &str) -> Result<(), String> {
    if template.len() > TRACE_URL_BYTES_MAX {
        return Err(format!("the URL exceeds {TRACE_URL_BYTES_MAX} bytes"));
    }
    let is_web = ["http://", "https://"].iter().any(|scheme| template.starts_with(scheme));
    let is_valid = is_web && template.contains(TRACE_ID) && !template.contains(char::is_control);
    match Url::parse(&template.replace(TRACE_ID, "0")).ok().filter(|_| is_valid) {
        Some(url) if url.username().is_empty() && url.password().is_none() => Ok(()),
        Some(_) => Err("the URL must not contain credentials, because reports show it".to_owned()),
        None => Err(format!("expected an http or https URL with {TRACE_ID}, such as http://jaeger/trace/{TRACE_ID}")),
    }
}

/// The trace information in a W3C `traceparent` header.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TraceContext {
    /// The high and the low half of the trace id.
    pub id: [u64; 2],
    /// Whether the receiver is asked to record the trace.
    pub is_sampled: bool,
}

impl TraceContext {
    /// The name of the header.
    pub const HEADER: &str = "traceparent";

    /// Reads the value of the header; `None` if it is invalid.
    #[must_use]
    pub fn parse(value: &str) -> Option<Self> {
        let mut fields = value.trim().split('-');
        let mut next = |digits: usize| {
            let is_hex = |field: &&str| field.len() == digits && field.bytes().all(|byte| byte.is_ascii_hexdigit());
            u128::from_str_radix(fields.next().filter(is_hex)?, 16).ok()
        };
        let (version, id, parent, flags) = (next(2)?, next(32)?, next(16)?, next(2)?);
        let is_valid = version != 0xff && id != 0 && parent != 0;
        is_valid.then_some(Self { id: [(id >> 64) as u64, id as u64], is_sampled: flags & 1 == 1 })
    }

    /// The trace id: 32 hexadecimal digits.
    #[must_use]
    pub fn id(&self) -> String {
        format!("{:016x}{:016x}", self.id[0], self.id[1])
    }

    /// The value of the header for a request with this span id.
    #[must_use]
    pub fn to_header(&self, span_id: u64) -> String {
        format!("00-{:016x}{:016x}-{span_id:016x}-0{}", self.id[0], self.id[1], u8::from(self.is_sampled))
    }
}
