//! Decides which cluster a client uses when the masters that it was given belong to several.

use std::collections::BTreeMap;

/// The masters that have reported their cluster, by its id.
#[derive(Debug)]
pub(super) struct Clusters<'a> {
    addresses: BTreeMap<&'a str, Vec<&'a str>>,
    /// All masters of the client, also those that have not answered.
    given: usize,
}

impl<'a> Clusters<'a> {
    /// From the address of each master, and its cluster if that is known.
    pub(super) fn new(masters: impl IntoIterator<Item = (&'a str, Option<&'a str>)>) -> Self {
        let mut clusters = Self { addresses: BTreeMap::new(), given: 0 };
        for (address, cluster) in masters {
            clusters.given += 1;
            cluster.into_iter().for_each(|cluster| clusters.addresses.entry(cluster).or_default().push(address));
        }
        clusters
    }

    /// The cluster of more than half of the masters.
    pub(super) fn find_majority(&self) -> Option<&'a str> {
        self.addresses.iter().find(|(_, addresses)| 2 * addresses.len() > self.given).map(|(cluster, _)| *cluster)
    }

    /// The only cluster, or that of the majority; `None` if there is neither.
    pub(super) fn choose(&self) -> Option<&'a str> {
        if self.are_several() { self.find_majority() } else { self.addresses.keys().next().copied() }
    }

    pub(super) fn are_several(&self) -> bool {
        self.addresses.len() > 1
    }

    pub(super) fn describe(&self) -> String {
        let each = self.addresses.iter().map(|(cluster, addresses)| format!("{cluster}: {}", addresses.join(", ")));
        format!("the masters belong to {} clusters ({})", self.addresses.len(), Vec::from_iter(each).join("; "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn clusters<'a>(ids: &[Option<&'a str>]) -> Clusters<'a> {
        Clusters::new(["m1", "m2", "m3", "m4", "m5"].into_iter().zip(ids.iter().copied()))
    }

    #[test]
    fn the_only_cluster_or_that_of_most_masters_is_chosen() {
        let (old, new) = (Some("old"), Some("new"));
        assert_eq!(clusters(&[None, old, None]).choose(), old, "the last master of a cluster");
        assert_eq!(clusters(&[old, new, new]).choose(), new);
        assert_eq!(clusters(&[None, None, None]).choose(), None);
    }

    #[test]
    fn masters_that_do_not_answer_count_against_a_majority() {
        let (old, new) = (Some("old"), Some("new"));
        assert_eq!(clusters(&[old, new, None]).choose(), None);
        let unclear = clusters(&[old, new, new, None, None]);
        assert_eq!(unclear.choose(), None);
        assert_eq!(unclear.describe(), "the masters belong to 2 clusters (new: m2, m3; old: m1)");
    }
}
