use proptest::prelude::*;

use super::DurationError::{Inexact, Invalid, MissingUnit, Negative, UnknownUnit};
use super::*;

const SYNTAXES: [Syntax; 3] = [Syntax::Standard, Syntax::Threshold, Syntax::Target];

#[test]
fn the_syntaxes_differ_only_at_the_edges() {
    // In nanoseconds: standard, threshold, target.
    for (text, expected) in [
        ("1m 1.5s", [Ok(61_500_000_000); 3]),
        ("2", [Ok(2_000_000_000), Err(MissingUnit), Err(MissingUnit)]),
        ("0", [Ok(0), Err(MissingUnit), Ok(0)]),
        ("2 ms", [Err(MissingUnit), Ok(2_000_000), Ok(2_000_000)]),
        (".5ms", [Ok(500_000), Err(Invalid), Err(Invalid)]),
        ("0.5us", [Ok(500), Err(Inexact), Ok(500)]),
        ("0.0004us", [Ok(0), Err(Inexact), Err(Invalid)]),
        ("2ns", [Err(UnknownUnit), Err(UnknownUnit), Ok(2)]),
        ("2sec", [Err(UnknownUnit), Err(UnknownUnit), Ok(2_000_000_000)]),
        ("-1s", [Err(Negative); 3]),
        (" ", [Err(Invalid); 3]),
    ] {
        assert_eq!(SYNTAXES.map(|syntax| parse(text, syntax).map(|parsed| parsed.as_nanos())), expected, "{text:?}");
    }
}

#[test]
fn a_duration_is_formatted_in_the_units_of_its_syntax() {
    let duration = Duration::new(9 * 86_400 + 90, 1_002_003);
    assert_eq!(format(duration, Syntax::Standard), "216h 1m 30s 1ms 2us");
    assert_eq!(format(duration, Syntax::Target), "9days 1m 30s 1ms 2us 3ns");
    assert_eq!(SYNTAXES.map(|syntax| format(Duration::ZERO, syntax)), ["0s"; 3]);
}

proptest! {
    #[test]
    fn what_is_formatted_parses_to_the_same(micros in 0..1_u64 << 50) {
        let duration = Duration::from_micros(micros);
        for syntax in SYNTAXES {
            prop_assert_eq!(parse(&format(duration, syntax), syntax), Ok(duration));
        }
    }

    #[test]
    fn no_text_makes_the_parser_panic(text in "([0-9]{0,21}[. ]?[0-9]{0,21} ?(ns|µs|ms|s|h|y|é)?){0,3}") {
        for syntax in SYNTAXES {
            let _ = parse(&text, syntax);
        }
    }
}
