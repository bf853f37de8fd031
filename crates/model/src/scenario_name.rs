//! The name of a test, which is the path of its file as it was typed.

use std::path::{Component, Path};

/// Whether two names differ at most in how their paths are spelt, as `./a.yml` and `a.yml` do.
#[must_use]
pub fn is_same_scenario(one: &str, other: &str) -> bool {
    split(one).eq(split(other))
}

/// Several locustfiles are separated by commas.
fn split(name: &str) -> impl Iterator<Item = Vec<Component<'_>>> {
    name.split(',').map(|file| Path::new(file.trim()).components().filter(|part| *part != Component::CurDir).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_spelling_may_differ() {
        for (one, other) in [("./a.yml", "a.yml"), ("t//./a.yml", "./t/a.yml"), ("./a.py,./b.py", "a.py, b.py")] {
            assert!(is_same_scenario(one, other), "{one}");
        }
        for (one, other) in [("../a.yml", "a.yml"), ("/a.yml", "a.yml"), ("t/a.yml", "a.yml"), ("a.py,b.py", "a.py")] {
            assert!(!is_same_scenario(one, other), "{one}");
        }
    }
}
