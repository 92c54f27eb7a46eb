#include "events/record_subject.h"

#include "base/map.h"
#include "base/mem.h"
#include "events/strays.h"
#include "events/value.h"
#include "policy/masks/pseudonym.h"
#include "policy/trace/index.h"

#include <stdlib.h>

enum { STRAY_ENCODINGS_MAX = 4 }; /* JSON in a string in JSON */

struct subject_items record_subject_items(const struct view *v, const struct view_topic *t)
{
    const struct contract *c = view_is_object_store(t) ? NULL : record_ids_origin(v, t)->contract;
    return c ? personal_subjects(&c->personal) : (struct subject_items){0};
}

void record_subjects_free(struct record_subjects *s)
{
    mem_free(s->item);
    arena_free(&s->arena);
    *s = (struct record_subjects){0};
}

/* A well-known header is its own source, also if `index` names it. */
static bool is_of_item(const struct record_id *id, struct slice item, struct slice header)
{
    if (!header.n)
        return id->is_content && slice_eq(id->source, item);
    return slice_eq_nocase(id->source, id->is_content ? item : header);
}

/* Adds the IDs at one place that are certain, or those that are doubtful. An ID that the record has
 * under every schema version is certain. */
static void select_subjects(const struct record_ids *x, struct slice place,
                            const struct record_id *id, size_t n, bool doubtful,
                            struct record_subjects *out)
{
    struct slice detail, first = SLICE_NULL;
    enum index_source source = index_item_parse(place, &detail);
    struct slice header = source == INDEX_HEADER ? detail : SLICE_NULL;
    bool all_equal = true;
    out->is_unreadable |= record_ids_lacks(x, source);
    for (size_t i = 0; i < n; i++) {
        if (id[i].is_alias || !is_of_item(&id[i], place, header))
            continue;
        first = first.p ? first : id[i].text;
        all_equal &= slice_eq(id[i].text, first);
    }
    for (size_t i = 0; i < n; i++) {
        if ((id[i].is_doubtful && !all_equal) != doubtful || !is_of_item(&id[i], place, header))
            continue;
        if (pseudonym_is_id(id[i].text) && !id[i].is_pseudonym) /* it could confirm a guess */
            continue;
        MEM_ROOM(out->item, out->n, out->cap, 4);
        out->item[out->n++] = (struct record_subject){id[i].text, place};
    }
}

static void select_places(const struct record_ids *x, const struct subject_items *items,
                          size_t from, size_t end, const struct record_id *id, size_t n,
                          struct record_subjects *out)
{
    for (int doubtful = 0; doubtful < 2; doubtful++) {
        out->certain_n = out->n;
        for (size_t i = from; i < end; i++)
            select_subjects(x, items->item[i], id, n, doubtful, out);
    }
}

struct stray_reader {
    struct record_subjects *out;
    struct map placed; /* the record's IDs, whose kinds are known */
    struct slice place, kind;
    struct bytes room;
};

static void add_possible(struct stray_reader *r, struct slice text, int encodings)
{
    struct record_subjects *out = r->out;
    struct json_doc doc = {0};
    if (encodings < STRAY_ENCODINGS_MAX && stray_may_be_json(text) &&
        json_parse(&doc, text, &values_limits, NULL) == 0) {
        for (uint32_t i = 0; i < doc.n; i++)
            if (json_type(&doc, i) == JSON_STRING)
                add_possible(r, json_string(&doc, i, &out->arena), encodings + 1);
            else if (json_type(&doc, i) == JSON_NUMBER)
                add_possible(r, json_raw(&doc, i), encodings + 1);
    } else if (text.n > 0) {
        struct slice id = subject_canonical(r->kind, text, &r->room);
        MEM_ROOM(out->item, out->possible_n, out->cap, 4);
        if (!map_get(&r->placed, id) && !map_get(&r->placed, text))
            out->item[out->possible_n++] =
                (struct record_subject){arena_copy(&out->arena, id), r->place};
    }
    json_free(&doc);
}

