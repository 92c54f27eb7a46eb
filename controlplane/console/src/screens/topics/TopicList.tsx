// The node searches, sorts and pages the list.
import { useState } from "react";
import type { Page } from "../../app/api";
import { POLL_MS, useApi, useCursor, useDebounced } from "../../app/hooks";
import { Link, navigate, setQuery, useParam } from "../../app/router";
import { FORMAT_NAMES } from "../../lib/contract";
import { exportedActivity, type Activity, type TopicActivity } from "../../lib/flows";
import { bytes, count, plural } from "../../lib/format";
import type { Health } from "../../lib/health";
import type { Num } from "../../lib/json";
import { urls, withQuery } from "../../lib/urls";
import {
  Badge,
  Card,
  Checkbox,
  Command,
  Empty,
  HealthBadge,
  LinkButton,
  Loaded,
  LongName,
  MissingNodes,
  NoItems,
  Pager,
  SearchInput,
  Select,
  Table,
  Text,
  View,
  type Column,
  type Sort,
} from "../../ui";
import { useDeadLettersColumn } from "../rejections/DeadLetters";
import { ActionButton } from "../shared/ActionButton";
import { GroupsCell, LagCell, RateCell, RejectedCell, useCurves } from "./activity";
import { CreateTopic } from "./CreateTopic";
import { DeprecatedBadge } from "./Deprecated";
import { ModeBadge } from "./ModeBadge";

const PAGE_SIZE = 50;
const TAGS_SHOWN = 4;

interface Row extends TopicActivity {
  health: Health;
  tags: { name: string; value: string }[];
  stored_records: Num | null;
  size_bytes: Num | null;
}

function Tags({ tags }: Pick<Row, "tags">) {
  return (
    <span className="topic-tags">
      {tags.slice(0, TAGS_SHOWN).map(({ name, value }) => (
        <Link key={name} to={urls.topics({ search: `${name}=${value}` })}>
          <Badge>
            <Text clip>{`${name}: ${value}`}</Text>
          </Badge>
        </Link>
      ))}
      {tags.length > TAGS_SHOWN && <small className="muted">and {tags.length - TAGS_SHOWN} more</small>}
    </span>
  );
}

function columns(stale: boolean, deadLetters: Column<Row>[], activity?: Activity): Column<Row>[] {
  return [
    {
      id: "name",
      label: "Topic",
      sort: true,
      width: "32%",
      cell: ({ name, description, tags, deprecated }) => (
        <>
          <Link to={urls.topic(name)}>
            <LongName>{name}</LongName>
          </Link>{" "}
          <DeprecatedBadge deprecated={deprecated} />
          {description && (
            <small className="muted">
              <Text clip>{description.split("\n")[0]}</Text>
            </small>
          )}
          <Tags tags={tags} />
        </>
      ),
    },
    { id: "health", label: "Availability", cell: (row) => <HealthBadge health={stale ? undefined : row.health} /> },
    { id: "team", label: "Team", sort: true, cell: ({ team }) => <Text>{team}</Text> },
    {
      id: "contract",
      label: "Contract",
      optional: true,
      cell: ({ format, mode }) => (
        <span className="topic-tags">
          <ModeBadge mode={mode} /> {format && <Badge>{FORMAT_NAMES[format] ?? format}</Badge>}
        </span>
      ),
    },
    {
      id: "stored_records",
      label: "Record count (estimate)",
      sort: true,
      numeric: true,
      cell: (row) => count(row.stored_records),
    },
    { id: "size_bytes", label: "Size", sort: true, numeric: true, cell: (row) => bytes(row.size_bytes) },
    {
      id: "records",
      label: "Rate",
      sort: true,
      numeric: true,
      cell: (row) => <RateCell topic={row} activity={activity} />,
    },
    {
      id: "rejected",
      label: "Rejected, 1 h",
      sort: true,
      numeric: true,
      cell: (row) => <RejectedCell topic={row.name} records={row.rejected_last_hour} />,
    },
    ...deadLetters,
    { id: "groups", label: "Groups", numeric: true, optional: true, cell: (row) => <GroupsCell topic={row} /> },
    {
      id: "lag_seconds",
      label: "Lag",
      sort: true,
      numeric: true,
      cell: (row) => <LagCell topic={row} />,
    },
  ];
}

