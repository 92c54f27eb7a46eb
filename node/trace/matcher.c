#include "trace/matcher.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/minmax.h"
#include "catalogue/erasure/erasure_scope.h"
#include "catalogue/erasure/search_people.h"
#include "catalogue/history/partition_history.h"
#include "events/record_subject.h"
#include "policy/delivery/quarantine.h"
#include "policy/masks/pseudonym.h"
#include "policy/trace/index.h"
#include "trace/batch_reader.h"
#include "trace/copies.h"
#include "trace/record_text.h"
#include "wire/record_identity.h"

#include <stdlib.h>

enum {
    HASHES_MAX = 1 << 16,
    UNREADABLE_RANGES_MAX = 1 << 18, /* further ones are not counted */
    /* A consumer may have read a record just before its erasure, and hand it back so much later. */
    LATE_COPY_MS = 5 * 60 * 1000,
};

struct found_key {
    int64_t last;       /* the highest offset that was found with it */
    int64_t next_value; /* the offset of its first value after that, or INT64_MAX */
    /* The third pass has seen `last`, so compaction hid no later value from the second. */
    bool is_uncompacted;
};

/* What one query wants of the partition. */
struct term {
    const struct search_place *place;
    struct search_finding *found;
    const struct view_erasure *erasure; /* of a last search */
    int64_t below;
    /* For SEARCH_COPIES, the originals: their offsets for each partition, and their contents. */
    struct search_ranges *origins;
    struct search_finding contents;
    bool has_all_contents;
    struct map keys;                /* key -> struct found_key */
    struct search_ranges undecided; /* hits that need keys, but may never be committed */
    struct subject_items places;    /* of its IDs */
    bool is_only_in_key;            /* the topic has such IDs nowhere else */
    bool has_digest;                /* it is in the matcher's `digests` */
    bool checks_readers;            /* see record_search_checks_readers */
    bool names;                     /* the current record names its person */
    bool is_in_time;                /* and its timestamp is not after that digest's deadline */
};

/* What a tag of the matcher's `digests` stands for. */
struct digest_owner {
    struct term *term;
    int64_t deadline_ms; /* see erasure_digest_deadlines */
};

struct matcher {
    const struct view *view;
    const struct view_topic *topic, *origin;
    int32_t partition;
    struct subject_items items; /* none: no query needs them */
    struct term *term;
    size_t terms_n;
    struct subject_set digests;
    struct digest_owner *owner;
    size_t owners_n, owners_cap;
    struct entries hashes;
    bool reads_all, is_reading_keys;
    int64_t keys_from, keys_below;
    /* The tombstones of the keys that were found lie here. A third pass reads them. */
    int64_t tombstones_from, tombstones_below;
    bool is_reading_tombstones;
    size_t texts_bytes, texts_room_bytes;
    int64_t texts_below;
    struct arena arena;
    struct record_ids *ids;
    struct record_subjects subjects;
    struct batch_reader reader;
    const struct search_query *list; /* these two of matcher_note_people, or NULL */
    struct bytes *people;
};

/* ---- preparing ---- */

static void add_hash(struct matcher *m, uint32_t hash)
{
    m->reads_all |= m->hashes.n == HASHES_MAX;
    if (!m->reads_all)
        entries_add(&m->hashes, hash, 0);
}

/* The digest of a bound range may find nothing at its offset, so copies of that record stay. */
static bool may_be_absent(const struct erased_range *r, struct partition_history h)
{
    return r->digest && r->leader_epoch == ERASED_EPOCH_UNKNOWN &&
           r->first >= history_reused_from(h);
}

static void add_origins(struct matcher *m, struct term *t, int32_t partition,
                        const struct erased_range *range, size_t n)
{
    for (size_t i = 0; i < n && partition < m->origin->partitions_n; i++)
        if (!may_be_absent(&range[i], view_history(m->origin, partition)))
            search_ranges_add(&t->origins[partition],
                              (struct erased_range){.first = range[i].first,
                                                    .last = range[i].last,
                                                    .min_timestamp = range[i].min_timestamp});
}

