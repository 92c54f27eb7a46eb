// Who gains and loses access by a change, in the server's words.
import { count } from "../../lib/format";
import { Badge, Text } from "../../ui";
import type { AccessDifference } from "./plan";

export function AccessChanges({ access = [], access_omitted: omitted = 0 }: AccessDifference) {
  if (!access.length && !omitted) return null;
  return (
    <ul className="plain-list impact" aria-label="Difference in access">
      {access.map(({ text, document, needs_approval: needsApproval }, i) => (
        <li key={i}>
          <div className="two-lines">
            <Text>{text}</Text>
            <span className="muted">
              <Text>{document.replace("/", " ")}</Text>
            </span>
          </div>
          {needsApproval && <Badge tone="warning">needs approval</Badge>}
        </li>
      ))}
      {omitted > 0 && <li className="muted">Further differences that are not shown: {count(omitted)}.</li>}
    </ul>
  );
}
