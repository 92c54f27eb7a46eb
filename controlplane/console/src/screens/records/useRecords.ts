// Reads a topic page by page, and follows its end.
import { useEffect, useState } from "react";
import { asApiError, get, type ApiError } from "../../app/api";
import { useAction, useLoad } from "../../app/hooks";
import type { PageReader } from "../../lib/export";
import { topicPath, withQuery, type Query } from "../../lib/urls";
import { DOWNLOAD_PAGE_SIZE } from "../../ui";
import type { StoredRecord } from "../shared/types";
import type { Gap } from "./gap";
import { parseRecordPage, recordId } from "./record";

const PAGE_SIZE = 50;
const LIVE_MAX = 200;
const LIVE_PAUSE_MS = 400;
const RETRY_MS = 2000;

export interface RecordPage {
  items: StoredRecord[];
  next: string | null;
  newer?: string;
  more: boolean;
  scanned: number;
  scanned_to?: string | null;
  undecodable?: number;
  where_failed?: number;
  where_error?: string;
  gaps?: Gap[];
  unavailable?: unknown[];
}

/** What has been read so far. */
export interface Reading extends RecordPage {
  /** Records arrived faster than they could be shown, or older ones were dropped from the list. */
  incomplete?: boolean;
}

export function readPage(url: string, signal?: AbortSignal): Promise<RecordPage> {
  return get<RecordPage>(url, { signal, parse: parseRecordPage });
}

/** Reads the whole selection for a download. */
export function selectionPages(topic: string, filter: Query, start: Query): PageReader {
  return async (cursor, signal) => {
    const query = { ...filter, ...(cursor ? { cursor } : start), limit: DOWNLOAD_PAGE_SIZE };
    const { items, more, next, unavailable, gaps, undecodable, where_failed } = await readPage(
      withQuery(topicPath(topic, "/records"), query),
      signal,
    );
    const partial = unavailable?.length || gaps?.length || undecodable || where_failed;
    return {
      items,
      next: more ? next : null,
      warning: partial ? "Some records could not be read or searched." : undefined,
    };
  };
}

function totals(old: Reading, page: RecordPage) {
  return {
    scanned: old.scanned + page.scanned,
    undecodable: (old.undecodable ?? 0) + (page.undecodable ?? 0),
    where_failed: (old.where_failed ?? 0) + (page.where_failed ?? 0),
    where_error: old.where_error ?? page.where_error,
  };
}

function appended(old: Reading, page: RecordPage): Reading {
  const gaps = [...(old.gaps ?? []), ...(page.gaps ?? [])];
  return { ...page, items: [...old.items, ...page.items], newer: old.newer, ...totals(old, page), gaps };
}

function prepended(old: Reading, page: RecordPage): Reading {
  const items = [...page.items].reverse().concat(old.items);
  return {
    ...old,
    items: items.slice(0, LIVE_MAX),
    incomplete: old.incomplete || items.length > LIVE_MAX,
    newer: page.next ?? old.newer,
    ...totals(old, page),
    unavailable: page.unavailable,
  };
}

/** `filter` is repeated with every request, because a cursor does not contain it. `start` is for the first. */
export function useRecords(topic: string, filter: Query, start: Query, live: boolean, open: string) {
  const url = (query: Query) => withQuery(topicPath(topic, "/records"), { ...filter, limit: PAGE_SIZE, ...query });
  const first = useLoad(url(start), (signal) => readPage(url(start), signal));
  // What was added to a first page. It is void as soon as there is another first page.
  const [later, setLater] = useState<{ first?: RecordPage; reading?: Reading }>({});
  const [liveError, setLiveError] = useState<ApiError>();
  const base = first.data;
  const reading: Reading | undefined = later.first === base ? later.reading : base;
  const held = reading?.items.some((record) => recordId(record) === open);
  const change = (how: (old: Reading) => Reading) => {
    if (base) setLater((old) => ({ first: base, reading: how((old.first === base && old.reading) || base) }));
  };

  const more = useAction(async () => {
    const page = await readPage(url({ cursor: reading?.next }));
    change((old) => appended(old, page));
  });

  useEffect(() => {
    let cursor = reading?.newer;
    if (!live || held || !cursor) return undefined;
    const controller = new AbortController();
    const { signal } = controller;
    const step = async () => {
      const page = await readPage(url({ cursor, order: "oldest", wait: 10, limit: LIVE_MAX }), signal);
      if (page.more && page.items.length === LIVE_MAX) {
        const newest = await readPage(url({ order: "newest" }), signal);
        cursor = newest.newer;
        change(() => newest);
      } else {
        cursor = page.next ?? cursor;
        change((old) => prepended(old, page));
      }
    };
    const follow = async () => {
      while (!controller.signal.aborted) {
        const error = document.hidden ? undefined : await step().then(() => undefined, asApiError);
        if (controller.signal.aborted) return;
        setLiveError(error);
        if (error && error.status >= 400 && error.status < 429) return;
        await new Promise((resolve) => setTimeout(resolve, error ? RETRY_MS : LIVE_PAUSE_MS));
      }
    };
    void follow();
    return () => controller.abort();
    // eslint-disable-next-line react-hooks/exhaustive-deps -- the first page stands for the topic and the filter
  }, [live, held, base]);

  return { resource: { ...first, data: reading ?? base }, more, held, liveError: live ? liveError : undefined };
}
