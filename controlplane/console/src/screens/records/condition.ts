// The node rejects a condition that it cannot read. Others are valid, but rarely mean what was intended.

/** The likely mistake in a condition that has found nothing. */
export function conditionMistake(scope: string, text: string): string | undefined {
  if (scope !== "where" && scope !== "header") return undefined;
  if (scope === "where" && !/^[/=]/.test(text)) return undefined; // The node has checked an expression.
  const [, name = "", value = ""] = (scope === "where" ? /^([^=]*)=?(.*)$/s : /^([^=:]*)[=:]?(.*)$/s).exec(text) ?? [];
  if (/[!<>~]$/.test(name) || /^[=<>~]/.test(value)) return "The only comparison is a single =.";
  if (/\s$/.test(name) || /^\s/.test(value)) return "Write no spaces between the name and the value.";
  if (/^(["']).*\1$/s.test(value)) return "Write the value without quotes.";
  if (/(\s(and|or)\s|&&|\|\|).*=/i.test(value)) return "A search takes one condition.";
  if (scope === "where" && /\[\d*\]/.test(name)) return "Write an element of an array as /lines/0/sku.";
  return undefined;
}
