// Generated from controlplane/bodies by the build target docs. Do not edit.
import type { Num } from "./json";

export interface AccessChange {
  text: string;
  change: "gains" | "loses" | "keeps" | "lacks";
  who: string;
  operations: string[];
  resource: "topic" | "group" | "transactional_id" | "cluster" | "team" | "pseudonym";
  name: string;
  document: string;
  needs_approval: boolean;
}

export interface DeadLetters {
  name: string;
  topic: string;
  group: string;
  webhook?: string;
  records: Num;
  accuracy: "exact" | "at-least" | "at-most" | "estimate";
  revision: string;
  reasons: "readable" | "masked" | "denied";
}

export interface DeadLettersList {
  items: DeadLetters[];
  next: string | null;
  total: number;
  records: Num;
  accuracy: "exact" | "at-least" | "at-most" | "estimate";
  missing: number[];
}

export interface RecordCount {
  name: string;
  records: Num;
  accuracy: "exact" | "at-least" | "at-most" | "estimate";
}

export interface QuarantineList {
  items: RecordCount[];
  next: string | null;
  total: number;
  records: Num;
  accuracy: "exact" | "at-least" | "at-most" | "estimate";
  missing: number[];
}

export interface ErasureSummary {
  id: Num;
  reference: string | null;
  by: "subject" | "offsets";
  requester: string | null;
  approver: string | null;
  records: Num;
  kind?: string;
  subjects?: number;
  state: "removing" | "checking" | "awaiting-backups" | "done";
  created_at: string;
  done_at: string | null;
}

export interface ErasedTopic {
  name: string | null;
  partitions: number;
  records: Num;
}

export interface ErasureGap {
  topic: string | null;
  partition: number | null;
  reason: string | null;
  records: number;
}

export interface ErasureParts {
  logs: boolean;
  tier: boolean;
  attachments: boolean;
  ledger: boolean;
  index: boolean;
}

export interface ErasureNode {
  node: number;
  state: string | null;
  parts: ErasureParts;
}

export interface UnreachedCopy {
  code: string;
  detail: string;
}

export interface Erasure {
  id: Num;
  reference: string | null;
  by: "subject" | "offsets";
  requester: string | null;
  approver: string | null;
  records: Num;
  kind?: string;
  subjects?: number;
  state: "removing" | "checking" | "awaiting-backups" | "done";
  created_at: string;
  done_at: string | null;
  topics: ErasedTopic[];
  not_covered: ErasureGap[];
  nodes: ErasureNode[];
  standby: "waiting" | "confirmed" | "incomplete" | null;
  last_search: "waiting" | "clean";
  awaited_backups: string[];
  waiting_for: string | null;
  out_of_reach: UnreachedCopy[];
}

export interface SchemaField {
  name: string;
  path: string[];
  depth: number;
  type: string;
  required: boolean;
  description?: string;
  rules: string[];
}

export interface SchemaFields {
  fields: SchemaField[];
  truncated: boolean;
}

export interface TopicFields {
  value?: SchemaFields;
  key?: SchemaFields;
}

export interface FindingUnknown {
  node: number;
  reason: string;
}

export interface FindingObject {
  name: string;
  cause: string | null;
  detail: string;
  command: string;
  due_at: string | null;
}

export interface Finding {
  code: string;
  severity: "critical" | "warning";
  kind: string;
  meaning: string;
  advice: string;
  objects: FindingObject[];
  total: number;
}

export interface FindingAcceptance {
  code: string;
  kind: string;
  name: string;
  reason: string;
  by: string;
  at: string;
  state: "applies" | "unused" | "unknown";
}

export interface SharedPseudonym {
  kind: string;
  teams: string[];
}

export interface Omission {
  list: string;
  subject: string | null;
  count: number;
  kind: "exact" | "at-least" | "unexamined";
}

export interface FindingList {
  unknown: FindingUnknown[];
  items: Finding[];
  accepted: FindingAcceptance[];
  shared_pseudonyms?: SharedPseudonym[];
  hidden: number;
  omitted?: Omission[];
}

export interface HealthVerdict {
  state: "ok" | "idle" | "unknown" | "warning" | "critical";
  label: string;
  detail: string | null;
}

export interface LinkReason {
  code: string;
  detail: string;
}

export interface SitePartner {
  role: "primary" | "preparing" | "draining" | "frozen" | "standby" | "taking-over" | "deposed";
  term: number;
  accepts_writes: boolean;
  responds: boolean;
  age_seconds: number;
  links_back: boolean;
  level: number;
  catalogue_version: number;
}

export interface SiteUncopied {
  seconds: number | null;
  records: number;
  catalogue_versions: number | null;
  unknown_partitions: number;
  incomplete_topics: string[];
}

