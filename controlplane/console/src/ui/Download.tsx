import { useEffect, useRef, useState } from "react";
import { get, type Page } from "../app/api";
import { useAction } from "../app/hooks";
import { collectRows, toCsv, toNdjson, type PageReader } from "../lib/export";
import { plural } from "../lib/format";
import { withQuery } from "../lib/urls";
import { Button } from "./Controls";
import { Text } from "./Text";

export const DOWNLOAD_PAGE_SIZE = 1000;
const URL_LIFETIME_MS = 60_000;

export function saveFile(name: string, type: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), URL_LIFETIME_MS);
}

function pagesAt(url: string): PageReader {
  const [path = "", search] = url.split("?");
  const query = Object.fromEntries(new URLSearchParams(search));
  return (cursor, signal) =>
    get<Page<unknown>>(withQuery(path, { ...query, limit: DOWNLOAD_PAGE_SIZE, cursor }), { signal });
}

interface DownloadProps {
  name: string;
  /** The path of a list of the API, with its filters, or a function that reads the pages. */
  source: string | PageReader;
  /** Converts each row. */
  exported?: (row: never) => unknown;
  /** Converts it further for CSV. */
  csvRow?: (row: unknown) => unknown;
}

export function Download({ name, source, exported = (row) => row, csvRow = (row) => row }: DownloadProps) {
  const [progress, setProgress] = useState(0);
  const running = useRef<AbortController>();
  useEffect(() => () => running.current?.abort("left"), []);
  const { run, busy, result, error } = useAction(async (format: string) => {
    const { signal } = (running.current = new AbortController());
    setProgress(0);
    const { rows: read, warning } = await collectRows(
      typeof source === "string" ? pagesAt(source) : source,
      signal,
      setProgress,
    );
    if (signal.reason === "left") return undefined;
    const rows = (read as never[]).map((row) => exported(row));
    const file = name.toLowerCase().replace(/[^\w.]+/g, "-") + (warning ? "-incomplete" : "");
    let changed = 0;
    const countChange = () => void changed++;
    if (format === "CSV") saveFile(`${file}.csv`, "text/csv", toCsv(rows.map(csvRow), countChange));
    else saveFile(`${file}.ndjson`, "application/x-ndjson", toNdjson(rows));
    const note =
      changed > 0 &&
      `An apostrophe was added in ${plural(changed, "cell")} to prevent formulas. Download NDJSON for the unchanged text.`;
    return [`Saved ${plural(rows.length, "row")}.`, warning, note].filter(Boolean).join(" ");
  });
  return (
    <div className="download">
      {["CSV", "NDJSON"].map((format) => (
        <Button
          key={format}
          small
          kind="quiet"
          icon="download"
          aria-label={`Download ${format}`}
          disabled={busy}
          onClick={() => void run(format)}
        >
          {format}
        </Button>
      ))}
      <span className={error ? "toned bad" : "muted"} aria-live="polite">
        <Text>
          {busy ? `${plural(progress, "row")} so far` : error ? `Nothing was saved. ${error.message}` : (result ?? "")}
        </Text>
      </span>
      {busy && (
        <Button small onClick={() => running.current?.abort()}>
          Stop and save
        </Button>
      )}
    </div>
  );
}
