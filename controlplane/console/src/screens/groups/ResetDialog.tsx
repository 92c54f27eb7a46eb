import { useState } from "react";
import { useAction, useDebounced, useLoad } from "../../app/hooks";
import { count, parseLocalTime, plural, zoneName } from "../../lib/format";
import type { Num } from "../../lib/json";
import { withOperand } from "../../lib/text";
import {
  Badge,
  Button,
  Cancel,
  Command,
  Dialog,
  Input,
  Loaded,
  Notice,
  Outcome,
  Select,
  Table,
  Text,
  type Column,
} from "../../ui";
import { operate } from "../shared/operation";
import { groupPath, isShared, type Group } from "./group";

const TARGETS = [
  ["earliest", "The oldest record"],
  ["latest", "The end"],
  ["time", "A time"],
  ["offset", "An offset"],
  ["shift", "A distance from the current offset"],
] as const;

interface Move {
  topic: string;
  partition: number;
  current: Num | null;
  new: Num;
  lag: Num;
  clamped: boolean;
}

interface Reset {
  partitions: Move[];
}

function Effect({ move }: { move: Move }) {
  if (move.current === null) return <span className="muted">first offset</span>;
  const distance = Number(move.new) - Number(move.current);
  if (distance === 0) return <span className="muted">unchanged</span>;
  return distance < 0 ? (
    <Badge tone="accent">reads {count(-distance)} again</Badge>
  ) : (
    <Badge tone="warning">skips {count(distance)}</Badge>
  );
}

const COLUMNS: Column<Move>[] = [
  { id: "topic", label: "Topic", cell: (move) => <Text>{move.topic}</Text> },
  { id: "partition", label: "Partition", numeric: true, cell: (move) => move.partition },
  { id: "current", label: "Current offset", numeric: true, cell: (move) => String(move.current ?? "–") },
  {
    id: "new",
    label: "New offset",
    numeric: true,
    cell: (move) => `${String(move.new)}${move.clamped ? " (nearest)" : ""}`,
  },
  { id: "lag", label: "New lag", numeric: true, optional: true, cell: (move) => count(move.lag) },
  { id: "effect", label: "Effect", cell: (move) => <Effect move={move} /> },
];

/** The name and the value of the request's member that says where to go, or nothing while the form is incomplete. */
function destination(target: string, text: string): ["to" | "shift", string] | undefined {
  if (target === "time") return parseLocalTime(text) ? ["to", parseLocalTime(text)] : undefined;
  if (target === "offset") return /^\d+$/.test(text.trim()) ? ["to", text.trim()] : undefined;
  if (target === "shift") return /^[-+]?\d+$/.test(text.trim()) ? ["shift", text.trim().replace("+", "")] : undefined;
  return ["to", target];
}

function Argument({ target, ...field }: { target: string; value: string; onChange: (text: string) => void }) {
  if (target === "time")
    return (
      <Input
        label="Time"
        type="datetime-local"
        step={1}
        hint={zoneName(parseLocalTime(field.value) || Date.now())}
        {...field}
      />
    );
  if (target === "offset") return <Input label="Offset" inputMode="numeric" {...field} />;
  return target === "shift" ? <Input label="Distance" placeholder="-100" {...field} /> : null;
}

export function ResetDialog({ group, onReset, onClose }: { group: Group; onReset: () => void; onClose: () => void }) {
  const [form, setForm] = useState({ topic: "", partition: "", target: "earliest", text: "" });
  const { topic, partition, target, text } = form;
  const where = destination(target, text);
  const scope = partition ? `${topic}:${partition}` : topic;
  const body = where && { [where[0]]: where[1], topics: scope ? [scope] : undefined };
  const key = body ? JSON.stringify(body) : null;
  const path = groupPath(group.name, "/resets");
  const settled = useDebounced(key, 300) === key;
  const preview = useLoad(settled ? key : null, (signal) => operate<Reset>(path, body, { signal }));
  const reset = useAction(() => operate<Reset>(path, { ...body, execute: true }).finally(onReset));
  const change = (fields: Partial<typeof form>) => {
    setForm({ ...form, ...fields });
    reset.reset();
  };
  const topics = [...new Set(group.offsets.map((offset) => offset.topic))];
  const partitions = group.offsets.filter((offset) => offset.topic === topic).map((offset) => String(offset.partition));
  const members = group.members.length;
  const moves = ({ partitions: rows }: Reset) => (
    <Table
      label="Offsets"
      columns={COLUMNS}
      rows={rows}
      rowKey={(move) => `${move.topic}/${move.partition}`}
      pageSize={8}
    />
  );
  const footer = (
    <>
      <Cancel>{reset.result ? "Done" : "Cancel"}</Cancel>
      {!reset.result && (
        <Button
          kind="danger"
          disabled={members > 0 || !settled || !preview.data}
          busy={reset.busy}
          onClick={() => void reset.run()}
        >
          Reset offsets
        </Button>
      )}
    </>
  );
  return (
    <Dialog
      wide
      previews
      title={`Reset the offsets of ${group.name}`}
      onClose={onClose}
      footer={footer}
      unsaved={false}
    >
      {members > 0 && (
        <Notice tone="warning" title={`The group has ${plural(members, "member")}.`}>
          Stop its consumers first. You can preview the reset meanwhile.
        </Notice>
      )}
      <div className="form-row">
        <Select
          label="Topic"
          value={topic}
          onChange={(next) => change({ topic: next, partition: "" })}
          options={[["", "All topics"], ...topics.map((name) => [name, name] as const)]}
        />
        {topic && (
          <Select
            label="Partition"
            value={partition}
            onChange={(next) => change({ partition: next })}
            options={[["", "All"], ...partitions.map((id) => [id, id] as const)]}
          />
        )}
        <Select
          label="Move to"
          value={target}
          onChange={(next) => change({ target: next, text: "" })}
          options={TARGETS}
        />
        <Argument target={target} value={text} onChange={(next) => change({ text: next })} />
      </div>
      {reset.result ? (
        <>
          <Notice tone="good" title="The offsets were reset.">
            {!isShared(group) &&
              "A consumer over HTTP must read again without its cursor. Restart any Kafka consumer that assigns partitions itself, because its next commit would undo the reset."}
          </Notice>
          {moves(reset.result)}
        </>
      ) : where ? (
        <>
          <span className="label">Preview. Nothing has changed yet.</span>
          <Loaded resource={preview} what="the preview">
            {moves}
          </Loaded>
        </>
      ) : (
        <p className="muted">
          {text && target !== "time"
            ? "Enter a whole number without separators. Only a distance can have a sign."
            : "Complete the form to see a preview."}
        </p>
      )}
      <Outcome action={reset} unknown="The offsets may have been reset." />
      {where && (
        <Command
          words={withOperand(["group", "reset"], group.name, [
            ...(scope ? ["--topic", scope] : []),
            `--${where[0]}=${where[1]}`,
            "--execute",
          ])}
        />
      )}
    </Dialog>
  );
}
