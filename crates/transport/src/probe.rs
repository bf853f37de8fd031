//! Tries whether a new connection to a master works. An open one outlasts a firewall rule, a change of DNS, and its
//! certificates.

use std::net::SocketAddr;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;

use crate::addresses::resolve;
use crate::error::LinkError;
use crate::partition_switch::PartitionSwitch;
use crate::tls::LinkTls;
use crate::{limits, stream};

/// One way to reach a master.
#[derive(Clone, Copy, Debug)]
pub struct Probe<'a> {
    pub host: &'a str,
    pub port: u16,
    /// Which address of the host is this master's, if the host has several.
    pub preferred: Option<SocketAddr>,
    /// Without it, only TCP is tried, which costs the master next to nothing.
    pub tls: Option<&'a LinkTls>,
    pub partition_switch: &'a PartitionSwitch,
}

impl Probe<'_> {
    /// Connects, and closes the connection before the handshake of the link.
    ///
    /// # Errors
    /// Why no address works.
    pub async fn run(self) -> Result<(), String> {
        let overdue = LinkError::HandshakeTimeout(limits::PROBE_DEADLINE);
        let done = timeout(limits::PROBE_DEADLINE, self.try_addresses()).await;
        done.unwrap_or(Err(overdue)).map_err(|error| error.to_string())
    }

    async fn try_addresses(self) -> Result<(), LinkError> {
        let mut addresses = resolve(self.host, self.port).await?;
        if let Some(preferred) = self.preferred.filter(|preferred| addresses.contains(preferred)) {
            addresses = vec![preferred];
        }
        let mut result = Err(LinkError::NoAddressLeft);
        for address in addresses {
            result = self.try_address(address).await;
            if result.is_ok() {
                break;
            }
        }
        result
    }

    async fn try_address(self, address: SocketAddr) -> Result<(), LinkError> {
        let wait = limits::PROBE_CONNECT_TIMEOUT;
        let mut io = stream::connect(address, self.host, self.tls, wait, self.partition_switch).await?.io;
        if self.tls.is_none() {
            return Ok(());
        }
        // In TLS 1.3, a caller learns only from its first read that its certificate was refused.
        let _ = io.shutdown().await;
        match io.read(&mut [0]).await {
            Err(error) if akrida_tls::fault::of_stream(&error).is_some() => Err(error.into()),
            _ => Ok(()),
        }
    }
}
