//! Translates what most scripts after a request do: they keep values of the response, and expect a status.

/// A script, as far as it is translated.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Script<'s> {
    /// Variables of Postman, and the JSONPaths of their values in the response.
    pub(super) kept: Vec<(&'s str, String)>,
    /// The status that it expects.
    pub(super) status: Option<u16>,
    /// Its other statements.
    pub(super) rest: Vec<&'s str>,
}

/// The body of the response as JSON.
const RESPONSES: [&str; 3] = ["pm.response.json()", "JSON.parse(responseBody)", "JSON.parse(pm.response.text())"];

const SETTERS: [&str; 6] = [
    "pm.environment.set(",
    "pm.collectionVariables.set(",
    "pm.globals.set(",
    "pm.variables.set(",
    "postman.setEnvironmentVariable(",
    "postman.setGlobalVariable(",
];

const EXPECTED_STATUS: &str = "pm.response.to.have.status(";

/// What stands behind these is done at times, or several times.
const BRANCHES: [&str; 7] = ["if", "else", "for", "while", "switch", "try", "function"];

/// What a script calls the response or a part of it, and the JSONPath of that without its `$`.
type Named<'s> = Vec<(&'s str, String)>;

impl<'s> Script<'s> {
    /// A script after a request. One with branches is not translated at all, but for conditions that say that the response
    /// is a good one: any other fails the request.
    pub(super) fn after_request(lines: &[&'s str]) -> Self {
        let whole = Self::untranslated(lines);
        let mut script = Self::default();
        let mut named: Named<'s> = RESPONSES.iter().map(|response| (*response, String::new())).collect();
        for &original in &whole.rest {
            let statement = without_condition(original, &named);
            if branches(statement) {
                return whole;
            }
            let names = names(statement, &named);
            if !names.is_empty() {
                named.extend(names);
            } else if let Some(kept) = kept(statement, &named) {
                script.kept.push(kept);
            } else if let Some(status) = status(statement) {
                script.status = Some(status);
            } else if !is_frame(statement) {
                script.rest.push(original);
            }
        }
        script
    }

    /// A script of which nothing is translated.
    pub(super) fn untranslated(lines: &[&'s str]) -> Self {
        let code = lines.iter().filter(|line| !line.trim_start().starts_with("//"));
        let statements = code.flat_map(|line| line.split(';')).map(str::trim);
        Self {
            rest: statements.filter(|text| !text.is_empty() && !text.starts_with("//")).collect(),
            ..Self::default()
        }
    }
}

fn branches(statement: &str) -> bool {
    let first = statement.trim_start_matches(['}', ' ']).split(|character: char| !character.is_alphanumeric()).next();
    first.is_some_and(|word| BRANCHES.contains(&word))
}

/// What a statement does if the response is a good one; the statement itself if its condition is another.
fn without_condition<'s>(statement: &'s str, named: &Named<'s>) -> &'s str {
    let condition =
        statement.trim_start_matches(['}', ' ']).strip_prefix("if").and_then(|rest| in_brackets(rest.trim()));
    match condition {
        Some((condition, then)) if is_of_good_response(condition, named) => then.trim_start_matches(['{', ' ']),
        _ => statement,
    }
}

/// What stands in the brackets with which a text begins, and what follows them.
fn in_brackets(text: &str) -> Option<(&str, &str)> {
    let mut depth = 0_usize;
    for (at, character) in text.char_indices() {
        match character {
            '(' => depth += 1,
            _ if depth == 0 => return None,
            ')' if depth == 1 => return Some((&text[1..at], &text[at + 1..])),
            ')' => depth -= 1,
            _ => {}
        }
    }
    None
}

/// Whether a condition asks for nothing but a good status and values that the response has.
fn is_of_good_response(condition: &str, named: &Named<'_>) -> bool {
    let mut asked = condition.split("&&").flat_map(|all| all.split("||")).map(str::trim);
    asked.all(|one| is_good_status(one) || path(one, named).is_some())
}

fn is_good_status(condition: &str) -> bool {
    let code = ["pm.response.code", "responseCode.code"];
    let Some(compared) = code.iter().find_map(|code| condition.strip_prefix(*code)) else { return false };
    let (operator, status) = compared.split_at(compared.find(|digit: char| digit.is_ascii_digit()).unwrap_or_default());
    match (operator.trim(), status.trim().parse::<u16>()) {
        ("===" | "==", Ok(status)) => (200..300).contains(&status),
        (">=", Ok(status)) => status == 200,
        ("<", Ok(status)) => [300, 400].contains(&status),
        _ => false,
    }
}

/// The names that a statement gives to the response or to parts of it: `let a = …` or `const { a, b } = …`.
fn names<'s>(statement: &'s str, named: &Named<'s>) -> Named<'s> {
    let declared = ["var ", "let ", "const "].iter().find_map(|word| statement.strip_prefix(*word));
    let Some((name, value)) = declared.unwrap_or(statement).split_once('=') else { return Named::new() };
    let value = value.trim();
    let Some(path) = path(value.strip_suffix("|| {}").unwrap_or(value), named) else { return Named::new() };
    let name = name.trim();
    let fields = name.strip_prefix('{').and_then(|fields| fields.strip_suffix('}'));
    let names: Named<'s> = match fields {
        Some(fields) => fields.split(',').map(str::trim).map(|field| (field, format!("{path}.{field}"))).collect(),
        None => vec![(name, path)],
    };
    if names.iter().all(|(name, _)| is_name(name)) { names } else { Named::new() }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|character| character.is_alphanumeric() || character == '_')
}

