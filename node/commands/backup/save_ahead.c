#include "commands/backup/steps.h"

#include "base/check.h"
#include "base/mem.h"
#include "commands/backup/save_tips.h"

#include <sys/queue.h>

enum {
    AHEAD_PARTITIONS = 128,            /* that may have responses waiting */
    AHEAD_PARTITION_BYTES = 256 << 10, /* waiting, from which on a partition is not asked for */
    AHEAD_BYTES = 32 << 20,            /* likewise for all together */
    /* A partition that has delivered this much is read alone, with all of its leader's downloads.
     */
    ALONE_BYTES = 2 << 20,
};

struct response {
    struct wire_fetch_response_partition got; /* with its own copies of what it points to */
    int64_t offset, next;                     /* that was asked for, and after its last batch */
    int32_t epoch;                            /* of its first batch */
    struct save_tip tip;                      /* asked for after it had arrived */
    STAILQ_ENTRY(response) link;
};

struct upcoming {
    const struct bound *bound;
    struct manifest_tip tip;
    int64_t next; /* to ask for */
    STAILQ_HEAD(, response) responses;
    size_t waiting_bytes;
    uint64_t delivered_bytes;
    bool has_failed; /* it is not asked for before its turn */
};

struct save_ahead {
    struct upcoming *partition; /* for each element of s->bound */
    size_t *order;              /* the indexes of those that have new records */
    size_t n, at;               /* `at` is the first of them that is not before the current one */
    struct upcoming *current;
    size_t waiting_bytes;
};

/* ---- responses ---- */

static size_t size_of(const struct response *r)
{
    return sizeof *r + r->got.records.n + r->got.arrivals.n +
           (size_t)r->got.aborted_transactions_n * sizeof *r->got.aborted_transactions;
}

static void drop_before(struct save_ahead *a, struct upcoming *u, int64_t offset)
{
    for (struct response *r; (r = STAILQ_FIRST(&u->responses)) != NULL && r->next <= offset;) {
        STAILQ_REMOVE_HEAD(&u->responses, link);
        u->waiting_bytes -= size_of(r);
        a->waiting_bytes -= size_of(r);
        mem_free(r);
    }
}

/* Returns false unless the response consists of whole batches that go beyond the offset. */
static bool keep(struct save_ahead *a, struct upcoming *u,
                 const struct wire_fetch_response_partition *got)
{
    struct response head = {.got = wire_fetch_response_partition_default, .offset = u->next};
    struct wire_batch b;
    for (struct slice left = got->records; left.n > 0; left = slice_from(left, b.bytes.n)) {
        if (wire_batch_parse(left, &b, NULL) != 0)
            return false;
        head.epoch = left.n == got->records.n ? b.partition_leader_epoch : head.epoch;
        head.next = wire_batch_last_offset(&b) + 1;
    }
    if (got->error_code != 0 || head.next <= head.offset)
        return false;
    head.got.partition_index = got->partition_index;
    head.got.purged_offset = got->purged_offset;
    head.got.records.n = got->records.n;
    head.got.arrivals.n = got->arrivals.n;
    head.got.aborted_transactions_n =
        got->aborted_transactions_n > 0 ? got->aborted_transactions_n : 0;
    struct response *r = memcpy(mem_alloc(size_of(&head)), &head, sizeof head);
    struct wire_fetch_response_aborted_transaction *aborted = (void *)(r + 1);
    for (int32_t i = 0; i < r->got.aborted_transactions_n; i++)
        aborted[i] = got->aborted_transactions[i];
    r->got.aborted_transactions = aborted;
    uint8_t *records = (uint8_t *)(aborted + r->got.aborted_transactions_n);
    r->got.records.p = memcpy(records, got->records.p, got->records.n);
    if (got->arrivals.n > 0)
        r->got.arrivals.p = memcpy(records + got->records.n, got->arrivals.p, got->arrivals.n);
    STAILQ_INSERT_TAIL(&u->responses, r, link);
    u->next = r->next;
    u->delivered_bytes += got->records.n;
    u->waiting_bytes += size_of(r);
    a->waiting_bytes += size_of(r);
    return true;
}

/* ---- the order ---- */

void save_ahead_begin(struct save *s)
{
    struct save_ahead *a = s->ahead = MEM_NEW(struct save_ahead);
    a->partition = mem_zalloc(s->bounds_n + 1, sizeof *a->partition);
    a->order = mem_zalloc(s->bounds_n + 1, sizeof *a->order);
    for (size_t i = 0; i < s->bounds_n; i++) {
        a->partition[i].bound = &s->bound[i];
        STAILQ_INIT(&a->partition[i].responses);
    }
}

void save_ahead_add(struct save *s, const struct bound *b, const struct manifest_partition *p)
{
    struct save_ahead *a = s->ahead;
    size_t i = (size_t)(b - s->bound);
    ASSERT(i < s->bounds_n && (a->n == 0 || a->order[a->n - 1] < i));
    if (p->end >= b->offset[BOUND_END] || save_cut_is_undone(p, b))
        return;
    a->partition[i].tip = p->tip;
    a->partition[i].next = p->end;
    a->order[a->n++] = i;
}

void save_ahead_end(struct save *s)
{
    struct save_ahead *a = s->ahead;
    for (size_t i = 0; i < s->bounds_n; i++)
        drop_before(a, &a->partition[i], INT64_MAX);
    mem_free(a->partition);
    mem_free(a->order);
    mem_free(a);
    s->ahead = NULL;
}

