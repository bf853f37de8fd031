//! Every item and method of `akrida::prelude` with its released signature. This file fails to compile when one of them
//! goes away or changes; it is only added to.
//!
//! Generic methods are called from generic functions with the released bounds, so a stricter bound fails, too.

#![allow(dead_code, reason = "that it compiles is the test")]

use std::borrow::Cow;
use std::error::Error;
use std::ffi::OsString;
use std::fmt::{Debug, Display};
use std::process::ExitCode;
use std::str::Utf8Error;

use akrida::prelude::{
    App, Content, DataRow, Duration, Http, HttpRequest, Response, Sample, TaskError, TaskResult, User, UserContext,
    UserDescription, wait,
};
use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Has only what the trait requires.
struct MinimalUser;

impl User for MinimalUser {
    fn describe() -> UserDescription<Self> {
        UserDescription::new("Minimal")
    }

    async fn start(_: &mut UserContext) -> TaskResult<Self> {
        Ok(Self)
    }
}

impl Content for MinimalUser {}

/// Has all that the trait allows, and is not `Send`.
struct FullUser(std::rc::Rc<()>);

impl User for FullUser {
    fn describe() -> UserDescription<Self> {
        UserDescription::new("Full")
    }

    async fn start(_: &mut UserContext) -> TaskResult<Self> {
        Ok(Self(std::rc::Rc::default()))
    }

    async fn stop(&mut self, _: &mut UserContext) {}
}

impl Content for FullUser {
    fn content_bytes(&self) -> u64 {
        1
    }
}

fn use_app<U: User>(
    host: impl Into<String>,
    yaml: impl Into<String>,
    arguments: impl IntoIterator<Item = OsString>,
) -> ExitCode {
    let _: [fn() -> App; 2] = [App::new, App::default];
    let _: fn(App) -> App = App::user::<U>;
    let _: fn(App) -> ExitCode = App::main;
    App::run(App::settings(App::host(App::new(), host), yaml), arguments)
}

fn use_description<U, F, S, T>(text: impl Fn() -> S, weight: impl Into<f64>, tags: impl Fn() -> T, code: impl Fn() -> F)
where
    U: User,
    F: AsyncFn(&mut U, &mut UserContext) -> TaskResult + Send + Sync + 'static,
    S: Into<String>,
    T: IntoIterator<Item = S>,
{
    let _: fn(UserDescription<U>, u64) -> UserDescription<U> = UserDescription::fixed_count;
    let _: fn(UserDescription<U>) -> UserDescription<U> = UserDescription::sequential;
    let _: UserDescription<U> = UserDescription::new(text())
        .weight(weight)
        .host(text())
        .tags(tags())
        .task(text(), 1_u32, code())
        .tagged_task(text(), 1_u32, tags(), code());
}

fn use_waits<U: User>(pause: std::time::Duration, rate: f64) -> [UserDescription<U>; 5] {
    let pause: Duration = pause;
    let waits = [
        wait::constant(pause),
        wait::between(pause, pause),
        wait::pacing(pause),
        wait::throughput(rate),
        wait::poisson(rate),
    ];
    waits.map(|wait_time| U::describe().wait_time(wait_time))
}

