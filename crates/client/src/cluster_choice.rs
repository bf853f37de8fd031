//! Decides which cluster a client uses when the masters that it was given belong to several.

use std::collections::BTreeMap;

/// What a master reports of its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Membership {
    pub(super) cluster_id: String,
    pub(super) members: usize,
}

/// The masters that have reported their cluster, by its id.
#[derive(Debug)]
pub(super) struct Clusters {
    /// With the size of the cluster.
    addresses: BTreeMap<String, (Vec<String>, usize)>,
    /// All masters of the client, also those that have not answered.
    given: usize,
}

impl Clusters {
    pub(super) fn new(addresses: impl IntoIterator<Item = String>, memberships: &[Option<Membership>]) -> Self {
        let mut clusters = Self { addresses: BTreeMap::new(), given: memberships.len() };
        for (address, membership) in addresses.into_iter().zip(memberships) {
            let Some(Membership { cluster_id, members }) = membership else { continue };
            let (addresses, size) = clusters.addresses.entry(cluster_id.clone()).or_default();
            addresses.push(address);
            *size = (*size).max(*members);
        }
        clusters
    }

    /// Whether more than half of the given masters are of one cluster, so that no further answer changes the choice.
    pub(super) fn is_decided(&self) -> bool {
        self.addresses.values().any(|(addresses, _)| 2 * addresses.len() > self.given)
    }

    /// The only cluster, or that of most answers. Those must also be a majority of the given masters or of that cluster:
    /// a few masters of a lost cluster must not win while those of the current one are down.
    pub(super) fn choose(&self) -> Option<&str> {
        let answers: usize = self.addresses.values().map(|(addresses, _)| addresses.len()).sum();
        let is_chosen = |count: usize, size: usize| count == answers || 2 * count > answers.max(size.min(self.given));
        self.addresses.iter().find(|(_, (addresses, size))| is_chosen(addresses.len(), *size)).map(|(id, _)| &**id)
    }

    /// Which is which, if there are several.
    pub(super) fn describe_conflict(&self) -> Option<String> {
        let each = self.addresses.iter().map(|(id, (addresses, _))| format!("{id}: {}", addresses.join(", ")));
        let each = Vec::from_iter(each);
        (each.len() > 1).then(|| format!("the masters belong to {} clusters ({})", each.len(), each.join("; ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An empty id stands for a master that does not answer.
    fn clusters(ids: &[&str], members: usize) -> Clusters {
        let membership = |id: &&str| (!id.is_empty()).then(|| Membership { cluster_id: (*id).to_owned(), members });
        Clusters::new((1..).map(|number| format!("m{number}")), &Vec::from_iter(ids.iter().map(membership)))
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
