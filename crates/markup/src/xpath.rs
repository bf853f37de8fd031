//! XPath 1.0 expressions, compiled once.

use std::sync::Arc;

use minijinja::Value;
use xmloxide::Document;
use xmloxide::xpath::ast::{Axis, BinaryOp, Expr, NodeTest, Step};
use xmloxide::xpath::{XPathContext, XPathNode, XPathValue, parser};

use super::Markup;
use crate::limits::{XPATH_BRACKETS_MAX, XPATH_BYTES_MAX};
use crate::matches::collect_matches;

/// From this value on, XPath's numbers cannot distinguish adjacent integers.
const INEXACT_FROM: f64 = (1_u64 << 53) as f64;

/// An XPath expression. A name without a prefix matches in any namespace; a prefix is the one in the document.
#[derive(Clone, Debug)]
pub struct XPathQuery {
    source: Arc<str>,
    expression: Arc<Expr>,
    selects_nodes: bool,
}

impl XPathQuery {
    /// Compiles an expression.
    ///
    /// # Errors
    /// Why the text is not an expression that can be evaluated.
    pub fn parse(source: &str) -> Result<Self, String> {
        // The stack of the parser and of the evaluator grows with both.
        if source.len() > XPATH_BYTES_MAX || source.matches(['(', '[']).count() > XPATH_BRACKETS_MAX {
            return Err(format!("it has more than {XPATH_BYTES_MAX} bytes or more than {XPATH_BRACKETS_MAX} brackets"));
        }
        let mut expression = parser::parse(source).map_err(|error| error.to_string())?;
        prepare(&mut expression)?;
        let selects_nodes = matches!(evaluate(&expression, &Document::new())?, XPathValue::NodeSet(_));
        Ok(Self { source: source.into(), expression: Arc::new(expression), selects_nodes })
    }

    /// The expression as it was written.
    #[must_use]
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Whether it gives nodes, as opposed to one number, string or boolean.
    pub fn selects_nodes(&self) -> bool {
        self.selects_nodes
    }

    /// The trimmed text of the first nodes in document order, or the one value that the expression calculates.
    ///
    /// # Errors
    /// When the evaluation fails, or its result is beyond a limit.
    pub fn find(&self, markup: &Markup, count_max: usize) -> Result<Vec<Value>, String> {
        let document = markup.xpath_document();
        Ok(match evaluate(&self.expression, document)? {
            XPathValue::NodeSet(nodes) => {
                let nodes = nodes.into_iter().take(count_max);
                collect_matches(nodes.map(|node| Ok(Value::from(text_of(node, document).trim()))))?
            }
            XPathValue::String(text) => vec![Value::from(text)],
            XPathValue::Boolean(value) => vec![Value::from(value)],
            XPathValue::Number(number) if !number.is_finite() => Vec::new(),
            XPathValue::Number(number) if number.abs() >= INEXACT_FROM => {
                return Err(format!("{} is too large for XPath's numbers; select the node instead", self.source));
            }
            XPathValue::Number(number) if number.fract() == 0.0 => vec![Value::from(number as i64)],
            XPathValue::Number(number) => vec![Value::from(number)],
        })
    }
}

fn evaluate(expression: &Expr, document: &Document) -> Result<XPathValue, String> {
    XPathContext::new(document, document.root()).evaluate(expression).map_err(|error| error.to_string())
}

fn text_of(node: XPathNode, document: &Document) -> String {
    match node {
        XPathNode::Attribute { owner, index } => {
            document.attributes(owner).get(index as usize).map(|found| found.value.clone()).unwrap_or_default()
        }
        XPathNode::Node(node) => document.node_text(node).map_or_else(|| document.text_content(node), str::to_owned),
    }
}