/// The JSONPath, without its `$`, of a value that is the response or a part of it.
fn path(value: &str, named: &Named<'_>) -> Option<String> {
    let value = value.trim().replace("?.", ".");
    named.iter().rev().find_map(|(name, path)| {
        let rest = value.strip_prefix(*name)?;
        (rest.is_empty() || is_path(rest)).then(|| format!("{path}{rest}"))
    })
}

/// The variable of Postman that a statement sets to a part of the response, and where that is.
fn kept<'s>(statement: &'s str, named: &Named<'s>) -> Option<(&'s str, String)> {
    let arguments = SETTERS.iter().find_map(|setter| statement.strip_prefix(*setter))?.strip_suffix(')')?;
    let (name, value) = arguments.split_once(',')?;
    let quoted = |quote: char| name.trim().strip_prefix(quote)?.strip_suffix(quote);
    let name = quoted('"').or_else(|| quoted('\''))?;
    let path = path(value, named).filter(|path| !path.is_empty())?;
    Some((name, format!("${path}")))
}

/// Whether this is names and numbers, such as `.items[0].id` or `["id"]`, which mean the same behind the `$` of a JSONPath.
fn is_path(text: &str) -> bool {
    let mut rest = text;
    while !rest.is_empty() {
        let after = match rest.strip_prefix('.') {
            Some(name) => {
                let end = name.find(|character: char| !character.is_ascii_alphanumeric() && character != '_');
                let (name, after) = name.split_at(end.unwrap_or(name.len()));
                let is_name = name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
                (is_name && name != "length").then_some(after)
            }
            None => rest.strip_prefix('[').and_then(|index| index.split_once(']')).and_then(|(index, after)| {
                let is_number = index.parse::<u32>().is_ok_and(|number| number.to_string() == index);
                let name = ['"', '\''].iter().find_map(|quote| index.strip_prefix(*quote)?.strip_suffix(*quote));
                (is_number || name.is_some_and(is_name)).then_some(after)
            }),
        };
        let Some(after) = after else { return false };
        rest = after;
    }
    !text.is_empty()
}

/// The status that a statement expects, perhaps in a test of one line.
fn status(statement: &str) -> Option<u16> {
    let (before, after) = statement.split_once(EXPECTED_STATUS)?;
    let (code, _) = after.split_once(')')?;
    let code = code.trim().parse::<u16>().ok().filter(|code| (100..600).contains(code));
    code.filter(|_| before.is_empty() || before.starts_with("pm.test("))
}

