// Who writes and reads which topic.
import { useMemo } from "react";
import { POLL_MS, useApi } from "../../app/hooks";
import { setQuery, useLocation, useParam } from "../../app/router";
import type { DeadLettersList, OverdueList } from "../../lib/bodies";
import type { TopicFlows } from "../../lib/flows";
import { count } from "../../lib/format";
import { ownGroupsOf } from "../../lib/map/captions";
import { CHAIN_NODES_MAX, layOutChain } from "../../lib/map/chain";
import { NODES_UNFOLDED } from "../../lib/map/fold";
import {
  around,
  buildGraph,
  LAYERS,
  nodeId,
  standsFor,
  withDeadLetters,
  withLayers,
  type Graph,
  type MapNode,
} from "../../lib/map/graph";
import { follow, spannedBy, splitLike } from "../../lib/map/reach";
import { withRelations } from "../../lib/map/relations";
import { OVERDUE_PATH } from "../../lib/overdue";
import { urls } from "../../lib/urls";
import {
  Card,
  Checkbox,
  Empty,
  LinkButton,
  Loaded,
  MissingNodes,
  Notice,
  SearchInput,
  Segmented,
  Select,
  Text,
  View,
} from "../../ui";
import { DeadLettersCard } from "../rejections/DeadLetters";
import { DEAD_LETTERS_MAX, DEAD_LETTERS_PATH } from "../rejections/redrive";
import { Chain, Diagram, layOutTeams } from "./Diagram";
import { Export } from "./Export";
import { Overdue } from "./Overdue";
import { Differences, EdgeTable, HiddenGroups } from "./Tables";
import { useMapFlows } from "./useFlows";

const DEFAULT_LAYERS = "observed,declared";
const LAYER_LABELS = { observed: "Observed", declared: "Declared", allowed: "Allowed" };
const GROUP_LINKS_MAX = 3;
const EXPORT_WIDTH = 1150;
const DIRECTIONS = [
  ["upstream", "Upstream"],
  ["both", "Both"],
  ["downstream", "Downstream"],
] as const;
const FORMS = [
  ["chain", "Chain"],
  ["diagram", "Teams"],
  ["table", "Table"],
] as const;

function Layers() {
  const [layers, setLayers] = useParam("layers", DEFAULT_LAYERS);
  const set = (changed: string, on: boolean) =>
    setLayers(LAYERS.filter((layer) => (layer === changed ? on : layers.includes(layer))).join(",") || "none");
  return (
    <div className="toolbar" role="group" aria-label="Layers">
      {LAYERS.map((layer) => (
        <Checkbox key={layer} checked={layers.includes(layer)} onChange={(on) => set(layer, on)}>
          {LAYER_LABELS[layer]}
        </Checkbox>
      ))}
    </div>
  );
}

function Filters({ graph }: { graph: Graph }) {
  const [search, setSearch] = useParam("search");
  const [team] = useParam("team");
  const teams = useMemo(
    () => [...new Set([team, ...graph.nodes.map((node) => node.team)])].filter(Boolean).sort(),
    [graph, team],
  );
  return (
    <>
      <SearchInput label="Filter by name" value={search} onChange={setSearch} />
      <Select
        label="Team"
        hideLabel
        value={team}
        onChange={(next) => setQuery({ team: next, toggled: "" })}
        options={[["", "All teams"], ...teams.map((name) => [name, name] as const)]}
      />
    </>
  );
}

function Reach() {
  const [direction, setDirection] = useParam("direction", "both");
  const wide = useLocation().query.has("wide");
  return (
    <>
      <Segmented label="Direction" value={direction} onChange={setDirection} options={DIRECTIONS} />
      <Checkbox checked={wide} onChange={(on) => setQuery({ wide: on })}>
        Include the neighbours’ neighbours
      </Checkbox>
    </>
  );
}

function FocusLinks({ node }: { node: MapNode }) {
  if (node.kind === "topic")
    return (
      <LinkButton icon="topic" to={urls.topic(node.name)}>
        Open the topic
      </LinkButton>
    );
  if (node.webhook)
    return (
      <LinkButton icon="webhook" to={urls.webhooks({ name: node.webhook })}>
        Open the webhook
      </LinkButton>
    );
  const groups = ownGroupsOf(node);
  return (
    <>
      {groups.slice(0, GROUP_LINKS_MAX).map((name) => (
        <LinkButton key={name} icon="group" to={urls.group(name)}>
          {groups.length > 1 ? <Text>{name}</Text> : "Open the group"}
        </LinkButton>
      ))}
    </>
  );
}

function Nothing({ filtered }: { filtered: boolean }) {
  return filtered ? (
    <Empty
      icon="search"
      title="Nothing on the map matches."
      action={<LinkButton to={urls.map()}>Show the whole map</LinkButton>}
    />
  ) : (
    <Empty
      icon="map"
      title="There are no topics that you may see."
      action={<LinkButton to={urls.topics()}>Go to the topics</LinkButton>}
    >
      The map draws itself from the traffic, as soon as an application writes or reads.
    </Empty>
  );
}

