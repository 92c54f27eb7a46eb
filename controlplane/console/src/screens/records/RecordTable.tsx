import type { ReactNode } from "react";
import { useParam } from "../../app/router";
import { readBinary } from "../../lib/binary";
import { localTime, zoneName } from "../../lib/format";
import { Badge, Table, Text, type Column } from "../../ui";
import { Expander } from "../shared/Names";
import type { StoredRecord } from "../shared/types";
import type { FieldPath } from "./fieldColumns";
import { isMasked, MASKED_NOTE, partText, recordId, setAsideReason } from "./record";
import { RecordDetail, RecordSigner } from "./RecordDetail";
import { DecodingWarning, PREVIEW_LENGTH, useValueColumns } from "./ValueColumns";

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
  fields: readonly FieldPath[];
  empty: ReactNode;
  onResend: (record: StoredRecord) => void;
}

export function RecordTable({ records, fields, empty, onResend }: RecordTableProps) {
  const [open, setOpen] = useParam("open");
  const valueColumns = useValueColumns(records, fields);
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
          {r.key_base64 && r.key == null && (
            <small className="muted">{readBinary(r.key_base64.slice(0, PREVIEW_LENGTH)).form} </small>
          )}
          <Text mono>{partText(r, "key", false, PREVIEW_LENGTH)?.slice(0, PREVIEW_LENGTH)}</Text>
        </span>
      ),
    },
    records.some(setAsideReason) && {
      id: "reason",
      label: "Reason",
      width: "20%",
      cell: (r) => <Text clip>{setAsideReason(r)}</Text>,
    },
    ...valueColumns,
    records.some(isMasked) && {
      id: "masked",
      label: "",
      width: "1%",
      cell: (r) => isMasked(r) && <Badge title={MASKED_NOTE}>masked</Badge>,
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
