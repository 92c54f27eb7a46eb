// The conditions of a search.
import { columnLabel, type FieldPath } from "./fieldColumns";

const IDENTIFIER = /^[A-Za-z_]\w*$/;
const DOTTED_NAME = /^[\p{L}_][\p{L}\p{N}_-]*(\.[\p{L}\p{N}_-]+)*$/u;
const VARIABLE = /^(value|key|headers|time|partition|offset|reason)(\.|$)/;

/** A condition that names a field as its column does, in the node's notation. Any other stays as it is. */
export function fieldCondition(text: string, columns: readonly FieldPath[]): string {
  const [, name = "", operator = "", operand = ""] = /^([^=!<>]*)([=!<>]=|[=<>]|$)(.*)$/s.exec(text) ?? [];
  const label = name.trim();
  const column = columns.find((path) => columnLabel(path) === label || path.join(".") === label);
  if (VARIABLE.test(label) && !(column && operator === "=")) return text;
  const path = column ?? (operator && DOTTED_NAME.test(label) ? label.split(".") : undefined);
  if (!path) return text;
  if (operator === "=" || operator === "")
    return `${path.map((step) => `/${step.replace(/~/g, "~0").replace(/\//g, "~1")}`).join("")}=${operand.trimStart()}`;
  const steps = path.map((step) => (IDENTIFIER.test(step) ? `.${step}` : `[${JSON.stringify(step)}]`));
  return `value${steps.join("")} ${operator}${operand}`;
}

/** The likely mistake in a valid condition that has found nothing. The node rejects one that it cannot read. */
export function conditionMistake(scope: string, text: string): string | undefined {
  if (scope !== "where" && scope !== "header") return undefined;
  if (scope === "where" && !/^[/=]/.test(text)) return undefined; // The node has checked an expression.
  const [, name = "", value = ""] = (scope === "where" ? /^([^=]*)=?(.*)$/s : /^([^=:]*)[=:]?(.*)$/s).exec(text) ?? [];
  if (scope === "where" && !value) return "Add a value, as in status=paid.";
  if (/[!<>~]$/.test(name) || /^[=<>~]/.test(value)) return "The only comparison is a single =.";
  if (/\s$/.test(name) || /^\s/.test(value)) return "Write no spaces between the name and the value.";
  if (/^(["']).*\1$/s.test(value)) return "Write the value without quotes.";
  if (/(\s(and|or)\s|&&|\|\|).*=/i.test(value)) return "A search takes one condition.";
  if (scope === "where" && /\[\d*\]/.test(name)) return "Write an element of an array as /lines/0/sku.";
  return undefined;
}
