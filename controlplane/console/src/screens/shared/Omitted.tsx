// What the lists of a response leave out.
import { count } from "../../lib/format";
import type { Omission } from "../../lib/bodies";
import { Text } from "../../ui";

export function Omitted({ omitted = [] }: { omitted?: readonly Omission[] }) {
  return (
    <>
      {omitted.map(({ list, subject, count: n, kind }, i) => (
        <p key={i} className="muted">
          <code>{list}</code>
          {subject && <Text>{` of ${subject}`}</Text>}: {kind === "at-least" && "at least "}
          {count(n)} more {n === 1 ? "is" : "are"} not {kind === "unexamined" ? "examined" : "shown"}.
        </p>
      ))}
    </>
  );
}
