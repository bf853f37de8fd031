//! Requests for the routes that a test adds to the web port.

use serde::{Deserialize, Serialize};

/// A request of a user who may make it. HEAD arrives as GET.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RouteRequest {
    pub method: String,
    /// The path as it was sent, percent-encoded, without the base path of the site.
    pub path: String,
    /// The query without its `?`; empty if there is none.
    pub query: String,
    /// Names in lower case. Without hop-by-hop headers, `content-length`, and Akrida's credentials.
    pub headers: Vec<(String, String)>,
    #[serde(with = "base64_body")]
    pub body: Vec<u8>,
}

/// The response of a custom route.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RouteResponse {
    /// The status, from 200.
    pub status: u16,
    /// Hop-by-hop headers and invalid ones are dropped.
    pub headers: Vec<(String, String)>,
    #[serde(with = "base64_body")]
    pub body: Vec<u8>,
}

/// Bytes in JSON.
pub mod base64_body {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use serde::{Deserialize, Deserializer, Serializer, de};

    /// Encodes them.
    pub fn serialize<S: Serializer>(body: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(body))
    }

    /// Decodes them.
    pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        STANDARD.decode(String::deserialize(deserializer)?).map_err(de::Error::custom)
    }
}
