//! Values keep their digits, their spelling and their shape on the way from a file or a response into a template.

use std::sync::Arc;

use akrida_scenario::model::{Body, Request, Scenario, Step, TaskBody};
use akrida_scenario::render::Renderer;
use akrida_scenario::{Format, Source, load};
use akrida_template::value::json;
use minijinja::Value;

use crate::scenario_checks::{Response, extracted, extracted_value, failures};

fn load_request(variables: &str, options: &str) -> Arc<Scenario> {
    let text =
        format!("variables: {{ {variables} }}\nusers: {{ A: {{ tasks: {{ t: [ {{ post: /, {options} }} ] }} }} }}");
    let register = |environment: &mut minijinja::Environment<'static>| {
        environment.add_function("random_choice", |list: &Value| list.get_item_by_index(0));
    };
    load(&Source { name: "f", text: &text, format: Format::Yaml }, register).unwrap_or_else(|all| panic!("{all:?}"))
}

/// The body of a request with these options, for a user with these variables.
fn body(variables: &str, options: &str) -> Result<String, String> {
    let scenario = load_request(variables, options);
    let nothing = Renderer { templates: &scenario.templates, variables: &Value::UNDEFINED };
    let values = scenario.classes[0].variables.iter().map(|(name, value)| (name, nothing.value(value).unwrap()));
    let renderer = Renderer { variables: &Value::from_pairs(values), ..nothing };
    let TaskBody::Steps(steps) = &scenario.classes[0].tasks.tasks[0].body else { panic!("steps") };
    let Step::Request(request) = &steps[0] else { panic!("a request") };
    let rendered = match &**request {
        Request { body: Body::Raw(template), .. } => renderer.text(template).map(|text| text.into_owned()),
        Request { body: Body::Json(template), .. } => renderer.json(template),
        _ => panic!("a body"),
    };
    rendered.map_err(|error| error.reason)
}

fn render(variables: &str, template: &str) -> Result<String, String> {
    body(variables, &format!("body: {template:?}"))
}

#[test]
fn text_that_spells_a_number_compares_as_that_number() {
    let variables = "age: '7', price: ' 10.50', zip: '01', yes: 'TRUE', word: abc, rows: [{ n: '9' }, { n: '10' }]";
    for (condition, expected) in [
        ("age > 18", false),
        ("18>age", true),
        ("age == 7 and not age != 7.0", true),
        ("1 < age <= 7 < price", true),
        ("age in [6, 7] and 7 in [age] and age not in (1, 2) and 7 in {'7': 0}", true),
        ("(age ~ '0') >= 2 * 35", true),
        ("rows[0].n < rows.1.n", true),
        ("rows | selectattr('n', '>', 9) | list | length == 1", true),
        ("age is lt 10 and age is not gt(-1 + 9)", true),
        ("[age < 1e+1, {'k': age > 8}['k']] == [true, false]", true),
        ("age * 2 == 14 and '0' * 2 == '00'", true),
        ("yes == true and word != 7 and zip != '1' and zip == 1", true),
        ("word < 'abd' and '2024-01-09' < '2024-01-10' and 'b' in word and none < 1", true),
        ("('a > b' == \"a > b\" if age < 8 else false)", true),
    ] {
        let rendered = render(variables, &format!("{{%- if {condition} -%}} true {{%- else %}}false{{% endif %}}"));
        assert_eq!(rendered, Ok(expected.to_string()), "{condition}");
    }
    let statements = "{% for row in rows if row.n > 9 %}{% set old = row.n < age %}{{ old -}} {% endfor %}\
                      {# a > 1 #}{% raw %}{{ a > 1 }}{% endraw %} 2 > 1";
    assert_eq!(render(variables, statements).as_deref(), Ok("False{{ a > 1 }} 2 > 1"));
}

