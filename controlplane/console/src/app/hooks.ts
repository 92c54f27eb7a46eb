// Loading, polling and changing data from components.
import { useCallback, useEffect, useRef, useState } from "react";
import { asApiError, get, type ApiError } from "./api";

export const POLL_MS = 5000;
const RETRY_MS = 3000;

export interface Resource<T> {
  /** After a temporary failure, the last good value stays here beside the error. */
  data?: T;
  error?: ApiError;
  /** Nothing has arrived for the current key yet. */
  loading: boolean;
  reload: () => void;
}

export interface LoadOptions {
  /** Loads again this long after each response, while the page is visible. */
  pollMs?: number;
  /** Keeps the previous key's data until the new data arrives, so that a list does not flicker during a search. */
  keep?: boolean;
}

function isTemporary(error: ApiError): boolean {
  return error.status === 0 || error.status === 429 || error.status >= 500;
}

/** Runs `load` whenever the key changes, and not at all while it is null. Temporary failures are retried. */
export function useLoad<T>(
  key: string | null,
  load: (signal: AbortSignal) => Promise<T>,
  { pollMs, keep }: LoadOptions = {},
): Resource<T> {
  const [state, setState] = useState<{ key?: string; data?: T; error?: ApiError }>({});
  const [reloads, setReloads] = useState(0);
  const latest = useRef(load);
  latest.current = load;

  useEffect(() => {
    if (key === null) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    let timer: number | undefined;
    const whenVisible = () => {
      if (document.hidden) document.addEventListener("visibilitychange", whenVisible, { once: true, signal });
      else void run();
    };
    const run = async () => {
      let delay = pollMs;
      try {
        const data = await latest.current(signal);
        if (!signal.aborted) setState({ key, data });
      } catch (thrown) {
        if (signal.aborted) return;
        const error = asApiError(thrown);
        if (isTemporary(error)) delay = RETRY_MS;
        setState((old) => ({ key, error, data: old.key === key && isTemporary(error) ? old.data : undefined }));
      }
      if (delay && !signal.aborted) timer = window.setTimeout(whenVisible, delay);
    };
    void run();
    return () => {
      controller.abort();
      clearTimeout(timer);
    };
  }, [key, pollMs, reloads]);

  const reload = useCallback(() => setReloads((n) => n + 1), []);
  if (state.key === key) return { data: state.data, error: state.error, loading: false, reload };
  return { data: keep && key !== null ? state.data : undefined, loading: key !== null, reload };
}

/** GETs a path of the API. */
export function useApi<T>(path: string | null, options: LoadOptions & { literal?: boolean } = {}): Resource<T> {
  return useLoad(path, (signal) => get<T>(path ?? "", { signal, literal: options.literal }), options);
}

export interface Action<A extends unknown[], T> {
  /** Resolves to undefined after a failure, which is then in `error`. */
  run: (...args: A) => Promise<T | undefined>;
  busy: boolean;
  result?: T;
  error?: ApiError;
  reset: () => void;
}

/** The state of a request that the user starts. */
export function useAction<A extends unknown[], T>(perform: (...args: A) => Promise<T>): Action<A, T> {
  const [state, setState] = useState<{ busy: boolean; result?: T; error?: ApiError }>({ busy: false });
  const run = async (...args: A) => {
    setState({ busy: true });
    try {
      const result = await perform(...args);
      setState({ busy: false, result });
      return result;
    } catch (error) {
      setState({ busy: false, error: asApiError(error) });
      return undefined;
    }
  };
  return { ...state, run, reset: useCallback(() => setState({ busy: false }), []) };
}

/** The value, once it has stopped changing. */
export function useDebounced<T>(value: T, delayMs = 200): T {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), delayMs);
    return () => clearTimeout(timer);
  }, [value, delayMs]);
  return settled;
}

export interface Cursor {
  cursor?: string;
  page: number;
  forward: (next: string) => void;
  back: () => void;
}

/** The position in a paged list. It returns to the first page when the key, which names the filters, changes. */
export function useCursor(key: string): Cursor {
  const [state, setState] = useState({ key, cursors: [] as string[] });
  if (state.key !== key) setState({ key, cursors: [] });
  const cursors = state.key === key ? state.cursors : [];
  return {
    cursor: cursors[cursors.length - 1],
    page: cursors.length + 1,
    forward: (next) => setState({ key, cursors: [...cursors, next] }),
    back: () => setState({ key, cursors: cursors.slice(0, -1) }),
  };
}
