//! The layout of `src/` keeps the rules that `lib.rs`, `monitor.rs`, `triage.rs` and `mail.rs` state.

mod circles;

use std::fs;
use std::path::{Path, PathBuf};

fn source_folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("src")
}

/// Returns the modules from top to bottom, as the section "Layers" of this file lists them.
fn layers(file: &str) -> Vec<String> {
    let overview = fs::read_to_string(source_folder().join(file)).unwrap();
    let (_, section) = overview.split_once("# Layers").unwrap();
    let list = section.split("//!\n").nth(1).unwrap();
    let list = list.split("\n\n").next().unwrap();
    list.split('`')
        .skip(1)
        .step_by(2)
        .map(str::to_owned)
        .collect()
}

fn rust_files(path: &Path) -> Vec<PathBuf> {
    match fs::read_dir(path) {
        Ok(entries) => entries
            .flat_map(|entry| rust_files(&entry.unwrap().path()))
            .collect(),
        Err(_) if path.extension().is_some_and(|end| end == "rs") => vec![path.to_owned()],
        Err(_) => Vec::new(),
    }
}

#[test]
fn no_module_imports_one_above_it() {
    assert_imports_point_down("lib.rs", "", "crate::");
}

#[test]
fn imports_point_down_inside_the_largest_folders() {
    for folder in ["monitor", "triage", "mail"] {
        assert_imports_point_down(
            &format!("{folder}.rs"),
            folder,
            &format!("crate::{folder}::"),
        );
    }
}

/// `overview` is the file that lists the layers of `folder`, and `prefix` the path of that folder.
fn assert_imports_point_down(overview: &str, folder: &str, prefix: &str) {
    let layers = layers(overview);
    let root = source_folder().join(folder);
    for path in rust_files(&root) {
        let name = path.strip_prefix(&root).unwrap().to_str().unwrap();
        if ["lib.rs", "main.rs"].contains(&name) || name.contains("tests") {
            continue;
        }
        let module = name.split(['/', '.']).next().unwrap();
        let own = layers.iter().position(|layer| layer == module);
        let own = own.unwrap_or_else(|| panic!("{overview} gives {module} no layer"));
        let text = fs::read_to_string(&path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        let code = code.replace(&"super::".repeat(name.split('/').count()), prefix);
        for line in code
            .lines()
            .filter(|line| !line.trim_start().starts_with("//"))
        {
            for import in line.split(prefix).skip(1) {
                let count = if import.starts_with('{') {
                    usize::MAX
                } else {
                    1
                };
                let imports_above = import
                    .split(|c: char| !c.is_alphanumeric() && c != '_')
                    .take(count)
                    .any(|word| layers[..own].iter().any(|above| above == word));
                assert!(!imports_above, "{name}: {line}");
            }
        }
    }
}

#[test]
fn no_file_is_named_mod_rs() {
    let files = rust_files(&source_folder());
    assert!(files.len() > 100, "{files:?}");
    assert_eq!(files.iter().find(|path| path.ends_with("mod.rs")), None);
}

#[test]
fn only_the_folder_of_health_codes_spells_them() {
    let forms = include_str!("../fixtures/health-codes.tsv").lines().skip(1);
    let codes: Vec<&str> = forms.filter_map(|it| it.split('\t').next()).collect();
    assert!(codes.contains(&"MON_DOWN"));
    for path in rust_files(&source_folder()) {
        let name = path
            .strip_prefix(source_folder())
            .unwrap()
            .to_str()
            .unwrap();
        // The simulator plays Ceph, and the settings give a code as an example.
        if ["monitor/codes", "tests", "simulator", "config/keys.rs"]
            .iter()
            .any(|it| name.contains(it))
        {
            continue;
        }
        let text = fs::read_to_string(&path).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        assert_eq!(
            code.split('"').find(|it| codes.contains(it)),
            None,
            "{name}"
        );
    }
}
