/* The scripts of the known faults of a pair of sites. `a` is the first primary. */
#include "harness/sites.h"
#include "harness/tiered.h"

#include "broker/coordinators/groups.h"
#include "broker/partitions/tier/state.h"
#include "broker/partitions/transactions/stable.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/standby/checkpoint.h"

static bool has_exact_checkpoint(struct cluster *a)
{
    return sites->has_started && view_checkpoint(site_view(a->other))->is_exact &&
           sites->consumer[0].committed > 0 && exact_is_in_sync(a) && exact_is_in_sync(a->other);
}

static void cut_sites(struct cluster *a, bool is_cut)
{
    cluster_trace(a, "script: the sites are %s", is_cut ? "cut off" : "connected");
    memset(a->wan.is_cut, is_cut, sizeof a->wan.is_cut);
}

static bool is_primary(struct cluster *c)
{
    return c == sites_primary() && sites->site[c->site].status.role == SITE_PRIMARY;
}

static bool fail_over_to(struct cluster *c)
{
    sites_command(c, (struct request_site){.action = SITE_FAILOVER});
    return script_await(c, is_primary);
}

static void pause_transactors(bool is_paused)
{
    for (int i = SITE_PLACES; i < SITE_PLACES + SITES_TRANSACTORS; i++)
        sites->producer[i].client.is_paused = is_paused;
}

/* The groups, the queue's worker and the transactional producers, which all store positions. */
static void pause_consumers(bool is_paused)
{
    for (int i = 0; i < SITES_GROUPS; i++)
        sites->consumer[i].client.is_paused = is_paused;
    pause_transactors(is_paused);
    sites->worker.client.is_paused = is_paused;
}

/* ---- A failover after a change that the standby has missed ---- */

void script_fail_over_when_cut_off(struct cluster *a)
{
    if (!script_await(a, has_exact_checkpoint))
        return;
    cut_sites(a, true);
    script_wait(a, 8000); /* changes are acknowledged again when the standby's lease has ended */
    if (fail_over_to(a->other))
        script_wait(a, 1000);
}

/* ---- Transactions that arrive compacted ---- */

static bool has_compacted_arrival(struct cluster *a)
{
    (void)a;
    for (const struct site_record *r = sites->record; r <= sites->record + sites->tags_n; r++)
        if (r->transaction && r->transaction->is_acknowledged && r->arrived_compacted)
            return true;
    return false;
}

/* While the standby is cut off, a follower of the primary compacts, and then becomes the leader. */
void script_fail_over_after_compaction(struct cluster *a)
{
    if (!script_await(a, has_exact_checkpoint))
        return;
    cut_sites(a, true);
    script_wait(a, 6000);
    int leader = site_topic(a, PLACE_COMPACTED)->partition[0].leader - 1;
    node_kill(a, &a->node[leader], false);
    script_wait(a, 1500);
    cut_sites(a, false);
    if (!script_await(a, has_compacted_arrival))
        return;
    cut_sites(a, true);
    (void)fail_over_to(a->other);
}

/* ---- Offsets that arrive without their transactions ---- */

static int64_t missed_end; /* of the first transactor's log of groups, when it was paused */

static const struct partition *offsets_leader(struct cluster *c)
{
    const struct view_topic *t = view_topic_by_name(site_view(c), SLICE_LIT(VIEW_GROUPS_TOPIC));
    if (!t)
        return NULL;
    int32_t i =
        group_shard_of(slice_str(sites->producer[SITE_PLACES].client.name), t->partitions_n);
    return t->partition[i].leader > 0 ? site_replica(c, t->partition[i].leader, t, i) : NULL;
}

/* Meanwhile pauses each producer that has not sent its offset. */
static bool has_no_pending_offsets(struct cluster *a)
{
    bool are_paused = true;
    (void)a;
    for (int i = SITE_PLACES; i < SITE_PLACES + SITES_TRANSACTORS; i++) {
        sites->producer[i].client.is_paused |= sites->producer[i].step == PRODUCER_SENDS;
        are_paused &= sites->producer[i].client.is_paused;
    }
    return are_paused;
}

/* Meanwhile makes a rewrite due. */
static bool has_rewritten_offsets(struct cluster *c)
{
    const struct partition *p = offsets_leader(c);
    if (p && p->coordinator)
        p->coordinator->since_rewrite_bytes += BROKER_GROUP_LOG_BYTES;
    return p && plog_start_offset(p->log) >= missed_end;
}

