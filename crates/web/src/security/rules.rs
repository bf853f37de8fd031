//! The rules of access: which role each request needs.

use actix_web::http::Method;
use akrida_api::paths;
use akrida_state::access::Role;

/// What a request needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Need {
    /// Nothing: any client that asks is answered.
    Nothing,
    /// A user who may do this.
    Somebody(Role),
}

/// Paths that change something also with GET, for scripts that know them so.
const CHANGED_BY_GET: [&str; 2] = ["/stop", "/stats/reset"];

/// Paths that need no authentication: health checks for load balancers, and what a browser needs to show the login
/// form.
const OPEN: [&str; 10] = [
    "/health",
    "/health/live",
    "/ready",
    "/health/ready",
    "/leader",
    "/health/leader",
    "/icon.svg",
    "/login",
    "/favicon.ico",
    paths::LOGIN_METHODS,
];

/// The changes that bring their own proof: people sign in, and machines join or renew their certificates.
const LOGINS: [&str; 6] =
    [paths::LOGIN, paths::DEVICE_LOGIN, paths::SSO_BEGIN, paths::SSO_FINISH, paths::CLUSTER_JOIN, paths::CLUSTER_RENEW];

/// The changes with which any user manages their own credentials.
const FOR_VIEWERS: [&str; 5] =
    [paths::LOGOUT, paths::TOKENS, paths::TOKENS_REVOKE, paths::DEVICE_SHOW, paths::DEVICE_CONFIRM];

/// The path prefix of the web UI's assets.
const FILES: &str = "/assets/";

/// What shows secrets, or who did what, or takes a master the time to write all of its state.
const LOOKED_AT_BY_OPERATORS: [&str; 8] = [
    paths::CLUSTER_CONFIG,
    paths::CLUSTER_TOKENS,
    paths::CLUSTER_SNAPSHOT,
    paths::CLUSTER_DIGEST,
    paths::PEOPLE,
    paths::SESSIONS,
    paths::AUDIT,
    paths::CHUNK,
];

/// The changes that a tester may ask for, beside opening [`paths::RUN_HOST`], which steers a run. Whether the run or the
/// scenario is their own is decided in the state.
const FOR_TESTERS: &[&str] = &[
    paths::RUNS,
    paths::RUN_STOP,
    paths::RUN_EDIT,
    paths::RUN_RESET,
    paths::RUN_DESCRIBE,
    paths::RUN_AGAIN,
    paths::RUN_PIN,
    paths::RUN_UNPIN,
    paths::RUN_DELETE,
    paths::SCHEDULES,
    paths::SCHEDULES_PAUSE,
    paths::SCHEDULES_RESUME,
    paths::SCHEDULES_DELETE,
    paths::QUEUE_RENEW,
    paths::QUEUE_CANCEL,
    paths::SCENARIOS,
    paths::SCENARIOS_START,
    paths::SCENARIOS_DELETE,
    paths::SCENARIO_CHECK,
    paths::SCENARIO_TRY,
    paths::SCENARIO_IMPORT,
    paths::CHUNK,
    paths::CHUNKS_LACKING,
    "/swarm",
    "/stop",
    "/stats/reset",
];

/// Whether a request changes something. The path is decoded, as the router sees it.
pub(crate) fn changes(method: &Method, path: &str) -> bool {
    !method.is_safe() || changes_by_get(method, path)
}

/// Whether a request changes state although its method is a safe one.
pub(crate) fn changes_by_get(method: &Method, path: &str) -> bool {
    method.is_safe() && CHANGED_BY_GET.contains(&path)
}

/// Whether a request is admitted without a login.
pub(crate) fn is_open(method: &Method, path: &str) -> bool {
    need(method, path) == Need::Nothing
}

/// What a request needs. What is not known here needs a login: a new path is closed until it is named.
pub(super) fn need(method: &Method, path: &str) -> Need {
    let looks = !changes(method, path);
    if looks && (OPEN.contains(&path) || path.starts_with(FILES)) || (method == Method::POST && LOGINS.contains(&path))
    {
        return Need::Nothing;
    }
    let is_own = method == Method::POST && FOR_VIEWERS.contains(&path);
    let is_read_by_testers = matches(paths::RUN_HOST, path) || looks && matches(paths::SCENARIO_TRY_STATUS, path);
    if FOR_TESTERS.iter().any(|pattern| matches(pattern, path)) && !looks || is_read_by_testers {
        return Need::Somebody(Role::Tester);
    }
    let is_for_operators = LOOKED_AT_BY_OPERATORS.iter().any(|pattern| matches(pattern, path));
    Need::Somebody(if looks && !is_for_operators || is_own { Role::Viewer } else { Role::Operator })
}

/// Whether a path is that of a route, in which `{name}` stands for one segment.
fn matches(pattern: &str, path: &str) -> bool {
    let fits = |(wanted, segment): (&str, &str)| wanted == segment || wanted.starts_with('{') && !segment.is_empty();
    pattern.split('/').count() == path.split('/').count() && pattern.split('/').zip(path.split('/')).all(fits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_not_named_is_closed() {
        let need = |method: Method, path: &str| need(&method, path);
        let (viewer, operator) = (Need::Somebody(Role::Viewer), Need::Somebody(Role::Operator));
        for path in ["/health", "/ready", "/assets/x.js", "/login"] {
            assert_eq!(need(Method::GET, path), Need::Nothing, "{path}");
            assert_eq!(need(Method::POST, path), operator, "{path}");
        }
        for path in ["/", "", "/new", "/health/", "/healthy", "//health", "/assets", "/api/v1/login"] {
            assert_eq!(need(Method::GET, path), viewer, "{path}");
        }
        let tester = Need::Somebody(Role::Tester);
        for path in ["/stop", "/stats/reset", "/api/v1/runs/7/host", "/api/v1/scenario/try/7"] {
            assert_eq!([need(Method::GET, path), need(Method::HEAD, path)], [tester; 2], "{path}");
        }
        for path in ["/api/v1/runs//stop", "/api/v1/runs/7/x/stop", "/api/v1/runs/7/stop/", "/x/stop", "/user"] {
            assert_eq!(need(Method::POST, path), operator, "{path}");
        }
        for path in ["/api/v1/chunks/7", "/api/v1/cluster/snapshot", "/api/v1/cluster/digest", "/api/v1/audit"] {
            assert_eq!(need(Method::GET, path), operator, "{path}");
            assert_eq!(need(Method::HEAD, path), operator, "{path}");
        }
        assert_eq!(need(Method::POST, "/api/v1/login"), Need::Nothing);
        assert_eq!(need(Method::POST, "/api/v1/logout"), viewer);
        assert_eq!(need(Method::DELETE, "/api/v1/cluster"), operator);
    }
}
