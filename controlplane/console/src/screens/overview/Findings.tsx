// The risks that writ doctor lists.
import { useApi } from "../../app/hooks";
import type { Finding, FindingList } from "../../lib/bodies";
import { count, localTime, plural } from "../../lib/format";
import { Badge, Card, Command, CopyButton, Loaded, Text } from "../../ui";

const FINDINGS_POLL_MS = 30_000;
const OBJECTS_SHOWN = 10;

function FindingRow({ finding }: { finding: Finding }) {
  const { code, severity, kind, meaning, advice, objects, total } = finding;
  return (
    <details className="finding">
      <summary>
        <Badge tone={severity === "critical" ? "bad" : "warning"}>{severity}</Badge> <code>{code}</code>
        {total > 1 && ` (${count(total)})`} <span className="muted">{meaning}</span>
      </summary>
      <p>{advice}</p>
      <ul>
        {objects.map(({ name, cause, detail, command }, i) => (
          <li key={`${name} ${cause}`}>
            <Text>{`${kind === "Cluster" ? kind : `${kind} ${name}`}: ${detail}`}</Text>
            {command !== objects[i + 1]?.command && (
              <div className="command">
                <code>
                  <Text>{command}</Text>
                </code>
                <CopyButton text={command} label={`Copy the command for ${code}`} />
              </div>
            )}
          </li>
        ))}
      </ul>
      {total > objects.length && (
        <p className="muted">
          {count(total - objects.length)} more are listed by <code>writ doctor --finding {code}</code>.
        </p>
      )}
    </details>
  );
}

function Accepted({ accepted }: Pick<FindingList, "accepted">) {
  if (!accepted.length) return null;
  return (
    <details className="finding">
      <summary>{plural(accepted.length, "accepted finding")}</summary>
      <ul>
        {accepted.map(({ code, kind, name, reason, by, at, state }) => (
          <li key={`${code} ${name}`}>
            <code>{code}</code> <Text>{`${kind} ${name}: ${reason}`}</Text>{" "}
            <span className="muted">
              <Text>{`by ${by} at ${localTime(at)}${state === "unused" ? "; no longer present" : ""}`}</Text>
            </span>
          </li>
        ))}
      </ul>
    </details>
  );
}

function List({ items, accepted, unknown, hidden, shared_pseudonyms: shared = [] }: FindingList) {
  return (
    <>
      {!items.length && <p>{unknown.length || hidden ? "No findings in what could be examined." : "No findings."}</p>}
      {items.map((finding) => (
        <FindingRow key={finding.code} finding={finding} />
      ))}
      <Accepted accepted={accepted} />
      {shared.map(({ kind, teams }) => (
        <p key={kind} className="muted">
          <Text>{`The teams ${teams.join(", ")} can compute each other's pseudonyms of the kind "${kind}".`}</Text>
        </p>
      ))}
      {unknown.map(({ node, reason }) => (
        <p key={`${node} ${reason}`} className="muted">
          Not examined: node {node} {reason}.
        </p>
      ))}
      {hidden > 0 && <p className="muted">Further entries that you may not see: {count(hidden)}.</p>}
    </>
  );
}

export function Findings() {
  const findings = useApi<FindingList>(`/v1/findings?objects=${OBJECTS_SHOWN}`, { pollMs: FINDINGS_POLL_MS });
  // A user who may not describe the cluster has nothing to review.
  if (findings.error?.status === 403) return null;
  return (
    <Card title="Findings" subtitle="Risks in the present state" actions={<Command words={["doctor"]} />}>
      <Loaded resource={findings} what="the findings">
        {(data) => <List {...data} />}
      </Loaded>
    </Card>
  );
}