static bool has_copied_rewrite(struct cluster *c)
{
    const struct partition *p = offsets_leader(c), *original = offsets_leader(c->other);
    return p && original && p->high_watermark > plog_start_offset(original->log);
}

/* All transactions of a group fall into a part of the groups' log that the standby misses. */
void script_fail_over_after_rewrite(struct cluster *a)
{
    pause_transactors(true);
    if (script_await(a, has_exact_checkpoint)) {
        cut_sites(a, true);
        pause_transactors(false);
        script_wait(a, 3000);
        (void)script_await(a, has_no_pending_offsets);
        script_wait(a, 500);
        missed_end = offsets_leader(a) ? plog_end_offset(offsets_leader(a)->log) : 0;
        bool is_rewritten = script_await(a, has_rewritten_offsets);
        cut_sites(a, false);
        if (is_rewritten && script_await(a->other, has_copied_rewrite)) {
            cut_sites(a, true);
            (void)fail_over_to(a->other);
        }
    }
    pause_transactors(false);
}

/* ---- A former primary that takes over again before it has caught up ---- */

/* Also true if the leader is cut off, and will get none. */
static bool has_newer_records(const struct cluster *a, enum site_place place)
{
    const struct view_topic *t = site_topic(a, place);
    int32_t index = site_places[place].partition;
    const struct partition *p = site_replica(a, t->partition[index].leader, t, index);
    const struct site_entry *e = p ? site_entry_before(p, p->high_watermark) : NULL;
    return p && (a->wan.is_cut[t->partition[index].leader - 1] || (e && e->append->term > 0));
}

static bool has_begun_to_copy(struct cluster *a)
{
    return has_newer_records(a, PLACE_FIRST) && has_newer_records(a, PLACE_SECOND) &&
           has_newer_records(a, PLACE_QUEUE);
}

static bool has_resynced(struct cluster *a)
{
    return sites->site[a->site].status.role == SITE_STANDBY;
}

/* One partition of the groups' log then keeps what the site has written itself. */
static void cut_coordinator(struct cluster *a)
{
    const struct view_topic *t = view_topic_by_name(site_view(a), SLICE_LIT(VIEW_GROUPS_TOPIC));
    int32_t leader = t->partition[cluster_random(a, (uint64_t)t->partitions_n)].leader;
    if (leader > 0)
        a->wan.is_cut[leader - 1] = true;
}

/* The first primary stores positions that the standby does not get. After the failover, its resync
 * replaces the records below these positions, and it takes over before the positions are copied. */
void script_fail_back_early(struct cluster *a)
{
    sites->worker.client.is_paused = true;
    if (!script_await(a, has_exact_checkpoint))
        return;
    script_wait(a, 2000);
    cut_sites(a, true);
    sites->worker.client.is_paused = false;
    script_wait(a, 3000);
    pause_consumers(true);
    if (fail_over_to(a->other)) {
        cut_sites(a, false);
        if (script_await(a, has_resynced))
            cut_coordinator(a);
        if (script_await(a, has_begun_to_copy)) {
            cut_sites(a, true);
            (void)fail_over_to(a);
        }
    }
    pause_consumers(false);
}

/* ---- Records of a primary whose whole term is abandoned ---- */

static bool has_mask(struct cluster *c)
{
    return view_mask_origin(site_view(c), site_topic(c, PLACE_FIRST)) != NULL;
}

/* The first primary returns with a longer log and without the mask. Its change of history then lies
 * above the other site's records, which stay until their leader can fetch. */
void script_abandon_masked_term(struct cluster *a)
{
    struct cluster *b = a->other;
    if (!script_await(a, has_exact_checkpoint) || has_mask(a))
        return;
    cut_sites(a, true);
    script_wait(a, 2000);
    if (has_mask(a) || !fail_over_to(b))
        return;
    for (int tries = 0; tries < 10 && !has_mask(b); tries++) {
        sites_change_topic(b, PLACE_FIRST);
        script_wait(a, 100);
    }
    script_wait(a, 1000);
    cut_sites(a, false);
    if (!script_await(a, has_resynced))
        return;
    cut_sites(a, true);
    if (!fail_over_to(a))
        return;
    int32_t leader = site_topic(b, PLACE_FIRST)->partition[0].leader;
    if (leader > 0)
        b->wan.is_cut[leader - 1] = true;
    cut_sites(a, false);
    if (script_await(b, has_resynced))
        script_wait(a, 3000);
}

