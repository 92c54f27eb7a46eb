import { useState, type ReactNode } from "react";
import { Link } from "../../app/router";
import { outcomeBadge } from "../../lib/causes";
import { duration, localTime } from "../../lib/format";
import { urls } from "../../lib/urls";
import { Badge, Icon, JsonView, Loaded, Text, type Tone } from "../../ui";
import { RecordDetail, useRecord } from "../records/RecordDetail";
import { ValuePreview } from "../records/ValueColumns";
import { MarkedRule } from "../rejections/MarkedRule";
import { Expander, GroupLink, Signer } from "../shared/Names";
import { textAt } from "../shared/types";
import {
  hasMovedBack,
  logLineOf,
  type Commit,
  type FailedAttempt,
  type Span,
  type TraceItem,
  type Unfinished,
} from "./items";

const COMMITS_MAX = 12;
const ATTEMPTS_MAX = 5;
const KINDS: Record<TraceItem["kind"], [Tone, string]> = {
  record: ["accent", "record"],
  quarantined: ["warning", "quarantined"],
  retry: ["warning", "retry"],
  "dead-letter": ["bad", "dead letter"],
  rejection: ["bad", "rejected"],
  audit: ["neutral", "audit"],
  log: ["neutral", "node log"],
};

function percent({ start, length }: Span, time: string): number {
  return length > 0 ? Math.max(0, Math.min(100, ((Date.parse(time) - start) / length) * 100)) : 0;
}

function levelTone(level: string): Tone {
  if (/^(err|fatal|crit)/i.test(level)) return "bad";
  return /^warn/i.test(level) ? "warning" : "neutral";
}

/** The bar runs from the record to the group's commit. */
function CommitRow({ commit, item, span }: { commit: Commit; item: TraceItem; span: Span }) {
  const from = item.time;
  const movedBack = hasMovedBack(commit, item);
  const left = percent(span, from);
  const right = commit.time ? percent(span, commit.time) : 100;
  const delay = commit.time && duration(Math.max(Date.parse(commit.time) - Date.parse(from), 0) / 1000);
  return (
    <div className="step-row commit">
      <span className="step-what muted">
        <Icon name="group" size={13} /> <GroupLink name={commit.group} />{" "}
        {commit.committed
          ? `committed${delay ? ` ${commit.exact ? "after" : "within"} ${delay}` : ""}`
          : "has not committed past it"}
        {movedBack && `, but has moved back to offset ${String(commit.offset)}`}
      </span>
      <span className="step-lane">
        <i
          className={`step-bar ${commit.committed && !movedBack ? "good" : "warning open"}`}
          style={{ left: `${left}%`, width: `${Math.max(right - left, 0)}%` }}
        />
      </span>
    </div>
  );
}

function AttemptRow({ attempt, span }: { attempt: FailedAttempt; span: Span }) {
  const what = attempt.outcome === "lock-expired" ? "let its lock expire" : `${attempt.outcome} it`;
  return (
    <div className="step-row commit">
      <span className="step-what muted" title={localTime(attempt.time, true)}>
        <Icon name="group" size={13} /> <GroupLink name={attempt.group} />{" "}
        <Text>{`${what}${attempt.reason ? `: ${attempt.reason}` : ""}`}</Text>
      </span>
      <span className="step-lane">
        <i className="step-point warning" style={{ left: `${percent(span, attempt.time)}%` }} />
      </span>
    </div>
  );
}

function UnfinishedRow({ queue: { group, state, until, attempts, lock_expired } }: { queue: Unfinished }) {
  return (
    <div className="step-row commit">
      <span className="step-what muted">
        <Icon name="group" size={13} /> <GroupLink name={group} /> has not finished it: {state}
        {until && ` until ${localTime(until)}`}; attempts used: {attempts}
        {lock_expired && "; a lock has expired"}
      </span>
      <span className="step-lane" />
    </div>
  );
}

interface StepProps {
  item: TraceItem;
  span: Span;
  kind?: [Tone, string];
  title: ReactNode;
  note?: ReactNode;
  detail: ReactNode;
}

function Step({ item, span, kind = KINDS[item.kind], title, note, detail }: StepProps) {
  const [open, setOpen] = useState(false);
  const [tone, label] = kind;
  const commits = item.groups ?? [];
  const attempts = item.failed_attempts ?? [];
  return (
    <li className="step">
      <div className="step-row">
        <Expander open={open} what={`the step at ${localTime(item.time, true)}`} onClick={() => setOpen(!open)} />
        <span className="step-time muted" title={localTime(item.time, true)}>
          +{duration((Date.parse(item.time) - span.start) / 1000)}
        </span>
        <Badge tone={tone}>{label}</Badge>
        <div className="step-what two-lines">
          <div className="row">{title}</div>
          {note && <span className="muted">{note}</span>}
        </div>
        <span className="step-lane">
          <i className={`step-point ${tone}`} style={{ left: `${percent(span, item.time)}%` }} />
        </span>
      </div>
      {commits.slice(0, open ? undefined : COMMITS_MAX).map((commit) => (
        <CommitRow key={commit.group} commit={commit} item={item} span={span} />
      ))}
      {!open && commits.length > COMMITS_MAX && (
        <div className="step-row commit">
          <span className="step-what muted">and {commits.length - COMMITS_MAX} more groups</span>
        </div>
      )}
      {!open && attempts.length > ATTEMPTS_MAX && (
        <div className="step-row commit">
          <span className="step-what muted">
            the last {ATTEMPTS_MAX} of {attempts.length} failed attempts:
          </span>
        </div>
      )}
      {attempts.slice(open ? 0 : -ATTEMPTS_MAX).map((attempt, i) => (
        <AttemptRow key={i} attempt={attempt} span={span} />
      ))}
      {item.unfinished?.map((queue) => (
        <UnfinishedRow key={queue.group} queue={queue} />
      ))}
      {open && <div className="step-detail">{detail}</div>}
    </li>
  );
}

