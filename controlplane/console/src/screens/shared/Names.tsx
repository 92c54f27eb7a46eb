// Names that lead to their own view, and signers.
import { Link } from "../../app/router";
import { urls } from "../../lib/urls";
import { Badge, Button, LongName, Text } from "../../ui";

export function TopicLink({ name }: { name: string }) {
  return (
    <Link to={urls.topic(name)}>
      <LongName>{name}</LongName>
    </Link>
  );
}

export function GroupLink({ name }: { name: string }) {
  return (
    <Link to={urls.group(name)}>
      <Text>{name}</Text>
    </Link>
  );
}

export function TraceLink({ id }: { id: string }) {
  return (
    <Link to={urls.trace(id)}>
      <Text mono>{id}</Text>
    </Link>
  );
}

export function Names({ names }: { names: readonly string[] }) {
  return <Text>{names.join(", ") || null}</Text>;
}

/** The key that signed a record. Unless the signature is valid, the name is only a claim. */
export function Signer({ kid, state }: { kid: string | null | undefined; state: string | undefined }) {
  if (!state) return <span className="muted">unsigned</span>;
  const valid = state === "valid";
  return (
    <Badge
      tone={valid ? "good" : "bad"}
      icon={valid ? "signed" : "warning"}
      title={valid ? "The signature is valid." : undefined}
    >
      <Text>{kid}</Text>
      {!valid && ` (${state.replace("-", " ")})`}
    </Badge>
  );
}

/** Shows or hides the details of a row. */
export function Expander({ open, what, onClick }: { open: boolean; what: string; onClick: () => void }) {
  return (
    <Button
      kind="quiet"
      small
      icon={open ? "down" : "right"}
      aria-label={`Details of ${what}`}
      aria-expanded={open}
      onClick={onClick}
    />
  );
}
