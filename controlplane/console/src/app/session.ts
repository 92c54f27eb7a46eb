// Who is signed in. The credential itself is in a cookie that scripts cannot read.
import { createContext, useContext } from "react";
import { ROOT, withQuery } from "../lib/urls";
import { ApiError, asApiError, get, post, sessionHooks } from "./api";
import { entryViewer, navigate, noteViewer } from "./router";

export interface Session {
  signed_in: boolean;
  principal: string | null;
  via: string | null;
  role: string | null;
  administrator: boolean;
  /** No list leaves anything out for lack of a permission. */
  sees_all: boolean;
  teams?: string[];
  /** The node is that of `writ dev`. */
  development?: boolean;
  /** Whether access control is on. */
  access: boolean;
  methods: ("token" | "password" | "oidc")[];
  cluster_id: string;
  cluster_name: string | null;
  /** How long the node recognizes a record that is sent again. */
  idempotency_window_ms: number;
  /** The person's name at the issuer. */
  name?: string;
  /** Absent if the session cannot be renewed. */
  renew_in_ms?: number;
  no_permissions?: { discovers?: boolean; contact?: string; administrators?: string[] };
}

export const SessionContext = createContext<Session | undefined>(undefined);

export function useSession(): Session | undefined {
  return useContext(SessionContext);
}

const RETURN_KEY = "writ-return";
const RETURN_VIEWER_KEY = "writ-return-viewer";

export function signInWithToken(token: string): Promise<Session> {
  if (!/^[!-~]+$/.test(token.trim()))
    throw new ApiError(400, "token.malformed", "A token is one word of ASCII characters.");
  return post("/v1/session", {}, { headers: { Authorization: `Bearer ${token.trim()}` } });
}

function basicHeaders(user: string, password: string): Record<string, string> {
  return { Authorization: `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${user}:${password}`)))}` };
}

export function signInWithPassword(user: string, password: string): Promise<Session> {
  return post("/v1/session", {}, { headers: basicHeaders(user, password) });
}

/** The change ends all of the user's sessions, so this browser signs in again. */
export async function changePassword(user: string, old: string, password: string): Promise<Session> {
  await post("/v1/session/password", { old_password: old, password }, { headers: basicHeaders(user, old) });
  return signInWithPassword(user, password);
}

export async function signInAtIssuer(): Promise<void> {
  const base = ROOT.slice(0, -"/console".length);
  const { url } = await post<{ url: string }>(withQuery("/v1/session/oidc", { base }));
  sessionStorage.setItem(RETURN_KEY, location.pathname + location.search);
  sessionStorage.setItem(RETURN_VIEWER_KEY, entryViewer() ?? "");
  location.assign(url);
}

/** Redeems a one-time link or the issuer's response, after removing it from the URL and the history. */
async function redeemUrl(): Promise<void> {
  const link = new URLSearchParams(location.hash.slice(1)).get("link");
  if (link) {
    navigate(location.pathname + location.search, true);
    await post("/v1/session", { link }).then(forgetFailure);
  } else if (location.pathname === `${ROOT}/signin`) {
    const query = new URLSearchParams(location.search);
    navigate(sessionStorage.getItem(RETURN_KEY) ?? ROOT, true, sessionStorage.getItem(RETURN_VIEWER_KEY));
    const error = query.get("error");
    if (error) throw new ApiError(401, error, query.get("error_description") ?? "The issuer did not sign you in.");
    if (query.has("code"))
      await post("/v1/session", { code: query.get("code"), state: query.get("state") }).then(forgetFailure);
  }
}

let failure: ApiError | undefined;
let renewalRejected = false;
let loading: Promise<Session> | undefined;

export function forgetFailure(): void {
  failure = undefined;
}

async function getAndRenew(): Promise<Session> {
  const session = await get<Session>("/v1/session");
  if (session.renew_in_ms) renewalRejected = false;
  if (session.renew_in_ms !== 0) return session;
  if (renewalRejected) return { ...session, renew_in_ms: undefined };
  return post<Session>("/v1/session", { renew: true }).catch((error: unknown) => {
    renewalRejected = [401, 403].includes(asApiError(error).status);
    return session;
  });
}

/** Tabs take turns, because an issuer may end the session when a refresh token is used twice. */
async function getInTurn(): Promise<Session> {
  return "locks" in navigator ? await navigator.locks.request("writ-session", getAndRenew) : getAndRenew();
}

function currentSession(): Promise<Session> {
  return (loading ??= getInTurn().finally(() => (loading = undefined)));
}

sessionHooks.renew = () =>
  currentSession().then(
    (session) => session.signed_in && session.via === "oauth",
    () => false,
  );

/** `failure` says why the credential in the URL was rejected, until forgetFailure. An earlier session continues. */
export async function loadSession(): Promise<{ session: Session; failure?: ApiError }> {
  await redeemUrl().catch((error: unknown) => (failure = asApiError(error)));
  await loading?.catch(() => undefined); // it may have begun before a sign-in or sign-out
  const session = await currentSession();
  noteViewer(session.signed_in ? session.principal : null);
  return { session, failure };
}
