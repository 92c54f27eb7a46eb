// The map as a file. Clients choose many of the names, so every text is escaped.
import { rate } from "../format";
import { overdueCount } from "../overdue";
import { shorten, visible } from "../text";
import { linesOf, styleOf, titleOf } from "./captions";
import type { Graph, MapEdge } from "./graph";
import { arrowPath, edgePath, edgesToLabel, NODE_HEIGHT, placeLabels, teamsOf, type Box, type Drawing } from "./layout";
import { orderNodes } from "./ranks";

/** The same as in map.css. */
export const TEAM_COLOURS = ["#6366f1", "#0d9f94", "#d650a5", "#1e93dc", "#9d5cf0", "#63a123"];
const GREY = "#5b6478";
const AMBER = "#d97706";
const BAND = 'fill="none" stroke="#6366f1" stroke-opacity="0.45" stroke-width="14"';
const DASHES: Record<string, string> = { declared: "6 4", allowed: "2 4" };
const LINE_HEIGHT = 16;
const LABEL_LINE_HEIGHT = 14;
const MARGIN = 12;

function xmlText(text: string): string {
  return visible(text)
    .replace(/[\ufffe\uffff]/g, "\ufffd")
    .replace(/[<>&]/g, (character) => `&#${character.charCodeAt(0)};`);
}

function svgBox({ node, x, y, width, height }: Box, colour: string): string {
  const { names, notes } = linesOf(node, height > NODE_HEIGHT);
  const top = y + (height - (names.length + notes.length) * LINE_HEIGHT) / 2 + 12;
  const lines = [...names, ...notes].map((line, i) => {
    const [style, characterWidth] = i < names.length ? ['font-size="13" fill="#111827"', 7.5] : [`fill="${GREY}"`, 5.6];
    const text = xmlText(shorten(visible(line), Math.floor(width / characterWidth)));
    return `<text x="${x + width / 2}" y="${top + i * LINE_HEIGHT}" ${style}>${text}</text>`;
  });
  const shape = node.column === "topic" ? 'rx="4" fill="#fff"' : `rx="16" fill="${colour}" fill-opacity="0.1"`;
  const border = `stroke="${colour}" stroke-dasharray="${node.inferred ? "5 3" : "none"}"`;
  const box = `<rect x="${x}" y="${y}" width="${width}" height="${height}" ${shape} ${border}/>`;
  return `<g><title>${xmlText(titleOf(node))}</title>${box}${lines.join("")}</g>`;
}

function svgLabel(edge: MapEdge, x: number, y: number): string[] {
  const lines = edge.relations ? [overdueCount(edge.relations).text, "overdue"] : [rate(edge.rate)];
  const top = y - (lines.length * LABEL_LINE_HEIGHT) / 2;
  return [
    `<rect x="${x - 18}" y="${top}" width="36" height="${lines.length * LABEL_LINE_HEIGHT}" fill="#fff"/>`,
    ...lines.map((line, i) => `<text x="${x}" y="${top + i * LABEL_LINE_HEIGHT + 11}">${xmlText(line)}</text>`),
  ];
}

/** A picture that needs no style sheet, with the teams listed below it. */
export function toSvg(drawing: Drawing): string {
  const teams = teamsOf(drawing);
  const colourOf = (team: string) => TEAM_COLOURS[teams.indexOf(team) % TEAM_COLOURS.length] ?? GREY;
  const [width, height] = [drawing.width + 2 * MARGIN, drawing.height + teams.length * LINE_HEIGHT + 2 * MARGIN];
  const labelled = edgesToLabel(drawing.edges, ({ edge }) => edge.rate > 0);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}">`,
    '<rect width="100%" height="100%" fill="#fff"/>',
    `<g transform="translate(${MARGIN} ${MARGIN})" font-family="Helvetica, Arial, sans-serif" font-size="11" text-anchor="middle">`,
    ...drawing.edges.flatMap((placed) => {
      const style = styleOf(placed.edge);
      const colour = style === "observed" ? colourOf(placed.team) : style === "undeclared" ? AMBER : GREY;
      return [
        ...(placed.edge.reply ? [`<path d="${edgePath(placed)}" ${BAND}/>`] : []),
        `<path d="${edgePath(placed)}" fill="none" stroke="${colour}" stroke-width="1.6" stroke-dasharray="${DASHES[style] ?? "none"}"/>`,
        `<path d="${arrowPath(placed)}" fill="${colour}"/>`,
      ];
    }),
    ...placeLabels(labelled).flatMap(({ placed: { edge }, x, y }) => svgLabel(edge, x, y)),
    ...drawing.boxes.map((box) => svgBox(box, colourOf(box.node.team))),
    ...teams.map(
      (team, i) =>
        `<text y="${drawing.height + (i + 1) * LINE_HEIGHT}" text-anchor="start" fill="${colourOf(team)}">Team ${xmlText(team)}</text>`,
    ),
    "</g></svg>\n",
  ].join("\n");
}

/** Mermaid reads HTML, Markdown and directives even between quotes, but not in its entity codes. */
function mermaidText(text: string): string {
  const special = /[^\p{L}\p{N} ._()-]|(?<![\p{L}\p{N}])[_-]|\.(?= )|(?<=\d)\)|(?<=direction) /gu;
  return `"${visible(text).replace(special, (character) => `#${character.codePointAt(0)};`)}"`;
}

function mermaidArrow(edge: MapEdge): string {
  if (edge.reply) return edge.relations ? "==>|needs a reply|" : "==>|reply|";
  if (!edge.observed) return `-.->|${styleOf(edge)}|`;
  return edge.inferred ? "-->|inferred|" : "-->";
}

/** It has no rates, so that the file changes only when the connections do. */
export function toMermaid({ nodes, edges }: Graph): string {
  // Mermaid breaks cycles by the order of the nodes.
  const places = new Map(orderNodes({ nodes, edges }).map((id, i) => [id, i]));
  const placeOf = (id: string) => places.get(id) ?? 0;
  const sorted = [...nodes].sort((a, b) => placeOf(a.id) - placeOf(b.id));
  const lines = [
    ...sorted.map((node) => {
      const text = mermaidText(
        node.name + (node.inferred ? " (inferred)" : node.kind === "client" ? " (unverified)" : ""),
      );
      return `n${placeOf(node.id)}${node.kind === "topic" ? `[${text}]` : `([${text}])`}`;
    }),
    ...edges.map((edge) => `n${placeOf(edge.from)} ${mermaidArrow(edge)} n${placeOf(edge.to)}`),
  ];
  return `flowchart LR\n${lines.map((line) => `  ${line}\n`).join("")}`;
}
