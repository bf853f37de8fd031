//! Shortens the last output of a process that failed to what a user needs.

use std::path::Path;

const HEADING: &str = "Traceback (most recent call last):";
const FRAME: &str = "  File \"";

/// The output from the first traceback on, without the frames of Locust that load the locustfile, and with paths
/// relative to the temporary directory that it was sent to.
pub(crate) fn shortened(lines: &[String], directory: Option<&Path>) -> String {
    let start = lines.iter().position(|line| line.ends_with(HEADING)).unwrap_or(0);
    let is_own = |line: &String| line.strip_prefix(FRAME).is_some_and(|frame| !is_of_loader(frame));
    let mut kept: Vec<&str> = Vec::new();
    // If no frame is the user's, all of them are of interest.
    let mut is_loading = lines.iter().any(is_own);
    let mut is_skipping = false;
    for line in &lines[start..] {
        is_loading &= !is_own(line);
        if line.starts_with(FRAME) || !line.starts_with(' ') {
            is_skipping = is_loading && line.starts_with(FRAME);
        }
        kept.extend((!is_skipping).then_some(line.as_str()));
    }
    let text = kept.join("\n");
    directory.map_or_else(|| text.clone(), |directory| text.replace(&format!("{}/", directory.display()), ""))
}

fn is_of_loader(frame: &str) -> bool {
    frame.starts_with('<') || frame.contains("-packages/locust/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_traceback_begins_in_the_locustfile() {
        let output = r#"loading
Traceback (most recent call last):
  File "<string>", line 9, in <module>
  File "/env/site-packages/locust/main.py", line 1, in main
    load(path)
  File "/tmp/sent/locustfile.py", line 2, in <module>
    import shop
  File "/env/site-packages/locust/env.py", line 3, in f
ModuleNotFoundError: No module named 'shop'"#;
        let lines: Vec<_> = output.lines().map(str::to_owned).collect();
        let expected = r#"Traceback (most recent call last):
  File "locustfile.py", line 2, in <module>
    import shop
  File "/env/site-packages/locust/env.py", line 3, in f
ModuleNotFoundError: No module named 'shop'"#;
        assert_eq!(shortened(&lines, Some(Path::new("/tmp/sent"))), expected);
        assert_eq!(shortened(&lines[..5], None).lines().count(), 4, "no frame of the user");
    }
}
