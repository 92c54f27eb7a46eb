/* What only a node knows about itself. Each node sends it as a JSON object with these members, and
 * readers tolerate missing or unknown ones:
 *
 *   "settings"   [{"name", "value", "is_common"}]; is_common: it should be equal on all nodes
 *   "listeners"  [{"name", "address", "is_plaintext", "is_anonymous"}]
 *   "expiries"   [{"kind", "name", "end_ms"}]
 *   "limits"     [{"name", "used", "most", "is_near", "is_soon", "left_ms", "observed_ms"}]
 *   "full_limits"   [{"name", "most", "holder", "team", "held"}]: each with its largest holder
 *   "unanswered"    [{"service", "team", "topic", "state", "replies"}]: overdue or unknown ones
 *   "largest_team"  the one with the most bytes on the node's disk
 *   "flows"      the flows that the checks need, encoded (flows/encoding.h), in base64url
 *   "has_more_flows"
 *
 * These functions write one item each, or the last two members. */
#ifndef DOCTOR_NODE_REPORT_H
#define DOCTOR_NODE_REPORT_H

#include "base/json.h"
#include "doctor/expiry.h"
#include "doctor/usage.h"
#include "flows/flows.h"

enum { NODE_REPORT_FLOWS_MAX = 10000 };

/* For how long a flow counts after its last activity. A group counts for the longer time only while
 * it still has offsets in the topic. */
enum { FLOW_WRITES_MS = 3600000, FLOW_LOSSES_MS = 86400000 };
enum { FLOW_GROUP_MS = 60000, FLOW_GROUP_WITH_OFFSETS_MS = 86400000 };
bool flow_is_current_group(const struct flow *f, int64_t now_ms);
bool flow_is_anonymous_writer(const struct flow *f, int64_t now_ms);
bool flow_loses_records(const struct flow *f, int64_t now_ms);
/* Counts only under the topic's present partitioner and number of partitions. */
bool flow_misplaces_keys(const struct flow *f, const struct view *v, int64_t now_ms);
bool flow_is_current_signer(const struct flow *f, int64_t now_ms);
/* Is it traffic on a topic that is deprecated now, within the time for which flows are kept? */
bool flow_uses_deprecated_topic(const struct flow *f, const struct view *v, int64_t now_ms);
/* The flow of the same group on a derived topic's parent, if that is current; otherwise NULL. */
const struct flow *flow_of_parent(struct flows *table, const struct view *v, const struct flow *f,
                                  const struct view_topic *derived, int64_t now_ms);

struct reported_listener {
    const char *name, *address;
    bool is_plaintext, is_anonymous;
};

void node_report_setting(struct json_writer *w, const char *name, struct slice value,
                         bool is_common);
void node_report_listener(struct json_writer *w, const struct reported_listener *l);
void node_report_expiry(void *writer, const struct expiry *e);
void node_report_limit(struct json_writer *w, enum usage_limit limit, struct usage u,
                       struct trend_estimate e);
void node_report_flows(struct json_writer *w, struct flows *table, const struct view *v,
                       int64_t now_ms);

#endif
