// The offer to declare a writer whose records a topic does not accept.
import { useState, type ComponentProps } from "react";
import { useApi } from "../../app/hooks";
import { useSession } from "../../app/session";
import { visible } from "../../lib/text";
import { topicPath } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Button, CopyButton, Text } from "../../ui";
import { planAdditions } from "../changes/additions";
import { PlanDialog } from "../changes/PlanDialog";
import { ActionButton, useCheck } from "../shared/ActionButton";
import { textAt, type TopicItem } from "../shared/types";
import { newProducers, producerOf } from "./writer";

export const NOT_GRANTED = "write.not-granted";

/** The team that would own the new Producer. Undefined if the user cannot declare one, or if it would not help. */
function useProducerTeam(topic: string): string | undefined {
  const { access, administrator, teams = [] } = useSession() ?? {};
  const contract = useApi<TopicItem>(topicPath(topic)).data?.document;
  const { permitted } = useCheck(["producer.edit"]);
  if (!permitted || !contract || textAt(contract, "signing", "required") === "true") return undefined;
  const owner = textAt(contract, "team");
  return administrator || teams.includes(owner) ? owner : (teams[0] ?? (access ? undefined : owner));
}

/** Opens the form for sending. It is enabled also for a user who can first declare themselves a writer there. */
export function SendButton({ topic, ...button }: { topic: string } & ComponentProps<typeof Button>) {
  if (useProducerTeam(topic)) return <Button icon="producer" {...button} />;
  return <ActionButton need={["topic.send", topic]} icon="producer" {...button} />;
}

/** `onDone` follows each plan, because a change that waited may have been approved meanwhile. */
export function AllowWriter({ topic, principal, onDone }: { topic: string; principal: string; onDone?: () => void }) {
  const [state, setState] = useState<"open" | "done">();
  const team = useProducerTeam(topic);
  if (!team) return null;
  const writer = { principal, topic, team };
  const clients = principal === "anonymous" ? "without a login" : `that is logged in as ${principal}`;
  const label = `Allow ${principal} to write`;
  const end = (next: typeof state) => {
    setState(next);
    onDone?.();
  };
  return (
    <div>
      <Button small icon={state === "done" ? "check" : "user"} onClick={() => setState("open")}>
        {visible(state === "done" ? `${principal} is declared as a writer` : label)}
      </Button>
      {state === "open" && (
        <PlanDialog
          title={`${label} to ${topic}`}
          verb="Allow"
          kind="primary"
          command={["apply", "-f", "producer.yaml"]}
          prepare={async (signal) => planAdditions(await newProducers(writer, signal), signal)}
          onDone={() => end("done")}
          onClose={() => end(undefined)}
        >
          <Text>{`A new Producer of the team ${team} lets every client ${clients} write to this topic.`}</Text> If your
          documents are in Git, commit it there too.{" "}
          <CopyButton text={toYaml(producerOf(writer))} label="Copy the YAML" />
        </PlanDialog>
      )}
    </div>
  );
}
