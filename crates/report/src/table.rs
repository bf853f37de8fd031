//! The layout of text tables. Only those in Locust's format have their own ([`console`](crate::console)): Locust pads
//! by characters, not by their width on a terminal, and its rules do not line up with its columns.

use comfy_table::{CellAlignment, ColumnConstraint, Table, Width, presets};

/// How a column is laid out. It is as wide as its widest cell, and at least `width_min`.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    alignment: CellAlignment,
    pub(crate) width_min: u16,
    /// Whether it is exactly `width_min` wide, and longer cells wrap.
    is_fixed: bool,
    /// Blanks between it and the next column.
    pub(crate) gap: u16,
}

impl Column {
    /// Aligned to the left, two blanks before the next.
    pub const TEXT: Self = Self::left(0, 2);

    /// Aligned to the left.
    #[must_use]
    pub const fn left(width_min: u16, gap: u16) -> Self {
        Self { alignment: CellAlignment::Left, width_min, is_fixed: false, gap }
    }

    /// Aligned to the right.
    #[must_use]
    pub const fn right(width_min: u16, gap: u16) -> Self {
        Self { alignment: CellAlignment::Right, width_min, is_fixed: false, gap }
    }

    /// The same with exactly this width.
    pub(crate) fn with_width(self, width: usize) -> Self {
        Self { width_min: u16::try_from(width).unwrap_or(u16::MAX), is_fixed: true, ..self }
    }
}

/// A line for each row, without blanks at its end. Control characters, which could play tricks on a terminal, become
/// question marks.
pub fn render<Row: IntoIterator<Item: AsRef<str>>>(columns: &[Column], rows: impl IntoIterator<Item = Row>) -> String {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    for row in rows {
        table.add_row(row.into_iter().map(|cell| without_controls(cell.as_ref())).collect::<Vec<_>>());
    }
    for (column, layout) in table.column_iter_mut().zip(columns) {
        // The library counts the padding as a part of the width.
        let width = Width::Fixed(layout.width_min.saturating_add(layout.gap));
        let constraint = if layout.is_fixed { ColumnConstraint::Absolute } else { ColumnConstraint::LowerBoundary };
        column.set_padding((0, layout.gap)).set_constraint(constraint(width));
        column.set_cell_alignment(layout.alignment);
    }
    table.lines().flat_map(|line| [line.trim_end().to_owned(), "\n".to_owned()]).collect()
}

pub(crate) fn without_controls(text: &str) -> String {
    text.replace(char::is_control, "?")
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
        assert_eq!(render(&[Column::TEXT], [["A"], ["x\u{1b}[2J\n"]]), "A\nx?[2J?\n");
    }
}
