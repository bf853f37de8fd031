//! Secrets are read, and never shown by mistake.

use akrida::config::credentials::Proof;
use akrida::config::secret::Secret;

use super::machine::Machine;

const FILE: &str = "
master_cluster: { nodes: [{ name: a, host: 10.0.0.1 }] }
master:
  web: { auth_credentials: 'ann:${PASSWORD}' }
  cluster: { secret: '${SECRET}' }
";

fn machine() -> Machine {
    Machine::default().variable("PASSWORD", "pa:ss-hidden").variable("SECRET", "cluster-hidden-secret")
}

#[test]
fn secrets_are_masked_wherever_settings_are_shown() {
    let config = machine().master(FILE, "");
    assert_eq!(config.secret.as_ref().unwrap().expose(), "cluster-hidden-secret");
    assert_eq!(config.web.users[0].proof, Proof::Password(Secret::new("pa:ss-hidden")));
    let hash = machine().master("master: { web: { auth_hash: 'ann:$argon2id$hidden' } }", "");
    assert_eq!(hash.web.users[0].proof, Proof::Hash(Secret::new("$argon2id$hidden")));
    let written = machine().read(FILE).unwrap();
    let worker = machine().worker("worker: { cluster: { secret: '${SECRET}' } }");
    for shown in [
        config.settings_text(),
        format!("{config:?}"),
        format!("{written:?}"),
        hash.settings_text(),
        format!("{hash:?}"),
        worker.settings_text(),
        format!("{worker:?}"),
        config.warnings.join("\n"),
    ] {
        assert!(!shown.contains("hidden"), "{shown}");
    }
    assert!(config.settings_text().contains("- name: \"ann\"\n        password: \"***\""));
    assert!(config.settings_text().contains("secret: \"***\""));
}

#[test]
fn a_line_break_after_a_secret_in_a_variable_is_no_part_of_it() {
    let machine = machine().variable("PASSWORD", "pa:ss\n").variable("SECRET", "sixteen characters or more\r\n");
    let config = machine.master(FILE, "");
    assert_eq!(config.web.users[0].proof, Proof::Password(Secret::new("pa:ss")));
    assert_eq!(config.secret, Some(Secret::new("sixteen characters or more")));
    let problems = machine.variable("SECRET", "\n").problems(FILE);
    assert!(problems.concat().contains("the variable SECRET is not set"), "{problems:?}");
}

#[test]
fn a_secret_in_a_variable_may_look_like_a_number_or_a_switch() {
    let machine = Machine::default().variable("DIGITS", "0123456789012345").variable("WORD", "True");
    let users = "auth_users: [{ name: ann, password: '${DIGITS}' }, { name: bob, password: '${WORD}' }]";
    let secrets = "secret: '${DIGITS}', worker_secret: '${WORD}'";
    let config = machine.master(&format!("master: {{ web: {{ {users} }}, cluster: {{ {secrets} }} }}"), "");
    let [digits, word] = ["0123456789012345", "True"].map(Secret::new);
    assert_eq!((config.secret.as_ref(), config.worker_secret.as_ref()), (Some(&digits), Some(&word)));
    let proofs: Vec<_> = config.web.users.into_iter().map(|user| user.proof).collect();
    assert_eq!(proofs, [Proof::Password(digits.clone()), Proof::Password(word)]);
    assert_eq!(machine.worker("worker: { cluster: { secret: '${DIGITS}' } }").secret, Some(digits));
}

#[test]
fn a_secret_may_be_in_a_file_beside_the_configuration() {
    let text = "worker: { cluster: { secret_file: keys/secret } }";
    let config = Machine::default().file("etc/keys/secret", b"from a file\n").worker(text);
    assert_eq!(config.secret.unwrap().expose(), "from a file");
    let path = "worker.cluster.secret_file";
    assert_eq!(
        Machine::default().problems(text),
        [format!("1:35: {path}: etc/keys/secret cannot be read: entity not found")]
    );
    for (content, message) in [(&b"\n"[..], "the secret is empty"), (b"\xff", "etc/keys/secret is not valid UTF-8")] {
        let machine = Machine::default().file("etc/keys/secret", content);
        assert_eq!(machine.problems(text), [format!("1:35: {path}: {message}")]);
    }
}

#[test]
fn masters_may_expect_another_secret_of_workers() {
    let text = "master: { cluster: { secret: hidden-from-workers, worker_secret_file: keys/secret } }";
    let config = Machine::default().file("etc/keys/secret", b"hidden-in-a-file\n").master(text, "");
    assert_eq!(config.worker_secret.as_ref().unwrap().expose(), "hidden-in-a-file");
    let shown = config.settings_text();
    assert!(shown.contains("worker_secret: \"***\"") && !shown.contains("hidden"), "{shown}");
    let alone = Machine::default().problems("master: { cluster: { worker_secret: hidden } }");
    assert_eq!(alone.len(), 1, "{alone:?}");
    assert!(alone[0].contains("master.cluster.worker_secret: `secret` is also required"), "{alone:?}");
    let of_worker = Machine::default().problems("worker: { cluster: { worker_secret: hidden } }");
    assert!(of_worker.len() == 1 && of_worker[0].contains("secret, secret_file, tls"), "{of_worker:?}");
}

#[test]
fn no_message_repeats_a_secret() {
    for text in [
        "master: { web: { auth_credentials: hidden } }",
        "master: { web: { auth_credentials: ':hidden' } }",
        "master: { web: { auth_hash: hidden } }",
        "master: { web: { auth_credentials: 'a:hidden${' } }",
        "master: { web: { auth_credentials: 'a:${hidden!}' } }",
        "master: { web: { auth_credentials: 'a:${UNSET_${hidden}' } }",
        "master: { web: { auth_credentials: 'a:hidden', auth_hash: 'a:hidden' } }",
        "master: { web: { auth_credentials: [hidden] } }",
        "master: { web: { auth_credentials: 4711, auth_users: [{ name: a, password: 4711 }] } }",
        "master: { web: { auth_hash: 4711 }, cluster: { secret: 4711 } }",
        "worker: { cluster: { secret: 47.11 } }",
        "master: { web: { auth_users: [{ name: a, password: hidden, hash: hidden }] } }",
        "master: { web: { auth_users: [{ name: a, password: [hidden] }, { password: hidden }, hidden] } }",
        "master: { cluster: { secret: [hidden] } }",
        "master: { cluster: 'secret hidden', web: 'auth_hash:hidden' }",
        "worker: { cluster: 'secret:hidden' }",
        "master: { cluster: { secret: hidden, secret_file: hidden } }",
        "master: { cluster: { secret: hidden, worker_secret: hidden, worker_secret_file: hidden } }",
        "master: { cluster: { secret: '${UNSET}hidden' } }",
    ] {
        let problems = Machine::default().problems(text);
        assert!(
            !problems.is_empty() && !["hidden", "4711", "47.11"].iter().any(|it| problems.concat().contains(it)),
            "{text}: {problems:?}"
        );
    }
}
