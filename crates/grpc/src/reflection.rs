//! Server reflection: asks a server for the descriptors of a service.

use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;

use akrida_http::error::HttpError;
use akrida_http::http2::duplex::DuplexClient;
use prost::Message;
use prost_reflect::MethodDescriptor;
use prost_reflect::prost_types::FileDescriptorProto;
use protox::file::{FileResolver as _, GoogleFileResolver};
use tokio::sync::OnceCell;

use crate::call::{Call, CallError, Interest, Progress, ReplyRules};
use crate::descriptors;
use crate::framing::frame;
use crate::head::RequestHead;
use crate::limits::{PROTO_BYTES_MAX, PROTO_FILES_MAX};
use crate::protos::{MethodName, Protos, unknown};
use crate::status::Code;

/// The paths of the two versions of the protocol, whose messages are the same.
pub const PATHS: [&str; 2] = [
    "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
];

/// A question to the server; exactly one field is set.
#[derive(Clone, PartialEq, Message)]
pub struct Request {
    /// Asks for the file of this name.
    #[prost(string, optional, tag = "3")]
    pub file_by_filename: Option<String>,
    /// Asks for the file that defines this name.
    #[prost(string, optional, tag = "4")]
    pub file_containing_symbol: Option<String>,
    /// Asks for the names of all services.
    #[prost(string, optional, tag = "7")]
    pub list_services: Option<String>,
}

/// Its answer; exactly one field is set.
#[derive(Clone, PartialEq, Message)]
pub struct Response {
    /// The file, often with those that it imports.
    #[prost(message, optional, tag = "4")]
    pub files: Option<Files>,
    #[prost(message, optional, tag = "6")]
    pub services: Option<Services>,
    /// Why there is neither.
    #[prost(message, optional, tag = "7")]
    pub error: Option<Error>,
}

/// Files of an answer.
#[derive(Clone, PartialEq, Message)]
pub struct Files {
    /// Each an encoded `FileDescriptorProto`.
    #[prost(bytes = "vec", repeated, tag = "1")]
    pub descriptors: Vec<Vec<u8>>,
}

/// Services of an answer.
#[derive(Clone, PartialEq, Message)]
pub struct Services {
    /// Each of them.
    #[prost(message, repeated, tag = "1")]
    pub services: Vec<Service>,
}

#[derive(Clone, PartialEq, Message)]
pub struct Service {
    /// With its package.
    #[prost(string, tag = "1")]
    pub name: String,
}

/// A question that has no answer.
#[derive(Clone, PartialEq, Message)]
pub struct Error {
    /// The number of a status code.
    #[prost(int32, tag = "1")]
    pub code: i32,
    /// An explanation.
    #[prost(string, tag = "2")]
    pub message: String,
}

/// The services that the users of one arbiter have asked for, by their full names. Servers are taken to agree on what a
/// name means.
#[derive(Debug, Default)]
pub struct Catalog(RefCell<HashMap<String, Rc<OnceCell<Protos>>>>);

impl Catalog {
    /// The descriptor of a method. One user asks the server of `head` with its metadata, while the others wait; after a
    /// failure the next one tries.
    ///
    /// # Errors
    /// When the server cannot be asked within the timeout, or has no such method.
    pub async fn method(
        &self,
        client: impl FnOnce() -> Rc<DuplexClient>,
        head: &RequestHead,
        name: &MethodName,
    ) -> Result<MethodDescriptor, CallError> {
        let known = self.0.borrow().get(name.service()).cloned();
        let cell =
            known.unwrap_or_else(|| Rc::clone(self.0.borrow_mut().entry(name.service().to_owned()).or_default()));
        if let Some(protos) = cell.get() {
            return protos.method(name).map_err(CallError::Other);
        }
        let ask = async || Session { client: client(), head, version: 0 }.fetch(name.service()).await;
        let fetched = tokio::time::timeout(head.timeout, Box::pin(cell.get_or_try_init(ask))).await;
        match fetched.unwrap_or(Err(HttpError::TimedOut(head.timeout).into())) {
            Ok(protos) => protos.method(name).map_err(CallError::Other),
            Err(error @ CallError::Unauthenticated(_)) => Err(error),
            Err(error) if error.generator_fault().is_some() => Err(error),
            Err(error) => Err(CallError::Other(format!("server reflection: {error}"))),
        }
    }
}

