// Long work that a node does in the background.
import { ApiError, asApiError, get, post } from "../../app/api";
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
}

/** Starts an operation and waits for its result. Throws an ApiError. */
export async function operate<T>(
  path: string,
  body: unknown,
  { signal, onProgress }: OperationOptions<T> = {},
): Promise<T> {
  let operation = await post<Operation<T>>(path, body);
  const url = `/v1/operations/${encodeURIComponent(operation.id)}`;
  for (let failures = 0; operation.state === "running";) {
    onProgress?.(operation);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    if (signal?.aborted) {
      await post(`${url}/cancel`, {});
      break;
    }
    try {
      operation = await get<Operation<T>>(url);
      failures = 0;
    } catch (error) {
      const { status } = asApiError(error);
      if ((status !== 0 && status < 500) || ++failures > FAILURES_MAX) throw error;
    }
  }
  if (operation.state === "succeeded" && operation.result) return operation.result;
  throw new ApiError(409, "operation.failed", operation.error ?? "The operation was stopped.");
}
