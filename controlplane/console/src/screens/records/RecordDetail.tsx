import { useState } from "react";
import { useLoad } from "../../app/hooks";
import { readBinary, toHex } from "../../lib/binary";
import { hexDump, textToBase64 } from "../../lib/hex";
import { topicPath, urls, withQuery } from "../../lib/urls";
import { Badge, Code, CopyButton, LongCode, Facts, LinkButton, Loaded, Notice, Segmented, Text, Time } from "../../ui";
import { RepairButton } from "../rejections/RepairButton";
import { Signer } from "../shared/Names";
import type { StoredRecord } from "../shared/types";
import { SendButton } from "./AllowWriter";
import { isMasked, MASKED_NOTE, partText, traceId } from "./record";
import "./records.css";
import { readPage } from "./useRecords";

/** Reads one record. The data is null if retention or compaction has removed it. */
export function useRecord(topic: string, partition: number, offset: string, raw = false) {
  const url = withQuery(topicPath(topic, "/records"), { partition, from: offset, limit: 1, raw });
  const page = useLoad(url, (signal) => readPage(url, signal));
  return { ...page, data: page.data && (page.data.items.find((item) => String(item.offset) === offset) ?? null) };
}

function Bytes({ record }: { record: StoredRecord }) {
  const stored = useRecord(record.topic, record.partition, String(record.offset), true);
  return (
    <Loaded resource={stored} what="the bytes">
      {(raw) =>
        raw ? (
          <Code text={hexDump(raw.value_base64 ?? "")} label="the bytes" />
        ) : (
          <p className="muted">The record no longer exists.</p>
        )
      }
    </Loaded>
  );
}

const FORMS = [
  ["value", "Value"],
  ["bytes", "Bytes"],
] as const;

function Value({ record }: { record: StoredRecord }) {
  const [form, setForm] = useState(record.value_base64 === undefined ? "value" : "bytes");
  if (record.tombstone)
    return <p className="muted">This is a tombstone: it has no value. In a compacted topic it deletes its key.</p>;
  return (
    <div className={form === "value" ? "stack tight record-value" : "stack tight"}>
      <div>
        <Segmented label="Form of the value" value={form} onChange={setForm} options={FORMS} />
      </div>
      {form === "value" ? (
        <LongCode
          json={record.value !== undefined && typeof record.value !== "string"}
          text={(limit) => partText(record, "value", true, limit) ?? ""}
          label="the value"
        />
      ) : record.value_base64 === undefined ? (
        <Bytes record={record} />
      ) : (
        <Code text={hexDump(record.value_base64)} label="the bytes" />
      )}
    </div>
  );
}

const INLINE_MAX = 2000;
const NAME_FORMS = [
  ["auto", "Automatic"],
  ["number", "Integer or UUID"],
  ["hex", "Hex"],
] as const;

/** A key or header. The bytes of an integer can happen to be text, so the user can choose the form. */
function Datum({ text, base64, form }: { text?: string | null; base64?: string; form: string }) {
  const bytes = base64 ?? (text == null || form === "auto" ? undefined : textToBase64(text));
  const shown = (limit: number) => {
    const start = bytes?.slice(0, 4 * limit);
    if (start === undefined) return { text, form: "" };
    return form === "hex" ? { text: toHex(start), form } : readBinary(start);
  };
  const inline = shown(INLINE_MAX);
  if (inline.text && inline.text.length > INLINE_MAX)
    return <LongCode text={(limit) => shown(limit).text ?? ""} label="the text" />;
  return (
    <>
      <Text mono>{inline.text}</Text> <small className="muted datum-form">{inline.form}</small>
    </>
  );
}

/** A key that a schema has decoded has other bytes than its text. */
function StoredKey({ record, form }: { record: StoredRecord; form: string }) {
  const stored = useRecord(record.topic, record.partition, String(record.offset), true);
  return (
    <Loaded resource={stored} what="the key">
      {(raw) => <Datum base64={raw?.key_base64} form={form} />}
    </Loaded>
  );
}

/** A mask removes the signature, so "unsigned" would mislead. */
export function RecordSigner({ record }: { record: StoredRecord }) {
  return isMasked(record) ? (
    <Badge tone="warning" icon="lock" title={MASKED_NOTE}>
      masked
    </Badge>
  ) : (
    <Signer kid={record.signed_by} state={record.signature} />
  );
}

export function RecordDetail({ record, onResend }: { record: StoredRecord; onResend?: () => void }) {
  const { topic, partition, offset, headers } = record;
  const [form, setForm] = useState("auto");
  const id = traceId(record);
  return (
    <div className="columns">
      <Value record={record} />
      <div className="stack">
        {isMasked(record) && <Notice>{MASKED_NOTE}</Notice>}
        {record.key_warning && <Notice tone="warning">Key {record.key_warning}.</Notice>}
        {record.value_warning && <Notice tone="warning">Value {record.value_warning}.</Notice>}
        <div className="row">
          {id && (
            <LinkButton small icon="trace" to={urls.trace(id)}>
              Trace
            </LinkButton>
          )}
          {onResend && (
            <RepairButton record={record} onClick={onResend}>
              {!isMasked(record) && (
                <SendButton topic={topic} small onClick={onResend}>
                  Send a copy
                </SendButton>
              )}
            </RepairButton>
          )}
          <CopyButton
            text={
              location.origin + urls.records({ topic, partition, from: offset, open: `${partition}@${String(offset)}` })
            }
          >
            Copy a link
          </CopyButton>
        </div>
        <Facts
          rows={[
            ["Position", `Partition ${partition}, offset ${String(offset)}`],
            ["Time", <Time exact value={record.time} />],
            [
              "Key",
              form === "auto" || record.key == null ? (
                <Datum
                  text={record.key == null ? null : partText(record, "key")}
                  base64={record.key == null ? record.key_base64 : undefined}
                  form={form}
                />
              ) : (
                <StoredKey record={record} form={form} />
              ),
            ],
            ["Signer", <RecordSigner record={record} />],
          ]}
        />
        <span className="label">{headers.length ? "Headers" : "No headers"}</span>
        <Facts
          rows={headers.map(({ name, name_base64, value, value_base64 }) => [
            name ?? `base64:${name_base64 ?? ""}`,
            <Datum text={value} base64={value_base64} form={form} />,
          ])}
        />
        <div>
          <Segmented label="Form of the key and headers" value={form} onChange={setForm} options={NAME_FORMS} />
        </div>
      </div>
    </div>
  );
}