function RecordStep({ item, span }: { item: TraceItem; span: Span }) {
  const { topic = "", partition = 0, offset } = item;
  const record = useRecord(topic, partition, String(offset));
  const detail = (
    <Loaded resource={record} what="the record">
      {(found) =>
        found ? (
          <RecordDetail record={found} />
        ) : (
          <p className="muted">The record cannot be read: it is not committed, not due yet, or deleted.</p>
        )
      }
    </Loaded>
  );
  const line = item.kind === "record" ? logLineOf(record.data?.value) : undefined;
  if (line) {
    const title = (
      <>
        <span className="muted">
          <Text>{`${line.level} · ${line.service || topic}`}</Text>
        </span>
        <Text>{line.message.slice(0, 500)}</Text>
      </>
    );
    return <Step item={item} span={span} kind={[levelTone(line.level), "log line"]} title={title} detail={detail} />;
  }
  const title = (
    <>
      <Link to={urls.records({ topic, partition, from: offset, open: `${partition}@${String(offset)}` })}>
        <Text>{topic}</Text>
      </Link>
      {item.signature ? (
        <Signer kid={item.signed_by} state={item.signature} />
      ) : (
        item.producer && (
          <Badge title="Inferred: only this producer may write unsigned records here.">{item.producer}</Badge>
        )
      )}
      {item.may_be_backdated && (
        <Badge tone="warning" title="The key is revoked, and this topic does not reject it.">
          may be backdated
        </Badge>
      )}
      {item.redriven && (
        <Badge tone="good" title="A redrive brought it into the topic after its rejection.">
          redriven
        </Badge>
      )}
      {item.ambiguous && (
        <Badge tone="warning" title="It has this ID under one of several schema versions that may have written it.">
          ambiguous
        </Badge>
      )}
      {item.transaction && item.transaction !== "committed" && (
        <Badge tone="warning">{item.transaction} transaction</Badge>
      )}
    </>
  );
  const why = item.reason
    ? `Attempt ${item.attempts ?? 1} failed: ${item.reason}`
    : item.detail && `${item.path ?? ""} ${item.detail}`;
  const note = why ? <Text clip>{why}</Text> : record.data && <ValuePreview record={record.data} />;
  return <Step item={item} span={span} title={title} note={note} detail={detail} />;
}

function OtherStep({ item, span }: { item: TraceItem; span: Span }) {
  const { rejection, audit, log } = item;
  if (rejection) {
    const kind = outcomeBadge(rejection.outcome);
    const title = (
      <>
        <Link to={urls.rejections({ topic: rejection.topic })}>
          <Text>{rejection.topic}</Text>
        </Link>
        <Badge>
          <Text>{rejection.key_id || rejection.principal}</Text>
        </Badge>
      </>
    );
    if (rejection.outcome === "duplicate" || rejection.code === "batch.rejected") {
      const first = String(rejection.first_offset ?? "");
      return (
        <Step
          item={item}
          span={span}
          kind={kind}
          title={title}
          note={<Text clip>{rejection.detail + (first && `, at offset ${first}`)}</Text>}
          detail={<Text>{`Partition ${rejection.partition}, client ${rejection.client_id}: ${rejection.detail}`}</Text>}
        />
      );
    }
    const note = <Text clip>{`${rejection.path} ${rejection.detail} (${rejection.code})`}</Text>;
    return (
      <Step
        item={item}
        span={span}
        kind={kind}
        title={title}
        note={note}
        detail={<MarkedRule rejection={rejection} />}
      />
    );
  }
  const entry = audit ?? log;
  const words = (audit ? ["principal", "action", "target", "code"] : ["event", "method", "path", "status"]).map(
    (name) => textAt(entry, name),
  );
  const title = <Text>{`${log ? `Node ${textAt(log, "node")}: ` : ""}${words.filter(Boolean).join(" ")}`}</Text>;
  return <Step item={item} span={span} title={title} detail={<JsonView value={entry} label="the entry" />} />;
}

export function Timeline({ items, span }: { items: readonly TraceItem[]; span: Span }) {
  return (
    <>
      <div className="step-row step-scale" aria-hidden="true">
        <span className="step-what">Step</span>
        <span className="step-lane">
          {[0, 0.5, 1].map((part) => (
            <span key={part}>{duration((span.length * part) / 1000)}</span>
          ))}
        </span>
      </div>
      <ol className="steps" aria-label="Time line">
        {items.map((item) =>
          item.offset === undefined ? (
            <OtherStep key={item.position} item={item} span={span} />
          ) : (
            <RecordStep key={item.position} item={item} span={span} />
          ),
        )}
      </ol>
    </>
  );
}
