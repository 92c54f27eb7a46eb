import { useEffect, useState } from "react";
import type { ApiError } from "../../app/api";
import { useDraft } from "../../app/drafts";
import { POLL_MS, useAction, useApi, useLoad } from "../../app/hooks";
import { useParam } from "../../app/router";
import { stringifyJson, type JsonObject } from "../../lib/json";
import { topicPath, urls } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Badge, Button, Card, CopyButton, Empty, ErrorNotice, LinkButton, Loaded, Notice, View } from "../../ui";
import { TopicChooser } from "../records/TopicChooser";
import type { TopicItem } from "../shared/types";
import { planDocuments } from "./apply";
import { ContractForm } from "./ContractForm";
import { contractOf, contractText, shownContract } from "./contractText";
import { DeprecationForm } from "./DeprecationForm";
import { isInForce, type Plan } from "./plan";
import { Applied, PlannedChange } from "./PlannedChange";

const PARENT = { label: "Changes", to: urls.changes() };

function DraftNotices({ restored, outdated, reset }: { restored: boolean; outdated: boolean; reset: () => void }) {
  const button = (label: string) => (
    <Button small onClick={reset}>
      {label}
    </Button>
  );
  return (
    <>
      {restored && <Notice title="Your unsaved edit was restored." action={button("Discard it")} />}
      {outdated && (
        <Notice tone="warning" title="Someone else has changed this contract meanwhile." action={button("Start over")}>
          Applying your version would undo that change.
        </Notice>
      )}
    </>
  );
}

function Workbench({ name, current, reload }: { name: string; current: JsonObject; reload: () => void }) {
  const stored = stringifyJson(current);
  const draft = useDraft(`contract ${name}`, () => ({ base: stored, text: contractText(current) }));
  const { base, text } = draft.value;
  const [reason, setReason] = useState("");
  const [response, setResponse] = useState<Plan>();
  const document = contractOf(text);
  const planning = useAction(async (planned: JsonObject, cause?: ApiError) => {
    const plan = await planDocuments([planned]);
    reload(); // The plan may undo a change that the last poll has not seen.
    return { planned, plan, cause };
  });
  // The other change may be the user's own, after an approval or a lost response. A plan tells.
  const comparison = useLoad(base !== stored ? stored : null, async (signal) => {
    const plan = document?.name === name ? await planDocuments([document], signal) : undefined;
    return plan && isInForce(plan) ? plan : null;
  });
  const applied = response ?? comparison.data;
  useEffect(() => {
    if (!applied) return;
    draft.forget();
    setResponse(applied);
  }, [applied, draft]);
  const startOver = () => {
    draft.reset();
    planning.reset();
    setResponse(undefined);
    setReason("");
  };
  if (applied && document) return <Applied name={name} document={document} result={applied} onEdit={startOver} />;

  const { result } = planning;
  const upToDate = result && stringifyJson(result.planned) === stringifyJson(document);
  const actions = (
    <>
      {document && <CopyButton text={toYaml(document)}>Copy the YAML</CopyButton>}
      <Button
        kind={upToDate ? undefined : "primary"}
        icon="arrow"
        disabled={!document}
        busy={planning.busy}
        onClick={() => document && void planning.run(document)}
      >
        Plan
      </Button>
    </>
  );
  return (
    <>
      <DraftNotices restored={draft.restored} outdated={base !== stored && !comparison.loading} reset={startOver} />
      <div className="columns">
        <Card title="Contract" actions={actions}>
          <ContractForm text={text} onChange={(edited) => draft.set({ base, text: edited })}>
            <DeprecationForm
              document={shownContract(text)}
              onChange={(edited) => draft.set({ base, text: contractText(edited) })}
            />
          </ContractForm>
        </Card>
        <Card title="Plan">
          <ErrorNotice error={planning.error} />
          {upToDate && result.cause && (
            <Notice tone="warning" title={result.cause.message}>
              Review the new plan, and apply again.
            </Notice>
          )}
          {upToDate && (
            <PlannedChange
              name={name}
              plan={result.plan}
              document={result.planned}
              reason={reason}
              onReason={setReason}
              onApplied={(done) => {
                setResponse(done);
                reload();
              }}
              onOutdated={(error) => void planning.run(result.planned, error)}
            />
          )}
          {!upToDate && !planning.error && (
            <Empty icon="changes" title="Edit the contract, and then plan">
              The plan shows the difference and whom it affects, and tests the stored records. Nothing changes until you
              apply it. If your contracts are in Git, copy the YAML instead.
            </Empty>
          )}
        </Card>
      </div>
    </>
  );
}

function TopicEditor({ name }: { name: string }) {
  const topic = useApi<TopicItem>(topicPath(name), { pollMs: POLL_MS });
  const actions = (
    <LinkButton icon="topic" to={urls.topic(name)}>
      Topic
    </LinkButton>
  );
  return (
    <View
      title={`Edit ${name}`}
      parent={PARENT}
      badges={topic.data && <Badge>version {topic.data.version}</Badge>}
      command={["apply", "-f", `${name}.yaml`]}
      actions={actions}
    >
      <Loaded resource={topic} what="the contract">
        {({ document }) =>
          document ? (
            <Workbench name={name} current={document} reload={topic.reload} />
          ) : (
            <Card>
              <Empty icon="changes" title="This topic has no contract of its own">
                Quarantine, retry and dead-letter topics follow their main topic. For another topic,{" "}
                <code>writ adopt</code> prints a first contract.
              </Empty>
            </Card>
          )
        }
      </Loaded>
    </View>
  );
}

export function Editor() {
  const [topic] = useParam("topic");
  if (topic) return <TopicEditor key={topic} name={topic} />;
  return (
    <View title="Edit a contract" parent={PARENT} command={["apply", "-f", "FILE"]}>
      <TopicChooser url={(name) => urls.changes({ topic: name }, "edit")} />
    </View>
  );
}