void script_fail_back_without_mask(struct cluster *a)
{
    script_abandon_masked_term(a);
    if (has_resynced(a->other) && fail_over_to(a->other))
        script_wait(a, 3000);
}

/* ---- A copy that begins again beyond its tier ---- */

static const struct partition *trimmed_leader(struct cluster *c)
{
    const struct view_topic *t = site_topic(c, PLACE_TRIMMED);
    return t && t->partition[0].leader > 0 ? site_replica(c, t->partition[0].leader, t, 0) : NULL;
}

static bool has_tiered_records(struct cluster *c)
{
    const struct partition *p = trimmed_leader(c);
    return p && partition_tier_row(p).end > partition_tier_row(p).start;
}

static bool begins_beyond_tier(struct cluster *c)
{
    const struct partition *p = trimmed_leader(c);
    return p && plog_start_offset(p->log) > partition_tier_row(p).end;
}

static void keep_store_well(struct cluster *c)
{
    c->tiered->store.fault = STORE_WELL;
    c->tiered->store.until_us = INT64_MAX;
}

/* A deletion would remove a gap before a reader meets it. */
static void pause_deletions(bool is_paused)
{
    sites->trimmer.is_paused = sites->producer[PLACE_TRIMMED].client.is_paused = is_paused;
}

/* A new leader's rebuild waits for earlier deletions to settle, then for the next tick, and at most
 * one more for its commit. */
static void fail_over_beyond_tier(struct cluster *c)
{
    pause_deletions(true);
    if (fail_over_to(c))
        script_wait(c->site == 0 ? c : c->other, TIER_SETTLE_MS + 2 * TIER_TICK_MS);
    if (begins_beyond_tier(c))
        cluster_violation(c, "the log still begins beyond its tier");
}

/* Meanwhile delays the leader's commits, except one for which its log waits. */
static bool begins_before_commit(struct cluster *c)
{
    const struct partition *p = trimmed_leader(c);
    if (p && p->tier) {
        struct broker *b = c->node[p->view->leader - 1].broker;
        bool is_awaited = p->tier->is_cutting && p->tier->proposal.state == PROPOSAL_READY;
        b->partitions.tiering->commit_again_ms = b->now_ms + (is_awaited ? 0 : 1000);
    }
    return begins_beyond_tier(c);
}

/* The leader is lost before it has committed the new start to the tier. */
void script_lose_leader_after_reset(struct cluster *a)
{
    struct cluster *b = a->other;
    keep_store_well(b);
    if (!script_await(a, has_exact_checkpoint) || !script_await(b, has_tiered_records))
        return;
    cut_sites(a, true);
    script_wait(a, 8000);
    cut_sites(a, false);
    if (!script_await(b, begins_before_commit))
        return;
    script_wait(a, 20);
    cut_sites(a, true);
    int32_t leader = site_topic(b, PLACE_TRIMMED)->partition[0].leader;
    if (leader > 0)
        node_kill(b, &b->node[leader - 1], false);
    fail_over_beyond_tier(b);
    pause_deletions(false);
}

/* Removes the objects before the one that has the start, as a sweep would. */
static void remove_deleted_objects(struct sim_store *s, const struct tier_leader *l)
{
    bool has_passed_start = l->row.start == l->row.end;
    size_t prefix_n = strlen(l->prefix);
    int64_t first = l->row.start;
    struct tier_entry e;
    for (size_t at = s->n; at-- > 0;) {
        struct sim_object *o = s->object[at];
        if (strncmp(o->name, l->prefix, prefix_n) != 0 ||
            !tier_name_parse(slice_str(o->name + prefix_n), &e) || e.level != TIER_LEVEL_OBJECT ||
            e.first > first)
            continue;
        first = has_passed_start ? first : e.first;
        has_passed_start = true;
        o->is_lost |= e.first < first;
    }
}

static bool is_cut_after_sweep(struct cluster *c)
{
    const struct partition *p = trimmed_leader(c);
    if (p && p->tier)
        remove_deleted_objects(&c->tiered->store.objects, p->tier);
    return begins_beyond_tier(c);
}

/* The former primary has deleted more than the new one, so its resync lowers the start of its tier.
 * It takes over before its log begins there too, and has no root that shows the former start. */
