// The parts of which a view is made.
import { Fragment, useEffect, type ReactNode } from "react";
import { Link } from "../app/router";
import { visible, type Equivalent } from "../lib/text";
import { Command } from "./Code";
import { Icon, type IconName } from "./Icon";
import { LongName } from "./Text";

export type Tone = "neutral" | "accent" | "good" | "warning" | "bad";

interface ViewProps {
  title: string;
  subtitle?: ReactNode;
  /** The list to which this view belongs. */
  parent?: { label: string; to: string };
  badges?: ReactNode;
  actions?: ReactNode;
  command: Equivalent;
  children: ReactNode;
}

export function View({ title, subtitle, parent, badges, actions, command, children }: ViewProps) {
  useEffect(() => {
    document.title = `${visible(title)} · Writ`;
  }, [title]);
  return (
    <div className="view">
      <div className="view-head">
        <div className="view-title">
          {parent && (
            <Link to={parent.to} className="view-parent">
              <Icon name="left" size={14} />
              {parent.label}
            </Link>
          )}
          <div className="row">
            <h1>
              <LongName>{title}</LongName>
            </h1>
            {badges}
          </div>
          {subtitle && <p className="muted">{subtitle}</p>}
        </div>
        <div className="row">
          <Command words={command} />
          {actions}
        </div>
      </div>
      {children}
    </div>
  );
}

interface CardProps {
  title?: ReactNode;
  subtitle?: ReactNode;
  actions?: ReactNode;
  /** No padding, for a table. */
  flush?: boolean;
  children: ReactNode;
}

export function Card({ title, subtitle, actions, flush, children }: CardProps) {
  return (
    <section className="card">
      {(title || actions) && (
        <div className="card-head">
          <div>
            {title && <h2>{title}</h2>}
            {subtitle && <p className="muted">{subtitle}</p>}
          </div>
          <div className="row">{actions}</div>
        </div>
      )}
      <div className={flush ? "card-flush" : "card-body"}>{children}</div>
    </section>
  );
}

export function Badge({
  tone = "neutral",
  icon,
  title,
  children,
}: {
  tone?: Tone;
  icon?: IconName;
  title?: string;
  children: ReactNode;
}) {
  return (
    <span className={`badge ${tone}`} title={title}>
      {icon && <Icon name={icon} size={12} />}
      {children}
    </span>
  );
}

/** One large figure. The children, such as a sparkline, go below it. */
export function Stat({
  label,
  value,
  note,
  tone,
  children,
}: {
  label: string;
  value: ReactNode;
  note?: ReactNode;
  tone?: Tone;
  children?: ReactNode;
}) {
  return (
    <div className={`card stat ${tone ?? ""}`}>
      <span className="stat-label">{label}</span>
      <strong className="stat-value">{value}</strong>
      {note && <span className="muted">{note}</span>}
      {children}
    </div>
  );
}

/** Names with their values. Rows without a value are left out. */
export function Facts({ rows }: { rows: readonly (readonly [string, ReactNode])[] }) {
  return (
    <dl className="facts">
      {rows
        .filter(([, value]) => value != null && value !== false && value !== "")
        .map(([name, value], i) => (
          <Fragment key={i}>
            <dt>{visible(name)}</dt>
            <dd>{value}</dd>
          </Fragment>
        ))}
    </dl>
  );
}

export interface Tab {
  id: string;
  label: string;
  to: string;
  count?: number;
}

/** Tabs are links, so that each has a URL. */
export function Tabs({ label, tabs, current }: { label: string; tabs: readonly Tab[]; current: string }) {
  return (
    <nav className="tabs" aria-label={label}>
      {tabs.map((tab) => (
        <Link key={tab.id} to={tab.to} aria-current={tab.id === current ? "page" : undefined}>
          {tab.label}
          {tab.count !== undefined && <Badge>{tab.count}</Badge>}
        </Link>
      ))}
    </nav>
  );
}

export function Progress({
  label,
  value,
  max,
  tone = "accent",
}: {
  label: string;
  value: number;
  max: number;
  tone?: Tone;
}) {
  const percent = max > 0 ? Math.round(Math.min(1, value / max) * 100) : 0;
  return (
    <div className={`progress ${tone}`} role="progressbar" aria-label={label} aria-valuenow={percent}>
      <div style={{ width: `${percent}%` }} />
    </div>
  );
}
