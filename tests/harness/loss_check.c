/* Follows what each disk holds in --losses, and checks every record that a node deletes. */
#include "harness/accident.h"
#include "harness/known_faults.h"
#include "harness/tiered.h"

#include "log/discarded.h"

#include <stdio.h>

static struct plog *log_of(const struct cluster *c, const struct sim_node *n, int place)
{
    struct plog_id id;
    memcpy(id.topic, loss_topic(c, place, &id.partition)->id.bytes, sizeof id.topic);
    return n->broker ? store_find(n->broker->store, &id) : NULL;
}

static bool holds(const struct loss_log *log, int64_t offset, int32_t record)
{
    return offset < log->n && log->record[offset] == record;
}

/* A replica's last records can be acknowledged without its
 * knowing, and then look like those that any crash leaves. Unless the snapshot was noticed, they
 * leave the log if the leader has other records at their offsets, or a log start that must not go
 * back. `from` is the first of them. */
static bool looks_unacknowledged(const struct cluster *c, const struct sim_node *n, int at,
                                 int64_t from)
{
    int32_t index;
    const struct view_partition *v = &loss_topic(c, at, &index)->partition[at % 2];
    const struct loss_log *own = &c->losses->place[at].log[n->at];
    if (!c->result->snapshots || from < own->high_watermark)
        return false;
    struct partition_history h = view_history(loss_topic(c, at, &index), at % 2);
    const struct history_change *last = h.n > 0 ? &h.change[h.n - 1] : NULL;
    if (last && last->cause == HISTORY_BY_SNAPSHOT && last->offset == from &&
        last->leader_epoch > c->losses->place[at].record[own->record[own->n - 1]].epoch)
        return false;
    const struct plog *log = v->leader > 0 ? log_of(c, &c->node[v->leader - 1], at) : NULL;
    const struct partition *leader = log ? plog_user(log) : NULL;
    /* A replica that was moved away can get consent before the leader serves. */
    if (from < c->losses->place[at].unnoticed_from && log_of(c, n, at))
        return false;
    return !leader || plog_end_offset(log) > from ||
           (plog_start_wanted(log) > 0 &&
            (!leader->standing.unproven || !view_ids_have(v->replicas, v->replicas_n, n->at + 1)));
}

/* Returns the number of the record in the first batch. */
static int32_t parse_record(struct slice bytes, struct wire_batch *batch)
{
    struct wire_record_iter it;
    struct wire_record record;
    struct bytes scratch = {0};
    struct slice plain;
    int32_t number;
    int code = wire_batch_parse(bytes, batch, NULL);
    code = code ? code : wire_batch_records(batch, 1 << 20, NULL, &scratch, &plain, NULL);
    ASSERT(code == 0);
    wire_record_iter_init(&it, plain, batch, true);
    code = wire_record_next(&it, &record, NULL);
    ASSERT(code == 1 && record.value.n == sizeof number);
    memcpy(&number, record.value.p, sizeof number);
    bytes_free(&scratch);
    return number;
}

static bool file_holds(struct disk *disk, const struct discarded_file *f, int64_t offset,
                       int32_t record)
{
    char path[DISK_PATH_MAX];
    struct wire_batch batch;
    void *bytes = mem_alloc(f->size_bytes + 1);
    bool is_found = false;
    discarded_path(&f->name, path);
    int64_t n = disk->read(disk, path, 0, bytes, f->size_bytes);
    ASSERT(n >= 0);
    for (struct slice rest = slice_of(bytes, (size_t)n); rest.n > 0;
         rest = slice_from(rest, batch.bytes.n))
        is_found |= parse_record(rest, &batch) == record && batch.base_offset == offset &&
                    wire_batch_check(&batch, NULL) == 0;
    mem_free(bytes);
    return is_found && offset >= f->name.first;
}

/* Could the record be read from the node's discarded records if the power failed now? An ordinary
 * tail does not count, because it is evicted first. */
static bool is_saved(const struct cluster *c, const struct sim_node *n, int at, int64_t offset,
                     int32_t record)
{
    struct sim_disk *copy = sim_disk_clone(n->disk, 1);
    struct discarded_files all = {0};
    struct plog_id id;
    bool is_found = false;
    memcpy(id.topic, loss_topic(c, at, &id.partition)->id.bytes, sizeof id.topic);
    sim_disk_power_cut_all(copy);
    discarded_load(&all, sim_disk_disk(copy));
    for (; all.first; discarded_forget(&all, all.first))
        is_found |= memcmp(&all.first->name.id, &id, sizeof id) == 0 &&
                    all.first->name.kind != DISCARDED_TAIL &&
                    file_holds(sim_disk_disk(copy), all.first, offset, record);
    sim_disk_free(copy);
    return is_found;
}

