//! Which files of a crate import each other.
//!
//! A file imports another if it names one of its items by a path. A name that a module merely imports or re-exports
//! counts for the file that defines it. Tests are left out.

use std::collections::{BTreeMap, BTreeSet};

/// The names from the root of a crate to a module or an item.
type ItemPath = Vec<String>;

/// The source of each module, by its path such as `stats::run`; the root has "".
pub(super) struct Modules(BTreeMap<ItemPath, Module>);

struct Module {
    /// What its `use` declarations name, by the name that it has here, and whether it is re-exported.
    uses: Vec<(String, ItemPath, bool)>,
    /// The other paths in its code.
    paths: Vec<ItemPath>,
}

fn split(path: &str) -> ItemPath {
    path.split("::").filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// The paths of a tree such as `a::{self, b as c}`, each with its name.
fn expand(tree: &str) -> Vec<(String, ItemPath)> {
    let (mut leaves, mut prefixes) = (Vec::new(), vec![String::new()]);
    for part in tree.split_inclusive(['{', ',', '}']) {
        let path = prefixes.last().cloned().unwrap_or_default() + part.trim_end_matches(['{', ',', '}']).trim();
        if part.ends_with('{') {
            prefixes.push(path);
            continue;
        }
        if !path.is_empty() && !path.ends_with("::") {
            let (path, alias) = path.split_once(" as ").map_or((&*path, None), |(path, alias)| (path, Some(alias)));
            let path = split(path.trim_end_matches("::self"));
            leaves.push((alias.map_or_else(|| path[path.len() - 1].clone(), str::to_owned), path));
        }
        if part.ends_with('}') {
            prefixes.pop();
        }
    }
    leaves
}

impl Module {
    fn parse(source: &str) -> Self {
        let lines = source.lines().take_while(|line| !line.ends_with("mod tests {"));
        let mut lines = lines.filter(|line| !line.trim_start().starts_with("//"));
        let (mut uses, mut paths) = (Vec::new(), Vec::new());
        while let Some(line) = lines.next() {
            match line.split_once("use ") {
                Some((visibility, tree)) if ["", "pub ", "pub(crate) ", "pub(super) "].contains(&visibility) => {
                    let mut tree = tree.to_owned();
                    while !tree.ends_with(';') {
                        tree += lines.next().expect("the end of a `use`");
                    }
                    let leaves = expand(tree.trim_end_matches(';')).into_iter();
                    uses.extend(leaves.map(|(name, path)| (name, path, !visibility.is_empty())));
                }
                _ => {
                    let code = line.split_once("pub(in ").and_then(|(_, rest)| rest.split_once(')'));
                    let words = code
                        .map_or(line, |(_, code)| code)
                        .split(|at: char| !at.is_alphanumeric() && !"_:".contains(at));
                    paths.extend(words.filter(|word| word.contains("::") && !word.starts_with(':')).map(split));
                }
            }
        }
        Self { uses, paths }
    }
}

impl Modules {
    pub(super) fn parse<'a>(sources: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        Self(sources.into_iter().map(|(path, source)| (split(path), Module::parse(source))).collect())
    }

    /// The module that defines what a path names in the module `from`; `None` if that is in another crate.
    fn resolve(&self, from: &[String], path: &[String]) -> Option<ItemPath> {
        let Some((first, rest)) = path.split_first() else { return Some(from.to_vec()) };
        let child = [from, std::slice::from_ref(first)].concat();
        match first.as_str() {
            "crate" => self.resolve_in(&[], rest),
            "self" => self.resolve_in(from, rest),
            "super" => self.resolve_in(from.split_last()?.1, rest),
            _ if self.0.contains_key(&child) => self.resolve_in(&child, rest),
            _ => None,
        }
    }

    fn resolve_in(&self, module: &[String], path: &[String]) -> Option<ItemPath> {
        let Some((first, rest)) = path.split_first() else { return Some(module.to_vec()) };
        if first == "super" || self.0.contains_key(&[module, &path[..1]].concat()) {
            return self.resolve(module, path);
        }
        match self.0.get(module)?.uses.iter().find(|(name, ..)| name == first && name != "*") {
            Some((_, imported, _)) => self.resolve(module, &[imported, rest].concat()),
            None => Some(module.to_vec()),
        }
    }

    /// The modules that one imports, directly or through others, and itself.
    fn reach(&self, start: &ItemPath) -> BTreeSet<ItemPath> {
        let (mut reached, mut open) = (BTreeSet::from([start.clone()]), vec![start.clone()]);
        while let Some(from) = open.pop() {
            let Some(module) = self.0.get(&from) else { continue };
            let uses = module.uses.iter().filter(|(.., is_exported)| !is_exported).map(|(_, path, _)| path);
            let imported = uses.chain(&module.paths).filter_map(|path| self.resolve(&from, path));
            open.extend(imported.filter(|module| reached.insert(module.clone())));
        }
        reached
    }

    /// The largest set of modules of which each imports every other, directly or not.
    pub(super) fn find_largest_cycle(&self) -> Vec<String> {
        let reached: BTreeMap<_, _> = self.0.keys().map(|module| (module, self.reach(module))).collect();
        let cycle_of = |(module, others): (&&ItemPath, &BTreeSet<ItemPath>)| {
            let leads_back = |other: &&ItemPath| reached.get(other).is_some_and(|back| back.contains(*module));
            others.iter().filter(leads_back).map(|other| other.join("::")).collect::<Vec<_>>()
        };
        reached.iter().map(cycle_of).max_by_key(Vec::len).unwrap_or_default()
    }
}

#[test]
fn a_cycle_is_followed_through_groups_paths_and_re_exports() {
    let find = |b: &str| {
        let root = "pub use a::inner::Thing;\nuse std::rc::Rc;";
        let a = "use crate::{\n    b::{self, B as Other},\n    c::C,\n};";
        let modules = [("", root), ("a", a), ("a::inner", "fn f(_: super::A) {}"), ("b", b), ("c", "")];
        Modules::parse(modules).find_largest_cycle()
    };
    assert_eq!(find("use crate::Thing;"), ["a", "a::inner", "b"]);
    for harmless in ["use crate::Rc;", "// crate::Thing", "mod tests {\n    use crate::Thing;\n}"] {
        assert_eq!(find(harmless).len(), 1, "{harmless}");
    }
}
