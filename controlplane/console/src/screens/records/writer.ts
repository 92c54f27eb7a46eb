// The Producer that lets one principal write unsigned records to one topic.
import { ApiError, asApiError, get } from "../../app/api";
import { digest } from "../../lib/digest";
import type { JsonObject } from "../../lib/json";
import { textAt } from "../shared/types";

const NAME_MAX = 60;
const SUFFIX_LENGTH = 10;
const ATTEMPTS_MAX = 9;

export interface Writer {
  principal: string;
  topic: string;
  team: string;
}

export function producerOf({ principal, topic, team }: Writer, attempt = 1): JsonObject {
  const whole = `${principal}-${topic}`.replace(/[^\w.-]+/g, "-").replace(/^[^A-Za-z\d]+/, "");
  const start = whole.slice(0, NAME_MAX - SUFFIX_LENGTH);
  const name = [start, start !== whole && digest(whole), attempt > 1 && attempt].filter(Boolean).join("-");
  return { kind: "Producer", name, team, principals: [principal], topics: [topic] };
}

/**
 * A Producer with a free name, or none if exactly this one exists. An existing Producer is never extended, because its
 * other principals and keys would gain access too.
 */
export async function newProducers(writer: Writer, signal?: AbortSignal): Promise<JsonObject[]> {
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    const wanted = producerOf(writer, attempt);
    try {
      const { document } = await get<{ document: JsonObject }>(`/v1/producers/${textAt(wanted, "name")}`, { signal });
      if (["principals", "topics"].every((field) => textAt(document, field) === textAt(wanted, field))) return [];
    } catch (error) {
      if (asApiError(error).status === 404) return [wanted];
      throw error;
    }
  }
  throw new ApiError(409, "name.taken", `The name ${textAt(producerOf(writer), "name")} is already in use.`);
}
