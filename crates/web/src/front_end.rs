//! Serves another front end in place of the web pages (`--build-path`): Locust's own, or one that is made for its
//! interface.

use std::fmt::Display;
use std::path::Path;

use actix_files::Files;
use actix_web::HttpResponse;
use actix_web::http::StatusCode;
use actix_web::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY};
use actix_web::web::{self, Data, ServiceConfig};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use minijinja::value::Serde;
use minijinja::{Environment, context};
use serde_json::Value;
use sha2::{Digest, Sha256};

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::custom_routes;
use crate::failure::Failure;
use crate::routes::looked_at;
use crate::setup::LocustPage;
use crate::statistics::until_its_end;

type Answer = Result<HttpResponse, Failure>;

/// Registers the paths of a front end in a directory.
pub(super) fn configure(config: &mut ServiceConfig, directory: &Path) {
    let assets = Files::new("/assets", directory.join("assets")).default_handler(web::to(custom_routes::or_not_found));
    config.service(looked_at("/", |route| route.to(page))).service(assets);
}

/// The page, with the template arguments of Locust's web UI from this master's applied state. The page polls for
/// updates itself.
async fn page(app: Data<AppState>) -> Answer {
    let template = template(&app).await?;
    let scenario = match app.cluster().scenario().await? {
        Some(bundle) => app.outline_for_form(bundle).await?,
        None => Value::Null,
    };
    let (status, view) = (app.cluster().status().await?, app.cluster().views().borrow().clone());
    let told = LocustPage {
        view: view.as_deref(),
        status: &status,
        scenario: &scenario,
        has_class_picker: app.setup.has_class_picker,
    };
    let told = until_its_end((app.setup.renderers.locust_page)(&told));
    let page = filled(&template, &told).map_err(|error| broken(&error))?;
    let mut response = HttpResponse::Ok();
    response.insert_header((CONTENT_SECURITY_POLICY, policy(&page))).insert_header((CACHE_CONTROL, "no-cache"));
    Ok(response.content_type("text/html; charset=utf-8").body(page))
}

async fn template(app: &AppState) -> Result<String, Failure> {
    let file = app.setup.front_end.as_deref().unwrap_or(Path::new("")).join("index.html");
    let name = file.display().to_string();
    let read = web::block(move || std::fs::read_to_string(file)).await;
    let read = read.map_err(|_| ControlError::Unavailable)?;
    read.map_err(|error| broken(&format!("{name}: {error}")))
}

fn broken(reason: &impl Display) -> Failure {
    let reason = format!("the page of --build-path cannot be shown: {reason}");
    Failure::new(StatusCode::INTERNAL_SERVER_ERROR, "internal", reason)
}

/// Renders the template with its arguments, escaped so that no string in them can close a script.
fn filled(template: &str, told: &Value) -> Result<String, minijinja::Error> {
    Environment::new().render_named_str("index.html", template, context! { template_args => Serde(told) })
}

/// The page's content security policy: only its inline scripts and those of this origin run, and it may contact no
/// other origin.
fn policy(page: &str) -> String {
    let inline = page.split("<script>").skip(1).filter_map(|after| Some(after.split_once("</script>")?.0));
    let hashes = inline.map(|script| format!(" 'sha256-{}'", STANDARD.encode(Sha256::digest(script))));
    let scripts: String = hashes.collect();
    format!(
        "default-src 'self'; script-src 'self'{scripts}; style-src 'self' 'unsafe-inline'; img-src 'self' data:; \
         font-src 'self' data:; frame-ancestors 'none'"
    )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_page_that_asks_no_more_of_a_run_that_is_stopping_hears_of_its_end() {
        for (state, told) in [("stopping", "running"), ("spawning", "spawning"), ("stopped", "stopped")] {
            assert_eq!(until_its_end(json!({"state": state, "users": 3})), json!({"state": told, "users": 3}));
        }
    }

    #[test]
    fn a_page_is_told_what_cannot_end_its_script() {
        let template = "{{ title }}<script>window.templateArgs = {{ template_args|tojson }}</script>";
        let page = filled(template, &json!({"host": "</script><script>alert(1)"})).expect("a page");
        let script = r#"window.templateArgs = {"host": "\u003c/script\u003e\u003cscript\u003ealert(1)"}"#;
        assert_eq!(page, format!("<script>{script}</script>"));
        let hash = STANDARD.encode(Sha256::digest(script));
        assert!(policy(&page).contains(&format!("script-src 'self' 'sha256-{hash}';")));
    }
}
