//! Renders templates, and JSON values with templates in them, from one user's variables.

use std::borrow::Cow;

use akrida_template::value::json;
use akrida_template::{Template, TemplateError, Templates};
use minijinja::Value;

use crate::model::ValueTemplate;

/// The templates of a scenario together with the variables of one user.
#[derive(Clone, Copy)]
pub struct Renderer<'a> {
    /// The compiled templates.
    pub templates: &'a Templates,
    /// The user's variables.
    pub variables: &'a Value,
}

impl Renderer<'_> {
    /// Renders text.
    ///
    /// # Errors
    /// When a variable is missing or an expression fails.
    pub fn text<'t>(&self, template: &'t Template) -> Result<Cow<'t, str>, TemplateError> {
        self.templates.render(template, self.variables)
    }

    /// Renders a value; a single expression in it keeps its type.
    ///
    /// # Errors
    /// When a variable is missing or an expression fails.
    pub fn value(&self, template: &ValueTemplate) -> Result<Value, TemplateError> {
        Ok(match template {
            ValueTemplate::Literal(value) => value.clone(),
            ValueTemplate::Text(text) => Value::from(self.text(text)?),
            ValueTemplate::Expression(expression) => self.templates.evaluate_value(expression, self.variables)?,
            ValueTemplate::List(items) => items.iter().map(|item| self.value(item)).collect::<Result<_, _>>()?,
            ValueTemplate::Object(entries) => {
                let members = entries.iter().map(|(key, item)| Ok((key, self.value(item)?)));
                Value::from_pairs(members.collect::<Result<Vec<_>, TemplateError>>()?)
            }
        })
    }

    /// Renders a value as JSON text.
    ///
    /// # Errors
    /// When a variable is missing or an expression fails.
    pub fn json(&self, template: &ValueTemplate) -> Result<String, TemplateError> {
        let mut text = String::with_capacity(128);
        self.write_json(template, &mut text)?;
        Ok(text)
    }

    fn write_json(&self, template: &ValueTemplate, text: &mut String) -> Result<(), TemplateError> {
        // The usual body is an object, which need not be built to be written.
        let ValueTemplate::Object(entries) = template else {
            return self.value(template).map(|value| json::write(&value, text));
        };
        text.push('{');
        for (index, (key, member)) in entries.iter().enumerate() {
            text.push_str(if index == 0 { "" } else { "," });
            json::write_string(key, text);
            text.push(':');
            self.write_json(member, text)?;
        }
        text.push('}');
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use minijinja::context;

    use super::*;

    #[test]
    fn a_value_is_rendered_at_every_depth_and_keeps_types() {
        let mut templates = Templates::new(|_| ());
        let id = templates.value("{{ id }}").expect("single").expect("compiles");
        let name = templates.text("n-{{ id }}").expect("compiles");
        let value = ValueTemplate::Object(vec![
            ("id".into(), ValueTemplate::Expression(id)),
            ("tags".into(), ValueTemplate::List(vec![ValueTemplate::Text(name), ValueTemplate::Literal(().into())])),
        ]);
        let variables = context! { id => 7 };
        let renderer = Renderer { templates: &templates, variables: &variables };
        let expected = r#"{"id":7,"tags":["n-7",null]}"#;
        assert_eq!(renderer.json(&value).expect("renders"), expected);
        assert_eq!(json::to_string(&renderer.value(&value).expect("renders")), expected);
        let nothing = context! {};
        assert!(Renderer { templates: &templates, variables: &nothing }.value(&value).is_err());
    }
}
