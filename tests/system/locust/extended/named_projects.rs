//! A locustfile project that is stored under a name, and repeated.

use std::fs;

use crate::system::locust::projects::{Shop, locustfile};
use crate::system::locust::python_locust::environment;

fn akrida(shop: &Shop, line: &str) -> (Option<i32>, String) {
    let mut command = shop.cluster.command(&line.split(' ').collect::<Vec<_>>());
    command.env("AKRIDA_MASTERS", shop.cluster.addresses()).env("AKRIDA_PYTHON", environment());
    let output = command.current_dir(&shop.directory).output().unwrap();
    (output.status.code(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

#[test]
fn a_project_runs_by_name_and_again_without_its_sender() {
    let shop = Shop::start(&[("w1", "-")], &[]);
    let expect = |line: &str, code, text: &str| {
        let (exit, output) = akrida(&shop, line);
        assert!(exit == Some(code) && output.contains(text), "{line}: {exit:?} {output}");
    };
    shop.write("locustfile.py", locustfile("", "open('page.txt').read()"));
    shop.write("page.txt", "/first-version");
    expect("scenarios save shop -f locustfile.py --project .", 0, "saved scenario shop");
    expect("scenarios start shop", 0, "/first-version");
    shop.write("page.txt", "/second-version");
    expect("scenarios save shop -f locustfile.py --project .", 0, "saved scenario shop");
    fs::remove_file(shop.directory.join("page.txt")).unwrap();
    expect("runs again", 0, "/first-version");
    expect("scenarios start shop", 0, "/second-version");

    let listener = "from locust import events\nevents.test_start.add_listener(lambda **_: None)";
    shop.write("hosted.py", locustfile(listener, "'/hosted'"));
    expect("run -f hosted.py", 0, "/hosted");
    expect("runs again", 1, "cannot be repeated: no master can host its master-side code");
}
