//! Groups masters by their cluster, and decides which one a client uses if they belong to several.

use std::collections::{BTreeMap, BTreeSet};

use crate::ClusterStatus;

/// What a master reports of its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    pub cluster_id: String,
    pub members: usize,
    /// Its name. Several addresses may be of one master.
    pub master: String,
}

/// The masters that have reported their cluster, by its id.
#[derive(Debug)]
pub struct Clusters {
    by_id: BTreeMap<String, Cluster>,
    /// All masters of the client, also those that have not answered.
    given: usize,
}

#[derive(Debug, Default)]
struct Cluster {
    addresses: Vec<String>,
    /// The names of the masters at those addresses.
    masters: BTreeSet<String>,
    size: usize,
}

impl Clusters {
    #[must_use]
    pub fn new(addresses: impl IntoIterator<Item = String>, memberships: &[Option<Membership>]) -> Self {
        let mut clusters = Self { by_id: BTreeMap::new(), given: memberships.len() };
        for (address, membership) in addresses.into_iter().zip(memberships) {
            let Some(Membership { cluster_id, members, master }) = membership else { continue };
            let cluster = clusters.by_id.entry(cluster_id.clone()).or_default();
            clusters.given -= usize::from(!cluster.masters.insert(master.clone()));
            cluster.addresses.push(address);
            cluster.size = cluster.size.max(*members);
        }
        clusters
    }

    /// From each address and the status that its master has by itself. A forwarded status would be the leader's.
    #[must_use]
    pub fn from_statuses<'a>(answers: impl IntoIterator<Item = (String, Option<&'a ClusterStatus>)>) -> Self {
        let to_membership = |status: &ClusterStatus| Membership {
            cluster_id: status.cluster_id.clone(),
            members: status.members.len(),
            master: status.name.clone(),
        };
        let (addresses, memberships): (Vec<_>, Vec<_>) = answers
            .into_iter()
            .map(|(address, status)| (address, status.filter(|one| !one.cluster_id.is_empty()).map(to_membership)))
            .unzip();
        Self::new(addresses, &memberships)
    }

    /// The masters that were asked, with those that have not answered.
    #[must_use]
    pub fn count_given(&self) -> usize {
        self.given
    }

    /// The masters that have reported this cluster.
    #[must_use]
    pub fn count_masters(&self, cluster_id: &str) -> usize {
        self.by_id.get(cluster_id).map_or(0, |cluster| cluster.masters.len())
    }

    /// Whether more than half of the given masters are of one cluster, so that no further answer changes the choice.
    #[must_use]
    pub fn is_decided(&self) -> bool {
        self.by_id.values().any(|cluster| 2 * cluster.masters.len() > self.given)
    }

    /// The only cluster, or that of most answers. Those must also be a majority of the given masters or of that cluster:
    /// a few masters of a lost cluster must not win while those of the current one are down.
    #[must_use]
    pub fn choose(&self) -> Option<&str> {
        let answers: usize = self.by_id.values().map(|cluster| cluster.masters.len()).sum();
        let is_chosen = |count: usize, size: usize| count == answers || 2 * count > answers.max(size.min(self.given));
        self.by_id.iter().find(|(_, cluster)| is_chosen(cluster.masters.len(), cluster.size)).map(|(id, _)| &**id)
    }

    /// Which is which, if there are several.
    #[must_use]
    pub fn describe_conflict(&self) -> Option<String> {
        let each = self.by_id.iter().map(|(id, cluster)| format!("{id}: {}", cluster.addresses.join(", ")));
        let each = Vec::from_iter(each);
        (each.len() > 1).then(|| format!("the masters belong to {} clusters ({})", each.len(), each.join("; ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An empty id stands for a master that does not answer.
    fn clusters(ids: &[&str], members: usize) -> Clusters {
        let membership = |(at, id): (usize, &&str)| {
            (!id.is_empty()).then(|| Membership { cluster_id: (*id).to_owned(), members, master: at.to_string() })
        };
        Clusters::new((1..).map(|number| format!("m{number}")), &Vec::from_iter(ids.iter().enumerate().map(membership)))
    }

    #[test]
    fn a_master_counts_once_whatever_its_addresses() {
        let of = |id: &str, master: &str| {
            Some(Membership { cluster_id: id.to_owned(), members: 3, master: master.to_owned() })
        };
        let choose = |all: &[_]| Clusters::new((1..).map(|at| format!("m{at}")), all).choose().map(str::to_owned);
        assert_eq!(choose(&[of("old", "a"), of("old", "a"), of("new", "a")]), None);
        let outvoted = [of("old", "a"), of("old", "a"), of("old", "a"), of("new", "a"), of("new", "b")];
        assert_eq!(choose(&outvoted).as_deref(), Some("new"));
    }

    #[test]
    fn the_only_cluster_or_that_of_most_masters_is_chosen() {
        assert_eq!(clusters(&["", "old", ""], 3).choose(), Some("old"), "the last master of a cluster");
        assert_eq!(clusters(&["old", "new", "new"], 5).choose(), Some("new"));
        assert_eq!(clusters(&["old", "new", "new", ""], 3).choose(), Some("new"), "one address is outdated");
        assert_eq!(clusters(&["", "", ""], 3).choose(), None);
    }

    #[test]
    fn a_minority_of_a_cluster_does_not_win() {
        assert_eq!(clusters(&["old", "new", ""], 1).choose(), None);
        let unclear = clusters(&["old", "old", "new", "", ""], 5);
        assert_eq!(unclear.choose(), None);
        assert_eq!(unclear.describe_conflict().unwrap(), "the masters belong to 2 clusters (new: m3; old: m1, m2)");
    }
}
