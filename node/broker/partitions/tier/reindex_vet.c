/* Disks that were put back from snapshots reuse offsets without a change of history, so the store
 * can have objects with other records for the same offsets. A rebuild therefore compares the
 * objects that could fill its holes with all that is known, and with each other. Histories do not
 * meet again once they have parted, so the last common offset is the one to compare. */
#include "broker/partitions/tier/call.h"
#include "broker/partitions/tier/reindex_state.h"

#include "base/log.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasures.h"
#include "log/tail.h"
#include "tier/piece.h"

#include <stdio.h>

enum finding { FINDING_PENDING, FINDING_NONE, FINDING_SAME, FINDING_OTHER };

/* ---- one batch of an object ---- */

/* An erasure or a skip changes the CRC of a batch only by removing records. */
static struct tier_batch_mark mark_of(const struct log_batch *batch)
{
    return (struct tier_batch_mark){.crc = batch->crc,
                                    .epoch = batch->epoch,
                                    .is_whole = batch->records_n - 1 == batch->last_delta};
}

static enum finding marks_compare(struct tier_batch_mark x, struct tier_batch_mark y)
{
    if (!x.is_whole || !y.is_whole)
        return FINDING_NONE;
    if (x.crc != y.crc)
        return FINDING_OTHER;
    /* A producer can repeat a batch in another history, after other records. */
    if (x.epoch >= 0 && y.epoch >= 0 && x.epoch != y.epoch)
        return FINDING_NONE;
    return FINDING_SAME;
}

static void sample_failed(struct broker *b, struct tier_call *call, const struct tier_op *op)
{
    struct tier_sample *s = OWNER_OF(call, struct tier_sample, call);
    s->lost_n += op->status == TIER_MISSING || op->status == TIER_DAMAGED;
    if (s->lost_n < TIER_DAMAGE_FAILURES)
        return;
    tier_call_cancel(b, call);
    tier_wake(b, s->leader);
}

static void sample_download(struct broker *b, struct tier_sample *s, const struct tier_entry *block,
                            void (*done)(struct broker *b, struct tier_call *call,
                                         struct tier_op *op))
{
    struct tier_op *op = tier_op_new(TIER_OP_GET, "");
    tier_name(s->leader->prefix, s->object, false, op->name);
    tier_op_select_block(op, block);
    s->call = (struct tier_call){.done = done, .failed = sample_failed};
    s->lost_n = 0;
    tier_call_begin(b, &s->call, op);
}

static void sample_piece_arrived(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_sample *s = OWNER_OF(call, struct tier_sample, call);
    struct slice rest = buf_bytes(op->body), bytes;
    struct log_batch batch;
    while (tier_batch_take(&rest, &bytes, &batch) && batch.base_offset <= s->offset)
        s->mark = mark_of(&batch);
    tier_wake(b, s->leader);
}

static void sample_footer_arrived(struct broker *b, struct tier_call *call, struct tier_op *op)
{
    struct tier_sample *s = OWNER_OF(call, struct tier_sample, call);
    struct tier_block footer;
    tier_wake(b, s->leader);
    if (!tier_block_open(buf_bytes(op->body), &footer))
        return;
    uint32_t i = tier_block_search(&footer, s->offset);
    if (i == footer.entries_n)
        return;
    struct tier_entry piece = tier_block_entry(&footer, i);
    sample_download(b, s, &piece, sample_piece_arrived);
}

/* Returns true once the sample has the batch at the offset, or has found it unreadable. */
static bool sample_take(struct broker *b, struct tier_reindex *r, size_t which,
                        const struct tier_entry *object, int64_t offset)
{
    struct tier_sample *s = &r->vetting.sample[which];
    if (s->object != object || s->offset != offset) {
        tier_call_cancel(b, &s->call);
        *s = (struct tier_sample){.leader = r->leader, .object = object, .offset = offset};
        sample_download(b, s, object, sample_footer_arrived);
    }
    return !tier_call_is_pending(&s->call);
}

static enum finding objects_compare(struct broker *b, struct tier_reindex *r,
                                    const struct tier_entry *x, const struct tier_entry *y)
{
    int64_t offset = min_i64(min_i64(x->end, y->end), r->end) - 1;
    if (memcmp(x->digest, y->digest, sizeof x->digest) == 0)
        return FINDING_NONE; /* the same footer proves nothing about either */
    if (tier_entries_contradict(x, y))
        return FINDING_OTHER;
    bool has_x = sample_take(b, r, 0, x, offset), has_y = sample_take(b, r, 1, y, offset);
    if (!has_x || !has_y)
        return FINDING_PENDING;
    return marks_compare(r->vetting.sample[0].mark, r->vetting.sample[1].mark);
}

