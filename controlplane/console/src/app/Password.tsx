// Lets a user who has signed in with a password change it.
import { useState } from "react";
import { Button, Cancel, Command, Dialog, Input, Notice, Outcome } from "../ui";
import { useAction } from "./hooks";
import { changePassword, useSession } from "./session";

const PASSWORD_MIN = 8;
const BY_PASSWORD = ["plain", "scram-sha-256", "scram-sha-512"];

function PasswordDialog({ user, onClose }: { user: string; onClose: () => void }) {
  const [old, setOld] = useState("");
  const [password, setPassword] = useState("");
  const [repeated, setRepeated] = useState("");
  const { run, busy, result, error } = useAction(() => changePassword(user, old, password));
  const complete = old !== "" && [...password].length >= PASSWORD_MIN && password === repeated;
  const footer = result ? (
    <Button onClick={onClose}>Done</Button>
  ) : (
    <>
      <Cancel />
      <Button kind="primary" busy={busy} disabled={!complete} onClick={() => void run()}>
        Change password
      </Button>
    </>
  );
  return (
    <Dialog title="Change your password" onClose={onClose} footer={footer}>
      {result ? (
        <Notice tone="good" title="Your password has been changed." />
      ) : (
        <>
          <p>Your other sessions and your Kafka connections end, and your pending changes are withdrawn.</p>
          <Input label="Old password" type="password" autoComplete="current-password" value={old} onChange={setOld} />
          <Input
            label="New password"
            hint={`At least ${PASSWORD_MIN} characters.`}
            type="password"
            autoComplete="new-password"
            value={password}
            onChange={setPassword}
          />
          <Input
            label="Repeat the new password"
            hint={repeated && repeated !== password ? "The two passwords differ." : undefined}
            type="password"
            autoComplete="new-password"
            value={repeated}
            onChange={setRepeated}
          />
          <Command words={["user", "passwd", user]} />
          <Outcome action={{ error }} unknown="Your password may have been changed." />
        </>
      )}
    </Dialog>
  );
}

export function PasswordButton() {
  const [open, setOpen] = useState(false);
  const session = useSession();
  if (!session?.principal || !BY_PASSWORD.includes(session.via ?? "")) return null;
  return (
    <>
      <Button kind="quiet" icon="lock" aria-label="Change your password" onClick={() => setOpen(true)} />
      {open && <PasswordDialog user={session.principal} onClose={() => setOpen(false)} />}
    </>
  );
}
