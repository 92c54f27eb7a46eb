// The map as a picture. The nodes are links and buttons above an SVG with the edges.
import { useLayoutEffect, useMemo, useRef, useState, type ReactNode } from "react";
import { setQuery, useLocation } from "../../app/router";
import { rate, short } from "../../lib/format";
import { styleOf } from "../../lib/map/captions";
import { layOutChain } from "../../lib/map/chain";
import { TEAM_COLOURS } from "../../lib/map/export";
import { foldGraph } from "../../lib/map/fold";
import type { Graph, MapEdge } from "../../lib/map/graph";
import {
  arrowPath,
  edgePath,
  edgesToLabel,
  LABELS_MAX,
  layOut,
  placeLabels,
  teamsOf,
  type Box,
  type Drawing,
  type Layout,
  type PlacedEdge,
  type Point,
} from "../../lib/map/layout";
import { reduceCrossings } from "../../lib/map/order";
import { Icon, Text } from "../../ui";
import "./map.css";
import { NodeBox } from "./NodeBox";
import { OverdueLink } from "./OverdueLink";

const WIDTH_MIN = 620;
const NARROW = 900;
/** A wider chain is scrolled. */
const ZOOM_MIN = 0.7;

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
    <g
      className={`map-edge ${colour} ${styleOf(placed.edge)}${placed.edge.reply ? " reply" : ""}${dimmed ? " map-dimmed" : ""}`}
    >
      {placed.edge.reply && <path className="map-reply" d={edgePath(placed)} />}
      <path d={edgePath(placed)} strokeWidth={1.4 + 2.6 * Math.sqrt(placed.edge.rate / highest)} />
      <path className="map-arrow" d={arrowPath(placed)} />
    </g>
  );
}

function Label({ edge, colour, x, y }: { edge: MapEdge; colour: string } & Point) {
  const rates = (
    <>
      {rate(edge.rate)}
      {edge.rejectedRate > 0 && (
        <span className="toned bad">
          <Icon name="rejection" size={10} />
          {short(edge.rejectedRate)}
        </span>
      )}
    </>
  );
  if (!edge.relations)
    return (
      <span className={`map-label ${colour}`} style={{ left: x, top: y }} aria-hidden="true">
        {rates}
      </span>
    );
  return (
    <span className="map-label map-count" style={{ left: x, top: y }}>
      <OverdueLink relations={edge.relations} />
      {edge.rate > 0 && <span aria-hidden="true">{rates}</span>}
    </span>
  );
}

function Legend({ graph, children }: { graph: Graph; children?: ReactNode }) {
  const entries = {
    observed: "Traffic, in its source’s colour",
    idle: "Idle now",
    undeclared: "Writer in no document",
    declared: "Declared",
    allowed: "Allowed",
  };
  return (
    <div className="map-legend muted">
      {children}
      {Object.entries(entries).map(([style, label]) => (
        <span key={style}>
          <svg className={`map-edge ${style}`} width={26} height={8} aria-hidden="true">
            <path d="M1 4h24" strokeWidth={2} />
          </svg>
          {label}
        </span>
      ))}
      {graph.edges.some((edge) => edge.reply) && (
        <span>
          <svg className="map-edge reply" width={26} height={12} aria-hidden="true">
            <path className="map-reply" d="M0 6h26" />
            <path d="M0 6h26" strokeWidth={2} />
          </svg>
          Request and reply
        </span>
      )}
      <span>
        <span className="toned bad">
          <Icon name="rejection" size={12} />
        </span>
        Rejected per second
      </span>
    </div>
  );
}

