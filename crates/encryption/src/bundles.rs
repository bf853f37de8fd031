//! Encrypts and decrypts the parts of a bundle, and the values of a setup.

use std::sync::Arc;

use akrida_model::bundle::{Bundle, BundlePart, FileContent};
use akrida_model::hooks::HookValues;

use crate::Keyring;

impl Keyring {
    /// Encrypts these parts, if there is a key.
    #[must_use]
    pub fn encrypt_bundle(&self, bundle: &Arc<Bundle>, parts: &[BundlePart]) -> Arc<Bundle> {
        replace(bundle, parts, |plain| self.encrypt(plain).map(String::into_bytes))
    }

    /// Parts whose key is missing stay as they are; [`Bundle::check_decrypted`] names them.
    #[must_use]
    pub fn decrypt_bundle(&self, bundle: &Arc<Bundle>) -> Arc<Bundle> {
        replace(bundle, &bundle.encrypted_parts(), |stored| self.decrypt(stored))
    }

    /// Encrypts the values of a setup, if there is a key.
    pub fn encrypt_values(&self, values: &mut HookValues) {
        if !values.0.is_empty()
            && let Some(stored) = self.encrypt(values.0.as_bytes())
        {
            values.0 = stored.into();
        }
    }

    /// Values whose key is missing stay as they are.
    pub fn decrypt_values(&self, values: &mut HookValues) {
        if let Some(plain) = self.decrypt(values.0.as_bytes()) {
            values.0 = String::from_utf8_lossy(&plain).into();
        }
    }
}

fn replace(bundle: &Arc<Bundle>, parts: &[BundlePart], convert: impl Fn(&[u8]) -> Option<Vec<u8>>) -> Arc<Bundle> {
    let mut result = Arc::clone(bundle);
    for (part, content) in bundle.parts().filter(|(part, _)| parts.contains(part)) {
        let Some(bytes) = convert(content) else { continue };
        let (changed, text) = (Arc::make_mut(&mut result), || String::from_utf8_lossy(&bytes).into_owned());
        match part {
            BundlePart::Text => changed.text = text().into(),
            BundlePart::File(name) => drop(changed.files.insert(name, FileContent(bytes.into()))),
            BundlePart::Host => changed.selection.host = Some(text()),
            BundlePart::Against => changed.selection.against = Some(text()),
            BundlePart::ClassHost(at) => changed.selection.changes[at].host = Some(text()),
        }
    }
    result
}
