/* The planted bugs of --standby. */
#include "harness/cluster_plant.h"
#include "harness/sites.h"

#include "broker/partitions/standby/produce_site.h"
#include "catalogue/standby/site_histories.h"
#include "harness/sites_stale.h"
#include "mirror/standby/site_ends.h"

struct plan;

enum sites_plant {
    PLANT_DIVERGENCE_IGNORED = 1000,
    PLANT_RECORDS_BEFORE_CATALOGUE,
    PLANT_STANDBY_ACCEPTS,
    PLANT_DEPOSED_ACCEPTS,
    PLANT_STANDBY_CHANGES_CATALOGUE,
    PLANT_ENDS_NOT_COMPARED,
    PLANT_YIELD_NOT_AWAITED,
    PLANT_SURPLUS_BEGINS_LATE,
    PLANT_CUT_TRANSACTIONS_STAY,
    PLANT_HIGHER_TERM_IGNORED,
    PLANT_PRODUCER_IDS_NOT_SKIPPED,
    PLANT_COMMITS_NOT_REVOKED,
    PLANT_OFFSETS_NOT_RESTORED,
    PLANT_READERS_NOT_HELD,
};

const struct cluster_plant sites_plants[] = {
    {PLANT_DIVERGENCE_IGNORED, "102", "a standby's Fetch does not validate its log"},
    {PLANT_RECORDS_BEFORE_CATALOGUE, "103", "records do not wait for the catalogue"},
    {PLANT_STANDBY_ACCEPTS, "104", "a standby accepts records from clients"},
    {PLANT_DEPOSED_ACCEPTS, "104", "a deposed site accepts records"},
    {PLANT_STANDBY_CHANGES_CATALOGUE, "104", "a standby accepts changes of topics"},
    {PLANT_ENDS_NOT_COMPARED, "105", "a switchover does not wait for the last records"},
    {PLANT_YIELD_NOT_AWAITED, "106", "a standby takes over while the primary is draining"},
    {PLANT_SURPLUS_BEGINS_LATE, "107", "a resync does not save the first replaced record"},
    {PLANT_CUT_TRANSACTIONS_STAY, "108", "a failover leaves transactions open"},
    {PLANT_COMMITS_NOT_REVOKED, "108", "a failover keeps the commit markers that have arrived"},
    {PLANT_OFFSETS_NOT_RESTORED, "108", "a failover keeps the offsets of what it leaves out"},
    {PLANT_READERS_NOT_HELD, "108", "readers at a standby do not wait for the checkpoint"},
    {PLANT_HIGHER_TERM_IGNORED, "110", "a primary ignores a higher term"},
    {PLANT_PRODUCER_IDS_NOT_SKIPPED, "22", "a failover skips no producer IDs"},
    {PLANT_TIERED_BATCH_SKIPPED, "171", "a read from the tier omits its first batch"},
    {PLANT_ERASED_RECORDS_STAY, "172", "a log is rewritten with its erased records"},
    {PLANT_STANDBY_DOES_NOT_MASK, "173", "a standby does not mask"},
    {PLANT_STANDBY_NOT_AWAITED, "181", "a change does not wait for the standby"},
    {PLANT_SITE_LEASE_ENDLESS, "181", "a standby serves without its lease"},
    {PLANT_HOLD_FORGOTTEN, "182", "a view lacks the hold of a restore"},
    {0},
};