/* 65: the node deletes its records from this offset on. */
static void check_deleted(struct cluster *c, const struct sim_node *n, int at, int64_t from)
{
    const struct loss_place *place = &c->losses->place[at];
    const struct loss_log *own = &place->log[n->at];
    bool may_leave_log = false;
    for (int64_t offset = from; offset < own->n; offset++) {
        struct loss_record *r = &place->record[own->record[offset]];
        bool last = r->acked == offset && r->epoch >= place->accepted_epoch &&
                    !holds(&place->tiered, offset, own->record[offset]);
        for (int i = 0; i < c->nodes; i++)
            last &= i == n->at || !holds(&place->log[i], offset, own->record[offset]);
        if (!last)
            continue;
        may_leave_log = may_leave_log || looks_unacknowledged(c, n, at, offset);
        r->saved_by = n->at + 1;
        if (may_leave_log && is_saved(c, n, at, offset, own->record[offset]))
            continue;
        cluster_violation(c,
                          "place %d: node %d deletes the last copy of offset %lld, which was "
                          "acknowledged; its high watermark is %lld",
                          at, n->at + 1, (long long)offset, (long long)own->high_watermark);
        return;
    }
}

struct reading {
    struct loss_place *place;
    struct loss_log *log;
};

static bool read_batch(void *arg, int64_t base_offset, struct slice bytes)
{
    const struct reading *r = arg;
    struct wire_batch batch;
    int32_t number = parse_record(bytes, &batch);
    ASSERT(base_offset == r->log->n);
    r->place->record[number].epoch = batch.partition_leader_epoch;
    MEM_ROOM(r->log->record, r->log->n, r->log->cap, 64);
    r->log->record[r->log->n++] = number;
    return true;
}

/* The epoch of the last change that the operator requested tells what was given up. */
static void note_accepted(struct cluster *c, int at)
{
    int32_t index;
    const struct view_topic *t = loss_topic(c, at, &index);
    struct partition_history h = view_history(t, index);
    while (c->result->snapshots && h.n > 0 && h.change[h.n - 1].cause == HISTORY_BY_SNAPSHOT)
        h.n--;
    if (h.n > 0 && !c->result->elections)
        cluster_violation(c, "place %d: its history changes without an unclean election", at);
    c->losses->place[at].accepted_epoch = h.n > 0 ? h.change[h.n - 1].leader_epoch : 0;
}

/* Below its local start, a node counts as having the records of the tier. Returns the offset up to
 * which it still has those that it had. */
static int64_t kept_end(struct cluster *c, struct reading r, const struct plog *log)
{
    struct loss_log *tiered = &r.place->tiered;
    tiered_scan_archive(c, plog_id(log), tiered->n, read_batch, &(struct reading){r.place, tiered});
    for (int64_t offset = 0; offset < plog_start_wanted(log) && offset < r.log->n; offset++)
        if (!holds(tiered, offset, r.log->record[offset]))
            return offset;
    return plog_end_offset(log);
}

static void add_tiered(struct reading r, int64_t start)
{
    for (struct loss_log *own = r.log; own->n < start && own->n < r.place->tiered.n; own->n++) {
        MEM_ROOM(own->record, own->n, own->cap, 64);
        own->record[own->n] = r.place->tiered.record[own->n];
    }
}

/* 67: a replica that was not eligible may lack records of the outdated leader that it replaces. */
static void check_successor(struct cluster *c, int at, const struct partition *p)
{
    if (!p || p->standing.term.yield.cause != YIELD_TO_COMPLETE)
        return;
    int32_t index, node = p->standing.term.yield.node;
    const struct view_topic *t = loss_topic(c, at, &index);
    const struct view_partition *was = p->view, *is = &t->partition[index];
    if (is->partition_epoch == was->partition_epoch + 1 &&
        view_ids_have(is->isr, is->isr_n, node) && !view_ids_have(was->isr, was->isr_n, node) &&
        !view_ids_have(was->elr, was->elr_n, node) &&
        !history_is_pending(view_history(t, index)) && /* it gets its epoch when it is settled */
        !history_changed_since(view_history(t, index), was->leader_epoch))
        cluster_violation(c, "place %d: node %d takes over without a change of history", at, node);
}

