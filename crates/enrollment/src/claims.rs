//! What a certificate of the cluster's own CA says about its node. It stands in a URI among the alternative names.

use std::collections::BTreeMap;

use akrida_state::enrollment::{EnrolledNode, NodeRole};
use akrida_state::member::Address;
use url::form_urlencoded;
use x509_parser::prelude::GeneralName;

const PREFIX: &str = "akrida://node/?";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Claims {
    pub role: NodeRole,
    pub name: String,
    /// That of its enrollment: a node that is removed and joins again gets another one.
    pub serial: u64,
    /// Of a master.
    pub address: Option<Address>,
    pub lifetime_s: u64,
}

impl Claims {
    #[must_use]
    pub fn from_node(name: &str, node: &EnrolledNode, lifetime_s: u64) -> Self {
        Self { role: node.role, name: name.to_owned(), serial: node.serial, address: node.address.clone(), lifetime_s }
    }

    /// `None` for a certificate (DER) of an operator's own CA.
    #[must_use]
    pub fn read(certificate: &[u8]) -> Option<Self> {
        let (_, certificate) = x509_parser::parse_x509_certificate(certificate).ok()?;
        let query =
            certificate.subject_alternative_name().ok()??.value.general_names.iter().find_map(|name| match name {
                GeneralName::URI(uri) => uri.strip_prefix(PREFIX),
                _ => None,
            })?;
        let values = BTreeMap::from_iter(form_urlencoded::parse(query.as_bytes()));
        let value = |key: &str| values.get(key).map(|value| &**value);
        let address = || {
            let (port, web_port) = (value("port")?.parse().ok()?, value("web_port")?.parse().ok()?);
            Some(Address { host: value("host")?.into(), port, web_port })
        };
        Some(Self {
            role: NodeRole::parse(value("role")?)?,
            name: value("name")?.to_owned(),
            serial: value("serial")?.parse().ok()?,
            address: address(),
            lifetime_s: value("lifetime_s")?.parse().ok()?,
        })
    }

    pub(crate) fn to_uri(&self) -> String {
        let mut query = form_urlencoded::Serializer::new(String::new());
        query.append_pair("role", self.role.as_str()).append_pair("name", &self.name);
        query.append_pair("serial", &self.serial.to_string()).append_pair("lifetime_s", &self.lifetime_s.to_string());
        if let Some(Address { host, port, web_port }) = &self.address {
            query.append_pair("host", host).append_pair("port", &port.to_string());
            query.append_pair("web_port", &web_port.to_string());
        }
        format!("{PREFIX}{}", query.finish())
    }
}
