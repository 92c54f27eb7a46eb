import { Fragment, useState, type MouseEvent, type ReactNode } from "react";
import type { Cursor } from "../app/hooks";
import type { PageReader } from "../lib/export";
import { count } from "../lib/format";
import type { Num } from "../lib/json";
import { Button } from "./Controls";
import { Download } from "./Download";
import { Icon } from "./Icon";

type SortValue = string | Num | null | undefined;

export interface Column<T> {
  id: string;
  label: string;
  cell: (row: T) => ReactNode;
  /** Aligned to the right, and sorted in descending order first. */
  numeric?: boolean;
  /** A function sorts the rows here. With `true`, the node sorts them: see `onSort`. */
  sort?: true | ((row: T) => SortValue);
  /** Hidden at a tablet's width. */
  optional?: boolean;
  width?: string;
  /** The number of columns that the cell of this row covers. It is 0 if an earlier cell covers it. */
  span?: (row: T) => number;
}

export interface Sort {
  by: string;
  descending: boolean;
}

interface TableProps<T> {
  label: string;
  columns: readonly Column<T>[];
  rows: readonly T[];
  rowKey: (row: T) => string | number;
  /** The current order if `onSort` is given, and otherwise the initial one. */
  sort?: Sort;
  onSort?: (sort: Sort) => void;
  /** Pages the rows here. For pages from the node, put a Pager below the table. */
  pageSize?: number;
  /** A shortcut for the mouse. The row also needs a link or button for the keyboard. */
  onRowClick?: (row: T) => void;
  /** Shown below the row, across all columns, unless it is null or false. */
  detail?: (row: T) => ReactNode;
  empty?: ReactNode;
  /** By default, a download has the data of `rows`. If the node pages the list, give its path or a reader. */
  download?: string | PageReader | false;
  /** Converts a row for a download. */
  exported?: (row: T) => unknown;
}

function sorted<T>(rows: readonly T[], columns: readonly Column<T>[], sort?: Sort): readonly T[] {
  const key = columns.find((column) => column.id === sort?.by)?.sort;
  if (typeof key !== "function") return rows;
  return [...rows].sort((first, second) => {
    const [a, b] = [key(first), key(second)];
    if (a == null || b == null) return Number(a == null) - Number(b == null);
    const order = typeof a === "string" ? a.localeCompare(String(b)) : Number(a) - Number(b);
    return sort?.descending ? -order : order;
  });
}

function cellClass<T>(column: Column<T>): string | undefined {
  return [column.numeric && "numeric", column.optional && "optional"].filter(Boolean).join(" ") || undefined;
}

function Heading<T>({ column, sort, onSort }: { column: Column<T>; sort?: Sort; onSort: (sort: Sort) => void }) {
  const current = sort?.by === column.id ? sort : undefined;
  const descending = current ? !current.descending : Boolean(column.numeric);
  return (
    <th
      scope="col"
      className={cellClass(column)}
      style={{ width: column.width }}
      aria-sort={current && (current.descending ? "descending" : "ascending")}
    >
      {column.sort ? (
        <button type="button" onClick={() => onSort({ by: column.id, descending })}>
          {column.label}
          {current && <Icon name={current.descending ? "down" : "up"} size={12} />}
        </button>
      ) : (
        column.label || <span className="sr-only">{column.id}</span>
      )}
    </th>
  );
}

function isPlainClick(event: MouseEvent): boolean {
  return !(event.target as Element).closest("a, button, input, label") && !getSelection()?.toString();
}

export function Table<T>({
  label,
  columns,
  rows,
  rowKey,
  pageSize,
  onRowClick,
  detail,
  empty,
  download,
  exported,
  ...props
}: TableProps<T>) {
  const [ownSort, setOwnSort] = useState(props.sort);
  const [wantedPage, setPage] = useState(0);
  if (!rows.length && empty) return <>{empty}</>;

  const sort = props.onSort ? props.sort : ownSort;
  const onSort = (next: Sort) => {
    (props.onSort ?? setOwnSort)(next);
    setPage(0);
  };
  const size = pageSize ?? Math.max(rows.length, 1);
  const first = Math.min(wantedPage, Math.max(Math.ceil(rows.length / size) - 1, 0)) * size;
  const ordered = sorted(rows, columns, sort);
  const source = download ?? (() => Promise.resolve({ items: ordered }));
  const shown = ordered.slice(first, first + size);
  return (
    <>
      <div className="table" tabIndex={0} role="group" aria-label={label}>
        <table aria-label={label}>
          <thead>
            <tr>
              {columns.map((column) => (
                <Heading key={column.id} column={column} sort={sort} onSort={onSort} />
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row) => {
              const below = detail?.(row);
              return (
                <Fragment key={rowKey(row)}>
                  <tr
                    className={onRowClick && "clickable"}
                    onClick={onRowClick && ((event) => isPlainClick(event) && onRowClick(row))}
                  >
                    {columns
                      .filter((column) => column.span?.(row) !== 0)
                      .map((column) => (
                        <td key={column.id} className={cellClass(column)} colSpan={column.span?.(row)}>
                          {column.cell(row)}
                        </td>
                      ))}
                  </tr>
                  {below && (
                    <tr className="detail">
                      <td colSpan={columns.length}>
                        <div>{below}</div>
                      </td>
                    </tr>
                  )}
                </Fragment>
              );
            })}
          </tbody>
        </table>
      </div>
      {source && rows.length > 0 && <Download name={label} source={source} exported={exported} />}
      <PageButtons
        text={`${count(first + 1)}–${count(first + shown.length)} of ${count(rows.length)}`}
        back={first > 0 ? () => setPage(first / size - 1) : undefined}
        forward={first + size < rows.length ? () => setPage(first / size + 1) : undefined}
      />
    </>
  );
}

function PageButtons({ text, back, forward }: { text: string; back?: () => void; forward?: () => void }) {
  if (!back && !forward) return null;
  return (
    <div className="pager">
      <span className="muted">{text}</span>
      <Button small icon="left" aria-label="Previous page" disabled={!back} onClick={back} />
      <Button small icon="right" aria-label="Next page" disabled={!forward} onClick={forward} />
    </div>
  );
}

/** Moves through a list that the node pages. `next` is that of the current page. */
export function Pager({ cursor, next }: { cursor: Cursor; next: string | null | undefined }) {
  const forward = next && next !== cursor.cursor ? () => cursor.forward(next) : undefined;
  return (
    <PageButtons text={`Page ${cursor.page}`} back={cursor.page > 1 ? cursor.back : undefined} forward={forward} />
  );
}
