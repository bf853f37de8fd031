//! Chunks of large data files: clients send them before they start a run that names them. Any master takes them, and each is
//! answered when a majority has it on disk, so that an upload goes on at another master where it was.

use std::sync::Arc;

use actix_web::http::StatusCode;
use actix_web::web::{Data, Path, Payload};
use actix_web::{HttpRequest, HttpResponse};
use akrida_api::limits::WEB_START_WAIT;
use akrida_api::{BYTES, Chunks, Done, FILES_LACKING};
use akrida_model::chunks::ChunkHash;
use akrida_model::limits::CHUNK_BYTES;
use tokio::time::timeout;

use crate::app_state::AppState;
use crate::cluster_handle::ControlError;
use crate::failure::Failure;
use crate::limits;
use crate::relayed::{Relayed, body};

type Answer = Result<HttpResponse, Failure>;

/// Takes a chunk in.
pub(super) async fn keep(hash: Path<String>, payload: Payload, app: Data<AppState>) -> Answer {
    let chunk = hash.parse::<ChunkHash>().map_err(|error| Failure::bad_request(format!("{error}")))?;
    // Before it is read, so that there is memory for all that are.
    let turn = timeout(app.setup.hold, Arc::clone(&app.turns.chunks).acquire_owned()).await;
    let _turn = turn.map_err(|_| Failure::busy("too many concurrent chunk uploads"))?;
    let content = body(payload, CHUNK_BYTES).await?;
    let kept = timeout(WEB_START_WAIT, app.cluster().keep_chunk(chunk, content)).await;
    kept.unwrap_or(Err(ControlError::TimedOut))?;
    Ok(HttpResponse::Ok().json(Done { done: true }))
}

/// A chunk, for a backup. It needs no leader.
pub(super) async fn read(hash: Path<String>, app: Data<AppState>) -> Answer {
    let chunk = hash.parse::<ChunkHash>().map_err(|error| Failure::bad_request(format!("{error}")))?;
    let turn = timeout(app.setup.hold, Arc::clone(&app.turns.chunks).acquire_owned()).await;
    let _turn = turn.map_err(|_| Failure::busy("too many chunks of files are being read at once"))?;
    let read = timeout(WEB_START_WAIT, app.cluster().library()?.read_chunk(chunk)).await;
    let missing = || Failure::new(StatusCode::NOT_FOUND, FILES_LACKING, "no master has this chunk");
    Ok(HttpResponse::Ok().content_type(BYTES).body(read.unwrap_or(Err(ControlError::TimedOut))?.ok_or_else(missing)?))
}

/// Returns those of the given chunks that no master has.
pub(super) async fn lacking(request: HttpRequest, payload: Payload, app: Data<AppState>) -> Answer {
    let Chunks { chunks } = Relayed::changing(&request, payload, limits::WEB_CHUNK_LIST_BYTES_MAX).await?.parsed()?;
    Ok(HttpResponse::Ok().json(Chunks { chunks: app.cluster().lacking_chunks(chunks).await? }))
}