#[test]
fn text_that_spells_a_number_is_ordered_and_calculated_with_as_that_number() {
    let variables = "ten: '10', zip: 0042, all: ['9', '10', '02'], rows: [{ n: '10' }, { n: '9' }]";
    for (expression, expected) in [
        ("all | sort | join(' ')", "02 9 10"),
        ("all | sort(reverse=true) | join(' ')", "10 9 02"),
        ("(all + ['x']) | sort | join(' ')", "02 10 9 x"),
        ("[all | min, all | max, [ten, 100] | min, [zip, 7] | max] | join(' ')", "02 10 10 0042"),
        ("(rows | sort(attribute='n') | first).n ~ (rows | max(attribute='n')).n", "910"),
        ("[ten is even, ten is odd, ten is divisibleby('5'), zip is even]", "[True, False, True, True]"),
        ("all | select('odd') | join", "9"),
        ("[ten - 1, ten / 4, ten // 4, ten % 4, ten ** 2, 1 + ten - 1]", "[9, 2.5, 2, 2, 100, 10]"),
        ("ten + ten", "1010"),
    ] {
        assert_eq!(render(variables, &format!("{{{{ {expression} }}}}")).as_deref(), Ok(expected), "{expression}");
    }
    for expression in ["ten + 1", "1 + ten", "all | sum", "ten | round", "range(ten)", "'%d' | format(ten)"] {
        let error = render(variables, &format!("{{{{ {expression} }}}}")).unwrap_err();
        assert!(error.ends_with("`| int` and `| float` convert text to a number"), "{error}");
    }
}

