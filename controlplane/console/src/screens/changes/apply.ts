// Applies documents with the effect that their plan has shown.
import { ApiError, asApiError, hasUnknownOutcome, post } from "../../app/api";
import type { JsonObject } from "../../lib/json";
import { isInForce, isSamePlan, type Plan } from "./plan";

const ATTEMPTS_MAX = 5;

export function planDocuments(documents: readonly JsonObject[], signal?: AbortSignal): Promise<Plan> {
  return post<Plan>("/v1/plan", { documents }, { signal });
}

export function isOutdatedPlan(error: ApiError | undefined): boolean {
  return error?.code === "if-version";
}

/**
 * The node rejects the request if any document has changed since the plan. It is then repeated, but only if a new plan
 * is the same as `shown`. If the documents turn out to be in force, as after a lost response, that plan is the result.
 */
export async function applyPlanned(
  documents: readonly JsonObject[],
  shown: Plan,
  accept: readonly string[],
  headers: Record<string, string>,
): Promise<Plan> {
  let { version } = shown;
  for (let attempt = 1; ; attempt++) {
    try {
      return await post<Plan>("/v1/apply", { documents, accept, if_version: version }, { headers });
    } catch (thrown) {
      const error = asApiError(thrown);
      if (!isOutdatedPlan(error) && !hasUnknownOutcome(error)) throw error;
      const plan = await planDocuments(documents).catch(() => Promise.reject(error));
      if (isInForce(plan)) return plan;
      if (hasUnknownOutcome(error) || attempt === ATTEMPTS_MAX) throw error;
      if (!isSamePlan(plan, shown))
        throw new ApiError(error.status, error.code, "Nothing was applied, because the plan has changed meanwhile.");
      version = plan.version;
    }
  }
}
