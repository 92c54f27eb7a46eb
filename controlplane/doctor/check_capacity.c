/* Checks of disks and limits. Each node estimates when it will reach them (usage.h). */
#include "doctor/checks.h"

static const char *amount_text(struct examination *e, enum usage_limit limit, int64_t amount)
{
    static const char *const units[] = {"KiB", "MiB", "GiB", "TiB"};
    if (usage_row(limit)->unit == USAGE_IN_COUNT)
        return arena_printf(e->arena, "%lld", (long long)amount);
    double scaled = (double)amount / 1024;
    size_t i = 0;
    for (; scaled >= 1024 && i + 1 < sizeof units / sizeof *units; i++)
        scaled /= 1024;
    return arena_printf(e->arena, "%.1f %s", scaled, units[i]);
}

static const char *forecast_text(struct examination *e, const struct reported *r)
{
    int64_t left_ms = reported_int(r, "left_ms"), observed_ms = reported_int(r, "observed_ms");
    if (reported_int(r, "used") >= reported_int(r, "most"))
        return "the limit has been reached";
    if (left_ms >= 0)
        return arena_printf(e->arena,
                            "at the rate of the last %s, the limit is reached in about %s",
                            entry_duration(e, observed_ms), entry_duration(e, left_ms));
    if (observed_ms < TREND_SPAN_MIN_MS)
        return "there is no estimate yet, because the node has just started";
    return arena_printf(e->arena, "it has not grown steadily in the last %s",
                        entry_duration(e, observed_ms));
}

static void add_if_approaching(struct examination *e, const struct reported *r,
                               enum usage_limit limit, struct slice name, struct slice cause)
{
    int64_t left_ms = reported_int(r, "left_ms");
    if (!reported_is(r, "is_near") && !reported_is(r, "is_soon"))
        return;
    struct finding_entry *entry =
        entry_add(e, name, cause, "%.*s%s%s of %s used; %s", (int)cause.n,
                  cause.n ? (const char *)cause.p : "", cause.n ? " has " : "",
                  amount_text(e, limit, reported_int(r, "used")),
                  amount_text(e, limit, reported_int(r, "most")), forecast_text(e, r));
    const char *team = json_get_cstr(r->doc, 0, "largest_team", e->arena);
    if (limit == USAGE_DISK && *team)
        entry->usage = arena_printf(e->arena, "; the team with the most bytes is %s", team);
    entry->command = usage_row(limit)->command;
    entry->due_ms = left_ms >= 0 && left_ms < INT64_MAX / 2 ? e->now_ms + left_ms : 0;
}

static bool next_of_limit(const struct examination *e, struct reported *r, enum usage_limit limit)
{
    while (reported_next(e, r))
        if (json_string_is(r->doc, json_find(r->doc, r->item, "name"),
                           slice_str(usage_row(limit)->name)))
            return true;
    return false;
}

void check_disks(struct examination *e)
{
    for (struct reported r = {.list = "limits"}; next_of_limit(e, &r, USAGE_DISK);)
        add_if_approaching(e, &r, USAGE_DISK, entry_node_name(e, r.node), SLICE_NULL);
}

/* All nodes follow the cluster's limits, but one that has restarted has a shorter history. */
static void check_cluster_limit(struct examination *e, enum usage_limit limit)
{
    struct reported best = {0};
    for (struct reported r = {.list = "limits"}; next_of_limit(e, &r, limit);) {
        int urgency = reported_is(&r, "is_soon") - (best.doc && reported_is(&best, "is_soon"));
        if (!best.doc || urgency > 0 ||
            (urgency == 0 && reported_int(&r, "observed_ms") > reported_int(&best, "observed_ms")))
            best = r;
    }
    if (best.doc)
        add_if_approaching(e, &best, limit, slice_str(usage_row(limit)->name), SLICE_NULL);
}

static bool is_reported_full(const struct reported *r, enum usage_limit limit)
{
    JSON_EACH (item, r->doc, json_find(r->doc, 0, "full_limits"))
        if (json_string_is(r->doc, json_find(r->doc, item, "name"),
                           slice_str(usage_row(limit)->name)))
            return true;
    return false;
}

static void check_full_limits(struct examination *e)
{
    for (struct reported r = {.list = "full_limits"}; reported_next(e, &r);) {
        struct finding_entry *entry =
            entry_add(e, slice_str(reported_text(e, &r, "name")), entry_node_cause(e, r.node),
                      "it is full on node %d, so its largest holder is refused", r.node);
        entry->usage =
            arena_printf(e->arena, ": in the team %s, %s holds %lld of %lld",
                         reported_text(e, &r, "team"), reported_text(e, &r, "holder"),
                         (long long)reported_int(&r, "held"), (long long)reported_int(&r, "most"));
        entry->command = "writ get teams -o json";
    }
}

void check_limits(struct examination *e)
{
    check_full_limits(e);
    for (enum usage_limit limit = 0; limit < USAGE_LIMITS; limit++) {
        if (usage_row(limit)->scope == USAGE_OF_CLUSTER)
            check_cluster_limit(e, limit);
        else if (limit != USAGE_DISK)
            for (struct reported r = {.list = "limits"}; next_of_limit(e, &r, limit);)
                if (!is_reported_full(&r, limit))
                    add_if_approaching(e, &r, limit, slice_str(usage_row(limit)->name),
                                       entry_node_cause(e, r.node));
    }
}
