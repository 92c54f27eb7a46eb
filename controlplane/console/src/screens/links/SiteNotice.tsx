import type { Site } from "../../lib/bodies";
import { urls } from "../../lib/urls";
import { LinkButton, Notice } from "../../ui";

function wording(role: string) {
  if (role === "standby")
    return [
      "accent",
      "This site is a standby",
      "You can read records here. Writes, changes, groups and webhooks are at the primary.",
    ] as const;
  if (role === "deposed")
    return [
      "bad",
      "This site is no longer the primary",
      "It accepts no writes, and its data is out of date until a resync.",
    ] as const;
  return ["warning", "The sites are changing roles", "Writes and changes are paused."] as const;
}

/** Says why the site accepts no writes. */
export function SiteNotice({ site }: { site: Site | undefined }) {
  if (!site || site.accepts_writes) return null;
  const [tone, title, text] = wording(site.role);
  const action = site.link && (
    <LinkButton small to={urls.links({ name: site.link })}>
      See the link
    </LinkButton>
  );
  return (
    <div className="outage">
      <Notice tone={tone} title={title} action={action}>
        {text}
      </Notice>
    </div>
  );
}
