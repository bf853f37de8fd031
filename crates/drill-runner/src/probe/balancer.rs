//! Sends requests through a load balancer as a browser and a pipeline do, without retries.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use akrida_api::{Identity, Login, MasterUrl, paths};
use akrida_client::{ClusterClient, RetryPolicy, http_client};
use akrida_drill::balancer::{Attempt, BalancerOutcome, LoginState};
use anyhow::{Context, bail, ensure};
use awc::http::StatusCode;
use awc::http::header::{COOKIE, SET_COOKIE};
use futures_util::future::join;
use futures_util::stream::{FuturesUnordered, StreamExt};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tokio::time::{Instant, MissedTickBehavior, interval, timeout};

use super::feed::Listener;

/// The web UI gives a request up after this time.
const ANSWER_WAIT: Duration = Duration::from_secs(8);

/// How often each of the two clients sends a request, whether or not its last one was answered.
const REQUEST_INTERVAL: Duration = Duration::from_millis(100);

/// A load balancer, and a browser's session there.
pub(crate) struct Balancer {
    url: MasterUrl,
    cookie: Option<String>,
    has_accounts: bool,
}

/// Measures through a balancer from its start until [`Self::finish`].
pub(crate) struct BalancerProbe<'a> {
    balancer: &'a Balancer,
    listener: Listener,
    responses: Rc<RefCell<Vec<Response>>>,
    /// Dropping it ends the requests.
    stop: oneshot::Sender<()>,
    sending: JoinHandle<()>,
}

struct Response {
    sent_at: Instant,
    ended_at: Instant,
    status: Result<StatusCode, String>,
    is_of_browser: bool,
}

impl Balancer {
    /// Checks that the balancer leads to this cluster, and signs in if the URL has a password.
    pub(crate) async fn connect(url: MasterUrl, cluster_id: &str) -> anyhow::Result<Self> {
        let status = ClusterClient::new(vec![url.clone()], RetryPolicy::default()).status().await?;
        ensure!(status.cluster_id == cluster_id, "{url} leads to cluster {}, not to {cluster_id}", status.cluster_id);
        let client = http_client(url.trust(), url.authorization(), Some(ANSWER_WAIT));
        let mut response = client.get(url.url(paths::SESSION)).send().await.map_err(|error| describe(&error))?;
        let has_accounts = response.json::<Identity>().await.context("it does not say who is signed in")?.may_sign_out;
        let cookie = match url.authorization().and_then(|authorization| authorization.to_login()) {
            Some(login) if has_accounts => Some(sign_in(&url, &login).await?),
            _ => None,
        };
        // A token shows that there are accounts, although it cannot sign out.
        let has_accounts = has_accounts || url.authorization().is_some_and(|one| one.to_login().is_none());
        let balancer = Self { url, cookie, has_accounts };
        let page = balancer.browse(awc::http::Method::GET, "/", &balancer.new_browser()).timeout(ANSWER_WAIT);
        let status = page.send().await.map_err(|error| describe(&error))?.status();
        if status.is_client_error() || status.is_server_error() {
            tracing::warn!("{} answers the web UI's page with {status}; the drill measures only the API", balancer.url);
        }
        Ok(balancer)
    }

    /// Ends the session. One that is left expires by itself.
    pub(crate) async fn sign_out(&self) {
        if self.cookie.is_some() {
            let _ = self.browse(awc::http::Method::POST, paths::LOGOUT, &self.new_browser()).send().await;
        }
    }

    pub(crate) fn start_probe(self: &Rc<Self>, has_run: bool) -> BalancerProbe<'_> {
        let (responses, (stop, stopped)) = (Rc::default(), oneshot::channel());
        let sending = actix_rt::spawn(send_requests(Rc::clone(self), Rc::clone(&responses), stopped));
        let listener = Listener::start(vec![self.url.clone()], self.cookie.clone(), has_run);
        BalancerProbe { balancer: self, listener, responses, stop, sending }
    }

    /// Without a session, the browser authenticates as the pipeline does.
    fn new_browser(&self) -> awc::Client {
        http_client(self.url.trust(), self.url.authorization().filter(|_| self.cookie.is_none()), None)
    }

    fn browse(&self, method: awc::http::Method, path: &str, browser: &awc::Client) -> awc::ClientRequest {
        let request = browser.request(method, self.url.url(path));
        self.cookie.iter().fold(request, |request, cookie| request.insert_header((COOKIE, cookie.as_str())))
    }
}

