// The sections of the console, in the order of the navigation. Each is served at /console/ID.
import type { ComponentType } from "react";
import { Changes } from "../screens/changes/Changes";
import { Cluster } from "../screens/cluster/Cluster";
import { Groups } from "../screens/groups/Groups";
import { Links } from "../screens/links/Links";
import { FlowMap } from "../screens/map/FlowMap";
import { Overview } from "../screens/overview/Overview";
import { Personal } from "../screens/personal/Personal";
import { Records } from "../screens/records/Records";
import { Rejections } from "../screens/rejections/Rejections";
import { Topics } from "../screens/topics/Topics";
import { Trace } from "../screens/trace/Trace";
import { Webhooks } from "../screens/webhooks/Webhooks";
import type { IconName } from "../ui";

export interface Section {
  id: string;
  label: string;
  icon: IconName;
  screen: ComponentType;
  /** Starts a group in the navigation. */
  heading?: string;
}

export const SECTIONS: readonly Section[] = [
  { id: "", label: "Overview", icon: "overview", screen: Overview },
  { id: "map", label: "Map", icon: "map", screen: FlowMap },
  { id: "topics", label: "Topics", icon: "topic", screen: Topics },
  { id: "records", label: "Records", icon: "records", screen: Records, heading: "Investigate" },
  { id: "rejections", label: "Rejections", icon: "rejection", screen: Rejections },
  { id: "trace", label: "Trace", icon: "trace", screen: Trace },
  { id: "groups", label: "Groups", icon: "group", screen: Groups, heading: "Operate" },
  { id: "webhooks", label: "Webhooks", icon: "webhook", screen: Webhooks },
  { id: "links", label: "Links", icon: "inbound", screen: Links },
  { id: "personal", label: "Personal data", icon: "user", screen: Personal },
  { id: "changes", label: "Changes", icon: "changes", screen: Changes },
  { id: "cluster", label: "Cluster", icon: "cluster", screen: Cluster },
];