struct Session<'a> {
    client: Rc<DuplexClient>,
    head: &'a RequestHead,
    /// An index into [`PATHS`].
    version: usize,
}

impl Session<'_> {
    async fn fetch(mut self, service: &str) -> Result<Protos, CallError> {
        let response =
            self.ask(&Request { file_containing_symbol: Some(service.to_owned()), ..Request::default() }).await?;
        let Some(mut answer) = response.files else { return Err(self.unknown_service(service, response.error).await) };
        let (mut files, mut bytes) = (BTreeMap::new(), 0);
        loop {
            for encoded in &answer.descriptors {
                let file = descriptors::decode_file(encoded).map_err(|error| CallError::Other(error.to_string()))?;
                let name = file.name().to_owned();
                bytes += if files.insert(name, file).is_none() { encoded.len() } else { 0 };
            }
            if files.len() > PROTO_FILES_MAX || bytes > PROTO_BYTES_MAX {
                let limit = format!("{PROTO_FILES_MAX} files or {} MiB", PROTO_BYTES_MAX >> 20);
                return Err(CallError::Other(format!("the descriptors exceed the limit of {limit}")));
            }
            let mut imports = files.values().flat_map(|file| &file.dependency);
            let Some(missing) = imports.find(|import| !files.contains_key(*import)).cloned() else { break };
            answer = self.import(&missing).await?;
        }
        descriptors::link(files.into_values()).map_err(CallError::Other)
    }

    /// Files among which is the one of this name.
    async fn import(&mut self, name: &str) -> Result<Files, CallError> {
        if let Ok(built_in) = GoogleFileResolver::new().open_file(name) {
            return Ok(Files { descriptors: vec![built_in.file_descriptor_proto().encode_to_vec()] });
        }
        let response = self.ask(&Request { file_by_filename: Some(name.to_owned()), ..Request::default() }).await?;
        let is_it = |encoded: &Vec<u8>| FileDescriptorProto::decode(&encoded[..]).is_ok_and(|file| file.name() == name);
        let files = response.files.filter(|files| files.descriptors.iter().any(is_it));
        files.ok_or_else(|| CallError::Other(format!("the server does not have the import {name:?}; use `proto`")))
    }

    async fn unknown_service(&mut self, service: &str, error: Option<Error>) -> CallError {
        let listed = self.ask(&Request { list_services: Some(String::new()), ..Request::default() }).await;
        let services = listed.ok().and_then(|response| response.services).unwrap_or_default().services;
        let names: Vec<String> = services.into_iter().map(|known| known.name).collect();
        CallError::Other(if names.is_empty() || names.iter().any(|known| known == service) {
            format!("no descriptor of `{service}`: {}", error.unwrap_or_default().message)
        } else {
            unknown("service", service, &names)
        })
    }

    async fn ask(&mut self, request: &Request) -> Result<Response, CallError> {
        while let Some(path) = PATHS.get(self.version) {
            let rules = ReplyRules { are_read: true, is_single: true };
            let mut call = Call::begin(Rc::clone(&self.client), Rc::new(self.head.with_path(path)), None, rules);
            call.send(frame(request), true);
            let mut reply = bytes::Bytes::new();
            while let Progress::Reply(message) = call.advance(Interest::READ).await {
                reply = message;
            }
            let status = call.finish().result?;
            match status.failure(&[]) {
                None => return Response::decode(reply).map_err(|error| CallError::Other(error.to_string())),
                Some(_) if status.code == Code::Unimplemented => self.version += 1,
                Some(failure) if status.code == Code::Unauthenticated => {
                    return Err(CallError::Unauthenticated(failure));
                }
                Some(failure) => return Err(CallError::Other(failure)),
            }
        }
        Err(CallError::Other("the server does not offer it; name the .proto file with `proto`".to_owned()))
    }
}
