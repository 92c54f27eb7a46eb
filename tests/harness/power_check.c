/* Follows what each replica holds in --power, and checks invariants 140 to 145. */
#include "harness/power.h"
#include "harness/tiered.h"
#include "harness/workload.h"

#include "base/minmax.h"
#include "catalogue/deferral.h"

#include <stdio.h>

enum { SYNCED_WITHIN_US = 500000 }; /* of a node that runs; the log's own limit is 100 ms */

static struct plog *replica_of(const struct cluster *c, const struct sim_node *n, int place)
{
    struct plog_id id;
    const struct view_topic *t = power_topic(c, place, &id.partition);
    if (!t || !n->broker)
        return NULL;
    memcpy(id.topic, t->id.bytes, sizeof id.topic);
    return store_find(n->broker->store, &id);
}

/* ---- reading logs ---- */

struct power_reading {
    struct power_record *record; /* of the world */
    struct power_log *log;
};

static void log_add(struct power_log *log, int32_t entry)
{
    MEM_ROOM(log->record, log->n, log->cap, 256);
    log->record[log->n++] = entry;
}

static bool read_entry(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct power_reading *r = arg;
    struct wire_batch batch;
    struct wire_record_iter it;
    struct wire_record record;
    struct bytes scratch = {0};
    struct slice plain;
    int32_t number;
    int code = wire_batch_parse(bytes, &batch, NULL);
    ASSERT(code == 0 && base_offset == r->log->n);
    if (batch.attributes & WIRE_BATCH_CONTROL) {
        log_add(r->log, exact_marker_commits(&batch) ? POWER_COMMIT : POWER_ABORT);
        return true;
    }
    code = wire_batch_records(&batch, 1 << 20, NULL, &scratch, &plain, NULL);
    ASSERT(code == 0);
    wire_record_iter_init(&it, plain, &batch, true);
    code = wire_record_next(&it, &record, NULL);
    ASSERT(code == 1 && record.value.n == sizeof number);
    memcpy(&number, record.value.p, sizeof number);
    bytes_free(&scratch);
    r->record[number].epoch = batch.partition_leader_epoch;
    log_add(r->log, number);
    return true;
}

/* ---- after each step ---- */

/* 141: whichever log wins has every acknowledged record that any replica still has. */
static void check_truncation(struct cluster *c, const struct power *w, const struct sim_node *n,
                             int place, int64_t from)
{
    const struct power_log *own = &w->log[place][n->at];
    c->result->truncations++;
    for (int64_t offset = from; offset < own->n && !w->has_elected; offset++)
        if (own->record[offset] >= 0 && w->record[own->record[offset]].acked == offset)
            cluster_violation(c, "place %d: node %d deletes offset %lld, which was acknowledged",
                              place, n->at + 1, (long long)offset);
}

static void check_syncs(struct cluster *c, struct power *w, const struct sim_node *n, int place,
                        const struct plog *log)
{
    int32_t index;
    struct power_log *own = &w->log[place][n->at];
    int64_t stable = plog_stable_offset(log), durable = plog_durable_offset(log);
    const struct partition *p = plog_user(log);
    w->has_deferred |= durable < stable;
    if (durable < stable && !deferral_version(power_topic(c, place, &index), n->at + 1)) /* 143 */
        cluster_violation(c, "place %d: node %d counts unsynced records without a deferral", place,
                          n->at + 1);
    for (int64_t offset = max_i64(durable, plog_start_wanted(log)); offset < own->n;
         offset++) { /* 144 */
        int32_t entry = own->record[offset];
        if (entry == POWER_COMMIT || entry == POWER_ABORT ||
            (entry >= 0 && w->record[entry].txn >= 0))
            cluster_violation(c, "place %d: node %d counts offset %lld of a transaction unsynced",
                              place, n->at + 1, (long long)offset);
    }
    if (p && p->lead && plog_epoch_is_unsynced(log) && p->high_watermark > own->high_watermark)
        cluster_violation(c, "place %d: node %d commits records before its epoch is synced", place,
                          n->at + 1); /* 141 */
    own->high_watermark = p ? p->high_watermark : INT64_MAX;
    if (durable >= own->waiting || stable < own->waiting || n->still_us > own->since_us) {
        own->waiting = stable;
        own->since_us = c->now_us;
    } else if (c->now_us - own->since_us > SYNCED_WITHIN_US) { /* 145 */
        cluster_violation(c, "place %d: node %d does not sync offset %lld in time", place,
                          n->at + 1, (long long)durable);
    }
}

static void follow_replica(struct cluster *c, struct power *w, struct sim_node *n, int place,
                           bool has_started)
{
    struct power_log *own = &w->log[place][n->at];
    struct plog *log = replica_of(c, n, place);
    int64_t end = log ? plog_end_offset(log) : 0;
    if (has_started && end < own->kept) /* 140 */
        cluster_violation(c, "place %d: node %d starts with %lld records of %lld", place, n->at + 1,
                          (long long)end, (long long)own->kept);
    if (has_started) /* a crash can undo a truncation */
        own->n = own->waiting = 0;
    if (has_started || !log)
        own->high_watermark = INT64_MAX;
    if (!log)
        return;
    if (end < own->n) {
        check_truncation(c, w, n, place, end);
        own->n = end;
    }
    while (own->n < plog_start_wanted(log))
        log_add(own, POWER_UNSEEN);
    struct power_reading reading = {w->record, own};
    if (plog_stable_offset(log) > own->n &&
        plog_scan(n->broker->store, log, own->n, read_entry, &reading, NULL))
        cluster_violation(c, "place %d: node %d cannot read its log", place, n->at + 1);
    check_syncs(c, w, n, place, log);
}

