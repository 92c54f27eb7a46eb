// Is the cluster healthy, and what is going on in it?
import type { Page } from "../../app/api";
import { POLL_MS, useApi } from "../../app/hooks";
import { useParam } from "../../app/router";
import { useSession } from "../../app/session";
import { rateCurve, type Activity, type TopicActivity } from "../../lib/flows";
import { bytes, count, duration, plural, rate, UNKNOWN } from "../../lib/format";
import { urls, withQuery } from "../../lib/urls";
import { Card, LinkButton, Loaded, MissingNodes, Notice, Sparkline, Stat, Tabs, View } from "../../ui";
import { measured, type GroupSummary } from "../groups/group";
import { DeadLettersCard } from "../rejections/DeadLetters";
import { ThroughputChart } from "../topics/activity";
import { Findings } from "./Findings";
import { Health } from "./Health";
import "./overview.css";
import { OwnRequests } from "./OwnRequests";
import { BusiestTopics, FurthestBehind, MostRejected, useRanking, type Ranking } from "./Rankings";
import { TeamOverview } from "./TeamOverview";

function Waiting() {
  // A user who may not list them has nothing to decide.
  const proposals = useApi<Page<unknown>>("/v1/proposals", { pollMs: 30_000 }).data?.items.length ?? 0;
  const changes = useApi<Page<unknown>>("/v1/changes", { pollMs: 30_000 }).data?.items.length ?? 0;
  if (!proposals && !changes) return null;
  const parts = [proposals && plural(proposals, "schema proposal"), changes && plural(changes, "change")];
  return (
    <Notice
      action={
        <LinkButton small to={urls.changes()}>
          Review
        </LinkButton>
      }
    >
      {parts.filter(Boolean).join(" and ")} {proposals + changes === 1 ? "is" : "are"} waiting for a decision.
    </Notice>
  );
}

function Figures({
  activity,
  topics,
  groups,
}: {
  activity?: Activity;
  topics: Ranking<TopicActivity>;
  groups: Ranking<GroupSummary>;
}) {
  const curves = activity?.items[0];
  const curve = (measure: "records" | "bytes" | "rejected") =>
    activity && curves && rateCurve(curves, measure, activity.step_seconds);
  const lastHour = (counts?: number[]) => counts?.reduce((sum, one) => sum + Number(one), 0);
  const lag = groups.error ? undefined : groups.data?.items[0]?.lag_seconds;
  return (
    <div className="stats">
      <Stat
        label="Records"
        value={rate(curves?.records_per_second)}
        note={topics.data ? `in ${plural(topics.data.total, "topic")}` : UNKNOWN}
      >
        <Sparkline values={curve("records")} />
      </Stat>
      <Stat
        label="Data"
        value={curves ? `${bytes(curves.bytes_per_second)}/s` : UNKNOWN}
        note={`${bytes(lastHour(curves?.bytes))} in the last hour`}
      >
        <Sparkline values={curve("bytes")} />
      </Stat>
      <Stat
        label="Rejected"
        value={rate(curves?.rejected_per_second)}
        note={`${count(lastHour(curves?.rejected))} invalid in the last hour`}
      >
        <Sparkline values={curve("rejected")} tone={curves?.rejected.some(Boolean) ? "bad" : "neutral"} />
      </Stat>
      <Stat
        label="Longest lag"
        value={duration(lag)}
        note={
          groups.data
            ? `among ${plural(groups.data.total, groups.data.missing?.length ? "known group" : "group")}`
            : UNKNOWN
        }
      >
        <Sparkline
          values={[...measured(curves?.lag_seconds), lag ?? null]}
          tone={groups.data?.items[0]?.behind ? "warning" : "neutral"}
        />
      </Stat>
    </div>
  );
}

function ClusterOverview() {
  const activity = useApi<Activity>("/v1/activity", { pollMs: POLL_MS });
  const busiest = useRanking<TopicActivity>("topics?derived=false&sort=records");
  const rejected = useRanking<TopicActivity>("topics?sort=rejected");
  const groups = useRanking<GroupSummary>("groups?sort=lag_seconds&problems_first=true");
  const slowest = useRanking<GroupSummary>("groups?sort=lag_seconds");
  return (
    <>
      <Health />
      <Waiting />
      <MissingNodes nodes={activity.data?.missing} effect="the figures and lists below are incomplete" />
      <Figures activity={activity.error ? undefined : activity.data} topics={busiest} groups={slowest} />
      <DeadLettersCard />
      <div className="columns overview">
        <Card title="Throughput">
          <Loaded resource={activity} what="the throughput">
            {(data) => <ThroughputChart activity={data} height={168} />}
          </Loaded>
        </Card>
        <BusiestTopics topics={busiest} />
        <FurthestBehind groups={groups} />
        <MostRejected topics={rejected} />
      </div>
      <Findings />
    </>
  );
}

/** No team can have this name. */
const CLUSTER = "*";

/** Members begin with their first team, and administrators with the cluster. */
export function Overview() {
  const { teams = [], administrator } = useSession() ?? {};
  const [chosen] = useParam("team", administrator ? CLUSTER : teams[0]);
  const team = teams.find((name) => name === chosen);
  const tab = (id: string, label: string) => ({ id, label, to: withQuery(urls.overview(), { team: id }) });
  return (
    <View title="Overview" command={team ? ["get", "topics", "--team", team] : ["status"]}>
      {teams.length > 0 && (
        <Tabs
          label="Scope of the overview"
          current={team ?? CLUSTER}
          tabs={[...teams.map((name) => tab(name, `Team ${name}`)), tab(CLUSTER, "Whole cluster")]}
        />
      )}
      {team ? <TeamOverview key={team} team={team} /> : <ClusterOverview />}
      <OwnRequests />
    </View>
  );
}