/** The part of the map that the URL selects: `graph` with joined services, and `split` with writers and readers. */
function useSelection(items: readonly TopicFlows[], topic?: string, focus?: string) {
  const [layers] = useParam("layers", DEFAULT_LAYERS);
  const [search] = useParam("search");
  const [team] = useParam("team");
  const [direction] = useParam("direction");
  const wide = useLocation().query.has("wide");
  const dead = useApi<DeadLettersList>(`${DEAD_LETTERS_PATH}?limit=${DEAD_LETTERS_MAX}`, { pollMs: 3 * POLL_MS }).data
    ?.items;
  const hasRelations = items.some((item) => item.needs_replies);
  const relations = useApi<OverdueList>(hasRelations ? `${OVERDUE_PATH}?limit=0` : null, { pollMs: POLL_MS }).data
    ?.relations;
  const [whole, wholeSplit] = useMemo(() => {
    const build = (joined: boolean) =>
      withRelations(withDeadLetters(buildGraph(items, topic, joined), dead ?? []), relations ?? [], joined);
    return [build(true), build(false)];
  }, [items, topic, dead, relations]);
  return useMemo(() => {
    const chosen = LAYERS.filter((layer) => layers.includes(layer));
    const [joined, split] = [withLayers(whole, chosen), withLayers(wholeSplit, chosen)];
    if (focus) {
      const isFocus = (node: MapNode) => standsFor(node, focus);
      const start = joined.nodes.filter(isFocus).map((node) => node.id);
      const chain = follow(
        joined,
        start,
        direction === "upstream" || direction === "downstream" ? [direction] : ["upstream", "downstream"],
      );
      const graph = wide ? spannedBy(joined, start, [...chain.edges, ...around(joined, isFocus, 2).edges]) : chain;
      return { whole, graph, split: splitLike(split, graph), focused: whole.nodes.find(isFocus) };
    }
    const text = search.trim().toLowerCase();
    if (!team && !text) return { whole, graph: joined, split };
    const matches = (node: MapNode) =>
      (!team || node.team === team) &&
      [node, ...(node.parts?.values() ?? [])].some(({ name }) => name.toLowerCase().includes(text));
    return { whole, graph: around(joined, matches, 1), split: around(split, matches, 1) };
  }, [whole, wholeSplit, layers, focus, wide, direction, search, team]);
}

function Flows() {
  const { query } = useLocation();
  const [search] = useParam("search");
  const [team] = useParam("team");
  const topic = query.get("topic") || undefined;
  const focus = topic ? nodeId("topic", "topic", topic) : (query.get("node") ?? undefined);
  const { flows, items } = useMapFlows(topic);
  const { whole, graph, split, focused } = useSelection(items, topic, focus);
  const group = focused ? ownGroupsOf(focused) : [];
  const shown = new Set(graph.nodes.map((node) => node.id));
  const wanted = query.get("as") ?? (focus || graph.nodes.length <= NODES_UNFOLDED ? "chain" : "diagram");
  const fits = graph.nodes.length <= CHAIN_NODES_MAX;
  const form = wanted === "chain" && !fits ? "diagram" : wanted;
  const draw = () =>
    fits && form !== "diagram"
      ? layOutChain(graph, focused?.id)
      : layOutTeams(split, query.get("toggled") ?? "", EXPORT_WIDTH, focus);

  return (
    <View
      title={topic ?? focused?.name ?? "Map"}
      subtitle={
        focus
          ? "What leads to it, and what follows from it."
          : "Who writes and reads each topic, from observed traffic."
      }
      parent={focus ? { label: "Map", to: urls.map() } : undefined}
      command={["flows", topic, "--services", ...(team ? ["--team", team] : [])]}
      actions={
        <>
          {focused && <FocusLinks node={focused} />}
          <Export graph={graph} draw={draw} />
        </>
      }
    >
      <MissingNodes nodes={flows.data?.missing} />
      <HiddenGroups topics={items} />
      {flows.data?.next && (
        <Notice>
          These are the first {count(flows.data.items.length)} topics.{" "}
          {flows.partial ? "The others are loading." : "To see another, open it from the list of topics."}
        </Notice>
      )}
      {form !== wanted && (
        <Notice>A chain has at most {count(CHAIN_NODES_MAX)} boxes, so this view is folded by team.</Notice>
      )}
      {focused?.inferred && (
        <Notice>
          This service is inferred from a shared {focused.inferred}. To declare it, list its <code>groups</code> in a
          Producer document.
        </Notice>
      )}
      <Card flush>
        <div className="toolbar">
          {focus ? <Reach /> : <Filters graph={whole} />}
          <span className="grow" />
          <Layers />
          <Segmented label="Show as" value={form} onChange={(as) => setQuery({ as })} options={FORMS} />
        </div>
        <Loaded resource={flows} what="the flows">
          {() =>
            !graph.nodes.length ? (
              <Nothing filtered={Boolean(focus || team || search)} />
            ) : form === "table" ? (
              <EdgeTable graph={graph} />
            ) : form === "chain" ? (
              <Chain graph={graph} focus={focused?.id} />
            ) : (
              <Diagram graph={split} focus={focus} />
            )
          }
        </Loaded>
      </Card>
      {(!focus || topic || group.length > 0) && <DeadLettersCard query={{ topic, team, group }} />}
      <Differences topics={items.filter((item) => shown.has(nodeId("topic", "topic", item.topic)))} />
    </View>
  );
}

export function FlowMap() {
  return useLocation().path[1] === "overdue" ? <Overdue /> : <Flows />;
}
