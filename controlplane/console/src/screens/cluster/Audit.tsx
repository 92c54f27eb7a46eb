import { get } from "../../app/api";
import { useAction } from "../../app/hooks";
import { useParam } from "../../app/router";
import { plural } from "../../lib/format";
import { urls, withQuery } from "../../lib/urls";
import {
  Badge,
  Card,
  Empty,
  ErrorNotice,
  Facts,
  Input,
  JsonView,
  LinkButton,
  Notice,
  Segmented,
  LongName,
  Text,
  Time,
  type Column,
} from "../../ui";
import { Differences } from "../changes/Differences";
import type { DocumentChange } from "../changes/plan";
import { ActionButton } from "../shared/ActionButton";
import { useTextFilter } from "../shared/filter";
import { TraceLink } from "../shared/Names";
import { PagedTable } from "../shared/PagedTable";

const CHANGES_MAX = 20;
const LISTS = [
  ["", "Done"],
  ["refused", "Rejected"],
] as const;

/** What was done has a `seq` and details. What was rejected has an `id` of its node, and a text. */
interface Entry {
  seq?: number;
  id?: number;
  node?: number;
  time: string;
  principal: string | null;
  action: string;
  target: string | null;
  correlation_id: string | null;
  detail: string | { changes?: DocumentChange[]; reason?: string; by?: { via?: string; address?: string } } | null;
}

function detailOf({ detail }: Entry) {
  return typeof detail === "string" ? { reason: detail } : (detail ?? {});
}

function targetOf(entry: Entry): string | null {
  const changes = detailOf(entry).changes ?? [];
  const [first] = changes;
  return (
    entry.target ||
    (first ? `${first.kind}/${first.name}${changes.length > 1 ? ` and ${changes.length - 1} more` : ""}` : null)
  );
}

const COLUMNS: Column<Entry>[] = [
  { id: "time", label: "Time", width: "1%", cell: (entry) => <Time exact value={entry.time} /> },
  { id: "principal", label: "Principal", cell: (entry) => <Text>{entry.principal}</Text> },
  {
    id: "action",
    label: "Action",
    width: "1%",
    cell: (entry) => <Badge tone={entry.seq === undefined ? "bad" : "neutral"}>{entry.action}</Badge>,
  },
  { id: "target", label: "Target", width: "30%", cell: (entry) => <LongName>{targetOf(entry)}</LongName> },
  {
    id: "reason",
    label: "Reason",
    width: "28%",
    optional: true,
    cell: (entry) => <Text clip>{detailOf(entry).reason}</Text>,
  },
];

function EntryDetail({ entry }: { entry: Entry }) {
  const { changes = [], reason, by } = detailOf(entry);
  return (
    <div className="stack">
      <Facts
        rows={[
          ["Reason", reason && <Text>{reason}</Text>],
          ["Credential", by?.via],
          ["Address", by?.address],
          ["Request", entry.correlation_id && <TraceLink id={entry.correlation_id} />],
        ]}
      />
      {entry.correlation_id && (
        <div className="row">
          <LinkButton small icon="records" to={urls.cluster({ "request-id": entry.correlation_id }, "logs")}>
            Log lines
          </LinkButton>
        </div>
      )}
      <Differences changes={changes.slice(0, CHANGES_MAX)} />
      <details>
        <summary>The whole entry{changes.length > CHANGES_MAX && `, with all ${changes.length} changes`}</summary>
        <JsonView value={entry} label="the audit entry" />
      </details>
    </div>
  );
}

export function Audit() {
  const [list, setList] = useParam("list");
  const [principalText, setPrincipal, principal] = useTextFilter("principal");
  const [actionText, setAction, action] = useTextFilter("action");
  const [targetText, setTarget, target] = useTextFilter("target");
  const verify = useAction(() => get<{ ok: boolean; records: number }>("/v1/audit/verify"));
  return (
    <Card flush>
      <div className="toolbar">
        <Segmented label="Outcome" value={list} onChange={setList} options={LISTS} />
        <Input
          label="Principal"
          hideLabel
          placeholder="Principal"
          size={14}
          value={principalText}
          onChange={setPrincipal}
        />
        <Input
          label="Action"
          hideLabel
          placeholder="Action: key.revoke"
          size={17}
          value={actionText}
          onChange={setAction}
        />
        <Input
          label="Target"
          hideLabel
          placeholder="Target: Topic/NAME"
          size={22}
          value={targetText}
          onChange={setTarget}
        />
        <span className="grow" />
        <ActionButton need={["audit.verify"]} icon="signed" busy={verify.busy} onClick={() => void verify.run()}>
          Verify the chain
        </ActionButton>
      </div>
      <ErrorNotice error={verify.error} />
      {verify.result?.ok && (
        <Notice tone="good">The hash chain of {plural(verify.result.records, "entry", "entries")} is intact.</Notice>
      )}
      {verify.result?.ok === false && (
        <Notice tone="bad">
          The hash chain is broken on this node. Run <code>writ audit verify</code> to see where.
        </Notice>
      )}
      <PagedTable
        key={list}
        label="Audit entries"
        path={withQuery(list ? "/v1/audit/refused" : "/v1/audit?own=false", { principal, action, target })}
        columns={COLUMNS}
        rowKey={({ seq, node, id }) => `entry ${seq ?? `${node ?? ""}.${id ?? ""}`}`}
        detail={(entry) => <EntryDetail entry={entry} />}
        empty={
          <Empty icon="search" title="No entry matches">
            The filters compare whole names.
          </Empty>
        }
      />
    </Card>
  );
}
