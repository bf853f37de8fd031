//! Adds up where the saturated processes of a worker spent their CPU time, for the notice `python_time`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use akrida_notice::{Code, Notice};
use akrida_text::excerpt::cut_text;

use crate::limits;
use crate::message::from_worker::Report;

const OWNERS: [&str; 4] = ["the locustfile's code", "Locust and its libraries", "Akrida", "other threads"];

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Function {
    name: String,
    file: String,
    first_line: u32,
}

/// That of one run.
#[derive(Debug, Default)]
pub(crate) struct PythonTime {
    /// In the order of [`OWNERS`].
    owners_us: [u64; 4],
    lines_us: BTreeMap<(Function, u32), u64>,
    /// The total of the last notice.
    told_us: u64,
}

impl PythonTime {
    /// Returns a notice once, so that a long run need not end first.
    pub(crate) fn add(&mut self, report: &Report) -> Option<Notice> {
        let sampled = report.python_time.as_ref()?;
        let parts_us = [sampled.file_us, sampled.locust_us, sampled.akrida_us, sampled.threads_us];
        self.owners_us.iter_mut().zip(parts_us).for_each(|(sum_us, us)| *sum_us = sum_us.saturating_add(us));
        for (name, file, first_line, line, us) in &sampled.lines {
            let [name, file] = [name, file].map(|text| cut_text(text, limits::FUNCTION_CHARS_MAX));
            let key = (Function { name, file, first_line: *first_line }, *line);
            if self.lines_us.len() < limits::SAMPLED_LINES_MAX || self.lines_us.contains_key(&key) {
                let sum_us = self.lines_us.entry(key).or_default();
                *sum_us = sum_us.saturating_add(*us);
            }
        }
        if self.told_us > 0 || self.total_us() < limits::SAMPLED_US_EARLY {
            return None;
        }
        self.told_us = self.total_us();
        Some(self.describe())
    }

    /// Ends the run, and returns the notice for all of it if that says something new.
    pub(crate) fn finish(&mut self) -> Option<Notice> {
        let all = std::mem::take(self);
        (all.total_us() >= limits::SAMPLED_US_MIN && all.total_us() > all.told_us).then(|| all.describe())
    }

    fn total_us(&self) -> u64 {
        self.owners_us.into_iter().fold(0, u64::saturating_add)
    }

    fn describe(&self) -> Notice {
        let total_us = self.total_us() as f64;
        let percent = |us: u64| (100.0 * us as f64 / total_us).round() as u64;
        let owners = OWNERS.into_iter().zip(self.owners_us.map(percent));
        let owners = owners.filter(|(owner, percent)| *percent > 0 || *owner != OWNERS[3]);
        let shares = Vec::from_iter(owners.map(|(owner, percent)| format!("{percent} % in {owner}"))).join(", ");
        let mut text = format!("while saturated, Python used {:.1} s of CPU: {shares}", total_us / 1e6);
        let busiest = self.list_busiest().into_iter().filter(|(_, _, us)| percent(*us) > 0);
        for (at, (Function { name, file, .. }, line, us)) in busiest.enumerate() {
            let before = if at == 0 { "; busiest functions:" } else { "," };
            text += &format!("{before} {name} ({file}:{line}) {} %", percent(us));
        }
        Notice::new(Code::PythonTime, text)
    }

    /// Each with its busiest line, and the time of all its lines.
    fn list_busiest(&self) -> Vec<(&Function, u32, u64)> {
        let lines = Vec::from_iter(self.lines_us.iter().map(|((function, line), us)| (function, *line, *us)));
        let mut functions = Vec::from_iter(lines.chunk_by(|one, next| one.0 == next.0).filter_map(|lines| {
            let &(function, line, _) = lines.iter().max_by_key(|(_, _, us)| us)?;
            Some((function, line, lines.iter().map(|(_, _, us)| *us).fold(0, u64::saturating_add)))
        }));
        functions.sort_by_key(|(_, _, us)| Reverse(*us));
        functions.truncate(limits::BUSIEST_FUNCTIONS_MAX);
        functions
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::evidence::SampledTime;

    /// Lines are a function, which begins in line 1, a line and its milliseconds.
    fn report(lines: &[(&str, u32, u64)], locust_ms: u64, akrida_ms: u64) -> Report {
        let lines = lines.iter().map(|&(name, line, ms)| (name.to_owned(), "shop.py".to_owned(), 1, line, ms * 1_000));
        let lines = Vec::from_iter(lines);
        let (file_us, locust_us, akrida_us) =
            (lines.iter().map(|line| line.4).sum(), locust_ms * 1_000, akrida_ms * 1_000);
        Report {
            python_time: Some(SampledTime { file_us, locust_us, akrida_us, threads_us: 0, lines }),
            ..Report::default()
        }
    }

    #[test]
    fn reports_add_up_and_each_function_has_its_busiest_line() {
        let mut time = PythonTime::default();
        time.add(&report(&[("build", 9, 300), ("sign", 3, 250), ("sign", 4, 200), ("rare", 7, 5)], 100, 145));
        time.add(&report(&[("sign", 4, 750)], 100, 150));
        assert_eq!(
            &*time.finish().expect("has enough samples").text,
            "while saturated, Python used 2.0 s of CPU: 75 % in the locustfile's code, 10 % in Locust and its libraries, \
             15 % in Akrida; busiest functions: sign (shop.py:4) 60 %, build (shop.py:9) 15 %"
        );
        assert_eq!(time.finish(), None);
    }

    #[test]
    fn a_short_saturation_says_nothing_and_a_long_one_speaks_once_before_its_end() {
        let mut time = PythonTime::default();
        assert_eq!([time.add(&Report::default()), time.add(&report(&[], 0, 900)), time.finish()], [None, None, None]);
        let early = Vec::from_iter((1..=60).filter(|_| time.add(&report(&[], 0, 1_000)).is_some()));
        assert_eq!(early, [7]);
        assert!(time.finish().is_some_and(|notice| notice.text.contains("60.0 s")));
    }

    #[test]
    fn many_long_names_stay_bounded_and_fit_into_a_notice() {
        let mut time = PythonTime::default();
        for id in 0..3_000_u32 {
            let name = format!("{id}{}", "x".repeat(500));
            let mut report = report(&[(&name, u32::MAX, if id < 10 { 1_000 } else { 1 })], 0, 0);
            report.python_time.iter_mut().for_each(|sampled| sampled.lines[0].1.clone_from(&name));
            time.add(&report);
        }
        assert_eq!(time.lines_us.len(), limits::SAMPLED_LINES_MAX);
        let text = time.finish().expect("has enough samples").text;
        assert_eq!(text.matches(") 8 %").count(), limits::BUSIEST_FUNCTIONS_MAX, "{text}");
    }
}
