#include "catalogue/replies/relation_rows.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/replies/relation_leaf.h"
#include "catalogue/values.h"
#include "catalogue/webhooks/webhooks.h"

#include <inttypes.h>

/* ---- Keys and rows ---- */

/* A digest of `n` texts, in which each counts with its length. */
static uint64_t digest_texts(const struct slice *text, size_t n)
{
    uint8_t digest[DIGEST_BYTES];
    struct bytes all = {0};
    for (size_t i = 0; i < n; i++)
        pack_slice(&all, text[i].n ? text[i] : SLICE_LIT(""));
    digest_of(bytes_slice(&all), digest);
    bytes_free(&all);
    return be64_get(digest);
}

uint64_t relation_key(struct slice service, const struct reply *r)
{
    uint64_t sum = 0; /* independent of the order */
    uint8_t with[sizeof sum];
    for (const struct reply_topic *t = r->with.item; r->with.n && t < r->with.item + r->with.n; t++)
        sum += digest_texts((struct slice[]){t->topic, reply_id_in(r, t)}, 2);
    be64_put(with, sum);
    const struct slice all[] = {service, r->to, r->id, r->when, slice_of(with, sizeof with)};
    uint64_t key = digest_texts(all, sizeof all / sizeof *all);
    return key ? key : 1;
}

static const char *row_name(uint64_t key, struct arena *a)
{
    return arena_printf(a, META_RELATION "%016" PRIx64, key);
}

/* 0 if the name is malformed. */
static uint64_t key_in_name(struct slice name)
{
    uint8_t key[sizeof(uint64_t)] = {0};
    (void)hex_get(slice_from(name, sizeof META_RELATION - 1), key, sizeof key, &(size_t){0});
    return be64_get(key);
}

static struct slice content_of(const struct view_relation *r, struct arena *a)
{
    struct bytes packed = {0};
    pack_relation(&packed, r, VIEW_LEVEL_SEVENTH);
    struct slice content = arena_copy(a, bytes_slice(&packed));
    bytes_free(&packed);
    return content;
}

struct row relation_row(const struct view_relation *r, struct arena *a)
{
    return meta_row_named(row_name(r->key, a), (int64_t)r->serial, content_of(r, a));
}

bool relation_read_content(struct slice content, struct arena *a, struct view_relation *r)
{
    struct view_relation read = {
        .service = r->service, .reply = r->reply, .key = r->key, .serial = r->serial};
    struct unpack u = unpack_of(content);
    if (!unpack_relation(&u, a, &read))
        return false;
    *r = read;
    return true;
}

/* ---- Requests ---- */

struct request *relation_save_request(const struct relation_save *save)
{
    const struct view_relation data = {
        .bookmark = save->bookmark, .dismissed = save->accounted, .dismissed_n = save->accounted_n};
    struct request *r = request_new(REQUEST_RELATION_SAVE);
    r->relation = (struct request_relation){save->key, save->serial, content_of(&data, &r->arena)};
    return r;
}

void relation_dismissal_set(struct request *r, const struct relation_dismissal *d)
{
    ASSERT(r->kind == REQUEST_OVERDUE_DISMISS);
    r->name = arena_copy(&r->arena, d->service);
    r->reason = arena_copy(&r->arena, d->reason);
    r->dismissal =
        (struct request_dismissal){arena_copy(&r->arena, d->topic), d->partition, d->offset};
}

/* ---- Leaves ---- */

static struct leaf_relation *leaf_relation_make(struct catalogue *c, const struct view_document *d,
                                                size_t position)
{
    const struct producer *p = &d->document->producer;
    const struct reply *reply = &p->replies.item[position];
    struct leaf_relation *leaf = MEM_NEW(struct leaf_relation);
    struct row row;
    atomic_init(&leaf->refs, 1);
    arena_init(&leaf->arena, 0);
    kind_document.take(d);
    leaf->document = d;
    leaf->position = position;
    leaf->v =
        (struct view_relation){.service = p, .reply = reply, .key = relation_key(p->name, reply)};
    if (meta_get(c, row_name(leaf->v.key, &c->scratch), &row)) {
        leaf->rev = row.rev;
        leaf->v.serial = (uint64_t)row.cell[META_NUMBER].i;
        (void)relation_read_content(row.cell[META_CONTENT].b, &leaf->arena, &leaf->v);
    }
    return leaf;
}

/* ---- Queries ---- */

