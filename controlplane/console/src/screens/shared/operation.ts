// Long work that a node does in the background.
import { ApiError, asApiError, get, post, type RequestOptions } from "../../app/api";
import type { Num } from "../../lib/json";

const POLL_MS = 300;
const FAILURES_MAX = 20;

export interface Operation<T> {
  id: string;
  state: "running" | "succeeded" | "failed" | "canceled";
  done: Num;
  total: Num | null;
  result: T | null;
  error: string | null;
}

export interface OperationOptions<T> {
  /** Cancels the operation. */
  signal?: AbortSignal;
  onProgress?: (operation: Operation<T>) => void;
  parse?: RequestOptions["parse"];
}

/** Starts an operation and waits until it has ended. One that was canceled or has failed can have a result too. */
export async function runOperation<T>(
  path: string,
  body: unknown,
  { signal, onProgress, parse }: OperationOptions<T> = {},
): Promise<Operation<T>> {
  let operation = await post<Operation<T>>(path, body, { parse });
  const url = `/v1/operations/${encodeURIComponent(operation.id)}`;
  for (let failures = 0, isCanceled = false; operation.state === "running";) {
    onProgress?.(operation);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    try {
      // A second request to cancel would end it before it has reported its result.
      const cancels: boolean = Boolean(signal?.aborted) && !isCanceled;
      operation = await (cancels ? post<Operation<T>>(`${url}/cancel`, {}, { parse }) : get(url, { parse }));
      isCanceled ||= cancels;
      failures = 0;
    } catch (error) {
      const { status } = asApiError(error);
      if (status === 404) throw new ApiError(503, "unavailable", "The operation has ended with its node.");
      if ((status !== 0 && status < 500) || ++failures > FAILURES_MAX) throw error;
    }
  }
  return operation;
}

export function operationError({ error }: Operation<unknown>): ApiError {
  return new ApiError(409, "operation.failed", error ?? "The operation was stopped.");
}

/** Returns the result of an operation that succeeds. Throws an ApiError. */
export async function operate<T>(path: string, body: unknown, options?: OperationOptions<T>): Promise<T> {
  const operation = await runOperation(path, body, options);
  if (operation.state === "succeeded" && operation.result) return operation.result;
  throw operationError(operation);
}
