//! A compiled `submit` step, and the request that it makes of a page.

use std::rc::Rc;
use std::time::Duration;

use akrida_http::header_name::{AUTHORIZATION, CONTENT_TYPE, COOKIE, HOST, ORIGIN, REFERER};
use akrida_http::request::{Outgoing, mark_as_derived};
use akrida_http::request_body::RequestBody;
use akrida_http::target::Target;
use akrida_http::{HeaderName, HeaderValue, Method};
use akrida_scenario::header_rules::{inherit, select_auth};
use akrida_scenario::model::{Auth, Request};
use akrida_scenario::render::Renderer;
use akrida_scenario::submit::{FormBody, FormRequest, Submit};
use akrida_text::secret_names::is_secret_header;
use url::{Position, Url};

use super::compiler::Compiler;
use super::page::Page;
use super::request_body::{MULTIPART_TYPE, MultipartWriter, with_boundary};
use super::request_headers::{HeaderTemplate, completed, header_value};
use super::request_program::{OutgoingSource, RequestProgram, encoded_pairs, find_body_use, with_query};

/// A compiled `submit` step.
#[derive(Debug)]
pub(crate) struct SubmitProgram {
    pub(super) step: Submit,
    /// The host of the class.
    base: Option<Rc<Target>>,
    /// For an action on an origin that the scenario has named.
    pub(super) trusted: Sender,
    /// For any other, without credentials. `None` if the step has credentials of its own, and so must not send there.
    foreign: Option<Sender>,
    timeout: Duration,
    redirects_max: u32,
    /// Whether another `submit` may follow.
    pub(super) keeps_page: bool,
}

#[derive(Debug)]
pub(super) struct Sender {
    pub(super) request: RequestProgram,
    headers: Result<HeaderTemplate, String>,
    /// Whether it leaves out credentials that the class has.
    pub(super) withholds: bool,
}

/// A form that is ready but for its headers, which are rendered again for a retry.
pub(super) struct FilledForm<'r> {
    pub(super) program: &'r SubmitProgram,
    pub(super) sender: &'r Sender,
    target: Rc<Target>,
    /// Its name in the statistics, unless the step has one.
    pub(super) path: String,
    body: Option<(&'static str, RequestBody)>,
    /// `Origin` and `Referer`.
    derived: Vec<(HeaderName, HeaderValue)>,
}

impl SubmitProgram {
    pub(crate) fn compile(compiler: &mut Compiler<'_>, step: &Submit) -> Self {
        let (defaults, request) = (compiler.defaults, &step.request);
        let is_private = |name: &str| {
            is_secret_header(name)
                || [AUTHORIZATION, COOKIE, HOST].iter().any(|own| name.eq_ignore_ascii_case(own.as_str()))
        };
        let class_has_credentials = select_auth(defaults, request).is_some_and(|auth| !matches!(auth, Auth::Absent))
            || inherit(defaults, request).any(|(name, _)| is_private(name));
        let mut sender = |request: &Request, is_foreign: bool| {
            // A form has its own type of content, whatever the class's other requests have.
            let is_left_out =
                |name: &str| (name.eq_ignore_ascii_case(CONTENT_TYPE.as_str())) || (is_foreign && is_private(name));
            let headers = HeaderTemplate::compile(defaults, request, is_left_out);
            Sender {
                request: RequestProgram::with_outgoing(compiler, request, OutgoingSource::Form),
                headers,
                withholds: is_foreign && class_has_credentials,
            }
        };
        let has_credentials = request.auth.as_ref().is_some_and(|auth| !matches!(auth, Auth::Absent))
            || request.headers.iter().any(|(name, _)| is_private(name));
        Self {
            trusted: sender(request, false),
            foreign: (!has_credentials).then(|| sender(&Request { auth: Some(Auth::Absent), ..request.clone() }, true)),
            step: step.clone(),
            base: compiler.base.iter().flatten().next().cloned(),
            timeout: request.timeout.unwrap_or(defaults.timeout),
            redirects_max: request.redirects_max.unwrap_or(defaults.redirects_max),
            keeps_page: compiler.keeps_pages,
        }
    }

