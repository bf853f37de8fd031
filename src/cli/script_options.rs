//! Options of k6 on the command line, which are set aside for it.

use std::ffi::OsString;
use std::path::Path;

use akrida_run::kinds::{is_script, k6_takes_value};

use super::locustfile_options::{name_of, named_by, text_of};
use super::option_table;

/// Akrida's arguments, and those of k6 if a script is named. Where both have a name it is Akrida's, except after `--`.
pub(super) fn set_aside(arguments: Vec<OsString>) -> (Vec<OsString>, Vec<String>) {
    if !named_by(&arguments).is_some_and(|file| is_script(Path::new(&file))) {
        return (arguments, Vec::new());
    }
    let (mut ours, mut theirs, mut rest) = (Vec::new(), Vec::new(), arguments.into_iter().peekable());
    while let Some(argument) = rest.next() {
        let word = text_of(argument.clone());
        if word == "--" {
            theirs.extend(rest.by_ref().map(text_of));
            break;
        }
        let name = name_of(&word).unwrap_or_default();
        let value = if word == name { rest.peek().cloned().map(text_of).unwrap_or_default() } else { word.clone() };
        let is_ours = option_table::is_known(name) && !(name == "--config" && value.ends_with(".json"));
        match k6_takes_value(name).filter(|_| !is_ours) {
            Some(takes_value) => {
                let value = rest.next_if(|_| takes_value && word == name);
                theirs.extend([word].into_iter().chain(value.map(text_of)));
            }
            None => ours.push(argument),
        }
    }
    (ours, theirs)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split(line: &str) -> (String, String) {
        let (ours, theirs) = set_aside(line.split(' ').map(OsString::from).collect());
        (ours.join(" ".as_ref()).display().to_string(), theirs.join(" "))
    }

    #[test]
    fn a_name_that_both_have_is_ours_before_two_dashes() {
        let (ours, theirs) = split("akrida -f a.js -s 5 --vus 2 -eA=1 --no-thresholds --config c.json -t 3 -- -s 1s:2");
        assert_eq!(ours, "akrida -f a.js -s 5 -t 3");
        assert_eq!(theirs, "--vus 2 -eA=1 --no-thresholds --config c.json -s 1s:2");
        for line in ["akrida -f a.js --config masters.yml", "akrida -f a.py --vus 2 -- -s 1"] {
            assert_eq!(split(line), (line.to_owned(), String::new()));
        }
    }
}
