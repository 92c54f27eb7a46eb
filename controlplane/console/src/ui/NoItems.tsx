// An empty list. The node filters lists by the user's permissions, so it need not mean that there is nothing.
import type { ReactNode } from "react";
import { useSession } from "../app/session";
import type { IconName } from "./Icon";
import { Empty } from "./States";

interface NoItemsProps {
  /** In the plural: "completed erasures". */
  what: string;
  /** For a user from whom nothing is hidden. By default, "There are no" and `what`. */
  title?: string;
  icon?: IconName;
  /** The nodes that did not respond. */
  missing?: readonly number[];
  action?: ReactNode;
  children?: ReactNode;
}

export function NoItems({ what, title = `There are no ${what}`, icon, missing, ...rest }: NoItemsProps) {
  const seesAll = useSession()?.sees_all;
  if (seesAll && !missing?.length) return <Empty icon={icon} title={title} {...rest} />;
  const where = missing?.length ? "The nodes that responded have" : "There are";
  const visible = seesAll ? "" : " that you may see";
  return <Empty icon={icon === "ok" ? "info" : icon} title={`${where} no ${what}${visible}`} {...rest} />;
}
