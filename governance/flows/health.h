/* The health that the API reports for a node, partition, topic or group, and the rules for
 * consumers. api/health/health.h has the rules that need the catalogue. */
#ifndef FLOWS_HEALTH_H
#define FLOWS_HEALTH_H

#include "base/json.h"

enum {
    HEALTH_BEHIND_MS = 60000,        /* the age of an unread record that deserves attention */
    HEALTH_RECENT_COMMIT_MS = 60000, /* so long, a commit shows that somebody is reading */
};

/* In ascending order of urgency. */
enum health_state { HEALTH_OK, HEALTH_IDLE, HEALTH_UNKNOWN, HEALTH_WARNING, HEALTH_CRITICAL };

struct health {
    enum health_state state;
    const char *label, *detail; /* static; the detail may be NULL */
};

const char *health_state_name(enum health_state state);
bool health_is_problem(enum health_state state);
void health_put(struct json_writer *w, const char *name, struct health h);

struct health_group {
    const char *state; /* as Kafka names it */
    size_t members;
    bool has_controller, is_measured, has_webhook, has_recent_commit;
    bool has_recent_reset;
    bool is_dormant;               /* it has been unused for offsets-retention */
    bool is_out_of_range;          /* a committed offset is before the start or beyond the end */
    uint64_t unknown, uncommitted; /* partitions whose end is unknown, or without any commit */
    int64_t lag_ms;                /* -1: unknown */
};
struct health health_of_group(const struct health_group *g);
bool health_is_behind(int64_t lag_ms);

#endif