impl BalancerProbe<'_> {
    /// Fails if a request has failed although there is no fault yet.
    pub(crate) fn check_control(&self) -> anyhow::Result<()> {
        let responses = self.responses.borrow();
        match responses.iter().find_map(Response::find_failure) {
            Some(failure) => bail!("a request through {} failed before any fault: {failure}", self.balancer.url),
            None if responses.is_empty() => bail!("{} answers no request before any fault", self.balancer.url),
            None => Ok(()),
        }
    }

    /// Waits for the requests that are under way, and returns what was measured from the fault on.
    pub(crate) async fn finish(self, fault_at: Instant) -> BalancerOutcome {
        let feed_gap = self.listener.longest_gap(fault_at, Instant::now());
        drop(self.stop);
        // The task does not panic, and nothing aborts it.
        let _ = self.sending.await;
        let mut responses = self.responses.take();
        responses.sort_by_key(|response| response.sent_at);
        let of_browser = || responses.iter().filter(|one| one.is_of_browser);
        let login = match self.balancer.cookie {
            Some(_) if of_browser().any(|one| one.status == Ok(StatusCode::UNAUTHORIZED)) => LoginState::Lost,
            Some(_) if of_browser().next_back().is_some_and(|last| last.find_failure().is_none()) => {
                LoginState::Survived
            }
            None if !self.balancer.has_accounts => LoginState::NotNeeded,
            _ => LoginState::Unknown,
        };
        let attempts = responses.iter().filter(|response| response.ended_at >= fault_at).map(|response| Attempt {
            span: response.sent_at.saturating_duration_since(fault_at)..response.ended_at - fault_at,
            failure: response.find_failure(),
        });
        BalancerOutcome { attempts: attempts.collect(), feed_gap, login }
    }
}

impl Response {
    fn find_failure(&self) -> Option<String> {
        match &self.status {
            Ok(status) => (!status.is_success()).then(|| format!("status {}", status.as_u16())),
            Err(reason) => Some(reason.clone()),
        }
    }
}

/// The browser's request is answered by the master that gets it, and the pipeline's by the leader.
async fn send_requests(
    balancer: Rc<Balancer>,
    responses: Rc<RefCell<Vec<Response>>>,
    mut stopped: oneshot::Receiver<()>,
) {
    let url = &balancer.url;
    let (browser, pipeline) = (balancer.new_browser(), http_client(url.trust(), url.authorization(), None));
    let send = async |request: awc::ClientRequest, is_of_browser| {
        let sent_at = Instant::now();
        let exchange = async {
            let mut response = request.send().await.map_err(|error| error.to_string())?;
            response.body().await.map(|_| response.status()).map_err(|error| error.to_string())
        };
        let timed_out = |_| Err(format!("no response within {} s", ANSWER_WAIT.as_secs()));
        let status = timeout(ANSWER_WAIT, exchange).await.unwrap_or_else(timed_out);
        responses.borrow_mut().push(Response { sent_at, ended_at: Instant::now(), status, is_of_browser });
    };
    let (mut ticks, mut under_way) = (interval(REQUEST_INTERVAL), FuturesUnordered::new());
    ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        tokio::select! {
            _ = ticks.tick() => under_way.push(join(
                send(balancer.browse(awc::http::Method::GET, paths::SESSION, &browser), true),
                send(pipeline.get(url.url(paths::QUEUE)), false),
            )),
            Some(_) = under_way.next() => {}
            _ = &mut stopped => break,
        }
    }
    under_way.count().await;
}

async fn sign_in(url: &MasterUrl, login: &Login) -> anyhow::Result<String> {
    let request = http_client(url.trust(), None, Some(ANSWER_WAIT)).post(url.url(paths::LOGIN));
    let response = request.send_json(login).await.map_err(|error| describe(&error))?;
    ensure!(response.status().is_success(), "the login failed with status {}", response.status().as_u16());
    // A balancer may add a cookie of its own, to keep a browser on one master.
    let cookies = response.headers().get_all(SET_COOKIE).filter_map(|cookie| cookie.to_str().ok()?.split(';').next());
    Some(Vec::from_iter(cookies).join("; ")).filter(|cookies| !cookies.is_empty()).context("the login set no cookie")
}

/// The client's errors cannot be sent between threads, which `anyhow` needs.
fn describe(error: &awc::error::SendRequestError) -> anyhow::Error {
    anyhow::Error::msg(error.to_string())
}
