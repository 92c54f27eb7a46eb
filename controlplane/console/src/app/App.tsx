// Shows the sign-in page or the console, depending on the session.
import { useEffect } from "react";
import { Dialog, ErrorNotice, Loading } from "../ui";
import { apiEvents, request } from "./api";
import { Frame } from "./Frame";
import { useAction, useLoad } from "./hooks";
import { loadSession, SessionContext } from "./session";
import { SignIn } from "./SignIn";

const SESSION_POLL_MS = 30_000;

export function App() {
  const { data, error, reload } = useLoad("session", loadSession, { pollMs: SESSION_POLL_MS });
  const signOut = useAction(() => request("DELETE", "/v1/session").then(reload));
  const signedIn = data?.session.signed_in;
  useEffect(() => {
    if (!signedIn) return undefined;
    apiEvents.addEventListener("unauthenticated", reload);
    return () => apiEvents.removeEventListener("unauthenticated", reload);
  }, [signedIn, reload]);
  // A one-time link that is pasted into an open tab changes only the fragment.
  useEffect(() => {
    addEventListener("hashchange", reload);
    return () => removeEventListener("hashchange", reload);
  }, [reload]);

  if (!data)
    return (
      <main className="sign-in">
        {error ? <ErrorNotice error={error} retry={reload} /> : <Loading what="the console" />}
      </main>
    );
  if (!signedIn) return <SignIn session={data.session} failure={data.failure} onSignedIn={reload} />;
  // A browser presents its certificate with every request, so there is no session to end.
  const canSignOut = data.session.via !== "certificate";
  return (
    <SessionContext.Provider value={data.session}>
      <Frame signOut={canSignOut ? () => void signOut.run() : undefined} />
      {signOut.error && (
        <Dialog title="You are still signed in" onClose={signOut.reset}>
          <ErrorNotice error={signOut.error} retry={() => void signOut.run()} />
        </Dialog>
      )}
    </SessionContext.Provider>
  );
}
