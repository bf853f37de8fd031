//! An imported Postman collection sends what newman, Postman's own runner, sends.

mod extended {
    use std::path::Path;
    use std::process::Command;

    #[test]
    fn an_imported_collection_sends_what_newman_sends() {
        let sources = Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut python = Command::new("python3");
        python.current_dir(sources.join("tests/system/postman")).args(["compare.py", env!("CARGO_BIN_EXE_akrida")]);
        python.arg(sources.join("target/tools/newman/node_modules/.bin/newman"));
        let output = python.args(["collection.json", "environment.json"]).output().expect("python3 is installed");
        let (stdout, stderr) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        assert!(output.status.success(), "{stdout}{stderr}");
        assert_eq!(stdout, "31 requests compared\n");
    }
}
