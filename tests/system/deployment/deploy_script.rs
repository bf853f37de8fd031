//! The script that deploys on Kubernetes, with a kubectl that only notes what it is told.

use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Command, Output};

use super::{sources, text_of};

/// A kubectl that renders what it is asked to, and notes what it is to apply.
const KUBECTL: &str = "#!/bin/sh
case \"$1 $2\" in
  kustomize*) exec \"$REAL\" \"$@\" ;;
  api-versions*) echo \"$APIS\"; exit ;;
  'get secret') exit 1 ;;
esac
echo \"kubectl $*\" >>\"$LOG\"
case \"$*\" in
  *--dry-run=client*) echo 'kind: Namespace' ;;
  *--from-env-file*) cat >/dev/null ;;
  'apply -f -') cat >>\"$LOG\" ;;
  'apply -f '*) cat \"$3\" >>\"$LOG\" ;;
esac
";

/// Runs the script that deploys, with that kubectl, which has its log in this directory.
fn deploy(directory: &Path, variables: &[(&str, &str)]) -> Output {
    let kubectl = directory.join("kubectl");
    fs::write(&kubectl, KUBECTL).unwrap();
    fs::set_permissions(&kubectl, fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = Command::new(sources().join("scripts/deploy-distributed.sh"));
    let path = format!("{}:{}", directory.display(), std::env::var("PATH").unwrap());
    command.env("PATH", path).env("LOG", directory.join("log"));
    command.env("REAL", sources().join("target/tools/deployment/bin/kubectl"));
    command.envs(variables.iter().copied()).output().unwrap()
}

#[test]
fn the_autoscaler_asks_for_users_only_where_somebody_answers() {
    for (apis, answers) in [("apps/v1", false), ("apps/v1\ncustom.metrics.k8s.io/v1beta1", true)] {
        let directory = tempfile::tempdir().unwrap();
        let output = deploy(directory.path(), &[("APIS", apis)]);
        assert!(output.status.success(), "{}", text_of(&output));
        assert_eq!(text_of(&output).contains("goes by CPU and memory, not by users"), !answers, "{apis}");
        let done = fs::read_to_string(directory.path().join("log")).unwrap();
        assert!(done.contains("averageUtilization: 80\n"), "{done}");
        assert_eq!(done.contains("name: locust_users_per_worker\n"), answers, "{apis}\n{done}");
    }
}

#[test]
fn the_script_deploys_what_its_variables_say() {
    let directory = tempfile::tempdir().unwrap();
    let deploy = |variables: &[(&str, &str)]| deploy(directory.path(), variables);
    let output = deploy(&[
        ("NAMESPACE", "load"),
        ("IMAGE_TAG", "1.2.3"),
        ("WORKER_REPLICAS", "60"),
        ("WORKER_REPLICAS_MAX", "60"),
    ]);
    assert!(output.status.success(), "{}", text_of(&output));
    let done = fs::read_to_string(directory.path().join("log")).unwrap();
    for part in [
        "kubectl create secret generic akrida-secrets -n load ",
        "namespace: load\n",
        "image: registry.example/akrida:1.2.3\n",
        "minReplicas: 60\n",
        "maxReplicas: 60\n",
        "name: LOCUST_EXPECT_WORKERS\n          value: \"60\"\n",
        "kubectl rollout status statefulset/locust-master -n load ",
    ] {
        assert!(done.contains(part), "{part}\n{done}");
    }
    assert!(!done.contains("namespace: locust\n"));
    assert_eq!(deploy(&[("MASTER_REPLICAS", "4")]).status.code(), Some(2), "its configuration names three");
}

#[test]
fn the_autoscaler_keeps_to_the_numbers_of_workers_that_variables_say() {
    for (least, most, expected) in [("60", "", [60, 100]), ("150", "", [150, 150]), ("", "20", [10, 20])] {
        let directory = tempfile::tempdir().unwrap();
        let output = deploy(directory.path(), &[("WORKER_REPLICAS", least), ("WORKER_REPLICAS_MAX", most)]);
        assert!(output.status.success(), "{}", text_of(&output));
        let done = fs::read_to_string(directory.path().join("log")).unwrap();
        let [least, most] = expected;
        for part in [format!("  minReplicas: {least}\n"), format!("  maxReplicas: {most}\n")] {
            assert!(done.contains(&part), "{part}\n{done}");
        }
    }
    let directory = tempfile::tempdir().unwrap();
    let refused = deploy(directory.path(), &[("WORKER_REPLICAS", "60"), ("WORKER_REPLICAS_MAX", "50")]);
    assert_eq!(refused.status.code(), Some(2), "{}", text_of(&refused));
}
