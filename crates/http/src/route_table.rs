//! The routes and servers that the connections of one thread know.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::num::NonZeroU16;
use std::rc::Rc;

use akrida_model::limits::SERVER_ADDRESSES_MAX;
use akrida_model::stats::servers::ServerId;

use crate::limits::ROUTED_NAMES_MAX;
use crate::routes::{Routes, Server};

#[derive(Debug, Default)]
pub(crate) struct RouteTable {
    /// The addresses of names that have or may get several, by their ids.
    pub(crate) servers: RefCell<Vec<Rc<Server>>>,
    routes: RefCell<BTreeMap<RoutesKey, KnownRoutes>>,
}

/// A host, a port, and the class whose use of the routes is balanced, if it is.
type RoutesKey = (Box<str>, u16, Option<usize>);

/// Addresses, and the routes to them.
type KnownRoutes = (Vec<IpAddr>, Rc<Routes>);

impl RouteTable {
    /// The routes to a name that has these addresses now.
    pub(crate) fn find_routes(
        &self,
        key: RoutesKey,
        addresses: Vec<IpAddr>,
        sources: &[IpAddr],
        is_counted: bool,
    ) -> Rc<Routes> {
        let mut known = self.routes.borrow_mut();
        match known.get(&key) {
            Some((earlier, routes)) if *earlier == addresses => return Rc::clone(routes),
            Some((_, routes)) => routes.is_outdated.set(true),
            None if known.len() >= ROUTED_NAMES_MAX => {
                known.pop_first().into_iter().for_each(|(_, (_, routes))| routes.is_outdated.set(true));
            }
            None => {}
        }
        let find = |address: &IpAddr| self.find_server(SocketAddr::new(*address, key.1), is_counted);
        let servers = addresses.iter().map(find).collect();
        let routes =
            Rc::new(if key.2.is_some() { Routes::balanced(servers, sources) } else { Routes::by_user(servers) });
        known.insert(key, (addresses, Rc::clone(&routes)));
        routes
    }

    fn find_server(&self, address: SocketAddr, is_counted: bool) -> Rc<Server> {
        let mut servers = self.servers.borrow_mut();
        if let Some(known) = servers.iter().find(|server| server.address == address) {
            return Rc::clone(known);
        }
        let has_id = is_counted && servers.len() < SERVER_ADDRESSES_MAX;
        let id = NonZeroU16::new(servers.len() as u16 + 1).filter(|_| has_id).map(ServerId);
        let server = Rc::new(Server::new(address, id));
        servers.extend(id.map(|_| Rc::clone(&server)));
        server
    }
}
