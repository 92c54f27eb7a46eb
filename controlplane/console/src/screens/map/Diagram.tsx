// The map as a picture. The nodes are links and buttons above an SVG with the edges.
import { useLayoutEffect, useMemo, useRef, useState } from "react";
import { setQuery, useLocation } from "../../app/router";
import { rate, short } from "../../lib/format";
import { foldGraph } from "../../lib/map/fold";
import type { Graph, MapEdge } from "../../lib/map/graph";
import { edgePath, layOut, NODE_HEIGHT, placeLabels, type PlacedEdge } from "../../lib/map/layout";
import { reduceCrossings } from "../../lib/map/order";
import { Icon, Text } from "../../ui";
import "./map.css";
import { NodeBox } from "./NodeBox";

/** With more edges, only those of the node under the pointer have labels. */
const LABELS_MAX = 80;
const WIDTH_MIN = 620;
const NARROW = 900;
const TEAM_COLOURS = 6;

function useWidth() {
  const ref = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(WIDTH_MIN);
  useLayoutEffect(() => {
    const measure = () => setWidth(Math.max(ref.current?.clientWidth ?? 0, WIDTH_MIN));
    const observer = new ResizeObserver(measure);
    if (ref.current) observer.observe(ref.current);
    measure();
    return () => observer.disconnect();
  }, []);
  return { ref, width };
}

function styleOf(edge: MapEdge): string {
  if (!edge.observed) return edge.declared ? "declared" : "allowed";
  if (edge.undeclared) return "undeclared";
  return edge.rate > 0 || edge.rejectedRate > 0 ? "observed" : "idle";
}

function Edge({
  placed,
  colour,
  highest,
  dimmed,
}: {
  placed: PlacedEdge;
  colour: string;
  highest: number;
  dimmed: boolean;
}) {
  return (
    <g className={`map-edge ${colour} ${styleOf(placed.edge)}${dimmed ? " map-dimmed" : ""}`}>
      <path d={edgePath(placed)} strokeWidth={1.4 + 2.6 * Math.sqrt(placed.edge.rate / highest)} />
      <path className="map-arrow" d={`M${placed.end.x} ${placed.end.y}l-8 -4.5v9z`} />
    </g>
  );
}

function Legend() {
  const entries = {
    observed: "Traffic, in its source’s colour",
    idle: "Idle now",
    undeclared: "Writer in no document",
    declared: "Declared",
    allowed: "Allowed",
  };
  return (
    <div className="map-legend muted">
      {Object.entries(entries).map(([style, label]) => (
        <span key={style}>
          <svg className={`map-edge ${style}`} width={26} height={8} aria-hidden="true">
            <path d="M1 4h24" strokeWidth={2} />
          </svg>
          {label}
        </span>
      ))}
      <span>
        <span className="toned bad">
          <Icon name="rejection" size={12} />
        </span>
        Rejected per second
      </span>
    </div>
  );
}

export function Diagram({ graph, focus }: { graph: Graph; focus?: string }) {
  const { ref, width } = useWidth();
  const toggled = useLocation().query.get("toggled") ?? "";
  const [pointedId, setPointed] = useState<string>();
  const folded = useMemo(
    () => reduceCrossings(foldGraph(graph, new Set(toggled.split(".")), focus)),
    [graph, toggled, focus],
  );
  const layout = useMemo(() => layOut(folded, width), [folded, width]);

  const toggle = (id: string) => {
    const ids = new Set(toggled.split(".").filter(Boolean));
    if (!ids.delete(id)) ids.add(id);
    setQuery({ toggled: [...ids].join(".") }, false);
  };
  const touching = layout.edges.filter(({ edge }) => edge.from === pointedId || edge.to === pointedId);
  const lit = new Set(touching.length ? touching : layout.edges);
  const near = new Set(touching.flatMap(({ edge }) => [edge.from, edge.to]));
  const active = [...lit].filter(({ edge }) => edge.rate > 0 || edge.rejectedRate > 0);
  const highest = layout.edges.reduce((most, { edge }) => Math.max(most, edge.rate), Number.MIN_VALUE);
  const colourOf = (team: string) =>
    team ? `team-${layout.bands.findIndex(({ band }) => band.team === team) % TEAM_COLOURS}` : "";
  const classes = ["map", lit.size > LABELS_MAX && "map-dense", width < NARROW && "map-narrow"];
  return (
    <div className={classes.filter(Boolean).join(" ")} ref={ref}>
      <div className="map-columns" style={{ width }}>
        {["Writers", "Topics", "Readers"].map((label, i) => (
          <span key={label} style={{ left: layout.columnX[i], width: layout.nodeWidth }}>
            {label}
          </span>
        ))}
      </div>
      <div className="map-canvas" style={{ width, height: layout.height }}>
        {layout.bands.map(({ band, y, height }) => (
          <div key={band.id} className={`map-band ${colourOf(band.team)}`} style={{ top: y, height }} />
        ))}
        <svg width={width} height={layout.height} aria-hidden="true">
          {layout.edges.map((placed, i) => (
            <Edge key={i} placed={placed} colour={colourOf(placed.team)} highest={highest} dimmed={!lit.has(placed)} />
          ))}
        </svg>
        {placeLabels(active.length > LABELS_MAX ? [] : active).map(({ placed: { edge, team }, x, y }, i) => (
          <span key={i} className={`map-label ${colourOf(team)}`} style={{ left: x, top: y }} aria-hidden="true">
            {rate(edge.rate)}
            {edge.rejectedRate > 0 && (
              <span className="toned bad">
                <Icon name="rejection" size={10} />
                {short(edge.rejectedRate)}
              </span>
            )}
          </span>
        ))}
        {layout.bands.map(({ band, y, nodes }) => (
          <div key={band.id} className={colourOf(band.team)}>
            <button
              type="button"
              className="map-team"
              style={{ top: y + 3, maxWidth: layout.nodeWidth }}
              aria-expanded={!band.folded}
              onClick={() => toggle(band.id)}
            >
              <Icon name={band.folded ? "right" : "down"} size={14} />
              <Text clip>{band.team || "No team"}</Text>
            </button>
            {nodes.map(({ node, x, y: top }) => (
              <NodeBox
                key={node.id}
                node={node}
                style={{ left: x, top, width: layout.nodeWidth, height: NODE_HEIGHT }}
                focused={node.id === focus}
                dimmed={near.size > 0 && !near.has(node.id)}
                onPoint={setPointed}
                onUnfold={() => toggle(band.folded ? band.id : node.id)}
              />
            ))}
          </div>
        ))}
      </div>
      <Legend />
    </div>
  );
}
