//! Workers install the requirements of a project, here from wheels inside it.

use std::fs;
use std::process::Command;

use crate::system::locust::projects::{Shop, locustfile};
use crate::system::locust::python_locust::environment;

/// Writes the wheel of a package `catalog`. Arguments: the directory and the version.
const WHEEL: &str = r#"
import sys, zipfile
directory, version = sys.argv[1:]
with zipfile.ZipFile(f"{directory}/catalog-{version}-py3-none-any.whl", "w") as wheel:
    wheel.writestr("catalog.py", f"NAME = 'catalog-{version}'")
    info = f"catalog-{version}.dist-info"
    wheel.writestr(f"{info}/METADATA", f"Metadata-Version: 2.1\nName: catalog\nVersion: {version}\n")
    wheel.writestr(f"{info}/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n")
    wheel.writestr(f"{info}/RECORD", "")
"#;

/// Workers that install from the directory `wheels` of the project, which has two versions of `catalog`.
fn shop(workers: &[(&str, &str)], installs: &str) -> Shop {
    let shop = Shop::start(workers, &[("AKRIDA_INSTALL_REQUIREMENTS", installs), ("PIP_NO_INDEX", "1")]);
    // The sender does not have the package.
    shop.write("locustfile.py", locustfile("", "__import__('catalog').NAME"));
    fs::create_dir(shop.directory.join("wheels")).unwrap();
    for version in ["1.0", "2.0"] {
        let mut python = Command::new(environment().join("bin/python"));
        assert!(python.args(["-c", WHEEL, "wheels", version]).current_dir(&shop.directory).status().unwrap().success());
    }
    shop
}

#[test]
fn requirements_are_installed_once_for_each_content() {
    let shop = shop(&[("worker-1", "-")], "true");
    let run = || shop.run(&["--project", "."]);
    let installations = || shop.cluster.worker_log(0).matches("requirements installed").count();
    shop.write("requirements.txt", "--find-links wheels\nlocust\ncatalog==1.0\n");
    run().assert_requested("catalog-1.0");
    shop.write("unrelated.py", "");
    run().assert_requested("catalog-1.0");
    assert_eq!(installations(), 1);

    // As if the installation had been interrupted.
    let environments = fs::read_dir(shop.cluster.directory().join("data/worker-1/environments")).unwrap();
    let environment = environments.map(|entry| entry.unwrap().path()).find(|path| path.is_dir()).unwrap();
    fs::remove_file(environment.join("ready")).unwrap();
    fs::remove_dir_all(environment.join("venv/lib")).unwrap();
    run().assert_requested("catalog-1.0");

    fs::remove_file(shop.directory.join("requirements.txt")).unwrap();
    shop.write("pyproject.toml", "[project]\ndependencies = ['./wheels/catalog-2.0-py3-none-any.whl']");
    run().assert_requested("catalog-2.0");
    assert_eq!(installations(), 3);
}

#[test]
fn two_workers_with_one_data_directory_install_once() {
    let shop = shop(&[("worker-1", "-"), ("worker-2", "-")], "true");
    let data = shop.cluster.directory().join("data");
    fs::create_dir_all(data.join("worker-1")).unwrap();
    std::os::unix::fs::symlink("worker-1", data.join("worker-2")).unwrap();
    shop.write("requirements.txt", "--find-links wheels\ncatalog\n");
    let ended = shop.run(&["--project", "."]);
    ended.assert_requested("catalog-2.0");
    assert!(!ended.output.contains("Excluded"), "{}", ended.output);
    let logs = shop.cluster.worker_log(0) + &shop.cluster.worker_log(1);
    assert_eq!(logs.matches("requirements installed").count(), 1, "{logs}");
}

#[test]
fn a_requirement_that_cannot_be_installed_is_named_with_its_worker() {
    let shop = shop(&[("worker-1", "-")], "true");
    shop.write("requirements.txt", "--find-links wheels\ncatalog==3.0\n");
    let ended = shop.run(&["--project", "."]);
    assert_eq!(ended.code, Some(1), "{}", ended.output);
    ended.assert_has(&[
        "worker-1: cannot install requirements.txt: pip failed",
        "No matching distribution found for catalog",
    ]);
}

#[test]
fn nothing_is_installed_without_the_option() {
    let shop = shop(&[("worker-1", "-")], "false");
    shop.write("requirements.txt", "--find-links wheels\ncatalog\n");
    shop.write("locustfile.py", locustfile("import importlib.util", "str(importlib.util.find_spec('catalog'))"));
    shop.run(&["--project", "."]).assert_requested("None");
    assert!(!shop.cluster.directory().join("data/worker-1/environments").exists());
}
