//! The paths of the target.

use actix_web::web::{self, Data, ServiceConfig};
use actix_web::{HttpResponse, Responder};

use crate::gate::Gate;
use crate::limits::BODY_BYTES_MAX;
use crate::{basics, echo, fixtures, shop, streams, upload, websocket};

/// The paths that are counted apart, as registered below and in `grpc`.
pub(super) const PATHS: &[&str] = &[
    "/",
    "/json",
    "/gzip",
    "/html",
    "/missing",
    "/status/{code}",
    "/delay/{ms}",
    "/bytes/{count}",
    "/redirect/{hops}",
    "/echo",
    "/cookies/set/{name}/{value}",
    "/login",
    "/token",
    "/fixtures",
    "/fixtures/{id}",
    "/account",
    "/products/{id}",
    "/cart",
    "/cart/{id}",
    "/shop.Cart/Add",
    "/shop.Cart/AddAll",
    "/shop.Cart/Quote",
    "/shop.Cart/Watch",
    "/upload",
    "/ws",
    "/sse",
    "/ndjson",
    "/v1/chat/completions",
];

/// Registers every path. Those that only show something answer any method.
pub(super) fn configure(config: &mut ServiceConfig) {
    config
        .app_data(web::PayloadConfig::new(BODY_BYTES_MAX))
        .app_data(web::JsonConfig::default().limit(BODY_BYTES_MAX))
        .service(web::resource("/_count").route(web::get().to(count)))
        .service(web::resource("/_reset").route(web::post().to(reset)));
    config
        .service(web::resource("/").to(basics::hello))
        .service(web::resource("/json").to(basics::json))
        .service(web::resource("/gzip").to(basics::gzip))
        .service(web::resource("/html").to(basics::html))
        .service(web::resource("/missing").to(basics::missing))
        .service(web::resource("/status/{code}").to(basics::status))
        .service(web::resource("/delay/{ms}").to(basics::delay))
        .service(web::resource("/bytes/{count}").to(basics::bytes))
        .service(web::resource("/redirect/{hops}").to(basics::redirect))
        .service(web::resource("/echo").to(echo::echo))
        .service(web::resource("/cookies/set/{name}/{value}").to(echo::set_cookie));
    config
        .service(web::resource("/login").route(web::post().to(shop::log_in)))
        .service(web::resource("/token").route(web::post().to(shop::issue_token)))
        .service(
            web::resource("/fixtures")
                .route(web::post().to(fixtures::create))
                .route(web::delete().to(fixtures::remove)),
        )
        .service(web::resource("/fixtures/{id}").route(web::get().to(fixtures::get)))
        .service(web::resource("/account").route(web::get().to(shop::account)))
        .service(web::resource("/products/{id}").route(web::get().to(shop::product)))
        .service(web::resource("/cart").route(web::post().to(shop::add_to_cart)))
        .service(web::resource("/cart/{id}").route(web::get().to(shop::cart)))
        .service(web::resource("/upload").route(web::post().to(upload::upload)))
        .service(web::resource("/ws").to(websocket::echo))
        .service(web::resource("/sse").to(streams::sse))
        .service(web::resource("/ndjson").to(streams::ndjson))
        .service(web::resource("/v1/chat/completions").route(web::post().to(streams::chat)))
        .default_service(web::to(basics::missing));
}

async fn count(gate: Data<Gate>) -> impl Responder {
    web::Json(gate.counter.counts())
}

async fn reset(gate: Data<Gate>) -> impl Responder {
    gate.counter.reset();
    HttpResponse::NoContent()
}
