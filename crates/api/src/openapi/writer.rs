//! Writes operations into the OpenAPI document, with the schemas of what they take and return.

use std::collections::BTreeMap;

use utoipa::openapi::path::{
    HttpMethod, Operation, OperationBuilder, Parameter, ParameterBuilder, ParameterIn, Paths, PathsBuilder,
};
use utoipa::openapi::request_body::RequestBodyBuilder;
use utoipa::openapi::schema::{ArrayBuilder, Object, Schema};
use utoipa::openapi::{Content, PathItem, Ref, RefOr, Required, Response, ResponseBuilder};
use utoipa::{PartialSchema, ToSchema};

use super::of_core;
use crate::{ApiError, IDEMPOTENCY_KEY, JSON};

/// Error statuses that any request may receive.
const ALWAYS: [u16; 3] = [401, 403, 503];

/// Further error statuses of requests that change state.
const OF_CHANGES: [u16; 5] = [400, 409, 413, 415, 422];

/// Operations so far.
#[derive(Default)]
pub(super) struct Writer {
    paths: Vec<(&'static str, HttpMethod, Operation)>,
    schemas: BTreeMap<String, RefOr<Schema>>,
}

/// An operation that is being written; it is put down when it is given its answer.
pub(super) struct Entry<'w> {
    writer: &'w mut Writer,
    path: &'static str,
    method: HttpMethod,
    operation: OperationBuilder,
    failures: Vec<u16>,
}

