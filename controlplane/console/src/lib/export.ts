// Rows as NDJSON and as CSV (RFC 4180).
import { isObject, parseJson, stringifyJson } from "./json";

export function toNdjson(rows: readonly unknown[]): string {
  return rows.map((row) => stringifyJson(row) + "\n").join("");
}

// A spreadsheet that expects another separator ignores the quotes, so a cell can also start within the text.
const FORMULA = /(^|[;\t\r\n])(?=(?:[^\P{Cc}\t\r\n]|[\p{Z}\p{Cf}"])*[=+\-@＝＋－＠])|^(?=[\t\r\n])/gu;
const NUMBER = /^-?\d+(\.\d+)?([eE][+-]?\d+)?$/;

const PROSE = /^ *[+\-@][\p{L}\p{M}\p{N}\p{Sc} .,%/()?*_+\-@]*$/u;
const CALL_OR_REFERENCE = /^[^\p{L}]*\p{L}.*\(|[a-z]\$?\d/iu;
const ENDS_WITH_OPERAND = /[\p{L}\p{M}\p{N}\p{Sc}.%)?]$/u;
const PROSE_MAX = 1000;

/** Whether the text after a separator, such as "+49 170", can neither call a function nor refer to a cell. */
function isHarmless(separator: string, rest: string): boolean {
  const end = rest.search(new RegExp(`[${separator}\r\n]`));
  const piece = (end < 0 ? rest : rest.slice(0, end)).normalize("NFKC");
  if (!PROSE.test(piece) || CALL_OR_REFERENCE.test(piece)) return false;
  // The last piece continues with the closing quote and the next columns, which an operator would join to it.
  return end >= 0 || (rest.length < PROSE_MAX && ENDS_WITH_OPERAND.test(piece));
}

function withApostrophes(text: string): string {
  return text.replace(FORMULA, (separator: string, _, at: number) =>
    separator && isHarmless(separator, text.slice(at + 1, at + 1 + PROSE_MAX)) ? separator : `${separator}'`,
  );
}

/** In JSON, a semicolon is always within a string, where an escape has the same value. */
function withEscapes(text: string): string {
  if (!/^\s*[[{]/.test(text) || !text.includes(";")) return text;
  try {
    parseJson(text);
  } catch {
    return text;
  }
  return text.replace(FORMULA, (separator) => (separator === ";" ? "\\u003b" : separator));
}

function cell(value: unknown, onChange: () => void): string {
  if (value == null) return "";
  const text = withEscapes(typeof value === "string" ? value : stringifyJson(value));
  if (typeof value !== "string" && NUMBER.test(text)) return text;
  const safe = withApostrophes(text);
  if (safe !== text) onChange();
  return /^[\w.:-]+$/.test(safe) ? safe : `"${safe.replace(/"/g, '""')}"`;
}

const COLUMNS_MAX = 200;

function cellsOf(row: unknown, spread: boolean): Map<string, unknown> {
  return new Map(
    Object.entries(isObject(row) ? row : { value: row })
      .filter(([, value]) => value !== undefined)
      .flatMap(([name, value]): [string, unknown][] =>
        spread && isObject(value)
          ? Object.entries(value).map(([inner, part]) => [`${name}.${inner}`, part])
          : [[name, value]],
      ),
  );
}

/**
 * The members of a nested object get columns such as document.team, unless there would be too many.
 * `onChange` is called for each cell that gets an apostrophe.
 */
export function toCsv(rows: readonly unknown[], onChange = () => {}, spread = true): string {
  const cells = rows.map((row) => cellsOf(row, spread));
  const names = [...new Set(cells.flatMap((row) => [...row.keys()]))];
  if (spread && names.length > COLUMNS_MAX) return toCsv(rows, onChange, false);
  const lines = [names, ...cells.map((row) => names.map((name) => row.get(name)))];
  const text = lines.map((line) => line.map((value) => cell(value, onChange)).join(",") + "\r\n").join("");
  // Without a byte order mark, Excel does not read UTF-8.
  return /\P{ASCII}/u.test(text) ? "\ufeff" + text : text;
}

export interface ExportPage {
  items: readonly unknown[];
  next?: string | null;
  /** The nodes that did not respond. */
  missing?: readonly number[];
  /** Any other reason for which rows are missing. */
  warning?: string;
}

export type PageReader = (cursor: string | undefined, signal: AbortSignal) => Promise<ExportPage>;

const ROWS_MAX = 100_000;
const LENGTH_MAX = 100_000_000;
const PAGES_MAX = 2000;

/** Reads a list to its end, to a limit, or until the signal stops it. The warning says why it is incomplete. */
export async function collectRows(read: PageReader, signal: AbortSignal, progress: (rows: number) => void) {
  const rows: unknown[] = [];
  let cursor: string | undefined;
  let warning: string | undefined;
  for (let pages = 0, length = 0; pages < PAGES_MAX && rows.length < ROWS_MAX && length < LENGTH_MAX; pages++) {
    let page;
    try {
      page = await read(cursor, signal);
    } catch (error) {
      if (signal.aborted) return { rows, warning: "You stopped the download." };
      throw error;
    }
    for (const item of page.items) rows.push(item);
    warning ??= page.missing?.length ? `These nodes did not respond: ${page.missing.join(", ")}.` : page.warning;
    if (!page.next || page.next === cursor) return { rows, warning };
    cursor = page.next;
    length += toNdjson(page.items).length;
    progress(rows.length);
  }
  return { rows, warning: "The limit of a download was reached. Narrow the selection, or use the command line." };
}
