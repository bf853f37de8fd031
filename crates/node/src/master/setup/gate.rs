//! Admits the holders of certificates of the cluster's own CA, as long as they are enrolled.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use akrida_enrollment::claims::Claims;
use akrida_model::limits::MASTERS_MAX;
use akrida_state::enrollment::{Enrollment, NodeRole};
use akrida_transport::peers::PeerAddress;
use akrida_transport::tls::{CertificateGate, Revocation};
use akrida_wire::handshake::refusal::Refusal;
use akrida_wire::handshake::secret::RoleKind;
use rustls::pki_types::CertificateDer;
use tokio::sync::watch;

#[derive(Debug, Default)]
pub(crate) struct Gate {
    enrollment: OnceLock<watch::Receiver<Arc<Enrollment>>>,
    /// The masters that have called, by their serials. The state may not list them yet, and one of them may be the leader.
    callers: Mutex<BTreeMap<u64, PeerAddress>>,
}

impl Gate {
    /// Until then it admits nobody of that CA.
    pub(crate) fn open(&self, enrollment: watch::Receiver<Arc<Enrollment>>) {
        self.enrollment.get_or_init(|| enrollment);
    }

    /// The masters that have called and are still admitted, the newest last.
    pub(crate) fn list_callers(&self, enrollment: &Enrollment) -> Vec<PeerAddress> {
        let mut masters = self.callers.lock().unwrap_or_else(PoisonError::into_inner);
        masters.retain(|serial, caller| enrollment.admits(&caller.name, *serial));
        masters.values().cloned().collect()
    }
}

impl CertificateGate for Gate {
    fn observe(&self, certificate: &CertificateDer<'_>) -> Option<PeerAddress> {
        let Claims { name, serial, address, .. } = Claims::read(certificate)?;
        let address = address?;
        let caller = PeerAddress { name: name.into(), host: address.host, port: address.port };
        let mut masters = self.callers.lock().unwrap_or_else(PoisonError::into_inner);
        masters.insert(serial, caller.clone());
        if masters.len() > MASTERS_MAX {
            masters.pop_first();
        }
        Some(caller)
    }

    fn admit(&self, certificate: &CertificateDer<'_>, role: RoleKind, name: &str) -> Result<Revocation, Refusal> {
        let Some(claims) = Claims::read(certificate) else { return Ok(Box::pin(std::future::pending())) };
        let claimed = if role == RoleKind::Peer { NodeRole::Master } else { NodeRole::Worker };
        if (claims.role, claims.name.as_str()) != (claimed, name) {
            let (role, holder) = (claims.role, &claims.name);
            let reason = format!("the certificate is that of the {role} {holder}, and not of the {claimed} {name}");
            return Err(Refusal::Other(reason.into()));
        }
        let mut enrollment =
            self.enrollment.get().ok_or_else(|| Refusal::Other("the master is still starting".into()))?.clone();
        if !enrollment.borrow().admits(name, claims.serial) {
            return Err(Refusal::Removed { name: name.into() });
        }
        Ok(Box::pin(async move {
            if enrollment.wait_for(|enrollment| !enrollment.admits(&claims.name, claims.serial)).await.is_err() {
                std::future::pending().await
            }
        }))
    }
}
