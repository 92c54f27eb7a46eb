// Shows the sign-in page or the console, depending on the session.
import { useEffect, useState } from "react";
import { Dialog, ErrorNotice, Loading, Text } from "../ui";
import { apiEvents, request } from "./api";
import { discardDrafts } from "./drafts";
import { Frame } from "./Frame";
import { useAction, useLoad } from "./hooks";
import { navigate, noteSignOut } from "./router";
import { forgetFailure, loadSession, SessionContext } from "./session";
import { SignIn } from "./SignIn";

const SESSION_POLL_MS = 30_000;
const RENEW_RETRY_MS = 3000;
/** Tabs share the cookie, so the others must stop showing records too. */
const signOuts = new BroadcastChannel("writ-sign-out");

/** The query may hold personal data that was searched for, which the next user must not see. */
function forgetQuery() {
  navigate(location.pathname, true);
}

export function App() {
  const { data, error, reload } = useLoad("session", loadSession, { pollMs: SESSION_POLL_MS });
  const [wasSignedIn, setWasSignedIn] = useState(false);
  const signOut = useAction(async () => {
    await request("DELETE", "/v1/session");
    noteSignOut();
    signOuts.postMessage(null);
    discardDrafts();
    forgetQuery();
    setWasSignedIn(false);
    reload();
  });
  useEffect(() => {
    const follow = () => {
      discardDrafts();
      forgetQuery();
      reload();
    };
    signOuts.addEventListener("message", follow);
    return () => signOuts.removeEventListener("message", follow);
  }, [reload]);
  const signedIn = data?.session.signed_in;
  useEffect(() => {
    if (!signedIn) return undefined;
    setWasSignedIn(true);
    apiEvents.addEventListener("unauthenticated", reload);
    return () => apiEvents.removeEventListener("unauthenticated", reload);
  }, [signedIn, reload]);
  // Unlike polling, this also runs in a hidden tab. The jitter separates tabs that have no locks.
  useEffect(() => {
    const delay = data?.session.renew_in_ms;
    if (delay === undefined) return undefined;
    const timer = setTimeout(reload, (error || !delay ? RENEW_RETRY_MS : delay) * (1 + Math.random() / 4));
    return () => clearTimeout(timer);
  }, [data, error, reload]);
  // A one-time link that is pasted into an open tab changes only the fragment.
  useEffect(() => {
    addEventListener("hashchange", reload);
    return () => removeEventListener("hashchange", reload);
  }, [reload]);

  const dismissFailure = () => {
    forgetFailure();
    reload();
  };
  if (!data)
    return (
      <main className="sign-in">
        {error ? <ErrorNotice error={error} retry={reload} /> : <Loading what="the console" />}
      </main>
    );
  if (!signedIn)
    return <SignIn session={data.session} failure={data.failure} ended={wasSignedIn} onSignedIn={dismissFailure} />;
  // A browser presents its certificate with every request, so there is no session to end.
  const canSignOut = data.session.via !== "certificate";
  return (
    <SessionContext.Provider value={data.session}>
      <Frame key={data.session.principal} signOut={canSignOut ? () => void signOut.run() : undefined} />
      {data.failure && (
        <Dialog title="The sign-in has failed" onClose={dismissFailure}>
          <ErrorNotice error={data.failure} />
          <p>
            <Text>{`This browser is still signed in as ${data.session.principal ?? ""}.`}</Text>
          </p>
        </Dialog>
      )}
      {signOut.error && (
        <Dialog title="You are still signed in" onClose={signOut.reset}>
          <ErrorNotice error={signOut.error} retry={() => void signOut.run()} />
        </Dialog>
      )}
    </SessionContext.Provider>
  );
}
