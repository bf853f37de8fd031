//! Serves the distribution of a run's latencies.

use actix_web::HttpResponse;
use actix_web::web::{Data, Path, Query};
use serde::Deserialize;

use crate::app_state::AppState;
use crate::failure::Failure;
use crate::series::view_of;

/// An endpoint whose latencies are wanted beside those of the whole run.
#[derive(Debug, Deserialize)]
pub(super) struct Endpoint {
    #[serde(default)]
    method: String,
    name: Option<String>,
}

/// The heat map of a run and its percentiles, as this master has applied it: pages ask for it again and again, and are not
/// cut off by the loss of the leader.
pub(super) async fn of_run(
    id: Path<String>,
    of: Query<Endpoint>,
    app: Data<AppState>,
) -> Result<HttpResponse, Failure> {
    let view = view_of(&id, &app).await?;
    let endpoint = of.name.as_deref().map(|name| (&*of.method, name));
    Ok(HttpResponse::Ok().json((app.setup.renderers.latencies)(&view, endpoint)))
}
