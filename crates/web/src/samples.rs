//! Serves the samples of a run's failed and slowest requests.

use actix_web::web::{Data, Path, Query};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::run_id;
use akrida_config::limits::WEB_HOLD;
use serde::Deserialize;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::relayed::Relayed;

/// Each one that is given must match exactly.
#[derive(Debug, Deserialize)]
pub(super) struct Filter {
    method: Option<String>,
    name: Option<String>,
    error: Option<String>,
}

pub(super) async fn of_run(
    request: HttpRequest,
    id: Path<String>,
    filter: Query<Filter>,
    app: Data<AppState>,
) -> Result<HttpResponse, Failure> {
    let run = run_id(&id).ok_or_else(Failure::no_such_run)?;
    let filter = [&filter.method, &filter.name, &filter.error].map(Option::as_deref);
    let local = async || {
        let view = app.cluster().run_view(run).await?.ok_or_else(Failure::no_such_run)?;
        Ok(HttpResponse::Ok().json((app.setup.renderers.samples)(&view, filter)))
    };
    app.at_leader(&Relayed::reading(&request), WEB_HOLD, local).await
}
