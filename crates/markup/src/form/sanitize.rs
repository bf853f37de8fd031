//! What an input holds for the `value` that the page gives it (HTML standard, "value sanitization algorithm").

use std::sync::LazyLock;

use regex::Regex;
use scraper::ElementRef;

pub(super) fn default_value(input: ElementRef<'_>) -> String {
    let value = input.attr("value").unwrap_or_default();
    let line = || value.replace(['\r', '\n'], "");
    let keep_if = |is_valid: bool| if is_valid { value.to_owned() } else { String::new() };
    match input.attr("type").unwrap_or_default().to_ascii_lowercase().as_str() {
        "email" if input.attr("multiple").is_some() => {
            line().split(',').map(str::trim_ascii).collect::<Vec<_>>().join(",")
        }
        "email" | "url" => line().trim_ascii().to_owned(),
        "number" => keep_if(parse_number(value).is_some()),
        "range" => range(input).to_string(),
        "color" => color(value),
        "date" => keep_if(is_date(value)),
        "month" => keep_if(is_date(&format!("{value}-01"))),
        "week" => keep_if(is_week(value)),
        "time" => keep_if(is_time(value)),
        "datetime-local" => local_time(value).unwrap_or_default(),
        _ => line(),
    }
}

fn pattern(source: &str) -> Regex {
    Regex::new(&format!("^(?:{source})$")).expect("the pattern is a constant, and tested")
}

fn parse_number(text: &str) -> Option<f64> {
    static NUMBER: LazyLock<Regex> = LazyLock::new(|| pattern(r"-?([0-9]+|[0-9]*\.[0-9]+)([eE][-+]?[0-9]+)?"));
    text.parse().ok().filter(|number: &f64| number.is_finite() && NUMBER.is_match(text))
}

/// The value of a slider: in the middle unless given, within its bounds, and on a step.
fn range(input: ElementRef<'_>) -> f64 {
    let number = |name: &str| input.attr(name).and_then(parse_number);
    let min = number("min").unwrap_or(0.0);
    let max = number("max").unwrap_or(100.0).max(min);
    let value = number("value").unwrap_or(f64::midpoint(min, max)).clamp(min, max);
    if input.attr("step").is_some_and(|step| step.eq_ignore_ascii_case("any")) {
        return value;
    }
    let step = number("step").filter(|step| *step > 0.0).unwrap_or(1.0);
    let base = number("min").or_else(|| number("value")).unwrap_or(0.0);
    // Browsers calculate in decimal, where three steps of 0.1 are 0.3.
    let round = |number: f64| format!("{number:.14e}").parse().unwrap_or(number);
    let nearest = round(base + (round((value - base) / step) + 0.5).floor() * step);
    let candidates = [nearest, round(nearest - step), round(nearest + step)];
    candidates.into_iter().find(|candidate| (min..=max).contains(candidate)).unwrap_or(value)
}

fn color(value: &str) -> String {
    match value.strip_prefix('#').filter(|digits| digits.bytes().all(|digit| digit.is_ascii_hexdigit())) {
        Some(digits) if digits.len() == 6 => value.to_ascii_lowercase(),
        Some(digits) if digits.len() == 3 => {
            let doubled = digits.chars().flat_map(|digit| [digit.to_ascii_lowercase(); 2]);
            std::iter::once('#').chain(doubled).collect()
        }
        _ => "#000000".to_owned(),
    }
}

fn is_date(text: &str) -> bool {
    static DATE: LazyLock<Regex> = LazyLock::new(|| pattern("([0-9]{4,6})-([0-9]{2})-([0-9]{2})"));
    DATE.captures(text).is_some_and(|found| {
        let [year, month, day] = found.extract().1.map(|digits| digits.parse::<u32>().unwrap_or(0));
        let days = match month {
            2 => 28 + u32::from(year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400))),
            4 | 6 | 9 | 11 => 30,
            _ => 31,
        };
        year > 0 && (1..=12).contains(&month) && (1..=days).contains(&day)
    })
}

fn is_week(text: &str) -> bool {
    static WEEK: LazyLock<Regex> = LazyLock::new(|| pattern("[0-9]{4,6}-W(0[1-9]|[1-4][0-9]|5[0-3])"));
    WEEK.is_match(text)
}

fn is_time(text: &str) -> bool {
    static TIME: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9](\.[0-9]{1,3})?)?"));
    TIME.is_match(text)
}

/// A date and a time in their shortest form.
fn local_time(text: &str) -> Option<String> {
    let (date, mut time) = text.split_once(['T', ' ']).filter(|(date, time)| is_date(date) && is_time(time))?;
    if time.contains('.') {
        time = time.trim_end_matches('0').trim_end_matches('.');
    }
    if time.len() == "00:00:00".len() {
        time = time.strip_suffix(":00").unwrap_or(time);
    }
    Some(format!("{date}T{time}"))
}