async fn use_context<T: Content, E: Into<Box<dyn Error>>, R>(
    context: &mut UserContext,
    request: impl Future<Output = Result<T, E>>,
    steps: impl AsyncFnOnce(&mut UserContext) -> TaskResult<R>,
    line: impl Display,
    text: &str,
) {
    let _: fn(&mut UserContext) -> Http<'_> = UserContext::http;
    let _: fn(&mut UserContext, &Sample<'_>) = UserContext::record;
    let _: fn(&mut UserContext) -> &mut fastrand::Rng = UserContext::random;
    let _: fn(&UserContext) -> u64 = UserContext::index;
    let _: fn(&UserContext) -> &str = UserContext::class;
    let _: fn(&UserContext) -> Option<&str> = UserContext::host;
    let _: fn(&UserContext) -> bool = UserContext::is_stopping;
    UserContext::log(&*context, line);
    let _: TaskResult<T> = context.measure(text, text, request).await;
    let _: TaskResult<R> = context.group(text, steps).await;
    let _: TaskResult<DataRow> = context.next_row(text).await;
    let () = context.wait(Duration::ZERO).await;
}

fn use_http<'a, S: Into<Cow<'a, str>>>(http: Http<'a>, method: &'a str, url: S) -> HttpRequest<'a> {
    let _: [fn(Http<'a>, S) -> HttpRequest<'a>; 6] =
        [Http::get, Http::post, Http::put, Http::patch, Http::delete, Http::head];
    http.request(method, url)
}

async fn use_request<'a, 'f, T: Serialize + ?Sized>(
    request: HttpRequest<'a>,
    name: impl Into<Cow<'a, str>>,
    (query, header): (impl Display, impl AsRef<str>),
    (body, json, form): (impl Into<Bytes>, &T, impl IntoIterator<Item = (&'f str, &'f str)>),
    check: impl FnOnce(&Response) -> Result<(), String> + 'a,
    text: &str,
) -> TaskResult<Response> {
    let request: HttpRequest<'a> = request
        .name(name)
        .query(text, query)
        .header(text, header)
        .basic_auth(text, text)
        .bearer_auth(text)
        .body(body)
        .json(json)
        .form(form)
        .timeout(Duration::ZERO)
        .redirects(1_u32)
        .discard_body()
        .expect_status(200_u16)
        .check(check);
    request.send().await
}

fn use_response<'a, T: DeserializeOwned>(response: &'a Response, name: &str) -> Option<&'a str> {
    let _: fn(&Response) -> u16 = Response::status;
    let _: fn(&Response, &str) -> Option<String> = Response::cookie;
    let _: fn(&Response) -> &Bytes = Response::body;
    let _: fn(&Response) -> bool = Response::is_cut;
    let _: fn(&Response) -> Result<&str, Utf8Error> = Response::text;
    let _: fn(&Response) -> Result<T, serde_json::Error> = Response::json::<T>;
    let _: fn(&Response) -> Duration = Response::elapsed;
    response.header(name)
}

fn use_row<T: DeserializeOwned>() {
    let _: fn(&DataRow, &str) -> TaskResult<String> = DataRow::text;
    let _: fn(&DataRow) -> Result<T, serde_json::Error> = DataRow::read::<T>;
    let _: fn(&DataRow) -> DataRow = Clone::clone;
}

fn use_sample<'a>(text: &'a str, reason: impl Into<Cow<'a, str>>) -> Sample<'a> {
    let _: fn(&Sample<'a>) -> Sample<'a> = Clone::clone;
    Sample::new(text, text, Duration::ZERO).content_bytes(1_u64).failed(reason)
}

fn use_error(text: impl Into<String>, cause: impl Error + 'static) -> [Result<(), TaskError>; 3] {
    let results: [TaskResult; 3] =
        [Err(TaskError::new(text)), Err(TaskError::stop_user()), Err(TaskError::from(cause))];
    results
}

fn use_traits<U: User, T: Content>() {
    fn is_debug<T: Debug>() {}
    fn is_display<T: Display>() {}
    fn is_content<T: Content>() {}

    is_debug::<(
        App,
        UserDescription<U>,
        UserContext,
        Http<'_>,
        HttpRequest<'_>,
        Response,
        DataRow,
        Sample<'_>,
        TaskError,
    )>();
    is_display::<TaskError>();
    is_content::<()>();
    is_content::<usize>();
    is_content::<u64>();
    is_content::<Bytes>();
    is_content::<String>();
    is_content::<Vec<u8>>();
    is_content::<&str>();
    is_content::<&[u8]>();
    is_content::<Option<T>>();
}
