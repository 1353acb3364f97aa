//! No files of `src/` import each other, directly or through others. Only a module and the files in
//! its own folder may.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use super::{rust_files, source_folder};

/// A path below `crate`, such as `["wording", "nfs"]`.
type ModulePath = Vec<String>;

type Imports<'a> = BTreeMap<&'a ModulePath, BTreeSet<&'a ModulePath>>;

fn module_path(file: &str) -> ModulePath {
    file.trim_end_matches(".rs")
        .split('/')
        .map(str::to_owned)
        .collect()
}

/// Returns the paths in a file, without those in comments and unit tests. `a::{b, c}` is two paths.
fn paths(text: &str) -> Vec<String> {
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let lines = code
        .split_inclusive('\n')
        .filter(|it| !it.trim_start().starts_with("//"));
    let (mut found, mut open_groups, mut word) = (Vec::new(), Vec::new(), String::new());
    for c in lines.flat_map(str::chars) {
        if c.is_alphanumeric() || "_:".contains(c) {
            word.push(c);
        } else if c == '{' && word.ends_with("::") {
            open_groups.push(std::mem::take(&mut word));
        } else {
            if !word.is_empty() {
                found.push(open_groups.concat() + &std::mem::take(&mut word));
            }
            if c == '}' {
                open_groups.pop();
            }
        }
    }
    found.retain(|it| it.starts_with("crate::") || it.starts_with("super::"));
    found
}

fn resolve(path: &str, from: &ModulePath) -> ModulePath {
    let mut resolved = from.clone();
    for part in path.split("::") {
        match part {
            "crate" => resolved.clear(),
            "super" => _ = resolved.pop(),
            _ => resolved.push(part.to_owned()),
        }
    }
    resolved
}

fn imports(files: &BTreeMap<ModulePath, String>) -> Imports<'_> {
    let file_of = |item: ModulePath| {
        let mut lengths = (1..=item.len()).rev();
        lengths.find_map(|length| Some(files.get_key_value(&item[..length])?.0))
    };
    let mut imports = Imports::new();
    for (own, text) in files {
        let used = paths(text)
            .into_iter()
            .filter_map(|it| file_of(resolve(&it, own)));
        let others = used.filter(|it| !it.starts_with(own) && !own.starts_with(it));
        imports.insert(own, others.collect());
    }
    imports
}

fn files_in_circles(files: &BTreeMap<ModulePath, String>) -> Vec<String> {
    let imports = imports(files);
    let reaches_itself = |start: &&ModulePath| {
        let (mut reached, mut pending) = (BTreeSet::new(), vec![*start]);
        while let Some(file) = pending.pop() {
            pending.extend(imports[file].iter().filter(|it| reached.insert(**it)));
        }
        reached.contains(start)
    };
    files
        .keys()
        .filter(reaches_itself)
        .map(|it| it.join("/"))
        .collect()
}

#[test]
fn no_files_import_each_other() {
    let root = source_folder();
    let mut files = BTreeMap::new();
    for path in rust_files(&root) {
        let name = path.strip_prefix(&root).unwrap().to_str().unwrap();
        if !name.contains("tests") {
            files.insert(module_path(name), fs::read_to_string(&path).unwrap());
        }
    }
    assert!(files.len() > 100);
    assert_eq!(files_in_circles(&files), [""; 0]);
}

#[test]
fn circle_is_found_however_its_imports_are_written() {
    let files = [
        ("a.rs", "use crate::a::one::One;"),
        (
            "a/one.rs",
            "use super::{\n    A,\n    two::{self, Two},\n};",
        ),
        ("a/two.rs", "fn two() { crate::b::three::call() }"),
        (
            "b/three.rs",
            "use super::super::a::one as first;\n// crate::c",
        ),
        ("c.rs", "use crate::a::two;"),
    ];
    let files = files.map(|(name, text)| (module_path(name), text.to_owned()));
    assert_eq!(
        files_in_circles(&files.into()),
        ["a/one", "a/two", "b/three"]
    );
}
