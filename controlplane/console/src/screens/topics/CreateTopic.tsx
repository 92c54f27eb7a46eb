// Creates a topic by planning and applying its contract, as `writ apply` does.
import { useState } from "react";
import { ApiError, get, post, type Page } from "../../app/api";
import { useDraft } from "../../app/drafts";
import { useApi } from "../../app/hooks";
import { navigate } from "../../app/router";
import { FORMAT_NAMES } from "../../lib/contract";
import type { JsonObject } from "../../lib/json";
import { allowedOf, Terms } from "../../lib/policy";
import { topicPath, urls } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Button, CopyButton, Dialog, Input, Select, Text } from "../../ui";
import { ContractForm, contractOf, contractText, type ContractText } from "../changes/ContractForm";
import { withField, type Plan } from "../changes/plan";
import { PlanDialog, type Planned } from "../changes/PlanDialog";
import { textAt } from "../shared/types";
import { firstDraft, reformatted, renamed, type Cluster } from "./draft";
import { PolicyFields } from "./PolicyFields";

const VALUE_FORMATS = Object.entries(FORMAT_NAMES).filter(([format]) => format !== "string");

/** Undefined if the user may not know. */
function exists(path: string, signal: AbortSignal): Promise<boolean | undefined> {
  return get(path, { signal }).then(
    () => true,
    (error: ApiError) => {
      if (error.status !== 403 && error.status !== 404) throw error;
      return error.status === 404 ? false : undefined;
    },
  );
}

/** Applying would replace a document of the same name, so the plan may only create. */
async function planCreation(topic: JsonObject, signal: AbortSignal): Promise<Planned> {
  const [name, team] = [textAt(topic, "name"), textAt(topic, "team")];
  const isNewTeam = (await exists(`/v1/teams/${encodeURIComponent(team)}`, signal)) === false;
  const documents = isNewTeam ? [topic, { kind: "Team", name: team }] : [topic];
  const plan = await post<Plan>("/v1/plan", { documents }, { signal });
  const taken = (await exists(topicPath(name), signal))
    ? name
    : plan.changes.find(({ action }) => action !== "create")?.name;
  if (taken) throw new ApiError(409, "name.taken", `The name ${taken} is already in use.`);
  return {
    plan,
    apply: (accept, headers) => post("/v1/apply", { documents, accept, if_version: plan.version }, { headers }),
  };
}

export function CreateTopic({ team, teams, onClose }: { team: string; teams: string[]; onClose: () => void }) {
  const nodes = useApi<Page<unknown>>("/v1/nodes");
  const policies = useApi<Page<{ document: JsonObject }>>("/v1/policies?limit=1000");
  const cluster: Cluster = {
    nodes: nodes.data?.items.length,
    policies: policies.data?.items.map((item) => item.document) ?? [],
  };
  const { value: edited, set: setText, forget } = useDraft<ContractText | undefined>("new topic", () => undefined);
  const close = () => {
    forget();
    onClose();
  };
  const [planning, setPlanning] = useState(false);
  const text = edited ?? contractText(firstDraft(team, cluster));
  const document = contractOf(text);
  const name = textAt(document, "name");
  const set = (field: string, value: string) => document && setText(contractText(withField(document, [field], value)));
  const setName = (value: string) => document && setText(contractText(renamed(document, value.trim(), cluster)));
  const setFormat = (value: string) => document && setText(contractText(reformatted(document, value, cluster)));
  const terms = new Terms(cluster.policies, name);
  const [pattern, owner] = [terms.text("naming", "pattern"), terms.text("owner")];
  const format = textAt(document, "value", "format");
  const footer = (
    <>
      {document && <CopyButton text={toYaml(document)}>Copy the YAML</CopyButton>}
      <Button onClick={close}>Cancel</Button>
      <Button kind="primary" disabled={!name || !textAt(document, "team")} onClick={() => setPlanning(true)}>
        Plan
      </Button>
    </>
  );
  if (nodes.loading || policies.loading) return null;
  return (
    <>
      <Dialog title="Create a topic" onClose={close} footer={footer}>
        <Input
          label="Name"
          value={name}
          onChange={setName}
          hint={
            (pattern || owner) && (
              <>
                {pattern && (
                  <>
                    A Policy requires that it matches <Text mono>{pattern}</Text>.{" "}
                  </>
                )}
                {owner && (
                  <Text>{`Only the team ${owner} and administrators can create topics with this prefix.`}</Text>
                )}
              </>
            )
          }
        />
        <div className="form-row">
          <Input
            label="Owning team"
            list="teams"
            value={textAt(document, "team")}
            onChange={(value) => set("team", value.trim())}
          />
          <datalist id="teams">
            {teams.map((each) => (
              <option key={each} value={each} />
            ))}
          </datalist>
          <Select
            label="Format"
            options={allowedOf(VALUE_FORMATS, terms.list("formats"), format)}
            value={format}
            onChange={setFormat}
          />
        </div>
        <ContractForm text={text} terms={terms} onChange={setText}>
          {document && (
            <PolicyFields terms={terms} document={document} onChange={(answered) => setText(contractText(answered))} />
          )}
        </ContractForm>
      </Dialog>
      {planning && document && (
        <PlanDialog
          title={`Create ${name}`}
          verb="Create"
          kind="primary"
          command={["apply", "-f", `${name}.yaml`]}
          prepare={(signal) => planCreation(document, signal)}
          onDone={() => {
            forget();
            navigate(urls.topic(name));
          }}
          onClose={() => setPlanning(false)}
        >
          An application can write to it once a Producer lists the topic. If your contracts are in Git, commit this one
          there too.
        </PlanDialog>
      )}
    </>
  );
}
