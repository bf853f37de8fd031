//! Templates from their text to what they give.

use minijinja::context;

use super::*;

fn templates() -> Templates {
    Templates::new(|_| ())
}

#[test]
fn text_without_marks_is_a_literal_and_needs_no_variables() {
    let mut templates = templates();
    let template = templates.text("/plain?a=}}").expect("literal");
    assert!(matches!(template, Template::Literal(_)));
    assert_eq!(templates.render(&template, &context! {}).expect("renders"), "/plain?a=}}");
}

#[test]
fn text_is_rendered_from_variables() {
    let mut templates = templates();
    let template = templates.text("/p/{{ id }}/{{ name | upper }}\n").expect("template");
    assert_eq!(templates.render(&template, &context! { id => 7, name => "x" }).expect("renders"), "/p/7/X\n");
}

#[test]
fn a_filter_that_does_not_exist_is_found_before_it_is_used() {
    let mut templates = templates();
    let expected = "there is no filter `b64encode`";
    assert!(templates.text("a {{ id | b64encode }}").is_err_and(|error| error.reason == expected));
    assert!(templates.condition("id | b64encode == 'x'").is_err_and(|error| error.reason == expected));
    assert!(templates.value("{{ id | b64encode }}").expect("single").is_err_and(|error| error.reason == expected));
    assert!(templates.text("{{ id | default(7) | tojson }}{{ id | urlencode }}").is_ok());
}

#[test]
fn an_unknown_jwt_algorithm_is_found_before_it_is_used() {
    for arguments in ["key, 'HS257'", "keys[f(1, 2)], \"none\", kid='a'", "key, kid='a', algorithm='rs256'"] {
        let error = templates().text(&format!("Bearer {{{{ claims | jwt({arguments}) }}}}")).expect_err(arguments);
        assert!(error.reason.contains("allowed: HS256, "), "{error}");
    }
    for arguments in ["'key'", "key, 'ES256'", "key, name", "key, 'RS' ~ bits", "key, kid='a'", "f(1, 'a')"] {
        assert!(templates().text(&format!("{{{{ [claims | jwt({arguments}), 'a'] }}}}")).is_ok(), "{arguments}");
    }
}

#[test]
fn a_letter_that_no_name_may_have_is_told() {
    let mut templates = templates();
    let found = [
        templates.text("Größe {{ row.Straße }}").err(),
        templates.condition("row.Straße == 'x'").err(),
        templates.value("{{ row.Straße }}").and_then(Result::err),
    ];
    let reasons = found.map(|error| error.map(|error| error.reason).unwrap_or_default());
    assert!(reasons.iter().all(|reason| reason.contains("not `ß`")), "{reasons:?}");
    assert!(templates.text("Größe {{ a ? b }}").is_err_and(|error| !error.reason.contains("letters")));
}

#[test]
fn a_missing_variable_is_an_error_that_names_the_template() {
    let mut templates = templates();
    let template = templates.text("/p/{{ id }}").expect("template");
    let error = templates.render(&template, &context! {}).expect_err("no id");
    assert!(error.to_string().contains("/p/{{ id }}"), "{error}");
}

#[test]
fn an_undefined_variable_is_an_error_that_names_it() {
    let mut templates = templates();
    let variables = context! { id => 7, cart => context! { size => 1 } };
    for (source, missing) in [
        ("Bearer {{ token }}", "token"),
        ("{{ id }}{{ cart.id }}{{ cart.size }}", "cart.id"),
        ("{{ basket.id }}{{ basket.size }}", "basket"),
        ("{% if late %}{% endif %}", "late"),
    ] {
        let template = templates.text(source).expect("template");
        let error = templates.render(&template, &variables).expect_err("undefined");
        assert_eq!(error.reason, format!("undefined value (not set: {missing})"), "{source}");
    }
    for (source, missing) in [("{{ cart_id }}", "cart_id"), ("{{ cart.id }}", "cart.id")] {
        let value = templates.value(source).expect("single").expect("compiles");
        let error = templates.evaluate_value(&value, &variables).expect_err("undefined");
        assert_eq!(error.reason, format!("undefined value (not set: {missing})"), "{source}");
    }
    let condition = templates.condition("late").expect("compiles");
    assert!(templates.holds(&condition, &variables).is_err_and(|error| error.reason.contains("not set: late")));
}

#[test]
fn a_value_may_be_none_or_a_default() {
    let mut templates = templates();
    for (source, expected) in [("{{ nothing }}", Value::from(())), ("{{ id | default(7) }}", Value::from(7))] {
        let value = templates.value(source).expect("single").expect("compiles");
        let variables = Value::from_pairs([("nothing", Value::from(()))]);
        assert_eq!(templates.evaluate_value(&value, &variables).expect("evaluates"), expected, "{source}");
    }
}

#[test]
fn a_single_expression_keeps_its_type() {
    let mut templates = templates();
    let value = templates.value("{{ id + 1 }}").expect("single").expect("compiles");
    let evaluated = templates.evaluate_value(&value, &context! { id => 41 }).expect("evaluates");
    assert_eq!(serde_json::to_value(evaluated).expect("json"), serde_json::json!(42));
    assert!(templates.value("a {{ id }}").is_none());
}

#[test]
fn a_condition_is_written_with_or_without_braces() {
    let mut templates = templates();
    for source in ["n > 3", "{{ n > 3 }}"] {
        let condition = templates.condition(source).expect("compiles");
        assert!(templates.holds(&condition, &context! { n => 4 }).expect("holds"));
        assert!(!templates.holds(&condition, &context! { n => 3 }).expect("does not hold"));
    }
    assert!(templates.condition("n >").is_err());
}

#[test]
fn free_names_are_what_a_template_takes_from_outside() {
    let mut templates = templates();
    let source = "{% for i in range(n) %}{{ i }}{{ loop.index }}{{ a.b | default(c) }}{% endfor %}{{ f(1) }}";
    let Template::Dynamic(compiled) = templates.text(source).expect("compiles") else { panic!("a template") };
    assert_eq!(templates.free_names(&compiled), ["a.b", "c", "f", "n"]);
    let condition = templates.condition("x > 1").expect("compiles");
    assert_eq!(templates.free_names(condition.compiled().expect("compiled")), ["x"]);
}

#[test]
fn a_template_that_takes_too_long_fails() {
    let mut templates = templates();
    let source = "{% for i in range(10000) %}{% for j in range(10000) %}{% endfor %}{% endfor %}";
    let template = templates.text(source).expect("template");
    let error = templates.render(&template, &context! {}).expect_err("ends");
    assert!(error.reason.contains("instructions"), "{error}");
}

#[test]
fn a_broken_template_is_refused_when_it_is_compiled() {
    assert!(templates().text("/p/{{ id").is_err());
}
