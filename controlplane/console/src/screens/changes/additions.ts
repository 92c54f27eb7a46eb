// A change that may only create documents.
import { ApiError } from "../../app/api";
import type { JsonObject } from "../../lib/json";
import { applyPlanned, planDocuments } from "./apply";
import type { Planned } from "./PlanDialog";

export function nameTaken(name: string): ApiError {
  return new ApiError(409, "name.taken", `The name ${name} is already in use.`);
}

/** Applying would replace a document of the same name, so such a plan is rejected. */
export async function planAdditions(documents: JsonObject[], signal: AbortSignal): Promise<Planned> {
  const plan = await planDocuments(documents, signal);
  const taken = plan.changes.find(({ action }) => action !== "create");
  if (taken) throw nameTaken(taken.name);
  if (!documents.length) return { plan };
  return { plan, apply: (accept, headers) => applyPlanned(documents, plan, accept, headers) };
}
