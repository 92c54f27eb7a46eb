import { useState } from "react";
import { useApi, useCursor } from "../../app/hooks";
import { navigate, useParam } from "../../app/router";
import { count, duration, localTime } from "../../lib/format";
import { withOperand } from "../../lib/text";
import { urls, withQuery } from "../../lib/urls";
import { Button, Card, Empty, LinkButton, Loaded, Notice, Pager, SearchInput, Stat, Text, View } from "../../ui";
import { hasMovedBack, isProblem, itemTimes, spanOf, type TracePage } from "./items";
import { Timeline } from "./Timeline";
import "./trace.css";

const PAGE_SIZE = 50;
const GAPS_MAX = 12;

function IdForm({ id, again }: { id: string; again: () => void }) {
  const [text, setText] = useState(id);
  return (
    <form
      className="toolbar trace-form"
      onSubmit={(event) => {
        event.preventDefault();
        if (text.trim() === id) again();
        else navigate(urls.trace(text.trim()));
      }}
    >
      <SearchInput
        label="ID"
        placeholder="A trace ID, a correlation ID or an order number"
        value={text}
        onChange={setText}
      />
      <Button kind="primary" type="submit">
        Trace
      </Button>
    </form>
  );
}

function Figures({ page: { items, total } }: { page: TracePage }) {
  const times = itemTimes(items);
  const [first, last] = [times[0] ?? "", times[times.length - 1] ?? ""];
  const topics = new Set(items.flatMap((item) => item.topic ?? item.rejection?.topic ?? []));
  const problems = items.filter(isProblem).length;
  const waiting = new Set(
    items.flatMap((item) =>
      (item.groups ?? [])
        .filter((commit) => !commit.committed || hasMovedBack(commit, item))
        .map((commit) => commit.group),
    ),
  );
  const scope = total > items.length ? "on this page" : undefined;
  return (
    <div className="stats">
      <Stat
        label="First to last step"
        value={duration((Date.parse(last) - Date.parse(first)) / 1000)}
        note={`from ${localTime(first)}`}
      />
      <Stat
        label="Steps"
        value={count(total)}
        note={scope ?? `in ${count(topics.size)} ${topics.size === 1 ? "topic" : "topics"}`}
      />
      <Stat
        label="Problems"
        value={count(problems)}
        tone={problems ? "warning" : undefined}
        note={scope ?? "rejections and retries"}
      />
      <Stat label="Groups behind" value={count(waiting.size)} note={scope ?? "have not committed past it"} />
    </div>
  );
}

function gapsOf(page: TracePage): TracePage["not_covered"] {
  return [...page.not_covered, ...(page.earlier_gaps ?? [])];
}

function gapText({ detail, topic, partitions }: TracePage["not_covered"][number]): string {
  if (!topic) return detail;
  if (!partitions?.length) return `${topic}: ${detail}`;
  const more = partitions.length > GAPS_MAX ? ` and ${count(partitions.length - GAPS_MAX)} more` : "";
  const noun = partitions.length === 1 ? "partition" : "partitions";
  return `${topic}, ${noun} ${partitions.slice(0, GAPS_MAX).join(", ")}${more}: ${detail}`;
}

function NotCovered({ gaps }: { gaps: TracePage["not_covered"] }) {
  if (!gaps.length) return null;
  return (
    <Notice tone="warning" title="Not everything could be searched.">
      {gaps.slice(0, GAPS_MAX).map((gap, i) => (
        <p key={i}>
          <Text>{gapText(gap)}</Text>
        </p>
      ))}
      {gaps.length > GAPS_MAX && <p>and {count(gaps.length - GAPS_MAX)} more</p>}
    </Notice>
  );
}

function Advice({ title }: { title: string }) {
  return (
    <Card>
      <Empty
        icon="trace"
        title={title}
        action={
          <LinkButton icon="records" to={urls.records()}>
            Start from a record
          </LinkButton>
        }
      >
        Trace IDs, correlation IDs and CloudEvents IDs are found in every topic. To find records by their key or an
        order number, add it to <code>index</code> in the contract. An ID must match exactly.
      </Empty>
    </Card>
  );
}

export function Trace() {
  const [id] = useParam("id");
  const cursor = useCursor(id);
  const trace = useApi<TracePage>(
    id ? withQuery("/v1/trace/-", { id, limit: PAGE_SIZE, cursor: cursor.cursor }) : null,
  );
  return (
    <View
      title="Trace"
      subtitle="Everything that carries one ID, on one time line."
      command={withOperand(["trace"], id || "ID")}
    >
      <IdForm key={id} id={id} again={trace.reload} />
      {id ? (
        <Loaded resource={trace} what="the trace">
          {(page) => (
            <>
              <NotCovered gaps={gapsOf(page)} />
              {page.items.length ? (
                <>
                  <Figures page={page} />
                  <Card flush>
                    <Timeline items={page.items} span={spanOf(page.items)} />
                    <Pager cursor={cursor} next={page.next} />
                  </Card>
                </>
              ) : (
                <Advice
                  title={gapsOf(page).length ? "Nothing that was searched carries this ID" : "Nothing carries this ID"}
                />
              )}
            </>
          )}
        </Loaded>
      ) : (
        <Advice title="Enter an ID to follow a request" />
      )}
    </View>
  );
}
