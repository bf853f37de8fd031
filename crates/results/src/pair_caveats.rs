//! What keeps the sides of a paired run from being compared, beyond their statistics.

use std::collections::BTreeSet;

use akrida_analysis::comparison::Rules;
use akrida_model::plan::Plan;
use akrida_model::side::Side;
use akrida_model::stats::destinations::find_destination;
use akrida_model::stats::endpoint::EndpointKey;
use akrida_model::stats::series::Point;
use akrida_model::stats::unanswered::RequestState;
use akrida_state::run::Run;
use akrida_text::numbers::{grouped, whole};

use crate::check::{list, to_s};
use crate::pair_responses;

/// The sides may differ by this share of their load, or of their requests.
const SHARE_MAX: f64 = 0.02;

/// How far apart the sides may count their users, which matters during a ramp. A locustfile has processes for each side.
const COUNT_OFFSET_US: u64 = 100_000;
const LOCUST_COUNT_OFFSET_US: u64 = 2_000_000;

/// A shorter pause in a side's answers may be one in its reports.
const PAUSE_MIN_US: u64 = 2_000_000;

/// An unanswered request hangs once it has waited so many times as long as the other side's slowest, and for a second.
const HANG_FACTOR: u64 = 5;
const HANG_MIN_US: u64 = 1_000_000;

/// The caveats of the old side and the new one. The rules may ignore requests and servers.
pub(crate) fn find(old: &Run, new: &Run, rules: &Rules) -> Vec<String> {
    let of_servers = [(Side::Old, old, new), (Side::New, new, old)]
        .map(|(side, own, other)| describe_destinations(side, own, other, &rules.ignored));
    let of_old_side = [describe_pause(old, new), describe_errors(old, new)];
    let all = of_servers.into_iter().chain(of_old_side).chain([describe_users(old, new), describe_arrivals(old, new)]);
    let names = new.stats().total.endpoints.keys();
    let judged = Vec::from_iter(names.filter(|key| !rules.ignores_endpoint(key)));
    let responses = pair_responses::describe_change([old, new].map(|side| &side.stats().total), &judged);
    let hang = judged.iter().find_map(|key| describe_hang(key, old, new));
    all.chain([responses, hang]).flatten().collect()
}

/// The verdict must be patient with a rare request. Here the other side shows how long it takes.
fn describe_hang(key: &EndpointKey, old: &Run, new: &Run) -> Option<String> {
    let [before, now] = [old, new].map(|side| {
        let total = &side.stats().total;
        let pending = total.unanswered.0.get(key).map(|row| row.select(|state| state == RequestState::Pending));
        let slowest_us = total.endpoints.get(key)?.latency().max_us()?;
        Some((pending.and_then(|ages| ages.max_us()).unwrap_or(0), slowest_us))
    });
    let sides = [(Side::New, now?, before?), (Side::Old, before?, now?)];
    sides.into_iter().find_map(|(side, (waited_us, _), (other_waited_us, other_us))| {
        (waited_us >= HANG_MIN_US.max(other_waited_us.max(other_us).saturating_mul(HANG_FACTOR))).then(|| {
            format!("{} had not answered {key} for {:.1} s when the run ended", side.as_str(), to_s(waited_us))
        })
    })
}

/// The servers of both sides, by which `--ignore` may name them.
pub(crate) fn list_servers(sides: [&Run; 2]) -> BTreeSet<String> {
    let seen = sides.into_iter().flat_map(|side| &side.stats().total.destinations.0);
    seen.map(ToString::to_string).chain(sides.map(find_own_server)).collect()
}

/// What the hosts themselves mean for the result.
pub(crate) fn describe_hosts(old: &Run, new: &Run) -> Option<String> {
    let text = if old.spec().host == new.spec().host {
        "both sides have the same host, so any difference is noise"
    } else {
        "both hosts are on one server, so a request that leaves its side's base path is not detected"
    };
    (find_own_server(old) == find_own_server(new)).then(|| text.to_owned())
}

fn find_own_server(side: &Run) -> String {
    find_destination(side.spec().host.as_deref().unwrap_or_default())
}

fn describe_destinations(side: Side, own: &Run, other: &Run, ignored: &[String]) -> Option<String> {
    let (total, [server, other_server]) = (&own.stats().total, [own, other].map(find_own_server));
    let is_ignored = |server: &str| ignored.iter().any(|name| name.eq_ignore_ascii_case(server));
    // Another port of the same name, as after a redirect to HTTPS, unless ports tell the sides apart.
    let is_own =
        |one: &str| one == server || (name_of(one) == name_of(&server) && name_of(one) != name_of(&other_server));
    let (seen, side) = (total.destinations.0.iter().map(|one| &**one), side.as_str());
    let foreign = Vec::from_iter(seen.clone().filter(|one| !is_own(one) && !is_ignored(one)));
    match foreign.first() {
        Some(_) if foreign.contains(&&*other_server) => Some(format!(
            "{side} connected to {other_server}, the host of the other side: a URL or a redirect does not follow the host"
        )),
        Some(first) => Some(format!(
            "{side} connected to {}, and its host is {server}; if both sides share that server, add --ignore {first}",
            list(foreign.iter().map(|one| (*one).to_owned()))?
        )),
        None => (total.requests() > 0 && !seen.clone().any(is_own) && !is_ignored(&server)).then(|| {
            format!("{side} was not seen to connect to its host; if the test's own client does, add --ignore {server}")
        }),
    }
}

