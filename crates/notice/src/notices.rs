//! A notice as a process raises it, and a bounded collection of them.

use std::fmt;
use std::sync::Arc;

use akrida_text::excerpt::cut_text;
use akrida_text::one_line::one_line;
use serde::{Deserialize, Serialize};

use crate::Code;
use crate::limits::{CODE_CHARS_MAX, CODES_MAX, NOTICES_PER_CODE_MAX};

/// How the text of [`Code::ResetLate`] begins. Releases before 0.5.0 know it by that.
pub const LATE_RESET: &str = "the locustfile's reset of the statistics took effect";

/// The subject of the notice that counts those of its code which found no room.
pub const OVERFLOW_SUBJECT: &str = "(other)";

/// Something that a process says about a run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Notice {
    /// A text, so that a master keeps a code that it does not know.
    code: Arc<str>,
    /// The option, class or other name that it is about.
    pub subject: Option<Arc<str>>,
    /// One line.
    pub text: Arc<str>,
    /// How often its process has raised it so far.
    pub count: u64,
}

impl Notice {
    #[must_use]
    pub fn new(code: Code, text: impl AsRef<str>) -> Self {
        Self::verbatim(code, &one_line(text.as_ref()))
    }

    /// One whose text is not cut, because an old log must yield the state that it did.
    #[must_use]
    pub fn verbatim(code: Code, text: &str) -> Self {
        Self { code: code.as_str().into(), subject: None, text: text.into(), count: 1 }
    }

    /// The notice for a warning of a release before 0.5.0, which has only a text.
    #[must_use]
    pub fn from_released_text(text: &str, is_of_worker: bool) -> Self {
        let code = if !is_of_worker && text.starts_with(LATE_RESET) { Code::ResetLate } else { Code::RunWarning };
        Self::verbatim(code, text)
    }

    #[must_use]
    pub fn about(self, subject: impl AsRef<str>) -> Self {
        Self { subject: Some(one_line(subject.as_ref())), ..self }
    }

    #[must_use]
    pub fn with_count(self, count: u64) -> Self {
        Self { count, ..self }
    }

    #[must_use]
    pub fn code(&self) -> Code {
        Code::from_name(&self.code)
    }

    /// The same with other texts, such as masked ones.
    #[must_use]
    pub fn map_texts(&self, change: impl Fn(&str) -> String) -> Self {
        let change = |text: &str| one_line(&change(text));
        Self { subject: self.subject.as_deref().map(change), text: change(&self.text), ..self.clone() }
    }

    /// The same within the limits, for one that another process has sent.
    #[must_use]
    pub fn to_bounded(&self) -> Self {
        let code = one_line(&cut_text(&self.code, CODE_CHARS_MAX));
        Self { code, count: self.count.max(1), ..self.map_texts(str::to_owned) }
    }

    /// Whether they differ at most in their counts.
    #[must_use]
    pub fn is_same(&self, other: &Self) -> bool {
        (&self.code, &self.subject, &self.text) == (&other.code, &other.subject, &other.text)
    }

    /// What counts for it beside the `known` ones: itself, or the notice for all of its code that find no room. The first of
    /// a code always has room, so `--fail-on` misses none. `None` if there are more codes than any release has.
    pub fn fit<'k>(&self, known: impl Iterator<Item = &'k Self> + Clone) -> Option<Self> {
        let of_code = known.clone().filter(|known| known.code == self.code);
        match of_code.clone().count() {
            0 => (known.count() < CODES_MAX).then(|| self.clone()),
            count if count < NOTICES_PER_CODE_MAX || of_code.clone().any(|known| known.is_same(self)) => {
                Some(self.clone())
            }
            _ => Some(self.to_overflow()),
        }
    }

    fn to_overflow(&self) -> Self {
        Self { subject: Some(OVERFLOW_SUBJECT.into()), text: "more of this kind, not listed".into(), ..self.clone() }
    }
}

/// `Warning: --resolve has no effect on a master [option_ignored]`
impl fmt::Display for Notice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} [{}]", self.code().row().level.label(), self.text, self.code)
    }
}

/// The notices of one process, in the order in which they were first raised.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Notices(Vec<Notice>);

