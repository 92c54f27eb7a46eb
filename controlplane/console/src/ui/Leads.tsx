// Leads from a message to the documents and commands that it names.
import { get } from "../app/api";
import { useLoad } from "../app/hooks";
import { isObject, type JsonObject } from "../lib/json";
import { commandsIn, documentsIn, viewOfCommand, type NamedDocument } from "../lib/leads";
import { toYaml } from "../lib/yaml";
import { Code, Command } from "./Code";
import { LinkButton } from "./Controls";
import { Text } from "./Text";

/** The node returns a document with all its unset fields. */
function statedFields(document: JsonObject): JsonObject {
  const fields = Object.entries(document).map(
    ([name, value]) => [name, isObject(value) ? statedFields(value) : value] as const,
  );
  const isUnset = (value: unknown) =>
    value === null || ((isObject(value) || Array.isArray(value)) && !Object.keys(value).length);
  return Object.fromEntries(fields.filter(([, value]) => !isUnset(value)));
}

/** It is shown in place, so that an open form stays. A word that only looked like a name finds nothing. */
function Document({ kind, name, path }: NamedDocument) {
  const { data } = useLoad(path, (signal) => get<{ document?: JsonObject }>(path, { signal }).catch(() => undefined));
  if (!data?.document) return null;
  return (
    <details>
      <summary>
        <Text>{`${kind} ${name}`}</Text>
      </summary>
      <Code text={toYaml(statedFields(data.document))} label={`the ${kind} ${name}`} />
    </details>
  );
}

function CommandLead({ words }: { words: string[] }) {
  const view = viewOfCommand(words);
  return (
    <div className="row">
      <Command words={words} />
      {view && (
        <LinkButton small icon="arrow" to={view.to}>
          {view.label}
        </LinkButton>
      )}
    </div>
  );
}

export function Leads({ message }: { message: string }) {
  return (
    <div className="leads">
      {documentsIn(message).map((document) => (
        <Document key={document.path} {...document} />
      ))}
      {commandsIn(message).map((words) => (
        <CommandLead key={words.join(" ")} words={words} />
      ))}
    </div>
  );
}
