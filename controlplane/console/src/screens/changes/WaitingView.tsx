import { post } from "../../app/api";
import { useLoad } from "../../app/hooks";
import { isObject, type JsonObject } from "../../lib/json";
import { urls } from "../../lib/urls";
import { Badge, Card, Facts, JsonView, Loaded, Notice, Text, Time, View } from "../../ui";
import { Omitted } from "../shared/Omitted";
import { textAt } from "../shared/types";
import { AccessChanges } from "./AccessChanges";
import { Decided, DecisionButtons, useDecision, type Decision } from "./Decision";
import { Differences } from "./Differences";
import { AllChanges, Ended, useChange } from "./Ended";
import { Impact } from "./Impact";
import type { AccessDifference, DocumentChange, Plan } from "./plan";

const SAMPLES_MAX = 3;
const KINDS: Record<string, string> = {
  topics: "Topic",
  producers: "Producer",
  policies: "Policy",
  grants: "Grant",
  webhooks: "Webhook",
};

export interface WaitingChange extends AccessDifference {
  id: number;
  principal: string;
  team: string | null;
  /** All teams that must still approve, if there are several. */
  teams?: string[];
  needs_administrator?: boolean;
  summary: string;
  created_at: string;
  expires_at: string;
  method: string;
  path: string;
  reason?: string;
  body?: JsonObject | null;
  changes?: DocumentChange[] | null;
}

/** The request that plans the same change, if it is one that applies documents. */
function planRequest({ method, path, body }: WaitingChange): JsonObject | undefined {
  if (body && Array.isArray(body.documents)) return { ...body, if_version: null };
  const [, list = "", name = ""] = /^\/v1\/(\w+)\/([\w.-]+)(?:\?|$)/.exec(path) ?? [];
  const kind = KINDS[list];
  return method === "PUT" && body && kind ? { documents: [{ kind, name, ...body }] } : undefined;
}

function WaitingImpact({ change, request }: { change: WaitingChange; request: JsonObject }) {
  const plan = useLoad(String(change.id), (signal) => post<Plan>("/v1/plan", request, { signal }));
  const updated = (document: JsonObject) =>
    change.changes?.some(
      ({ action, kind, name }) =>
        action === "update" && kind === "Topic" && document.kind === kind && name === textAt(document, "name"),
    );
  const documents = Array.isArray(request.documents) ? request.documents.filter(isObject).filter(updated) : [];
  return (
    <Card title="Impact">
      <Loaded resource={plan} what="the plan">
        {({ impact, omitted }) => (
          <>
            <Impact
              impact={impact.filter(({ code }) => code !== "needs-consent")}
              documents={documents.slice(0, SAMPLES_MAX)}
            />
            <Omitted omitted={omitted} />
          </>
        )}
      </Loaded>
    </Card>
  );
}

function approverOf({ team, teams = [], needs_administrator }: WaitingChange): string {
  if (needs_administrator) return "An administrator";
  if (teams.length > 1) return `A member of each of the teams ${teams.join(", ")}`;
  return team ? `A member of the team ${team}` : "Another person with the permission";
}

function Review({ change, decision }: { change: WaitingChange; decision: Decision }) {
  const request = planRequest(change);
  const isErasure = change.path.startsWith("/v1/erasures");
  return (
    <div className="columns with-aside">
      <div className="stack">
        {change.access && (
          <Card title="Access" subtitle="Who gains or loses access if the change is accepted.">
            <AccessChanges {...change} />
          </Card>
        )}
        <Card title="Difference" subtitle={<Text multiline>{change.summary}</Text>}>
          <Differences changes={change.changes ?? []} />
          <details>
            <summary>The original request</summary>
            <JsonView value={{ method: change.method, path: change.path, body: change.body }} label="the request" />
          </details>
        </Card>
        {request && <WaitingImpact change={change} request={request} />}
      </div>
      <Card title="Decision">
        <Facts
          rows={[
            ["Requested by", <Text>{change.principal}</Text>],
            ["Requester's reason", change.reason && <Text>{change.reason}</Text>],
            ["Requested", <Time value={change.created_at} />],
            ["Approver", approverOf(change)],
            ["Expires", <Time value={change.expires_at} />],
          ]}
        />
        <DecisionButtons
          decision={decision}
          need={(verb) => [`change.${verb}`, String(change.id)]}
          mayAccept
          reasonHint={
            isErasure
              ? "Optional, and kept only for a refusal. Do not name the person."
              : "Optional. The requester sees it."
          }
        />
      </Card>
    </div>
  );
}

export function WaitingView({ id }: { id: string }) {
  const change = useChange(id);
  const decision = useDecision(`/v1/changes/${encodeURIComponent(id)}`, change.reload);
  const isPending = change.data?.pending && !decision.result;
  return (
    <View
      title={isPending || !change.data ? "A change that needs approval" : "A change that needed approval"}
      parent={{ label: "Changes", to: urls.changes() }}
      badges={<Badge tone={isPending ? "warning" : "neutral"}>change {id}</Badge>}
      command={["change", "show", id]}
    >
      {decision.result ? (
        <Decided decision={decision} />
      ) : (
        <Loaded resource={change} what="the change">
          {({ pending, ended }) => {
            if (pending) return <Review change={pending} decision={decision} />;
            if (ended) return <Ended change={ended} />;
            return (
              <Notice title={`Change ${id} is not pending, or you may not see it.`} action={<AllChanges />}>
                Its requester and its approvers see a recent decision here. Older ones are only in the audit log.
              </Notice>
            );
          }}
        </Loaded>
      )}
    </View>
  );
}