/// Checks every part of an expression, also those that only some documents reach, and adapts its steps.
fn prepare(expression: &mut Expr) -> Result<(), String> {
    match expression {
        Expr::Number(number) if *number >= INEXACT_FROM => {
            Err("XPath rounds numbers of this size: put the number in quotes to compare its digits".to_owned())
        }
        Expr::Number(_) | Expr::String(_) => Ok(()),
        Expr::Variable(name) => Err(format!("there is no variable ${name}")),
        Expr::BinaryOp { op: op @ (BinaryOp::Eq | BinaryOp::Neq), left, right } => {
            let test = prefixed_name_test(left, right);
            prepare(left).and_then(|()| prepare(right))?;
            let Some(mut test) = test else { return Ok(()) };
            prepare(&mut test)?;
            let (op, test) =
                if *op == BinaryOp::Eq { (BinaryOp::Or, test) } else { (BinaryOp::And, call("not", Some(test))) };
            *expression = Expr::BinaryOp { op, left: Box::new(expression.clone()), right: Box::new(test) };
            Ok(())
        }
        Expr::BinaryOp { left, right, .. } | Expr::Union(left, right) => prepare(left).and_then(|()| prepare(right)),
        Expr::UnaryNeg(inner) => prepare(inner),
        Expr::FunctionCall { args, .. } => {
            args.iter_mut().try_for_each(prepare)?;
            evaluate(expression, &Document::new()).map(drop)
        }
        Expr::Filter { expr, predicates } => predicates.iter_mut().chain([&mut **expr]).try_for_each(prepare),
        Expr::FilterPath { expr, steps } => {
            prepare(expr).and_then(|()| prepare_steps(steps)).map(|()| sort_nodes(expression))
        }
        Expr::Path { steps } | Expr::RootPath { steps } if steps.len() < 2 => prepare_steps(steps),
        Expr::Path { steps } | Expr::RootPath { steps } => prepare_steps(steps).map(|()| sort_nodes(expression)),
    }
}

/// Makes a path a union with nothing. The library sorts a union, but not the children of nested elements.
fn sort_nodes(path: &mut Expr) {
    let nothing = Step { axis: Axis::Self_, node_test: NodeTest::Node, predicates: vec![call("false", None)] };
    let unsorted = std::mem::replace(path, Expr::Number(0.0));
    *path = Expr::Union(Box::new(unsorted), Box::new(Expr::Path { steps: vec![nothing] }));
}

fn prepare_steps(steps: &mut [Step]) -> Result<(), String> {
    let mut next_has_predicates = false;
    for step in steps.iter_mut().rev() {
        step.predicates.iter_mut().try_for_each(prepare)?;
        // The library would merge `//a[1]` into `/descendant::a[1]`, which counts across parents.
        if next_has_predicates && step.axis == Axis::DescendantOrSelf {
            step.predicates.push(call("true", None));
        }
        next_has_predicates = !step.predicates.is_empty();
        // It matches `p:a` only through a namespace that was bound beforehand, but `p:*` by the prefix.
        if let NodeTest::Name(name) = &step.node_test
            && let Some((prefix, local)) = name.split_once(':')
            && step.axis != Axis::Attribute
        {
            let (left, right) = (Box::new(call("local-name", None)), Box::new(Expr::String(local.to_owned())));
            step.predicates.insert(0, Expr::BinaryOp { op: BinaryOp::Eq, left, right });
            step.node_test = NodeTest::PrefixWildcard(prefix.to_owned());
        }
    }
    Ok(())
}

/// What makes `name() = 'p:a'` hold for an element, whose prefix the library's `name` leaves out.
fn prefixed_name_test(left: &Expr, right: &Expr) -> Option<Expr> {
    let ((Expr::FunctionCall { name: function, args }, Expr::String(name))
    | (Expr::String(name), Expr::FunctionCall { name: function, args })) = (left, right)
    else {
        return None;
    };
    let step = Step { axis: Axis::Self_, node_test: NodeTest::Name(name.clone()), predicates: Vec::new() };
    (function == "name" && args.is_empty() && name.contains(':')).then(|| Expr::Path { steps: vec![step] })
}

fn call(function: &str, argument: Option<Expr>) -> Expr {
    Expr::FunctionCall { name: function.to_owned(), args: argument.into_iter().collect() }
}
