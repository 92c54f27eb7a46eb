// Creates a topic by planning and applying its contract, as `writ apply` does.
import { useState } from "react";
import type { Page } from "../../app/api";
import { useDraft } from "../../app/drafts";
import { useApi } from "../../app/hooks";
import { navigate } from "../../app/router";
import { useSession } from "../../app/session";
import { FORMAT_NAMES } from "../../lib/contract";
import type { JsonObject } from "../../lib/json";
import { allowedOf, POLICIES_PATH, Terms } from "../../lib/policy";
import { urls } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Button, Cancel, Checkbox, CopyButton, Dialog, Input, Select, Text } from "../../ui";
import { ContractForm } from "../changes/ContractForm";
import { contractOf, contractText, shownContract, type ContractText } from "../changes/contractText";
import { withField } from "../changes/plan";
import { PlanDialog } from "../changes/PlanDialog";
import { producerOf } from "../records/writer";
import { textAt } from "../shared/types";
import { planCreation, writersOf } from "./creation";
import { firstDraft, reformatted, renamed, type Cluster } from "./draft";
import { PolicyFields } from "./PolicyFields";

const VALUE_FORMATS = Object.entries(FORMAT_NAMES).filter(([format]) => format !== "string");

/** Who gets a Producer. With access control, that is nobody unless the user chooses it. */
function useWriters(contract: JsonObject) {
  const { principal, access, development, teams = [] } = useSession() ?? {};
  const { value, set, forget } = useDraft("new topic's writers", () => ({ me: !access, application: "" }));
  const signs = textAt(contract, "signing", "required") === "true";
  const isInTeam = teams.includes(textAt(contract, "team")) && textAt(contract, "access") !== "listed";
  const mayWrite = isInTeam || (development && principal === "anonymous");
  const chosen = [value.me && !mayWrite && principal, value.application.trim()];
  const fields = !signs && (
    <>
      <Input
        label="Application that writes"
        hint={`Optional: its principal, ${access ? "unless it belongs to the owning team" : "or anonymous for all clients without a login"}.`}
        value={value.application}
        onChange={(application) => set({ ...value, application })}
      />
      {principal && !mayWrite && (
        <Checkbox checked={value.me} onChange={(me) => set({ ...value, me })}>
          <Text>{`Allow me (${principal}) to send records`}</Text>
        </Checkbox>
      )}
    </>
  );
  const principals = signs ? [] : [...new Set(chosen.flatMap((one) => one || []))];
  return { principals, fields, forget, edited: value.application !== "" };
}

export function CreateTopic({ team, teams, onClose }: { team: string; teams: string[]; onClose: () => void }) {
  const nodes = useApi<Page<unknown>>("/v1/nodes");
  const policies = useApi<Page<{ document: JsonObject }>>(POLICIES_PATH);
  const cluster: Cluster = {
    nodes: nodes.data?.items.length,
    policies: policies.data?.items.map((item) => item.document) ?? [],
  };
  const {
    value: edited,
    set: setText,
    forget: forgetText,
  } = useDraft<ContractText | undefined>("new topic", () => undefined);
  const [planning, setPlanning] = useState(false);
  const text = edited ?? contractText(firstDraft(team, cluster));
  const document = contractOf(text);
  const shown = shownContract(text);
  const name = textAt(shown, "name");
  const writers = useWriters(shown);
  const forget = () => {
    forgetText();
    writers.forget();
  };
  const close = () => {
    forget();
    onClose();
  };
  const yaml = () =>
    [shown, ...writersOf(shown, writers.principals).map((one) => producerOf(one))].map(toYaml).join("---\n");
  const set = (field: string, value: string) => document && setText(contractText(withField(document, [field], value)));
  const setName = (value: string) => document && setText(contractText(renamed(document, value.trim(), cluster)));
  const setFormat = (value: string) => document && setText(contractText(reformatted(document, value, cluster)));
  const terms = new Terms(cluster.policies, name);
  const [pattern, owner] = [terms.text("naming", "pattern"), terms.text("owner")];
  const format = textAt(shown, "value", "format");
  const footer = (
    <>
      {document && <CopyButton text={yaml}>Copy the YAML</CopyButton>}
      <Cancel />
      <Button kind="primary" disabled={!name || !textAt(document, "team")} onClick={() => setPlanning(true)}>
        Plan
      </Button>
    </>
  );
  if (nodes.loading || policies.loading) return null;
  return (
    <>
      <Dialog title="Create a topic" onClose={close} footer={footer} unsaved={Boolean(edited) || writers.edited}>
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
            value={textAt(shown, "team")}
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
        {writers.fields}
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
          prepare={(signal) => planCreation(document, writers.principals, signal)}
          onDone={() => {
            forget();
            navigate(urls.topic(name));
          }}
          onClose={() => setPlanning(false)}
        >
          If your documents are in Git, commit these there too.
        </PlanDialog>
      )}
    </>
  );
}
