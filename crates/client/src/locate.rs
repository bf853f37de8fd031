//! Finds the port of a URL that has none, such as `https://host`: that of a master, or that of a load balancer.
//!
//! Either port may belong to another service, so each is probed without credentials, and the first that answers as Akrida
//! does is used. If none does, a login on the masters' port is taken for that of a proxy in front of a master.

use akrida_api::masters::Endpoint;
use akrida_api::{ApiError, ClusterStatus, LoginMethods, MasterUrl, NOT_LET_IN, limits as api_limits, paths};
use awc::http::header::LOCATION;
use bytes::Bytes;
use tokio::time::timeout;

use crate::fault::Fault;
use crate::{limits, retry};

/// The errors that a request without credentials can get from a master, or from a shipped balancer that reaches none.
const KNOWN_ERRORS: [&str; 5] = [NOT_LET_IN, "no_master", "no_leader", "busy", "https"];

/// What listens on a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Service {
    Akrida,
    RedirectToHttps,
    Other { status: u16 },
}

/// Gives a URL its port, unless it has one, and checks that a stored credential is for the cluster there.
///
/// # Errors
/// Why each port is of no use. The fault is lasting if that of the masters' port is: a master that is down comes back,
/// whatever else runs on its host.
pub(super) async fn locate(http: &awc::Client, master: &MasterUrl) -> Result<(), Fault> {
    if let Some(candidates) = master.candidates() {
        master.settle(find(http, master, candidates, Endpoint::HTTPS).await?);
    }
    match master.find_unconfirmed_cluster() {
        Some(own) if fetch_cluster_id(http, master).await? != own => Err(Fault {
            is_lasting: true,
            ..Fault::passing("it is not the cluster that you signed in to at this address; run 'akrida login' again")
        }),
        _ => {
            master.confirm_cluster();
            Ok(())
        }
    }
}

/// It needs no credentials. It is empty for a master before 0.5.0, and for another service.
pub(super) async fn fetch_cluster_id(http: &awc::Client, master: &MasterUrl) -> Result<String, Fault> {
    let (status, _, body) = fetch(http, &master.url(paths::LOGIN_METHODS)).await?;
    if retry::may_pass(status) {
        return Err(Fault::passing(format!("status {status}")));
    }
    Ok(serde_json::from_slice::<LoginMethods>(&body).ok().and_then(|methods| methods.cluster_id).unwrap_or_default())
}

/// The first of the candidates that is Akrida's; `secure` stands in for the last one if that redirects to HTTPS.
async fn find(
    http: &awc::Client,
    master: &MasterUrl,
    [direct, balancer]: [Endpoint; 2],
    secure: Endpoint,
) -> Result<Endpoint, Fault> {
    let (mut faults, mut behind_proxy) = (Vec::new(), None);
    let mut untried = vec![balancer, direct];
    while let Some(endpoint) = untried.pop() {
        let fault = match probe(http, &master.url_at(endpoint, &paths::of_local_status())).await {
            Ok(Service::Akrida) => return Ok(endpoint),
            Ok(Service::RedirectToHttps) => {
                if endpoint == balancer && !endpoint.is_https && master.trust().is_some() {
                    untried.push(secure);
                }
                Fault::passing("it redirects to HTTPS")
            }
            Ok(Service::Other { status: 401 }) if endpoint == direct => {
                behind_proxy = Some(direct);
                continue;
            }
            Ok(Service::Other { status }) => Fault::passing(format!(
                "the response (status {status}) is not Akrida's; name the port to use it anyway"
            )),
            Err(fault) => fault,
        };
        faults.push(Fault { reason: format!("port {}: {}", endpoint.port, fault.reason), ..fault });
    }
    let reasons: Vec<&str> = faults.iter().map(|fault| fault.reason.as_str()).collect();
    behind_proxy.ok_or_else(|| Fault { reason: reasons.join("; "), ..faults[0].clone() })
}

async fn probe(http: &awc::Client, url: &str) -> Result<Service, Fault> {
    fetch(http, url).await.map(|(status, location, body)| identify(status, location.as_deref(), &body))
}