impl Writer {
    /// A read-only operation.
    pub(super) fn get(&mut self, name: &str, path: &'static str, summary: &str) -> Entry<'_> {
        self.entry(name, path, HttpMethod::Get, summary)
    }

    /// What changes something.
    pub(super) fn post(&mut self, name: &str, path: &'static str, summary: &str) -> Entry<'_> {
        self.change(name, path, HttpMethod::Post, summary)
    }

    /// What puts something in its place.
    pub(super) fn put(&mut self, name: &str, path: &'static str, summary: &str) -> Entry<'_> {
        self.change(name, path, HttpMethod::Put, summary)
    }

    fn change(&mut self, name: &str, path: &'static str, method: HttpMethod, summary: &str) -> Entry<'_> {
        let mut entry = self.entry(name, path, method, summary);
        entry.failures.extend(OF_CHANGES);
        let key = ParameterBuilder::new()
            .name(IDEMPOTENCY_KEY)
            .parameter_in(ParameterIn::Header)
            .description(Some("Idempotency key: a retry with the same key takes effect once."))
            .schema(Some(of_core::idempotency_key()));
        entry.with(key.build())
    }

    /// The name is that of a function in generated clients.
    fn entry(&mut self, name: &str, path: &'static str, method: HttpMethod, summary: &str) -> Entry<'_> {
        let topic = path.split('/').nth(3).unwrap_or_default();
        let operation = OperationBuilder::new().operation_id(Some(name)).summary(Some(summary)).tag(topic);
        let entry = Entry { writer: self, path, method, operation, failures: ALWAYS.to_vec() };
        // What stands in braces.
        let names = path.split('{').skip(1).filter_map(|rest| rest.split('}').next());
        names.fold(entry, |mut entry, name| {
            entry.failures.push(404);
            let parameter = ParameterBuilder::new()
                .name(name)
                .parameter_in(ParameterIn::Path)
                .required(Required::True)
                .schema(Some(of_core::in_path(name)));
            entry.with(parameter.build())
        })
    }

    fn schema<T: ToSchema>(&mut self) -> RefOr<Schema> {
        let mut needed = vec![(T::name().into_owned(), merge_all_of(T::schema()))];
        T::schemas(&mut needed);
        self.schemas.extend(needed);
        Ref::from_schema_name(T::name()).into()
    }

    /// Everything that was put down.
    pub(super) fn finish(mut self) -> (Paths, BTreeMap<String, RefOr<Schema>>) {
        self.schema::<ApiError>();
        let mut items: BTreeMap<&str, PathItem> = BTreeMap::new();
        for (path, method, operation) in self.paths {
            let item = PathItem::new(method, operation);
            match items.get_mut(path) {
                Some(known) => known.merge_operations(item),
                None => drop(items.insert(path, item)),
            }
        }
        let paths = items.into_iter().fold(PathsBuilder::new(), |paths, (path, item)| paths.path(path, item));
        (paths.build(), self.schemas)
    }
}

impl Entry<'_> {
    fn with(mut self, parameter: Parameter) -> Self {
        self.operation = self.operation.parameter(parameter);
        self
    }

    /// It may be asked with this in the query.
    pub(super) fn asked<T: PartialSchema>(self, name: &str, about: &str) -> Self {
        let parameter = ParameterBuilder::new().name(name).parameter_in(ParameterIn::Query);
        self.with(parameter.description(Some(about)).schema(Some(T::schema())).build())
    }

    /// It takes this as JSON.
    pub(super) fn takes<T: ToSchema>(self) -> Self {
        let schema = self.writer.schema::<T>();
        self.takes_as(JSON, schema)
    }

    /// It takes something of this media type.
    pub(super) fn takes_as(mut self, media_type: &str, schema: impl Into<RefOr<Schema>>) -> Self {
        let content = Content::new(Some(schema.into()));
        let body = RequestBodyBuilder::new().required(Some(Required::True)).content(media_type, content).build();
        self.operation = self.operation.request_body(Some(body));
        self
    }

    /// It may also fail with these.
    pub(super) fn fails(mut self, statuses: &[u16]) -> Self {
        self.failures.extend(statuses);
        self
    }

    /// It answers with this.
    pub(super) fn gives<T: ToSchema>(self, status: u16) {
        let schema = self.writer.schema::<T>();
        self.gives_as(status, JSON, schema);
    }

    /// It answers with a list of these.
    pub(super) fn lists<T: ToSchema>(self) {
        let schema = self.writer.schema::<T>();
        self.gives_as(200, JSON, ArrayBuilder::new().items(schema).build());
    }

    /// It answers with something of this media type.
    pub(super) fn gives_as(self, status: u16, media_type: &str, schema: impl Into<RefOr<Schema>>) {
        let content = Content::new(Some(schema.into()));
        self.answers(status, ResponseBuilder::new().description("Done.").content(media_type, content).build());
    }

    /// It answers with a text of one of these media types.
    pub(super) fn gives_texts(self, status: u16, media_types: &[&str]) {
        let good = media_types.iter().fold(ResponseBuilder::new().description("Done."), |good, media_type| {
            good.content(*media_type, Content::new(Some(String::schema())))
        });
        self.answers(status, good.build());
    }

    /// It answers without a body.
    pub(super) fn gives_nothing(self, status: u16) {
        self.answers(status, Response::new("Done."));
    }

    fn answers(mut self, status: u16, good: Response) {
        let failure = Content::new(Some(Ref::from_schema_name(ApiError::name())));
        let failure = ResponseBuilder::new().description("The request failed.").content(JSON, failure).build();
        self.operation = self.operation.response(status.to_string(), good);
        for status in self.failures {
            self.operation = self.operation.response(status.to_string(), failure.clone());
        }
        self.writer.paths.push((self.path, self.method, self.operation.build()));
    }
}

/// Makes one object of the `allOf` that utoipa derives for a struct with a flattened, inlined field, so that clients
/// generated from the document do not depend on how our structs are nested.
fn merge_all_of(schema: RefOr<Schema>) -> RefOr<Schema> {
    let RefOr::T(Schema::AllOf(all_of)) = &schema else { return schema };
    let mut merged = Object::new();
    merged.description.clone_from(&all_of.description);
    for item in &all_of.items {
        let RefOr::T(Schema::Object(object)) = merge_all_of(item.clone()) else { return schema };
        merged.properties.extend(object.properties);
        merged.required.extend(object.required);
    }
    Schema::Object(merged).into()
}
