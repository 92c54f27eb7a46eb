// The documents with which a new topic is created.
import { ApiError, get } from "../../app/api";
import type { JsonObject } from "../../lib/json";
import { topicPath } from "../../lib/urls";
import { nameTaken, planAdditions } from "../changes/additions";
import { planDocuments } from "../changes/apply";
import type { Planned } from "../changes/PlanDialog";
import { newProducers, type Writer } from "../records/writer";
import { textAt } from "../shared/types";

function exists(path: string, signal: AbortSignal): Promise<boolean> {
  return get(path, { signal }).then(
    () => true,
    (error: ApiError) => {
      if (error.status !== 403 && error.status !== 404) throw error;
      return false;
    },
  );
}

export function writersOf(topic: JsonObject, principals: readonly string[]): Writer[] {
  return principals.map((principal) => ({ principal, topic: textAt(topic, "name"), team: textAt(topic, "team") }));
}

/** The contract is first planned alone, so that a mistake is reported at its field and not at a derived document. */
export async function planCreation(topic: JsonObject, principals: string[], signal: AbortSignal): Promise<Planned> {
  const [name, team] = [textAt(topic, "name"), textAt(topic, "team")];
  const { violations } = await planDocuments([topic], signal);
  if (await exists(topicPath(name), signal)) throw nameTaken(name);
  const documents = [topic];
  if (violations.some(({ code }) => code === "reference.team-unknown")) documents.push({ kind: "Team", name: team });
  for (const writer of writersOf(topic, principals)) documents.push(...(await newProducers(writer, signal)));
  return planAdditions(documents, signal);
}
