// Line icons on a grid of 24 by 24.
const CIRCLE = "M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0z";

const PATHS = {
  overview: "M3 13h4l3-8 4 14 3-6h4",
  map: "M3 4h5v5H3zM3 15h5v5H3zM16 9.5h5v5h-5zM8 6.5c5 0 3 5.5 8 5.5M8 17.5c5 0 3-5.5 8-5.5",
  topic: "M12 3l9 4.5-9 4.5-9-4.5zM3 12l9 4.5 9-4.5M3 16.5l9 4.5 9-4.5",
  records: "M4 6h.01M4 12h.01M4 18h.01M9 6h11M9 12h11M9 18h7",
  rejection: `${CIRCLE}M5.7 5.7l12.6 12.6`,
  trace: "M4 5h8M8 10h9M11 15h9M15 20h5",
  group: "M12 8a3 3 0 1 1-6 0 3 3 0 0 1 6 0zM3 20c0-7 12-7 12 0M16 5.2a3 3 0 0 1 0 5.6M18 15c2 .8 3 2.5 3 5",
  webhook: "M10 5H5v14h14v-5M14 4h6v6M20 4l-9 9",
  inbound: "M14 4h6v16h-6M3 12h12M11 8l4 4-4 4",
  changes: "M6 3h8l5 5v13H6zM12.5 9v5M10 11.5h5M10 17.5h5",
  cluster: "M4 4h16v6.5H4zM4 13.5h16V20H4zM7.5 7.3h.01M7.5 16.8h.01",
  producer: "M21 3L3 10.5l7.5 3 3 7.5zM21 3L10.5 13.5",
  team: "M5 21V4h10v17M15 10h4v11M3 21h18M9 8h2M9 12h2M9 16h2",
  user: "M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM4.5 21c0-8 15-8 15 0",
  key: "M12 15.5a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM11 12.5L20 4M16.5 7.5l3 3",
  lock: "M5 11h14v10H5zM8 11V7.5a4 4 0 0 1 8 0V11",
  signed: "M12 3l8 3v6c0 4.5-3.5 7.5-8 9-4.5-1.5-8-4.5-8-9V6zM8.5 12l2.5 2.5 4.5-5",
  search: "M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0zM15.5 15.5L21 21",
  check: "M5 12.5l4.5 4.5L19 7",
  ok: `${CIRCLE}M8 12.3l2.8 2.8L16 9.5`,
  info: `${CIRCLE}M12 11v5.5M12 7.7h.01`,
  warning: "M12 3.5L2.5 20h19zM12 10v4.5M12 17.2h.01",
  clock: `${CIRCLE}M12 7v5l3.5 2`,
  close: "M6 6l12 12M18 6L6 18",
  plus: "M12 5v14M5 12h14",
  minus: "M5 12h14",
  copy: "M9 9h11v11H9zM15 5V4H4v11h1",
  terminal: "M4 7l5 5-5 5M12 18h8",
  left: "M14.5 6l-6 6 6 6",
  right: "M9.5 6l6 6-6 6",
  up: "M6 14.5l6-6 6 6",
  down: "M6 9.5l6 6 6-6",
  arrow: "M4 12h16M14 6l6 6-6 6",
  refresh: "M20 12a8 8 0 1 1-2.5-5.8L20 8.5M20 3.5v5h-5",
  play: "M7 4.5v15l12-7.5z",
  pause: "M8 5v14M16 5v14",
  edit: "M4 20l1-4.5L16.5 4 20 7.5 8.5 19zM14 6.5l3.5 3.5",
  download: "M12 4v11M7 10.5l5 5 5-5M4 20h16",
  table: "M3.5 5h17v14h-17zM3.5 10h17M9.5 5v14",
  sun: "M16 12a4 4 0 1 1-8 0 4 4 0 0 1 8 0zM12 2.5v2M12 19.5v2M2.5 12h2M19.5 12h2M5.3 5.3l1.4 1.4M17.3 17.3l1.4 1.4M5.3 18.7l1.4-1.4M17.3 6.7l1.4-1.4",
  moon: "M20 14.5A8.5 8.5 0 1 1 9.5 4 7 7 0 0 0 20 14.5z",
  signOut: "M10 4H5v16h5M10 12h11M17 8l4 4-4 4",
};

export type IconName = keyof typeof PATHS;

/** Decoration: screen readers skip it. `x` and `y` place it inside another SVG element. */
export function Icon({ name, size = 16, x, y }: { name: IconName; size?: number; x?: number; y?: number }) {
  return (
    <svg className="icon" viewBox="0 0 24 24" width={size} height={size} x={x} y={y} aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
