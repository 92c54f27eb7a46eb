// One topic, with a tab for each aspect.
import { useApi } from "../../app/hooks";
import type { Topic } from "../../lib/contract";
import { topicPath, urls } from "../../lib/urls";
import { Badge, LinkButton, Loaded, Tabs, View } from "../../ui";
import { DeadLettersCard } from "../rejections/DeadLetters";
import { ActionLink } from "../shared/ActionButton";
import { Connect } from "./Connect";
import { DeprecatedBadge, DeprecatedNotice } from "./Deprecated";
import { Documentation } from "./Documentation";
import { History } from "./History";
import { ModeBadge } from "./ModeBadge";
import { Partitions } from "./Partitions";
import { RequestAccess } from "./RequestAccess";
import { TopicDeletions } from "./TopicDeletions";
import { Usage } from "./Usage";

const TABS = [
  { id: "", label: "Documentation", content: Documentation, command: ["describe", "topic"] },
  { id: "connect", label: "Send and receive", content: Connect, command: ["send"] },
  { id: "usage", label: "Producers and groups", content: Usage, command: ["flows"] },
  { id: "partitions", label: "Partitions", content: Partitions, command: ["describe", "topic"] },
  { id: "history", label: "History", content: History, command: ["audit", "--target"] },
] as const;

export function TopicView({ name, tab }: { name: string; tab: string }) {
  const resource = useApi<Topic>(topicPath(name), { pollMs: 30_000 });
  const topic = resource.data;
  const tabs = topic?.discovered ? TABS.slice(0, 1) : TABS;
  const current = tabs.find(({ id }) => id === tab) ?? TABS[0];
  const badges = topic && (
    <>
      <ModeBadge mode={topic.mode} />
      <DeprecatedBadge deprecated={topic.document?.deprecated} />
      {topic.document?.signing?.required && (
        <Badge tone="accent" icon="signed">
          Signed
        </Badge>
      )}
    </>
  );
  return (
    <View
      title={name}
      parent={{ label: "Topics", to: urls.topics() }}
      badges={badges}
      actions={
        topic && (
          <>
            {topic.document && <RequestAccess topic={name} />}
            {!topic.discovered && <TopicDeletions name={name} />}
          </>
        )
      }
      command={[...current.command, current.id === "history" ? `Topic/${name}` : name]}
    >
      <Loaded resource={resource} what="the topic">
        {(loaded) => (
          <>
            <div className="topic-tabs">
              <Tabs
                label="Aspects of the topic"
                current={current.id}
                tabs={tabs.map(({ id, label }) => ({ id, label, to: urls.topic(name, id) }))}
              />
              {!loaded.discovered && (
                <div className="row">
                  <LinkButton small icon="map" to={urls.map({ topic: name })}>
                    Map
                  </LinkButton>
                  <ActionLink need={["topic.read", name]} small icon="records" to={urls.records({ topic: name })}>
                    Records
                  </ActionLink>
                  <LinkButton small icon="rejection" to={urls.rejections({ topic: name })}>
                    Rejections
                  </LinkButton>
                  {loaded.document && (
                    <ActionLink
                      need={["topic.edit", name]}
                      small
                      icon="edit"
                      to={urls.changes({ topic: name }, "edit")}
                    >
                      Edit
                    </ActionLink>
                  )}
                </div>
              )}
            </div>
            {loaded.document?.deprecated && <DeprecatedNotice topic={name} deprecated={loaded.document.deprecated} />}
            {["", "usage"].includes(current.id) && !loaded.discovered && <DeadLettersCard query={{ topic: name }} />}
            <current.content topic={loaded} />
          </>
        )}
      </Loaded>
    </View>
  );
}