/** What both pictures share: the edges, the colours, and the highlight around the node under the pointer. */
function usePicture(drawing: Drawing, focus?: string) {
  const [pointedId, onPoint] = useState<string>();
  const touching = drawing.edges.filter(({ edge }) => edge.from === pointedId || edge.to === pointedId);
  const lit = new Set(touching.length ? touching : drawing.edges);
  const near = new Set(touching.flatMap(({ edge }) => [edge.from, edge.to]));
  const isActive = (placed: PlacedEdge) => lit.has(placed) && (placed.edge.rate > 0 || placed.edge.rejectedRate > 0);
  const highest = drawing.edges.reduce((most, { edge }) => Math.max(most, edge.rate), Number.MIN_VALUE);
  const teams = teamsOf(drawing);
  const colourOf = (team: string) => (team ? `team-${teams.indexOf(team) % TEAM_COLOURS.length}` : "");
  const propsOf = (box: Box) => ({
    box,
    colour: colourOf(box.node.team),
    focused: box.node.id === focus,
    dimmed: near.size > 0 && !near.has(box.node.id),
    onPoint,
  });
  const edges = (
    <>
      <svg width={drawing.width} height={drawing.height} aria-hidden="true">
        {drawing.edges.map((placed, i) => (
          <Edge key={i} placed={placed} colour={colourOf(placed.team)} highest={highest} dimmed={!lit.has(placed)} />
        ))}
      </svg>
      {placeLabels(edgesToLabel(drawing.edges, isActive)).map(({ placed: { edge, team }, x, y }) => (
        <Label key={`${edge.from.length} ${edge.from}${edge.to}`} edge={edge} colour={colourOf(team)} x={x} y={y} />
      ))}
    </>
  );
  return { edges, teams, colourOf, propsOf, dense: lit.size > LABELS_MAX };
}

/** From left to right, in the direction of the records. */
export function Chain({ graph, focus }: { graph: Graph; focus?: string }) {
  const { ref, width } = useWidth();
  const drawing = useMemo(() => layOutChain(graph, focus), [graph, focus]);
  const { edges, teams, colourOf, propsOf } = usePicture(drawing, focus);
  const zoom = Math.max(ZOOM_MIN, Math.min(1, (width - 1) / drawing.width));
  useLayoutEffect(() => {
    ref.current?.querySelector(".map-focused")?.scrollIntoView({ block: "nearest", inline: "center" });
  }, [ref, focus]);
  return (
    <div className="map map-chain" ref={ref}>
      <div className="map-canvas" style={{ width: drawing.width, height: drawing.height, zoom }}>
        {edges}
        {drawing.boxes.map((box) => (
          <NodeBox key={box.node.id} {...propsOf(box)} />
        ))}
      </div>
      <Legend graph={graph}>
        {teams.map((team) => (
          <span key={team}>
            <span className={`map-swatch ${colourOf(team)}`} />
            <Text>{team}</Text>
          </span>
        ))}
      </Legend>
    </div>
  );
}

/** `toggled` is the URL's list of switched bands and folds. */
export function layOutTeams(graph: Graph, toggled: string, width: number, focus?: string): Layout {
  return layOut(reduceCrossings(foldGraph(graph, new Set(toggled.split(".")), focus)), width);
}

/** A band for each team, with writers, topics and readers. */
export function Diagram({ graph, focus }: { graph: Graph; focus?: string }) {
  const { ref, width } = useWidth();
  const toggled = useLocation().query.get("toggled") ?? "";
  const layout = useMemo(() => layOutTeams(graph, toggled, width, focus), [graph, toggled, width, focus]);
  const { edges, colourOf, propsOf, dense } = usePicture(layout, focus);

  const toggle = (id: string) => {
    const ids = new Set(toggled.split(".").filter(Boolean));
    if (!ids.delete(id)) ids.add(id);
    setQuery({ toggled: [...ids].join(".") }, false);
  };
  const classes = ["map", dense && "map-dense", width < NARROW && "map-narrow"];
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
        {edges}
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
            {nodes.map((box) => (
              <NodeBox
                key={box.node.id}
                {...propsOf(box)}
                onUnfold={() => toggle(band.folded ? band.id : box.node.id)}
              />
            ))}
          </div>
        ))}
      </div>
      <Legend graph={graph} />
    </div>
  );
}
