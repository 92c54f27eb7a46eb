#include "commands/backup/erased.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erased_identity.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/history/history_inferred.h"
#include "commands/backup/parts.h"
#include "policy/attachments.h"
#include "wire/record_identity.h"

void erased_free(struct erased *e)
{
    mem_free(e->subject_end);
    mem_free(e->range);
    mem_free(e->reach);
    map_free(&e->last_by_key);
    subject_set_free(&e->subjects);
    erased_places_free(&e->places);
    mem_free(e->place_set);
    wire_filter_free(&e->filter);
    *e = (struct erased){0};
}

void erased_set_view(struct erased *e, const struct view *view)
{
    struct erased next = {.erasure = e->erasure,
                          .is_completed = e->is_completed,
                          .some_digests = e->some_digests,
                          .erasures_n = e->erasures_n,
                          .view = view,
                          .later_view = e->later_view,
                          .dropped = e->dropped,
                          .dropped_again = e->dropped_again,
                          .leaves_attachments = e->leaves_attachments,
                          .unreadable = e->unreadable};
    erased_free(e);
    *e = next;
}

/* ---- selecting a source ---- */

/* In compacted and derived topics, an erasure also takes records that do not name its subject. */
static bool ranges_have_only_subject(const struct erased *e, size_t index,
                                     const struct erasure_topic *t)
{
    const struct view_topic *saved = e->source.topic;
    return e->erasure[index]->has_digest && t->subject.n > 0 && !saved->compaction.on &&
           !view_is_object_store(saved) && !view_is_derived(saved);
}

/* Adds the parts of a range that the saved history does not rule out. `inferred` is the range as it
 * applies where that history proves nothing. */
static void add_possible(struct erased *e, const struct history_chain *saved, uint64_t writer,
                         struct erased_range inferred)
{
    for (int64_t first = inferred.first, end; first <= inferred.last; first = end) {
        enum history_match match = history_match(saved, writer, first, &end);
        if (match == HISTORY_OTHER_RECORD)
            continue;
        MEM_ROOM(e->range, e->range_n, e->range_cap, 16);
        struct erased_range *part = &e->range[e->range_n++];
        *part = inferred;
        part->first = first;
        part->last = min_i64(inferred.last, end - 1);
        if (match == HISTORY_SAME_RECORD) /* a refill may have given it another epoch */
            part->leader_epoch = ERASED_EPOCH_UNKNOWN;
    }
}

/* A digest decides alone. Without one, the histories do, and then the inference. */
static void add_ranges(struct erased *e, size_t index, const struct erasure_topic *t,
                       const struct erasure_partition *p)
{
    struct history_chain saved;
    if (p->range_n == 0)
        return;
    history_chain_read(slice_str(e->source.history != NULL ? e->source.history : ""), &saved);
    bool is_comparable = history_stems_from(&saved, &t->origin);
    bool same_epochs = inferred_same_epochs(t, &e->source.saved_id);
    bool checks_subject = memcmp(&t->id, &e->source.saved_id, sizeof t->id) != 0 &&
                          ranges_have_only_subject(e, index, t);
    for (size_t i = 0; i < p->range_n; i++) {
        struct erased_range range = p->range[i];
        if (erased_range_is_cover(p, &range))
            continue;
        range.sequence = checks_subject && !range.digest ? (int64_t)index : -1;
        if (range.digest || !same_epochs)
            range.leader_epoch = ERASED_EPOCH_UNKNOWN;
        add_possible(e, &saved, is_comparable && !range.digest ? range.history : 0, range);
    }
}

static bool has_gap(const struct view_erasure *erasure, struct slice topic)
{
    for (size_t i = 0; i < erasure->gaps_n; i++)
        if (slice_eq(erasure->gap[i].topic, topic))
            return true;
    return false;
}

/* A request for a name also concerns the saved records of an earlier topic with that name. */
static bool is_requested_for(const struct view_erasure *erasure, struct slice topic)
{
    for (size_t i = 0; !erasure->all_topics && i < erasure->topics_n; i++)
        if (slice_eq(erasure->topic[i].name, topic))
            return true;
    return erasure->all_topics && !erasure_spares(erasure, topic);
}