static bool planted(enum sites_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(int, wire_encode_request, int16_t api, int16_t version, const void *request,
        struct bytes *out)
{
    const struct wire_fetch_request *r = request;
    if (planted(PLANT_DIVERGENCE_IGNORED) && api == WIRE_FETCH && version == 13)
        for (int32_t i = 0; i < r->topics_n; i++)
            for (int32_t k = 0; k < r->topics[i].partitions_n; k++)
                r->topics[i].partitions[k].last_fetched_epoch = -1;
    return __real_wire_encode_request(api, version, request, out);
}

WRAPPED(int, wire_decode_response, int16_t api, int16_t version, struct slice body, struct arena *a,
        void **out, struct err *err)
{
    int rc = __real_wire_decode_response(api, version, body, a, out, err);
    struct wire_fetch_response *fetch = rc == 0 && api == WIRE_FETCH ? *out : NULL;
    struct wire_site_response *site = rc == 0 && api == WIRE_SITE ? *out : NULL;
    if (planted(PLANT_RECORDS_BEFORE_CATALOGUE) && fetch)
        fetch->catalogue_version = 1;
    if (planted(PLANT_YIELD_NOT_AWAITED) && site && site->role == SITE_DRAINING) {
        site->role = SITE_STANDBY;
        site->has_yielded = true;
    }
    return rc;
}

WRAPPED(bool, produce_site_rejects, struct broker *b, struct produce_part *part)
{
    enum site_role role = b->view->site.status.role;
    if ((planted(PLANT_STANDBY_ACCEPTS) && role == SITE_STANDBY) ||
        (planted(PLANT_DEPOSED_ACCEPTS) && role == SITE_DEPOSED))
        return false;
    return __real_produce_site_rejects(b, part);
}

WRAPPED(void, site_guard, struct plan *p)
{
    if (!planted(PLANT_STANDBY_CHANGES_CATALOGUE))
        __real_site_guard(p);
}

WRAPPED(const site_end *, site_ends_find, const struct site_ends *ends, const site_end *wanted)
{
    return planted(PLANT_ENDS_NOT_COMPARED) ? wanted : __real_site_ends_find(ends, wanted);
}

WRAPPED(int64_t, history_shared_end, const struct local_log *log, struct partition_history primary)
{
    return __real_history_shared_end(log, primary) + planted(PLANT_SURPLUS_BEGINS_LATE);
}

WRAPPED(void, cuts_abort_soon, struct broker *b)
{
    if (!planted(PLANT_CUT_TRANSACTIONS_STAY))
        __real_cuts_abort_soon(b);
}

WRAPPED(void, cuts_lead, struct broker *b, const struct partition *p)
{
    if (!planted(PLANT_CUT_TRANSACTIONS_STAY))
        __real_cuts_lead(b, p);
}

WRAPPED(void, txn_aborted_put_revoked, struct bytes *list, int64_t producer_id,
        int64_t first_offset, int64_t marker_offset)
{
    if (!planted(PLANT_COMMITS_NOT_REVOKED))
        __real_txn_aborted_put_revoked(list, producer_id, first_offset, marker_offset);
}

struct tail_offsets;
WRAPPED(bool, tail_offsets_apply, struct broker *b, struct partition *p, struct tail_offsets *t)
{
    return planted(PLANT_OFFSETS_NOT_RESTORED) || __real_tail_offsets_apply(b, p, t);
}

WRAPPED(bool, checkpoint_view_moved, struct broker *b)
{
    bool has_moved = __real_checkpoint_view_moved(b);
    for (struct map_iter it = {0}; planted(PLANT_READERS_NOT_HELD) && site_copies(&b->view->site) &&
                                   map_next(&b->partitions.topics_by_id, &it);) {
        const struct topic_row *t = it.value;
        for (int32_t i = 0; i < t->partitions_n; i++)
            if (t->partition[i])
                t->partition[i]->checkpoint.holds = false;
    }
    return has_moved;
}

WRAPPED(void, broker_site_hear_term, struct broker *b, int64_t term)
{
    if (!planted(PLANT_HIGHER_TERM_IGNORED))
        __real_broker_site_hear_term(b, term);
}

WRAPPED(void, restoring_raise_producer_ids, struct plan *p, int64_t next)
{
    if (!planted(PLANT_PRODUCER_IDS_NOT_SKIPPED))
        __real_restoring_raise_producer_ids(p, next);
}