static void hash_origins(struct matcher *m, struct search_ranges *origins, int32_t partition)
{
    int64_t block = 0;
    search_ranges_sort(origins);
    for (size_t i = 0; i < origins->n; i++)
        for (block = max_i64(block, origins->item[i].first / COPIES_BLOCK_OFFSETS);
             block <= origins->item[i].last / COPIES_BLOCK_OFFSETS && !m->reads_all; block++)
            add_hash(m, copies_hash_of_origin(
                            (struct copy_origin){partition, block * COPIES_BLOCK_OFFSETS}));
}

static void prepare_copies(struct matcher *m, struct term *t, const struct record_search *s)
{
    const struct erasure_topic *erased =
        t->erasure ? erasure_topic_by_id(t->erasure, &m->origin->id) : NULL;
    t->origins = mem_zalloc((size_t)m->origin->partitions_n, sizeof *t->origins);
    for (size_t i = 0; erased && i < erased->partitions_n; i++) {
        const struct erasure_partition *p = &erased->partition[i];
        for (size_t k = 0; k < p->range_n; k++)
            if (!erased_range_is_cover(p, &p->range[k]))
                add_origins(m, t, p->partition, &p->range[k], 1);
    }
    for (size_t i = 0; !t->erasure && i < s->places_n; i++) {
        const struct search_place *p = &s->place[i];
        if (p->query != t->place->query || memcmp(&p->topic, &m->origin->id, sizeof p->topic) != 0)
            continue;
        add_origins(m, t, p->partition, p->found.ranges.item, p->found.ranges.n);
        t->has_all_contents =
            p->found.contents_n && search_finding_records(&p->found) <= SEARCH_CONTENTS_MAX;
        for (size_t k = 0; k < p->found.contents_n; k++) {
            search_finding_add_content(&t->contents, p->found.content[k]);
            add_hash(m, copies_hash_of_content(p->found.content[k]));
        }
    }
    search_finding_sort(&t->contents);
    for (int32_t i = 0; i < m->origin->partitions_n; i++)
        hash_origins(m, &t->origins[i], i);
}

/* A contract may have gained places since the erasure began, which can hold IDs of other kinds. */
static struct subject_items places_of(const struct matcher *m, const struct term *t,
                                      const struct search_query *q)
{
    if (!t->erasure)
        return subject_items_of_kind(&m->items, slice_str(q->kind));
    const struct subject_items declared = subject_items_of_kind(&m->items, t->erasure->kind);
    const struct subject_items searched =
        subject_items_split(erasure_searched_places(m->view, t->erasure, m->topic));
    struct subject_items both = {0};
    for (size_t i = 0; i < declared.n; i++)
        if (searched.n == 0 || subject_items_have(&searched, declared.item[i])) {
            both.item[both.n] = declared.item[i];
            both.kind[both.n++] = declared.kind[i];
        }
    return both;
}

static void add_digests(struct matcher *m, struct term *t, const struct search_query *q)
{
    const struct view_erasure *e = t->erasure;
    const uint8_t *salt = e ? e->salt : q->salt, *first = e ? e->digest : q->digest;
    struct slice more = e ? e->more_digests : bytes_slice(&q->more_digests);
    int64_t *deadline_ms =
        e && erasure_is_summary(e) ? erasure_digest_deadlines(m->view, e, &m->topic->id) : NULL;
    for (size_t i = 0; i <= more.n / ERASURE_DIGEST_BYTES; i++) {
        const uint8_t *digest = i == 0 ? first : more.p + (i - 1) * ERASURE_DIGEST_BYTES;
        if (i == 0 || deadline_ms) {
            MEM_ROOM(m->owner, m->owners_n, m->owners_cap, 4);
            m->owner[m->owners_n++] =
                (struct digest_owner){t, deadline_ms ? deadline_ms[i] : INT64_MAX};
        }
        subject_set_add(&m->digests, salt, digest, m->owners_n - 1);
        if (t->place->wants & SEARCH_SUBJECT)
            add_hash(m, erasure_digest_index_hash(digest));
    }
    mem_free(deadline_ms);
}