export interface Site {
  role: "primary" | "preparing" | "draining" | "frozen" | "standby" | "taking-over" | "deposed";
  term: number;
  accepts_writes: boolean;
  has_yielded: boolean;
  is_resyncing: boolean;
  resynced_until: string | null;
  version: number;
  since: string | null;
  link: string | null;
  max_pause_seconds: number | null;
  has_handed_over: boolean;
  shared_addresses: string[];
  closed_listeners?: string[];
  waiting?: LinkReason | null;
  partner?: SitePartner | null;
  uncopied?: SiteUncopied | null;
}

export interface LinkRule {
  finished: boolean;
  age_seconds: number | null;
  at_source: number;
  left_out: number;
  problem: LinkReason | null;
}

export interface LinkRules {
  acls?: LinkRule;
  quotas?: LinkRule;
  schemas?: LinkRule;
}

export interface WaitingProducer {
  principal: string;
  client_id: string;
  seconds: number;
}

export interface LinkGaps {
  count: number;
  offsets: Num;
  partition: number;
  first_offset: Num;
  last_offset: Num;
  at: string;
  detail: string;
}

export interface LinkedTopic {
  name: string;
  state: "absent" | "following" | "stopped" | "promoting" | "sealed" | "promoted" | "reverting" | "reverted";
  health: HealthVerdict;
  lag_seconds: number | null;
  lag_records: Num | null;
  unknown: string | null;
  problem: LinkReason | null;
  waiting: LinkReason | null;
  waiting_producer?: WaitingProducer;
  partitions?: number;
  version?: number;
  since?: string;
  until?: string | null;
  forced?: boolean;
  gaps?: LinkGaps | null;
  writes_denied?: boolean;
  promoted_offsets?: number[];
}

export interface LinkStatus {
  name: string;
  source_cluster_id: string | null;
  node: number | null;
  health: HealthVerdict;
  site?: Site;
  problem: LinkReason | null;
  lag_seconds: number | null;
  lag_records: Num | null;
  groups: number | null;
  offsets_age_seconds: number | null;
  rules?: LinkRules;
  missing: number[];
  topics: LinkedTopic[];
}

export interface LinkUnknown {
  code: string;
  detail: string;
}

export interface LinkProgress {
  topics: number;
  promoted: number;
  groups: number;
  moved: number;
}

export interface LinkStep {
  code: string;
  text: string;
  command: string | null;
  groups?: string[];
  topics?: string[];
}

export interface LinkGroup {
  name: string;
  state: "source" | "stopped" | "ready" | "moved" | "both" | "diverged" | "unselected" | "unknown";
  unknown: string | null;
  topics: string[];
}

export interface LinkProducer {
  name: string | null;
  client_id: string | null;
  state: "source" | "both" | "waiting" | "rejected" | "moved" | "quiet" | "unknown";
  last_seen: string;
}

export interface LinkTopicProducers {
  name: string;
  state: "absent" | "following" | "stopped" | "promoting" | "sealed" | "promoted" | "reverting" | "reverted";
  producers: "source" | "both" | "waiting" | "rejected" | "moved" | "quiet" | "unknown";
  last_record_seconds: number | null;
  unknown: string | null;
  producers_here: LinkProducer[];
}

export interface LinkTeam {
  team: string | null;
  groups_hidden: boolean;
  progress: LinkProgress;
  next: LinkStep[];
  groups: LinkGroup[];
  topics: LinkTopicProducers[];
}

export interface LinkApplications {
  name: string;
  missing: number[];
  unknown: LinkUnknown[];
  progress: LinkProgress;
  teams: LinkTeam[];
  next: LinkStep[];
}

export interface LinkSource {
  kind: string;
  servers: string[];
}

export interface LinkDocument {
  source: LinkSource;
  topics?: string[];
  groups?: string[];
  follow?: string[];
  registry?: string;
}

export interface StoredLink {
  name: string;
  document: LinkDocument;
}

export interface OverdueVerdict {
  topic: string;
  code: string;
  path: string;
  detail: string;
}

export interface OverdueItem {
  service: string;
  team: string;
  topic: string;
  partition: number;
  offset: Num;
  id: string | null;
  due: string;
  cause: "unread" | "retrying" | "dead-letter" | "reply-rejected" | "no-reply";
  certain: boolean;
  reason: string | null;
  group: string | null;
  verdict: OverdueVerdict | null;
  trace_id: string | null;
}

export interface OverdueRelation {
  service: string;
  team: string;
  to: string;
  with: string[];
  within_ms: number;
  masked?: boolean;
  node: number | null;
  state: "checking" | "starting" | "waiting" | "stopped" | "unavailable";
  why: string | null;
  since: string | null;
  began: "declared" | "restored" | "history" | "reset" | null;
  checked: string | null;
  overdue: number | null;
  unknown: number | null;
  pending: number | null;
  without_id: number | null;
}

export interface OverdueList {
  items: OverdueItem[];
  next: string | null;
  overdue: number;
  unknown: number;
  pending: number;
  without_id: number;
  complete: boolean;
  hidden: string[];
  relations: OverdueRelation[];
}

export interface OverdueDismissal {
  service: string;
  topic: string;
  partition: number;
  offset: Num;
  reason: string;
}
