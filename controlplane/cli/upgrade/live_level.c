/* Nodes before 0.8.0 do not report the cluster level, so it is derived. The first rule that applies
 * decides:
 *
 * 1. A ready node of release 0.8.0 or later proves the level, because it does not serve below it.
 * 2. A node of a release before 0.7.0 disproves it.
 * 3. If all nodes are ready, their controller has raised the level.
 * 4. Otherwise the audit log tells to which level it rose last. */
#include "cli/upgrade/live_level.h"

#define REMEDY                                                                                     \
    "upgrade to " RELEASE_LIVE " first, or stop all nodes and then start them with the new "       \
    "release"

static bool runs_older(const struct waiting_node *n)
{
    return n->answers && release_is_before(&n->runs, RELEASE_LIVE);
}

static bool proves_level(const struct waiting_node *n)
{
    return n->is_ready && !release_is_before(&n->runs, RELEASE_AFTER_LIVE);
}

/* 0 if the level has never risen; -1 if the audit log cannot be read. */
static int64_t audited_level(const struct cli *c)
{
    struct answer a;
    struct json_doc d = {0};
    int64_t level = -1;
    if (answer_get(c, "GET", "/v1/audit?action=cluster.level&limit=1", NULL, &a) == 0 &&
        json_parse(&d, bytes_slice(&a.body), NULL, NULL) == 0) {
        uint32_t at = json_at(&d, 0, SLICE_LIT("/items/0/detail/level"));
        if (at == JSON_NONE || !json_int64(&d, at, &level))
            level = 0;
    }
    json_free(&d);
    answer_free(&a);
    return level;
}

enum live_level live_level_find(const struct cli *c, const struct waiting_node *nodes, size_t n,
                                char why[WAITING_WHY_BYTES])
{
    const struct waiting_node *older = NULL, *absent = NULL;
    for (const struct waiting_node *node = nodes; node < nodes + n; node++) {
        if (node->gone)
            continue;
        if (proves_level(node))
            return LIVE_LEVEL_REACHED;
        older = !older && runs_older(node) ? node : older;
        absent = !absent && !node->is_ready ? node : absent;
    }
    if (older) {
        (void)snprintf(
            why, WAITING_WHY_BYTES,
            "node %d runs release %s, and a running cluster can be upgraded only from " RELEASE_LIVE
            ": " REMEDY,
            older->id, older->runs.version);
        return LIVE_LEVEL_OLDER_NODE;
    }
    int64_t level = absent ? audited_level(c) : RELEASE_LIVE_LEVEL;
    if (level >= RELEASE_LIVE_LEVEL)
        return LIVE_LEVEL_REACHED;
    if (level < 0) {
        (void)snprintf(why, WAITING_WHY_BYTES,
                       "node %d is not ready, and the cluster's level cannot be read", absent->id);
        return LIVE_LEVEL_UNKNOWN;
    }
    (void)snprintf(
        why, WAITING_WHY_BYTES,
        "node %d is not ready, and the cluster has not reached the level of release " RELEASE_LIVE
        ": " REMEDY,
        absent->id);
    return LIVE_LEVEL_ABSENT_NODE;
}
