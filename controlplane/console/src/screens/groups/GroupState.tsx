import { Badge, type Tone } from "../../ui";
import { isShared, type GroupSummary } from "./group";

const STATES: Record<string, [Tone, string]> = {
  Stable: ["good", "active"],
  Empty: ["neutral", "no members"],
  Dead: ["neutral", "deleted"],
};

export function GroupState({ group }: { group: GroupSummary }) {
  const [tone, label] = STATES[group.state] ?? ["warning", "rebalancing"];
  return (
    <span className="row">
      <Badge tone={tone} title={group.state}>
        {label}
      </Badge>
      {isShared(group) && <Badge tone="accent">share group</Badge>}
    </span>
  );
}
