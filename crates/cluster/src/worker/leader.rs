//! Finds the leader among the masters that a worker has links to.

use super::event::Input;

/// The link to the master that leads, and its term.
#[derive(Clone, Copy, Debug)]
pub struct Leader<K>(Option<(K, u64)>);

impl<K> Default for Leader<K> {
    fn default() -> Self {
        Self(None)
    }
}

impl<K: Copy + Ord> Leader<K> {
    /// Chooses the leader among the connected masters, each given with its term if it claims leadership: the highest
    /// term wins. Returns an input for the worker if the choice has changed.
    pub fn choose(&mut self, linked: impl Iterator<Item = (K, Option<u64>)>) -> Vec<Input> {
        let leader = linked.filter_map(|(link, leads)| Some((link, leads?))).max_by_key(|(link, term)| (*term, *link));
        if leader == self.0 {
            return Vec::new();
        }
        self.0 = leader;
        vec![if leader.is_some() { Input::LeaderFound } else { Input::LeaderLost }]
    }

    /// Whether the master behind this link leads.
    #[must_use]
    pub fn is(&self, link: K) -> bool {
        self.link() == Some(link)
    }

    /// The link to the master that leads, if one does.
    #[must_use]
    pub fn link(&self) -> Option<K> {
        self.0.map(|(link, _)| link)
    }

    /// The term of the master that leads, if one does.
    #[must_use]
    pub fn term(&self) -> Option<u64> {
        self.0.map(|(_, term)| term)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_highest_term_decides_and_only_news_is_told() {
        let mut leader = Leader::default();
        assert_eq!(leader.choose([(0, None), (1, None)].into_iter()), []);
        assert_eq!(leader.choose([(0, Some(5)), (1, Some(4))].into_iter()), [Input::LeaderFound]);
        assert_eq!(leader.choose([(0, Some(5)), (1, None)].into_iter()), []);
        assert!(leader.is(0) && !leader.is(1));
        assert_eq!(leader.choose([(0, Some(5)), (1, Some(6))].into_iter()), [Input::LeaderFound]);
        assert_eq!((leader.link(), leader.term()), (Some(1), Some(6)));
        assert_eq!(leader.choose([(0, None)].into_iter()), [Input::LeaderLost]);
        assert_eq!((leader.link(), leader.term()), (None, None));
    }
}