static void make_current(struct save_ahead *a, size_t i)
{
    if (a->current != NULL && a->current != &a->partition[i])
        drop_before(a, a->current, INT64_MAX);
    for (; a->at < a->n && a->order[a->at] < i; a->at++)
        drop_before(a, &a->partition[a->order[a->at]], INT64_MAX);
    a->current = &a->partition[i];
}

/* The i-th partition that may be read ahead, which may be the current one; or NULL. */
static struct upcoming *upcoming_at(const struct save_ahead *a, size_t i)
{
    return i < AHEAD_PARTITIONS && a->at + i < a->n ? &a->partition[a->order[a->at + i]] : NULL;
}

/* ---- requests ---- */

/* Chooses the partitions of the next Fetch, the current one first. Returns their number. */
static size_t choose(struct save *s, int32_t node, struct upcoming **out)
{
    struct save_ahead *a = s->ahead;
    struct upcoming *u;
    size_t n = 0;
    out[n++] = a->current;
    if (a->current->delivered_bytes >= ALONE_BYTES || a->waiting_bytes >= AHEAD_BYTES)
        return n;
    for (size_t i = 0; n < RECORDS_WANTED_MAX && (u = upcoming_at(a, i)) != NULL; i++) {
        struct err ignored;
        int32_t leader;
        if (u != a->current && !u->has_failed && u->next < u->bound->offset[BOUND_END] &&
            u->waiting_bytes < AHEAD_PARTITION_BYTES &&
            kafka_leader(&s->k, u->bound->topic, u->bound->partition, &leader, &ignored) == 0 &&
            leader == node)
            out[n++] = u;
    }
    return n;
}

/* Sends one Fetch. Leaves *got NULL if only other partitions have ended its wait. Each of those has
 * then come closer to its end or its limit, or has failed. */
static int fetch_once(struct save *s, const struct wire_fetch_response_partition **got,
                      struct err *err)
{
    struct save_ahead *a = s->ahead;
    struct upcoming *asked[RECORDS_WANTED_MAX];
    struct records_wanted wanted[RECORDS_WANTED_MAX];
    bool has_others = false;
    int32_t node;
    int rc =
        kafka_leader(&s->k, a->current->bound->topic, a->current->bound->partition, &node, err);
    if (rc != 0)
        return rc;
    size_t n = choose(s, node, asked);
    for (size_t i = 0; i < n; i++)
        wanted[i] = (struct records_wanted){.topic = asked[i]->bound->topic,
                                            .partition = asked[i]->bound->partition,
                                            .offset = asked[i]->next,
                                            .max_bytes = i == 0 ? RECORDS_FETCH_BYTES
                                                                : AHEAD_PARTITION_BYTES};
    if ((rc = records_fetch_many(&s->k, node, s->surplus == NULL, wanted, n, err)) != 0)
        return rc;
    for (size_t i = 1; i < n; i++) {
        if (wanted[i].got->error_code == 0 && wanted[i].got->records.n == 0)
            continue;
        asked[i]->has_failed = !keep(a, asked[i], wanted[i].got);
        has_others = true;
    }
    if (keep(a, a->current, wanted->got))
        *got = &STAILQ_FIRST(&a->current->responses)->got;
    else if (!has_others || wanted->got->error_code != 0 || wanted->got->records.n > 0)
        *got = wanted->got;
    return 0;
}

int save_ahead_fetch(struct save *s, const struct bound *b, int64_t offset,
                     const struct wire_fetch_response_partition **got, struct err *err)
{
    struct save_ahead *a = s->ahead;
    int rc = 0;
    ASSERT((size_t)(b - s->bound) < s->bounds_n);
    make_current(a, (size_t)(b - s->bound));
    drop_before(a, a->current, offset);
    const struct response *r = STAILQ_FIRST(&a->current->responses);
    *got = r != NULL && r->offset == offset ? &r->got : NULL;
    if (*got == NULL) {
        drop_before(a, a->current, INT64_MAX);
        a->current->next = offset;
    }
    while (rc == 0 && *got == NULL)
        rc = fetch_once(s, got, err);
    return rc != 0 ? rc : records_result(&s->k, *got, b->topic, offset, err);
}

/* The first response of the partition, if it follows the saved records with another epoch. */
static struct response *after_tip(struct upcoming *u)
{
    struct response *r = STAILQ_FIRST(&u->responses);
    return r != NULL && u->tip.end > 0 && r->offset == u->tip.end && r->epoch != u->tip.epoch
               ? r
               : NULL;
}

/* After a restart, every partition continues with a new epoch. So all are asked for together. */
bool save_ahead_follows_tip(struct save *s, struct manifest_tip tip)
{
    _Static_assert((int)AHEAD_PARTITIONS <= (int)SAVE_TIPS_MAX, "they fit into one call");
    struct save_ahead *a = s->ahead;
    struct save_tip *asked[AHEAD_PARTITIONS];
    const struct response *own = after_tip(a->current);
    struct upcoming *u;
    size_t n = 0;
    if (own == NULL || !save_tips_are_equal(a->current->tip, tip))
        return false;
    if (own->tip.bound != NULL)
        return own->tip.is_confirmed;
    for (size_t i = 0; (u = upcoming_at(a, i)) != NULL; i++) {
        struct response *r = after_tip(u);
        if (r == NULL || r->tip.bound != NULL)
            continue;
        r->tip = (struct save_tip){.bound = u->bound, .saved = u->tip};
        asked[n++] = &r->tip;
    }
    save_tips_confirm(s, asked, n);
    return own->tip.is_confirmed;
}
