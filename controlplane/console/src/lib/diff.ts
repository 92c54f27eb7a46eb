// Differences between two texts, by line.
export interface DiffLine {
  kind: "same" | "added" | "removed" | "skipped";
  text: string;
}

// Beyond this many pairs of lines, the differing middle is shown as replaced.
const PAIRS_MAX = 4_000_000;

function lines(kind: DiffLine["kind"], texts: string[]): DiffLine[] {
  return texts.map((text) => ({ kind, text }));
}

/** By the longest common subsequence. */
function align(a: string[], b: string[]): DiffLine[] {
  if (a.length * b.length > PAIRS_MAX) return [...lines("removed", a), ...lines("added", b)];
  const width = b.length + 1;
  const table = new Uint16Array((a.length + 1) * width);
  const common = (i: number, j: number) => table[i * width + j] ?? 0;
  for (let i = a.length - 1; i >= 0; i--)
    for (let j = b.length - 1; j >= 0; j--)
      table[i * width + j] = a[i] === b[j] ? common(i + 1, j + 1) + 1 : Math.max(common(i + 1, j), common(i, j + 1));
  const result: DiffLine[] = [];
  for (let i = 0, j = 0; i < a.length || j < b.length;) {
    if (a[i] === b[j]) {
      result.push({ kind: "same", text: a[i++] ?? "" });
      j++;
    } else if (j === b.length || (i < a.length && common(i + 1, j) >= common(i, j + 1))) {
      result.push({ kind: "removed", text: a[i++] ?? "" });
    } else {
      result.push({ kind: "added", text: b[j++] ?? "" });
    }
  }
  return result;
}

/** Unchanged lines that are further than `context` from a change become one "skipped" line. */
export function diffLines(before: string, after: string, context = 3): DiffLine[] {
  const [a, b] = [before ? before.split("\n") : [], after ? after.split("\n") : []];
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  let tail = 0;
  while (head < shorter && a[head] === b[head]) head++;
  while (head + tail < shorter && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  const all = [
    ...lines("same", a.slice(0, head)),
    ...align(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    ...lines("same", a.slice(a.length - tail)),
  ];
  const result: DiffLine[] = [];
  all.forEach((line, i) => {
    if (all.slice(Math.max(i - context, 0), i + context + 1).some((near) => near.kind !== "same")) result.push(line);
    else if (result[result.length - 1]?.kind !== "skipped") result.push({ kind: "skipped", text: "" });
  });
  return result;
}