void power_follow(struct cluster *c, struct power *w, struct sim_node *n)
{
    for (int place = 0; place < POWER_PLACES; place++)
        follow_replica(c, w, n, place, w->life[n->at] != n->life);
    w->life[n->at] = n->life;
    if (n->broker->metrics.outdated_leaders) /* 141 */
        cluster_violation(c, "node %d was elected although it lacks records", n->at + 1);
}

void power_note_killed(struct cluster *c, struct power *w, const struct sim_node *n)
{
    for (int place = 0; place < POWER_PLACES; place++) {
        const struct plog *log = replica_of(c, n, place);
        int64_t *kept = &w->log[place][n->at].kept;
        if (log && w->life[n->at] == n->life - 1) /* else it has not followed this run */
            *kept = n->lost_unsynced ? plog_durable_offset(log) : plog_stable_offset(log);
    }
}

/* ---- at the end ---- */

bool power_replicas_agree(const struct cluster *c, char *why, size_t size)
{
    for (int place = 0; place < POWER_PLACES; place++) {
        int32_t index;
        const struct view_topic *t = power_topic(c, place, &index);
        const struct view_partition *v = &t->partition[index];
        bool agree = v->leader > 0 && v->isr_n == v->replicas_n;
        for (int32_t k = 0; agree && k < v->replicas_n; k++) {
            const struct plog *log = replica_of(c, &c->node[v->replicas[k] - 1], place);
            const struct plog *leader = replica_of(c, &c->node[v->leader - 1], place);
            const struct partition *p = log ? plog_user(log) : NULL;
            agree = p && leader && plog_durable_offset(log) == plog_end_offset(leader) &&
                    p->high_watermark == plog_end_offset(leader);
        }
        if (!agree) {
            (void)snprintf(why, size, "place %d has leader %d and %d in sync", place, v->leader,
                           v->isr_n);
            return false;
        }
    }
    return true;
}

/* 18 */
static void read_final_log(struct cluster *c, const struct power *w, int place,
                           struct power_log *out)
{
    int32_t index;
    const struct view_topic *t = power_topic(c, place, &index);
    const struct view_partition *v = &t->partition[index];
    const struct sim_node *leader = &c->node[v->leader - 1];
    if (tiered_scan(c, leader, replica_of(c, leader, place), 0, read_entry,
                    &(struct power_reading){w->record, out}))
        cluster_violation(c, "place %d: its leader cannot read its log", place);
    for (int32_t k = 0; k < v->replicas_n; k++) {
        const struct power_log *log = &w->log[place][v->replicas[k] - 1];
        int64_t offset = plog_start_wanted(replica_of(c, &c->node[v->replicas[k] - 1], place));
        while (offset < out->n && offset < log->n && log->record[offset] == out->record[offset])
            offset++;
        if (offset != out->n || offset != log->n)
            cluster_violation(c, "place %d: node %d differs from its leader at offset %lld", place,
                              v->replicas[k], (long long)offset);
    }
}

/* 142: a reader that has passed a lost record is sent back. Returns the number of such records. */
static int check_losses(struct cluster *c, const struct power *w, const struct power_log *final)
{
    int lost = 0;
    for (size_t i = 0; i < w->records_n; i++) {
        const struct power_record *r = &w->record[i];
        const struct power_log *log = &final[r->place];
        int32_t index;
        int64_t resume;
        if (r->acked < 0 || (r->acked < log->n && log->record[r->acked] == (int32_t)i))
            continue;
        const struct view_topic *t = power_topic(c, r->place, &index);
        lost++;
        if (history_locate(view_history(t, index), r->acked + 1, r->epoch, &resume) !=
            HISTORY_REWIND)
            cluster_violation(c, "place %d: offset %lld is lost, but its history does not say so",
                              r->place, (long long)r->acked);
    }
    return lost;
}

/* 144: a transaction has its records in all of its places, or in none. */
static void check_transactions(struct cluster *c, const struct power *w,
                               const struct power_log *final)
{
    int *places = mem_zalloc(w->txns_n + 1, sizeof *places);
    for (int place = POWER_IN_TRANSACTIONS; place < POWER_PLACES; place++) {
        bool commits = false; /* the next marker; all are of one producer */
        for (int64_t offset = final[place].n - 1; offset >= 0; offset--) {
            int32_t entry = final[place].record[offset];
            if (entry < 0)
                commits = entry == POWER_COMMIT;
            else if (w->record[entry].txn >= 0)
                places[w->record[entry].txn] += commits;
        }
    }
    /* The markers of the last one may still be on their way. */
    for (size_t txn = 0; txn + 1 < w->txns_n; txn++)
        if (places[txn] != POWER_PLACES - POWER_IN_TRANSACTIONS &&
            (places[txn] > 0 || w->committed[txn]))
            cluster_violation(c, "transaction %zu is committed in %d places", txn, places[txn]);
    mem_free(places);
}

void power_check_end(struct cluster *c, const struct power *w)
{
    struct power_log final[POWER_PLACES] = {0};
    int changes = 0;
    for (int place = 0; place < POWER_PLACES; place++) {
        int32_t index;
        const struct view_topic *t = power_topic(c, place, &index);
        int32_t n = view_history(t, index).n;
        if (n > 0 && (place == POWER_SYNCED || c->result->power_cuts == 0)) /* 140 */
            cluster_violation(c, "place %d: its history has changed without a cause", place);
        changes += n;
        read_final_log(c, w, place, &final[place]);
    }
    int lost = check_losses(c, w, final);
    if (!w->has_elected)
        check_transactions(c, w, final);
    if (!w->has_deferred)
        cluster_violation(c, "no node has ever deferred a sync");
    workload_report(c, "power: %d changes of history, %d acknowledged records lost", changes, lost);
    for (int place = 0; place < POWER_PLACES; place++)
        mem_free(final[place].record);
}
