// Empty, loading and error states. Each says what to do next.
import { createContext, type ReactNode } from "react";
import type { ApiError } from "../app/api";
import type { Resource } from "../app/hooks";
import { isObject } from "../lib/json";
import { fieldOfViolation } from "../lib/policy";
import { capitalized } from "../lib/phrases";
import { Button } from "./Controls";
import { Icon, type IconName } from "./Icon";
import type { Tone } from "./Layout";
import { Leads } from "./Leads";
import { Text } from "./Text";

export function Empty({
  icon = "info",
  title,
  action,
  children,
}: {
  icon?: IconName;
  title: string;
  action?: ReactNode;
  children?: ReactNode;
}) {
  return (
    <div className="empty">
      <span className="empty-icon">
        <Icon name={icon} size={22} />
      </span>
      <strong>{title}</strong>
      {children && <div className="muted">{children}</div>}
      {action}
    </div>
  );
}

export function Loading({ what }: { what: string }) {
  return (
    <div className="loading" role="status" aria-busy="true">
      <span className="spinner" />
      Loading {what}…
    </div>
  );
}

const NOTICE_ICONS: Record<Tone, IconName> = {
  neutral: "info",
  accent: "info",
  good: "ok",
  warning: "warning",
  bad: "warning",
};

export function Notice({
  tone = "accent",
  title,
  action,
  children,
}: {
  tone?: Tone;
  title?: ReactNode;
  action?: ReactNode;
  children?: ReactNode;
}) {
  return (
    <div className={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      <Icon name={NOTICE_ICONS[tone]} size={18} />
      <div>
        {title && <strong>{title}</strong>}
        {children && <div>{children}</div>}
      </div>
      {action}
    </div>
  );
}

function advice(error: ApiError): string | undefined {
  if (error.code === "node.unreachable") return "Wait for it to return, or open the console on another node.";
  if (error.code === "access.denied") return "Ask the owning team or an administrator for a Grant.";
  if (error.status === 404)
    return "Check the name. It may have been deleted, or you may lack the permission to see it.";
  if (error.status === 503) return "If this lasts, the Overview shows what is wrong.";
  return undefined;
}

/** A denial may begin with the name of a principal or a topic, whose case matters. */
function headline({ code, message }: ApiError): string {
  if (code.startsWith("access.")) return message;
  return capitalized(message);
}

/** A field of a document is named as in the forms. */
function Place({ pointer }: { pointer: string }) {
  const field = pointer.startsWith("/documents/") && fieldOfViolation(pointer);
  return field ? <Text>{`${field}:`}</Text> : <Text mono>{pointer}</Text>;
}

export function ErrorNotice({ error, retry }: { error: ApiError | undefined; retry?: () => void }) {
  if (!error) return null;
  const problems = Array.isArray(error.problem.errors) ? error.problem.errors.filter(isObject) : [];
  const action = retry && (
    <Button small icon="refresh" onClick={retry}>
      Try again
    </Button>
  );
  return (
    <Notice tone="bad" title={<Text multiline>{headline(error)}</Text>} action={action}>
      {problems.map((problem, i) => (
        <p key={i}>
          <Place pointer={String(problem.pointer ?? "")} /> <Text>{String(problem.detail ?? "")}</Text>
        </p>
      ))}
      {advice(error)} <Text mono>{error.code}</Text>
      <Leads message={[error.message, ...problems.map(({ detail }) => String(detail ?? ""))].join(". ")} />
    </Notice>
  );
}

/** Says that a gathered response is incomplete. */
export function MissingNodes({
  nodes,
  effect = "this may be incomplete",
}: {
  nodes: readonly number[] | undefined;
  effect?: string;
}) {
  if (!nodes?.length) return null;
  return (
    <Notice tone="warning">
      {nodes.length === 1 ? "Node" : "Nodes"} {nodes.join(", ")} did not respond, so {effect}.
    </Notice>
  );
}

/** Whether the data of the enclosing `Loaded` could not be refreshed. */
export const Stale = createContext(false);

/** Shows the data when it is there, and otherwise the loading or error state. */
export function Loaded<T>({
  resource,
  what,
  children,
}: {
  resource: Resource<T>;
  what: string;
  children: (data: T) => ReactNode;
}) {
  const { data, error, reload } = resource;
  if (data === undefined) return error ? <ErrorNotice error={error} retry={reload} /> : <Loading what={what} />;
  return (
    <>
      {error && (
        <Notice tone="warning" title="This may be out of date.">
          <Text>{error.message}</Text> The console keeps trying.
        </Notice>
      )}
      <Stale.Provider value={Boolean(error)}>{children(data)}</Stale.Provider>
    </>
  );
}
