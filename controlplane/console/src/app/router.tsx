// Navigation without loading the page again.
import { useMemo, useSyncExternalStore, type AnchorHTMLAttributes, type MouseEvent } from "react";
import { ROOT, withQuery, type Query } from "../lib/urls";

export interface Location {
  /** The decoded segments after /console. */
  path: string[];
  query: URLSearchParams;
}

const SIGN_OUT_KEY = "writ-signed-out";

/** The state of an entry of the history. Its query may hold personal data that only its viewer may see. */
interface Entry {
  signOut: string;
  viewer: string | null;
}

/** The principal that is signed in, if that is known. */
let viewer: string | null = null;

/** Identifies the latest sign-out in this browser. */
function lastSignOut(): string {
  try {
    return localStorage.getItem(SIGN_OUT_KEY) ?? "";
  } catch {
    return "";
  }
}

/** Outdates the queries in the history of all tabs. */
export function noteSignOut(): void {
  try {
    localStorage.setItem(SIGN_OUT_KEY, String(Date.now()));
  } catch {
    // The browser blocks storage, so earlier entries keep their queries.
  }
}

/** A page cannot delete entries of the history, so an outdated query is removed on returning to it. */
function enterHistoryEntry(): void {
  const entry = history.state as Entry | null;
  const current: Entry = { signOut: lastSignOut(), viewer: viewer ?? entryViewer() };
  const outdated = entry && (entry.signOut !== current.signOut || (entry.viewer && entry.viewer !== current.viewer));
  history.replaceState(current, "", outdated ? location.pathname + location.hash : null);
}

/** The principal that has last seen the current entry of the history. */
export function entryViewer(): string | null {
  return (history.state as Entry | null)?.viewer ?? null;
}

/** Outdates the queries that other principals have seen. */
export function noteViewer(principal: string | null): void {
  if (principal === viewer) return;
  viewer = principal;
  dispatchEvent(new PopStateEvent("popstate"));
}

enterHistoryEntry();
addEventListener("popstate", enterHistoryEntry);

export function navigate(url: string, replace = false, seenBy = viewer): void {
  const before = location.pathname;
  const entry: Entry = { signOut: lastSignOut(), viewer: seenBy };
  if (replace) history.replaceState(entry, "", url);
  else history.pushState(entry, "", url);
  if (location.pathname !== before) scrollTo(0, 0);
  dispatchEvent(new PopStateEvent("popstate"));
}

/** Changes some parameters of the current URL. An empty value removes its parameter. */
export function setQuery(changes: Query, replace = true): void {
  const current = Object.fromEntries(new URLSearchParams(location.search));
  navigate(withQuery(location.pathname, { ...current, ...changes }), replace);
}

function subscribe(changed: () => void): () => void {
  addEventListener("popstate", changed);
  return () => removeEventListener("popstate", changed);
}

function decode(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}

export function useLocation(): Location {
  const href = useSyncExternalStore(subscribe, () => location.href);
  return useMemo(() => {
    const url = new URL(href);
    return { path: url.pathname.slice(ROOT.length).split("/").filter(Boolean).map(decode), query: url.searchParams };
  }, [href]);
}

/** State that is kept in a parameter of the URL. */
export function useParam(name: string, otherwise = ""): [string, (value: string) => void] {
  const value = useLocation().query.get(name) ?? otherwise;
  return [value, (next) => setQuery({ [name]: next === otherwise ? "" : next })];
}

/** A link to a view of the console. It also works inside SVG. */
export function Link({ to, onClick, children, ...rest }: { to: string } & AnchorHTMLAttributes<HTMLAnchorElement>) {
  const follow = (event: MouseEvent<HTMLAnchorElement>) => {
    onClick?.(event);
    if (event.defaultPrevented || event.button || event.metaKey || event.ctrlKey || event.shiftKey || event.altKey)
      return;
    event.preventDefault();
    navigate(to);
  };
  return (
    <a href={to} onClick={follow} {...rest}>
      {children}
    </a>
  );
}
