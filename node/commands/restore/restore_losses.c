/* A cluster that has lost records can have aborted or replaced saved transactions since. A refill
 * must not return their other parts (docs/internals/history.md). */
#include "commands/restore/restore.h"

#include "base/mem.h"
#include "base/minmax.h"

/* A partition whose history has changed since its last saved batch. */
struct loss {
    size_t topic; /* in the manifest */
    const struct manifest_partition *saved;
    int64_t offset; /* from which offsets are reused */
    int64_t
        aborted; /* where the first saved transaction that is aborted now begins, or INT64_MAX */
    bool by_failover;
};

struct loss_topic {
    bool is_short;        /* a partition lacks saved offsets beyond the change */
    bool is_left;         /* such a partition has other records, so nothing is refilled */
    const char *blocker;  /* the topic to which its transactions cannot all return, or NULL */
    struct map producers; /* the IDs of those whose saved transactions it has lost or aborted */
};

struct loss_check {
    struct restore *r;
    struct loss *item;
    struct bound *bound; /* of each item */
    size_t n, items_cap, bounds_cap;
    bool lacks_offsets;       /* a change lies before a saved end */
    struct loss_topic *topic; /* of each topic of the manifest */
};

static void list_losses(struct loss_check *c, size_t i)
{
    const struct manifest_topic *t = &c->r->m.topic[i];
    const struct wire_metadata_response_topic *now = kafka_topic(&c->r->l.k, slice_str(t->name));
    if (now == NULL || !parts_has_id(now, t->id))
        return;
    for (int32_t k = 0; (size_t)k < t->partitions_n; k++) {
        const struct manifest_partition *p = &t->partition[k];
        struct history_list h;
        struct loss f = {.topic = i, .saved = p, .offset = INT64_MAX, .aborted = INT64_MAX};
        histories_changes(&c->r->histories, slice_str(t->name), k, &h);
        for (const struct history_change *x = h.change; x < h.change + h.n; x++) {
            if (x->cause == HISTORY_BY_RESTORE ||
                (p->tip.end > 0 ? x->leader_epoch <= p->tip.epoch : x->time_ms <= c->r->m.began_ms))
                continue;
            f.offset = min_i64(f.offset, x->offset);
            f.by_failover |= x->cause == HISTORY_BY_FAILOVER;
        }
        c->lacks_offsets |= f.offset < p->end; /* also if its saved records have expired */
        if (f.offset == INT64_MAX || p->chunks_n == 0)
            continue;
        MEM_ROOM(c->item, c->n, c->items_cap, 16);
        MEM_ROOM(c->bound, c->n, c->bounds_cap, 16);
        c->item[c->n] = f;
        c->bound[c->n++] = (struct bound){.topic = slice_str(t->name), .partition = k};
    }
}

static void loss_check_init(struct loss_check *c, struct restore *r)
{
    *c = (struct loss_check){.r = r, .topic = mem_zalloc(r->m.topics_n + 1, sizeof *c->topic)};
    histories_read(&r->histories, r->c, true);
    for (size_t i = 0; i < r->m.topics_n; i++) {
        map_init(&c->topic[i].producers, 0);
        list_losses(c, i);
    }
}

static void loss_check_free(struct loss_check *c)
{
    for (size_t i = 0; i < c->r->m.topics_n; i++)
        map_free(&c->topic[i].producers);
    mem_free(c->item);
    mem_free(c->bound);
    mem_free(c->topic);
}

static int ask_loss_bounds(struct loss_check *c, struct err *err)
{
    int rc = 0;
    for (int kind = 0; kind < BOUND_KINDS && rc == 0; kind++)
        rc = bounds_ask(&c->r->reach, c->bound, c->n, (enum bound_kind)kind, err);
    return rc;
}

/* A search for saved batches of transactions, which are all committed. */
struct committed_search {
    int64_t from, end;     /* of their base offsets */
    int64_t producer_id;   /* -1: any */
    struct map *producers; /* gets the IDs of their producers; may be NULL */
    bool found;
};

