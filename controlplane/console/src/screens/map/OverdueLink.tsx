import { Link } from "../../app/router";
import type { OverdueRelation } from "../../lib/bodies";
import { overdueCount, overdueUrl } from "../../lib/overdue";
import { visible } from "../../lib/text";

const TITLE_LINES_MAX = 10;

/** The count of some relations, which leads to their records. */
export function OverdueLink({ relations }: { relations: readonly OverdueRelation[] }) {
  const { text, tone } = overdueCount(relations);
  const lines = relations
    .slice(0, TITLE_LINES_MAX)
    .map(({ service, to, with: replies }) => visible(`${service} answers ${to} with ${replies.join(" or ")}`));
  return (
    <Link to={overdueUrl(relations)} className={`badge map-overdue ${tone}`} title={lines.join("\n")}>
      <strong>{text}</strong> overdue
    </Link>
  );
}
