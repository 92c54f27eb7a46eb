// Documents as YAML, in the form that people keep in Git.
import { isObject, stringifyJson } from "./json";

const PLAIN = /^[A-Za-z_/][\w ./*(),;'+-]*$/;
const KEYWORD = /^(y|n|yes|no|on|off|true|false|null)$/i;
// YAML takes some of these for line breaks, and does not allow the others.
const UNPRINTABLE = /[^\P{Cc}\n\t]|[\p{Cf}\p{Cs}\u2028\u2029\ufffe\uffff]/gu;

function quoted(text: string): string {
  const isQuantity = /^\d+(ms|s|m|h|d|y|[KMGT]iB)$/.test(text);
  if (isQuantity || (PLAIN.test(text) && !KEYWORD.test(text) && !text.endsWith(" "))) return text;
  const escape = (character: string) => `\\U${(character.codePointAt(0) ?? 0).toString(16).padStart(8, "0")}`;
  return JSON.stringify(text).replace(UNPRINTABLE, escape);
}

function fitsBlock(text: string): boolean {
  return /^\S.*\n/.test(text) && /\S\n?$/.test(text) && text.search(UNPRINTABLE) < 0;
}

function members(value: unknown): [string, unknown][] {
  return isObject(value) ? Object.entries(value).filter(([, member]) => member !== undefined) : [];
}

/** What follows "name:" or "-", up to the end of the value's last line. */
function node(value: unknown, indent: string): string {
  if (typeof value === "string" && fitsBlock(value)) {
    const lines = value.replace(/\n$/, "").split("\n");
    return ` |${value.endsWith("\n") ? "" : "-"}\n${lines.map((line) => (line && indent + line) + "\n").join("")}`;
  }
  if (typeof value === "string") return ` ${quoted(value)}\n`;
  if (Array.isArray(value) && value.length)
    return "\n" + value.map((item) => `${indent}-${node(item, indent + "  ").replace(/^\n */, " ")}`).join("");
  if (members(value).length)
    return (
      "\n" +
      members(value)
        .map(([name, member]) => `${indent}${quoted(name)}:${node(member, indent + "  ")}`)
        .join("")
    );
  return ` ${stringifyJson(value)}\n`;
}

export function toYaml(document: object): string {
  return node(document, "").slice(1);
}