/* ---- what is known of the current history ---- */

/* Each of these finds FINDING_SAME only at the last offset that the rebuild could take. */

static int64_t usable_end(const struct tier_reindex *r, const struct tier_entry *object)
{
    return min_i64(object->end, r->end);
}

/* The known part after `part`, or the first if that is NULL, among those that overlap the object.
 */
static const struct tier_part *next_overlap(const struct tier_reindex *r,
                                            const struct tier_entry *object,
                                            const struct tier_part *part)
{
    int64_t offset = part ? part->entry.end : max_i64(object->first, r->known.start);
    return offset < usable_end(r, object) ? tier_parts_at(&r->known, offset) : NULL;
}

static enum finding by_manifest(struct broker *b, struct tier_reindex *r,
                                const struct tier_entry *object)
{
    const struct tier_entry *last = NULL;
    for (const struct tier_part *part = NULL; (part = next_overlap(r, object, part));) {
        if (memcmp(part->entry.digest, object->digest, sizeof object->digest) == 0 &&
            part->entry.end >= usable_end(r, object))
            return FINDING_SAME;
        if (!tier_entry_is_placeholder(&part->entry) &&
            tier_entries_contradict(object, &part->entry))
            return FINDING_OTHER;
        if (!part->is_missing)
            last = &part->entry;
    }
    if (!last)
        return FINDING_NONE;
    enum finding finding = objects_compare(b, r, object, last);
    /* The histories may have parted after the offset that was compared. */
    if (finding == FINDING_SAME && last->end < usable_end(r, object))
        return FINDING_NONE;
    return finding;
}

static struct tier_batch_mark local_mark(struct broker *b, struct plog *log, int64_t offset)
{
    struct tier_batch_mark mark = {0};
    struct plog_range range;
    struct log_batch batch;
    if (offset < plog_start_wanted(log))
        return mark;
    if (plog_read(b->store, log, offset, 1, INT64_MAX, &range, NULL) != 0)
        return mark;
    if (range.size_bytes == 0 || range.first_batch_bytes < LOG_BATCH_HEADER_BYTES)
        return mark;

    /* A damaged batch would refute a good object, so it leaves the mark unknown. */
    size_t n = (size_t)range.first_batch_bytes;
    uint8_t *bytes = mem_zalloc(n, 1);
    if (store_range_read(b->store, &range, range.position, bytes, n) &&
        log_batch_parse(bytes, &batch) && log_batch_intact(slice_of(bytes, n)) &&
        batch.base_offset <= offset)
        mark = mark_of(&batch);
    mem_free(bytes);
    return mark;
}

/* In a pair of sites, the log and the tier are cut one after the other. */
static enum finding by_local_log(struct broker *b, struct tier_reindex *r,
                                 const struct tier_entry *object)
{
    struct plog *log = r->leader->partition->log;
    int64_t offset = usable_end(r, object) - 1;
    if (b->view->site.version != 0 || offset < plog_start_wanted(log))
        return FINDING_NONE;
    if (!sample_take(b, r, 0, object, offset))
        return FINDING_PENDING;
    return marks_compare(r->vetting.sample[0].mark, local_mark(b, log, offset));
}

/* The row's CRC may be that of a batch without its erased records. */
static enum finding by_row(struct broker *b, struct tier_reindex *r,
                           const struct tier_entry *object)
{
    const struct partition *p = r->leader->partition;
    const struct partition_erasures *erasures = view_erased(p->topic->view, p->index);
    if (r->row.last_crc == 0 || object->first >= r->row.end || object->end < r->row.end)
        return FINDING_NONE;
    if (!sample_take(b, r, 0, object, r->row.end - 1))
        return FINDING_PENDING;
    struct tier_batch_mark last = {
        .crc = (uint32_t)(r->row.last_crc - 1), .epoch = r->row.last_epoch, .is_whole = true};
    enum finding finding = marks_compare(r->vetting.sample[0].mark, last);
    if (finding == FINDING_SAME)
        return usable_end(r, object) == r->row.end ? finding : FINDING_NONE;
    bool may_be_erased =
        b->view->site.version != 0 || (erasures && object->version < (uint64_t)erasures->sequence);
    return may_be_erased ? FINDING_NONE : finding;
}

