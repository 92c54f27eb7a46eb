#include "catalogue/erasure/erasure_receipts.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_list.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/values.h"

#include <stdlib.h>

enum {
    RECEIPTS_MAX_BYTES = 64 << 20, /* before compression */
    READER_BATCH = 1024,           /* the IDs that a reader sorts at a time */
    READER_SUMMARIES = 16,         /* whose receipts it keeps, because their IDs interleave */
};

/* --- the stored form --- */

struct erasure_receipts erasure_receipts_read(const struct view_erasure *summary, struct arena *a)
{
    struct erasure_receipts all = {0};
    struct slice plain;
    size_t n = erasure_members_n(summary);
    if (erasure_expand(summary->members.receipts, RECEIPTS_MAX_BYTES, a, &plain)) {
        struct unpack u = unpack_of(plain);
        if (unpack_erasure_receipts(&u, a, &all) && all.n == n)
            return all;
    }
    return (struct erasure_receipts){.item = arena_zalloc(a, n, sizeof *all.item), .n = n};
}

struct topic_table {
    struct topic_id *id;
    size_t n, cap;
    struct map index; /* ID -> int32_t */
    struct arena *arena;
};

static int32_t table_index(struct topic_table *t, const struct topic_id *id)
{
    int32_t *index = map_get(&t->index, slice_of(id, sizeof *id));
    if (index)
        return *index;
    index = arena_alloc(t->arena, sizeof *index);
    *index = (int32_t)t->n;
    map_put(&t->index, slice_of(id, sizeof *id), index);
    MEM_ROOM(t->id, t->n, t->cap, 16);
    t->id[t->n++] = *id;
    return *index;
}

static struct erasure_receipt receipt_of(const struct view_erasure *e, struct topic_table *table)
{
    struct receipt_topic *topic = arena_zalloc(table->arena, e->topics_n + 1, sizeof *topic);
    for (size_t i = 0; i < e->topics_n; i++)
        topic[i] = (struct receipt_topic){table_index(table, &e->topic[i].id),
                                          (int32_t)e->topic[i].partitions_n,
                                          erasure_topic_records(&e->topic[i])};
    return (struct erasure_receipt){.reference = e->reference,
                                    .requester = e->requester,
                                    .approver = e->approver,
                                    .created_ms = e->created_ms,
                                    .updated_ms = e->updated_ms,
                                    .done_ms = e->done_ms,
                                    .people = e->people,
                                    .topic = topic,
                                    .topics_n = e->topics_n,
                                    .gap = e->gap,
                                    .gaps_n = e->gaps_n};
}

struct slice erasure_receipts_write(const struct view_erasure *const *e, size_t n, struct arena *a)
{
    struct erasure_receipts all = {0};
    struct topic_table table = {.arena = a};
    struct bytes plain = {0}, packed = {0};
    size_t first = erasure_is_summary(e[0]) ? 1 : 0;
    if (first)
        all = erasure_receipts_read(e[0], a);
    struct erasure_receipt *item = arena_zalloc(a, all.n + n, sizeof *item);
    map_init(&table.index, 0);
    for (size_t i = 0; i < all.topics_n; i++)
        (void)table_index(&table, &all.topic[i]);
    for (size_t i = 0; i < all.n; i++)
        item[i] = all.item[i];
    for (size_t i = first; i < n; i++)
        item[all.n++] = receipt_of(e[i], &table);
    all = (struct erasure_receipts){table.id, table.n, item, all.n};
    pack_erasure_receipts(&plain, &all, VIEW_LEVEL_FIFTH);
    erasure_compress(bytes_slice(&plain), &packed);
    struct slice result = arena_copy(a, bytes_slice(&packed));
    bytes_free(&plain);
    bytes_free(&packed);
    map_free(&table.index);
    mem_free(table.id);
    return result;
}

/* --- a member as an erasure --- */

struct opened_summary {
    const struct view_erasure *e;
    struct erasure_receipts receipts;
    const struct erasure_topic **topic; /* for each of receipts.topic; NULL: `e` lacks it */
};

static struct opened_summary summary_open(const struct view_erasure *e, struct arena *a)
{
    struct opened_summary s = {.e = e, .receipts = erasure_receipts_read(e, a)};
    s.topic =
        (const struct erasure_topic **)arena_zalloc(a, s.receipts.topics_n + 1, sizeof(void *));
    for (size_t i = 0; i < s.receipts.topics_n; i++)
        s.topic[i] = erasure_topic_by_id(e, &s.receipts.topic[i]);
    return s;
}