fn name_of(server: &str) -> &str {
    server.rsplit_once(':').map_or(server, |(name, _)| name)
}

/// An old side that stalls and recovers has only a lower rate, which would count as an improvement.
fn describe_pause(old: &Run, new: &Run) -> Option<String> {
    let [slowest_us, other_us] = [old, new].map(|side| side.stats().total.total().latency().max_us().unwrap_or(0));
    let points = old.stats().series.points().map(|(_, point)| point);
    let points = Vec::from_iter(points.filter(|point| point.from_us >= old.stats().since_us));
    let pauses = points.chunk_by(|one, next| one.requests == 0 && next.requests == 0);
    let pauses = pauses.filter(|points| points[0].requests == 0);
    let (length_us, from_us) =
        pauses.map(|all| (all[all.len() - 1].to_us.saturating_sub(all[0].from_us), all[0].from_us)).max()?;
    // A pause of two seconds covers at least one whole point.
    (slowest_us >= PAUSE_MIN_US.max(other_us.saturating_mul(2)) && length_us >= PAUSE_MIN_US / 2)
        .then(|| format!("the old side stalled at about {:.0} s, for up to {:.1} s", to_s(from_us), to_s(slowest_us)))
}

/// Exceptions and requests that could not be sent are in no name's statistics.
fn describe_errors(old: &Run, new: &Run) -> Option<String> {
    let [before, now] = [old, new].map(|side| {
        let total = &side.stats().total;
        let raised = total.exceptions.values().map(|one| one.count).chain(total.generator_errors.values().copied());
        raised.fold(total.omissions.count_unsent(|_| true), u64::saturating_add) as f64
    });
    let total = &old.stats().total;
    let most = total.exceptions.iter().max_by_key(|(_, one)| one.count).map(|(key, _)| &key.message);
    let unsent = total.omissions.unsent().map(|(_, row)| &row.unsent_reason);
    let example = most.into_iter().chain(unsent).chain(total.generator_errors.keys()).next()?;
    (before > 2.0 * now && before - now > SHARE_MAX * total.requests() as f64).then(|| {
        format!(
            "the old side had {} exceptions or unsent requests, and the new one {}, such as: {example}",
            grouped(before),
            grouped(now)
        )
    })
}

/// Users end by themselves after a failed login, or without rows.
fn describe_users(old: &Run, new: &Run) -> Option<String> {
    let offset_us = if new.stats().total.client_paths.is_empty() { COUNT_OFFSET_US } else { LOCUST_COUNT_OFFSET_US };
    // Users beyond the plan are finishing their last task. How many are left depends on chance, and on their side's speed.
    let count_due = |point: &Point| {
        let instants_us = [point.to_us, point.to_us.saturating_add(offset_us)];
        instants_us.into_iter().map(|at_us| count_planned(new.plan(), at_us)).fold(point.users, u64::min)
    };
    let [before, now] = [old, new].map(|side| {
        let points = side.stats().series.points().filter(|(_, point)| point.from_us >= side.stats().since_us);
        points.map(|(_, point)| count_due(point) as f64 * to_s(point.width_us())).sum::<f64>()
    });
    let allowed = SHARE_MAX * before.max(now) + to_s(offset_us) * new.plan().peak_users() as f64;
    // In an open model, the slower side needs more users for the same load.
    (new.plan().distribution().is_none() && (before - now).abs() > allowed).then(|| {
        format!(
            "the sides had different loads: {} user-seconds on the old one, and {} on the new one",
            whole(before),
            whole(now)
        )
    })
}

fn count_planned(plan: &Plan, at_us: u64) -> u64 {
    let is_over = plan.ends_at_us().is_some_and(|end_us| end_us <= at_us);
    if is_over { 0 } else { plan.plain_plans().map(|load| load.users_at(at_us)).sum() }
}

fn describe_arrivals(old: &Run, new: &Run) -> Option<String> {
    let [before, now] = [old, new].map(|side| side.stats().total.arrivals().dropped);
    (before.abs_diff(now) as f64 > SHARE_MAX * new.arrivals_due() as f64).then(|| {
        format!(
            "the sides had different loads: the old one dropped {} arrivals, and the new one {}",
            grouped(before),
            grouped(now)
        )
    })
}
