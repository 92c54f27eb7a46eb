// Who writes and reads which topic.
import { useMemo } from "react";
import { setQuery, useLocation, useParam } from "../../app/router";
import { count } from "../../lib/format";
import { around, buildGraph, LAYERS, nodeId, withLayers, type Graph, type MapNode } from "../../lib/map/graph";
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
  View,
} from "../../ui";
import { Diagram } from "./Diagram";
import { Differences, EdgeTable } from "./Tables";
import { useAllFlows, useTopicFlows } from "./useFlows";

const DEFAULT_LAYERS = "observed,declared";
const LAYER_LABELS = { observed: "Observed", declared: "Declared", allowed: "Allowed" };
const FORMS = [
  ["diagram", "Diagram"],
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

function FocusLink({ node }: { node?: MapNode }) {
  if (node?.kind === "topic")
    return (
      <LinkButton icon="topic" to={urls.topic(node.name)}>
        Open the topic
      </LinkButton>
    );
  if (node?.kind === "group")
    return (
      <LinkButton icon="group" to={urls.group(node.name)}>
        Open the group
      </LinkButton>
    );
  return null;
}

export function FlowMap() {
  const { query } = useLocation();
  const [form, setForm] = useParam("as", "diagram");
  const [layers] = useParam("layers", DEFAULT_LAYERS);
  const [search] = useParam("search");
  const [team] = useParam("team");
  const topic = query.get("topic") || null;
  const focus = topic ? nodeId("topic", "topic", topic) : (query.get("node") ?? undefined);
  const wide = query.has("wide");

  const narrow = Boolean(topic) && !wide;
  const own = useTopicFlows(narrow ? topic : null);
  const all = useAllFlows(!narrow);
  const flows = narrow ? own : all;
  const items = flows.data?.items;
  const whole = useMemo(() => buildGraph(items ?? [], topic ?? undefined), [items, topic]);
  const graph = useMemo(() => {
    const layered = withLayers(
      whole,
      LAYERS.filter((layer) => layers.includes(layer)),
    );
    if (focus) return around(layered, (node) => node.id === focus, wide ? 2 : 1);
    const text = search.trim().toLowerCase();
    if (!team && !text) return layered;
    return around(layered, (node) => (!team || node.team === team) && node.name.toLowerCase().includes(text), 1);
  }, [whole, layers, focus, wide, search, team]);
  const shown = new Set(graph.nodes.map((node) => node.id));
  const focused = whole.nodes.find((node) => node.id === focus);

  const empty =
    focus || team || search ? (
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
  return (
    <View
      title={topic ?? focused?.name ?? "Map"}
      subtitle={
        focus
          ? "Its place on the map. Select a neighbour to move there."
          : "Who writes and reads each topic, from observed traffic."
      }
      parent={focus ? { label: "Map", to: urls.map() } : undefined}
      command={["flows", topic, ...(team ? ["--team", team] : [])]}
      actions={<FocusLink node={focused} />}
    >
      <MissingNodes nodes={flows.data?.missing} />
      {!narrow && flows.data?.next && (
        <Notice>
          These are the first {count(items?.length)} topics.{" "}
          {all.partial ? "The others are loading." : "To see another, open it from the list of topics."}
        </Notice>
      )}
      <Card flush>
        <div className="toolbar">
          {focus ? (
            <Checkbox checked={wide} onChange={(on) => setQuery({ wide: on })}>
              Include the neighbours’ neighbours
            </Checkbox>
          ) : (
            <Filters graph={whole} />
          )}
          <span className="grow" />
          <Layers />
          <Segmented label="Show as" value={form} onChange={setForm} options={FORMS} />
        </div>
        <Loaded resource={flows} what="the flows">
          {() =>
            !graph.nodes.length ? (
              empty
            ) : form === "table" ? (
              <EdgeTable graph={graph} />
            ) : (
              <Diagram graph={graph} focus={focus} />
            )
          }
        </Loaded>
      </Card>
      <Differences topics={items?.filter((item) => shown.has(nodeId("topic", "topic", item.topic))) ?? []} />
    </View>
  );
}