#[test]
fn what_has_no_order_is_an_error_with_a_fix() {
    for (expression, fix) in [("word > 18", "`| float(0)`"), ("1 <= ''", "`| float(0)`"), ("[1] > 0", "`| length`")] {
        let error = render("word: abc", &format!("{{{{ {expression} }}}}")).unwrap_err();
        assert!(error.contains(fix), "{error}");
    }
    assert_eq!(render("word: abc", "{{ word | float(0) > 18 }}").as_deref(), Ok("False"));
    assert_eq!(render("cart: {}", "{{ cart.size > 1 }}"), Err("undefined value (not set: cart.size)".to_owned()));
    let message = failures("{ json: { $.id: '7' } }", &Response::of(r#"{"id": 7}"#)).remove(0);
    assert!(message.contains("only the type differs"), "{message}");
}

#[test]
fn numbers_of_variables_keep_their_spelling_and_their_value() {
    let variables = "pin: 0042, price: 1.10, phone: +15550100, zero: 00, one: 01, pins: [010, 9]";
    for (template, expected) in [
        ("{{ pin }} {{ price }} {{ phone }}", "0042 1.10 +15550100"),
        ("{{ 'v' ~ price ~ pin * 2 }} {{ phone | urlencode }} {{ pin | base64 }}", "v1.1084 %2B15550100 MDA0Mg=="),
        ("{{ pins | join('-') }} {{ random_choice(pins) }} {{ pin | string | length }}", "010-9 010 4"),
        ("{{ pin + 1 }} {{ 2 * price }} {{ -pin }} {{ 50 - pin // one }} {{ pins | max }}", "43 2.2 -42 8 010"),
        ("{{ price | round }} {{ pin | int }} {{ '%.3f' | format(price) }} {{ pins[one] }}", "1.0 42 1.100 9"),
        ("{{ pin == 42 }} {{ pin is even }} {{ not zero }} {{ [price] | tojson }}", "True True True [1.1]"),
        ("{% for i in range(one) %}{% set a, b = [pin, i] %}{{ a }}{% endfor %}", "0042"),
    ] {
        assert_eq!(render(variables, template).as_deref(), Ok(expected), "{template}");
    }
    let sent = body(variables, "json: { a: '{{ pin }}', b: '{{ price }}', c: 10.00, d: .5, e: 'No. {{ pin }}' }");
    assert_eq!(sent.as_deref(), Ok(r#"{"a":42,"b":1.10,"c":10.00,"d":0.5,"e":"No. 0042"}"#));
}

#[test]
fn int_says_that_text_is_not_a_number() {
    let message = render("word: abc", "{{ word | int }}").unwrap_err();
    assert!(message.ends_with("`int` found text that is not a number"), "{message}");
}

#[test]
fn a_number_that_looks_like_an_identifier_gets_a_warning() {
    assert_eq!(
        load_request("pin: 0042, price: 0.50, text: '007'", "json: { color: 0x1F }").notices.to_texts(),
        [
            "f:1:19: variables.pin: 0042 is the number 42: put it in quotes if it is text, or write 42",
            "f:2:55: users.A.tasks.t[0].json.color: 0x1F is the number 31: put it in quotes if it is text, or write 31",
        ]
    );
}

#[test]
fn integers_of_any_length_keep_their_digits() {
    for n in ["89000000001234567891", "-9223372036854775809", &"1234567890".repeat(8)] {
        let variables = format!("n: {n}, text: '{n}'");
        let sent = body(&variables, &format!("json: [{n}, '{{{{ n }}}}', '{{{{ text | int }}}}']"));
        assert_eq!(sent, Ok(format!("[{n},{n},{n}]")));
        let filtered = render(&variables, "{{ n | int }} {{ n | tojson }} {{ n | string }} {{ n == text }}");
        assert_eq!(filtered, Ok(format!("{n} {n} {n} True")));
        let neighbour = format!("{}7", &n[..n.len() - 1]);
        let response = Response::of(format!(r#"[{{"n": {neighbour}}}, {{"n": {n}}}]"#));
        for path in ["$[1].n", "$[-1].n", &format!("$[?@.n == {n}].n")] {
            assert_eq!(
                extracted_value(&format!("'{path}'"), &response).map(|found| json::to_string(&found)),
                Ok(n.into())
            );
        }
        assert_eq!(
            failures(&format!("{{ json: {{ '$[0].n': {n}, '$[1].n': {n} }} }}"), &response),
            [format!("$[0].n was {neighbour}, expected {n}")]
        );
    }
    assert_eq!(render("n: 89000000001234567891", "{{ n + 1 }}").as_deref(), Ok("89000000001234567892"));
    assert!(render(&format!("n: {}", "7".repeat(50)), "{{ n + 1 }}").is_err());
}

#[test]
fn an_empty_collection_gives_an_empty_list() {
    let response = Response::of(r#"{"items": [], "orders": [{"id": 1, "lines": []}]}"#);
    for path in ["$.items[*].id", "$.items.*", "$.items[0:2]", "$.orders[*].lines[*]", "$.orders[?@.id > 1].lines[*]"] {
        assert_eq!(extracted(&format!("'{path}'"), &response), Ok(serde_json::json!([])), "{path}");
    }
    assert_eq!(extracted("'$.itmes[*]'", &response), Err("cannot extract v: $.itmes[*] found nothing".to_owned()));
    assert_eq!(extracted("{ json: '$.items[*]', default: 0 }", &response), Ok(serde_json::json!(0)));
    assert_eq!(failures("{ json: { '$.items[*]': { equals: [], exists: false } } }", &response), [""; 0]);
    assert_eq!(failures("{ json: { '$.items[*]': { exists: true } } }", &response), ["$.items[*] found nothing"]);
}

#[test]
fn all_fixes_the_shape_of_an_extraction() {
    use serde_json::json;
    let response = Response::of("[1, 2, 3]");
    for (from, expected) in [
        ("json: '$[?@ > 3]', all: true", json!([])),
        ("json: '$[?@ > 2]', all: true", json!([3])),
        ("json: '$[?@ > 1]', all: true", json!([2, 3])),
        ("json: '$[?@ > 1]', all: false", json!(2)),
        ("json: '$[?@ > 3]', all: true, default: [0]", json!([0])),
        ("regex: '(\\d),', all: true", json!(["1", "2"])),
    ] {
        assert_eq!(extracted(&format!("{{ {from} }}"), &response), Ok(expected), "{from}");
    }
}

#[test]
fn the_single_match_of_a_filter_serves_as_a_list_of_one() {
    let with = |value: &str, extract: &str, template: &str| {
        body(&format!("free: {value}"), &format!("extract: {{ free: {extract} }}, body: {template:?}"))
    };
    let uses =
        "{{ free | length }} {{ random_choice(free).id }} {{ free[0].id }} {% for b in free %}{{ b.id }}{% endfor %}";
    for value in ["{ id: 7, copies: 2 }", "[{ id: 7, copies: 2 }]"] {
        assert_eq!(with(value, "'$[?@.copies > 0]'", uses).as_deref(), Ok("1 7 7 7"), "{value}");
    }
    let several = with("[{ id: 7 }, { id: 8 }]", "'$[?@.id]'", "{{ free.id }}");
    assert!(several.is_err_and(|reason| reason.contains("`all: false` extracts the first")));
    let text = with("b17", "$..id", "{{ free }} {{ random_choice(free) }} {{ free | join(',') }}");
    assert_eq!(text.as_deref(), Ok("b17 b17 b17"));
    assert!(with("b17", "$..id", "{{ free | length }}").is_err_and(|reason| reason.contains("`all: true`")));
    for extract in ["{ json: $..id, all: false }", "$.id"] {
        assert_eq!(with("b17", extract, "{{ free | length }}").as_deref(), Ok("3"), "{extract}");
    }
}
