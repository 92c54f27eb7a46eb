// Asks a topic's team for permission to read it, as `writ access request` does.
import { useState } from "react";
import { post } from "../../app/api";
import { useAction } from "../../app/hooks";
import { useSession } from "../../app/session";
import { topicPath } from "../../lib/urls";
import { Button, Cancel, Command, Dialog, Input, Notice, Outcome, Text } from "../../ui";
import { useDenial } from "../shared/ActionButton";

const REASON_MAX = 400;

interface TopicAccess {
  state: "pending" | "granted";
  change: number | null;
  team: string | null;
  topic: string;
  principal: string;
  groups: string[];
}

function Requested({ access: { state, change, team, topic, principal, groups } }: { access: TopicAccess }) {
  const effect = `${principal} may read ${topic} in the consumer groups ${groups.join(", ")}.`;
  const approver = team ? `the team ${team}` : "an administrator";
  return state === "granted" ? (
    <Notice tone="good" title="Access has been granted.">
      <Text>{effect}</Text>
    </Notice>
  ) : (
    <Notice title={`Your request waits for ${approver}, as change ${change}.`}>
      <Text>{`After the approval, ${effect}`}</Text>
    </Notice>
  );
}

function RequestDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const [reason, setReason] = useState("");
  const [team, setTeam] = useState("");
  const body = { reason: reason.trim(), ...(team.trim() ? { team: team.trim() } : {}) };
  const { run, busy, result, error } = useAction(() => post<TopicAccess>(topicPath(topic, "/access-requests"), body));
  const footer = result ? (
    <Button onClick={onClose}>Done</Button>
  ) : (
    <>
      <Cancel />
      <Button kind="primary" busy={busy} disabled={!body.reason} onClick={() => void run()}>
        Send request
      </Button>
    </>
  );
  return (
    <Dialog title={`Request access to ${topic}`} onClose={onClose} footer={footer}>
      {result ? (
        <Requested access={result} />
      ) : (
        <>
          <Input
            label="Reason"
            hint="The topic's team sees it when it decides."
            maxLength={REASON_MAX}
            value={reason}
            onChange={setReason}
          />
          <Input
            label="Team"
            hint="Optional. By default your only team gets access, or else you alone."
            value={team}
            onChange={setTeam}
          />
          <Command
            words={["access", "request", topic, "--reason", body.reason, ...(body.team ? ["--team", body.team] : [])]}
          />
          <Outcome action={{ error }} unknown="Your request may have been stored." retry={() => void run()} />
        </>
      )}
    </Dialog>
  );
}

/** Shown to a person who may not read the topic. */
export function RequestAccess({ topic }: { topic: string }) {
  const [open, setOpen] = useState(false);
  const session = useSession();
  const denied = useDenial(["topic.read", topic]) !== undefined;
  return (
    <>
      {denied && session?.access && session.via !== "named-token" && (
        <Button kind="primary" icon="user" onClick={() => setOpen(true)}>
          Request access
        </Button>
      )}
      {open && <RequestDialog topic={topic} onClose={() => setOpen(false)} />}
    </>
  );
}
