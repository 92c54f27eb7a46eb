// How a deprecated topic is marked in lists and on its page.
import { useApi } from "../../app/hooks";
import type { Deprecation, Topic } from "../../lib/contract";
import { declaredText, isPastSunset, observedUsers } from "../../lib/deprecation";
import { plural } from "../../lib/format";
import { visible } from "../../lib/text";
import { topicPath } from "../../lib/urls";
import { Badge, Loaded, MissingNodes, Notice, Text, Time } from "../../ui";
import { useServiceFlows } from "../map/useFlows";
import { TopicLink } from "../shared/Names";

const USERS_SHOWN = 50;

export function DeprecatedBadge({ deprecated }: { deprecated?: Deprecation }) {
  if (!deprecated) return null;
  const { successor, sunset } = deprecated;
  const title = [successor && `Successor: ${successor}.`, sunset && `Sunset: ${sunset}.`].filter(Boolean).join(" ");
  return (
    <Badge tone="warning" title={visible(title)}>
      {isPastSunset(deprecated, Date.now()) ? "Deprecated, past sunset" : "Deprecated"}
    </Badge>
  );
}

function Successor({ name }: { name: string }) {
  const { data, error } = useApi<Topic>(topicPath(name));
  const isUnknown = error?.status === 403 || error?.status === 404;
  const next = data?.document?.deprecated;
  return (
    <p>
      Its successor is {data ? <TopicLink name={name} /> : <Text>{name}</Text>}
      {isUnknown && ", which does not exist or which you may not view. Ask this topic's team"}
      {next && <Text>{`, which is deprecated too${next.successor ? ` in favour of ${next.successor}` : ""}`}</Text>}.
    </p>
  );
}

function RemainingUsers({ topic }: { topic: string }) {
  return (
    <Loaded resource={useServiceFlows(topic)} what="its users">
      {({ items: [flows], missing }) => {
        if (!flows) return <p>You may not view who uses it.</p>;
        const declared = flows.deprecated?.documents ?? [];
        const observed = observedUsers(flows);
        const hidden = flows.deprecated?.documents_hidden ?? 0;
        const more = Math.max(declared.length - USERS_SHOWN, 0) + Math.max(observed.length - USERS_SHOWN, 0);
        const isUsed = declared.length + observed.length + hidden > 0 || flows.groups_hidden;
        return (
          <>
            <p>{isUsed ? "It is still in use:" : "No service is known to use it."}</p>
            {isUsed && (
              <ul className="topic-steps" aria-label="Remaining users">
                {declared.slice(0, USERS_SHOWN).map((use) => (
                  <li key={`${use.kind} ${use.name}`}>
                    <Text>{`Declared: the ${declaredText(use)}`}</Text>
                  </li>
                ))}
                {observed.slice(0, USERS_SHOWN).map(({ text, lastSeen }) => (
                  <li key={text}>
                    <Text>{`Observed: ${text}`}</Text> <Time value={lastSeen} />
                  </li>
                ))}
                {more > 0 && <li>{plural(more, "further user")}</li>}
                {hidden > 0 && <li>{plural(hidden, "document")} that you may not view</li>}
                {flows.groups_hidden && <li>Groups that you may not view</li>}
              </ul>
            )}
            <MissingNodes nodes={missing} />
          </>
        );
      }}
    </Loaded>
  );
}

export function DeprecatedNotice({ topic, deprecated }: { topic: string; deprecated: Deprecation }) {
  const { successor, sunset } = deprecated;
  const tense = isPastSunset(deprecated, Date.now()) ? "was" : "is";
  return (
    <Notice tone="warning" title="This topic is deprecated.">
      <p>
        {sunset && <Text>{`Its sunset ${tense} ${sunset}. `}</Text>}
        It works until its team deletes it.
      </p>
      {successor && <Successor name={successor} />}
      <RemainingUsers topic={topic} />
    </Notice>
  );
}
