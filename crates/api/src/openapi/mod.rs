//! The OpenAPI document of `/api/v1`: for people, for programs that generate clients, and for tests that compare it
//! with the answers of masters.
//!
//! - `operations`: each path with its methods, in the words of the manual
//! - `writer`: puts them down, with the schemas of what they take and give
//! - `of_core`: schemas of what belongs to the core
//! - `run_summary`: the schema of a run's summary, which is published as a file, too

pub(super) mod of_core;
mod operations;
mod run_summary;
mod scenarios;
mod series;
#[cfg(test)]
mod typescript_tests;
mod writer;

use serde_json::Value;
use utoipa::openapi::security::{ApiKey, ApiKeyValue, Http, HttpAuthScheme, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{ComponentsBuilder, InfoBuilder, OpenApiBuilder};

use writer::Writer;

/// The authentication schemes, which apply if authentication is enabled.
const WAYS_IN: [&str; 3] = ["token", "login", "session"];

#[must_use]
pub fn document() -> Value {
    let mut writer = Writer::default();
    operations::write(&mut writer);
    series::write(&mut writer);
    scenarios::write(&mut writer);
    let (paths, schemas) = writer.finish();
    let schemes = [
        SecurityScheme::Http(Http::new(HttpAuthScheme::Bearer)),
        SecurityScheme::Http(Http::new(HttpAuthScheme::Basic)),
        SecurityScheme::ApiKey(ApiKey::Cookie(ApiKeyValue::new("akrida_session"))),
    ];
    let components = WAYS_IN
        .into_iter()
        .zip(schemes)
        .fold(ComponentsBuilder::new(), |components, (name, scheme)| components.security_scheme(name, scheme))
        .schemas_from_iter(schemas)
        .build();
    let nobody_asks = SecurityRequirement::default();
    let ways_in = WAYS_IN.map(|name| SecurityRequirement::new(name, [] as [&str; 0]));
    let info = InfoBuilder::new()
        .title("Akrida")
        .version(env!("CARGO_PKG_VERSION"))
        .description(Some(operations::ABOUT))
        .build();
    let document = OpenApiBuilder::new()
        .info(info)
        .paths(paths)
        .components(Some(components))
        .security(Some(ways_in.into_iter().chain([nobody_asks]).collect::<Vec<_>>()))
        .build();
    let mut document = serde_json::to_value(document).unwrap_or_default();
    if let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") {
        schemas.extend(run_summary::schemas());
    }
    document
}
