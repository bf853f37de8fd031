//! The layout of text tables. Only those in Locust's format have their own ([`console`](crate::console)): Locust pads
//! by characters, not by their width on a terminal, and its rules do not line up with its columns.

use comfy_table::{CellAlignment, ColumnConstraint, Table, Width, presets};

/// How a column is laid out. It is as wide as its widest cell, and at least `width_min`.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    alignment: CellAlignment,
    width_min: u16,
    /// Blanks between it and the next column.
    gap: u16,
}

impl Column {
    /// Aligned to the left, two blanks before the next.
    pub const TEXT: Self = Self::left(0, 2);

    /// Aligned to the left.
    #[must_use]
    pub const fn left(width_min: u16, gap: u16) -> Self {
        Self { alignment: CellAlignment::Left, width_min, gap }
    }

    /// Aligned to the right.
    #[must_use]
    pub const fn right(width_min: u16, gap: u16) -> Self {
        Self { alignment: CellAlignment::Right, width_min, gap }
    }
}

/// A line for each row, without blanks at its end. Control characters, which could play tricks on a terminal, become
/// question marks.
pub fn render<Row: IntoIterator<Item: AsRef<str>>>(columns: &[Column], rows: impl IntoIterator<Item = Row>) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    for row in rows {
        table.add_row(row.into_iter().map(|cell| cell.as_ref().replace(char::is_control, "?")).collect::<Vec<_>>());
    }
    for (column, layout) in table.column_iter_mut().zip(columns) {
        // The library counts the padding as a part of the width.
        let width_min = Width::Fixed(layout.width_min + layout.gap);
        column.set_padding((0, layout.gap)).set_constraint(ColumnConstraint::LowerBoundary(width_min));
        column.set_cell_alignment(layout.alignment);
    }
    table.lines().flat_map(|line| [line.trim_end().to_owned(), "\n".to_owned()]).collect()
}

/// Columns of text below their headers.
#[must_use]
pub fn render_with_headers(headers: &[&str], rows: &[Vec<String>]) -> String {
    let rows = rows.iter().map(|row| row.iter().map(String::as_str).collect());
    render(&vec![Column::TEXT; headers.len()], std::iter::once(headers.to_vec()).chain(rows))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_as_wide_as_their_cells_on_a_terminal_and_at_least_as_asked() {
        let columns = [Column::TEXT, Column::right(4, 1), Column::TEXT];
        let text = render(&columns, [["NAME", "N", "NOTE"], ["注文品", "12", ""], ["a", "7", "x y"]]);
        assert_eq!(text, "NAME       N NOTE\n注文品    12\na          7 x y\n");
    }

    #[test]
    fn control_characters_do_not_reach_the_terminal() {
        assert_eq!(render_with_headers(&["A"], &[vec!["x\u{1b}[2J\n".to_owned()]]), "A\nx?[2J?\n");
    }
}