void loss_follow(struct cluster *c, struct sim_node *n)
{
    for (int at = 0; at < LOSS_PLACES; at++) {
        struct reading r = {&c->losses->place[at], &c->losses->place[at].log[n->at]};
        struct plog *log = log_of(c, n, at);
        if (r.log->life != n->life) /* a crash can undo a truncation */
            r.log->n = 0;
        r.log->life = n->life;
        int64_t end = log ? kept_end(c, r, log) : 0, start = log ? plog_start_wanted(log) : 0;
        if (end < r.log->n) {
            note_accepted(c, at);
            check_deleted(c, n, at, end);
            r.log->n = end;
            c->result->truncations++;
        }
        r.log->high_watermark = log ? plog_high_watermark(log) : 0;
        add_tiered(r, start);
        if (log && r.log->n >= start && plog_stable_offset(log) > r.log->n &&
            plog_scan(n->broker->store, log, r.log->n, read_batch, &r, NULL))
            cluster_violation(c, "place %d: node %d cannot read its log", at, n->at + 1);
        check_successor(c, at, log ? plog_user(log) : NULL);
        loss_watch_leader(c, r.place, log ? plog_user(log) : NULL, r.log);
        loss_copy_leader(r.place, log ? plog_user(log) : NULL, r.log);
    }
}

void loss_forget(struct cluster *c, const struct sim_node *n)
{
    for (int at = 0; c->losses && at < LOSS_PLACES; at++) {
        struct loss_place *place = &c->losses->place[at];
        place->log[n->at].n = 0;
        for (size_t i = 0; i < place->records_n; i++)
            if (place->record[i].saved_by == n->at + 1)
                place->record[i].saved_by = 0;
    }
}

/* ---- at the end ---- */

/* 18: the replicas are identical, and no other node keeps one. */
static const char *lack_of(const struct cluster *c, int at)
{
    int32_t index;
    const struct loss_place *place = &c->losses->place[at];
    const struct view_partition *v = &loss_topic(c, at, &index)->partition[at % 2];
    if (!place->acked_last || v->target_n)
        return "a producer or a move makes no progress";
    const struct loss_log *leader = &place->log[v->leader - 1];
    for (int i = 0; i < c->nodes; i++) {
        const struct loss_log *log = &place->log[i];
        if (!view_ids_have(v->replicas, v->replicas_n, i + 1)) {
            if (log_of(c, &c->node[i], at))
                return "a replica that was moved away is still there";
        } else if (log->n != leader->n ||
                   memcmp(log->record, leader->record, (size_t)log->n * sizeof *log->record) != 0) {
            return "replicas differ";
        }
    }
    return NULL;
}

bool loss_is_whole(struct cluster *c, char *why, size_t size)
{
    const char *lack = c->losses->made && exact_is_in_sync(c) ? NULL : "replicas are not in sync";
    for (int at = 0; at < LOSS_PLACES && !lack; at++)
        lack = lack_of(c, at);
    (void)snprintf(why, size, "%s", lack ? lack : "");
    return !lack;
}

/* 67: a reader that has passed a record that is lost is sent back to its offset or below. A disk
 * that is put back can take the only copy without anybody's knowing. */
void loss_check_end(struct cluster *c)
{
    for (int at = 0; at < LOSS_PLACES; at++) {
        int32_t index;
        const struct view_topic *t = loss_topic(c, at, &index);
        const struct loss_place *place = &c->losses->place[at];
        const struct loss_log *log = &place->log[t->partition[index].leader - 1];
        for (size_t i = 0; i < place->records_n; i++) {
            const struct loss_record *r = &place->record[i];
            int64_t resume;
            if (r->acked < 0 || holds(log, r->acked, (int32_t)i))
                continue;
            if (r->saved_by && !is_saved(c, &c->node[r->saved_by - 1], at, r->acked, (int32_t)i))
                cluster_violation(c, "place %d: node %d has deleted the saved copy of offset %lld",
                                  at, r->saved_by, (long long)r->acked);
            if (history_locate(view_history(t, index), r->acked + 1, r->epoch, &resume) !=
                    HISTORY_REWIND &&
                !(r->acked >= place->unnoticed_from &&
                  known_fault_is_exempt(FAULT_snapshot_loss_unrecorded)))
                cluster_violation(c,
                                  "place %d: offset %lld of epoch %d is lost, but the partition's "
                                  "history does not say so",
                                  at, (long long)r->acked, r->epoch);
        }
        loss_check_copies(c, at);
    }
}
