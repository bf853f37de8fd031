//! Whether the load balancers that have joined would find the next leader.

use akrida_wire::readiness::Problem;

use crate::certificates::Expiry;
use crate::{Observation, list_names};

const REMEDY: &str = "run 'sudo akrida cluster balancer nginx --install' there, or with haproxy";

pub(crate) fn find_problems(cluster: &Observation) -> Vec<Problem> {
    let mut problems = Vec::new();
    for (name, node) in cluster.enrollment.nodes() {
        let Some(setup) = &node.balancer else { continue };
        let is_up = |name: &str| cluster.masters.iter().any(|master| *master.name == *name && master.is_reachable);
        let (known, unknown): (Vec<_>, Vec<_>) =
            cluster.enrollment.masters().partition(|(_, address)| setup.masters.contains(address));
        if !unknown.is_empty() {
            let cause =
                format!("the balancer {name} does not know {}", list_names(unknown.iter().map(|(name, _)| name)));
            let is_blocking = known.iter().filter(|(name, _)| is_up(name)).count() < 2;
            problems.push(Problem { is_blocking, ..Problem::blocking("balancer_outdated", cause, REMEDY) });
        }
        let expiry = Expiry { expires_unix_s: setup.certificate_expires_unix_s, renewed_lifetime_s: None };
        let found = expiry.check("certificate", name, cluster.now_unix_s);
        problems.extend(found.map(|problem| Problem::warning("certificate_expires", problem.cause, REMEDY)));
    }
    problems
}
