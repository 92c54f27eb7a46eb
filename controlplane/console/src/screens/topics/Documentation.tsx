// What a topic's records mean, for readers outside its team.
import { useState } from "react";
import { get } from "../../app/api";
import { useApi, useLoad, type Resource } from "../../app/hooks";
import { Link } from "../../app/router";
import type { TopicFields } from "../../lib/bodies";
import { FORMAT_NAMES, readable, type Contract, type Payload, type Topic } from "../../lib/contract";
import { plural, sizeSetting } from "../../lib/format";
import { placeTexts, shownText } from "../../lib/personal";
import { webUrl } from "../../lib/text";
import { topicPath, urls } from "../../lib/urls";
import {
  Badge,
  Card,
  Code,
  Command,
  Empty,
  Facts,
  LinkButton,
  Loaded,
  SchemaTable,
  Segmented,
  Text,
  Time,
} from "../../ui";
import { useMarkedFields } from "../personal/marks";
import { Readers, useReaders, type Reader } from "./Readers";
import { Rules } from "./Rules";

/** Text whose http and https addresses are links. */
function Prose({ text }: { text: string }) {
  return (
    <p>
      {text.split(/(https?:\/\/[!#-;=?-~]*[\w/])/).map((part, i) => {
        const href = i % 2 ? webUrl(part) : undefined;
        return href ? (
          <a key={i} href={href} target="_blank" rel="noopener noreferrer">
            <Text>{part}</Text>
          </a>
        ) : (
          <Text key={i} multiline>
            {part}
          </Text>
        );
      })}
    </p>
  );
}

const FORMS = [
  ["fields", "Fields"],
  ["source", "Source"],
] as const;

interface SchemaProps {
  part: "Value" | "Key";
  payload: Payload;
  fields: Resource<TopicFields>;
  /** As in personal.fields. */
  personal: readonly string[];
  readers?: readonly Reader[];
}

function Schema({ part, payload, fields, personal, readers }: SchemaProps) {
  const place = part === "Key" ? /^key(?=\/|$)/ : /^(value$|(?=\/))/;
  const pointers = personal.filter((item) => place.test(item)).map((item) => item.replace(place, ""));
  const [form, setForm] = useState("fields");
  const { format, schema, examples = [] } = payload;
  return (
    <>
      {schema && (
        <Card
          title={`${part} schema`}
          subtitle={FORMAT_NAMES[format]}
          flush={form === "fields"}
          actions={<Segmented label={`${part} schema as`} value={form} onChange={setForm} options={FORMS} />}
        >
          {form === "fields" ? (
            <Loaded resource={fields} what="the fields">
              {({ key, value }) => {
                const own = part === "Key" ? key : value;
                return own && <SchemaTable {...own} personal={pointers} readers={readers} />;
              }}
            </Loaded>
          ) : (
            <Code text={readable(schema)} json={format !== "protobuf"} label={`the ${part.toLowerCase()} schema`} />
          )}
        </Card>
      )}
      {examples.length > 0 && (
        <Card title={`Example ${part.toLowerCase()}${examples.length > 1 ? "s" : ""}`}>
          {examples.map((example, i) => (
            <Code key={i} json text={readable(example).trimEnd()} label={`example ${part.toLowerCase()} ${i + 1}`} />
          ))}
        </Card>
      )}
    </>
  );
}

function Owner({ team }: { team: string }) {
  const about = useApi<{ document: { description?: string; contact?: string } }>(
    `/v1/teams/${encodeURIComponent(team)}`,
  ).data?.document;
  const link = (
    <Link to={urls.topics({ team })}>
      <Text>{team}</Text>
    </Link>
  );
  return (
    <Card title="Owner">
      <Facts
        rows={[
          ["Team", link],
          ["About", about?.description && <Prose text={about.description} />],
          ["Contact", about?.contact && <Prose text={about.contact} />],
        ]}
      />
    </Card>
  );
}

const PERSONAL_MODES: Record<string, string> = { none: "None", label: "Labelled", mask: "Masked without clearance" };

const ACCESS_TEXTS = {
  team: "The owning team, and those that a Producer or Grant lists",
  listed: "Only those that a Producer or Grant lists",
};

function Terms({ topic, contract }: { topic: Topic; contract: Contract }) {
  const { key, value, headers, signing, once, retention, limits, personal } = contract;
  const list = (items?: string[]) => (items?.length ? <Text>{items.join(", ")}</Text> : null);
  const join = (...parts: unknown[]) => parts.filter(Boolean).join(", ");
  const cleanup = retention?.cleanup ?? "delete";
  return (
    <Card title="Contract">
      <Facts
        rows={[
          [
            "Version",
            <>
              {topic.version}, changed <Time value={topic.updated_at} />
            </>,
          ],
          [
            "Value",
            join(FORMAT_NAMES[value.format], value.framing && value.framing !== "none" && `${value.framing} framing`),
          ],
          ["Compatibility", value.schema && value.compatibility?.toLowerCase().replace("_", ", ")],
          ["Protovalidate", value.protovalidate],
          ["Key", join(FORMAT_NAMES[key?.format ?? ""] ?? "Any", key?.required ? "required" : "optional")],
          ["Headers", list(headers?.required)],
          ["Access", ACCESS_TEXTS[contract.access ?? "team"]],
          ["Signature", signing?.required ? "Required" : "Optional"],
          ["Stored once by", once?.id && <Text>{once.header || once.id}</Text>],
          [
            "Retention",
            join(
              cleanup.includes("delete") && retention?.time,
              retention?.bytes !== "unlimited" && sizeSetting(retention?.bytes),
              cleanup.includes("compact") && "the latest record of each key",
            ),
          ],
          ["Kept on disk", join(retention?.local, sizeSetting(retention?.local_bytes))],
          ["Record size", limits?.record && `at most ${sizeSetting(limits.record)}`],
          [
            "Storage",
            join(plural(topic.partitions, "partition"), contract.replicas && plural(contract.replicas, "replica")),
          ],
          ["Retries after", list(contract.retry)],
          ["Indexed by", list(contract.index)],
          ["Personal data", personal && <Link to={urls.personal()}>{PERSONAL_MODES[personal.mode]}</Link>],
          ["Shown", shownText(personal?.show)],
          ["Pseudonyms", list(placeTexts(personal?.pseudonyms))],
          ["Marked", list([...(personal?.fields ?? []), ...(personal?.tags ?? []).map((tag) => `the tag ${tag}`)])],
        ]}
      />
    </Card>
  );
}

function WithoutContract({ topic: { name, ladder } }: { topic: Topic }) {
  const parent = ladder?.topic ?? /^(.+)\.(quarantine|objects)$/.exec(name)?.[1];
  if (!parent)
    return (
      <Empty icon="changes" title="This topic has no contract." action={<Command words={["adopt", name]} />}>
        Its records are not validated, and nothing says what they mean. This command drafts a contract.
      </Empty>
    );
  return (
    <Empty
      icon="topic"
      title="This topic belongs to another one."
      action={<LinkButton to={urls.topic(parent)}>Open {parent}</LinkButton>}
    >
      {ladder && (
        <Text>{`It holds the records that the group ${ladder.group} ${ladder.rung ? "will try again" : "has given up on"}.`}</Text>
      )}
    </Empty>
  );
}

export function Documentation({ topic }: { topic: Topic }) {
  const contract = topic.document;
  const personal = useMarkedFields(contract?.personal ? topic.name : null);
  const declared = useReaders(topic.name);
  const fields = useLoad(contract ? `${topic.name} ${topic.version}` : null, (signal) =>
    get<TopicFields>(topicPath(topic.name, "/fields"), { signal }),
  );
  if (!contract)
    return (
      <div className="stack">
        <Card flush>
          <WithoutContract topic={topic} />
        </Card>
        <Readers {...declared} />
      </div>
    );
  return (
    <div className="columns with-aside">
      <div className="stack">
        <Card>
          <div className="topic-description">
            {contract.description ? (
              <Prose text={contract.description} />
            ) : (
              <p className="muted">
                The contract has no description. Add one, so that other teams know what the records mean.
              </p>
            )}
          </div>
          <div className="row">
            <Badge tone="accent">{contract.event ?? "event"}</Badge>
            {contract.type && <Text mono>{contract.type}</Text>}
            <span className="grow" />
            {Object.entries(contract.tags ?? {}).map(([name, value]) => (
              <Badge key={name}>
                <Text clip>{`${name}: ${value}`}</Text>
              </Badge>
            ))}
          </div>
        </Card>
        <Schema part="Value" payload={contract.value} fields={fields} personal={personal} readers={declared.readers} />
        <Readers {...declared} />
        <Rules topic={topic.name} />
        {contract.key && <Schema part="Key" payload={contract.key} fields={fields} personal={personal} />}
      </div>
      <div className="stack">
        <Owner team={contract.team} />
        <Terms topic={topic} contract={contract} />
      </div>
    </div>
  );
}
