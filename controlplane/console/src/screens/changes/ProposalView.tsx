import { useState } from "react";
import { post } from "../../app/api";
import { useApi, useLoad } from "../../app/hooks";
import { count } from "../../lib/format";
import { Link } from "../../app/router";
import type { Json } from "../../lib/json";
import { splitPointer } from "../../lib/place";
import { topicPath, urls } from "../../lib/urls";
import { toYaml } from "../../lib/yaml";
import { Badge, Card, Code, CopyButton, Facts, Loaded, Notice, Text, Time, View } from "../../ui";
import { TopicLink } from "../shared/Names";
import type { TopicItem } from "../shared/types";
import { Decided, DecisionButtons, useDecision, type Decision } from "./Decision";
import { Differences } from "./Differences";
import { AllChanges } from "./Ended";
import { Impact, Violations } from "./Impact";
import { comparable, mayProceed, withField, type Plan } from "./plan";

export interface Proposal {
  id: number;
  topic: string;
  part: string;
  format: string;
  client: string | null;
  principal: string | null;
  first_at: string;
  last_at: string;
  times: number;
  schema?: Json;
}

function Review({ proposal, decision }: { proposal: Proposal; decision: Decision }) {
  const [accepted, setAccepted] = useState<string[]>([]);
  const path = `/v1/proposals/${proposal.id}/accept`;
  const plan = useLoad(path, (signal) => post<Plan>(path, { dry_run: true }, { signal }));
  const current = useApi<TopicItem>(topicPath(proposal.topic)).data?.document;
  const fields = plan.data?.changes.find(({ name }) => name === proposal.topic)?.fields;
  const document =
    current &&
    fields?.reduce((contract, field) => withField(contract, splitPointer(field.pointer), field.new), current);
  return (
    <div className="columns with-aside">
      <div className="stack">
        <Card title="Difference" actions={document && <CopyButton text={toYaml(document)}>Copy the YAML</CopyButton>}>
          <Loaded resource={plan} what="the plan">
            {({ changes }) => <Differences changes={changes} />}
          </Loaded>
          {plan.error && <Code text={comparable(proposal.schema)} label="the proposed schema" />}
        </Card>
        {plan.data && (
          <Card title="Impact">
            <Impact impact={plan.data.impact} documents={document ? [document] : []} />
          </Card>
        )}
      </div>
      <Card title="Decision">
        <Facts
          rows={[
            ["Topic", <TopicLink name={proposal.topic} />],
            ["Schema", `${proposal.format}, for the ${proposal.part}`],
            ["Principal", <Text>{proposal.principal}</Text>],
            ["Program", <Text>{proposal.client}</Text>],
            ["First proposed", <Time value={proposal.first_at} />],
            ["Attempts", count(proposal.times)],
          ]}
        />
        {plan.data && <Violations plan={plan.data} accepted={accepted} onAccept={setAccepted} />}
        <DecisionButtons
          decision={decision}
          need={() => ["topic.edit", proposal.topic]}
          mayAccept={plan.data !== undefined && mayProceed(plan.data, accepted)}
          body={{ accept: accepted }}
        />
      </Card>
    </div>
  );
}

export function ProposalView({ id }: { id: string }) {
  const path = `/v1/proposals/${encodeURIComponent(id)}`;
  const proposal = useApi<Proposal>(path);
  const decision = useDecision(path, proposal.reload);
  const isClosed = proposal.error?.code === "proposal.unknown";
  return (
    <View
      title={proposal.data ? `A new schema for ${proposal.data.topic}` : "A new schema"}
      parent={{ label: "Changes", to: urls.changes() }}
      badges={<Badge tone="accent">proposal {id}</Badge>}
      command={["proposal", "show", id]}
    >
      {decision.result ? (
        <Decided decision={decision} />
      ) : isClosed ? (
        <Notice title={`Proposal ${id} is not open, or you may not see it.`} action={<AllChanges />}>
          If it was accepted, the topic's history has the new version and its author. The{" "}
          <Link to={urls.cluster({ action: "subject.refuse" }, "audit")}>audit log</Link> has each refusal and its
          reason.
        </Notice>
      ) : (
        <Loaded resource={proposal} what="the proposal">
          {(data) => <Review proposal={data} decision={decision} />}
        </Loaded>
      )}
    </View>
  );
}
