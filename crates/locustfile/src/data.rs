//! The data files that a locustfile names by `akrida.data()`. They are read as the key `data` of a scenario file is.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use akrida_kind::bundle_file::{LargeFile, ReadLarge, file_in, read_data};
use akrida_locust::python::outline::{DataFile, Outline};
use akrida_model::bundle::Bundle;
use akrida_notice::{Code, Notice};
use akrida_scenario::data::Feeder;
use akrida_scenario::{Format, Problem, Source, native};
use akrida_users::session::functions;
use anyhow::{Context, anyhow};
use serde_json::Value;

/// The feeders of a file that was loaded on this machine.
pub(super) fn read(outline: &Outline) -> anyhow::Result<Vec<Feeder>> {
    feeders(&outline.data, |file| read_data(&file.path))
}

/// The feeders of a file that came in a bundle.
pub(super) fn read_sent(outline: &Outline, bundle: &Bundle, read_large: &ReadLarge) -> anyhow::Result<Vec<Feeder>> {
    feeders(&outline.data, |file| file_in(bundle, &name_in_bundle(file), read_large))
}

/// The data files as they are sent. All go in chunks: the small files of such a bundle are its locustfiles.
pub(super) fn pack(outline: &Outline) -> anyhow::Result<BTreeMap<Arc<str>, LargeFile>> {
    let pack_one = |file: &DataFile| {
        let large = LargeFile::of_file(&file.path, akrida_model::limits::DATA_BYTES_MAX as u64);
        Ok((name_in_bundle(file).into(), large.with_context(|| format!("cannot read {}", file.path.display()))?))
    };
    outline.data.iter().map(pack_one).collect()
}

fn name_in_bundle(file: &DataFile) -> String {
    format!("data/{}", file.name)
}

fn feeders(files: &[DataFile], read: impl Fn(&DataFile) -> io::Result<Vec<u8>>) -> anyhow::Result<Vec<Feeder>> {
    if files.is_empty() {
        return Ok(Vec::new());
    }
    // One line per file, so that a problem's line number identifies the file.
    let entry = |(at, file): (usize, &DataFile)| {
        let mut keys = file.options.clone();
        keys.insert("file".to_owned(), file.file.as_str().into());
        format!("\"data{at}\": {}", Value::from_iter(keys))
    };
    let text = format!("{{\"data\": {{{}}}}}", files.iter().enumerate().map(entry).collect::<Vec<_>>().join(",\n"));
    let read_file = |name: &str| read(files.iter().find(|file| file.file == name).ok_or(io::ErrorKind::NotFound)?);
    let describe = |problem: &Problem| {
        let place = files.get(problem.line.saturating_sub(1)).map_or("", |file| &file.place);
        let key = problem.path.splitn(3, '.').nth(2).filter(|key| *key != "file");
        format!("{place}: akrida.data(): {}{}", key.map(|key| format!("{key}: ")).unwrap_or_default(), problem.message)
    };
    let source = Source { name: "akrida.data()", text: &text, format: Format::Json };
    let settings = native::settings(&source, functions::register, &read_file)
        .map_err(|problems| anyhow!("{}", problems.iter().map(describe).collect::<Vec<_>>().join("\n")))?;
    let named = |(feeder, file): (Feeder, &DataFile)| Feeder { name: file.name.as_str().into(), ..feeder };
    Ok(settings.feeders.into_iter().zip(files).map(named).collect())
}

/// What is remarkable in the files, such as a row of totals.
pub(super) fn find_suspect_rows(feeders: &[Feeder]) -> impl Iterator<Item = Notice> {
    feeders.iter().flat_map(|feeder| {
        feeder
            .table
            .warnings()
            .into_iter()
            .map(|text| Notice::new(Code::DataRowSuspect, format!("{}: {text}", feeder.file)))
    })
}

#[cfg(test)]
mod tests {
    use akrida_scenario::data::{OnExhausted, Pick};

    use super::*;

    fn file(name: &str, line: u32, pick: &str) -> DataFile {
        let (options, place) = ([("pick".to_owned(), pick.into())].into(), format!("l.py:{line}"));
        DataFile { name: name.to_owned(), file: format!("in/{name}"), options, place, path: name.into() }
    }

    fn content(file: &DataFile) -> io::Result<Vec<u8>> {
        match &*file.name {
            "my ids.csv" => Ok(b"id\n1\n2\n".to_vec()),
            "words.json" => Ok(br#"[{"word": "a"}]"#.to_vec()),
            _ => Err(io::ErrorKind::NotFound.into()),
        }
    }

    #[test]
    fn feeders_have_the_names_and_the_order_of_the_locustfile() {
        let feeders = feeders(&[file("words.json", 3, "random"), file("my ids.csv", 4, "unique")], content).unwrap();
        let found: Vec<_> = feeders.iter().map(|feeder| (&*feeder.name, feeder.table.rows(), feeder.pick)).collect();
        assert_eq!(found, [("words.json", 1, Pick::Random), ("my ids.csv", 2, Pick::Unique(OnExhausted::StopUser))]);
    }

    #[test]
    fn each_problem_names_the_line_of_its_call() {
        let files = [file("words.json", 3, "random"), file("my ids.csv", 4, "uniq"), file("no.csv", 9, "random")];
        let error = feeders(&files, content).unwrap_err().to_string();
        let [word, missing] = error.lines().collect::<Vec<_>>()[..] else { panic!("{error}") };
        assert!(word.starts_with("l.py:4: akrida.data(): pick: ") && word.contains("unique"), "{word}");
        assert!(missing.starts_with("l.py:9: akrida.data(): cannot read \"in/no.csv\""), "{missing}");
    }
}