function NoTopics({ filtered }: { filtered: boolean }) {
  if (filtered)
    return (
      <NoItems
        icon="search"
        what="matching topics"
        title="No topic matches."
        action={<LinkButton to={urls.topics()}>Clear the filters</LinkButton>}
      >
        The search covers the name, the team, the message type, the description and the tags, as in domain=shop.
      </NoItems>
    );
  return (
    <Empty
      icon="topic"
      title="There are no topics that you may see."
      action={<Command words={["apply", "-f", "contracts/"]} />}
    >
      A topic comes into being when its contract is applied. If you expect topics here, ask their team for a Grant.
    </Empty>
  );
}

export function TopicList() {
  const [search, setSearch] = useParam("search");
  const [team, setTeam] = useParam("team");
  const [derived, setDerived] = useParam("derived", "false");
  const [availability, setAvailability] = useParam("availability");
  const [creating, setCreating] = useState(false);
  const [by] = useParam("sort", "name");
  const [order] = useParam("order", by === "name" ? "asc" : "desc");
  const path = withQuery("/v1/activity/topics", {
    search: useDebounced(search.trim(), 150),
    team,
    derived,
    availability,
    sort: by,
    order,
    limit: PAGE_SIZE,
  });
  const cursor = useCursor(path);
  const topics = useApi<Page<Row> & { total: number }>(withQuery(path, { cursor: cursor.cursor }), {
    pollMs: POLL_MS,
    keep: true,
  });
  const names = topics.data?.items.map((topic) => topic.name);
  const activity = useCurves("topic", names).data;
  const deadLetters = useDeadLettersColumn("topic", names);
  const known = useApi<Page<{ name: string }>>("/v1/teams?limit=1000").data?.items.map(({ name }) => name);
  const teams = [...new Set([...(known ?? topics.data?.items.map((topic) => topic.team ?? "") ?? []), team])].filter(
    Boolean,
  );
  const onSort = (sort: Sort) => setQuery({ sort: sort.by, order: sort.descending ? "desc" : "asc" });

  return (
    <View
      title="Topics"
      subtitle="What each event means, who owns it, and how it is used."
      command={["get", "topics", ...(team ? ["--team", team] : [])]}
      actions={
        <ActionButton need={["topic.create"]} kind="primary" icon="plus" onClick={() => setCreating(true)}>
          Create a topic
        </ActionButton>
      }
    >
      {creating && <CreateTopic team={team} teams={teams} onClose={() => setCreating(false)} />}
      <MissingNodes nodes={topics.data?.missing} />
      <Card flush>
        <div className="toolbar">
          <SearchInput label="Search topics" placeholder="Search topics and tags" value={search} onChange={setSearch} />
          <Select
            label="Team"
            hideLabel
            value={team}
            onChange={setTeam}
            options={[["", "All teams"], ...teams.map((name) => [name, name] as const)]}
          />
          <Checkbox checked={derived === "true"} onChange={(on) => setDerived(String(on))}>
            Retry, dead-letter and quarantine topics
          </Checkbox>
          <Checkbox
            checked={availability === "unavailable"}
            onChange={(on) => setAvailability(on ? "unavailable" : "")}
          >
            Only with an outage
          </Checkbox>
          <span className="grow" />
          <span className="muted" role="status">
            {topics.data && plural(topics.data.total, "topic")}
          </span>
        </div>
        <Loaded resource={topics} what="the topics">
          {({ items, next }) => (
            <div className="topic-list">
              <Table
                label="Topics"
                columns={columns(Boolean(topics.error), deadLetters, activity)}
                rows={items}
                download={path}
                exported={exportedActivity}
                rowKey={(topic) => topic.name}
                sort={{ by, descending: order === "desc" }}
                onSort={onSort}
                onRowClick={(topic) => navigate(urls.topic(topic.name))}
                empty={<NoTopics filtered={Boolean(search || team || availability)} />}
              />
              <Pager cursor={cursor} next={next} />
            </div>
          )}
        </Loaded>
      </Card>
    </View>
  );
}
