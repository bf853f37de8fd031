//! Applies the changes of who belongs to the cluster, and of where its masters are.

use std::sync::Arc;

use akrida_model::ids::WorkerId;
use akrida_model::limits::{MASTER_ADDRESSES_MAX, MASTERS_MAX};

use crate::cluster_version::RELEASE_0_5;
use crate::command::Refusal;
use crate::enrollment::{
    Applicant, EnrolledNode, Enrollment, EnrollmentChange, EnrollmentRefusal, JoinToken, NodeRole, TokenState,
};
use crate::member::{Address, Member};
use crate::{ClusterState, limits};

impl ClusterState {
    #[must_use]
    pub fn enrollment(&self) -> &Arc<Enrollment> {
        &self.enrollment
    }

    /// Checks whether a machine may join. Returns the node that has to make room for it, if any.
    ///
    /// # Errors
    /// Why it may not. Nothing is told about the cluster before the token is found valid.
    pub fn check_applicant(&self, applicant: &Applicant, now_ms: u64) -> Result<Option<Arc<str>>, EnrollmentRefusal> {
        let Enrollment { authority, tokens, nodes, .. } = &*self.enrollment;
        authority.as_ref().ok_or(EnrollmentRefusal::NoAuthority)?;
        let namesake = nodes.get(&applicant.name);
        let own = namesake.filter(|node| node.key == applicant.key && node.role == applicant.role);
        if own.is_none_or(|node| node.token != applicant.token) {
            let token = tokens.values().find(|token| token.hash == applicant.token);
            let token = token.ok_or(EnrollmentRefusal::TokenUnknown)?;
            token.check(now_ms)?;
            if token.role != applicant.role {
                return Err(EnrollmentRefusal::TokenOfOtherRole(token.role));
            }
        }
        let name = applicant.name.to_string();
        let is_present = |name: &str| self.workers.get(&WorkerId(name.into())).is_some_and(|worker| worker.is_present);
        let is_replaceable = |node: &EnrolledNode| {
            applicant.replaces && node.role == applicant.role && node.role != NodeRole::Master && !is_present(&name)
        };
        match (own, namesake) {
            (Some(node), _) if node.address != applicant.address => Err(EnrollmentRefusal::AddressDiffers { name }),
            (Some(_), _) => Ok(None),
            (None, Some(node)) if is_replaceable(node) => Ok(None),
            (None, Some(node)) => Err(EnrollmentRefusal::NameTaken { name, role: node.role }),
            (None, None) => {
                let overlaps = |address: &Address| applicant.address.as_ref().is_some_and(|own| own.overlaps(address));
                if let Some((name, _)) = self.enrollment.masters().find(|(_, address)| overlaps(address)) {
                    return Err(EnrollmentRefusal::AddressTaken { name: name.to_string() });
                }
                let peers = || nodes.iter().filter(|(_, node)| node.role == applicant.role);
                let most = if applicant.role == NodeRole::Worker { limits::JOINED_WORKERS_MAX } else { MASTERS_MAX };
                if peers().count() < most {
                    return Ok(None);
                }
                // Autoscaled machines never come back.
                let gone = peers().filter(|(name, node)| node.role == NodeRole::Worker && !is_present(name));
                let oldest = gone.min_by_key(|(_, node)| node.serial).map(|(name, _)| Some(Arc::clone(name)));
                oldest.ok_or(EnrollmentRefusal::TooManyNodes(applicant.role))
            }
        }
    }

    pub(super) fn change_enrollment(&mut self, change: &EnrollmentChange) -> Result<(), Refusal> {
        let now_ms = self.clock_ms;
        let evicted = match change {
            EnrollmentChange::SetAuthority(_) => None,
            EnrollmentChange::Enroll(applicant) => self.check_applicant(applicant, now_ms)?,
            _ => self.enrollment.authority.as_ref().map(|_| None).ok_or(EnrollmentRefusal::NoAuthority)?,
        };
        let enrollment = Arc::make_mut(&mut self.enrollment);
        match change {
            EnrollmentChange::SetAuthority(authority) => enrollment.authority = Some(authority.clone()),
            EnrollmentChange::CreateToken { id, role, hash, lives_ms } => {
                let (expires_unix_ms, state) = (now_ms.saturating_add(*lives_ms), TokenState::Valid);
                enrollment.create_token(id, JoinToken { role: *role, hash: *hash, expires_unix_ms, state }, now_ms)?;
            }
            EnrollmentChange::RevokeToken { id } => {
                let unknown = || EnrollmentRefusal::NoSuchToken { id: id.to_string() };
                enrollment.tokens.get_mut(id).ok_or_else(unknown)?.state = TokenState::Revoked;
            }
            EnrollmentChange::Enroll(applicant) => enrollment.enroll(applicant, evicted, now_ms),
            EnrollmentChange::NoteBalancer { name, setup } => {
                enrollment.nodes.get_mut(name).into_iter().for_each(|node| node.balancer = Some(setup.clone()));
            }
            EnrollmentChange::Remove { name } => drop(enrollment.nodes.remove(name)),
        }
        Ok(())
    }

    /// A master that leaves the group loses its access and its address in the same entry, whoever leads by then.
    pub(super) fn set_members(&mut self, wanted: &[Member]) {
        let has_left = |member: &&Member| member.has_joined() && wanted.iter().all(|other| other.name != member.name);
        for member in Vec::from_iter(self.members.iter().filter(has_left).cloned()) {
            if self.cluster_version >= RELEASE_0_5 {
                self.supersede_address(&member);
            }
            if self.enrollment.nodes.get(&member.name).is_some_and(|node| node.role == NodeRole::Master) {
                Arc::make_mut(&mut self.enrollment).nodes.remove(&member.name);
            }
        }
        self.members = wanted.to_vec();
    }

    /// The entries of configuration files that yield to the address of a listed master with their name.
    #[must_use]
    pub fn superseded_addresses(&self) -> &[Member] {
        &self.superseded
    }

    pub(super) fn supersede_address(&mut self, old: &Member) {
        self.superseded.retain(|known| !known.is_at(old));
        if self.superseded.len() >= MASTER_ADDRESSES_MAX {
            self.superseded.remove(0);
        }
        self.superseded.push(old.clone());
    }
}

impl From<EnrollmentRefusal> for Refusal {
    fn from(refusal: EnrollmentRefusal) -> Self {
        Self::Enrollment(refusal)
    }
}
