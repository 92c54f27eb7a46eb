import type { Page } from "../../app/api";
import { POLL_MS, useApi, useCursor } from "../../app/hooks";
import { navigate, setQuery, useParam } from "../../app/router";
import { duration, plural, rate, UNKNOWN } from "../../lib/format";
import { urls, withQuery } from "../../lib/urls";
import {
  Card,
  Loaded,
  MissingNodes,
  NoItems,
  Pager,
  SearchInput,
  Segmented,
  Sparkline,
  Table,
  View,
  type Column,
} from "../../ui";
import { useDeadLettersColumn } from "../rejections/DeadLetters";
import { useTextFilter } from "../shared/filter";
import { GroupLink } from "../shared/Names";
import { activityPath, measured, type Activity, type GroupSummary } from "./group";
import { GroupState, unread } from "./GroupState";
import { GroupView } from "./GroupView";

const PAGE_SIZE = 25;
const URL_MAX = 7000;
const STATES = [
  ["", "All"],
  ["Stable", "With members"],
  ["Empty", "Idle or over HTTP"],
] as const;

type Row = GroupSummary & { members: number };

function useColumns(rows: readonly Row[]): Column<Row>[] {
  const names = rows.map((row) => row.name).filter((name) => activityPath([name]).length < URL_MAX / PAGE_SIZE);
  const activity = useApi<Activity>(names.length ? activityPath(names.sort()) : null, {
    pollMs: 3 * POLL_MS,
    keep: true,
  }).data;
  const deadLetters = useDeadLettersColumn(
    "group",
    rows.map((row) => row.name),
  );
  const of = (row: Row) => activity?.items.find((item) => item.name === row.name);
  const curve = (row: Row) => [...measured(of(row)?.lag), row.lag === null ? null : Number(row.lag)];
  return [
    { id: "name", label: "Group", sort: true, cell: (row) => <GroupLink name={row.name} /> },
    { id: "state", label: "State", cell: (row) => <GroupState group={row} /> },
    { id: "members", label: "Members", numeric: true, optional: true, cell: (row) => row.members || UNKNOWN },
    { id: "rate", label: "Consumed", numeric: true, optional: true, cell: (row) => rate(of(row)?.records_per_second) },
    {
      id: "lag",
      label: "Lag in records",
      numeric: true,
      sort: true,
      cell: (row) => (
        <span className="with-curve">
          <Sparkline values={curve(row)} tone={row.behind ? "warning" : "accent"} />
          <span>{unread(row)}</span>
        </span>
      ),
    },
    {
      id: "lag_seconds",
      label: "Lag in time",
      numeric: true,
      sort: true,
      cell: (row) =>
        row.behind ? <strong className="toned warning">{duration(row.lag_seconds)}</strong> : duration(row.lag_seconds),
    },
    ...deadLetters,
  ];
}

function GroupList() {
  const [text, setText, search] = useTextFilter("q");
  const [state, setState] = useParam("state");
  const [sort] = useParam("sort", "lag_seconds");
  const [order] = useParam("order", "desc");
  const [chosenSort] = useParam("sort");
  const path = withQuery("/v1/activity/groups", {
    search,
    state,
    sort,
    order,
    problems_first: !chosenSort,
    limit: PAGE_SIZE,
  });
  const cursor = useCursor(path);
  const groups = useApi<Page<Row> & { total: number }>(withQuery(path, { cursor: cursor.cursor }), {
    pollMs: POLL_MS,
    keep: true,
  });
  const columns = useColumns(groups.data?.items ?? []);
  const empty = (
    <NoItems icon="group" what={search || state ? "matching groups" : "groups"} missing={groups.data?.missing}>
      {groups.data?.missing?.length
        ? "The groups of a node that does not respond cannot be listed."
        : search || state
          ? "Change the search or the filter."
          : "A group appears when a consumer joins it or commits an offset."}
    </NoItems>
  );
  return (
    <View
      title="Groups"
      subtitle="How far each consumer is behind. Lag in time is the age of the oldest unread record."
      command={["get", "groups", ...(state ? ["--state", state] : [])]}
    >
      <Card flush>
        <div className="toolbar">
          <SearchInput label="Search groups" value={text} onChange={setText} />
          <Segmented label="State" value={state} onChange={setState} options={STATES} />
          <span className="grow" />
          <span className="muted">
            {groups.data && plural(groups.data.total, groups.data.missing?.length ? "known group" : "group")}
          </span>
        </div>
        <Loaded resource={groups} what="the groups">
          {({ items, next, missing }) => (
            <>
              <MissingNodes nodes={missing} effect="groups may be missing, and curves may be incomplete" />
              <Table
                label="Groups"
                columns={columns}
                rows={items}
                download={path}
                rowKey={(row) => row.name}
                sort={{ by: sort, descending: order === "desc" }}
                onSort={({ by, descending }) => setQuery({ sort: by, order: descending ? "desc" : "asc" })}
                onRowClick={(row) => navigate(urls.group(row.name))}
                empty={empty}
              />
              <Pager cursor={cursor} next={next} />
            </>
          )}
        </Loaded>
      </Card>
    </View>
  );
}

export function Groups() {
  const [name] = useParam("name");
  return name ? <GroupView key={name} name={name} /> : <GroupList />;
}
