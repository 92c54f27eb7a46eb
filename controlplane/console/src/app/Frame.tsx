// The navigation and the top bar around every view.
import { Fragment, useEffect, useRef } from "react";
import { ROOT, urls } from "../lib/urls";
import { Outage } from "../screens/overview/Outage";
import { Button, Empty, Icon, LinkButton, Text, View } from "../ui";
import { Boundary } from "./Boundary";
import { Brand, ClusterName } from "./Brand";
import { Newcomer } from "./Newcomer";
import { PasswordButton } from "./Password";
import { Link, useLocation } from "./router";
import { Search } from "./Search";
import { SECTIONS } from "./sections";
import { useSession } from "./session";
import { useTheme } from "./theme";
import { TimeZoneButton, useTimeZone } from "./TimeZone";

function Navigation({ current }: { current: string }) {
  return (
    <nav className="sidebar" aria-label="Sections">
      <Link to={urls.overview()} aria-label="Writ">
        <Brand />
      </Link>
      {SECTIONS.map(({ id, label, icon, heading }) => (
        <Fragment key={id}>
          {heading && <span className="sidebar-heading collapsible">{heading}</span>}
          <Link
            to={id ? `${ROOT}/${id}` : ROOT}
            className="sidebar-link"
            title={label}
            aria-current={id === current ? "page" : undefined}
          >
            <Icon name={icon} size={18} />
            <span className="collapsible">{label}</span>
          </Link>
        </Fragment>
      ))}
    </nav>
  );
}

function TopBar({ signOut }: { signOut?: () => void }) {
  const session = useSession();
  const { dark, toggle } = useTheme();
  return (
    <header className="topbar">
      <Search />
      <span className="grow" />
      {session && <ClusterName session={session} />}
      <TimeZoneButton />
      <Button
        kind="quiet"
        icon={dark ? "sun" : "moon"}
        aria-label={`Use the ${dark ? "light" : "dark"} theme`}
        onClick={toggle}
      />
      {session && (
        <span className="principal" title={session.principal ?? undefined}>
          <Icon name="user" />
          <Text clip>{session.name ?? session.principal}</Text>
        </span>
      )}
      <PasswordButton />
      {signOut && <Button kind="quiet" icon="signOut" aria-label="Sign out" onClick={signOut} />}
    </header>
  );
}

function NotFound() {
  return (
    <View title="Not found" command={["--help"]}>
      <Empty
        icon="search"
        title="The console has no view at this address."
        action={<LinkButton to={urls.overview()}>Go to the Overview</LinkButton>}
      />
    </View>
  );
}

export function Frame({ signOut }: { signOut?: () => void }) {
  useTimeZone();
  const { path } = useLocation();
  const current = path[0] ?? "";
  const Screen = SECTIONS.find((section) => section.id === current)?.screen ?? NotFound;
  const lacks = useSession()?.no_permissions;
  const isNewcomer = lacks !== undefined;
  const isClosed = isNewcomer && !(lacks.discovers && ["topics", "changes"].includes(current));
  const main = useRef<HTMLElement>(null);
  const shown = useRef(current);
  // As after loading a page, the keyboard and screen readers continue at the new content.
  useEffect(() => {
    if (shown.current !== current && !main.current?.contains(document.activeElement))
      main.current?.focus({ preventScroll: true });
    shown.current = current;
  }, [current]);
  return (
    <div className="frame">
      <a className="skip" href="#content">
        Skip to the content
      </a>
      <Navigation current={current} />
      <TopBar signOut={signOut} />
      <main id="content" ref={main} tabIndex={-1}>
        {!isNewcomer && <Outage />}
        <Boundary key={current}>{isClosed ? <Newcomer /> : <Screen />}</Boundary>
      </main>
    </div>
  );
}