static void fail_back_after_cut(struct cluster *a, bool (*is_cut)(struct cluster *c))
{
    keep_store_well(a);
    if (!script_await(a, has_exact_checkpoint))
        return;
    cut_sites(a, true);
    script_wait(a, 6000);
    pause_deletions(true);
    bool has_failed_over = fail_over_to(a->other);
    int64_t start = view_tier(site_topic(a, PLACE_TRIMMED), 0).start;
    cut_sites(a, false);
    if (has_failed_over && script_await(a, has_resynced) && script_await(a, is_cut)) {
        cut_sites(a, true);
        bucket_lose_roots(a);
        fail_over_beyond_tier(a);
        if (view_tier(site_topic(a, PLACE_TRIMMED), 0).start < start)
            cluster_violation(a, "records that the site had deleted have returned");
    }
    pause_deletions(false);
}

void script_fail_back_after_cut(struct cluster *a)
{
    fail_back_after_cut(a, is_cut_after_sweep);
}

void script_fail_back_before_sweep(struct cluster *a)
{
    fail_back_after_cut(a, begins_beyond_tier);
}

/* ---- A commit that the clocks put before a failover ---- */

/* This group commits no leader epochs. */
static bool has_committed_new_records(struct cluster *b)
{
    struct partition_history h =
        view_history(site_topic(b, PLACE_SECOND), site_places[PLACE_SECOND].partition);
    const struct site_consumer *k = &sites->consumer[PLACE_SECOND];
    return k->committed_term > 0 && h.n > 0 && !history_is_pending(h) &&
           k->committed > h.change[h.n - 1].offset;
}

static bool has_caught_up(struct cluster *a)
{
    return has_resynced(a) && view_checkpoint(site_view(a))->is_exact;
}

/* The clock of the controller that records the failover is ahead of the coordinator's. */
void script_commit_after_failover(struct cluster *a)
{
    struct cluster *b = a->other;
    struct site_client *group = &sites->consumer[PLACE_SECOND].client;
    if (!script_await(a, has_exact_checkpoint) || b->leader < 0)
        return;
    b->node[b->leader].clock_off_ms = 1900;
    script_wait(a, 1000);
    if (!fail_over_to(b) || !script_await(b, has_committed_new_records))
        return;
    group->is_paused = true;
    if (script_await(a, has_caught_up)) {
        sites_command(b, (struct request_site){.action = SITE_SWITCHOVER, .timeout_ms = 10000});
        (void)script_await(a, is_primary);
    }
    group->is_paused = false;
    script_wait(a, 3000);
}

/* ---- A deletion that overtakes a resync ---- */

static bool has_discarded_surplus(struct cluster *a)
{
    const struct view_topic *t = site_topic(a, PLACE_RECREATED);
    const struct partition *p = t ? site_replica(a, t->partition->leader, t, 0) : NULL;
    struct partition_history h = t ? view_history(t, 0) : (struct partition_history){0};
    return has_resynced(a) && p && h.n > 0 && plog_end_offset(p->log) == h.change[h.n - 1].offset;
}

static bool has_retained_the_topic(struct cluster *a)
{
    const struct view_topic *t =
        view_topic_kept(site_view(a), slice_str(site_places[PLACE_RECREATED].topic));
    return t && t->is_retained;
}

/* A follower of the former primary is down while the resync truncates its leader's log, and returns
 * when the new primary has removed the topic. */
void script_delete_during_resync(struct cluster *a)
{
    struct site_client *producer = &sites->producer[PLACE_RECREATED].client;
    if (a->nodes < REPLICATION || !script_await(a, has_exact_checkpoint))
        return;
    sites_change_topic(a, PLACE_RECREATED);
    script_wait(a, 1500);
    cut_sites(a, true);
    script_wait(a, 1500);
    producer->is_paused = true;
    const struct view_topic *t = site_topic(a, PLACE_RECREATED);
    if (t) {
        const struct view_partition *p = t->partition;
        struct sim_node *follower = &a->node[p->replicas[p->replicas[0] == p->leader] - 1];
        node_kill(a, follower, false);
        bool has_failed_over = fail_over_to(a->other);
        cut_sites(a, false);
        if (has_failed_over && script_await(a, has_discarded_surplus)) {
            sites_change_topic(a->other, PLACE_RECREATED);
            (void)script_await(a, has_retained_the_topic);
        }
        node_start(a, follower);
        script_wait(a, 3000);
    }
    producer->is_paused = false;
}

/* ---- A transaction with tiered records whose marker a resync truncates ---- */

static struct spanning_transaction {
    int64_t producer_id, offset;
    enum { SERVED_NOT, SERVED_COMMITTED, SERVED_ABORTED } served;
} spanning;
static struct line outcome_lines[SITES];

