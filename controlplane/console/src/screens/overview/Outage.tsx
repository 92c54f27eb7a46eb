import { useEffect, useState } from "react";
import { POLL_MS, useApi } from "../../app/hooks";
import { useLocation } from "../../app/router";
import type { Status } from "../../lib/health";
import { urls } from "../../lib/urls";
import { LinkButton, Notice, Text } from "../../ui";
import { SiteNotice } from "../links/SiteNotice";

/** Stands above every view but the Overview, because an outage or the role of the site affects all of them. */
export function Outage() {
  const [denied, setDenied] = useState(false);
  const isOverview = !useLocation().path[0];
  const { data, error } = useApi<Status>(denied || isOverview ? null : "/v1/status", { pollMs: 2 * POLL_MS });
  useEffect(() => {
    if (error?.status === 403) setDenied(true);
  }, [error]);
  if (error || isOverview) return null;
  if (data?.health?.state !== "critical") return <SiteNotice site={data?.site} />;
  return (
    <div className="outage">
      <Notice
        tone="bad"
        title={<Text>{data.health.summary}</Text>}
        action={
          <LinkButton small to={urls.overview()}>
            See the problems
          </LinkButton>
        }
      >
        <Text>{data.health.problems[0]?.summary}</Text> This view may be incomplete or out of date.
      </Notice>
    </div>
  );
}
