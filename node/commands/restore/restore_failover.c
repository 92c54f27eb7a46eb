/* A backup can be newer than the copy to which a site has failed over. Its transactions may be
 * refilled only if all of them become whole (docs/internals/backup-restore.md). */
#include "commands/restore/restore.h"

#include "base/mem.h"
#include "base/minmax.h"

/* A partition that has failed over since its last saved batch. */
struct failed_over {
    size_t topic; /* in the manifest */
    const struct manifest_partition *saved;
    int64_t offset; /* from which the failover has reused offsets */
};

struct failed_over_topic {
    bool is_short;         /* a partition lacks saved offsets beyond the failover */
    bool is_left;          /* such a partition has other records, so nothing is refilled */
    bool has_transactions; /* saved ones that the failover has lost or aborted */
    bool loses_some;       /* even a refill cannot return all of those */
};

struct failover_check {
    struct restore *r;
    struct failed_over *item;
    struct bound *bound; /* of each item */
    size_t n, items_cap, bounds_cap;
    struct failed_over_topic *topic; /* of each topic of the manifest */
};

static void list_failed_over(struct failover_check *c, size_t i)
{
    const struct manifest_topic *t = &c->r->m.topic[i];
    const struct wire_metadata_response_topic *now = kafka_topic(&c->r->l.k, slice_str(t->name));
    if (now == NULL || !parts_has_id(now, t->id))
        return;
    for (int32_t k = 0; (size_t)k < t->partitions_n; k++) {
        const struct manifest_partition *p = &t->partition[k];
        struct history_list h;
        int64_t offset = INT64_MAX;
        histories_changes(&c->r->histories, slice_str(t->name), k, &h);
        for (int32_t j = 0; j < h.n; j++)
            if (h.change[j].cause == HISTORY_BY_FAILOVER &&
                (p->tip.end > 0 ? h.change[j].leader_epoch > p->tip.epoch
                                : h.change[j].time_ms > c->r->m.began_ms))
                offset = min_i64(offset, h.change[j].offset);
        if (offset == INT64_MAX || p->chunks_n == 0)
            continue;
        MEM_ROOM(c->item, c->n, c->items_cap, 16);
        MEM_ROOM(c->bound, c->n, c->bounds_cap, 16);
        c->item[c->n] = (struct failed_over){i, p, offset};
        c->bound[c->n++] = (struct bound){.topic = slice_str(t->name), .partition = k};
    }
}

/* Sets *found if the backup has committed transactions from this offset on. A producer_id of -1
 * stands for any producer. Damaged files are left to the load. */
static int find_committed(struct load *l, const struct manifest_partition *p, int64_t from,
                          int64_t producer_id, bool *found, struct err *err)
{
    struct wire_batch b;
    for (size_t i = 0; i < p->chunks_n && !*found; i++) {
        if (p->chunk[i].end <= from || p->chunk[i].file.name[0] == '\0')
            continue;
        bytes_clear(&l->data);
        int rc = manifest_get(l->place, &p->chunk[i].file, &l->data, err);
        if (rc != 0 && rc != ERR_CORRUPT)
            return rc;
        for (struct slice left = bytes_slice(&l->data);
             left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
             left = slice_from(left, b.bytes.n))
            *found |= (b.attributes & WIRE_BATCH_TRANSACTIONAL) != 0 && b.records_count > 0 &&
                      b.base_offset >= from && (producer_id < 0 || b.producer_id == producer_id);
    }
    return 0;
}

/* Sets *found if the failover has aborted saved records, or is about to. */
static int find_aborted(struct load *l, const struct failed_over *f, const struct bound *b,
                        bool *found, struct err *err)
{
    const struct wire_fetch_response_partition *got = NULL;
    int64_t since_ms = 0;
    int rc;
    if (b->offset[BOUND_STABLE] < min_i64(f->offset, b->offset[BOUND_END]))
        return find_committed(l, f->saved, b->offset[BOUND_STABLE], -1, found, err);
    if (b->offset[BOUND_END] <= f->offset || b->offset[BOUND_START] >= f->offset)
        return 0;
    do {
        rc = records_fetch_committed(&l->k, b->topic, b->partition, f->offset, &got, err);
        if (rc == 0 && got->records.n == 0 && !records_are_undecided(got, f->offset))
            rc = err_set(err, ERR_UNAVAILABLE, "no records arrive");
    } while (kafka_again(&l->k, rc, &since_ms));
    for (int32_t i = 0; rc == 0 && i < got->aborted_transactions_n; i++) {
        const struct wire_fetch_response_aborted_transaction *x = &got->aborted_transactions[i];
        if (x->first_offset < f->offset)
            rc = find_committed(l, f->saved, x->first_offset, x->producer_id, found, err);
    }
    return rc == ERR_LIMIT ? 0 : rc; /* retention has just deleted them */
}

