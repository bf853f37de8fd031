import type { ComponentChildren } from "preact";

import { useIsNarrow } from "../hooks";
import { useLasting } from "../lasting";
import { ColumnChooser, useHidden } from "./columns";

export interface Column<Row> {
  key: string;
  title: string;
  /** What is shown. */
  show: (row: Row) => ComponentChildren;
  /** What rows are sorted by; columns without it are not sortable. */
  sort?: (row: Row) => number | string;
  isText?: boolean;
  /** Text that may break and takes what space there is. */
  isWide?: boolean;
  /** Takes no more space than it needs. */
  isTight?: boolean;
  /** On a narrow screen, these come first and the others scroll into view. */
  isPrimary?: boolean;
}

interface Props<Row> {
  label: string;
  columns: Column<Row>[];
  rows: Row[];
  rowKey: (row: Row) => string;
  /** Where a click on a row leads. One of its cells has the same link, for the keyboard. */
  rowLink?: (row: Row) => string | null;
  /** How many rows are shown, after sorting; all by default. */
  rowsMax?: number;
  /** The row that always stands last. */
  last?: Row;
  empty?: string;
  sortedBy?: string;
  /** Under which name the choice of columns is kept; without one there is none. */
  choiceKept?: string;
  /** Above the table, beside the choice of columns. */
  head?: ComponentChildren;
}

/** Sorts names as people count: worker-2 before worker-10. */
export const NAMES = new Intl.Collator("en-US", { numeric: true });

interface Order {
  key: string;
  isDown: boolean;
}

/** A table whose columns can be sorted with the mouse and the keyboard. */
export function Table<Row>(props: Props<Row>) {
  const { label, rows, rowKey, rowLink, last, empty, sortedBy, choiceKept } = props;
  const [hidden, toggle] = useHidden(choiceKept);
  const visible = props.columns.filter((column) => !hidden.includes(column.key));
  const columns = useIsNarrow() ? primaryFirst(visible) : visible;
  const [order, setOrder] = useLasting<Order | null>(
    `order of ${label}`,
    sortedBy === undefined ? null : { key: sortedBy, isDown: false },
  );
  const sortBy = (column: Column<Row>) => {
    const isSame = order?.key === column.key;
    // Numeric columns sort in descending order first, because the highest values matter most.
    setOrder({ key: column.key, isDown: isSame ? !order.isDown : !column.isText });
  };
  const sorted = inOrder(rows, columns, order).slice(0, props.rowsMax);
  const table = (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reached with the keyboard.
    <section class="scroll" tabIndex={0} aria-label={label}>
      <table>
        <thead>
          <tr>
            {columns.map((column) => (
              <Head key={column.key} column={column} order={order} sortBy={sortBy} />
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.map((row) => {
            const link = rowLink?.(row);
            return (
              <tr
                key={rowKey(row)}
                class={link ? "linked" : undefined}
                onClick={link ? (event) => follow(event, link) : undefined}
              >
                {cells(columns, row)}
              </tr>
            );
          })}
          {rows.length === 0 && empty !== undefined && (
            <tr>
              <td class="text empty" colSpan={columns.length}>
                {empty}
              </td>
            </tr>
          )}
        </tbody>
        {last !== undefined && (
          <tfoot>
            <tr>{cells(columns, last)}</tr>
          </tfoot>
        )}
      </table>
    </section>
  );
  return choiceKept === undefined ? (
    table
  ) : (
    <div class="with-columns">
      <div class="head">
        {props.head}
        <ColumnChooser columns={props.columns} hidden={hidden} toggle={toggle} />
      </div>
      {table}
    </div>
  );
}

export function primaryFirst<C extends { isPrimary?: boolean }>(columns: C[]): C[] {
  return [...columns.filter((column) => column.isPrimary), ...columns.filter((column) => !column.isPrimary)];
}

/** Follows a row's link, unless the click was on a control or selected text. */
function follow(event: MouseEvent, link: string) {
  if ((event.target as Element).closest("a, button, label, dialog") === null && getSelection()?.isCollapsed !== false) {
    location.hash = link;
  }
}

interface HeadProps<Row> {
  column: Column<Row>;
  order: Order | null;
  sortBy: (column: Column<Row>) => void;
}

function Head<Row>({ column, order, sortBy }: HeadProps<Row>) {
  const kind = kindOf(column);
  if (column.sort === undefined) {
    return (
      <th class={kind} scope="col">
        {column.title}
      </th>
    );
  }
  const sorted = order?.key === column.key ? (order.isDown ? "descending" : "ascending") : "none";
  const arrow = { none: "", ascending: " ▲", descending: " ▼" }[sorted];
  return (
    <th class={kind} scope="col" aria-sort={sorted}>
      <button type="button" class="sort" onClick={() => sortBy(column)}>
        {column.title}
        <span aria-hidden="true">{arrow}</span>
      </button>
    </th>
  );
}

function cells<Row>(columns: Column<Row>[], row: Row) {
  return columns.map((column) => (
    <td key={column.key} class={kindOf(column)}>
      {column.show(row)}
    </td>
  ));
}

function kindOf<Row>(column: Column<Row>): string {
  return [column.isText ? "text" : "figure", column.isWide && "wide", column.isTight && "tight"]
    .filter(Boolean)
    .join(" ");
}

function inOrder<Row>(rows: Row[], columns: Column<Row>[], order: Order | null): Row[] {
  const by = columns.find((column) => column.key === order?.key)?.sort;
  if (order === null || by === undefined) {
    return rows;
  }
  const sign = order.isDown ? -1 : 1;
  return [...rows].sort((one, other) => sign * compare(by(one), by(other)));
}

function compare(one: number | string, other: number | string): number {
  return typeof one === "number" && typeof other === "number" ? one - other : NAMES.compare(String(one), String(other));
}