static const struct partition *first_leader(struct cluster *c)
{
    const struct view_topic *t = site_topic(c, PLACE_FIRST);
    return t && t->partition[0].leader > 0 ? site_replica(c, t->partition[0].leader, t, 0) : NULL;
}

/* Meanwhile pauses each producer that has one. */
static bool has_all_transactions_open(struct cluster *a)
{
    const struct partition *p = first_leader(a);
    bool are_open = true;
    spanning.offset = INT64_MAX;
    for (int i = SITE_PLACES; i < SITE_PLACES + SITES_TRANSACTORS; i++) {
        struct site_producer *k = &sites->producer[i];
        int64_t offset = p ? partition_open_since(p, k->id) : -1;
        k->client.is_paused = offset >= 0 && k->step == PRODUCER_ADDS_OFFSET;
        are_open &= k->client.is_paused;
        if (offset < spanning.offset)
            spanning = (struct spanning_transaction){.producer_id = k->id, .offset = offset};
    }
    return are_open;
}

static bool has_tiered_transaction(struct cluster *a)
{
    const struct partition *p = first_leader(a);
    return p && partition_tier_row(p).end > spanning.offset;
}

static bool has_it_only_in_tier(struct cluster *a)
{
    const struct partition *p = first_leader(a);
    return p && plog_start_offset(p->log) > spanning.offset;
}

static void outcome_heard(struct cluster *c, struct line *l, void *response)
{
    (void)c;
    (void)l;
    const struct wire_fetch_response *r = response;
    const struct wire_fetch_response_partition *p =
        r && r->responses_n > 0 ? r->responses->partitions : NULL;
    struct wire_batch b;
    if (!p || wire_batch_parse(p->records, &b, NULL) || b.producer_id != spanning.producer_id)
        return;
    spanning.served = SERVED_COMMITTED;
    for (int32_t i = 0; i < p->aborted_transactions_n; i++)
        if (p->aborted_transactions[i].first_offset == spanning.offset)
            spanning.served = SERVED_ABORTED;
}

/* Meanwhile fetches the transaction's first batch as read_committed. */
static bool has_served_outcome(struct cluster *c)
{
    enum { COMMITTED_FETCH_VERSION = 12 };
    struct line *l = &outcome_lines[c->site];
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    p.fetch_offset = spanning.offset;
    p.partition_max_bytes = request.max_bytes = request.min_bytes = 1;
    request.isolation_level = 1;
    request.max_wait_ms = 200;
    request.topics_n = 1;
    request.topics = &(struct wire_fetch_request_topic){
        .topic = slice_str(site_places[PLACE_FIRST].topic), .partitions = &p, .partitions_n = 1};
    if (spanning.served == SERVED_NOT && line_is_free(c, l))
        (void)line_ask(c, l, site_leader(c, PLACE_FIRST), WIRE_FETCH, COMMITTED_FETCH_VERSION,
                       &request);
    return spanning.served != SERVED_NOT;
}

static bool read_outcome(struct cluster *c)
{
    outcome_lines[c->site] = (struct line){.heard = outcome_heard};
    spanning.served = SERVED_NOT;
    return script_await(c, has_served_outcome);
}

/* Both sites have the records of two open transactions. The earlier one ends when the standby is
 * cut off, and the later one keeps the end of the tier below the divergence. */
void script_resync_tiered_transaction(struct cluster *a)
{
    bool has_failed_over = false;
    keep_store_well(a);
    if (script_await(a, has_exact_checkpoint) && script_await(a, has_all_transactions_open)) {
        script_wait(a, 500);
        cut_sites(a, true);
        for (int i = SITE_PLACES; i < SITE_PLACES + SITES_TRANSACTORS; i++)
            sites->producer[i].client.is_paused = sites->producer[i].id != spanning.producer_id;
        has_failed_over = script_await(a, has_tiered_transaction) && fail_over_to(a->other);
        cut_sites(a, false);
    }
    bool is_ready = has_failed_over && script_await(a, has_caught_up);
    pause_consumers(false);
    if (!is_ready || !script_await(a, has_it_only_in_tier) || !read_outcome(a->other) ||
        spanning.served != SERVED_ABORTED || !read_outcome(a))
        return;
    cluster_trace(a, "script: both sites have served the transaction");
    if (spanning.served == SERVED_COMMITTED)
        cluster_violation(a, "the resynced site serves an aborted transaction as committed");
}
