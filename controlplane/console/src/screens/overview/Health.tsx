import { POLL_MS, useApi } from "../../app/hooks";
import { localTime, plural } from "../../lib/format";
import { linkOf, quarantinesOf, toneOf, type Problem, type Status } from "../../lib/health";
import { urls } from "../../lib/urls";
import { Command, Icon, LinkButton, Loaded, Notice, Text } from "../../ui";
import { SiteNotice } from "../links/SiteNotice";
import { Omitted } from "../shared/Omitted";
import { StoredRecords } from "../shared/StoredRecords";

const QUARANTINES_SHOWN = 5;

function Problems({ problems }: { problems: Problem[] }) {
  if (!problems.length) return null;
  return (
    <ul className="problems">
      {problems.map((problem) => (
        <li key={problem.summary}>
          <p>
            <Text>{problem.summary}</Text> {problem.name && <span className="muted">{problem.name}</span>}
            {problem.advice && (
              <span className="muted">
                <Text>{problem.advice}</Text>
              </span>
            )}
          </p>
          <Command words={problem.command} />
          <LinkButton to={linkOf(problem).to}>{linkOf(problem).label}</LinkButton>
        </li>
      ))}
    </ul>
  );
}

function Verdict({ status }: { status: Status }) {
  const { state, summary = "The cluster's health is unknown", problems = [], notices = [] } = status.health ?? {};
  const tone = toneOf(state);
  return (
    <section className={`card health ${tone}`}>
      <span className="health-icon">
        <Icon name={state === "ok" ? "ok" : "warning"} size={24} />
      </span>
      <div className="grow">
        <h2 aria-live="polite">
          <Text>{summary}</Text>
        </h2>
        {state === "ok" && (
          <p className="muted">
            {plural(status.nodes?.length ?? 1, "node")} ready, {plural(status.partitions?.total ?? 0, "partition")} in
            sync, no alarms.
          </p>
        )}
        <Problems problems={[...problems, ...notices]} />
        <Omitted omitted={status.health?.omitted} />
      </div>
      {!problems.length && !notices.length && (
        <LinkButton to={urls.cluster()} icon="cluster">
          Nodes
        </LinkButton>
      )}
    </section>
  );
}

function Quarantines({ status }: { status: Status }) {
  const quarantines = quarantinesOf(status);
  if (!quarantines.length) return null;
  const atRisk = quarantines.some(({ at_risk }) => at_risk);
  return (
    <Notice
      tone={atRisk ? "warning" : "accent"}
      title={atRisk ? "Quarantined records expire soon" : "Records are waiting in quarantine"}
      action={<LinkButton to={urls.rejections({}, "quarantine")}>Read and redrive</LinkButton>}
    >
      {quarantines.slice(0, QUARANTINES_SHOWN).map(({ topic, expires_at }) => (
        <div key={topic}>
          <Text>{topic}</Text>: <StoredRecords topic={topic} of="record" />
          {expires_at && `; the oldest expires at ${localTime(expires_at)}`}.
        </div>
      ))}
      {quarantines.length > QUARANTINES_SHOWN && (
        <div>Further quarantines have records. Not shown: {quarantines.length - QUARANTINES_SHOWN}.</div>
      )}
    </Notice>
  );
}

export function Health() {
  const status = useApi<Status>("/v1/status", { pollMs: POLL_MS });
  if (status.error?.status === 403)
    return (
      <Notice tone="neutral">
        The cluster’s health needs the describe permission on the cluster. The figures below cover what you may see.
      </Notice>
    );
  // An old verdict could claim that a cluster is healthy while it is down.
  return (
    <Loaded resource={status.error ? { ...status, data: undefined } : status} what="the cluster’s health">
      {(data) => (
        <>
          <SiteNotice site={data.site} />
          <Verdict status={data} />
          <Quarantines status={data} />
        </>
      )}
    </Loaded>
  );
}
