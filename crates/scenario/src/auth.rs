//! How requests authenticate.

use std::sync::Arc;
use std::time::Duration;

use akrida_template::Template;

/// Credentials of a request.
#[derive(Clone, Debug)]
pub enum Auth {
    /// No credentials, regardless of the defaults.
    Absent,
    /// HTTP basic authentication.
    Basic {
        /// The user name.
        username: Template,
        password: Template,
    },
    /// `Authorization: Bearer …`
    Bearer(Template),
    /// A token from an OAuth 2 endpoint.
    OAuth2(Arc<OAuth2>),
    /// AWS Signature Version 4: the access key, the secret key, the session token, the region and the service.
    Aws(Arc<[Template; 5]>),
    /// Digest authentication: the user name and the password.
    Digest(Arc<[Template; 2]>),
}

/// How a token is requested.
#[derive(Debug)]
pub struct OAuth2 {
    /// The token endpoint.
    pub token_url: Template,
    /// The form, with `grant_type` and the client's credentials.
    pub fields: Vec<(Arc<str>, Template)>,
    /// Whether the client's secret stays in the form.
    pub has_client_in_body: bool,
    /// Whether the users of a worker share a token.
    pub is_shared: bool,
    /// The lifetime of a token whose response names none.
    pub default_lifetime: Option<Duration>,
}