impl Notices {
    /// Counts further occurrences. Returns the notice that counts them, and whether that is new.
    pub fn count(&mut self, notice: &Notice) -> Option<(&Notice, bool)> {
        self.combine(notice, u64::saturating_add)
    }

    /// Adds a finding, which counts once however often it is found.
    pub fn add(&mut self, notice: Notice) {
        let is_known = self.iter().any(|known| known.is_same(&notice));
        self.combine(&notice, if is_known { u64::max } else { u64::saturating_add });
    }

    fn combine(&mut self, notice: &Notice, join_counts: fn(u64, u64) -> u64) -> Option<(&Notice, bool)> {
        let notice = notice.fit(self.iter())?;
        let Some(at) = self.iter().position(|known| known.is_same(&notice)) else {
            self.0.push(notice);
            return self.0.last().map(|notice| (notice, true));
        };
        self.0[at].count = join_counts(self.0[at].count, notice.count);
        Some((&self.0[at], false))
    }

    pub fn remove(&mut self, code: Code) {
        self.0.retain(|notice| notice.code() != code);
    }

    pub fn iter(&self) -> std::slice::Iter<'_, Notice> {
        self.0.iter()
    }

    /// Those with one code.
    pub fn find(&self, code: Code) -> impl Iterator<Item = &Notice> {
        self.iter().filter(move |notice| notice.code() == code)
    }

    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    #[must_use]
    pub fn to_codes(&self) -> Vec<Code> {
        self.iter().map(Notice::code).collect()
    }

    #[must_use]
    pub fn to_texts(&self) -> Vec<String> {
        self.iter().map(|notice| notice.text.to_string()).collect()
    }
}

impl Extend<Notice> for Notices {
    fn extend<I: IntoIterator<Item = Notice>>(&mut self, notices: I) {
        notices.into_iter().for_each(|notice| self.add(notice));
    }
}

impl FromIterator<Notice> for Notices {
    fn from_iter<I: IntoIterator<Item = Notice>>(notices: I) -> Self {
        let mut all = Self::default();
        all.extend(notices);
        all
    }
}

impl IntoIterator for Notices {
    type Item = Notice;
    type IntoIter = std::vec::IntoIter<Notice>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notice_for_every_request_is_one_with_a_count() {
        let (mut notices, notice) = (Notices::default(), Notice::new(Code::NegativeTime, "negative"));
        let news = (0..1_000).filter(|_| notices.count(&notice).is_some_and(|(_, is_new)| is_new)).count();
        assert_eq!((news, Vec::from_iter(notices)), (1, vec![Notice { count: 1_000, ..notice }]));
    }

    #[test]
    fn a_finding_counts_once() {
        let notice = Notice::new(Code::TagUnknown, "no task has the tag");
        assert_eq!(Vec::from_iter(Notices::from_iter([notice.clone(), notice.clone()])), [notice]);
    }

    #[test]
    fn varying_texts_stay_bounded_keep_their_count_and_crowd_out_no_other_code() {
        let mut notices = Notices::default();
        for id in 0..1_000 {
            notices.count(&Notice::new(Code::UncaughtException, format!("request {id}")));
        }
        notices.count(&Notice::new(Code::ResetLate, LATE_RESET));
        let exceptions = Vec::from_iter(notices.find(Code::UncaughtException));
        assert_eq!(exceptions.len(), NOTICES_PER_CODE_MAX + 1);
        assert_eq!(exceptions.iter().map(|notice| notice.count).sum::<u64>(), 1_000);
        assert_eq!(notices.find(Code::ResetLate).count(), 1);
    }

    #[test]
    fn one_from_outside_is_cut_to_a_line_and_keeps_an_unknown_code() {
        let text = format!("a\n\u{1b}{}", "b".repeat(5_000)).into();
        let notice = Notice { code: "later".into(), subject: Some("\n".into()), text, count: 0 }.to_bounded();
        assert_eq!((notice.code(), &*notice.code, notice.count), (Code::Other, "later", 1));
        assert_eq!((notice.subject.as_deref(), &notice.text[..4], notice.text.len()), (Some(" "), "a  b", 1_000));
    }
}
