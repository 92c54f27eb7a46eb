import type { Page } from "../../app/api";
import { POLL_MS, useApi } from "../../app/hooks";
import type { Rule } from "../../lib/rules";
import { topicPath } from "../../lib/urls";
import { Badge, Card, Code, ErrorNotice, Text } from "../../ui";

/** The rules of the contract, and those that it inherits. A topic without rules has no card. */
export function Rules({ topic }: { topic: string }) {
  const { data, error } = useApi<Page<Rule>>(topicPath(topic, "/rules"), { pollMs: POLL_MS });
  if (!data?.items.length) return <ErrorNotice error={error} />;
  return (
    <Card title="Rules" subtitle="Conditions on every record">
      {data.items.map(({ name, expression, message, mode, dialect, policy }) => (
        <div key={`${policy ?? ""}#${name}`} className="stack tight">
          <div className="row">
            <strong>
              <Text>{name}</Text>
            </strong>
            <span className="muted grow">{message && <Text>{message}</Text>}</span>
            {mode === "shadow" && <Badge tone="warning">shadow: only counted</Badge>}
            {dialect === "confluent" && <Badge>Confluent dialect</Badge>}
            {policy && (
              <Badge tone="accent">
                <Text clip>{`from the Policy ${policy}`}</Text>
              </Badge>
            )}
          </div>
          <Code text={expression.trimEnd()} label={`the rule ${name}`} />
        </div>
      ))}
    </Card>
  );
}