/* Adds what the erasure says about the source, and returns the offset below which its subject's
 * records are erased. A restored topic has an entry for each of its IDs. *searched receives the
 * places that it has searched there, if it has recorded any. */
static int64_t take_erasure(struct erased *e, size_t index, struct slice *searched)
{
    const struct view_erasure *erasure = e->erasure[index];
    const struct erased_source *s = &e->source;
    const struct erasure_topic *own = erasure_topic_by_id(erasure, &s->saved_id);
    struct erasure_topic saved = {.id = s->saved_id,
                                  .origin = s->topic->origin,
                                  .created_ms = s->topic->created_ms,
                                  .name = s->topic->name};
    bool is_listed = false, is_covered = false;
    int64_t end = 0;
    for (const struct erasure_topic *t = erasure->topic;
         t != NULL && t < erasure->topic + erasure->topics_n; t++) {
        if (own != NULL ? t != own : !erasure_topics_are_related(t, &saved))
            continue;
        const struct erasure_partition *p = erasure_partition_of(t, s->partition);
        is_listed = true;
        /* The saved contract may be older. Its subject does not describe an object's chunks. */
        if (t->subject.n > 0 && !view_is_object_store(s->topic))
            *searched = t->subject;
        if (p == NULL)
            continue;
        add_ranges(e, index, t, p);
        end = p->end > end ? p->end : end;
        is_covered = true;
    }
    e->is_covered |= is_covered;
    if (!erasure->has_digest || (!is_listed && !is_requested_for(erasure, saved.name)))
        return 0;
    /* A history may have been replaced, or a topic deleted, much later. The ends of a summary are
     * those of its last member, so they can include what the others' people have written since. */
    if (e->is_completed[index])
        return erasure_is_summary(erasure) ? 0 : end;
    if ((s->saved_ms > 0 && s->saved_ms <= erasure->created_ms) ||
        (is_listed ? s->is_replaced : s->is_deleted && saved.created_ms <= erasure->created_ms))
        end = INT64_MAX;
    e->is_searched &=
        end == 0 || (is_covered && !has_gap(erasure, saved.name) && !erasure_is_summary(erasure));
    return end;
}

static void begin(struct erased *e)
{
    e->place_set = mem_zalloc(e->erasures_n + 1, sizeof *e->place_set);
    e->subject_end = mem_zalloc(e->erasures_n + 1, sizeof *e->subject_end);
    e->filter.max_bytes = RECORDS_MAX_BYTES;
    e->filter.ctx = e;
    for (size_t i = 0; i < e->erasures_n; i++) {
        const struct view_erasure *erasure = e->erasure[i];
        struct slice some = bytes_slice(&e->some_digests[i]);
        if (some.n > 0)
            subject_set_add_all(&e->subjects, erasure->salt, some.p,
                                slice_from(some, ERASURE_DIGEST_BYTES), i);
        else if (erasure->has_digest)
            subject_set_add_all(&e->subjects, erasure->salt, erasure->digest, erasure->more_digests,
                                i);
    }
}

/* An erasure records no subject for a deleted topic, whose contract may have declared one only
 * after this backup was made. */
static struct subject_items declared_items(const struct erased *e, const struct view_topic *t)
{
    const struct view_topic *later =
        e->later_view != NULL ? view_topic_by_name(e->later_view, t->name) : NULL;
    struct subject_items items = {0};
    if (later != NULL && !later->deleted)
        items = record_subject_items(e->later_view, later);
    return items.n > 0 ? items : record_subject_items(e->view, t);
}