static bool could_fill_hole(const struct tier_reindex *r, const struct tier_listed *o)
{
    if (!o->is_described || o->is_damaged)
        return false;
    for (const struct tier_part *part = NULL; (part = next_overlap(r, &o->entry, part));)
        if (part->is_missing)
            return true;
    return false;
}

/* The first source that has a finding decides. Returns false if it has to wait. */
static bool object_vet(struct broker *b, struct tier_reindex *r, struct tier_listed *o)
{
    static enum finding (*const source[])(struct broker *, struct tier_reindex *,
                                          const struct tier_entry *) = {by_local_log, by_row,
                                                                        by_manifest};
    size_t *next = &r->vetting.other;
    if (!could_fill_hole(r, o))
        return true;
    o->trust = TIER_TRUST_UNPROVEN;
    for (; *next < sizeof source / sizeof *source && o->trust == TIER_TRUST_UNPROVEN; (*next)++) {
        enum finding finding = source[*next](b, r, &o->entry);
        if (finding == FINDING_PENDING)
            return false;
        if (finding == FINDING_SAME)
            o->trust = TIER_TRUST_PROVEN;
        if (finding == FINDING_OTHER)
            o->trust = TIER_TRUST_REFUTED;
    }
    return true;
}

static void object_reject(struct tier_reindex *r, const struct tier_entry *object, int64_t first,
                          const char *why)
{
    const struct partition *p = r->leader->partition;
    char name[TIER_NAME_MAX];
    struct tier_names *all = &r->vetting.rejected;
    tier_names_add(all, object);
    all->file[all->n - 1].valid_end = first;
    tier_name(r->leader->prefix, object, false, name);
    log_event(LOG_WARN, "tier", "an object is not used to rebuild the manifest",
              LOG_S("topic", p->topic->name), LOG_I("partition", p->index), LOG_I("first", first),
              LOG_I("last", object->end - 1), LOG_T("name", name), LOG_T("why", why));
}

/* ---- objects from before a change of history ---- */

/* Compares it with another object that has its last offset in the current history. */
static enum finding by_successor(struct broker *b, struct tier_reindex *r,
                                 const struct tier_listed *o)
{
    int64_t end = usable_end(r, &o->entry);
    const struct tier_listed *y = r->objects.file;
    for (; y < r->objects.file + r->objects.n && y->entry.first < end; y++)
        if (y->is_described && !y->is_damaged && y->valid_end >= end && y != o)
            return objects_compare(b, r, &o->entry, &y->entry);
    return FINDING_NONE;
}

/* Is the change of history that limits it one whose replaced records a resync has given up? */
static bool object_is_surplus(const struct broker *b, const struct partition *p,
                              const struct tier_listed *o)
{
    struct partition_history saved =
        history_until(view_history(p->topic->view, p->index), b->view->site.status.resynced_ms);
    for (int32_t i = 0; i < saved.n; i++)
        if (saved.change[i].offset == o->valid_end)
            return true;
    return false;
}

/* An operator vouches for an object by giving it the name of an upload after the change. */
static void object_doubt(const struct broker *b, struct tier_reindex *r,
                         const struct tier_listed *o)
{
    struct tier_entry renamed = o->entry;
    struct bytes why = {0};
    char name[TIER_NAME_MAX];
    renamed.leader_epoch = r->row.root.leader_epoch;
    tier_name("", &renamed, false, name);
    bytes_add_str(&why, "a change of history may have replaced its records");
    if (o->trust != TIER_TRUST_REFUTED && b->view->site.version == 0 &&
        renamed.leader_epoch > o->entry.leader_epoch)
        bytes_printf(&why, "; to use them, rename it to %s", name);
    object_reject(r, &o->entry, max_i64(o->entry.first, o->valid_end), bytes_cstr(&why));
    r->vetting.surplus_n += object_is_surplus(b, r->leader->partition, o);
    bytes_free(&why);
}

/* The offset of a change is a lower bound, so an object counts beyond it if that can be proven. */
static bool object_limit(struct broker *b, struct tier_reindex *r, struct tier_listed *o)
{
    if (!o->is_described || o->valid_end >= o->entry.end)
        return true;
    if (!object_vet(b, r, o))
        return false;
    enum finding finding = FINDING_OTHER;
    if (o->trust == TIER_TRUST_PROVEN)
        finding = FINDING_SAME;
    else if (o->trust == TIER_TRUST_UNPROVEN)
        finding = by_successor(b, r, o);
    if (finding == FINDING_PENDING)
        return false;
    if (finding == FINDING_SAME)
        o->valid_end = usable_end(r, &o->entry);
    else if (o->trust != TIER_TRUST_UNNEEDED)
        object_doubt(b, r, o);
    o->entry = tier_entry_cut(o->entry, o->valid_end);
    o->trust = TIER_TRUST_UNNEEDED; /* the next pass examines what is left */
    return true;
}

