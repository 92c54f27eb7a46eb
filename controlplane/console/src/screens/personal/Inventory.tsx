// Where personal data is, how long it stays, and who sees it.
import {
  placeTexts,
  readerNames,
  retentionText,
  shownText,
  subjectTexts,
  type PersonalTopic,
} from "../../lib/personal";
import { withQuery } from "../../lib/urls";
import { Badge, Card, Facts, NoItems, Text, Time, type Column } from "../../ui";
import { TopicLink } from "../shared/Names";
import { PagedTable } from "../shared/PagedTable";

function Mode({ topic }: { topic: PersonalTopic }) {
  if (topic.mode === "label") return <Badge>labelled</Badge>;
  return topic.access === "on" ? (
    <Badge tone="good" icon="lock">
      masked
    </Badge>
  ) : (
    <Badge tone="bad" icon="warning" title="Masks need access control, which is off.">
      not masked
    </Badge>
  );
}

function seenBy(topic: PersonalTopic): string {
  const exceptions = readerNames(topic, "deny").join(", ");
  return [...readerNames(topic, "allow"), topic.other_readers, exceptions && `except ${exceptions}`]
    .filter(Boolean)
    .join("; ");
}

function Details({ topic }: { topic: PersonalTopic }) {
  const { fields = [], derived = [], webhooks = [], readers = [] } = topic;
  const documents = readers.filter(({ name }) => name).map(({ kind, name }) => `${kind} ${name}`);
  const lines = (texts: string[]) => texts.length > 0 && <Text multiline>{texts.join("\n")}</Text>;
  const notes = (...texts: (string | false | null)[]) => texts.filter(Boolean).join(", ");
  return (
    <Facts
      rows={[
        ["Shown", topic.show && <Text mono>{shownText(topic.show)}</Text>],
        ["Pseudonyms", lines(placeTexts(topic.pseudonyms))],
        [
          "Fields",
          lines(
            fields.map(({ field, tagged, replacement }) =>
              notes(field, tagged && "by a tag", replacement && `when masked: ${replacement}`),
            ),
          ),
        ],
        ["Subjects", lines(subjectTexts(topic)) || "None, so a person's records cannot be found"],
        ["Kept for", !topic.kept_until && retentionText(topic, Date.now())],
        ["Removed", topic.kept_until && <Time value={topic.kept_until} />],
        ["Copies", lines(derived.map((copy) => `${copy.topic ?? copy.kind}: ${retentionText(copy, Date.now())}`))],
        ["Decided by", lines([...new Set(documents)])],
        [
          "Webhooks",
          lines(
            webhooks.map(
              ({ name, masked }) => `${name ?? "One that you may not view"}: ${masked ? "masked" : "unmasked"}`,
            ),
          ),
        ],
      ]}
    />
  );
}

const TOPIC: Column<PersonalTopic> = {
  id: "topic",
  label: "Topic",
  cell: ({ topic, kept_until }) => (kept_until ? <Text>{topic}</Text> : <TopicLink name={topic} />),
};
const TEAM: Column<PersonalTopic> = {
  id: "team",
  label: "Team",
  optional: true,
  cell: ({ team }) => <Text>{team}</Text>,
};
const RETENTION: Column<PersonalTopic> = {
  id: "retention",
  label: "Kept for",
  optional: true,
  cell: (topic) => retentionText(topic, Date.now()),
};
const MARKED: Column<PersonalTopic>[] = [
  {
    ...TOPIC,
    cell: (topic) => (
      <>
        {TOPIC.cell(topic)}
        <div className="instead-of-optional muted">
          <Text>{`Seen by: ${seenBy(topic)}`}</Text>
        </div>
      </>
    ),
  },
  TEAM,
  { id: "mode", label: "Mode", cell: (topic) => <Mode topic={topic} /> },
  {
    id: "fields",
    label: "Fields",
    optional: true,
    cell: ({ show, fields = [] }) => (
      <Text mono>{show ? `shows ${shownText(show) ?? ""}` : fields.map(({ field }) => field).join(", ") || null}</Text>
    ),
  },
  RETENTION,
  { id: "readers", label: "Seen by", optional: true, cell: (topic) => <Text>{seenBy(topic)}</Text> },
];

function rowKey({ topic, kept_until }: PersonalTopic): string {
  return kept_until ? `${topic} (deleted)` : topic;
}

export function Inventory() {
  return (
    <>
      <Card flush title="Topics with personal data">
        <PagedTable
          label="Topics with personal data"
          path={withQuery("/v1/personal", { mode: "marked" })}
          columns={MARKED}
          rowKey={rowKey}
          detail={(topic) => <Details topic={topic} />}
          empty={
            <NoItems icon="user" what="topics with marked personal data" title="No contract marks personal data">
              List what everyone may see in a contract, as in <code>{"personal: { mode: mask, show: [/plan] }"}</code>.
              Everything else is then hidden from readers without clearance.
            </NoItems>
          }
        />
      </Card>
      <Card flush title="Topics that do not say" subtitle="A Policy can demand an answer with personal.closed.">
        <PagedTable
          label="Topics that do not say"
          path={withQuery("/v1/personal", { mode: "unstated" })}
          columns={[TOPIC, TEAM, RETENTION]}
          rowKey={rowKey}
          empty={<NoItems icon="ok" what="such topics" title="Every topic says whether it has personal data" />}
        />
      </Card>
    </>
  );
}
