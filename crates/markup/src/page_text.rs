//! What a person reads on a page: its alerts, its title and its visible text.

use std::ops::Range;

use ego_tree::iter::Edge;
use scraper::node::Element;
use scraper::{Html, Node};

/// An element with more text is a container, such as `<body class="error">`.
const ALERT_BYTES_MAX: usize = 400;

/// Parts of the names, classes and ids of alerts. Those of the first list come first.
const ALERT_WORDS: [&[&str]; 2] = [
    &["error", "danger", "invalid", "negative", "fault", "exception", "critical"],
    &["alert", "warning", "flash", "toast", "message"],
];

/// Classes that end so mark good news.
const CALM_WORDS: [&str; 4] = ["success", "info", "positive", "default"];

/// Elements whose text is not shown, is typed by the user, or is the same on every page.
const UNREAD_ELEMENTS: [&str; 11] =
    ["script", "style", "template", "noscript", "svg", "iframe", "select", "datalist", "textarea", "nav", "button"];

const HIDDEN_CLASSES: [&str; 6] = ["hidden", "hide", "d-none", "is-hidden", "tw-hidden", "w-hidden"];

const INLINE_ELEMENTS: [&str; 20] = [
    "a", "abbr", "b", "bdi", "cite", "code", "dd", "em", "font", "i", "kbd", "mark", "q", "samp", "small", "span",
    "strong", "td", "time", "u",
];

#[derive(Clone, Copy)]
enum Piece<'a> {
    Text(&'a str),
    LineBreak,
    /// The end of a heading cell. Masking then finds its value after its name.
    Colon,
}

/// The visible pieces of a page, and where its parts are among them.
#[derive(Default)]
struct Outline<'a> {
    pieces: Vec<Piece<'a>>,
    /// Each with its list of `ALERT_WORDS`. None is inside another.
    alerts: Vec<(usize, Range<usize>)>,
    title: Option<Range<usize>>,
    main_start: Option<usize>,
}

/// Distinct lines, up to about so many bytes. Each text is masked before its blanks are joined.
pub(super) fn list_lines(tree: &Html, bytes_max: usize, mask: &dyn Fn(&str) -> String) -> Vec<String> {
    let Outline { pieces, mut alerts, title, main_start } = Outline::new(tree);
    alerts.sort_by_key(|(rank, _)| *rank);
    let main_start = main_start.unwrap_or(0);
    let parts =
        alerts.into_iter().map(|(_, range)| range).chain(title).chain([main_start..pieces.len(), 0..main_start]);
    let (mut lines, mut bytes) = (Vec::new(), 0);
    for line in parts.flat_map(|range| pieces[range].split(|piece| matches!(piece, Piece::LineBreak))) {
        let line = join(line, bytes_max - bytes, mask);
        if !line.is_empty() && !lines.contains(&line) {
            bytes += line.len();
            lines.push(line);
        }
        if bytes >= bytes_max {
            break;
        }
    }
    lines
}

