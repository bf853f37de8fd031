//! Serves the audit: recent actions, and who did them.

use actix_web::web::Data;
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::AuditListed;
use akrida_config::limits;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::relayed::Relayed;

/// The latest actions and logins, the newest first.
pub(super) async fn list(request: HttpRequest, app: Data<AppState>) -> Result<HttpResponse, Failure> {
    let relayed = Relayed::reading(&request);
    let local = async || {
        let audit: Vec<_> = app.cluster().audit().await?.iter().map(AuditListed::from_audited).collect();
        Ok(HttpResponse::Ok().json(audit))
    };
    app.at_leader(&relayed, limits::WEB_HOLD, local).await
}
