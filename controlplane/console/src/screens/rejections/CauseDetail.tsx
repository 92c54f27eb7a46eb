import type { Cause } from "../../lib/causes";
import { plural } from "../../lib/format";
import { urls } from "../../lib/urls";
import { Facts, LinkButton, Text, Time } from "../../ui";
import { AllowWriter, NOT_GRANTED } from "../records/AllowWriter";
import { ActionLink } from "../shared/ActionButton";
import { TraceLink } from "../shared/Names";
import { MarkedRule } from "./MarkedRule";

const EXAMPLES_MAX = 5;

export function CauseDetail({ cause: { newest, entries, neighbours } }: { cause: Cause }) {
  const { topic } = newest;
  const clients = [...new Set(entries.map((entry) => entry.client_id))].slice(0, EXAMPLES_MAX).join(", ");
  return (
    <div className="columns">
      <MarkedRule rejection={newest} />
      <div className="stack">
        <Facts
          rows={[
            ["Why", <Text>{newest.detail}</Text>],
            [
              "Lost with them",
              neighbours
                ? `${plural(neighbours, "other record")} in the same batches. With mode: quarantine they would be stored.`
                : "",
            ],
            ["In the record", newest.path && <Text mono>{newest.path}</Text>],
            ["Principal", <Text>{newest.principal}</Text>],
            ["Key (as claimed)", newest.key_id && <Text>{newest.key_id}</Text>],
            ["Client ID (unverified)", clients && <Text>{clients}</Text>],
          ]}
        />
        <div className="stack tight">
          <span className="label">Latest occurrences</span>
          <ul className="plain-list">
            {entries.slice(0, EXAMPLES_MAX).map((entry) => (
              <li key={`${entry.node}.${entry.id}`}>
                <Time exact value={entry.time} />
                {entry.correlation_id ? (
                  <TraceLink id={entry.correlation_id} />
                ) : (
                  <span className="muted">partition {entry.partition}</span>
                )}
              </li>
            ))}
          </ul>
        </div>
        <div className="row">
          {newest.outcome === "quarantined" && (
            <LinkButton small icon="refresh" to={urls.rejections({ topic }, "quarantine")}>
              Open the quarantine
            </LinkButton>
          )}
          {newest.code === NOT_GRANTED && newest.principal && (
            <AllowWriter topic={topic} principal={newest.principal} />
          )}
          <ActionLink need={["topic.edit", topic]} small icon="edit" to={urls.changes({ topic }, "edit")}>
            Edit the contract
          </ActionLink>
        </div>
      </div>
    </div>
  );
}
