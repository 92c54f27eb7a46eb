/* Bugs of the group room for the simulated cluster to find; cluster_plant.c lists them. */
#include "harness/cluster_plant.h"

#include "group/modern.h"

WRAPPED(int, group_shard_load, struct group_shard *s, struct slice batch, struct err *err)
{
    if (cluster_planted(PLANT_GROUP_HALF_LOADED) && hash_bytes(batch, 7) % 2 == 0)
        return 0;
    return __real_group_shard_load(s, batch, err);
}

WRAPPED(void, group_shard_committed, struct group_shard *s, int64_t high_watermark, int64_t now_ms,
        struct group_out *out)
{
    bool early = cluster_planted(PLANT_GROUP_SHOWS_UNCOMMITTED);
    __real_group_shard_committed(s, early ? INT64_MAX : high_watermark, now_ms, out);
}

WRAPPED(int16_t, members_may_commit, struct group *g, const struct group_commit *c)
{
    int16_t answer = __real_members_may_commit(g, c);
    return cluster_planted(PLANT_OLD_GENERATION_COMMITS) && answer == WIRE_E_ILLEGAL_GENERATION
               ? 0
               : answer;
}

WRAPPED(void, group_sync, struct group_shard *s, const struct group_call *call,
        const struct wire_sync_group_request *req, int64_t now_ms, struct group_out *out)
{
    __real_group_sync(s, call, req, now_ms, out);
    struct group *g = group_find(s, req->group_id);
    if (cluster_planted(PLANT_ASSIGNMENT_TOLD_EARLY) && g && g->storing) {
        members_stored(g, g->generation, true, out);
        g->told_begun++; /* it is told again when it is committed */
    }
}

WRAPPED(void, members_resign, struct group *g, struct group_out *out)
{
    if (!cluster_planted(PLANT_COORDINATOR_GOES_SILENTLY))
        __real_members_resign(g, out);
}

WRAPPED(void, members_tick, struct group_shard *s, struct group_out *out)
{
    if (!cluster_planted(PLANT_DEAD_MEMBERS_AWAITED))
        __real_members_tick(s, out);
}

/* ---- the new protocol ---- */

WRAPPED(bool, reconcile, struct member *m, enum claims claims)
{
    if (!cluster_planted(PLANT_REVOCATION_NOT_AWAITED))
        return __real_reconcile(m, claims);
    ownership_claim_begin(m);
    ownership_claim_end(m);
    return __real_reconcile(m, CLAIMS_FINAL);
}

WRAPPED(bool, reconcile_would_move, const struct member *m)
{
    return !cluster_planted(PLANT_CLASSIC_NOT_CALLED) && __real_reconcile_would_move(m);
}

WRAPPED(void, group_consumer_heartbeat, struct group_shard *s, const struct group_call *call,
        const struct wire_consumer_group_heartbeat_request *req, int64_t now_ms, struct arena *a,
        struct wire_consumer_group_heartbeat_response *resp, struct group_out *out)
{
    uint64_t committed_seq = s->store->committed_seq;
    if (cluster_planted(PLANT_EPOCH_TOLD_EARLY))
        s->store->committed_seq = UINT64_MAX;
    __real_group_consumer_heartbeat(s, call, req, now_ms, a, resp, out);
    s->store->committed_seq = committed_seq;
}

WRAPPED(int16_t, modern_may_commit, struct member *m, const struct group_commit *c)
{
    if (cluster_planted(PLANT_STALE_EPOCH_COMMITS) && c->generation <= m->modern->epoch)
        return 0;
    return __real_modern_may_commit(m, c);
}

static bool forgets; /* during the call that has the bug */

WRAPPED(void, ownership_give, struct member *m, struct part p, int32_t since, bool revoking)
{
    if (!forgets)
        __real_ownership_give(m, p, since, revoking);
}

WRAPPED(void, modern_loaded, struct group_shard *s)
{
    forgets = cluster_planted(PLANT_HOLDINGS_NOT_LOADED);
    __real_modern_loaded(s);
    forgets = false;
}

WRAPPED(int16_t, mixed_upgrade, struct group *g, struct group_out *out, const char **why)
{
    forgets = cluster_planted(PLANT_HOLDINGS_NOT_TAKEN_OVER);
    int16_t error = __real_mixed_upgrade(g, out, why);
    forgets = false;
    return error;
}
