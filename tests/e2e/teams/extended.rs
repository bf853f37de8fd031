//! Backups of named scenarios, and a cluster without authentication. Only `scripts/test.sh --full` runs these.

use std::fmt::Write as _;
use std::fs;
use std::io::Write as _;
use std::process::Stdio;

use super::{expect, printed_json};
use crate::support::cluster::{Cluster, Options};
use crate::support::target::Target;

#[test]
fn a_restored_cluster_runs_a_named_scenario_with_its_large_file() {
    let target = Target::start(&[]);
    let mut cluster = Cluster::start(&Options { masters: 1, ..Options::default() }, &["worker-1"]);
    let file = |name: &str| cluster.directory().join(name);
    let mut rows = String::from("id,padding\n");
    (1..=5).for_each(|row| writeln!(rows, "{row},{}", row.to_string().repeat(300_000)).unwrap());
    fs::write(file("rows.csv"), rows).unwrap();
    let scenario = "data: { rows: { file: rows.csv, pick: unique, on_exhausted: stop_run } }\n\
                    users: { A: { tasks: { t: 'GET /products/{{ rows.id }}' } } }";
    fs::write(file("rows.yml"), scenario).unwrap();
    expect(&cluster, "ann", &format!("scenarios save rows -f rows.yml -H {}", target.url()), 0);
    expect(&cluster, "ann", &format!("run -f rows.yml -H {}", target.url()), 0);
    fs::remove_file(file("rows.csv")).unwrap();
    let saved = cluster.operate_by(&cluster.addresses(), &["snapshot", "-"]);
    assert!(String::from_utf8_lossy(&saved.stderr).contains("bytes of large files"), "{saved:?}");
    let whole = saved.stdout;
    fs::write(file("cut"), &whole[..whole.len() - 1_000]).unwrap();

    cluster.kill_master(0);
    cluster.kill_worker(0);
    fs::remove_dir_all(cluster.directory().join("data")).unwrap();
    let restore = |file: &str| format!("cluster restore {file} --config masters.yml --node master-1");
    assert!(expect(&cluster, "ann", &restore("cut"), 2).contains("its data files are cut off"));
    let mut from_pipe = cluster.command(&Vec::from_iter(restore("-").split(' ')));
    let mut from_pipe = from_pipe.stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    from_pipe.stdin.take().unwrap().write_all(&whole).unwrap();
    let restored = from_pipe.wait_with_output().unwrap();
    assert!(restored.status.success() && !String::from_utf8_lossy(&restored.stderr).contains("lacks"), "{restored:?}");
    cluster.start_master(0);
    cluster.leader();
    cluster.start_worker(0);
    cluster.await_workers(1);
    expect(&cluster, "bob", "runs again", 0);
    expect(&cluster, "bob", "scenarios start rows", 0);
    assert_eq!(target.received(), 15);
    let runs = printed_json(&cluster, "runs list --json");
    assert_eq!([0, 1, 2].map(|run| &runs[run]["owner"]), ["bob@127.0.0.1", "bob@127.0.0.1", "ann@127.0.0.1"]);
    assert_eq!([0, 1, 2].map(|run| &runs[run]["scenario"]), ["rows", "rows.yml", "rows.yml"]);

    // A file that is lost does not cost the backup.
    fs::remove_dir_all(cluster.data(0).join("files")).unwrap();
    assert!(expect(&cluster, "ann", "cluster snapshot partial", 0).contains("the backup lacks large files of rows"));
    assert!(expect(&cluster, "bob", "runs again", 1).contains("its large files are no longer stored"));
}
