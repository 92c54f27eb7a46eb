import { Fragment } from "react";
import { ago, localTime, UNKNOWN, zoneName } from "../lib/format";
import { splitHidden } from "../lib/text";

const ESCAPES_MAX = 2000;

/** Text with its hidden characters shown as code points, without an element around it. */
export function Escaped({ text, multiline }: { text: string; multiline?: boolean }) {
  const parts = splitHidden(text, multiline);
  if (parts.length > ESCAPES_MAX)
    return <>{parts.map((part) => (part.escaped ? `‹${part.text}›` : part.text)).join("")}</>;
  return (
    <>
      {parts.map((part, i) =>
        part.escaped ? (
          <span key={i} className="escaped">
            {part.text}
          </span>
        ) : (
          part.text
        ),
      )}
    </>
  );
}

interface TextProps {
  children: string | null | undefined;
  mono?: boolean;
  /** Keeps line breaks and tabs. */
  multiline?: boolean;
  /** One line, cut off with an ellipsis. */
  clip?: boolean;
}

/** Shows a string that someone else controls. It cannot hide characters or reorder the text around it. */
export function Text({ children, mono, multiline, clip }: TextProps) {
  if (children == null) return <span className="muted">{UNKNOWN}</span>;
  const classes = ["text", mono && "mono", multiline && "multiline", clip && "clip"];
  return (
    <bdi dir="ltr" className={classes.filter(Boolean).join(" ")}>
      <Escaped text={children} multiline={multiline} />
    </bdi>
  );
}

/** The name of a topic or group. It is never cut off: a long one continues on the next line, after a separator. */
export function LongName({ children }: { children: string | null }) {
  if (children === null) return <span className="muted">{UNKNOWN}</span>;
  return (
    <bdi dir="ltr" className="text long-name">
      {(children.match(/[^._]*[._]+|[^._]+/g) ?? []).map((part, i) => (
        <Fragment key={i}>
          {i > 0 && <wbr />}
          <Escaped text={part} />
        </Fragment>
      ))}
    </bdi>
  );
}

/** A time in RFC 3339 format or in milliseconds: how long ago it was or, with `exact`, the local time. */
export function Time({ value, exact }: { value: string | number | null | undefined; exact?: boolean }) {
  if (value == null) return <span className="muted">{UNKNOWN}</span>;
  const local = `${localTime(value, true)} ${zoneName(value)}`;
  const relative = ago(value, Date.now());
  return (
    <span className="time" title={exact ? relative : local}>
      {exact ? local : relative}
    </span>
  );
}
