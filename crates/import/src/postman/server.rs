//! Finds the server that all requests go to, which becomes the `host` that `-H` replaces.

use akrida_draft::draft::{Request, Task, requests_of_task};
use akrida_draft::text::{Segment, literal, segments};
use url::Url;

use super::variables::Variables;

/// Takes the server from the URLs of all requests, if they begin alike.
pub(super) fn take_common(tasks: &mut [Task], variables: &mut Variables) -> Option<String> {
    let mut requests = Vec::new();
    tasks.iter_mut().for_each(|task| requests_of_task(task, &mut requests));
    let first = requests.first()?.url.clone();
    let authority = first.find("://").map_or(0, |at| at + 3);
    let up_to_path = first[authority..].find(['/', '?']).map_or(first.len(), |at| authority + at);
    // A variable may end with the slash: `{{base}}books`.
    let variable = first.starts_with("{{").then(|| first.find("}}").map(|at| at + 2)).flatten();
    variable.into_iter().chain([up_to_path]).find_map(|end| take_prefix(&first[..end], &mut requests, variables))
}

fn take_prefix(prefix: &str, requests: &mut [&mut Request], variables: &mut Variables) -> Option<String> {
    let (mut base, mut used) = (String::new(), Vec::new());
    for segment in segments(prefix) {
        match segment {
            Segment::Text(text) => base.push_str(text),
            Segment::Code(code) => {
                let identifier = code.split(' ').nth(1)?;
                base.push_str(variables.constant(identifier)?);
                used.push(identifier);
            }
        }
    }
    let url = Url::parse(&base).ok().filter(|url| matches!(url.scheme(), "http" | "https") && url.has_host())?;
    if base.contains(['?', '#', '@', '{', ' ']) || url.port() == Some(0) {
        return None;
    }
    let rests: Vec<&str> = requests.iter().map(|request| request.url.strip_prefix(prefix)).collect::<Option<_>>()?;
    let path_start = base.match_indices('/').nth(2).map_or(base.len(), |(at, _)| at);
    // A host and a path always have a slash between them, so a base that is requested itself is no host.
    let is_requested = |rest: &&str| !base.ends_with('/') && !rest.starts_with('/');
    let end = if rests.iter().any(is_requested) { path_start } else { base.trim_end_matches('/').len() };
    let paths = rests.iter().map(|rest| match literal(&base[end..]) + rest {
        path if path.is_empty() || path.starts_with('?') => Some(format!("/{path}")),
        path => path.starts_with('/').then_some(path),
    });
    let paths: Vec<String> = paths.collect::<Option<_>>()?;
    used.into_iter().for_each(|identifier| variables.remove_uses(identifier, paths.len()));
    requests.iter_mut().zip(paths).for_each(|(request, path)| request.url = path);
    Some(base[..end].to_owned())
}
