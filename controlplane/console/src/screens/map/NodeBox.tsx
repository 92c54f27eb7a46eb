import { Link } from "../../app/router";
import { linesOf, titleOf } from "../../lib/map/captions";
import type { MapNode } from "../../lib/map/graph";
import { NODE_HEIGHT, type Box } from "../../lib/map/layout";
import { visible } from "../../lib/text";
import { urls } from "../../lib/urls";
import { Icon, Text, type IconName } from "../../ui";

const ICONS: Record<MapNode["kind"], IconName> = {
  producer: "producer",
  principal: "user",
  client: "user",
  topic: "topic",
  group: "group",
  fold: "plus",
};

/** Longer names get a smaller font, the space of the icon and, in a flat box, a second line. */
const LINE_MAX = 19;
const TALL_LINE_MAX = 27;

export function focusUrl(node: MapNode): string {
  return urls.map(node.kind === "topic" ? { topic: node.name } : { node: node.id });
}

interface NodeBoxProps {
  box: Box;
  colour: string;
  focused: boolean;
  dimmed: boolean;
  onPoint: (id?: string) => void;
  onUnfold?: () => void;
}

export function NodeBox({ box, colour, focused, dimmed, onPoint, onUnfold }: NodeBoxProps) {
  const { node, x, y, width, height } = box;
  const tall = height > NODE_HEIGHT;
  const { names, notes } = linesOf(node, tall);
  const isLong = names.some((line) => line.length > (tall ? TALL_LINE_MAX : LINE_MAX));
  const point = () => onPoint(node.id);
  const leave = () => onPoint(undefined);
  const classes = [
    "map-node",
    colour,
    node.column !== "topic" && "map-application",
    node.inferred && "map-inferred",
    node.members && "map-fold",
    isLong && "map-long",
    focused && "map-focused",
    dimmed && "map-dimmed",
  ];
  const shared = {
    className: classes.filter(Boolean).join(" "),
    style: { left: x, top: y, width, height },
    title: visible(titleOf(node)),
    onMouseEnter: point,
    onMouseLeave: leave,
    onFocus: point,
    onBlur: leave,
  };
  const content = (
    <>
      {!tall && !isLong && (
        <span className="map-icon">
          <Icon name={node.signed ? "signed" : node.webhook ? "webhook" : ICONS[node.kind]} />
        </span>
      )}
      <span className="grow">
        {names.map((line, i) => (
          <Text key={i} clip={!isLong}>
            {line}
          </Text>
        ))}
        {notes.map((note, i) => (
          <small key={i} className={node.unread || node.lagSeconds || node.deadLetters ? "toned warning" : "muted"}>
            {visible(note) || "Select to unfold"}
          </small>
        ))}
      </span>
    </>
  );
  if (node.members)
    return (
      <button type="button" aria-expanded={false} onClick={onUnfold} {...shared}>
        {content}
      </button>
    );
  return (
    <Link to={focused && node.kind === "topic" ? urls.topic(node.name) : focusUrl(node)} {...shared}>
      {content}
    </Link>
  );
}