/* ---- objects that overlap ---- */

/* A proven object first refutes its rivals, so that those dispute no others. */
static bool pair_is_due(const struct tier_reindex *r, const struct tier_listed *x,
                        const struct tier_listed *y)
{
    if (x->trust < TIER_TRUST_UNPROVEN || y->trust < TIER_TRUST_UNPROVEN)
        return false;
    if (r->vetting.pass == VETTING_EQUAL_PAIRS)
        return x->trust == y->trust;
    ASSERT(r->vetting.pass == VETTING_UNEQUAL_PAIRS);
    return x->trust != y->trust;
}

/* Of two objects with different records, the less trusted one is refuted. With equal trust neither
 * is used, because offsets that are reported as lost are better than wrong records. */
static void conflict_settle(struct tier_listed *x, struct tier_listed *y)
{
    if (x->trust < y->trust)
        x->trust = TIER_TRUST_REFUTED;
    else if (y->trust < x->trust)
        y->trust = TIER_TRUST_REFUTED;
    else
        x->is_disputed = y->is_disputed = true;
}

static bool pairs_vet(struct broker *b, struct tier_reindex *r, struct tier_listed *x)
{
    struct tier_listed *end = r->objects.file + r->objects.n;
    for (struct tier_listed *y = x + 1 + r->vetting.other;
         x->trust >= TIER_TRUST_UNPROVEN && y < end && y->entry.first < x->entry.end;
         y++, r->vetting.other++) {
        if (!pair_is_due(r, x, y))
            continue;
        enum finding finding = objects_compare(b, r, &x->entry, &y->entry);
        if (finding == FINDING_PENDING)
            return false;
        if (finding == FINDING_OTHER)
            conflict_settle(x, y);
    }
    return true;
}

static bool object_settle(struct broker *b, struct tier_reindex *r, struct tier_listed *o)
{
    (void)b;
    if (o->trust != TIER_TRUST_REFUTED && !o->is_disputed)
        return true;
    o->is_described = false;
    object_reject(r, &o->entry, o->entry.first,
                  o->is_disputed ? "another object has other records at these offsets"
                                 : "its records are of an abandoned history");
    return true;
}

bool reindex_vet_objects(struct broker *b, struct tier_reindex *r)
{
    static bool (*const pass[VETTING_DONE])(struct broker *, struct tier_reindex *,
                                            struct tier_listed *) = {
        [VETTING_EARLIER_HISTORIES] = object_limit,
        [VETTING_ALONE] = object_vet,
        [VETTING_UNEQUAL_PAIRS] = pairs_vet,
        [VETTING_EQUAL_PAIRS] = pairs_vet,
        [VETTING_RESULT] = object_settle};
    struct tier_vetting *v = &r->vetting;
    for (; v->pass < VETTING_DONE; v->pass++, v->object = 0)
        for (; v->object < r->objects.n; v->object++, v->other = 0)
            if (!pass[v->pass](b, r, &r->objects.file[v->object]))
                return false;
    return true;
}

const struct tier_entry *reindex_rejected_in(const struct tier_reindex *r, int64_t first,
                                             int64_t end)
{
    for (size_t i = 0; i < r->vetting.rejected.n; i++) {
        const struct tier_listed *o = &r->vetting.rejected.file[i];
        if (o->valid_end < end && first < o->entry.end)
            return &o->entry;
    }
    return NULL;
}

static void damage_explain(struct tier_damage *d, const struct tier_reindex *r)
{
    const struct tier_entry *object = reindex_rejected_in(r, d->first, d->end);
    char name[TIER_NAME_MAX];
    if (!object || d->status != TIER_MISSING)
        return;
    tier_name("", object, false, name);
    (void)snprintf(d->message, sizeof d->message,
                   "the files for these offsets have conflicting records; see the log about %s",
                   name);
}

void reindex_explain_losses(const struct tier_reindex *r)
{
    struct tier_leader *l = r->leader;
    for (size_t i = 0; i < l->damages_n; i++)
        damage_explain(&l->damages[i], r);
    damage_explain(&l->damage, r);
}

void reindex_cancel_vetting(struct broker *b, struct tier_reindex *r)
{
    tier_call_cancel(b, &r->vetting.sample[0].call);
    tier_call_cancel(b, &r->vetting.sample[1].call);
    tier_names_free(&r->vetting.rejected);
}
