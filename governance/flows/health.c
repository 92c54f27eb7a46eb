#include "flows/health.h"

const char *health_state_name(enum health_state state)
{
    static const char *const names[] = {"ok", "idle", "unknown", "warning", "critical"};
    return names[state];
}

bool health_is_problem(enum health_state state)
{
    return state >= HEALTH_UNKNOWN;
}

void health_put(struct json_writer *w, const char *name, struct health h)
{
    json_name(w, name);
    json_begin_object(w);
    json_member_cstr(w, "state", health_state_name(h.state));
    json_member_cstr(w, "label", h.label);
    json_member_cstr(w, "detail", h.detail);
    json_end_object(w);
}

bool health_is_behind(int64_t lag_ms)
{
    return lag_ms >= HEALTH_BEHIND_MS;
}

static const char since_reset[] = "No consumer seems to run: the group has no members, and none "
                                  "has committed since the offsets were reset.";

static const char *why_behind(const struct health_group *g)
{
    if (g->has_recent_commit)
        return "It has committed within the last minute, but a record has waited longer.";
    if (g->members > 0 || g->has_webhook)
        return "A record has waited for more than a minute, and nothing was committed in that "
               "time. Check that its consumers work.";
    if (g->has_recent_reset)
        return since_reset;
    return "No consumer seems to run: the group has no members, and none has committed in the last "
           "minute. A record has waited longer.";
}

/* Consumers over HTTP, and those that assign partitions themselves, are not members. */
static struct health health_without_members(const struct health_group *g)
{
    if (g->has_webhook)
        return (struct health){HEALTH_IDLE, "webhook", "A webhook delivers this group's records."};
    if (g->has_recent_commit)
        return (struct health){HEALTH_OK, "recently active",
                               "It has committed within the last minute. Consumers that use HTTP "
                               "or assign partitions themselves do not join as members."};
    if (g->has_recent_reset)
        return (struct health){HEALTH_IDLE, "idle", since_reset};
    if (g->lag_ms < 0)
        return (struct health){HEALTH_IDLE, "idle",
                               "Nothing was committed in the last minute, and records of unknown "
                               "age are waiting. They may have no timestamp."};
    return (struct health){HEALTH_IDLE, "idle",
                           "Nothing was committed in the last minute, and no record has waited "
                           "that long. A consumer over HTTP may be waiting for records."};
}

static struct health health_of_progress(const struct health_group *g)
{
    if (!g->has_controller)
        return (struct health){HEALTH_UNKNOWN, "unknown",
                               "Its coordinator has no controller, so commits may fail and these "
                               "figures may be out of date."};
    if (g->is_dormant)
        return (struct health){HEALTH_IDLE, "unused",
                               "It has been unused for offsets-retention, and raises no alarms. "
                               "It keeps its offsets, and can continue where it stopped."};
    if (g->uncommitted > 0 && g->members > 0)
        return (struct health){HEALTH_WARNING, "never committed",
                               "A member has a partition with records, and has never committed an "
                               "offset there. It may be stuck, or may have started at the end."};
    if (health_is_behind(g->lag_ms))
        return (struct health){HEALTH_WARNING, "behind", why_behind(g)};
    if (!g->is_measured)
        return (struct health){HEALTH_UNKNOWN, "lag unknown", "Its lag has not been measured."};
    if (g->unknown > 0)
        return (struct health){HEALTH_UNKNOWN, "lag unknown",
                               "Some of its partitions have no leader that responds."};
    if (g->uncommitted > 0)
        return (struct health){HEALTH_UNKNOWN, "lag unknown",
                               "It has no members, and no committed offset in a partition that has "
                               "records. They may be unread, or it may have started at the end."};
    if (g->members == 0)
        return health_without_members(g);
    if (strcmp(g->state, "Stable") != 0)
        return (struct health){HEALTH_WARNING, "rebalancing",
                               "Its partitions are being assigned. If this lasts, members are slow "
                               "or keep joining and leaving."};
    return (struct health){HEALTH_OK, "active", NULL};
}

/* This is no warning, because what was deleted may have been only a transaction marker. */
struct health health_of_group(const struct health_group *g)
{
    struct health h = health_of_progress(g);
    if (g->is_out_of_range && !health_is_problem(h.state))
        h.detail = "A committed offset is outside its partition's records. Unread records may have "
                   "been deleted, or the offset is beyond the end.";
    return h;
}
