// Dead letters, for every view that shows rejections or lag.
import { useState, type ReactElement } from "react";
import { get, type Page } from "../../app/api";
import { POLL_MS, useApi, useCursor, useLoad, type Resource } from "../../app/hooks";
import { Link } from "../../app/router";
import type { DeadLetters, DeadLettersList } from "../../lib/bodies";
import { sumTallies, tallyPhrase, type Tally } from "../../lib/deadLetters";
import { UNKNOWN } from "../../lib/format";
import { visible } from "../../lib/text";
import { topicPath, urls, withQuery, type Query } from "../../lib/urls";
import { Badge, Card, Count, ErrorNotice, Loaded, MissingNodes, Pager, Table, Text, Time, type Column } from "../../ui";
import { header } from "../records/record";
import { ActionButton, ActionLink } from "../shared/ActionButton";
import { GroupLink, TopicLink } from "../shared/Names";
import type { StoredRecord } from "../shared/types";
import { DEAD_LETTERS_MAX, DEAD_LETTERS_PATH } from "./redrive";
import { RedriveDialog } from "./RedriveDialog";

// A request's head has a limited size, and names can be long.
const QUERY_MAX = 6000;

function Letters({ tally: { records, accuracy } }: { tally: Tally }) {
  return (
    <Badge tone={Number(records) ? "bad" : "warning"}>
      <Count value={records} accuracy={accuracy} />
    </Badge>
  );
}

/** A reason can quote its record, so it is read like one, and only when the topic has changed. */
function NewestReason({ of: { name, records, revision, reasons } }: { of: DeadLetters }) {
  const path = withQuery(topicPath(name, "/records"), { order: "newest", limit: 1, fields: "/-" });
  const wanted = reasons === "readable" && Number(records) > 0;
  const { data, loading } = useLoad(
    wanted ? `${name} ${revision}` : null,
    (signal) => get<Page<StoredRecord>>(path, { signal }),
    { keep: true },
  );
  if (reasons === "masked") return <span className="muted">Masked: it needs a Grant with personal: true.</span>;
  if (reasons === "denied") return <span className="muted">Hidden: you may not read these records.</span>;
  const [newest] = data?.items ?? [];
  if (!newest)
    return (
      <span className="muted" aria-busy={loading}>
        {loading ? UNKNOWN : "It cannot be read now."}
      </span>
    );
  const reason = header(newest, "writ-retry-reason");
  return (
    <div className="two-lines" title={visible(reason ?? "")}>
      <Text clip>{reason}</Text>
      <span className="muted">
        <Time value={newest.time} />
      </span>
    </div>
  );
}

function Consumer({ of: { group, webhook } }: { of: DeadLetters }) {
  if (!webhook) return <GroupLink name={group} />;
  return (
    <Link to={urls.webhooks({ name: webhook })}>
      <Text>{group}</Text>
    </Link>
  );
}

interface CardProps {
  /** The filters of the list: topic, group or team. */
  query?: Query;
  pageSize?: number;
  /** Without it, there is no card while there are no dead letters. */
  empty?: ReactElement;
}

export function DeadLettersCard({ query, pageSize = 5, empty }: CardProps) {
  const path = withQuery(DEAD_LETTERS_PATH, { ...query, limit: pageSize });
  const cursor = useCursor(path);
  const list = useApi<DeadLettersList>(withQuery(path, { cursor: cursor.cursor }), { pollMs: POLL_MS });
  const [redriving, setRedriving] = useState<DeadLetters>();
  const columns: Column<DeadLetters>[] = [
    { id: "topic", label: "Topic", cell: (row) => <TopicLink name={row.topic} /> },
    { id: "group", label: "Group", cell: (row) => <Consumer of={row} /> },
    { id: "records", label: "Records", numeric: true, cell: (row) => <Letters tally={row} /> },
    { id: "reason", label: "Newest reason", width: "40%", cell: (row) => <NewestReason of={row} /> },
    {
      id: "actions",
      label: "",
      numeric: true,
      cell: (row) => (
        <span className="row-actions">
          <ActionLink need={["topic.read", row.name]} small icon="records" to={urls.records({ topic: row.name })}>
            Read
          </ActionLink>
          <ActionButton
            need={["group.redrive", row.group, row.topic]}
            small
            icon="refresh"
            onClick={() => setRedriving(row)}
          >
            Redrive
          </ActionButton>
        </span>
      ),
    },
  ];
  // The dialog stays when its redrive has emptied the list.
  const dialog = redriving && (
    <RedriveDialog source={redriving} onChanged={list.reload} onClose={() => setRedriving(undefined)} />
  );
  const isExpected = list.error?.status === 403;
  const isShown = empty ?? (Boolean(list.data?.total) || cursor.page > 1);
  return (
    <>
      {isShown ? (
        <Card
          flush
          title="Dead letters"
          subtitle="Records that a group could not process. A redrive delivers them to that group alone."
          actions={list.data && list.data.total > 1 && <span className="muted">{tallyPhrase(list.data)}</span>}
        >
          <Loaded resource={list} what="the dead letters">
            {({ items, next, missing, accuracy }) => (
              <>
                {accuracy !== "exact" && <MissingNodes nodes={missing} effect="some may not be counted" />}
                <Table
                  label="Dead letters"
                  columns={columns}
                  rows={items}
                  download={path}
                  rowKey={(row) => row.name}
                  empty={empty}
                />
                <Pager cursor={cursor} next={next} />
              </>
            )}
          </Loaded>
        </Card>
      ) : (
        !isExpected && !list.data && <ErrorNotice error={list.error} />
      )}
      {dialog}
    </>
  );
}

/** The dead letters of the topics or groups on a page. If their names are too long, it loads those of all. */
export function useDeadLetters(kind: "topic" | "group", names: readonly string[] = []): Resource<DeadLettersList> {
  const all = withQuery(DEAD_LETTERS_PATH, { limit: DEAD_LETTERS_MAX });
  const named = [...names].sort().reduce((path, name) => withQuery(path, { [kind]: name }), all);
  return useApi(names.length ? (named.length < QUERY_MAX ? named : all) : null, { pollMs: POLL_MS, keep: true });
}

/** A column for a list of topics or groups, or none if no row has dead letters. */
export function useDeadLettersColumn(kind: "topic" | "group", names?: readonly string[]): Column<{ name: string }>[] {
  const items = useDeadLetters(kind, names).data?.items.filter((item) => names?.includes(item[kind])) ?? [];
  const cell = ({ name }: { name: string }) => {
    const tally = sumTallies(items.filter((item) => item[kind] === name));
    if (!tally) return <span className="muted">{UNKNOWN}</span>;
    return (
      <Link to={kind === "topic" ? urls.topic(name) : urls.group(name)} aria-label={tallyPhrase(tally)}>
        <Letters tally={tally} />
      </Link>
    );
  };
  return items.length ? [{ id: "dead_letters", label: "Dead letters", numeric: true, cell }] : [];
}
