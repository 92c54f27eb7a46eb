// Makes sending safe to repeat: all attempts to send one record have the same Idempotency-Key.
import { digest } from "../../lib/digest";
import { duration } from "../../lib/format";

const DOUBTS_MAX = 20;

/** A record that may or may not be stored. */
export interface Doubt {
  digest: string;
  key: string;
  /** When it was first sent. */
  since: number;
}

export function doubtAbout(doubts: readonly Doubt[], body: string): Doubt | undefined {
  const sought = digest(body);
  return doubts.find((doubt) => doubt.digest === sought);
}

export function firstAttempt(body: string, now: number): Doubt {
  // A page on plain HTTP has no crypto.randomUUID.
  return { digest: digest(body), key: crypto.getRandomValues(new Uint32Array(4)).join("-"), since: now };
}

export function without(doubts: readonly Doubt[], attempt: Doubt): Doubt[] {
  return doubts.filter(({ key }) => key !== attempt.key).slice(-DOUBTS_MAX);
}

/** What to say before this body is sent, if an earlier attempt may have stored a record. */
export function doubtAdvice(
  doubts: readonly Doubt[],
  body: string | undefined,
  now: number,
  windowMs: number,
): string | undefined {
  const isRecent = ({ since }: Doubt) => now - since < windowMs;
  if (body === undefined) return doubts.some(isRecent) ? "Look for it, or send it again unchanged." : undefined;
  const own = doubtAbout(doubts, body);
  if (!own) return doubts.some(isRecent) ? "This one differs from it, and would be a separate record." : undefined;
  return isRecent(own)
    ? `Send it again to find out. Within ${duration(windowMs / 1000)}, that does not store it twice.`
    : "A repeat may no longer be recognized, so look for it before you send it again.";
}