fn join(pieces: &[Piece<'_>], bytes_max: usize, mask: &dyn Fn(&str) -> String) -> String {
    let mut line = String::new();
    for piece in pieces {
        match piece {
            _ if line.len() >= bytes_max => break,
            Piece::Text(text) if text.trim().is_empty() => line.push(' '),
            // The ellipsis marks the start of a secret that the cut has split.
            Piece::Text(text) if text.trim().len() > bytes_max => {
                let text = text.trim_start();
                line += &mask(&format!(" {}…", &text[..text.floor_char_boundary(bytes_max)]));
            }
            Piece::Text(text) => line += &mask(text),
            _ => line.push_str(if line.trim_end().ends_with(':') { " " } else { ": " }),
        }
    }
    Vec::from_iter(line.split_whitespace()).join(" ").trim_start_matches([':', ' ']).to_owned()
}

impl<'a> Outline<'a> {
    fn new(tree: &'a Html) -> Self {
        let (mut outline, mut skipped, mut bytes) = (Self::default(), None, 0);
        // For each open element, the pieces and the bytes of text before it.
        let mut starts = Vec::new();
        for edge in tree.tree.root().traverse() {
            let (Edge::Open(node) | Edge::Close(node)) = edge;
            match (edge, node.value()) {
                (Edge::Close(_), _) if skipped == Some(node.id()) => skipped = None,
                _ if skipped.is_some() => {}
                (Edge::Open(_), Node::Text(text)) => {
                    bytes += text.trim().len();
                    outline.pieces.push(Piece::Text(text));
                }
                (Edge::Open(_), Node::Element(element)) if is_unread(element) => skipped = Some(node.id()),
                (Edge::Open(_), Node::Element(element)) => {
                    outline.open(element);
                    starts.push((outline.pieces.len(), bytes));
                }
                (Edge::Close(_), Node::Element(element)) => {
                    let (start, bytes_before) = starts.pop().unwrap_or_default();
                    outline.close(element, start, bytes - bytes_before);
                }
                _ => {}
            }
        }
        outline
    }

    fn open(&mut self, element: &Element) {
        if !INLINE_ELEMENTS.contains(&element.name()) {
            self.pieces.push(Piece::LineBreak);
        }
        let is_main = element.name() == "main" || element.attr("role") == Some("main");
        if is_main || matches!(element.id(), Some("main" | "content")) {
            self.main_start.get_or_insert(self.pieces.len());
        }
    }

    fn close(&mut self, element: &Element, start: usize, text_bytes: usize) {
        let range = start..self.pieces.len();
        if element.name() == "title" {
            self.title.get_or_insert(range);
        } else if let Some(rank) = rank_alert(element).filter(|_| (1..=ALERT_BYTES_MAX).contains(&text_bytes)) {
            // The outer one may add the label of a field.
            let inner = self.alerts.partition_point(|(_, known)| known.start < start);
            let rank = self.alerts.drain(inner..).map(|(rank, _)| rank).fold(rank, usize::min);
            self.alerts.push((rank, range));
        }
        match element.name() {
            "th" | "dt" => self.pieces.push(Piece::Colon),
            "td" => self.pieces.push(Piece::Text(" ")),
            name if INLINE_ELEMENTS.contains(&name) => {}
            _ => self.pieces.push(Piece::LineBreak),
        }
    }
}

fn is_unread(element: &Element) -> bool {
    let hides = |style: &str| style.replace(' ', "").to_ascii_lowercase().contains("display:none");
    // Some pages hide all of themselves until a script has run.
    !matches!(element.name(), "html" | "body")
        && (UNREAD_ELEMENTS.contains(&element.name())
            || element.attr("hidden").is_some()
            || element.attr("aria-hidden") == Some("true")
            || element.attr("style").is_some_and(hides)
            || element.classes().any(|class| HIDDEN_CLASSES.contains(&class)))
}

/// The first list of `ALERT_WORDS` that describes the element.
fn rank_alert(element: &Element) -> Option<usize> {
    let names = element.classes().chain(element.id()).chain(element.attr("role")).chain([element.name()]);
    let names = Vec::from_iter(names.map(str::to_ascii_lowercase));
    let is_calm = |name: &String| CALM_WORDS.iter().any(|word| name.ends_with(word));
    let has_any =
        |words: &&[&str]| words.iter().any(|word| names.iter().any(|name| name.replace("default", "").contains(word)));
    let rank = ALERT_WORDS.iter().position(has_any)?;
    (!matches!(element.name(), "html" | "body") && (rank == 0 || !names.iter().any(is_calm))).then_some(rank)
}

#[cfg(test)]
mod tests {
    use crate::Markup;

    fn read(body: &str, content_type: &str) -> Vec<String> {
        Markup::parse(body, Some(content_type), false).unwrap().list_lines(200, &|text| text.replace("a  b", "***"))
    }

    #[test]
    fn alerts_come_first_and_what_a_browser_hides_is_left_out() {
        let page = r#"<title>Add page</title><style>.error{}</style><body class=has-error>
            <nav>Home</nav><header>Shop</header><div class="alert alert-success">Welcome</div>
            <main><h1>New <b>page</h1><p class=warning>Draft<div role=alert hidden>Offline</div>
            <script>say("<p class=error>")</script><textarea>typed</textarea>
            <div class="row errors"><ul class=errorlist><li>Already   in&nbsp;use</ul><label>Slug:</label></div>
            <table><tr><th>Key<td>a  b"#;
        assert_eq!(
            read(page, "text/html"),
            ["Already in use", "Slug:", "Draft", "Add page", "New page", "Key: ***", "Shop", "Welcome"]
        );
    }

    #[test]
    fn a_fault_comes_before_the_rest_of_its_envelope() {
        let body = "<Envelope><Header>id 7</Header><Body><Fault><faultstring><![CDATA[No <stock>]]></faultstring></Fault></Body></Envelope>";
        assert_eq!(read(body, "text/xml"), ["No <stock>", "id 7"]);
    }

    #[test]
    fn a_long_page_gives_its_alert_and_its_start() {
        let page = format!("<div class=error-page><p>{}<p class=error>No stock", "é ".repeat(50_000));
        let lines = read(&page, "text/html");
        assert!(lines[0] == "No stock" && lines[1].ends_with('…') && lines.concat().len() < 210, "{lines:?}");
    }
}