/// The status, the `Location` and the body.
async fn fetch(http: &awc::Client, url: &str) -> Result<(u16, Option<String>, Bytes), Fault> {
    let exchange = async {
        let mut response = http.get(url).send().await.map_err(|error| Fault::from_error(&error))?;
        let body = response.body().limit(api_limits::WEB_ANSWER_BYTES_MAX).await;
        let body = body.map_err(|error| Fault::passing(error.to_string()))?;
        let location = response.headers().get(LOCATION).and_then(|value| value.to_str().ok());
        Ok((response.status().as_u16(), location.map(str::to_owned), body))
    };
    timeout(limits::CLIENT_ANSWER_WAIT, exchange).await.unwrap_or_else(|_| Err(Fault::passing("no response")))
}

fn identify(status: u16, location: Option<&str>, body: &[u8]) -> Service {
    let is_akrida = match status {
        200 => serde_json::from_slice::<ClusterStatus>(body).is_ok(),
        _ => serde_json::from_slice::<ApiError>(body).is_ok_and(|error| KNOWN_ERRORS.contains(&error.error.as_str())),
    };
    if is_akrida {
        Service::Akrida
    } else if (300..400).contains(&status) && location.is_some_and(|location| location.starts_with("https://")) {
        Service::RedirectToHttps
    } else {
        Service::Other { status }
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::TcpListener;
    use std::sync::mpsc::{Receiver, channel};

    use super::*;
    use crate::http_client;

    const SIGN_IN: &str = r#"{"error":"not_let_in","reason":"authentication required"}"#;
    const FOREIGN: &str = r#"{"error":"unauthorized","reason":"authentication required"}"#;

    #[test]
    fn only_what_masters_and_their_balancers_answer_is_akrida() {
        let status = r#"{"cluster_id":"1","name":"m1","role":"follower","term":2}"#;
        for (code, body) in [(200, status), (401, SIGN_IN), (503, r#"{"error":"no_master","reason":""}"#)] {
            assert_eq!(identify(code, None, body.as_bytes()), Service::Akrida, "{body}");
        }
        for (status, body) in [(200, "{}"), (200, "<html>"), (401, FOREIGN), (401, ""), (404, "not found")] {
            assert_eq!(identify(status, None, body.as_bytes()), Service::Other { status }, "{body}");
        }
        assert_eq!(identify(308, Some("https://lb/api"), b""), Service::RedirectToHttps);
        assert_eq!(identify(302, Some("/login"), b""), Service::Other { status: 302 });
    }

    /// A server that answers one request with 401 and this body, and reports the head of the request.
    fn serve(body: &'static str) -> (Endpoint, Receiver<String>) {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let (heads, received) = channel();
        std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().expect("a client");
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let _ = heads.send(lines.take_while(|line| !line.is_empty()).collect::<String>().to_lowercase());
            write!(stream, "HTTP/1.1 401 Unauthorized\r\ncontent-length: {}\r\n\r\n{body}", body.len())
        });
        (Endpoint { is_https: false, port }, received)
    }

    #[test]
    fn the_first_port_that_is_akridas_is_chosen_and_no_probe_has_credentials() {
        let master: MasterUrl = "http://ann:secret@127.0.0.1".parse().expect("a URL");
        for (bodies, chosen, probes) in [([SIGN_IN, SIGN_IN], 0, 1), ([FOREIGN, SIGN_IN], 1, 2), ([FOREIGN; 2], 0, 2)] {
            let servers = bodies.map(serve);
            let candidates = [servers[0].0, servers[1].0];
            let finding = async { find(&http_client(None, None, None), &master, candidates, candidates[1]).await };
            let found = actix_rt::System::new().block_on(finding);
            assert_eq!(found.ok(), Some(candidates[chosen]));
            let heads: Vec<String> = servers.iter().filter_map(|(_, heads)| heads.try_recv().ok()).collect();
            assert_eq!(heads.len(), probes);
            assert!(heads.iter().all(|head| !head.contains("authorization")), "{heads:?}");
        }
    }
}