/* The ID may have meant another erasure when the search was planned (view_erasure_by_id). */
static int64_t erased_end(const struct matcher *m, const struct view_erasure *e)
{
    const struct erasure_partition *p =
        erasure_partition_of(erasure_topic_by_id(e, &m->topic->id), m->partition);
    return p ? p->end : 0;
}

static void prepare_term(struct matcher *m, const struct record_search *s, size_t i)
{
    struct term *t = &m->term[i];
    const struct search_query *q = &s->query[t->place->query];
    struct subject_items items = record_subject_items(m->view, m->topic);
    map_init(&t->keys, hash_bytes(slice_of(s->key, sizeof s->key), 0));
    t->erasure = q->erasure ? view_erasure_by_id(m->view, q->erasure) : NULL;
    t->below = t->erasure ? min_i64(t->place->below, erased_end(m, t->erasure)) : t->place->below;
    m->reads_all |= (t->place->wants & SEARCH_OFFSETS) != 0;
    if ((t->place->wants & SEARCH_COPIES) && view_is_ladder(m->topic))
        prepare_copies(m, t, s);
    t->has_digest = (t->erasure ? t->erasure->has_digest : q->has_digest) && items.n &&
                    (t->origins || (t->place->wants & SEARCH_SUBJECT));
    if (!t->has_digest)
        return;
    struct slice detail;
    m->items = items;
    t->places = places_of(m, t, q);
    t->checks_readers = record_search_checks_readers(s, t->place);
    t->is_only_in_key =
        t->places.n == 1 && index_item_parse(t->places.item[0], &detail) == INDEX_KEY;
    add_digests(m, t, q);
    if ((t->place->wants & SEARCH_SUBJECT) && (t->place->wants & SEARCH_UNREADABLE))
        add_hash(m, RECORD_IDS_LACKING);
}

struct matcher *matcher_new(const struct record_search *s, size_t first, size_t n,
                            const struct view *v, struct search_reported *found)
{
    struct matcher *m = MEM_NEW(struct matcher);
    m->view = v;
    m->topic = view_topic_by_id(v, &s->place[first].topic);
    ASSERT(m->topic && n > 0);
    m->origin = record_ids_origin(v, m->topic);
    m->partition = s->place[first].partition;
    m->term = mem_zalloc(n, sizeof *m->term);
    m->terms_n = n;
    m->texts_room_bytes = SIZE_MAX;
    m->texts_below = m->tombstones_from = INT64_MAX;
    arena_init(&m->arena, 0);
    for (size_t i = 0; i < n; i++) {
        m->term[i] = (struct term){.place = &s->place[first + i], .found = &found[i].found};
        prepare_term(m, s, i);
    }
    entries_sort(&m->hashes);
    if (m->items.n) {
        m->ids = record_ids_new();
        record_ids_select_items(m->ids, v, m->topic, &m->items);
    }
    return m;
}

void matcher_free(struct matcher *m)
{
    if (!m)
        return;
    for (struct term *t = m->term; t < m->term + m->terms_n; t++) {
        for (int32_t i = 0; t->origins && i < m->origin->partitions_n; i++)
            search_ranges_free(&t->origins[i]);
        mem_free(t->origins);
        search_finding_free(&t->contents);
        map_free(&t->keys);
        search_ranges_free(&t->undecided);
    }
    mem_free(m->term);
    mem_free(m->owner);
    subject_set_free(&m->digests);
    mem_free(m->hashes.item);
    arena_free(&m->arena);
    record_ids_free(m->ids);
    record_subjects_free(&m->subjects);
    batch_reader_free(&m->reader);
    mem_free(m);
}

