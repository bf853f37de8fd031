//! Decides whether the claims of a pipeline's entry fix the owner of the projects that it admits. A public issuer gives
//! anybody a token, for any audience.
//!
//! Only claims that are known to name the owner count. Others name what anybody can use: a reusable workflow, a commit, a
//! shared runner, or a person who can be led to trigger a stranger's job.

use std::collections::BTreeMap;

/// Whose tokens an entry fits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reach {
    /// Those of the owners that it names.
    Owners,
    /// Those of any project, at an issuer that may have no strangers.
    WholeIssuer,
    /// Those of strangers at a public issuer. `claim` would fix the owner there.
    Strangers { claim: &'static str },
}

/// Where the value of a claim has the owner.
#[derive(Clone, Copy)]
enum Form {
    /// It is all of it.
    Whole,
    /// After this prefix, up to one of these characters.
    Path(&'static str, &'static str),
    /// It lists other claims as `KEY:VALUE`, in an order that each project chooses. Colons in values are escaped.
    Pairs,
    /// It is an email address.
    Address,
}

use Form::{Address, Pairs, Path, Whole};

type OwnerClaims = &'static [(&'static str, Form)];

const GITHUB: OwnerClaims = &[
    ("repository", Path("", "/@")),
    ("repository_id", Whole),
    ("repository_owner", Whole),
    ("repository_owner_id", Whole),
    ("enterprise", Whole),
    ("enterprise_id", Whole),
    ("workflow_ref", Path("", "/")),
    ("sub", Pairs),
];

const GITLAB: OwnerClaims = &[
    ("project_path", Path("", "/")),
    ("project_id", Whole),
    ("namespace_path", Path("", "/")),
    ("namespace_id", Whole),
    ("job_project_path", Path("", "/")),
    ("job_project_id", Whole),
    ("job_namespace_path", Path("", "/")),
    ("job_namespace_id", Whole),
    // It is null unless the definition is in the project itself.
    ("ci_config_ref_uri", Path("gitlab.com/", "/")),
    ("sub", Path("project_path:", "/")),
    ("sub", Path("project_id:", ":")),
];

const BUILDKITE: OwnerClaims = &[
    ("organization_slug", Whole),
    ("organization_id", Whole),
    ("pipeline_id", Whole),
    ("cluster_id", Whole),
    ("queue_id", Whole),
    ("sub", Path("organization:", ":")),
];

const TERRAFORM: OwnerClaims = &[
    ("terraform_organization_name", Whole),
    ("terraform_organization_id", Whole),
    ("terraform_project_id", Whole),
    ("terraform_workspace_id", Whole),
    ("terraform_full_workspace", Path("organization:", ":")),
    ("sub", Path("organization:", ":")),
];

const GOOGLE: OwnerClaims = &[
    ("email", Address),
    ("sub", Whole),
    ("hd", Whole),
    ("google.compute_engine.project_id", Whole),
    ("google.compute_engine.project_number", Whole),
    ("google.compute_engine.instance_id", Whole),
];

const KUBERNETES: OwnerClaims = &[("sub", Path("system:serviceaccount:", ":")), ("kubernetes.io.namespace", Whole)];

/// The first claim of each is the one to suggest.
const PUBLIC_ISSUERS: [(&str, OwnerClaims); 5] = [
    ("token.actions.githubusercontent.com", GITHUB),
    ("gitlab.com", GITLAB),
    ("agent.buildkite.com", BUILDKITE),
    ("app.terraform.io", TERRAFORM),
    ("accounts.google.com", GOOGLE),
];

/// A token must fit one pattern of each claim.
pub(crate) fn find_reach(issuer: &str, claims: &BTreeMap<String, Vec<String>>) -> Reach {
    let fixes_owner = |known: OwnerClaims| {
        claims.iter().any(|(name, patterns)| patterns.iter().all(|pattern| names_owner(known, name, pattern)))
    };
    let host = issuer.trim_start_matches("https://").trim_end_matches('/');
    match PUBLIC_ISSUERS.iter().find(|(public, _)| public.eq_ignore_ascii_case(host)) {
        Some((_, known)) if fixes_owner(known) => Reach::Owners,
        Some((_, known)) => Reach::Strangers { claim: known[0].0 },
        None if PUBLIC_ISSUERS.iter().any(|(_, known)| fixes_owner(known)) || fixes_owner(KUBERNETES) => Reach::Owners,
        None => Reach::WholeIssuer,
    }
}