static const struct erasure_partition *counted_partitions(struct receipt_topic t, struct arena *a)
{
    struct erasure_partition *p = arena_zalloc(a, (size_t)t.partitions + 1, sizeof *p);
    for (int32_t i = 0; i < t.partitions; i++)
        p[i].partition = i;
    p->records = t.records;
    return p;
}

static int compare_topics(const void *a, const void *b)
{
    return memcmp(&((const struct erasure_topic *)a)->id, &((const struct erasure_topic *)b)->id,
                  sizeof(struct topic_id));
}

/* A restore has added the restored topics to the summary, but not to its receipts. */
static void add_restored_topics(struct view_erasure *e, struct erasure_topic *topic,
                                const struct view_erasure *summary)
{
    size_t n = e->topics_n;
    for (const struct erasure_topic *t = summary->topic;
         t != NULL && t < summary->topic + summary->topics_n; t++) {
        bool is_restored = false;
        for (size_t i = 0; i < e->topics_n && !erasure_topic_by_id(e, &t->id); i++)
            is_restored |= erasure_topics_are_related(t, &topic[i]);
        if (!is_restored)
            continue;
        topic[n] = *t;
        topic[n++].partitions_n = 0;
    }
    e->topics_n = n;
    qsort(topic, n, sizeof *topic, compare_topics);
}

static const struct view_erasure *member_of(const struct opened_summary *s, size_t index,
                                            int64_t id, bool is_report, struct arena *a)
{
    const struct erasure_receipt *r = &s->receipts.item[index];
    struct view_erasure *e = arena_alloc(a, sizeof *e);
    struct erasure_topic *topic =
        arena_alloc(a, (r->topics_n + (is_report ? s->e->topics_n : 0) + 1) * sizeof *topic);
    *e = *s->e;
    memcpy(e->key, s->e->members.keys.p + index * ERASURE_KEY_BYTES, sizeof e->key);
    e->id = id;
    e->members = (struct erasure_members){0};
    e->more_digests = SLICE_NULL;
    e->reference = r->reference;
    e->requester = r->requester;
    e->approver = r->approver;
    e->created_ms = r->created_ms;
    e->updated_ms = r->updated_ms;
    e->done_ms = s->e->done_ms ? max_i64(r->done_ms, 1) : 0;
    /* The summary's sequence is that of its newest member, for which a backup may still be awaited.
     */
    if (e->done_ms)
        e->sequence = min_i64(e->sequence, r->updated_ms);
    e->people = r->people;
    e->gap = r->gap;
    e->gaps_n = r->gaps_n;
    e->topic = topic;
    e->topics_n = 0;
    e->records = 0;
    for (size_t i = 0; i < r->topics_n; i++) {
        const struct receipt_topic t = r->topic[i];
        if ((size_t)t.index >= s->receipts.topics_n || !s->topic[t.index])
            continue;
        topic[e->topics_n] = *s->topic[t.index];
        topic[e->topics_n].partition = is_report ? counted_partitions(t, a) : NULL;
        topic[e->topics_n++].partitions_n = is_report ? (size_t)t.partitions : 0;
        e->records += min_i64(t.records, INT64_MAX - e->records);
    }
    if (is_report)
        add_restored_topics(e, topic, s->e);
    return e;
}

/* --- one ID --- */

/* The first summary with such a member whose key is not `other_than`, which may be NULL. */
static const struct view_erasure *summary_with(const struct view *v, int64_t id,
                                               const uint8_t *other_than, struct erasure_member *m)
{
    const struct view_erasure *e;
    for (size_t i = 0; (e = view_erasure_summary(v, i)) && e->id <= id; i++) {
        *m = (struct erasure_member){0};
        while (id <= e->members.last_id && erasure_next_member(e, m))
            if (m->id == id && !(other_than && memcmp(m->key, other_than, ERASURE_KEY_BYTES) == 0))
                return e;
    }
    return NULL;
}

static const struct view_erasure *ordinary_with(const struct view *v, int64_t id,
                                                const uint8_t *other_than)
{
    for (size_t i = view_erasure_find(v, id); i < view_erasures_n(v); i++) {
        const struct view_erasure *e = view_erasure_at(v, i);
        if (e->id != id)
            break;
        if (!erasure_is_summary(e) &&
            !(other_than && memcmp(e->key, other_than, sizeof e->key) == 0))
            return e;
    }
    return NULL;
}

