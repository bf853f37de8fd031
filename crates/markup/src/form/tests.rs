//! Choosing and filling. What a page sends by default is compared with Chromium in `tests/system`.

use super::*;

type Typed<'a> = &'a [(&'a str, &'a [&'a str])];

/// The entries as `a=1 b=2`, or the error. `@` stands for a file.
fn submit(html: &str, selector: &str, typed: Typed<'_>, button: Option<&str>) -> String {
    let input = |text| if text == "@" { Input::File(7) } else { Input::Text(text) };
    let fields: Vec<_> =
        typed.iter().map(|(name, texts)| Field { name, inputs: texts.iter().copied().map(input).collect() }).collect();
    let names: Vec<_> = fields.iter().map(|field| field.name).collect();
    let page = Page::parse(html).expect("parses");
    let form = page.choose(&Selector::parse(selector).expect("is valid"), &names, button);
    let show = |Entry { name, value }| match value {
        EntryValue::Text(text) => format!("{name}={text}"),
        other => format!("{name}={other:?}"),
    };
    match form.and_then(|form| form.fill(&fields, button)) {
        Ok(submission) => submission.entries.into_iter().map(show).collect::<Vec<_>>().join(" "),
        Err(reason) => reason,
    }
}

#[test]
fn inputs_go_to_the_controls_of_their_name() {
    let boxes = "<input type=checkbox name=a value=x checked><input type=checkbox name=a value=y>";
    let rails = "<input type=hidden name=a value=0><input type=checkbox name=a value=1 checked>";
    let radios = "<input type=radio name=a value=x checked><input type=radio name=a value=y>";
    let list = "<select name=a multiple><option value=1 selected>One<option value=2>Two<option value=3>1</select>";
    for (controls, texts, expected) in [
        ("<input name=a value=old><input name=b value=kept>", &["new"][..], "a=new b=kept"),
        ("<input name=a value=1><input name=a value=2>", &["x"], "a=x a=2"),
        ("<input name=a><input name=b>", &[], "b="),
        ("<input name=a>", &["x", "y"], "field \"a\" takes 1 of the 2 values given"),
        ("<input type=hidden name=a value=old>", &["new"], "a=new"),
        ("<input type=number name=a>", &["many"], "a=many"),
        ("<textarea name=a>old</textarea>", &["1\n2\r3\r\n"], "a=1\r\n2\r\n3\r\n"),
        (boxes, &["y"], "a=y"),
        (boxes, &["y", "x"], "a=x a=y"),
        (boxes, &[], ""),
        (boxes, &["true"], "field \"a\" has no checkbox or radio button with the given value"),
        ("<input type=checkbox name=a>", &["true"], "a=on"),
        (rails, &["true"], "a=0 a=1"),
        (rails, &["0", "1"], "a=0 a=1"),
        (rails, &["false"], "a=0"),
        (rails, &["0"], "a=0"),
        (radios, &["y"], "a=y"),
        (radios, &["x", "y"], "field \"a\" takes 1 of the 2 values given"),
        (list, &["Two", "1"], "a=1 a=2"),
        (list, &["9"], "a=9"),
        ("<input type=file name=a><input type=file name=b>", &["@"], "a=File(7) b=NoFile"),
        ("<input type=file name=a multiple>", &["@", "@"], "a=File(7) a=File(7)"),
        ("<input type=file name=a>", &["me.png"], "field \"a\" takes a file: write `{ file: NAME }`"),
        ("<input name=a>", &["@"], "field \"a\" takes no file"),
    ] {
        assert_eq!(submit(&format!("<form>{controls}</form>"), "form", &[("a", texts)], None), expected, "{controls}");
    }
}

#[test]
fn a_button_is_found_by_name_then_value_then_text() {
    let html = "<form><button name=off disabled></button><button name=do value=save>Keep</button>\
        <button name=do value=Keep> Throw <b>away</b></button><input type=submit name=save value=S></form>";
    for (button, expected) in
        [(None, "do=save"), (Some("save"), "save=S"), (Some("Keep"), "do=Keep"), (Some("Throw away"), "do=Keep")]
    {
        assert_eq!(submit(html, "form", &[], button), expected);
    }
}

#[test]
fn a_control_belongs_to_the_form_that_was_open() {
    let html = "<table><form id=f><tr><td><input name=a></td></tr></form></table><input name=b><input name=c form=f>\
        <template><form><input name=a></form></template>";
    assert_eq!(submit(html, "form", &[], None), "a= c=");
}

#[test]
fn a_failure_lists_names_and_no_values() {
    let html = "<form action='/find?key=hush'><input name=q value=hush></form><form id=in><input name=user>\
        <input type=hidden name=token value=hush><input name=pin disabled><button name=go value=hush>Log in</button>";
    let search = "form[action^=\"/find\"] (fields: q; buttons: none)";
    let login = "form#in (fields: user, token, pin (disabled); buttons: go \"Log in\")";
    assert_eq!(submit(html, "form", &[("q", &["x"])], None), "q=x");
    assert_eq!(
        submit(html, "form", &[("user", &["hush"]), ("pin", &["hush"])], Some("stop")),
        format!("the form has no field \"pin\" and no button \"stop\"; the page has {login}; {search}")
    );
    assert_eq!(
        submit(html, "#out", &[], None),
        format!("the selector matches no form; the page has {search}; {login}")
    );
    assert!(submit(html, "form", &[], None).ends_with(&format!("or a button; they are {search}; {login}")));
    assert_eq!(submit("<p>", "form", &[], None), "the page has no form");
}

#[test]
fn the_list_of_a_huge_page_is_bounded() {
    let fields: String = (0..100).map(|index| format!("<input name='{index}\x1b{}'>", "n".repeat(200))).collect();
    let reason = submit(&format!("<form>{fields}</form>").repeat(20), "form", &[], None);
    assert!(reason.len() < 20_000 && reason.ends_with("and 15 more") && !reason.contains('\x1b'), "{reason}");
}
