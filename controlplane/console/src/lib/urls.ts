// The URLs of the console's views. Names that clients choose are in the query, where a browser does not normalize them.
import type { Num } from "./json";

export type Query = Record<string, string | readonly string[] | Num | boolean | null | undefined>;

/** Appends the parameters that have a value: not null, undefined, false or empty. A list repeats its name. */
export function withQuery(path: string, query: Query = {}): string {
  const encode = (text: string) => encodeURIComponent(text.replace(/\p{Cs}/gu, "\ufffd"));
  const pairs = Object.entries(query)
    .flatMap(([name, values]) => [values].flat().map((value) => [name, value] as const))
    .filter(([, value]) => value != null && value !== false && value !== "")
    .map(([name, value]) => `${encode(name)}=${encode(String(value))}`);
  return pairs.length ? `${path}${path.includes("?") ? "&" : "?"}${pairs.join("&")}` : path;
}

const script = typeof document === "undefined" ? null : (document.currentScript as HTMLScriptElement | null);

/** The path below which a proxy serves the node, such as "/writ". It is empty without one. */
export const BASE = script ? new URL("../..", script.src).pathname.slice(0, -1) : "";
export const ROOT = `${BASE}/console`;

function view(name: string) {
  return (query?: Query, tab?: string) => withQuery(`${ROOT}/${name}${tab ? `/${tab}` : ""}`, query);
}

export const urls = {
  overview: () => ROOT,
  map: view("map"),
  overdue: view("map/overdue"),
  topics: view("topics"),
  topic: (name: string, tab?: string) => view(`topics/${encodeURIComponent(name)}`)({}, tab),
  records: view("records"),
  rejections: view("rejections"),
  trace: (id?: string) => view("trace")({ id }),
  groups: view("groups"),
  group: (name: string) => view("groups")({ name }),
  webhooks: view("webhooks"),
  links: view("links"),
  personal: view("personal"),
  changes: view("changes"),
  cluster: view("cluster"),
};

/** The API's path of a topic. */
export function topicPath(name: string, rest = ""): string {
  return `/v1/topics/${encodeURIComponent(name)}${rest}`;
}
