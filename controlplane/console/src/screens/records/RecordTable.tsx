import type { ReactNode } from "react";
import { useParam } from "../../app/router";
import { readBinary } from "../../lib/binary";
import { localTime, zoneName } from "../../lib/format";
import { visible } from "../../lib/text";
import { Badge, Highlighted, Table, Text, type Column } from "../../ui";
import { Expander } from "../shared/Names";
import type { StoredRecord } from "../shared/types";
import { partText, recordId, setAsideReason } from "./record";
import { RecordDetail, RecordSigner } from "./RecordDetail";

const PREVIEW_LENGTH = 240;

function DecodingWarning({ text }: { text?: string }) {
  if (!text) return null;
  return (
    <Badge tone="warning" title={text}>
      {text.split(":")[0]}
    </Badge>
  );
}

export function ValuePreview({ record }: { record: StoredRecord }) {
  const text = partText(record, "value", false, PREVIEW_LENGTH);
  if (text === null) return <Badge>tombstone</Badge>;
  const start = visible(text.slice(0, PREVIEW_LENGTH));
  return (
    <bdi dir="ltr" className="text clip mono">
      <DecodingWarning text={record.value_warning} />
      {typeof record.value === "object" ? <Highlighted text={start} /> : start}
    </bdi>
  );
}

/** Today's date is left out, which leaves more room for the value. */
function RecordTime({ time }: { time: string }) {
  const [date, clock] = localTime(time, true).split(" ");
  return (
    <span className="time" title={`${date} ${clock} ${zoneName(time)}`}>
      {date !== localTime(Date.now()).split(" ")[0] && <span className="muted">{date} </span>}
      {clock}
    </span>
  );
}

interface RecordTableProps {
  records: readonly StoredRecord[];
  empty: ReactNode;
  onResend: (record: StoredRecord) => void;
}

export function RecordTable({ records, empty, onResend }: RecordTableProps) {
  const [open, setOpen] = useParam("open");
  const toggle = (record: StoredRecord) => setOpen(open === recordId(record) ? "" : recordId(record));
  const columns: (Column<StoredRecord> | false)[] = [
    {
      id: "details",
      label: "",
      width: "36px",
      cell: (r) => <Expander open={open === recordId(r)} what={`record ${recordId(r)}`} onClick={() => toggle(r)} />,
    },
    { id: "time", label: "Time", width: "1%", cell: (r) => <RecordTime time={r.time} /> },
    { id: "partition", label: "Partition", width: "1%", numeric: true, optional: true, cell: (r) => r.partition },
    { id: "offset", label: "Offset", width: "1%", numeric: true, optional: true, cell: (r) => String(r.offset) },
    records.some((r) => (r.key ?? r.key_base64) !== undefined) && {
      id: "key",
      label: "Key",
      width: "1%",
      cell: (r) => (
        <span className="record-key">
          <DecodingWarning text={r.key_warning} />
          {r.key_base64 && <small className="muted">{readBinary(r.key_base64.slice(0, PREVIEW_LENGTH)).form} </small>}
          <Text mono>{partText(r, "key", false, PREVIEW_LENGTH)?.slice(0, PREVIEW_LENGTH)}</Text>
        </span>
      ),
    },
    { id: "value", label: "Value", cell: (r) => <ValuePreview record={r} /> },
    records.some(setAsideReason) && {
      id: "reason",
      label: "Reason",
      width: "20%",
      cell: (r) => <Text clip>{setAsideReason(r)}</Text>,
    },
    { id: "signer", label: "Signer", width: "1%", cell: (r) => <RecordSigner record={r} /> },
  ];
  return (
    <Table
      label="Records"
      columns={columns.flatMap((column) => column || [])}
      rows={records}
      download={false}
      rowKey={recordId}
      onRowClick={toggle}
      detail={(r) => open === recordId(r) && <RecordDetail record={r} onResend={() => onResend(r)} />}
      empty={empty}
    />
  );
}
