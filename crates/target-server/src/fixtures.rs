//! Test data that a setup creates and a teardown removes.

use std::sync::atomic::{AtomicU64, Ordering};

use actix_web::{HttpResponse, web};
use serde_json::json;

/// Fixtures have consecutive ids and are removed all at once, so two numbers describe them.
#[derive(Debug, Default)]
pub(super) struct Fixtures {
    created: AtomicU64,
    removed: AtomicU64,
}

/// `POST /fixtures`
pub(super) async fn create(fixtures: web::Data<Fixtures>) -> HttpResponse {
    HttpResponse::Created().json(json!({"id": fixtures.created.fetch_add(1, Ordering::SeqCst) + 1}))
}

/// `DELETE /fixtures`: removes all.
pub(super) async fn remove(fixtures: web::Data<Fixtures>) -> HttpResponse {
    fixtures.removed.store(fixtures.created.load(Ordering::SeqCst), Ordering::SeqCst);
    HttpResponse::NoContent().finish()
}

/// `GET /fixtures/ID`: one that was created and not removed.
pub(super) async fn get(fixtures: web::Data<Fixtures>, id: web::Path<u64>) -> HttpResponse {
    if *id > fixtures.removed.load(Ordering::SeqCst) && *id <= fixtures.created.load(Ordering::SeqCst) {
        HttpResponse::Ok().json(json!({"id": *id}))
    } else {
        HttpResponse::NotFound().json(json!({"error": "no such fixture"}))
    }
}
