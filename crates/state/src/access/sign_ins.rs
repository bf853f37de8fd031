//! Keeps the record of each person of the identity provider, whose name may change or pass to somebody else.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Access, SSO_PREFIX};
use crate::limits;
use crate::people::{GrantedRole, Person};
use crate::secret_hash::SecretHash;

impl Access {
    /// Whether this is a person whose sign-ins were all before cluster version 8. Their role may have changed since.
    #[must_use]
    pub fn is_unrecorded(&self, user: &str) -> bool {
        user.starts_with(SSO_PREFIX) && self.people.get(user).is_none_or(|person| person.subject.is_none())
    }

    /// This name, and the others under which the same person has signed in.
    #[must_use]
    pub fn list_names_of(&self, user: &str) -> BTreeSet<Arc<str>> {
        let Some(subject) = self.people.get(user).and_then(|person| person.subject) else {
            return [user.into()].into();
        };
        let same = self.people.iter().filter(|(_, person)| person.subject == Some(subject));
        same.map(|(name, _)| Arc::clone(name)).collect()
    }

    pub(super) fn set_suspended(&mut self, user: &str, is_suspended: bool) {
        for name in self.list_names_of(user) {
            self.find_or_add_person(&name).is_suspended = is_suspended;
            self.sessions.retain(|_, session| !is_suspended || session.user != name);
        }
    }

    pub(super) fn set_role(&mut self, name: &Arc<str>, subject: SecretHash, role: Option<&GrantedRole>, time_ms: u64) {
        let named = self.people.get(name).cloned().unwrap_or_default();
        let former = named.subject.filter(|own| *own != subject);
        // Only somebody with a role takes a name from its holder.
        if former.is_none() || role.is_some() {
            if let Some(former) = former {
                self.release_name(name, former);
            }
            // A session would get a higher role too, so it must be known to be this person's.
            self.sessions.retain(|_, session| session.user != *name || named.subject == Some(subject));
            let person = self.find_or_add_person(name);
            (person.subject, person.signed_in_ms) = (Some(subject), Some(time_ms));
        }
        let is_same = |person: &Person| person.subject == Some(subject);
        let is_suspended = self.people.values().any(|person| is_same(person) && person.is_suspended);
        for person in self.people.values_mut().filter(|person| is_same(person)) {
            (person.role, person.is_suspended) = (role.cloned(), is_suspended);
        }
    }

    /// Its new holder may be the same person with another account, and so is suspended if the former one is. The former one
    /// keeps a record, so that either can be resumed alone.
    fn release_name(&mut self, name: &Arc<str>, SecretHash(former): SecretHash) {
        let tokens = self.tokens.iter().filter(|(_, token)| self.account_of(token) == Some(name));
        let tokens = BTreeSet::from_iter(tokens.map(|(name, _)| Arc::clone(name)));
        self.tokens.retain(|name, _| !tokens.contains(name));
        if let Some(person) = self.people.get(name).filter(|person| person.is_suspended).cloned() {
            let id = u32::from_be_bytes([former[0], former[1], former[2], former[3]]);
            *self.find_or_add_person(&format!("{name}~former-{id:08x}").into()) = person;
        }
    }

    /// To make room, it forgets who has not signed in for longest, of those whose access does not depend on it.
    fn find_or_add_person(&mut self, name: &Arc<str>) -> &mut Person {
        if self.people.len() >= limits::PEOPLE_MAX && !self.people.contains_key(name) {
            let holders = BTreeSet::from_iter(self.list_holders());
            let idle = self.people.iter().filter(|(name, person)| !person.is_suspended && !holders.contains(name));
            let oldest = idle.min_by_key(|(_, person)| person.signed_in_ms).map(|(name, _)| Arc::clone(name));
            oldest.and_then(|oldest| self.people.remove(&oldest));
        }
        self.people.entry(Arc::clone(name)).or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::AccessChange;
    use crate::audit::Author;

    #[test]
    fn no_crowd_makes_the_state_forget_a_suspension_or_the_role_behind_a_session() {
        let (mut access, name) = (Access::default(), |at: usize| Arc::from(format!("sso:{at}")));
        access.set_suspended("sso:0", true);
        let holder = Author { who: name(1), ..Author::default() };
        access.change(&AccessChange::OpenSession { hash: SecretHash([1; 32]) }, &holder, 0, 8).expect("opens");
        for at in 1..=limits::PEOPLE_MAX {
            access.find_or_add_person(&name(at)).signed_in_ms = Some(at as u64);
        }
        assert_eq!([0, 1, 2, 3].map(|at| access.people.contains_key(&name(at))), [true, true, false, true]);
        assert_eq!(access.people.len(), limits::PEOPLE_MAX);
    }
}