/* Damaged files are left to the load. */
static int find_committed(struct load *l, const struct manifest_partition *p,
                          struct committed_search *s, struct err *err)
{
    struct wire_batch b;
    for (size_t i = 0; i < p->chunks_n && (!s->found || s->producers != NULL); i++) {
        const struct manifest_chunk *chunk = &p->chunk[i];
        if (chunk->end <= s->from || chunk->first >= s->end || chunk->file.name[0] == '\0')
            continue;
        bytes_clear(&l->data);
        int rc = manifest_get(l->location, &chunk->file, &l->data, err);
        if (rc != 0 && rc != ERR_CORRUPT)
            return rc;
        for (struct slice left = bytes_slice(&l->data);
             left.n > 0 && wire_batch_parse(left, &b, NULL) == 0;
             left = slice_from(left, b.bytes.n)) {
            if ((b.attributes & WIRE_BATCH_TRANSACTIONAL) == 0 || b.records_count == 0 ||
                b.base_offset < s->from || b.base_offset >= s->end ||
                (s->producer_id >= 0 && b.producer_id != s->producer_id))
                continue;
            s->found = true;
            if (s->producers != NULL)
                map_put(s->producers, slice_of(&b.producer_id, sizeof b.producer_id), l);
        }
    }
    return 0;
}

/* Lowers f->aborted if the backup has the transaction that begins at this offset. Later records of
 * its producer count only after a failover: elsewhere they can follow an abort by the producer. */
static int note_aborted(struct load *l, struct loss *f, int64_t first, int64_t producer_id,
                        struct err *err)
{
    struct committed_search s = {.from = first,
                                 .end = f->by_failover && first < f->offset ? INT64_MAX : first + 1,
                                 .producer_id = producer_id};
    int rc = first < f->aborted ? find_committed(l, f->saved, &s, err) : 0;
    f->aborted = s.found ? first : f->aborted;
    return rc;
}

/* Whether a refill can end the open transactions as the backup shows. It cannot if the cluster has
 * begun to end them itself: those that are still open hide the outcomes of the others. */
static int refill_ends_open(struct restore *r, const struct loss *f, const struct bound *b,
                            bool *ends, struct err *err)
{
    struct slice found = SLICE_NULL;
    struct wire_batch last;
    int64_t since_ms = 0, end = b->offset[BOUND_END];
    int rc;
    *ends = !f->by_failover && (r->held[f->topic] || end < f->saved->end);
    if (!*ends || r->held[f->topic] || end <= f->offset)
        return 0;
    do
        rc = records_fetch(&r->l.k, b->topic, b->partition, end - 1, &found, err);
    while (kafka_again(&r->l.k, rc, &since_ms));
    *ends = rc == 0 && found.n > 0 && wire_batch_parse(found, &last, NULL) == 0 &&
            last.partition_leader_epoch <= f->saved->tip.epoch;
    return rc;
}

/* Sets f->aborted if the cluster has aborted saved records, or is about to. */
static int find_aborted(struct restore *r, struct loss *f, const struct bound *b, struct err *err)
{
    const struct wire_fetch_response_partition *got = NULL;
    struct load *l = &r->l;
    int64_t since_ms = 0, stable = b->offset[BOUND_STABLE];
    bool ends;
    int rc;
    if (b->unreachable != NULL)
        return err_set(err, ERR_UNAVAILABLE, "%s", b->unreachable);
    if (stable <= f->offset && stable < b->offset[BOUND_END]) {
        rc = refill_ends_open(r, f, b, &ends, err);
        return rc != 0 || ends ? rc : note_aborted(l, f, stable, -1, err);
    }
    if (b->offset[BOUND_END] <= f->offset || b->offset[BOUND_START] > f->offset)
        return 0;
    /* Only a failover revokes transactions whose markers the log has. */
    if (!f->by_failover && f->offset >= f->saved->end)
        return 0;
    do {
        rc = records_fetch_committed(&l->k, b->topic, b->partition, f->offset, &got, err);
        if (rc == 0 && got->records.n == 0 && !records_are_undecided(got, f->offset))
            rc = err_set(err, ERR_UNAVAILABLE, "no records arrive");
    } while (kafka_again(&l->k, rc, &since_ms));
    for (int32_t i = 0; rc == 0 && i < got->aborted_transactions_n; i++)
        rc = note_aborted(l, f, got->aborted_transactions[i].first_offset,
                          got->aborted_transactions[i].producer_id, err);
    return rc == ERR_LIMIT ? 0 : rc; /* retention has just deleted them */
}

