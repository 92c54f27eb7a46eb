// The fields of a message in a .proto file. The node has validated the file, so this only has to find its declarations.
import { ANY, oneOf, type Rows } from "./rows";

interface Statement {
  words: string[];
  comment: string;
  /** What is between its braces. */
  body?: Statement[];
}

const TOKEN = /\/\/.*|\/\*[^]*?\*\/|"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[\w.]+|\S|\n/g;

function commentText(token: string): string {
  return token
    .replace(/^\/\/+|^\/\*+|\*+\/$/g, "")
    .replace(/\s*\n\s*\*?\s*/g, " ")
    .trim();
}

function parse(text: string): Statement[] {
  const file: Statement[] = [];
  const open = [file];
  let current: Statement = { words: [], comment: "" };
  let endedOnThisLine: Statement | undefined;
  let brackets = 0;
  for (const token of text.match(TOKEN) ?? []) {
    if (token === "\n") {
      endedOnThisLine = undefined;
    } else if (/^\/[/*]/.test(token)) {
      const owner = endedOnThisLine ?? current;
      owner.comment = `${owner.comment} ${commentText(token)}`.trim();
    } else if (brackets || !";{}".includes(token)) {
      brackets += Number(token === "[") - Number(token === "]");
      current.words.push(token);
    } else {
      if (current.words.length) open[open.length - 1]?.push(current);
      if (token === "{") open.push((current.body = []));
      if (token === "}") open.pop();
      endedOnThisLine = current;
      current = { words: [], comment: "" };
    }
  }
  return file;
}

/** Messages and enums by their full names, each of which begins with a dot. */
type Types = Map<string, Statement>;

function collect(statements: Statement[], scope: string, types: Types): void {
  for (const statement of statements) {
    const [keyword, name] = statement.words;
    if (!statement.body || (keyword !== "message" && keyword !== "enum")) continue;
    types.set(`${scope}.${name}`, statement);
    collect(statement.body, `${scope}.${name}`, types);
  }
}

function lookUp(types: Types, scope: string, name: string): string {
  if (name.startsWith(".")) return name;
  while (scope && !types.has(`${scope}.${name}`)) scope = scope.slice(0, scope.lastIndexOf("."));
  return `${scope}.${name}`;
}

function isAssignment({ words, body }: Statement): boolean {
  return !body && words.includes("=") && words[0] !== "option";
}

function addFields(rows: Rows, types: Types, message: string, path: string[], above: readonly string[]): void {
  const fields = (types.get(message)?.body ?? []).flatMap((statement) =>
    statement.words[0] === "oneof"
      ? (statement.body ?? []).map((field) => ({ field, choice: statement.words[1] }))
      : [{ field: statement, choice: undefined }],
  );
  for (const { field, choice } of fields) {
    if (!isAssignment(field) || !rows.mayContinue(above.length)) continue;
    const { words } = field;
    const equals = words.indexOf("=");
    const isMap = words[1] === "<";
    const name = words[equals - 1] ?? "";
    const element = words[equals - (isMap ? 3 : 2)] ?? "";
    const fullName = lookUp(types, message, element);
    const definition = types.get(fullName);
    const recursive = fullName === message || above.includes(fullName);
    const container = isMap ? "map of " : words[0] === "repeated" ? "array of " : "";
    const isEnum = definition?.words[0] === "enum";
    const rules = [
      `field ${words[equals + 1]}`,
      isEnum && oneOf((definition.body ?? []).filter(isAssignment).map((value) => value.words[0])),
      choice && `oneof ${choice}`,
      /\bdeprecated=true/.test(words.slice(equals).join(" ").replace(/ = /g, "=")) && "deprecated",
      recursive && "recursive",
    ].flatMap((rule) => (rule ? [rule] : []));
    const own = [...path, name];
    rows.fields.push({
      name,
      path: own,
      depth: above.length,
      type: container + element,
      required: words[0] === "required",
      description: field.comment || undefined,
      rules,
    });
    if (!isEnum && !recursive) addFields(rows, types, fullName, container ? [...own, ANY] : own, [...above, message]);
  }
}

/** The message is the one that the contract's type names, or else the first. */
export function protobufFields(text: string, type: string | undefined, rows: Rows): void {
  const file = parse(text);
  const packageName = file.find(({ words }) => words[0] === "package")?.words[1];
  const types: Types = new Map();
  collect(file, packageName ? `.${packageName}` : "", types);
  const messages = [...types.keys()].filter((name) => types.get(name)?.words[0] === "message");
  const message = messages.find((name) => name.endsWith(`.${type}`)) ?? messages[0];
  if (message) addFields(rows, types, message, [], []);
}
