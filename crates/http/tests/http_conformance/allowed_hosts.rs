//! A redirect does not lead to a host that is not on the list.

use std::rc::Rc;

use akrida_http::client::Client;
use akrida_http::network::Network;
use akrida_http::{HttpOptions, Method};
use akrida_model::http::connection::ConnectionRules;
use akrida_model::ids::UserIndex;

use super::play::{BOTH, OK, client_with, line_of, request};
use super::server::{Server, answer, hold};

#[actix_rt::test]
async fn a_redirect_to_another_host_is_not_followed() {
    for transport in BOTH {
        let other = Server::start(vec![hold(answer(&[OK]))]).await;
        let redirect =
            format!("HTTP/1.1 302 Found\r\nLocation: http://{}/\r\nContent-Length: 0\r\n\r\n", other.address);
        let server = Server::start(vec![hold(answer(&[&redirect]))]).await;
        let allowed = [server.address.to_string().parse().unwrap()];
        let options = HttpOptions { allowed: Some(allowed.into()), ..HttpOptions::default() };
        let mut client = client_with(transport, &options);
        let line = line_of(&client.send(&request(server.address, Method::GET)).await);
        assert_eq!(line, format!("host not allowed: {} x1", other.address), "{transport:?}");
        assert!(other.requests.borrow().is_empty(), "there was a connection");
    }
}

#[actix_rt::test]
async fn rules_cannot_choose_a_unix_socket_where_hosts_are_restricted() {
    let options = HttpOptions { allowed: Some(["127.0.0.1".parse().unwrap()].into()), ..HttpOptions::default() };
    let rules = ConnectionRules { unix_socket: Some("/nonexistent/a.sock".into()), ..ConnectionRules::default() };
    let mut client = Client::with_rules(Rc::new(Network::new(&options)), UserIndex(0), Rc::new(rules));
    let server = Server::start(Vec::new()).await;
    let line = line_of(&client.send(&request(server.address, Method::GET)).await);
    assert_eq!(line, "host not allowed: /nonexistent/a.sock x0");
}
