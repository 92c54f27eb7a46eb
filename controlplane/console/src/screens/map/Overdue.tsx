// The records that a service has not answered in time, with their causes.
import { useState } from "react";
import { get, post } from "../../app/api";
import { POLL_MS, useApi, useCursor } from "../../app/hooks";
import { Link, useParam } from "../../app/router";
import type { OverdueItem, OverdueList, OverdueRelation } from "../../lib/bodies";
import { count, duration, plural } from "../../lib/format";
import { nodeId } from "../../lib/map/graph";
import { OVERDUE_PATH } from "../../lib/overdue";
import { urls, withQuery } from "../../lib/urls";
import { Badge, Card, Empty, LinkButton, Loaded, Notice, Pager, Table, Text, Time, View, type Column } from "../../ui";
import { DOWNLOAD_PAGE_SIZE } from "../../ui/Download";
import { ActionButton } from "../shared/ActionButton";
import { Confirm } from "../shared/Confirm";
import { GroupLink, Names, TopicLink } from "../shared/Names";
import { OverdueLink } from "./OverdueLink";

const PAGE_SIZE = 50;

const CAUSES: Record<OverdueItem["cause"], string> = {
  unread: "The service’s group has not reached it.",
  retrying: "The service has failed, and will try again.",
  "dead-letter": "The service has given up.",
  "reply-rejected": "A reply was rejected or quarantined.",
  "no-reply": "The group has committed it, and no reply is known.",
};

const NEW_BEGINNINGS: Partial<Record<NonNullable<OverdueRelation["began"]>, string>> = {
  restored: "a restore or a failover",
  history: "a change of a partition’s history",
  reset: "a reset",
};

const placeOf = ({ topic, partition, offset }: OverdueItem) => `${topic}/${partition}@${String(offset)}`;

const RELATION_COLUMNS: Column<OverdueRelation>[] = [
  {
    id: "service",
    label: "Service",
    cell: ({ service }) => (
      <Link to={urls.map({ node: nodeId("writer", "producer", service) })}>
        <Text>{service}</Text>
      </Link>
    ),
  },
  { id: "to", label: "Answers", cell: (row) => <TopicLink name={row.to} /> },
  { id: "with", label: "With", cell: (row) => <Names names={row.with} /> },
  { id: "within", label: "Within", cell: (row) => duration(row.within_ms / 1000) },
  { id: "pending", label: "Not due yet", numeric: true, optional: true, cell: (row) => count(row.pending) },
  { id: "without_id", label: "Without an ID", numeric: true, optional: true, cell: (row) => count(row.without_id) },
  { id: "overdue", label: "", numeric: true, cell: (row) => <OverdueLink relations={[row]} /> },
];

/** Everything that keeps the list from being the whole truth. */
function Gaps({ list: { complete, unknown, hidden, relations } }: { list: OverdueList }) {
  const unchecked = relations.filter(({ state, why }) => state !== "checking" || why);
  return (
    <>
      {!complete && (
        <Notice tone="warning" title="This list is incomplete.">
          {unchecked.map(({ service, to, state, why }, i) => (
            <p key={i}>
              <Text>{`${service}’s replies to ${to} (${state})${why ? `: ${why}` : ""}`}</Text>
            </p>
          ))}
          {!unchecked.length && "Some overdue records cannot be read now."}
        </Notice>
      )}
      {hidden.map((text) => (
        <Notice key={text}>
          <Text>{`Not shown: ${text}.`}</Text>
        </Notice>
      ))}
      {unknown > 0 && (
        <Notice tone="warning" title={`The outcome of ${plural(unknown, "record")} is unknown.`}>
          A record or a reply could not be decoded, or compaction, retention or an erasure may have removed a reply
          before it was seen. Such records are not listed.
        </Notice>
      )}
      {relations.map(({ service, to, began, since }, i) => {
        const event = began && NEW_BEGINNINGS[began];
        return (
          event && (
            <Notice key={i}>
              <Text>{`The check of ${service}’s replies to ${to}`}</Text> began again <Time value={since} />, after{" "}
              {event}. Earlier records are not listed.
            </Notice>
          )
        );
      })}
    </>
  );
}

function Reason({ of: { cause, reason, group } }: { of: OverdueItem }) {
  return (
    <div className="two-lines">
      <Text>{reason ?? CAUSES[cause]}</Text>
      {group && (
        <span className="muted">
          Group <GroupLink name={group} />
        </span>
      )}
    </div>
  );
}