/// Whether a statement does nothing by itself: the beginning or end of a test, or a line for the console.
fn is_frame(statement: &str) -> bool {
    let begins_test = statement.starts_with("pm.test(") && statement.ends_with('{');
    begins_test || statement.starts_with("console.") || statement.chars().all(|character| "(){} ".contains(character))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_kept_and_a_status_is_expected() {
        let lines = [
            "// the token of the user",
            "pm.test(\"Status code is 200\", function () {",
            "    pm.response.to.have.status(200);",
            "});",
            "const data = pm.response.json(); pm.environment.set('token', data.user.tokens[0]);",
            "pm.collectionVariables.set(\"id\", pm.response.json().id); // for later",
            "console.log(data);",
        ];
        let kept = vec![("token", "$.user.tokens[0]".to_owned()), ("id", "$.id".to_owned())];
        assert_eq!(Script::after_request(&lines), Script { kept, status: Some(200), rest: vec![] });
        let one_line = Script::after_request(&["pm.test('ok', () => pm.response.to.have.status(201));"]);
        assert_eq!((one_line.status, one_line.rest.len()), (Some(201), 0));
    }

    #[test]
    fn what_is_computed_or_done_at_times_is_left() {
        for line in [
            "pm.environment.set('a', data.id + 1)",
            "pm.environment.set('a', pm.response.json().items.length)",
            "pm.environment.set('a', 5)",
            "pm.expect(pm.response.json().id).to.eql(7)",
            "pm.response.to.have.status('OK')",
        ] {
            assert_eq!(Script::after_request(&[line]), Script { rest: vec![line], ..Script::default() });
        }
        for condition in ["pm.response.code == 404", "pm.environment.get('a') == 1", "!data", "pm.response.code"] {
            let condition = format!("if ({condition}) {{");
            let branch = ["let data = pm.response.json()", &condition, "pm.environment.set('a', data.a)", "}"];
            assert_eq!(Script::after_request(&branch), Script { rest: branch.to_vec(), ..Script::default() });
        }
        let otherwise =
            ["if (pm.response.code == 200) {", "pm.environment.set('a', pm.response.json().a)", "} else {", "}"];
        assert_eq!(Script::after_request(&otherwise), Script { rest: otherwise.to_vec(), ..Script::default() });
    }

    #[test]
    fn values_of_a_good_response_are_kept_whatever_they_are_called_on_the_way() {
        let token = |lines: &[&str]| {
            let script = Script::after_request(lines);
            assert_eq!(script.rest, Vec::<&str>::new(), "{lines:?}");
            script.kept.into_iter().map(|(name, path)| format!("{name} {path}")).collect::<Vec<_>>().join(", ")
        };
        let set = "pm.environment.set('token', data.token);";
        assert_eq!(
            token(&["if (pm.response.code === 200) {", "const data = pm.response.json();", set, "}"]),
            "token $.token"
        );
        let status = "if (pm.response.code >= 200 && pm.response.code < 300) {";
        assert_eq!(token(&["var data = pm.response.json().data || {};", status, set, "}"]), "token $.data.token");
        let at_once = "if (data?.token) { pm.environment.set('token', data?.token); }";
        assert_eq!(token(&["let data = JSON.parse(responseBody)", at_once]), "token $.token");
        let no_block = "if (responseCode.code==201) pm.globals.set(\"id\", pm.response.json()['id']);";
        assert_eq!(token(&[no_block]), "id $['id']");
        let parts = ["const { access, refresh } = pm.response.json().tokens;", "let a = access;"];
        let kept = ["pm.environment.set('a', a);", "pm.environment.set('r', refresh);"];
        assert_eq!(token(&[parts, kept].concat()), "a $.tokens.access, r $.tokens.refresh");
    }
}
