//! The leader gives a vote to each master that has joined with a token, once both reach each other.

use std::sync::Arc;
use std::time::Duration;

use akrida_api::AddMember;
use akrida_web::{MasterControl, MemberChange};
use tokio::time::sleep;

use crate::master::control::Control;

const POLL: Duration = Duration::from_millis(250);

pub(crate) async fn admit_joined_masters(control: Arc<Control>) {
    loop {
        sleep(POLL).await;
        let Some(member) = find_waiting(&control).await else { continue };
        let name = member.name.clone();
        match control.change_members(MemberChange::Add(member), None).await {
            Ok(()) => tracing::info!(master = %name, "a master has joined, and has a vote"),
            Err(error) => tracing::debug!(master = %name, %error, "a master that has joined has no vote yet"),
        }
    }
}

async fn find_waiting(control: &Control) -> Option<AddMember> {
    let (raft, enrollment) = (control.raft_status().borrow().clone(), control.enrollment());
    let group = raft.group.as_ref().filter(|group| group.leads)?;
    let members = |name| group.members.iter().filter(move |member| member.name.as_ref() == Some(name));
    for (name, address) in enrollment.masters().filter(|(name, _)| members(name).all(|member| !member.is_voter)) {
        let is_learner = members(name).next().is_some();
        if !control.peer_status().peers.is_up(name)
            || !is_learner && raft.joiners.iter().all(|joiner| joiner.name != *name)
        {
            continue;
        }
        // One that an operator has just removed from the group is enrolled for a moment longer.
        let wanted = Arc::clone(name);
        let was_removed = control.inspect(move |snapshot| {
            let is_listed = snapshot.state.members().iter().any(|member| member.name == wanted && member.has_joined());
            is_listed || !snapshot.state.enrollment().nodes().contains_key(&wanted)
        });
        if is_learner || was_removed.await == Ok(false) {
            let (name, host) = (name.to_string(), address.host.to_string());
            return Some(AddMember { name, host, port: address.port, web_port: address.web_port, priority: 0 });
        }
    }
    None
}