void matcher_note_people(struct matcher *m, const struct search_query *q, struct bytes *set)
{
    m->list = q;
    m->people = set;
}

/* ---- what must be read ---- */

bool matcher_wants(const struct matcher *m, int64_t first, int64_t end)
{
    if (m->is_reading_keys)
        return first < m->keys_below && end > m->keys_from;
    for (const struct term *t = m->term; t < m->term + m->terms_n; t++) {
        const struct search_place *p = t->place;
        if (p->wants & SEARCH_OFFSETS
                ? search_ranges_overlap(&p->asked, first, end - 1)
                : (m->reads_all || m->hashes.n) && end > p->from && first < m->texts_below)
            return true;
    }
    return false;
}

const struct entries *matcher_hashes(const struct matcher *m)
{
    return m->reads_all || m->is_reading_keys ? NULL : &m->hashes;
}

/* ---- one record ---- */

struct candidate {
    const struct matcher_batch *in;
    struct wire_record record;
    struct record_identity identity;
    struct erased_range at;
    const char *transaction; /* NULL: it has not been asked for */
};

static const char *transaction_of(struct candidate *c)
{
    if (!c->transaction && (c->in->batch->attributes & WIRE_BATCH_TRANSACTIONAL))
        c->transaction = c->in->transaction(c->in->arg, c->in->batch);
    return c->transaction;
}

/* The subject of a masked copy may be a replacement, so it proves nothing. */
static bool is_of_another_person(const struct matcher *m, const struct term *t,
                                 const struct candidate *c)
{
    const struct record_subjects *s = &m->subjects;
    struct slice topic;
    return t->has_digest && !t->names && s->n && s->certain_n == s->n &&
           !wire_record_header_find(&c->record, HEADER_MASKED, &topic);
}

/* Unlike history_resume_since, this counts a restore, whose change has the epoch 0. */
static bool is_reused_since(struct partition_history h, int64_t offset, int64_t time_ms)
{
    for (int32_t i = h.n - 1; i >= 0 && h.change[i].time_ms > time_ms; i--)
        if (h.change[i].offset != HISTORY_OFFSET_PENDING && h.change[i].offset <= offset)
            return true;
    return false;
}

/* In an erasure by offsets, the first search knows the originals' contents, and has judged all
 * copies below the end that it saw. */
static bool has_other_content(const struct matcher *m, const struct term *t,
                              const struct candidate *c)
{
    struct slice topic;
    if (wire_record_header_find(&c->record, HEADER_MASKED, &topic))
        return false;
    if (!t->erasure)
        return t->has_all_contents &&
               !search_finding_has_content(&t->contents, copies_content(&c->record));
    const struct erasure_partition *p =
        erasure_partition_of(erasure_topic_by_id(t->erasure, &m->topic->id), m->partition);
    return !t->erasure->has_digest && p && c->at.first < p->end;
}

/* A copy is of an earlier record at that offset if it is older than both the change of history and
 * the original. Either alone is not enough, because producers choose timestamps, and a queue's dead
 * letter keeps that of its original. If it is older than only the change, the contents decide.
 */
static bool has_origin(const struct matcher *m, const struct term *t, struct copy_origin of,
                       const struct candidate *c)
{
    int64_t time_ms = c->at.min_timestamp;
    if (of.partition >= m->origin->partitions_n ||
        !search_ranges_overlap(&t->origins[of.partition], of.offset, of.offset))
        return false;
    if (!is_reused_since(view_history(m->origin, of.partition), of.offset, time_ms))
        return true;
    const struct erased_range *original = t->origins[of.partition].item;
    while (original->last < of.offset)
        original++;
    return time_ms >= original->min_timestamp && !has_other_content(m, t, c);
}

static bool is_copy(const struct matcher *m, const struct term *t, const struct candidate *c)
{
    struct copy_origin of = copies_origin(m->topic, &c->record);
    if (of.offset >= 0)
        return has_origin(m, t, of, c) && !is_of_another_person(m, t, c);
    return t->contents.contents_n &&
           search_finding_has_content(&t->contents, copies_content(&c->record));
}

