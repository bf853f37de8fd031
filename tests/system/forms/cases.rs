//! The forms that both send. `OTHER` stands for another origin.

/// A page, and what its user does.
#[derive(Clone, Copy)]
pub(super) struct Case {
    pub(super) html: &'static [u8],
    pub(super) headers: &'static str,
    /// The keys of the step beside `submit`.
    pub(super) keys: &'static str,
    /// The same for the browser: a script that knows the first form as `f`, and may choose the `button`.
    pub(super) script: &'static str,
    /// The selector of the input that gets the files, and their names.
    pub(super) files: Option<(&'static str, &'static [&'static str])>,
}

const fn page(html: &'static str) -> Case {
    Case {
        html: html.as_bytes(),
        headers: "Content-Type: text/html; charset=utf-8\r\n",
        keys: "",
        script: "",
        files: None,
    }
}

impl Case {
    const fn doing(self, keys: &'static str, script: &'static str) -> Self {
        Self { keys, script, ..self }
    }

    const fn served(self, headers: &'static str) -> Self {
        Self { headers, ..self }
    }
}

const TYPED: (&str, &str) = ("fields: { t: 'é€Д😀 *~' }", "f.t.value = 'é€Д😀 *~'");
const UNDECLARED: &str = "Content-Type: text/html\r\n";
const POST_TO_OTHER: &str = "<form method=post action=OTHER/sent><input name=a></form>";
const POST: &str = "<form method=post action=/sent><input name=a></form>";

pub(super) const CASES: &[Case] = &[
    // Actions and methods.
    page("<form action='/sent?old=1#part'><input name='a b' value='1&2=3+4%'><input value=nameless></form>"),
    page("<form action=/sent></form>"),
    page("<form method=PoSt action=' ../../sent/a b?kept=é '><input name=a></form>"),
    page("<form method=put action=/sent enctype=multipart/form-data><input name=a><input type=file name=f></form>"),
    page("<base target=_self><base href=/sent/below/><base href=/no/><form method=post action=here></form>"),
    page("<base href=/no/><form method=post action=''><input name=a></form>"),
    page("<base href=/sent/base><form method=post action=?q=1></form>"),
    page("<form method=post action=/sent enctype=TEXT/plain><input name=a value='1 2'><textarea name=b>x\ny</textarea></form>"),
    page("<form method=post action=/sent enctype=application/json><input name=a></form>"),
    // Buttons.
    page("<form action=/sent><input type=reset name=r><button type=button name=b></button><button name=s value=1></button>\
        <input name=after><input type=submit name=t value=2></form>"),
    page("<form action=/sent><input type=submit name=s><input type=button name=b></form>"),
    page("<form action=/sent><button type=bogus name=s>Text</button></form>"),
    page("<form action=/sent><input type=image name=map alt=Map><input name=a></form>"),
    page("<form action=/sent><input type=image></form>"),
    page("<form action=/no><input name=a><button name=s></button>\
        <button name=t value=v formaction=/sent/own formmethod=post formenctype=multipart/form-data></button></form>")
        .doing("button: t", "button = f.t"),
    page("<button form=f name=outside value=1></button><form id=f action=/sent><button name=inside></button></form>"),
    // Defaults.
    page("<form action=/sent><input type=checkbox name=a><input type=checkbox name=b checked>\
        <input type=CHECKBOX name=c value='' checked><input type=radio name=r value=1 checked>\
        <input type=radio name=r value=2 checked><input type=radio name=none><input type=radio name=on checked>\
        <input type=radio name=d value=1 checked><input type=radio name=d value=2 checked disabled></form>"),
    page("<form action=/sent><select name=first><option disabled>0<option>  one \n two <option>3</select>\
        <select name=last><option selected>1<option selected value=''>2</select><select name=empty></select>\
        <select name=rows size=3><option>1</select><select name=none multiple><option>1</select>\
        <select name=many multiple><option selected>1<optgroup disabled><option selected>2</optgroup>\
        <optgroup><option selected label=L>3</optgroup></select>\
        <select name=off><option selected disabled>1<option>2</select></form>"),
    page("<form method=post action=/sent><textarea name=t>\n\n<b>a&amp;</b>\r\nb\rc </textarea>\
        <input type=hidden name='h\n' value=' a\nb&#13;c '><input name=line value=' a\nb '><input type=unknown name=u value=1>\
        <input type=hidden name=_CHARSET_ value=no><input name=d dirname=d.dir><p dir=rtl><input name=e dirname=e.dir></form>"),
    page("<form action=/sent><input type=email name=a value=' a@b.test '><input type=email multiple name=b value='a@b , c@d'>\
        <input type=url name=c value=' x '><input type=number name=d value=1,5><input type=number name=e value=-1.50e1>\
        <input type=color name=f><input type=color name=g value=#ABCDEF><input type=date name=h value=2023-02-29>\
        <input type=date name=i value=2024-02-29><input type=month name=j value=2024-13><input type=week name=k value=2024-W07>\
        <input type=time name=l value=9:30><input type=time name=m value=09:30:00>\
        <input type=datetime-local name=n value='2024-01-02 03:04:00'><input type=range name=o>\
        <input type=range name=p min=0 max=5><input type=range name=q min=0 max=1 step=0.1 value=0.27>\
        <input type=range name=r value=500><input type=range name=s min=1 max=10 step=4 value=10></form>"),
    page("<form action=/sent><input name=off disabled><input name=fixed readonly hidden><output name=o>1</output>\
        <fieldset disabled name=set><p><legend><input name=deep></legend></p><legend><input name=second></legend><input name=in>\
        <fieldset><legend><input name=nested></legend></fieldset></fieldset><object name=x></object>\
        <noscript><input name=noscript></noscript><template><input name=template></template><svg><input name=svg /></svg>\
        <!-- <input name=comment> --><script>'<input name=script>'</script></form>"),
    page("<form action=/sent><datalist><input name=listed></datalist></form>"),
    // Owners, and broken HTML.
    page("<input form=f name=before><form id=f action=/sent><input name=own><input form=g name=lost><input form='' name=empty>\
        </form><p id=g><input form=f name=after>"),
    page("<table><form action=/sent><input type=hidden name=h><tr><td><input name=a></td></tr></form></table><input name=out>"),
    page("<table><form action=/sent><tr><td><input name=a></td></tr><input name=fostered></table><input name=still>"),
    page("<div><form action=/sent><input name=a></div><input name=b></form><input name=c>"),
    page("<form action=/sent><input name=a><form action=/no><input name=b></form><input name=c></form>"),
    page("<form action=/sent><div><input name=a></form><input name=b></div><input name=c>"),
    page("<FORM ACTION=/sent><INPUT NAME=a name=b VALUE=x&amp;y&copy=1><b><p><input name=c></b><select name=s><option>1<input name=d>"),
    // What a user enters.
    page("<form method=post action=/sent><input name=t value=old><textarea name=area></textarea><input type=hidden name=c value=0>\
        <input type=checkbox name=c value=1><input type=checkbox name=tags value=a checked><input type=checkbox name=tags value=b>\
        <input type=radio name=r value=x checked><input type=radio name=r value=y>\
        <select name=s multiple><option value=1>One<option value=2 selected>Two<option value=3>Three</select></form>")
        .doing(
            r#"fields: { s: [Three, 1], r: y, tags: [b], c: true, area: "1\n2", t: new }"#,
            "f.t.value = 'new'; f.area.value = '1\\n2'; f.c[1].click(); f.tags[0].click(); f.tags[1].click(); f.r[1].click();\
            for (const option of f.s.options) option.selected = option.value != 2",
        ),
    page("<form method=post action=/sent enctype=multipart/form-data><input name='q\"\n' value=é><input type=file name=f></form>"),
    Case {
        files: Some(("[name=f]", &["me.png", "long é.txt", "data.unknown"])),
        ..page("<form method=post action=/sent enctype=multipart/form-data><input type=file name=f multiple><input name=a></form>")
            .doing("fields: { f: [{ file: me.png }, { file: long é.txt }, { file: data.unknown }] }", "")
    },
    Case {
        files: Some(("[name=f]", &["me.png"])),
        ..page("<form method=post action=/sent><input type=file name=f></form>").doing("fields: { f: { file: me.png } }", "")
    },
    // Charsets.
    page("<form method=post action=/sent><input name=t></form>").doing(TYPED.0, TYPED.1),
    page("<form method=post action=/sent><input name=t></form>").doing(TYPED.0, TYPED.1).served(UNDECLARED),
    page("<form action=/sent accept-charset='none koi8-r'><input name=t><input type=hidden name=_charset_></form>")
        .doing(TYPED.0, TYPED.1),
    page("<meta charset=windows-1251><form method=post action=/sent?&#1044; enctype=multipart/form-data><input name=t></form>")
        .doing(TYPED.0, TYPED.1)
        .served(UNDECLARED),
    Case {
        html: b"<form method=post action=/sent><input name=t><input type=hidden name=\xe4 value=\xc3\xa4></form>",
        ..page("").doing(TYPED.0, TYPED.1).served("Content-Type: text/html; charset=iso-8859-1\r\n")
    },
    // Origin and Referer.
    page(POST_TO_OTHER),
    page("<form action=OTHER/sent></form>"),
    page(POST_TO_OTHER).served("Content-Type: text/html\r\nReferrer-Policy: same-origin\r\n"),
    page(POST_TO_OTHER).served("Content-Type: text/html\r\nReferrer-Policy: no-referrer, unsafe-url, unknown\r\n"),
    page(POST).served("Content-Type: text/html\r\nReferrer-Policy: same-origin\r\n"),
    page(POST).served("Content-Type: text/html\r\nReferrer-Policy: no-referrer\r\n"),
    page("<meta name=referrer content=origin><form method=post action=/sent></form>")
        .served("Content-Type: text/html\r\nReferrer-Policy: no-referrer\r\n"),
    page("<form method=post action=/sent/moved></form>"),
];