static const struct part_relations *relations_in(const struct view *v)
{
    static const struct part_relations none;
    return full_of(v)->parts.relations ? full_of(v)->parts.relations : &none;
}

size_t view_relations_count(const struct view *v)
{
    return relations_in(v)->by_service.n;
}

const struct view_relation *view_relation_at(const struct view *v, size_t i)
{
    return sorted_at(&relations_in(v)->by_service, i);
}

const struct view_relation *view_relation_by_key(const struct view *v, uint64_t key)
{
    return sorted_get(&relations_in(v)->by_key, relation_compare_to_key, &key);
}

size_t view_relations_of(const struct view *v, struct slice service, size_t *from)
{
    const struct sorted *all = &relations_in(v)->by_service;
    size_t to = *from = sorted_find(all, relation_compare_to_service, &service);
    while (to < all->n && relation_compare_to_service(sorted_at(all, to), &service) == 0)
        to++;
    return to - *from;
}

uint64_t view_relation_rev(const struct view_relation *r)
{
    return ((const struct leaf_relation *)r)->rev;
}

bool relations_are_added(const struct view *v, const struct producer *p)
{
    for (size_t i = 0; i < p->replies.n; i++)
        if (!view_relation_by_key(v, relation_key(p->name, &p->replies.item[i])))
            return true;
    return false;
}

int32_t view_relation_node(const struct view *v, const struct view_relation *r)
{
    uint8_t key[sizeof r->key];
    be64_put(key, r->key);
    return view_webhook_node(v, slice_of(key, sizeof key));
}

/* ---- Building ---- */

struct relation_changes {
    struct sorted_change *item;
    size_t n, cap;
};

static void note_change(struct relation_changes *all, const void *old, const void *now)
{
    MEM_ROOM(all->item, all->n, all->cap, 8);
    all->item[all->n++] = (struct sorted_change){old, now};
}

static void replace_service(struct catalogue *c, const struct view *old, const struct view *now,
                            struct slice name, struct relation_changes *all)
{
    const struct view_document *d = view_document_by_name(now, DOCUMENT_PRODUCER, name);
    size_t from, n = view_relations_of(old, name, &from);
    for (size_t i = from; i < from + n; i++)
        note_change(all, view_relation_at(old, i), NULL);
    for (size_t i = 0; d && i < d->document->producer.replies.n; i++)
        note_change(all, NULL, leaf_relation_make(c, d, i));
}

struct part_relations *relations_build(struct catalogue *c, const struct view_full *old,
                                       const struct view *now, const struct touched *t)
{
    struct relation_changes all = {0};
    for (size_t i = 0; i < t->names_n; i++)
        if (t->name[i].kind == DOCUMENT_PRODUCER)
            replace_service(c, &old->v, now, t->name[i].name, &all);
    for (size_t i = 0; i < t->relations.n; i++) {
        const struct leaf_relation *was = (const struct leaf_relation *)view_relation_by_key(
            &old->v, key_in_name(t->relations.key[i]));
        /* If the Producer was written too, replace_service has read the row. */
        if (was &&
            was->document == view_document_by_name(now, DOCUMENT_PRODUCER, was->document->name))
            note_change(&all, was, leaf_relation_make(c, was->document, was->position));
    }
    struct part_relations *p = old->parts.relations;
    if (all.n == 0) {
        if (p)
            atomic_fetch_add_explicit(&p->refs, 1, memory_order_relaxed);
        return p;
    }
    const struct part_relations *before = relations_in(&old->v);
    p = MEM_NEW(struct part_relations);
    atomic_init(&p->refs, 1);
    p->by_service = sorted_change(&before->by_service, all.item, all.n, &relations_by_service);
    p->by_key = sorted_change(&before->by_key, all.item, all.n, &relations_by_key);
    mem_free(all.item);
    return p;
}

size_t relations_check_rows(struct catalogue *c)
{
    const struct view *v = cat_view(c);
    size_t rows_n = 0;
    ASSERT(relations_in(v)->by_key.n == view_relations_count(v));
    for (size_t i = 0; i < view_relations_count(v); i++) {
        const struct leaf_relation *leaf = (const struct leaf_relation *)view_relation_at(v, i);
        struct row row = relation_row(&leaf->v, &c->scratch);
        ASSERT(leaf->document == view_document_by_name(v, DOCUMENT_PRODUCER, leaf->document->name));
        ASSERT(leaf->rev == rows_rev(&c->rows, &row));
        rows_n += leaf->rev != 0;
        arena_reset(&c->scratch);
    }
    return rows_n;
}
