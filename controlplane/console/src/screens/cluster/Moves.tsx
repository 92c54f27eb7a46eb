import { bytes, duration } from "../../lib/format";
import { Progress, Table, Text, type Column } from "../../ui";

export interface Move {
  topic: string;
  partition: number;
  from: number[];
  to: number[];
  reason: string;
  purpose: string;
  total_bytes: number | null;
  copied_bytes: number | null;
  remaining_ms: number | null;
}

const nameOf = (move: Move) => `${move.topic}/${move.partition}`;

function Copied({ move }: { move: Move }) {
  if (move.total_bytes === null) return <span className="muted">Not known yet</span>;
  return (
    <div className="stack tight">
      <Progress label={`Progress of ${nameOf(move)}`} value={move.copied_bytes ?? 0} max={move.total_bytes} />
      <small className="muted">
        {bytes(move.copied_bytes)} of {bytes(move.total_bytes)}
      </small>
    </div>
  );
}

const COLUMNS: Column<Move>[] = [
  { id: "partition", label: "Partition", cell: (move) => <Text mono>{nameOf(move)}</Text>, sort: nameOf },
  { id: "from", label: "From node", cell: (move) => move.from.join(", ") },
  { id: "to", label: "To node", cell: (move) => move.to.join(", ") },
  { id: "reason", label: "Reason", cell: (move) => <Text>{move.purpose}</Text>, sort: (move) => move.reason },
  { id: "copied", label: "Copied", cell: (move) => <Copied move={move} /> },
  {
    id: "remaining",
    label: "Time left",
    numeric: true,
    cell: (move) => duration(move.remaining_ms === null ? null : move.remaining_ms / 1000),
    sort: (move) => move.remaining_ms,
  },
];

export function Moves({ moves }: { moves: Move[] }) {
  if (moves.length === 0) return null;
  return <Table label="Moves" columns={COLUMNS} rows={moves} rowKey={nameOf} pageSize={20} />;
}
