// A deprecated topic, and who still uses it.
import type { Deprecation } from "./contract";
import { readersWithoutGroup, type DeclaredUse, type Flow, type TopicFlows } from "./flows";

/** A date is the start of that day in UTC. */
export function isPastSunset({ sunset }: Deprecation, nowMs: number): boolean {
  return Date.parse(sunset ?? "") <= nowMs;
}

export function declaredText({ kind, name, team, writes, reads, prefix }: DeclaredUse): string {
  const verbs = (write: string, read: string) => [writes && write, reads && read].filter(Boolean).join(" and ");
  const use = prefix ? `may ${verbs("write", "read")}` : verbs("writes", "reads");
  const action = kind === "Grant" ? `allows ${verbs("writing", "reading")}` : use;
  return `${kind} ${name}${team ? ` of the team ${team}` : ""} ${action} it${prefix ? ` through ${prefix}` : ""}`;
}

/** Each client once, the most recent first. */
export function observedUsers(topic: TopicFlows): { text: string; lastSeen: string }[] {
  const describe = (verb: string) => (flow: Flow) => {
    const service = flow.service?.kind === "producer" ? ` of the service ${flow.service.name}` : "";
    return { text: `the ${flow.identified_by} ${flow.name}${service} ${verb}`, lastSeen: flow.last_seen };
  };
  const users = new Map<string, { text: string; lastSeen: string }>();
  const all = [
    ...topic.producers.map(describe("wrote")),
    ...[...topic.groups, ...readersWithoutGroup(topic)].map(describe("read")),
  ];
  for (const user of all.sort((a, b) => b.lastSeen.localeCompare(a.lastSeen)))
    if (!users.has(user.text)) users.set(user.text, user);
  return [...users.values()];
}