    pub(super) fn fill(&self, page: &Page, renderer: &Renderer<'_>) -> Result<FilledForm<'_>, String> {
        let FormRequest { url, origin, referer, body } = self.step.fill(&page.as_received(), renderer)?;
        // A page that was requested under another `Host` names its own server by that.
        let server = if url.origin() == page.url.origin() { &page.source } else { &url };
        let address = [&server[..Position::BeforePath], &url[Position::BeforePath..Position::AfterQuery]].concat();
        let address = with_query(&address, &encoded_pairs(renderer, &self.step.request.query)?).into_owned();
        let mut target = Target::parse(&address).map_err(|_| "the form's action is an invalid URL")?;
        let trusting = [Some(&page.requested), self.base.as_ref()].into_iter().flatten();
        let sender = match trusting.into_iter().find(|named| named.may_share_secrets(&target)) {
            Some(named) => {
                target.inherit_credentials(named);
                &self.trusted
            }
            None => self.foreign.as_ref().ok_or_else(|| {
                let origin = url.origin().ascii_serialization();
                format!("the form's action is on {origin}, and the step's credentials are not sent to another origin")
            })?,
        };
        let derived = [(ORIGIN, origin), (REFERER, referer)]
            .into_iter()
            .filter_map(|(name, value)| Some(header_value(&name, &value?).map(|value| (name, mark_as_derived(value)))));
        Ok(FilledForm {
            program: self,
            sender,
            path: self.name_of(&url, &target),
            target: Rc::new(target),
            body: body.map(|body| write_body(body, renderer)).transpose()?,
            derived: derived.collect::<Result<_, _>>()?,
        })
    }

    /// An action as a request step would have it: a path below the class's host, or else a URL.
    fn name_of(&self, url: &Url, target: &Target) -> String {
        // Java's servers put the session there.
        let path = url.path().split(';').next().unwrap_or_default();
        let base = self.base.as_ref().filter(|base| base.may_share_secrets(target));
        let below = base.map(|base| {
            let below = path.strip_prefix(base.uri().path().trim_end_matches('/'));
            below.filter(|below| below.starts_with('/')).unwrap_or(path)
        });
        below.map_or_else(|| url.origin().ascii_serialization() + path, str::to_owned)
    }
}

fn write_body(body: FormBody<'_>, renderer: &Renderer<'_>) -> Result<(&'static str, RequestBody), String> {
    let parts = match body {
        FormBody::Encoded { content_type, bytes } => return Ok((content_type, bytes.into())),
        FormBody::Multipart(parts) => parts,
    };
    let mut writer = MultipartWriter::default();
    for part in parts {
        writer.begin_part(&part.name, part.file.map(|_| &*part.text), part.file.map(|(content_type, _)| content_type));
        match part.file {
            None => writer.end_with_text(&part.name, &part.text)?,
            Some((_, None)) => writer.end_with_text(&part.name, b"")?,
            Some((_, Some(content))) => writer.end_with(&part.name, content, renderer)?,
        }
    }
    Ok((MULTIPART_TYPE, writer.finish()))
}

impl FilledForm<'_> {
    pub(super) fn method(&self) -> Method {
        if self.body.is_some() { Method::POST } else { Method::GET }
    }

    pub(super) fn render(&self, renderer: &Renderer<'_>) -> Result<Outgoing, String> {
        let (program, template) = (self.program, self.sender.headers.as_ref()?);
        let (content_type, body) = self.body.clone().unzip();
        let mut headers = template.render_own(renderer)?;
        for (name, value) in headers.iter_mut().filter(|(name, _)| *name == CONTENT_TYPE) {
            if content_type == Some(MULTIPART_TYPE) {
                *value = header_value(name, &with_boundary(&String::from_utf8_lossy(value.as_bytes())))?;
            }
        }
        for (name, value) in &self.derived {
            if !template.omitted.contains(name) && headers.iter().all(|(own, _)| own != name) {
                headers.push((name.clone(), value.clone()));
            }
        }
        Ok(Outgoing {
            method: self.method(),
            target: Rc::clone(&self.target),
            headers: completed(headers, &self.target, content_type, &template.omitted),
            body,
            timeout: program.timeout,
            redirects_max: program.redirects_max,
            body_use: find_body_use(&program.step.request, program.keeps_page),
            authenticator: None,
        })
    }
}