static int examine_failed_over(struct failover_check *c, size_t i, struct err *err)
{
    const struct failed_over *f = &c->item[i];
    const struct bound *b = &c->bound[i];
    struct failed_over_topic *t = &c->topic[f->topic];
    enum likeness like = LIKE_SAME;
    bool has_lost = false, has_aborted = false, is_short = b->offset[BOUND_END] < f->saved->end;
    int rc = find_committed(&c->r->l, f->saved, f->offset, -1, &has_lost, err);
    t->has_transactions |= has_lost;
    if (rc != 0)
        return rc;
    if (b->unreachable != NULL)
        return err_set(err, ERR_UNAVAILABLE, "%s", b->unreachable);
    rc = find_aborted(&c->r->l, f, b, &has_aborted, err);
    if (rc == 0 && b->offset[BOUND_END] > f->offset && (is_short || has_lost))
        rc = restore_compare(c->r, f->saved, b, &like, err);
    t->has_transactions |= has_aborted;
    t->is_left |= is_short && like == LIKE_OTHER;
    t->loses_some |= has_aborted || (has_lost && !is_short && like != LIKE_SAME) ||
                     (t->is_left && t->has_transactions);
    return rc;
}

static void reject_transactions(struct failover_check *c)
{
    struct restore *r = c->r;
    struct err why = {0}, failure;
    for (size_t i = 0; i < c->n; i++) {
        const struct bound *b = &c->bound[i];
        int rc = examine_failed_over(c, i, &failure);
        if (c->topic[c->item[i].topic].loses_some)
            (void)err_set(&why, ERR_CONFLICT,
                          "a refill could split transactions, because a failover has left saved "
                          "ones out of %.*s for good; keep the backup, and restore it into another "
                          "cluster to read them",
                          SLICE_FMT(b->topic));
        else if (rc != 0 && why.code == 0)
            (void)err_set(&why, rc, "the transactions in %.*s/%d cannot be compared: %s",
                          SLICE_FMT(b->topic), b->partition, failure.msg);
    }
    for (size_t i = 0; i < r->m.topics_n && why.code != 0; i++) {
        const struct failed_over_topic *t = &c->topic[i];
        if (!t->is_short || !t->has_transactions || (t->is_left && !r->held[i]))
            continue;
        r->state[i] = TOPIC_FAILED;
        restore_failed(r, "the topic", slice_str(r->m.topic[i].name), &why);
    }
}

int restore_check_failover(struct restore *r, struct err *err)
{
    struct failover_check c = {.r = r, .topic = mem_zalloc(r->m.topics_n + 1, sizeof *c.topic)};
    bool has_lost = false, refills = false;
    int rc = 0;
    histories_read(&r->histories, r->c, true);
    for (size_t i = 0; i < r->m.topics_n; i++)
        list_failed_over(&c, i);
    histories_free(&r->histories); /* a refill's elections change them */
    for (size_t i = 0; i < c.n; i++)
        has_lost |= c.item[i].offset < c.item[i].saved->end;
    for (int kind = 0; has_lost && kind < BOUND_KINDS && rc == 0; kind++)
        rc = bounds_ask(&r->reach, c.bound, c.n, (enum bound_kind)kind, err);
    for (size_t i = 0; i < c.n && rc == 0; i++) {
        const struct failed_over *f = &c.item[i];
        if (r->state[f->topic] == TOPIC_RELATED &&
            max_i64(f->offset, c.bound[i].offset[BOUND_END]) < f->saved->end)
            refills = c.topic[f->topic].is_short = true;
    }
    if (refills)
        reject_transactions(&c);
    mem_free(c.item);
    mem_free(c.bound);
    mem_free(c.topic);
    return rc;
}
