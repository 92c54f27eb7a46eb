import { useState, type ReactNode } from "react";
import type { Page } from "../../app/api";
import { POLL_MS, useApi, useCursor } from "../../app/hooks";
import { withQuery } from "../../lib/urls";
import { Loaded, MissingNodes, Notice, Pager, Table, type Column } from "../../ui";
import { Expander } from "./Names";

const PAGE_SIZE = 50;

/** `others` says what the list leaves out. */
type PartialPage<T> = Page<T> & { others?: string | null };

interface PagedTableProps<T> {
  label: string;
  /** A list of the API, with its filters. */
  path: string;
  columns: readonly Column<T>[];
  rowKey: (row: T) => string;
  /** Shown when the user opens the row. */
  detail?: (row: T) => ReactNode;
  empty: ReactNode;
}

/** A list that the node pages. Its first page is kept up to date, except while a row is open. */
export function PagedTable<T>({ label, path, columns, rowKey, detail, empty }: PagedTableProps<T>) {
  const cursor = useCursor(path);
  const url = withQuery(path, { limit: PAGE_SIZE, cursor: cursor.cursor });
  const [opened, setOpened] = useState<{ url: string; key: string; rows: readonly T[] }>();
  const open = opened?.url === url ? opened : undefined;
  const list = useApi<PartialPage<T>>(url, { pollMs: cursor.page === 1 ? POLL_MS : undefined, keep: true });
  const rows = open?.rows ?? list.data?.items ?? [];
  const isOpen = (row: T) => open?.key === rowKey(row);
  const toggle = (row: T) => setOpened(isOpen(row) ? undefined : { url, key: rowKey(row), rows });
  const expander: Column<T> = {
    id: "details",
    label: "",
    width: "36px",
    cell: (row) => <Expander open={isOpen(row)} what={rowKey(row)} onClick={() => toggle(row)} />,
  };
  return (
    <Loaded resource={list} what={`the ${label.toLowerCase()}`}>
      {({ next, missing, others }) => (
        <>
          <MissingNodes nodes={missing} />
          {others && <Notice>Not listed: {others}.</Notice>}
          <Table
            label={label}
            columns={detail ? [expander, ...columns] : columns}
            rows={rows}
            download={path}
            rowKey={rowKey}
            onRowClick={detail && toggle}
            detail={(row) => isOpen(row) && detail?.(row)}
            empty={empty}
          />
          <Pager cursor={cursor} next={next} />
        </>
      )}
    </Loaded>
  );
}