static void select_erasure(struct erased *e, size_t index)
{
    struct slice searched = SLICE_NULL;
    e->subject_end[index] = take_erasure(e, index, &searched);
    const struct subject_items items =
        searched.n > 0 ? subject_items_split(searched)
                       : subject_items_of_kind(&e->declared, e->erasure[index]->kind);
    bool is_searched_for = e->subject_end[index] > 0 && items.n > 0;
    e->place_set[index] = is_searched_for
                              ? erased_places_add(&e->places, e->view, e->source.topic, &items)
                              : SIZE_MAX;
    e->has_subjects |= is_searched_for;
}

bool erased_select(struct erased *e, const struct erased_source *source)
{
    ASSERT(e->view != NULL && source->topic != NULL && source->partition >= 0);
    if (e->place_set == NULL)
        begin(e);
    e->source = *source;
    e->declared = declared_items(e, source->topic);
    e->range_n = e->places.n = 0;
    e->is_searched = true;
    e->is_covered = e->has_subjects = false;
    e->dropped_end = e->unreadable_end = 0;
    map_free(&e->last_by_key);
    map_init(&e->last_by_key, (uint64_t)(uintptr_t)e);
    for (size_t i = 0; i < e->erasures_n; i++)
        select_erasure(e, i);
    e->reach = mem_realloc(e->reach, (e->range_n + 1) * sizeof *e->reach);
    erased_ranges_sort(e->range, e->range_n);
    erased_ranges_index(e->range, e->range_n, e->reach);
    bool removes = e->has_subjects || e->range_n > 0;
    e->needs_all_keys = view_is_object_store(source->topic)
                            ? e->is_covered
                            : removes && source->topic->compaction.on;
    return removes || e->needs_all_keys;
}

static struct partition_erasures selected_ranges(const struct erased *e)
{
    return (struct partition_erasures){.range = e->range, .range_n = e->range_n, .reach = e->reach};
}

bool erased_overlaps(const struct erased *e, int64_t first, int64_t end)
{
    struct partition_erasures ranges = selected_ranges(e);
    size_t i = erasures_find(&ranges, first);
    return i < e->range_n && e->range[i].first < end;
}

/* ---- records ---- */

static bool has_erased_subject(struct erased *e, const struct wire_batch *b,
                               const struct wire_record *r)
{
    for (size_t set = 0; set < e->places.n; set++) {
        const struct record_subjects *found =
            erased_places_read(&e->places, set, e->source.partition, b, r);
        e->is_unreadable |= found->is_unreadable;
        for (size_t i = 0; i < found->certain_n; i++) {
            const struct subject_digest *d;
            for (size_t at = 0;
                 (d = subject_set_next(&e->subjects, found->item[i].id, &at)) != NULL;)
                if (e->place_set[d->tag] == set &&
                    wire_record_offset(b, r) < e->subject_end[d->tag])
                    return true;
        }
        for (size_t i = found->n; i < found->possible_n; i++) {
            const struct subject_digest *d;
            for (size_t at = 0;
                 (d = subject_set_next(&e->subjects, found->item[i].id, &at)) != NULL;)
                e->is_unreadable |= e->place_set[d->tag] == set &&
                                    wire_record_offset(b, r) < e->subject_end[d->tag];
        }
    }
    return false;
}

/* Does the record certainly name someone other than the subject of this erasure? */
static bool has_other_subject(struct erased *e, size_t index, const struct wire_batch *b,
                              const struct wire_record *r)
{
    if (e->place_set[index] == SIZE_MAX)
        return false;
    const struct record_subjects *found =
        erased_places_read(&e->places, e->place_set[index], e->source.partition, b, r);
    e->is_unreadable |= found->is_unreadable;
    for (size_t i = 0; i < found->n; i++) {
        const struct subject_digest *d;
        for (size_t at = 0; (d = subject_set_next(&e->subjects, found->item[i].id, &at)) != NULL;)
            if (d->tag == index)
                return false;
    }
    return found->certain_n > 0 && !found->is_unreadable;
}

