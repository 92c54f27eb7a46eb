// The three requests to Writ that the server needs. WRIT_EVENTS lists the nodes, separated by commas.
import { setTimeout as sleep } from "node:timers/promises";
import { EventSourceParserStream } from "eventsource-parser/stream";
import { Agent, fetch } from "undici";

const nodes = (process.env.WRIT_EVENTS ?? "").split(",");
const login = { Authorization: `Bearer ${process.env.WRIT_TOKEN}` };
const ATTEMPTS = 60;
const SILENCE_MS = 20_000; // A node that is silent for this long has failed. Streams have a heartbeat every 15 seconds.
const dispatcher = new Agent({ headersTimeout: SILENCE_MS, bodyTimeout: SILENCE_MS });
let current = 0;

/**
 * A response that no retry will change. `problem` has its code, for a rejection the path and the rule, and for a gap the
 * cursor after it.
 */
export class Rejected extends Error {
  /** @param {{code: string, detail: string, path?: string, rule?: string, cursor?: string}} problem */
  constructor(problem) {
    super(problem.detail);
    this.problem = problem;
  }
}

/**
 * Tries the nodes in turn until one responds. The body that it returns fails if the node falls silent.
 * @param {string} path
 * @param {{method?: string, headers: Record<string, string>, body?: string, signal?: AbortSignal}} options
 */
async function request(path, options) {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    options.signal?.throwIfAborted();
    const headers = { ...login, ...options.headers };
    const node = current;
    const response = await fetch(nodes[node] + path, { ...options, headers, dispatcher }).catch(() => null);
    if (response?.ok) return response;
    if (response && response.status < 500 && response.status !== 429) {
      throw new Rejected(/** @type {Rejected["problem"]} */ (await response.json()));
    }
    await response?.body?.cancel();
    if (current === node) current = (node + 1) % nodes.length; // unless a concurrent request has already moved on
    await sleep(500);
  }
  throw new Error("no node of the cluster responds");
}

/**
 * Stores an event. The key also identifies the request, so that a retry does not store it twice.
 * @param {string} topic @param {string} key @param {unknown} value @param {string} traceparent
 */
export async function send(topic, key, value, traceparent) {
  const headers = { "Content-Type": "application/json", "Idempotency-Key": key, traceparent };
  const path = `/v1/topics/${topic}/records?${new URLSearchParams({ key })}`;
  await (await request(path, { method: "POST", headers, body: JSON.stringify(value) })).text();
}

/** @param {string} topic @param {string} group @param {string} cursor */
export async function commit(topic, group, cursor) {
  const options = { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify({ group, cursor }) };
  await (await request(`/v1/topics/${topic}/commits`, options)).text();
}

/**
 * Yields a topic's values, each with the cursor after it. If the stream breaks, it continues at another node.
 * @param {string} topic @param {Record<string, string>} start the query parameters @param {AbortSignal} signal
 * @returns {AsyncGenerator<{cursor: string, value: unknown}>}
 */
export async function* stream(topic, start, signal) {
  /** @type {Record<string, string>} */
  const headers = { Accept: "text/event-stream" };
  while (!signal.aborted) {
    const { body } = await request(`/v1/topics/${topic}/records?${new URLSearchParams(start)}`, { headers, signal });
    const bytes = /** @type {ReadableStream} */ (/** @type {unknown} */ (body)); // undici declares its own stream type
    const events = bytes.pipeThrough(new TextDecoderStream()).pipeThrough(new EventSourceParserStream()).getReader();
    try {
      for (let event; (event = (await events.read().catch(() => null))?.value); ) {
        const data = JSON.parse(event.data);
        if (event.event === "end" && data.status < 500) throw new Rejected(data);
        if (event.event === "gap") throw new Rejected({ code: "gap", detail: `events were lost (${data.reason})`, cursor: event.id });
        if (event.id) headers["Last-Event-ID"] = event.id;
        if (event.id && !event.event) yield { cursor: event.id, value: data.value };
      }
    } finally {
      await events.cancel().catch(() => null); // closes the connection
    }
    await sleep(500);
  }
}