/* One place stands for all those of its kind. */
static void read_strays(const struct strays *strays, const struct subject_items *items,
                        struct record_subjects *out)
{
    struct stray_reader r = {.out = out};
    arena_reset(&out->arena);
    map_init(&r.placed, 0);
    for (size_t i = 0; i < out->n; i++)
        map_put(&r.placed, out->item[i].id, out);
    for (size_t i = 0; i < strays->n; i++) {
        for (uint64_t places = strays->item[i].places; places != 0;) {
            int first = __builtin_ctzll(places);
            r.place = items->item[first];
            r.kind = items->kind[first];
            add_possible(&r, strays->item[i].text, 0);
            places &= ~subject_items_alike(items, UINT64_C(1) << first);
        }
    }
    map_free(&r.placed);
    bytes_free(&r.room);
}

void record_subjects_read(struct record_ids *x, const struct subject_items *items,
                          int32_t partition, const struct wire_batch *b,
                          const struct wire_record *r, struct record_subjects *out)
{
    const struct record_id *id;
    bool undecodable;
    size_t n = record_ids_read_stored(x, partition, b, r, &id, &undecodable);
    size_t together = subject_items_have_kinds(items) ? items->n : 1;
    out->n = out->certain_n = 0;
    out->is_unreadable = false;
    for (size_t i = 0; i < items->n && out->n == 0 && !out->is_unreadable; i += together)
        select_places(x, items, i, i + together, id, n, out);
    out->possible_n = out->n;
    if (record_ids_strays(x)->n > 0)
        read_strays(record_ids_strays(x), items, out);
}

void subject_set_free(struct subject_set *s)
{
    mem_free(s->item);
    *s = (struct subject_set){0};
}

void subject_set_add(struct subject_set *s, const uint8_t salt[ERASURE_SALT_BYTES],
                     const uint8_t digest[ERASURE_DIGEST_BYTES], size_t tag)
{
    MEM_ROOM(s->item, s->n, s->cap, 4);
    struct subject_digest *d = &s->item[s->n++];
    memcpy(d->digest, digest, sizeof d->digest);
    memcpy(d->salt, salt, sizeof d->salt);
    d->tag = tag;
    s->is_sorted = false;
}

void subject_set_add_all(struct subject_set *s, const uint8_t salt[ERASURE_SALT_BYTES],
                         const uint8_t first[ERASURE_DIGEST_BYTES], struct slice more, size_t tag)
{
    subject_set_add(s, salt, first, tag);
    for (size_t at = 0; at + ERASURE_DIGEST_BYTES <= more.n; at += ERASURE_DIGEST_BYTES)
        subject_set_add(s, salt, more.p + at, tag);
}

/* A digest begins with its index hash, so this also orders by that. */
static int compare_digests(const void *a, const void *b)
{
    return memcmp(a, b, ERASURE_DIGEST_BYTES);
}

static size_t first_with_hash(const struct subject_set *s, uint32_t hash)
{
    size_t low = 0, high = s->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (erasure_digest_index_hash(s->item[middle].digest) < hash)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const struct subject_digest *subject_set_next(struct subject_set *s, struct slice id, size_t *at)
{
    if (!s->is_sorted && s->n)
        qsort(s->item, s->n, sizeof *s->item, compare_digests);
    s->is_sorted = true;
    uint32_t hash = erasure_index_hash(id);
    if (*at == 0)
        *at = first_with_hash(s, hash);
    while (*at < s->n && erasure_digest_index_hash(s->item[*at].digest) == hash) {
        const struct subject_digest *d = &s->item[(*at)++];
        uint8_t digest[ERASURE_DIGEST_BYTES];
        erasure_digest(d->salt, id, digest);
        if (memcmp(digest, d->digest, sizeof digest) == 0)
            return d;
    }
    return NULL;
}
