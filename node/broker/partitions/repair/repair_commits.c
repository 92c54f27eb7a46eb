/* Finds the committed transactions whose markers may be in a range that is being skipped. Without
 * its marker, a replica that is copied later takes such a transaction for a part of the producer's
 * next one, and hides it if that aborts. A partition remembers only its aborted transactions, so
 * the batches on both sides of the range are read. */
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/transactions/stable.h"

#include "base/mem.h"
#include "txn/marker.h"

enum {
    FIRST_WINDOW_OFFSETS = 16,
    COMMIT_SEARCH_BYTES = 4 << 20, /* on each side of a range */
};

struct commit_search {
    struct lost_commits *found;
    int64_t at, until;
    uint64_t read_bytes;
    bool is_behind; /* the batches after the range are being read */
};

static struct lost_commit *commit_of(const struct lost_commits *c, int64_t producer_id)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->item[i].producer_id == producer_id)
            return &c->item[i];
    return NULL;
}

static void commit_remove(struct lost_commits *c, struct lost_commit *x)
{
    *x = c->item[--c->n];
}

static bool commit_visit(void *arg, int64_t base_offset, struct slice bytes)
{
    struct commit_search *s = arg;
    struct lost_commits *c = s->found;
    struct wire_batch b;
    struct txn_marker m;
    if (wire_batch_parse(bytes, &b, NULL))
        return false;
    struct lost_commit *x = commit_of(c, b.producer_id);
    if (txn_marker_read(&b, &m)) {
        if (x && (!s->is_behind || (m.commit && x->aborts_at == INT64_MAX)))
            commit_remove(c, x);
        else if (x && x->aborts_at == INT64_MAX)
            x->aborts_at = base_offset;
    } else if (!s->is_behind && (b.attributes & WIRE_BATCH_TRANSACTIONAL) && b.records_count > 0) {
        if (!x) {
            MEM_ROOM(c->item, c->n, c->cap, 4);
            x = &c->item[c->n++];
        }
        *x = (struct lost_commit){b.producer_id, base_offset, INT64_MAX, b.producer_epoch};
    }
    s->at = base_offset + b.last_offset_delta + 1;
    s->read_bytes += bytes.n;
    return s->at < s->until && (!s->is_behind || s->read_bytes < COMMIT_SEARCH_BYTES);
}

/* Reads from s->at up to `to` or the next damaged range, which it returns. */
static const struct plog_damage *commit_scan(struct broker *b, const struct partition *p,
                                             struct commit_search *s, int64_t to)
{
    const struct plog_damage *d = plog_damage_from(p->log, s->at);
    struct err ignored; /* it leaves a suspicion */
    s->until = d && d->first < to ? d->first : to;
    if (s->at < s->until)
        (void)plog_scan(b->store, p->log, s->at, commit_visit, s, &ignored);
    return s->until < to ? plog_damage_from(p->log, s->until) : NULL;
}

static void commit_note_abort(void *arg, int64_t producer_id, int64_t first_offset,
                              int64_t marker_offset)
{
    struct lost_commit *x = commit_of(arg, producer_id);
    (void)marker_offset;
    if (x && first_offset < x->aborts_at)
        x->aborts_at = first_offset;
}

uint64_t lost_commits_find(struct broker *b, const struct partition *p, int64_t floor, int64_t from,
                           int64_t to, struct lost_commits *out)
{
    struct commit_search s = {.found = out};
    floor = floor > plog_start_offset(p->log) ? floor : plog_start_offset(p->log);
    if (!p->outcomes || p->incomplete || p->gapped || from >= p->high_watermark)
        return 0;
    for (int64_t window = FIRST_WINDOW_OFFSETS, first = from;
         first > floor && s.read_bytes < COMMIT_SEARCH_BYTES; window *= 2) {
        s.at = first = from - floor > window ? from - window : floor;
        out->n = 0;
        for (const struct plog_damage *d; s.at < from && (d = commit_scan(b, p, &s, from));)
            s.at = d->next;
    }
    partition_aborted(p, from, to, commit_note_abort, out);
    /* Only what this replica already serves as committed gets a marker. */
    for (size_t i = out->n; i-- > 0;) {
        struct lost_commit *x = &out->item[i];
        int64_t open = partition_open_since(p, x->producer_id);
        if ((open >= 0 && open < to) || x->aborts_at < from ||
            partition_is_aborted(p, x->producer_id, x->last_batch))
            commit_remove(out, x);
    }
    /* A transaction that an intact marker commits needs none of the range's offsets. */
    struct commit_search behind = {.found = out, .at = to, .is_behind = true};
    if (out->n > 1)
        (void)commit_scan(b, p, &behind, p->high_watermark);
    return s.read_bytes + behind.read_bytes;
}

bool lost_commits_take(struct lost_commits *c, struct lost_commit *out)
{
    struct lost_commit *first = c->item;
    if (c->n == 0)
        return false;
    for (size_t i = 1; i < c->n; i++)
        first = c->item[i].aborts_at < first->aborts_at ? &c->item[i] : first;
    *out = *first;
    commit_remove(c, first);
    return true;
}
