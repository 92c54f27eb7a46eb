// The documents and commands that a message names. They only add to the message: nothing is decided by them.
import { urls } from "./urls";

const LEADS_MAX = 4;

// The words with which a sentence goes on after a name or a command.
const PROSE = new Set(
  (
    "a after again allows an and are as at before but by can cannot denies does first for from has if in instead is " +
    "it lists may must of on once or prints says shows so that the then there to until was when which while with"
  ).split(" "),
);

const COLLECTIONS = new Map([
  ["grant", "grants"],
  ["link", "links"],
  ["policy", "policies"],
  ["producer", "producers"],
  ["quota", "quotas"],
  ["team", "teams"],
  ["webhook", "webhooks"],
]);
const DOCUMENT = new RegExp(
  `(?<![\\w.-]|writ )(${[...COLLECTIONS.keys()].join("|")})[ /]"?(?=(\\w(?:[\\w.-]*\\w)?))`,
  "gi",
);
// "this version of writ can read" names no command.
const COMMAND = /(?:^|[(`"]|[:;,] |\b(?:run|use|see|with|by|until|or|then|in) )writ ([a-z][\w./=@ -]*)/gi;

export interface NamedDocument {
  kind: string;
  name: string;
  /** In the API. */
  path: string;
}

function distinct<T>(items: T[]): T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()].slice(0, LEADS_MAX);
}

/** Candidates, which need not exist. */
export function documentsIn(text: string): NamedDocument[] {
  const found = [...text.matchAll(DOCUMENT)].map(([, word = "", name = ""]) => {
    const kind = word.toLowerCase();
    return { kind: kind.charAt(0).toUpperCase() + kind.slice(1), name, path: `/v1/${COLLECTIONS.get(kind)}/${name}` };
  });
  return distinct(found.filter(({ name }) => !PROSE.has(name)));
}

/** The arguments of each `writ` command. */
export function commandsIn(text: string): string[][] {
  const clauses = text.split(/\.(?: |$)|(?= (?:or|and|then) )/);
  const found = clauses
    .flatMap((clause) => [...clause.matchAll(COMMAND)])
    .map(([, line = ""]) => {
      const words = line.trim().split(/ +/);
      const isArgument = (i: number) => i === 0 || (i === 1 && words[0] === "access");
      const end = words.findIndex((word, i) => PROSE.has(word) && !isArgument(i));
      return end < 0 ? words : words.slice(0, end);
    });
  return distinct(found);
}

/** The view that does the same as a command, if there is one. */
export function viewOfCommand(words: readonly string[]): { label: string; to: string } | undefined {
  const [command = "", verb = "", operand = ""] = words;
  if ((command === "change" || command === "proposal") && /^\d+$/.test(operand))
    return { label: `Open ${command} ${operand}`, to: urls.changes({ [command]: operand }) };
  if (command === "access" && verb === "request" && /[a-z]/.test(operand))
    return { label: "Open the topic", to: urls.topic(operand) };
  const views = new Map([
    ["audit", { label: "Audit log", to: urls.cluster({}, "audit") }],
    ["change", { label: "Changes", to: urls.changes() }],
    ["group", { label: "Groups", to: urls.groups() }],
    ["key", { label: "Keys", to: urls.cluster({}, "keys") }],
    ["link", { label: "Links", to: urls.links() }],
    ["logs", { label: "Logs", to: urls.cluster({}, "logs") }],
    ["node", { label: "Nodes", to: urls.cluster() }],
    ["proposal", { label: "Changes", to: urls.changes() }],
    ["redrive", { label: "Rejections", to: urls.rejections() }],
    ["status", { label: "Overview", to: urls.overview() }],
    ["webhook", { label: "Webhooks", to: urls.webhooks() }],
  ]);
  return views.get(command);
}