/* For a record of the person that arrived after the erasure began: does it stem from an earlier
 * one? Where nothing tells, it is taken to do so for a limited time. */
static bool is_late_copy(const struct matcher *m, const struct term *t, const struct candidate *c)
{
    bool is_recent = c->at.min_timestamp <= t->erasure->created_ms + LATE_COPY_MS;
    if (!view_is_ladder(m->topic))
        return is_recent && c->in->batch->producer_id >= QUARANTINE_PRODUCER_ID &&
               view_quarantine(m->view, m->topic);
    struct copy_origin of = copies_origin(m->topic, &c->record);
    if (of.offset < 0)
        return is_recent;
    const struct erasure_partition *p =
        erasure_partition_of(erasure_topic_by_id(t->erasure, &m->origin->id), of.partition);
    return p && of.offset < p->end;
}

/* A replica that was down during the first search can return with a longer log and take over. Its
 * last records are above the end, but of an earlier leader epoch than that of the search. */
static bool precedes_erasure(const struct matcher *m, const struct term *t,
                             const struct candidate *c)
{
    const struct erasure_partition *p =
        erasure_partition_of(erasure_topic_by_id(t->erasure, &m->topic->id), m->partition);
    return p && c->at.leader_epoch < p->first_start.leader_epoch &&
           p->first_start.leader_epoch <= m->topic->partition[m->partition].leader_epoch &&
           p->first_start.term == m->view->site.status.term &&
           !history_changed_since(view_history(m->topic, m->partition),
                                  p->first_start.leader_epoch);
}

/* A tombstone has no value that could name the person, but its key is theirs. */
static bool takes_tombstones(const struct term *t)
{
    return subject_items_have_kinds(&t->places);
}

static bool is_wanted(const struct matcher *m, const struct term *t, const struct candidate *c)
{
    const struct search_place *p = t->place;
    int64_t offset = c->at.first;
    if (m->is_reading_keys) {
        const struct found_key *key = c->record.key.p ? map_get(&t->keys, c->record.key) : NULL;
        if (!key || !m->is_reading_tombstones)
            return key && offset < key->last;
        return key->is_uncompacted && !c->record.value.p && offset > key->last &&
               offset < min_i64(key->next_value, min_i64(t->below, c->in->high_watermark));
    }
    if (p->wants & SEARCH_OFFSETS)
        return search_ranges_overlap(&p->asked, offset, offset);
    if ((p->wants & SEARCH_SUBJECT) && t->is_in_time && offset >= p->from &&
        (offset < t->below || (t->erasure && (precedes_erasure(m, t, c) || is_late_copy(m, t, c)))))
        return true;
    return t->origins && is_copy(m, t, c);
}

static bool is_aborted_record(struct candidate *c)
{
    return transaction_of(c) && strcmp(c->transaction, "aborted") == 0;
}

/* A tombstone after another's value must stay, or that value would be current again. */
static void note_later_record(struct matcher *m, struct term *t, struct candidate *c)
{
    struct found_key *key = c->record.key.p ? map_get(&t->keys, c->record.key) : NULL;
    if (key && c->at.first == key->last)
        key->is_uncompacted = m->is_reading_tombstones;
    if (!key || c->at.first <= key->last)
        return;
    if (!c->record.value.p) {
        m->tombstones_from = min_i64(m->tombstones_from, key->last);
        m->tombstones_below = max_i64(m->tombstones_below, c->at.first + 1);
    } else if (!is_aborted_record(c)) {
        key->next_value = min_i64(key->next_value, c->at.first);
    }
}

