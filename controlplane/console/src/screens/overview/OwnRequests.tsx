import { POLL_MS, useApi } from "../../app/hooks";
import { useSession } from "../../app/session";
import { EndedChanges, type ChangeList } from "../changes/Ended";

const SHOWN_MS = 7 * 24 * 3600 * 1000;

/** The decisions of the last week on the user's own requests. */
export function OwnRequests() {
  const own = useSession()?.principal;
  const ended = useApi<ChangeList>("/v1/changes", { pollMs: POLL_MS }).data?.ended;
  const recent = ended?.filter(
    ({ principal, ended_at: endedAt }) => principal === own && Date.now() - Date.parse(endedAt) < SHOWN_MS,
  );
  return <EndedChanges title="Your decided requests" changes={recent} />;
}