static int examine_loss(struct loss_check *c, size_t i, struct err *err)
{
    struct restore *r = c->r;
    struct loss *f = &c->item[i];
    const struct bound *b = &c->bound[i];
    struct loss_topic *t = &c->topic[f->topic];
    enum likeness like = LIKE_SAME;
    bool is_short = b->offset[BOUND_END] < f->saved->end;
    if (b->unreachable == bounds_no_leader && !f->by_failover &&
        (f->offset >= f->saved->end || parts_accepts(r->c, "loses-records")))
        return 0; /* a later loss, for which a refill elects the leader */
    int rc = find_aborted(r, f, b, err);
    struct committed_search lost = {.from = min_i64(f->offset, f->aborted),
                                    .end = INT64_MAX,
                                    .producer_id = -1,
                                    .producers = &t->producers};
    int read_rc = find_committed(&r->l, f->saved, &lost, err);
    rc = read_rc != 0 ? read_rc : rc;
    if (rc == 0 && b->offset[BOUND_END] > f->offset && (is_short || lost.found))
        rc = restore_compare(r, f->saved, b, &like, err);
    t->is_left |= is_short && like == LIKE_OTHER && (lost.found || !r->held[f->topic]);
    if (f->aborted != INT64_MAX || (lost.found && !is_short && like != LIKE_SAME) ||
        (t->is_left && t->producers.n > 0))
        t->blocker = r->m.topic[f->topic].name;
    return rc;
}

/* A topic that is left out takes with it the other topics of all its producers. */
static void spread_blockers(struct loss_check *c)
{
    struct map blocked; /* producer ID -> a topic with a blocker */
    size_t before;
    map_init(&blocked, 0);
    do {
        before = blocked.n;
        for (struct loss_topic *t = c->topic; t < c->topic + c->r->m.topics_n; t++) {
            for (struct map_iter it = {0}; t->blocker == NULL && map_next(&t->producers, &it);) {
                const struct loss_topic *other = map_get(&blocked, it.key);
                t->blocker = other != NULL ? other->blocker : NULL;
            }
            for (struct map_iter it = {0}; t->blocker != NULL && map_next(&t->producers, &it);)
                map_put(&blocked, it.key, t);
        }
    } while (blocked.n > before);
    map_free(&blocked);
}

static void reject_transactions(struct loss_check *c)
{
    struct restore *r = c->r;
    struct err unknown = {0}, why;
    for (size_t i = 0; i < c->n; i++) {
        int rc = examine_loss(c, i, &why);
        if (rc != 0 && unknown.code == 0)
            (void)err_set(&unknown, rc, "the transactions in %.*s/%d cannot be compared: %s",
                          SLICE_FMT(c->bound[i].topic), c->bound[i].partition, why.msg);
    }
    spread_blockers(c);
    for (size_t i = 0; i < r->m.topics_n; i++) {
        const struct loss_topic *t = &c->topic[i];
        why = unknown;
        if (t->blocker != NULL)
            (void)err_set(&why, ERR_CONFLICT,
                          "a refill could split transactions, because saved ones cannot return to "
                          "%s; add --split-transactions to refill it anyway, or restore the backup "
                          "into another cluster",
                          t->blocker);
        if (why.code == 0 || !t->is_short || t->producers.n == 0 || (t->is_left && !r->held[i]))
            continue;
        r->state[i] = TOPIC_FAILED;
        restore_failed(r, "the topic", slice_str(r->m.topic[i].name), &why);
    }
}

int restore_check_losses(struct restore *r, struct err *err)
{
    struct loss_check c;
    bool refills = false;
    loss_check_init(&c, r);
    int rc = c.lacks_offsets ? ask_loss_bounds(&c, err) : 0;
    for (size_t i = 0; i < c.n && rc == 0; i++) {
        struct loss *f = &c.item[i];
        struct err ignored; /* the topic's refill meets it again */
        int64_t *end = &c.bound[i].offset[BOUND_END], before = *end;
        if (r->state[f->topic] == TOPIC_RELATED)
            (void)restore_replace_tail(r, f->topic, &c.bound[i], true, &ignored);
        f->offset = *end < before ? min_i64(f->offset, *end) : f->offset;
        if (r->state[f->topic] == TOPIC_RELATED &&
            max_i64(f->offset, c.bound[i].offset[BOUND_END]) < f->saved->end)
            refills = c.topic[f->topic].is_short = true;
    }
    if (refills)
        reject_transactions(&c);
    loss_check_free(&c);
    histories_free(&r->histories); /* a refill's elections change them */
    return rc;
}

bool restore_has_undone_losses(struct restore *r)
{
    struct loss_check c;
    struct err ignored;
    loss_check_init(&c, r);
    bool yes = r->histories.items != NULL && !c.lacks_offsets && ask_loss_bounds(&c, &ignored) == 0;
    for (size_t i = 0; i < c.n && yes; i++)
        yes = find_aborted(r, &c.item[i], &c.bound[i], &ignored) == 0 &&
              c.item[i].aborted == INT64_MAX;
    loss_check_free(&c);
    return yes;
}
