import { useMemo } from "react";
import { diffLines } from "../lib/diff";
import { Escaped } from "./Text";

const SIGNS = { same: "  ", added: "+ ", removed: "- ", skipped: "  ⋯" };

export function Diff({ before, after, label }: { before: string; after: string; label: string }) {
  const lines = useMemo(() => diffLines(before, after), [before, after]);
  if (before === after) return <p className="muted">There is no difference.</p>;
  return (
    <div className="code diff">
      <pre tabIndex={0} role="group" aria-label={label}>
        {lines.map((line, i) => (
          <span key={i} className={line.kind}>
            {SIGNS[line.kind]}
            <Escaped text={line.text} multiline />
          </span>
        ))}
      </pre>
    </div>
  );
}