/* An aborted record supersedes nothing, so the value before it is still the key's own. */
static void note_key(struct matcher *m, struct term *t, struct candidate *c)
{
    if (!c->record.key.p || is_aborted_record(c))
        return;
    struct found_key *key = map_get(&t->keys, c->record.key);
    if (!key) {
        key = arena_zalloc(&m->arena, 1, sizeof *key);
        key->next_value = INT64_MAX;
        map_put(&t->keys, c->record.key, key);
    }
    key->last = max_i64(key->last, c->at.first);
    m->keys_below = takes_tombstones(t) ? INT64_MAX : max_i64(m->keys_below, c->at.first);
}

static void trim_texts(struct matcher *m, struct search_finding *f)
{
    size_t kept = 0;
    search_finding_sort(f);
    m->texts_bytes = 0;
    while (kept < f->texts_n &&
           (!kept || m->texts_bytes + f->text[kept].json.n <= m->texts_room_bytes))
        m->texts_bytes += f->text[kept++].json.n;
    if (kept < f->texts_n)
        m->texts_below = f->text[kept].offset;
    while (f->texts_n > kept)
        bytes_free(&f->text[--f->texts_n].json);
}

static void add_text(struct matcher *m, struct search_finding *f, struct candidate *c)
{
    struct search_text text = {.offset = c->at.first};
    if (text.offset >= m->texts_below)
        return;
    record_text_write(m->ids,
                      &(struct record_text){.topic = m->topic,
                                            .partition = m->partition,
                                            .offset = text.offset,
                                            .time_ms = c->at.min_timestamp,
                                            .record = &c->record,
                                            .transaction = transaction_of(c)},
                      &text.json);
    MEM_ROOM(f->text, f->texts_n, f->texts_cap, 16);
    f->text[f->texts_n++] = text;
    m->texts_bytes += text.json.n;
    if (m->texts_bytes > m->texts_room_bytes)
        trim_texts(m, f);
}

/* Records with the same key have the same subject if that is part of the key. */
static bool needs_keys(const struct matcher *m, const struct term *t)
{
    return (t->place->wants & SEARCH_KEYS) && m->topic->compaction.on &&
           !(t->names && t->is_only_in_key);
}

static bool is_undecided(struct candidate *c)
{
    return c->at.first >= c->in->high_watermark ||
           (transaction_of(c) && strcmp(c->transaction, "open") == 0);
}

static void take(struct matcher *m, struct term *t, struct candidate *c)
{
    if ((t->place->wants & SEARCH_TEXTS) && m->ids) {
        add_text(m, t->found, c);
        return;
    }
    if (t->checks_readers && c->record.key.p && !c->record.value.p && !is_aborted_record(c))
        t->found->tombstones_end = max_i64(t->found->tombstones_end, c->at.first + 1);
    /* No later search sees the key of an erased record, so this one is only counted for now. */
    if (!m->is_reading_keys && needs_keys(m, t) && c->record.key.p && is_undecided(c)) {
        search_ranges_add(&t->undecided, c->at);
        return;
    }
    search_ranges_add(&t->found->ranges, c->at);
    search_digests_add(&t->found->digests, m->topic, &c->identity);
    if ((t->place->wants & SEARCH_CONTENTS) && t->found->contents_n < SEARCH_CONTENTS_MAX)
        search_finding_add_content(t->found, copies_content(&c->record));
    if (!m->is_reading_keys && needs_keys(m, t))
        note_key(m, t, c);
}

static void note_unreadable(struct term *t, const struct candidate *c)
{
    if ((t->place->wants & SEARCH_UNREADABLE) && !t->names && c->at.first >= t->place->from &&
        t->found->unreadable.n < UNREADABLE_RANGES_MAX)
        search_ranges_add(&t->found->unreadable,
                          (struct erased_range){.first = c->at.first, .last = c->at.first});
}

