import { useState } from "react";
import { post } from "../../app/api";
import { withQuery } from "../../lib/urls";
import { Badge, Card, NoItems, SearchInput, Text, Time, type Column } from "../../ui";
import { ActionButton } from "../shared/ActionButton";
import { Confirm, reasonHeader } from "../shared/Confirm";
import { useTextFilter } from "../shared/filter";
import { Names } from "../shared/Names";
import { PagedTable } from "../shared/PagedTable";

interface Key {
  id: string;
  public_key: string;
  state?: string;
  not_before?: string | null;
  not_after?: string | null;
  reason?: string | null;
}

interface Producer {
  name: string;
  document: { team: string; topics: string[]; principals: string[]; keys: Key[] };
}

function KeyState({ entry: { state, not_before, not_after, reason } }: { entry: Key }) {
  if (state === "revoked")
    return (
      <>
        <Badge tone="bad">revoked</Badge>
        {reason && <Text>{reason}</Text>}
      </>
    );
  if (not_after && Date.parse(not_after) < Date.now()) return <Badge tone="warning">expired</Badge>;
  if (not_before && Date.parse(not_before) > Date.now()) return <Badge>not valid yet</Badge>;
  return (
    <Badge tone="good" icon="signed">
      {not_after ? (
        <>
          expires <Time value={not_after} />
        </>
      ) : (
        "active"
      )}
    </Badge>
  );
}

function KeyList({ producer, onRevoke }: { producer: Producer; onRevoke: (id: string) => void }) {
  const { keys, principals } = producer.document;
  return (
    <ul className="plain-list">
      {keys.map((key) => (
        <li key={key.id} className="row">
          <code title={`Public key ${key.public_key}`}>
            {producer.name}/{key.id}
          </code>
          <KeyState entry={key} />
          <span className="grow" />
          {key.state !== "revoked" && (
            <ActionButton
              need={["producer.edit", producer.name]}
              small
              aria-label={`Revoke ${producer.name}/${key.id}`}
              onClick={() => onRevoke(key.id)}
            >
              Revoke
            </ActionButton>
          )}
        </li>
      ))}
      {principals.length > 0 && (
        <li className="muted">
          <span>
            Writes unsigned records as <Names names={principals} />
          </span>
        </li>
      )}
    </ul>
  );
}

export function Keys() {
  const [text, setText, prefix] = useTextFilter("producer");
  const [revoking, setRevoking] = useState<{ producer: string; id: string }>();
  const [revocations, setRevocations] = useState(0);
  const columns: Column<Producer>[] = [
    { id: "name", label: "Producer", cell: ({ name }) => <strong>{name}</strong> },
    { id: "team", label: "Team", cell: ({ document }) => <Text>{document.team}</Text> },
    { id: "topics", label: "May write", optional: true, cell: ({ document }) => <Names names={document.topics} /> },
    {
      id: "keys",
      label: "Signing keys",
      width: "42%",
      cell: (producer) => (
        <KeyList producer={producer} onRevoke={(id) => setRevoking({ producer: producer.name, id })} />
      ),
    },
  ];
  const revoke = async (reason: string) => {
    await post(
      `/v1/producers/${revoking?.producer ?? ""}/keys/${revoking?.id ?? ""}/revoke`,
      {
        reason: reason || undefined,
      },
      { headers: reasonHeader(reason) },
    );
    setRevocations(revocations + 1);
  };
  return (
    <Card flush>
      <div className="toolbar">
        <SearchInput label="Producers that begin with" value={text} onChange={setText} />
        <span className="muted">
          Create a key with <code>writ key new</code>, so that its secret part stays on your machine.
        </span>
      </div>
      <PagedTable
        key={revocations}
        label="Producers"
        path={withQuery("/v1/producers", { prefix })}
        columns={columns}
        rowKey={({ name }) => name}
        empty={
          <NoItems icon="key" what="matching producers" title="No producer was found">
            Declare one in a Producer document.
          </NoItems>
        }
      />
      {revoking && (
        <Confirm
          title={`Revoke ${revoking.producer}/${revoking.id}`}
          verb="Revoke the key"
          command={["key", "revoke", revoking.producer, revoking.id]}
          perform={revoke}
          onClose={() => setRevoking(undefined)}
        >
          All nodes reject records that are signed with this key from now on. Revocation is permanent, so add a new key
          first if the producer should continue.
        </Confirm>
      )}
    </Card>
  );
}
