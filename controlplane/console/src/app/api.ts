// The client of the public HTTP API.
import { isObject, parseJson, stringifyJson, type JsonObject } from "../lib/json";
import { BASE } from "../lib/urls";

const TIMEOUT_MS = 30_000;

/** The API accepts the session cookie only together with this header, which another site cannot send. */
export const CONSOLE_HEADERS = { "X-Writ-Console": "1" };

export interface Page<T> {
  items: T[];
  next: string | null;
  /** The nodes that did not respond. */
  missing?: number[];
}

/** A problem document. The status is 0 if there was no response. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    detail: string,
    readonly problem: JsonObject = {},
  ) {
    super(detail);
  }
}

export function asApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(0, "console.error", error instanceof Error ? error.message : String(error));
}

/** Only a response with a status below 500 proves that a failed request has had no effect. */
export function hasUnknownOutcome({ status, code }: ApiError): boolean {
  return code === "node.unreachable" || status >= 500;
}

export interface RequestOptions {
  /** Sent as JSON. */
  body?: unknown;
  /** Sent as it is; set Content-Type in `headers`. */
  raw?: BodyInit;
  headers?: Record<string, string>;
  signal?: AbortSignal;
  /** Keeps the notation of the response's numbers: see parseJson. */
  literal?: boolean;
  /** Replaces parseJson. */
  parse?: (text: string) => unknown;
  /** This is the second attempt, after the session was renewed. */
  renewed?: boolean;
}

/** Fires "unauthenticated" when a request shows that the session may have ended. */
export const apiEvents = new EventTarget();

/** `renew` resolves to true if a request that was rejected with 401 can succeed now. */
export const sessionHooks = { renew: () => Promise.resolve(false) };

function unreachable(): ApiError {
  return new ApiError(0, "node.unreachable", "The node that serves this console does not respond.");
}

async function problemOf(response: Response): Promise<ApiError> {
  const problem = await response
    .text()
    .then(parseJson)
    .catch(() => null);
  const fields = isObject(problem) ? problem : {};
  const text = (value: unknown, otherwise: string) => (typeof value === "string" ? value : otherwise);
  const detail = text(fields.detail, text(fields.message, `The request failed with status ${response.status}.`));
  return new ApiError(response.status, text(fields.code, `http.${response.status}`), detail, fields);
}

/** Returns a successful response with its body unread, for streams and bytes. It has no timeout. Throws an ApiError. */
export async function send(method: string, path: string, options: RequestOptions = {}): Promise<Response> {
  const json = options.body === undefined ? undefined : stringifyJson(options.body);
  const response = await fetch(BASE + path, {
    method,
    body: options.raw ?? json,
    signal: options.signal,
    headers: {
      Accept: "application/json",
      ...CONSOLE_HEADERS,
      ...(json === undefined ? {} : { "Content-Type": "application/json" }),
      ...options.headers,
    },
  }).catch(() => Promise.reject(unreachable()));
  if (response.ok) return response;
  const problem = await problemOf(response);
  if (response.status !== 401 || path.startsWith("/v1/session")) throw problem;
  const hadNoEffect = method === "GET" || problem.code === "token.required";
  if (hadNoEffect && !options.renewed && (await sessionHooks.renew()))
    return send(method, path, { ...options, renewed: true });
  apiEvents.dispatchEvent(new Event("unauthenticated"));
  throw problem;
}

/** Returns the parsed response, or null if it has no body. Throws an ApiError. */
export async function request<T>(method: string, path: string, options: RequestOptions = {}): Promise<T> {
  const controller = new AbortController();
  const abort = () => controller.abort();
  const timer = setTimeout(abort, TIMEOUT_MS);
  if (options.signal?.aborted) abort();
  options.signal?.addEventListener("abort", abort);
  try {
    const response = await send(method, path, { ...options, signal: controller.signal });
    const text = await response.text().catch(() => Promise.reject(unreachable()));
    return (text ? (options.parse ?? parseJson)(text, options.literal) : null) as T;
  } finally {
    clearTimeout(timer);
    options.signal?.removeEventListener("abort", abort);
  }
}

export function get<T>(path: string, options?: RequestOptions): Promise<T> {
  return request<T>("GET", path, options);
}

export function post<T>(path: string, body: unknown = {}, options?: RequestOptions): Promise<T> {
  return request<T>("POST", path, { ...options, body });
}
