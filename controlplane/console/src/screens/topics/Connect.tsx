// Programs that send and receive, made from the contract.
import type { ReactNode } from "react";
import { useApi } from "../../app/hooks";
import { useParam } from "../../app/router";
import { httpNeeds, usableListeners, type Connection } from "../../lib/connection";
import { FORMAT_NAMES, type Topic } from "../../lib/contract";
import {
  KEY_FILE,
  LANGUAGES,
  sampleOf,
  VALUE_FILE,
  type Sample,
  type Snippets,
  type Transport,
} from "../../lib/snippets";
import { BASE } from "../../lib/urls";
import { Card, Loaded, Notice, Program, Segmented, Select } from "../../ui";
import { HttpSteps, KafkaSteps } from "./ConnectSteps";

const TRANSPORTS = [
  ["http", "HTTP"],
  ["kafka", "Kafka client"],
] as const;

interface ProgramsProps {
  topic: Topic;
  sample: Sample;
  transport: Transport;
  snippets: Snippets;
  /** The steps with which the programs connect. */
  children: ReactNode;
}

function Programs({ topic, sample, transport, snippets: { send, receive }, children }: ProgramsProps) {
  const value = topic.document?.value;
  const key = topic.document?.key;
  return (
    <>
      <Card title="Send a record">
        <ul className="topic-steps muted">
          {children}
          {sample.signed && (
            <li>
              Records must be signed. Create <code>{KEY_FILE}</code> with <code>writ key new</code>, and register it
              with <code>writ key add</code>.
            </li>
          )}
          {sample.value === undefined && value && (
            <li>
              <code>{VALUE_FILE}</code> stands for the output of your {FORMAT_NAMES[value.format]} serializer.
              {value.framing !== "none" && (
                <>
                  {" "}
                  Its schema registry is <code>{location.origin + BASE}</code>.
                </>
              )}
            </li>
          )}
          {key?.schema &&
            (key.format !== "json" || key.framing !== "none") &&
            (transport === "kafka" || sample.signed) && (
              <li>Replace the key with the output of your {FORMAT_NAMES[key.format]} serializer.</li>
            )}
          {sample.value !== undefined && value?.schema && !value.examples?.length && (
            <li>The contract has no example, so fill in the value yourself.</li>
          )}
        </ul>
        <Program text={send} label="the program that sends" />
      </Card>
      <Card title="Receive records">
        <Program text={receive} label="the program that receives" />
      </Card>
    </>
  );
}

export function Connect({ topic }: { topic: Topic }) {
  const [chosen, setTransport] = useParam("over", "http");
  const [languageId, setLanguage] = useParam("language", "shell");
  const [listenerName, setListener] = useParam("listener");
  const connection = useApi<Connection>("/v1/connection");
  const transport: Transport = chosen === "kafka" ? "kafka" : "http";
  const language = LANGUAGES.find(({ id }) => id === languageId) ?? LANGUAGES[0];
  const shell = transport === "http" ? "curl" : "kcat";

  const listeners = connection.data ? usableListeners(connection.data) : [];
  const named = (wanted: unknown) => listeners.find(({ name }) => name === wanted);
  const listener = named(listenerName) ?? named(connection.data?.default_listener);
  // The console's own address is known to work from here, also behind a proxy.
  const ownUrl = location.origin + BASE;
  const urls = [...new Set([ownUrl, ...(connection.data?.events.map(({ url }) => url) ?? [])])];
  const url = urls.includes(listenerName) ? listenerName : ownUrl;
  const choices = transport === "http" ? urls : listeners.map(({ name }) => name);
  const sample = sampleOf(topic.name, topic.document, url, transport);
  const common = { topic, sample, transport };
  return (
    <>
      <div className="toolbar">
        <Segmented
          label="Language"
          value={language.id}
          onChange={setLanguage}
          options={LANGUAGES.map(({ id, label }) => [id, id === "shell" ? shell : label])}
        />
        <Segmented label="Protocol" value={transport} onChange={setTransport} options={TRANSPORTS} />
        {choices.length > 1 && (
          <Select
            label="Listener"
            hideLabel
            value={transport === "http" ? url : (listener?.name ?? "")}
            onChange={setListener}
            options={choices.map((choice) => [choice, `Listener: ${choice}`])}
          />
        )}
      </div>
      {transport === "http" ? (
        <Programs {...common} snippets={language.http(sample, httpNeeds(connection.data, url).authority)}>
          <HttpSteps connection={connection.data} url={url} language={language} />
        </Programs>
      ) : (
        <Loaded resource={connection} what="the listeners">
          {(described) =>
            listener ? (
              <Programs {...common} snippets={language.kafka(sample, listener)}>
                <KafkaSteps connection={described} listener={listener} language={language} />
              </Programs>
            ) : (
              <Notice tone="warning">No node has described its Kafka listeners.</Notice>
            )
          }
        </Loaded>
      )}
    </>
  );
}