/* A topic and its restored copy can have different records with the same offset and timestamp. */
static bool is_in_range(struct erased *e, const struct wire_batch *b, const struct wire_record *r)
{
    struct partition_erasures ranges = selected_ranges(e);
    const struct record_identity record = wire_record_identity(b, r);
    size_t i = erasures_find(&ranges, record.offset);
    for (; i < e->range_n && e->range[i].first <= record.offset; i++) {
        const struct erased_range *range = &e->range[i];
        if (erased_range_has(range, &record, false) &&
            (range->sequence < 0 || !has_other_subject(e, (size_t)range->sequence, b, r)))
            return true;
    }
    return false;
}

static bool is_erased(struct erased *e, const struct wire_batch *b, const struct wire_record *r)
{
    e->is_unreadable = false;
    return is_in_range(e, b, r) || (e->matches_subjects && has_erased_subject(e, b, r));
}

/* A tombstone in an object store stands for an attachment that the cluster has removed. */
static int note_key(void *ctx, const struct wire_batch *b, const struct wire_record *r,
                    struct wire_replacement *unused)
{
    (void)unused;
    struct erased *e = ctx;
    uintptr_t offset = (uintptr_t)wire_record_offset(b, r);
    bool ends_key =
        (r->value.p == NULL && view_is_object_store(e->source.topic)) || is_erased(e, b, r);
    if (r->key.p != NULL && ends_key && offset > (uintptr_t)map_get(&e->last_by_key, r->key))
        map_put(&e->last_by_key, r->key, (void *)offset);
    return WIRE_FILTER_KEEP;
}

static bool is_uncounted(int64_t offset, int64_t *counted_end)
{
    if (offset < *counted_end)
        return false;
    *counted_end = offset + 1;
    return true;
}

static bool has_attachments(const struct erased *e, const struct wire_record *r)
{
    struct wire_header_iter it;
    struct slice list;
    wire_header_iter_init(&it, r);
    return wire_header_next_named(&it, ATTACHMENT_HEADER, &list) &&
           view_attachments_of(e->view, e->source.topic) != NULL;
}

static int decide(void *ctx, const struct wire_batch *b, const struct wire_record *r,
                  struct wire_replacement *unused)
{
    (void)unused;
    struct erased *e = ctx;
    int64_t offset = wire_record_offset(b, r);
    if (is_erased(e, b, r) ||
        (r->key.p != NULL && (uintptr_t)offset < (uintptr_t)map_get(&e->last_by_key, r->key))) {
        e->dropped++;
        e->dropped_again += !is_uncounted(offset, &e->dropped_end);
        e->leaves_attachments |= has_attachments(e, r) && !is_in_range(e, b, r);
        return WIRE_FILTER_DROP;
    }
    e->unreadable += e->is_unreadable && is_uncounted(offset, &e->unreadable_end);
    return WIRE_FILTER_KEEP;
}

static int pass(struct erased *e, wire_filter_fn *visit, struct slice batches, struct bytes *out,
                struct err *err)
{
    e->filter.decide = visit;
    while (batches.n > 0) {
        struct wire_batch b;
        int rc = wire_batch_parse(batches, &b, err);
        if (rc != 0)
            return rc;
        if (!e->matches_subjects && !e->needs_all_keys &&
            !erased_overlaps(e, b.base_offset, wire_batch_last_offset(&b) + 1))
            bytes_add_slice(out, b.bytes);
        else if (wire_batch_filter(&e->filter, &b, out, err) != 0)
            return err_wrap(err, "offset %lld", (long long)b.base_offset);
        batches = slice_from(batches, b.bytes.n);
    }
    return 0;
}

int erased_note_keys(struct erased *e, struct slice batches, struct err *err)
{
    ASSERT(e->needs_all_keys);
    struct bytes unchanged = {0};
    e->matches_subjects = e->has_subjects;
    int rc = pass(e, note_key, batches, &unchanged, err);
    bytes_free(&unchanged);
    return rc;
}

int erased_filter(struct erased *e, struct slice batches, bool matches_subjects, struct bytes *out,
                  struct err *err)
{
    ASSERT(e->place_set != NULL);
    e->matches_subjects = matches_subjects && e->has_subjects;
    return pass(e, decide, batches, out, err);
}