function recordColumns(dismiss: (item: OverdueItem) => void): Column<OverdueItem>[] {
  return [
    {
      id: "record",
      label: "Record",
      cell: (row) => {
        const { topic, partition, offset } = row;
        return (
          <div className="two-lines">
            <Link to={urls.records({ topic, partition, from: offset, open: `${partition}@${String(offset)}` })}>
              <Text mono>{row.id ?? placeOf(row)}</Text>
            </Link>
            <span className="muted">
              <Text>{placeOf(row)}</Text>
            </span>
          </div>
        );
      },
    },
    { id: "service", label: "Service", optional: true, cell: (row) => <Text>{row.service}</Text> },
    { id: "due", label: "Due", cell: (row) => <Time value={row.due} /> },
    {
      id: "cause",
      label: "Cause",
      cell: ({ cause, certain }) => (
        <div className="row">
          <Badge tone={cause === "unread" || cause === "retrying" ? "warning" : "bad"} title={CAUSES[cause]}>
            {cause}
          </Badge>
          {!certain && <Badge>uncertain</Badge>}
        </div>
      ),
    },
    { id: "reason", label: "Reason", width: "32%", cell: (row) => <Reason of={row} /> },
    {
      id: "actions",
      label: "",
      numeric: true,
      cell: (row) => (
        <span className="row-actions">
          {row.trace_id && (
            <LinkButton small icon="trace" to={urls.trace(row.trace_id)}>
              Trace
            </LinkButton>
          )}
          <ActionButton need={["overdue.dismiss", row.service]} small onClick={() => dismiss(row)}>
            Dismiss
          </ActionButton>
        </span>
      ),
    },
  ];
}

function Untraced({ items }: { items: readonly OverdueItem[] }) {
  const topics = new Set(items.flatMap((item) => (item.trace_id ? [] : [item.topic])));
  if (!topics.size) return null;
  return (
    <Notice>
      Some records of <Names names={[...topics]} /> have no trace. To trace them, add the place of their ID to the
      contract’s <code>index</code>.
    </Notice>
  );
}

function Dismissal({ item, onDone, onClose }: { item: OverdueItem; onDone: () => void; onClose: () => void }) {
  const { service, topic, partition, offset } = item;
  return (
    <Confirm
      title="Dismiss this record?"
      verb="Dismiss the record"
      command={["overdue", service, "--dismiss", placeOf(item), "--reason", "TEXT"]}
      needsReason
      perform={(reason) => post(`${OVERDUE_PATH}/dismiss`, { service, topic, partition, offset, reason }).then(onDone)}
      onClose={onClose}
    >
      <Text>{service}</Text> then no longer owes a reply to <Text mono>{placeOf(item)}</Text>. The record stays in its
      topic.
    </Confirm>
  );
}

function NoRecords({ list: { complete, overdue } }: { list: OverdueList }) {
  if (complete && !overdue) return <Empty icon="ok" title="Nothing is overdue." />;
  return <Empty icon="clock" title="No overdue record can be shown here now." />;
}

export function Overdue() {
  const [service] = useParam("service");
  const [topic] = useParam("topic");
  const path = withQuery(OVERDUE_PATH, { service, topic });
  const cursor = useCursor(path);
  const list = useApi<OverdueList>(withQuery(path, { limit: PAGE_SIZE, after: cursor.cursor }), { pollMs: POLL_MS });
  const [dismissing, setDismissing] = useState<OverdueItem>();
  return (
    <View
      title="Overdue records"
      subtitle="Records that a service has not answered in time, oldest first. A late reply removes its record."
      parent={{ label: "Map", to: urls.map() }}
      command={["overdue", service || undefined]}
      actions={(service || topic) && <LinkButton to={urls.overdue()}>Show all services</LinkButton>}
    >
      <Loaded resource={list} what="the overdue records">
        {(data) =>
          !data.relations.length ? (
            <Empty icon="clock" title="No service that you may see declares such replies.">
              A service declares them in the field <code>replies</code> of its Producer.
            </Empty>
          ) : (
            <>
              <Gaps list={data} />
              <Card flush title="Declared replies">
                <Table
                  label="Declared replies"
                  columns={RELATION_COLUMNS}
                  rows={data.relations}
                  rowKey={(row) => data.relations.indexOf(row)}
                  pageSize={10}
                  download={false}
                />
              </Card>
              <Card flush title="Records">
                <Table
                  label="Overdue records"
                  columns={recordColumns(setDismissing)}
                  rows={data.items}
                  rowKey={(row) => `${row.service} ${placeOf(row)} ${data.items.indexOf(row)}`}
                  download={(after, signal) => get(withQuery(path, { limit: DOWNLOAD_PAGE_SIZE, after }), { signal })}
                  empty={<NoRecords list={data} />}
                />
                <Pager cursor={cursor} next={data.next} />
              </Card>
              <Untraced items={data.items} />
            </>
          )
        }
      </Loaded>
      {dismissing && <Dismissal item={dismissing} onDone={list.reload} onClose={() => setDismissing(undefined)} />}
    </View>
  );
}