const struct view_erasure *view_erasure_report(const struct view *v, int64_t id, struct arena *a)
{
    struct erasure_member m;
    const struct view_erasure *e = ordinary_with(v, id, NULL);
    if (e)
        return e;
    e = summary_with(v, id, NULL, &m);
    if (!e)
        return NULL;
    const struct opened_summary s = summary_open(e, a);
    return member_of(&s, m.index, id, true, a);
}

bool view_erasure_id_is_taken(const struct view *v, int64_t id,
                              const uint8_t key[ERASURE_KEY_BYTES])
{
    struct erasure_member m;
    return ordinary_with(v, id, key) || summary_with(v, id, key, &m);
}

/* --- all IDs --- */

struct reader_entry {
    int64_t id;
    const struct view_erasure *e;
    size_t index;
};

struct erasure_reader {
    const struct view *view;
    bool only_pending;
    int64_t after_id;
    struct reader_entry *entry; /* the next ones, sorted */
    size_t n, cap, at;
    struct opened_summary opened[READER_SUMMARIES];
    size_t opened_n;
    struct arena summaries, member;
};

struct erasure_reader *erasure_reader_new(const struct view *v, int64_t after_id, bool only_pending)
{
    struct erasure_reader *r = MEM_NEW(struct erasure_reader);
    *r = (struct erasure_reader){.view = v, .only_pending = only_pending, .after_id = after_id};
    arena_init(&r->summaries, 0);
    arena_init(&r->member, 0);
    return r;
}

void erasure_reader_free(struct erasure_reader *r)
{
    arena_free(&r->summaries);
    arena_free(&r->member);
    mem_free(r->entry);
    mem_free(r);
}

/* An erasure that is also a member of a summary comes first. */
static int compare_entries(const void *a, const void *b)
{
    const struct reader_entry *x = a, *y = b;
    if (x->id != y->id)
        return x->id < y->id ? -1 : 1;
    return (int)erasure_is_summary(x->e) - (int)erasure_is_summary(y->e);
}

static void keep_lowest(struct erasure_reader *r)
{
    if (r->n > 0)
        qsort(r->entry, r->n, sizeof *r->entry, compare_entries);
    r->n = r->n < READER_BATCH ? r->n : READER_BATCH;
}

static const struct view_erasure *candidate_at(const struct erasure_reader *r, size_t i)
{
    if (r->only_pending)
        return view_pending_erasure(r->view, i);
    return i < view_erasures_n(r->view) ? view_erasure_at(r->view, i) : NULL;
}

/* The candidates are ordered by their lowest ID. */
static void collect_entries(struct erasure_reader *r)
{
    const struct view_erasure *e;
    int64_t highest = INT64_MAX;
    r->n = r->at = 0;
    for (size_t i = 0; (e = candidate_at(r, i)) && e->id <= highest; i++) {
        struct erasure_member m = {0};
        while (erasure_last_id(e) > r->after_id && erasure_next_member(e, &m)) {
            if (m.id <= r->after_id || m.id > highest)
                continue;
            MEM_ROOM(r->entry, r->n, r->cap, 64);
            r->entry[r->n++] = (struct reader_entry){m.id, e, m.index};
        }
        if (r->n >= (size_t)2 * READER_BATCH) {
            keep_lowest(r);
            highest = r->entry[r->n - 1].id;
        }
    }
    keep_lowest(r);
}

static const struct opened_summary *reader_open(struct erasure_reader *r,
                                                const struct view_erasure *e)
{
    for (size_t i = 0; i < r->opened_n; i++)
        if (r->opened[i].e == e)
            return &r->opened[i];
    if (r->opened_n == READER_SUMMARIES) {
        arena_reset(&r->summaries);
        r->opened_n = 0;
    }
    r->opened[r->opened_n] = summary_open(e, &r->summaries);
    return &r->opened[r->opened_n++];
}

const struct view_erasure *erasure_reader_next(struct erasure_reader *r)
{
    while (r->at < r->n && r->entry[r->at].id <= r->after_id)
        r->at++;
    if (r->at == r->n)
        collect_entries(r);
    if (r->n == 0)
        return NULL;
    const struct reader_entry next = r->entry[r->at++];
    r->after_id = next.id;
    if (!erasure_is_summary(next.e))
        return next.e;
    arena_reset(&r->member);
    return member_of(reader_open(r, next.e), next.index, next.id, false, &r->member);
}
