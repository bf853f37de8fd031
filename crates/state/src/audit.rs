//! The audit: the latest actions and logins, by whom, and what came of them.

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::access::AccessChange;
use crate::command::{Command, Refusal};
use crate::enrollment::EnrollmentChange;
use crate::library::LibraryChange;
use crate::owner::Owner;
use crate::{ClusterState, Entry, limits};

/// Who asks for something.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Author {
    /// The name of a person, or `token:` and that of an API token.
    pub who: Arc<str>,
    /// The address that the request came from.
    pub from: Arc<str>,
    /// What the request was, in a word or two and without secrets; "" for what masters do by themselves.
    pub what: Arc<str>,
    /// Whether the caller may change only what they own. From cluster version 5 on.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_restricted: bool,
}

/// An action or a login.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Audited {
    /// Its number: 1 for the first one ever.
    pub number: u64,
    /// When, in milliseconds since the Unix epoch by the clock of the master that led.
    pub time_ms: u64,
    /// Who, from where, and what.
    pub author: Author,
    /// What exactly, such as the run.
    pub detail: Arc<str>,
    /// Why it was refused; `None` if it was done.
    pub refusal: Option<Arc<str>>,
}

/// The latest of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Audit {
    noted: u64,
    /// Oldest first.
    latest: VecDeque<Audited>,
    /// Those who were rejected, oldest first: however many they are, they push out nothing else.
    not_let_in: VecDeque<Audited>,
}

impl Audit {
    /// Notes an entry that a client asked for, the other `owner` that it concerns, and why it was refused if it was.
    pub(super) fn note(&mut self, entry: &Entry, owner: Option<Owner>, refusal: Option<&Refusal>) {
        let Some(author) = author_of(entry) else { return };
        self.noted += 1;
        let (kept, most) = match refusal {
            Some(Refusal::NotLetIn) => (&mut self.not_let_in, limits::AUDIT_NOT_LET_IN_MAX),
            _ => (&mut self.latest, limits::AUDIT_KEPT_MAX),
        };
        if kept.len() >= most {
            kept.pop_front();
        }
        let detail = detail_of(&entry.command);
        kept.push_back(Audited {
            number: self.noted,
            time_ms: entry.time_ms,
            author: author.clone(),
            detail: match owner {
                Some(owner) if detail.is_empty() => format!("owned by {owner}").into(),
                Some(owner) => format!("{detail}, owned by {owner}").into(),
                None => detail.into(),
            },
            refusal: refusal.map(|refusal| refusal.to_string().into()),
        });
    }

    /// How many there have ever been.
    #[must_use]
    pub fn noted(&self) -> u64 {
        self.noted
    }

    /// What was done after the action of this number, oldest first. Who was rejected has done nothing.
    pub fn actions_after(&self, number: u64) -> impl Iterator<Item = &Audited> {
        self.latest.range(self.latest.partition_point(|audited| audited.number <= number)..)
    }

    /// The newest first.
    #[must_use]
    pub fn newest(&self) -> Vec<&Audited> {
        let mut all: Vec<_> = self.latest.iter().chain(&self.not_let_in).collect();
        all.sort_unstable_by_key(|audited| Reverse(audited.number));
        all
    }
}

impl ClusterState {
    /// What was done recently, and by whom.
    #[must_use]
    pub fn audit(&self) -> &Audit {
        &self.audit
    }
}

/// Who requested an entry; `None` for entries that masters propose on their own.
pub(super) fn author_of(entry: &Entry) -> Option<&Author> {
    let author = match (&entry.request, &entry.command) {
        (Some(request), _) => request.author.as_deref()?,
        (None, Command::Access { author, .. }) => author,
        (None, _) => return None,
    };
    Some(author).filter(|author| !author.what.is_empty())
}

/// What a command does, for people; no secret can be in it.
fn detail_of(command: &Command) -> String {
    match command {
        Command::StartRun { run, spec } => format!("{run}: {}, {} users", spec.scenario, spec.plan.users_max()),
        Command::EditRun { run, users, .. } => format!("{run}: {users} users"),
        Command::ResetStatistics { run, .. } | Command::StopRun { run, .. } | Command::Dequeue { run, .. } => {
            run.to_string()
        }
        Command::Library(LibraryChange::Save { name, .. } | LibraryChange::Delete { name }) => name.to_string(),
        Command::Library(LibraryChange::SetBaseline { run, .. } | LibraryChange::DeleteRun { run }) => run.to_string(),
        Command::Schedule { name, .. } => name.to_string(),
        Command::ReadmitWorker { worker } => worker.to_string(),
        Command::Enrollment(EnrollmentChange::CreateToken { id, role, .. }) => format!("{id}, for a {role}"),
        Command::Enrollment(EnrollmentChange::RevokeToken { id }) => id.to_string(),
        Command::Enrollment(EnrollmentChange::Enroll(applicant)) => {
            format!("{}, as a {}", applicant.name, applicant.role)
        }
        Command::Settings(change) => change.summary.to_string(),
        Command::Access { change, .. } => match change {
            AccessChange::MakeToken { name, .. } | AccessChange::RevokeToken { name } => name.to_string(),
            AccessChange::CloseSessionsOf { user } | AccessChange::SetSuspended { user, .. } => user.to_string(),
            AccessChange::OpenCommandLineSession { command_line, .. } => {
                format!("{} at {}", command_line.machine, command_line.from)
            }
            _ => String::new(),
        },
        _ => String::new(),
    }
}
