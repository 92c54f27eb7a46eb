import { POLL_MS, useApi } from "../../app/hooks";
import { plural } from "../../lib/format";
import { problemsOf, type Status } from "../../lib/health";
import { urls } from "../../lib/urls";
import { Icon, LinkButton, Loaded, Notice, Text } from "../../ui";

function Verdict({ status }: { status: Status }) {
  const problems = problemsOf(status);
  const tone = problems[0]?.tone ?? "good";
  const title = {
    good: "The cluster is healthy",
    warning: "The cluster needs attention",
    bad: "The cluster has an outage",
  }[tone];
  return (
    <section className={`card health ${tone}`}>
      <span className="health-icon">
        <Icon name={problems.length ? "warning" : "ok"} size={24} />
      </span>
      <div className="grow">
        <h2 aria-live="polite">{title}</h2>
        {!problems.length && (
          <p className="muted">
            {plural(status.nodes?.length ?? 1, "node")} ready, {plural(status.partitions?.total ?? 0, "partition")} in
            sync, no alarms.
          </p>
        )}
        {problems.length > 0 && (
          <ul>
            {problems.map(({ what, action }) => (
              <li key={what}>
                <Text>{what}</Text> <span className="muted">{action}</span>
              </li>
            ))}
          </ul>
        )}
      </div>
      <LinkButton to={urls.cluster()} icon="cluster">
        Nodes
      </LinkButton>
    </section>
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
      {(data) => <Verdict status={data} />}
    </Loaded>
  );
}