/* Sets `names` of the terms. Returns whether any has it. */
static bool read_subjects(struct matcher *m, const struct candidate *c)
{
    struct record_subjects *s = &m->subjects;
    bool any = false;
    record_subjects_read(m->ids, &m->items, m->partition, c->in->batch, &c->record, s);
    for (size_t i = 0; i < s->possible_n; i++) {
        const struct subject_digest *d;
        for (size_t at = 0; (d = subject_set_next(&m->digests, s->item[i].id, &at));) {
            struct term *t = m->owner[d->tag].term;
            if (!subject_items_have(&t->places, s->item[i].place))
                continue;
            if (i >= s->certain_n) {
                note_unreadable(t, c);
                continue;
            }
            if (m->list && !pseudonym_is_id(s->item[i].id))
                search_people_add(m->people, m->list, s->item[i].id);
            any = t->names = true;
            t->is_in_time |= c->at.min_timestamp <= m->owner[d->tag].deadline_ms;
        }
    }
    for (size_t i = 0; s->is_unreadable && i < m->terms_n; i++)
        note_unreadable(&m->term[i], c);
    return any;
}

static void read_record(struct matcher *m, struct candidate *c)
{
    bool only_subjects = m->items.n && !m->reads_all && !view_is_ladder(m->topic);
    if (m->items.n && !m->is_reading_keys && !read_subjects(m, c) && only_subjects)
        return;
    for (struct term *t = m->term; t < m->term + m->terms_n; t++) {
        if (is_wanted(m, t, c))
            take(m, t, c);
        else if (m->is_reading_keys && takes_tombstones(t))
            note_later_record(m, t, c);
        t->names = t->is_in_time = false;
    }
}

bool matcher_read(struct matcher *m, const struct matcher_batch *b)
{
    const struct wire_batch *batch = b->batch;
    const struct partition_erasures *erased = view_erased(m->topic, m->partition);
    struct candidate c = {.in = b, .at.leader_epoch = batch->partition_leader_epoch};
    struct wire_record_iter it;
    int more;
    if (batch->records_count <= 0 || (batch->attributes & WIRE_BATCH_CONTROL) ||
        !matcher_wants(m, batch->base_offset, wire_batch_last_offset(batch) + 1))
        return true;
    if (!batch_reader_records(&m->reader, batch, &it))
        return false;
    while ((more = wire_record_next(&it, &c.record, NULL)) == 1) {
        int64_t offset = c.at.first = c.at.last = wire_record_offset(batch, &c.record);
        c.at.min_timestamp = c.at.max_timestamp = wire_record_visible_time(batch, &c.record);
        c.identity = wire_record_identity(batch, &c.record);
        if (offset >= b->first && offset < b->below && !erasures_contain(erased, &c.identity))
            read_record(m, &c);
    }
    return more == 0;
}

/* ---- the end ---- */

bool matcher_begin_keys(struct matcher *m)
{
    if (m->tombstones_below > 0 && !m->is_reading_tombstones) {
        m->keys_from = m->tombstones_from;
        m->keys_below = m->tombstones_below;
        m->is_reading_tombstones = true;
        return true;
    }
    bool begins = !m->is_reading_keys && m->keys_below > 0;
    m->is_reading_keys |= begins;
    return begins;
}

void matcher_limit_texts(struct matcher *m, size_t room_bytes)
{
    m->texts_room_bytes = room_bytes;
}

/* The second pass may have taken some of them for their keys. */
static int64_t count_undecided(struct term *t)
{
    int64_t n = 0;
    search_ranges_sort(&t->undecided);
    for (size_t i = 0; i < t->undecided.n; i++)
        for (int64_t at = t->undecided.item[i].first; at <= t->undecided.item[i].last; at++)
            n += !search_ranges_overlap(&t->found->ranges, at, at);
    return n;
}

int64_t matcher_finish(struct matcher *m)
{
    for (struct term *t = m->term; t < m->term + m->terms_n; t++) {
        struct search_finding *f = t->found;
        search_finding_sort(f);
        f->more_records = count_undecided(t);
        f->unreadable_records = search_ranges_count(&f->unreadable);
        if (f->unreadable.n > SEARCH_UNREADABLE_SHOWN)
            f->unreadable.n = SEARCH_UNREADABLE_SHOWN;
    }
    return m->texts_below;
}