fn names_owner(known: OwnerClaims, name: &str, pattern: &str) -> bool {
    let fits = |form: Form| match (form, pattern.split_once('*')) {
        (Pairs, _) => {
            let parts = Vec::from_iter(pattern.split(':'));
            parts.windows(2).any(|pair| match pair[0] {
                "sub" => false,
                "repo" => names_owner(known, "repository", pair[1]),
                key => names_owner(known, key, pair[1]),
            })
        }
        (_, None) => true,
        (Whole, Some(_)) => false,
        (Path(prefix, ends), Some((before, _))) => {
            before.strip_prefix(prefix).and_then(|path| path.find(|c| ends.contains(c))).is_some_and(|at| at > 0)
        }
        (Address, Some(_)) => pattern.rsplit_once('@').is_some_and(|(_, domain)| has_one_owner(domain)),
    };
    known.iter().any(|(claim, form)| *claim == name && fits(*form))
}

/// Google gives anybody an address in some domains. A project's own service accounts have a domain to themselves.
fn has_one_owner(domain: &str) -> bool {
    let is_of_project = domain.strip_suffix(".iam.gserviceaccount.com").is_some_and(|id| !id.starts_with("gcp-sa-"));
    !domain.contains('*')
        && !["gmail.com", "googlemail.com"].contains(&domain)
        && (is_of_project || !domain.ends_with(".gserviceaccount.com"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each is a claim and its patterns, apart by blanks.
    fn assert_reach(issuer: &str, expected: Reach, all: &[&str]) {
        for claim in all {
            let mut words = claim.split(' ').map(str::to_owned);
            let claims = BTreeMap::from([(words.next().expect("a name"), words.collect())]);
            assert_eq!(find_reach(issuer, &claims), expected, "{claim}");
        }
    }

    #[test]
    fn a_public_issuer_needs_a_claim_with_the_owner() {
        let github = "https://token.actions.githubusercontent.com";
        let safe = [
            "repository shop/* other/x",
            "workflow_ref shop/*/load.yml@*",
            "sub repo:shop/* repo:shop@7/* repo:shop@*",
            "sub environment:*:repository_owner:shop",
            "sub repo:shop/x:job_workflow_ref:*",
        ];
        assert_reach(github, Reach::Owners, &safe);
        let open = [
            "workflow_ref */shop/load.yml@main",
            "job_workflow_ref shop/x/load.yml@main",
            "sub job_workflow_ref:shop/x/load.yml@main",
            "sub repo:shop/* environment:live",
            "sub repository_owner:shop*",
            "actor ann",
            "sha 1234",
            "project_path shop/x",
        ];
        assert_reach(&format!("{github}/"), Reach::Strangers { claim: "repository" }, &open);
        let gitlab = "https://gitlab.com";
        assert_reach(gitlab, Reach::Owners, &["sub project_path:shop/* project_id:7:*", "namespace_path shop shop/*"]);
        assert_reach(gitlab, Reach::Strangers { claim: "project_path" }, &["user_email *@shop.test", "runner_id 7"]);
        let google = "https://accounts.google.com";
        assert_reach(google, Reach::Owners, &["email *@shop.iam.gserviceaccount.com *@shop.test a@gmail.com"]);
        let open = ["email *@gmail.com", "email *@developer.gserviceaccount.com", "email ci@*"];
        assert_reach(google, Reach::Strangers { claim: "email" }, &open);
    }

    #[test]
    fn the_same_claims_count_at_any_other_issuer() {
        let own = "https://git.shop.test";
        assert_reach(own, Reach::Owners, &["project_path shop/*", "sub gate", "sub system:serviceaccount:locust:*"]);
        assert_reach(own, Reach::WholeIssuer, &["user_login ann", "sub system:serviceaccount:*"]);
    }
}
