// The only code of the console that searches a message for words, which governance/base/phrases.def lists.

export const DELETED_KEYS_GUARD = "restores-deleted-keys";

/** The error of a failed operation has no code. */
export function needsDeletedKeysGuard(message = ""): boolean {
  return message.includes(DELETED_KEYS_GUARD);
}

/** A command prints the code of a problem in parentheses, after its text. */
export function reportsCode(message: string | null | undefined, code: string): boolean {
  return Boolean(message?.split("\n").some((line) => line.endsWith(`(${code})`)));
}

export function withoutGuardAdvice(detail: string): string {
  return detail.replace(/; if this is intended, accept "[^"]*"$/, "");
}

/** The position of a mistake in a rule's expression. Both numbers count from 1. */
export function positionIn(detail: string): { line: number; column: number } | undefined {
  const [, line = "1", column] = /(?:line (\d+), )?column (\d+)/.exec(detail) ?? [];
  return column ? { line: Number(line), column: Number(column) } : undefined;
}

/** Begins a message with a capital letter, unless it begins with a name, as in "billing of the team payments". */
export function capitalized(message: string): string {
  return message.replace(/^[a-z]+ (?!of the team )/, (word) => word.charAt(0).toUpperCase() + word.slice(1));
}

export function sentence(message: string): string {
  return capitalized(message).replace(/\.?$/, ".");
}
