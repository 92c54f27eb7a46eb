import { useState } from "react";
import { post } from "../../app/api";
import { useDraft } from "../../app/drafts";
import { POLL_MS, useAction, useApi } from "../../app/hooks";
import { useParam } from "../../app/router";
import { stringifyJson, type JsonObject } from "../../lib/json";
import { topicPath, urls } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import {
  Badge,
  Button,
  Card,
  CopyButton,
  Empty,
  ErrorNotice,
  Input,
  LinkButton,
  Loaded,
  Notice,
  Text,
  View,
} from "../../ui";
import { TopicChooser } from "../records/TopicChooser";
import { ActionButton } from "../shared/ActionButton";
import { reasonHeader } from "../shared/Confirm";
import { textAt, type TopicItem } from "../shared/types";
import { AccessChanges } from "./AccessChanges";
import { ContractForm, contractOf, contractText } from "./ContractForm";
import { DeprecationForm } from "./DeprecationForm";
import { Differences } from "./Differences";
import { Impact, Violations, Weaknesses } from "./Impact";
import { mayProceed, weaknessesOf, type Plan } from "./plan";

const PARENT = { label: "Changes", to: urls.changes() };

/** Applies exactly what was planned: the request fails if the catalogue has changed since. */
function PlannedChange({ plan, document, onApplied }: { plan: Plan; document: JsonObject; onApplied: () => void }) {
  const [accepted, setAccepted] = useState<string[]>([]);
  const [reason, setReason] = useState("");
  const apply = useAction(() =>
    post(
      "/v1/apply",
      { documents: [document], accept: accepted, if_version: plan.version },
      { headers: reasonHeader(reason) },
    ).then(onApplied),
  );
  if (!plan.changes.length && !plan.violations.length) return <Empty icon="ok" title="Nothing would change" />;
  return (
    <>
      <Differences changes={plan.changes} />
      <AccessChanges {...plan} />
      <span className="label">Impact</span>
      <Impact impact={plan.impact} documents={[document]} isBlocked={plan.violations.length > 0} />
      {plan.weaknesses && <Weaknesses weaknesses={weaknessesOf(plan)} />}
      <Violations plan={plan} accepted={accepted} onAccept={setAccepted} />
      {apply.error?.code === "change.waits" ? (
        <Notice
          title="The change waits for a second person."
          action={
            <LinkButton small to={urls.changes()}>
              All changes
            </LinkButton>
          }
        >
          <Text>{apply.error.message}</Text>
        </Notice>
      ) : (
        <>
          <ErrorNotice error={apply.error} />
          <div className="form-row">
            <Input label="Reason, for the audit log" maxLength={200} value={reason} onChange={setReason} />
            <ActionButton
              need={["topic.edit", textAt(document, "name")]}
              kind="primary"
              icon="check"
              disabled={!mayProceed(plan, accepted)}
              busy={apply.busy}
              onClick={() => void apply.run()}
            >
              Apply
            </ActionButton>
          </div>
        </>
      )}
    </>
  );
}

function Workbench({ name, current, reload }: { name: string; current: JsonObject; reload: () => void }) {
  const draft = useDraft(`contract ${name}`, () => ({ base: stringifyJson(current), text: contractText(current) }));
  const { base, text } = draft.value;
  const [applied, setApplied] = useState(false);
  const document = contractOf(text);
  const planning = useAction(async (planned: JsonObject) => {
    const plan = await post<Plan>("/v1/plan", { documents: [planned] });
    reload(); // The plan may undo a change that the last poll has not seen.
    return { planned, plan };
  });
  const { result } = planning;
  const upToDate = result && stringifyJson(result.planned) === stringifyJson(document);
  const startOver = () => {
    draft.reset();
    planning.reset();
  };
  const onApplied = () => {
    draft.forget();
    setApplied(true);
    reload();
  };
  if (applied)
    return (
      <Notice
        tone="good"
        title="The contract was changed."
        action={document && <CopyButton text={toYaml(document)}>Copy the YAML</CopyButton>}
      >
        It is in force on all nodes. If your contracts are in Git, commit it there too, or the next apply will undo it.
      </Notice>
    );
  const actions = document && (
    <>
      <CopyButton text={toYaml(document)}>Copy the YAML</CopyButton>
      <Button
        kind={upToDate ? undefined : "primary"}
        icon="arrow"
        busy={planning.busy}
        onClick={() => void planning.run(document)}
      >
        Plan
      </Button>
    </>
  );
  return (
    <>
      {draft.restored && (
        <Notice
          title="Your unsaved edit was restored."
          action={
            <Button small onClick={startOver}>
              Discard it
            </Button>
          }
        />
      )}
      {base !== stringifyJson(current) && (
        <Notice
          tone="warning"
          title="Someone else has changed this contract meanwhile."
          action={
            <Button small onClick={startOver}>
              Start over
            </Button>
          }
        >
          Applying your version would undo that change.
        </Notice>
      )}
      <div className="columns">
        <Card title="Contract" actions={actions}>
          <ContractForm text={text} onChange={(edited) => draft.set({ base, text: edited })}>
            {document && (
              <DeprecationForm
                document={document}
                onChange={(edited) => draft.set({ base, text: contractText(edited) })}
              />
            )}
          </ContractForm>
        </Card>
        <Card title="Plan">
          <ErrorNotice error={planning.error} />
          {upToDate && <PlannedChange plan={result.plan} document={result.planned} onApplied={onApplied} />}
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
