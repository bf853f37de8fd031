//! Which parts of a bundle hold secrets.

use akrida_kind::bundle_file::{ReadLarge, has_encrypted_files, is_key};
use akrida_model::bundle::{Bundle, BundleKind, BundlePart};
use akrida_notice::{Code, Notice};
use akrida_scenario::model::Scenario;
use akrida_text::environment::EnvironmentVariable;
use akrida_text::url_credentials::without_login;

use crate::kinds;

/// The parts that masters encrypt.
#[must_use]
pub fn find(bundle: &Bundle, read_large: &ReadLarge) -> Vec<BundlePart> {
    // Files of code are compared while they are stored.
    let is_code = bundle.kind.has_outline();
    let scenario = if is_code { None } else { kinds::unpack(bundle, read_large).ok() };
    // One that does not compile here counts as secret throughout.
    let has_literal = scenario.as_ref().map_or(!is_code, |scenario| {
        scenario.secrets.has_literal
            || (matches!(bundle.kind, BundleKind::Scenario(_)) && has_credential_field(&bundle.text))
            || akrida_scenario::hosts::base_urls(scenario).any(|host| has_login(host) && bundle.text.contains(host))
    });
    let is_secret = |(part, content): &(BundlePart, &[u8])| match part {
        BundlePart::Text => {
            has_literal
                || is_code
                    && (kinds::for_bundle(bundle).take_secrets(&mut bundle.clone()).is_some()
                        || bundle.selection.host.as_deref().is_some_and(has_login))
        }
        BundlePart::File(name) => {
            has_literal
                || is_key(bundle, name)
                || EnvironmentVariable::parse(name).is_some()
                || scenario.iter().flat_map(|scenario| list_secret_files(scenario)).any(|file| *file == **name)
        }
        BundlePart::Host | BundlePart::Against | BundlePart::ClassHost(_) => {
            has_login(&String::from_utf8_lossy(content))
        }
    };
    bundle.parts().filter(is_secret).map(|(part, _)| part).collect()
}

/// The notice of a data file with secrets that travels in plain chunks. Its sender then encrypts all large files if
/// the cluster can read them, because the project of a locustfile may hold a copy.
#[must_use]
pub fn find_unprotected(bundle: &Bundle, scenario: &Scenario) -> Option<Notice> {
    let is_chunked = |file: &&str| bundle.kind.has_outline() || bundle.large_files.contains_key(*file);
    let file = list_secret_files(scenario).find(is_chunked).filter(|_| !has_encrypted_files(bundle))?;
    let text = format!(
        "{file} has a secret column, and masters store it in plain text: send it again, with masters, workers and client \
         of version 0.3.0 or later"
    );
    Some(Notice::new(Code::SecretsInPlainText, text))
}

fn list_secret_files(scenario: &Scenario) -> impl Iterator<Item = &str> {
    scenario.feeders.iter().filter(|feeder| scenario.secrets.has_secret_column(feeder)).map(|feeder| &*feeder.file)
}

fn has_login(host: &str) -> bool {
    without_login(host) != host
}

/// A password in a body or in a URL, which is no template, variable or path of an extraction.
fn has_credential_field(text: &str) -> bool {
    let is_literal =
        |value: &String| value.len() > "false".len() && !value.contains('{') && !value.starts_with(['$', '[']);
    akrida_samples::mask::find_in_message(&[], text.as_bytes()).iter().any(is_literal)
}

#[cfg(test)]
mod tests {
    use akrida_api::RunParams;
    use akrida_kind::bundle_file::{Files, LargeFile, no_large_files};
    use akrida_model::bundle::{BundleSelection, FileContent};
    use akrida_model::settings::Capabilities;
    use akrida_scenario::Format;
    use akrida_state::command::WorkerPolicy;

    use super::*;
    use crate::run_spec;

    #[test]
    fn a_run_warns_of_plain_files_and_excludes_earlier_workers_from_encrypted_ones() {
        const ROWS: &[u8] = b"password\nhunter-22\n";
        let bundle = Bundle {
            name: "s.yml".into(),
            kind: BundleKind::Scenario(Format::Yaml),
            text: "host: http://a\ndata: { row: a.csv }\nusers: { A: { tasks: { t: GET / } } }".into(),
            files: [].into(),
            selection: BundleSelection::default(),
            large_files: [].into(),
        };
        let large = LargeFile::of_bytes(ROWS.to_vec());
        let readable = Bundle { large_files: [("a.csv".into(), large.chunked.clone())].into(), ..bundle.clone() };
        let read_large: ReadLarge = std::sync::Arc::new(|_| Ok(ROWS.to_vec()));
        let scenario = kinds::unpack(&readable, &read_large).unwrap();
        let plain = Files::new([].into(), [("a.csv".into(), large)].into()).packed_with(bundle, scenario);
        let [encrypted, plain] = [plain.encrypt().unwrap(), plain].map(|one| {
            run_spec::for_cluster(&one.scenario, &RunParams::default(), one.bundle, WorkerPolicy::default()).unwrap()
        });
        let earlier = Capabilities::default();
        assert!(
            plain.notices.to_codes() == [Code::SecretsInPlainText]
                && plain.settings.find_unsupported(&earlier).is_empty()
        );
        assert!(encrypted.notices.is_empty());
        assert_eq!(encrypted.settings.find_unsupported(&earlier), ["encrypted data files"]);
        assert!(encrypted.settings.find_unsupported(&Capabilities::own()).is_empty());
    }

    #[test]
    fn a_file_is_secret_if_a_column_fills_a_password() {
        for (body, is_secret) in [
            ("form: { password: '{{ row.Kennwort }}' }", true),
            ("json: { login: { password: '{{ row.Kennwort }}' } }", true),
            ("json: { api_key: 'k-{{ row.Kennwort }}' }", true),
            ("json: { city: '{{ row.Kennwort }}' }", false),
        ] {
            let users = format!("users: {{ A: {{ tasks: {{ t: [{{ post: /, {body} }}] }} }} }}");
            let bundle = Bundle {
                name: "s.yml".into(),
                kind: BundleKind::Scenario(Format::Yaml),
                text: format!("host: http://a\ndata: {{ row: a.csv }}\n{users}").into(),
                files: [("a.csv".into(), FileContent(b"Kennwort\nhunter-22\n".as_slice().into()))].into(),
                selection: BundleSelection::default(),
                large_files: [].into(),
            };
            let expected = Vec::from_iter(is_secret.then(|| BundlePart::File("a.csv".into())));
            assert_eq!(find(&bundle, &no_large_files()), expected, "{body}");
        }
    }

    #[test]
    fn only_a_credential_that_is_spelled_out_counts() {
        for text in
            ["json: { password: hunter-22 }", r#"{"password": "hunter-22"}"#, "proxy: http://ann:hunter-22@proxy.test"]
        {
            assert!(has_credential_field(text), "{text}");
        }
        for text in [
            "password: '{{ row.password }}'",
            "token: ${TOKEN}",
            "token: { json: $.token, secret: true }",
            "token:\n  header: X-Token",
            "secret: [tenant]",
        ] {
            assert!(!has_credential_field(text), "{text}");
        }
    }
}
