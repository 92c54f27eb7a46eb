// Curves and figures that the Overview and the topics share.
import { useApi, type Resource } from "../../app/hooks";
import { Link } from "../../app/router";
import { idleSteps, rateCurve, type Activity, type Curves, type TopicActivity } from "../../lib/flows";
import { count, duration, plural, rate, UNKNOWN } from "../../lib/format";
import type { Num } from "../../lib/json";
import { urls, withQuery } from "../../lib/urls";
import { Badge, Chart, Count, MissingNodes, Sparkline } from "../../ui";

const CURVES_POLL_MS = 15_000;
// A request's head has a limited size, and names can be long.
const QUERY_MAX = 6000;

/** The last hour of some topics or groups. */
export function useCurves(kind: "topic" | "group", names: readonly string[] | undefined): Resource<Activity> {
  const longer = (path: string, name: string) => (path.length < QUERY_MAX ? withQuery(path, { [kind]: name }) : path);
  return useApi(names?.length ? [...names].sort().reduce(longer, "/v1/activity") : null, {
    pollMs: CURVES_POLL_MS,
    keep: true,
  });
}

export function curvesOf(activity: Activity | undefined, name: string): Curves | undefined {
  return activity?.items.find((item) => item.name === name);
}

export function GroupsCell({ topic }: { topic: TopicActivity }) {
  return <Count value={topic.groups} hidden={topic.groups_hidden} />;
}

export function LagCell({ topic }: { topic: TopicActivity }) {
  return topic.groups_hidden && !topic.groups ? (
    <Count value={null} hidden />
  ) : (
    <Lag seconds={topic.lag_seconds} behind={topic.behind} />
  );
}

export function RateCell({ topic, activity }: { topic: TopicActivity; activity?: Activity }) {
  if (topic.discovered) return <Count value={null} hidden />;
  const perSecond = topic.records_per_second;
  const curves = curvesOf(activity, topic.name);
  const values = activity && curves && rateCurve(curves, "records", activity.step_seconds);
  return (
    <span className="with-curve">
      <span className={perSecond ? undefined : "muted"}>{rate(perSecond)}</span>
      <Sparkline values={values} tone={values?.some(Boolean) ? "accent" : "neutral"} />
    </span>
  );
}

export function RejectedCell({ topic, records }: { topic: string; records: Num }) {
  if (!records) return <span className="muted">{UNKNOWN}</span>;
  return (
    <Link to={urls.rejections({ topic })} aria-label={plural(records, "rejected record")}>
      <Badge tone="bad">{count(records)}</Badge>
    </Link>
  );
}

export function Lag({ seconds, behind }: { seconds: number | null | undefined; behind: boolean | undefined }) {
  if (behind) return <Badge tone="warning">{duration(seconds)}</Badge>;
  return <span className={seconds ? undefined : "muted"}>{duration(seconds)}</span>;
}

/** Each node keeps the history of what it has handled. */
export function IncompleteCurves({ nodes }: { nodes: readonly number[] | undefined }) {
  return <MissingNodes nodes={nodes} effect="the curves are incomplete, also for the past" />;
}

export function ThroughputChart({ activity, height }: { activity: Activity; height?: number }) {
  const [curves] = activity.items;
  if (!curves) return null;
  const step = activity.step_seconds;
  return (
    <>
      <IncompleteCurves nodes={activity.missing} />
      <Chart
        series={[
          { label: "Accepted", values: rateCurve(curves, "records", step) },
          { label: "Rejected", values: rateCurve(curves, "rejected", step), tone: "bad" },
        ]}
        startMs={Date.parse(activity.start) + idleSteps(curves) * step * 1000}
        stepSeconds={step}
        format={rate}
        height={height}
      />
    </>
  );
}
