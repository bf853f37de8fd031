//! `sort`, `min` and `max` that order as `<` does: by value if every item is a number or spells one.
//!
//! The engine's filters go first, as they check the arguments and count the work towards the template's instructions.

use minijinja::value::Kwargs;
use minijinja::{Environment, Error, State, Value, filters};

use crate::value::number;

/// Adds the filters to an environment.
pub(super) fn register(environment: &mut Environment<'static>) {
    environment.add_filter("sort", sort);
    environment.add_filter("min", min);
    environment.add_filter("max", max);
}

fn sort(state: &State, list: &Value, kwargs: Kwargs) -> Result<Value, Error> {
    let sorted = filters::sort(state, number::strip_spelling(list), kwargs.clone())?;
    let Some(mut keyed) = key_by_number(list, &kwargs) else { return Ok(sorted) };
    let is_reversed = kwargs.peek::<Option<bool>>("reverse")?.unwrap_or(false);
    keyed.sort_by(|(a, _), (b, _)| if is_reversed { number::order(b, a) } else { number::order(a, b) });
    Ok(keyed.into_iter().map(|(_, item)| item).collect())
}

fn min(state: &State, list: &Value, kwargs: Kwargs) -> Result<Value, Error> {
    let least = filters::min(state, number::strip_spelling(list), kwargs.clone())?;
    let keyed = key_by_number(list, &kwargs).into_iter().flatten();
    Ok(keyed.min_by(|(a, _), (b, _)| number::order(a, b)).map_or(least, |(_, item)| item))
}

fn max(state: &State, list: &Value, kwargs: Kwargs) -> Result<Value, Error> {
    let greatest = filters::max(state, number::strip_spelling(list), kwargs.clone())?;
    let keyed = key_by_number(list, &kwargs).into_iter().flatten();
    // Of equal items the first one wins, as in the engine; `max_by` would take the last.
    Ok(keyed.min_by(|(a, _), (b, _)| number::order(b, a)).map_or(greatest, |(_, item)| item))
}

/// Each item behind its number, or that of its `attribute`; `None` unless all have a finite one.
fn key_by_number(list: &Value, kwargs: &Kwargs) -> Option<Vec<(Value, Value)>> {
    let attribute = kwargs.peek::<Option<&str>>("attribute").ok()?;
    let step = |value: Value, name: &str| match name.parse() {
        Ok(index) => value.get_item_by_index(index).ok(),
        Err(_) => value.get_attr(name).ok(),
    };
    let with_key = |item: Value| {
        let key =
            number::coerce(&attribute.into_iter().flat_map(|path| path.split('.')).try_fold(item.clone(), step)?)?;
        f64::try_from(key.clone()).ok().is_none_or(f64::is_finite).then_some((key, item))
    };
    list.try_iter().ok()?.map(with_key).collect()
}
