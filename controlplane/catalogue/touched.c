/* Collects what an entry has touched, so that build.c can share the rest with the view before. */
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/document_row.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/leaf.h"
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/schemas/subject.h"

#include <stdlib.h>

static struct touched_name *touched_name(struct touched *t, enum document_kind kind,
                                         struct slice name)
{
    MEM_ROOM(t->name, t->names_n, t->names_cap, 16);
    struct touched_name *n = &t->name[t->names_n++];
    *n = (struct touched_name){.kind = kind, .name = arena_copy(&t->arena, name)};
    return n;
}

static void touched_partition(struct touched *t, const struct row *r)
{
    MEM_ROOM(t->partition, t->partitions_n, t->partitions_cap, 16);
    t->partition[t->partitions_n++] = leaf_partition_row(r);
}

/* Unlike other rows of config, these change without the topic's row, which counts as a document. */
static void touched_tier(struct touched *t, const struct row *r, bool written)
{
    int32_t number = topic_state_partition(TOPIC_STATE_TIER, r->cell[CONFIG_NAME].b);
    if (number < 0 || r->cell[CONFIG_TOPIC].b.n != sizeof(struct topic_id))
        return;
    MEM_ROOM(t->partition, t->partitions_n, t->partitions_cap, 16);
    t->partition[t->partitions_n++] = (struct touched_partition){
        .topic = arena_copy(&t->arena, r->cell[CONFIG_TOPIC].b),
        .number = number,
        .is_tier = true,
        .tier = written ? arena_copy(&t->arena, r->cell[CONFIG_VALUE].b) : SLICE_NULL,
    };
}

/* The same holds for these, but they are deleted only with their topic. */
static void touched_link(struct touched *t, const struct row *r, bool written)
{
    if (!written ||
        !slice_starts(r->cell[CONFIG_NAME].b, slice_str(topic_state_name(TOPIC_STATE_LINK))) ||
        r->cell[CONFIG_TOPIC].b.n != sizeof(struct topic_id))
        return;
    MEM_ROOM(t->partition, t->partitions_n, t->partitions_cap, 16);
    t->partition[t->partitions_n++] = (struct touched_partition){
        .topic = arena_copy(&t->arena, r->cell[CONFIG_TOPIC].b),
        .rev = r->rev,
        .link = {arena_copy(&t->arena, r->cell[CONFIG_NAME].b),
                 arena_copy(&t->arena, r->cell[CONFIG_VALUE].b)},
    };
}

static void touched_tombstone(struct touched *t, struct slice id)
{
    MEM_ROOM(t->tombstone, t->tombstones_n, t->tombstones_cap, 16);
    ASSERT(id.n == sizeof t->tombstone->bytes);
    memcpy(t->tombstone[t->tombstones_n++].bytes, id.p, id.n);
}

static void touched_registry(struct touched *t, const struct row *r)
{
    uint8_t key[SUBJECT_KEY_MAX];
    enum registry_kind kind;
    struct slice name = subject_touched(r, &kind, key);
    touched_name(t, (enum document_kind)kind, name);
}

void touched_add(struct touched *t, const struct row *r, bool written)
{
    struct slice name = r->cell[0].b;
    enum document_kind kind;
    if (row_is_unversioned(r)) {
        touched_keys_add(&t->relations, arena_copy(&t->arena, name));
        return;
    }
    t->definitions |= r->table->id != TABLE_PARTITION;
    if (document_row_of(r, &kind, &name)) {
        touched_name(t, kind, name);
        return;
    }
    switch (r->table->id) {
    case TABLE_TOPIC:
        touched_name(t, DOCUMENT_TOPIC, name);
        break;
    case TABLE_DELETED:
        touched_tombstone(t, name);
        break;
    case TABLE_NODE:
        t->nodes = true;
        break;
    case TABLE_CHANGE:
        t->changes = true;
        break;
    case TABLE_CREDENTIAL:
        touched_keys_add(&t->users, arena_copy(&t->arena, name));
        break;
    case TABLE_META:
        t->meta |= slice_eq_str(name, "governance_off");
        t->nodes |= slice_starts(name, slice_str(meta_name(META_KEY_NODE_KEYS)));
        t->everything |= slice_eq_str(name, meta_name(META_KEY_REWOUND));
        meta_parts_touch(t->meta_part, name);
        erasures_touch(t, r);
        break;
    case TABLE_CONFIG:
        touched_tier(t, r, written); /* settings move together with their topic */
        touched_link(t, r, written);
        break;
    case TABLE_ACCESS_TOKEN:
        touched_keys_add(&t->tokens, arena_copy(&t->arena, name));
        break;
    case TABLE_KEY:
        if (written && r->cell[KEY_STATE].i & KEY_ROW_RETIRED)
            touched_keys_add(&t->retired, arena_copy(&t->arena, name));
        break; /* the others move together with their producer */
    case TABLE_PARTITION:
        if (written)
            touched_partition(t, r);
        break;          /* deleted with their topic */
    case TABLE_SUBJECT: /* written with each of its versions */
    case TABLE_SCHEMA:
    case TABLE_PROPOSAL:
        touched_registry(t, r);
        break;
    default:
        break;
    }
}

void touched_free(struct touched *t)
{
    for (size_t i = t->built; i < t->names_n; i++) {
        if (t->name[i].leaf && t->name[i].kind == DOCUMENT_TOPIC)
            leaf_topic_unref(t->name[i].leaf);
        else if (t->name[i].leaf && is_registry(t->name[i].kind))
            subject_leaf_unref((enum registry_kind)t->name[i].kind, t->name[i].leaf);
        else if (t->name[i].leaf)
            leaf_document_unref(t->name[i].leaf);
    }
    mem_free(t->name);
    mem_free(t->partition);
    mem_free(t->tombstone);
    mem_free(t->users.key);
    mem_free(t->tokens.key);
    mem_free(t->retired.key);
    mem_free(t->erasures.key);
    mem_free(t->relations.key);
    arena_free(&t->arena);
    *t = (struct touched){0};
}

static int compare_touched(const void *a, const void *b)
{
    const struct touched_name *x = a, *y = b;
    if (x->kind != y->kind)
        return x->kind < y->kind ? -1 : 1;
    return slice_cmp(x->name, y->name);
}

/* What was touched as a whole before what was touched in its partitions only. */
static int compare_order(const void *a, const void *b)
{
    const struct touched_name *x = a, *y = b;
    int cmp = compare_touched(a, b);
    return cmp ? cmp : (x->partitions_n > 0) - (y->partitions_n > 0);
}

static int compare_partition(const void *a, const void *b)
{
    const struct touched_partition *x = a, *y = b;
    int cmp = slice_cmp(x->topic, y->topic);
    return cmp ? cmp : (x->number > y->number) - (x->number < y->number);
}

static int compare_tombstone(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct topic_id));
}

/* Names the topics whose partitions were written. One that is not in the view yet is new, and has
 * been touched by its own row. */
static void name_topics(struct touched *t, const struct view *old)
{
    if (t->partitions_n == 0)
        return;
    qsort(t->partition, t->partitions_n, sizeof *t->partition, compare_partition);
    for (size_t from = 0, to; from < t->partitions_n; from = to) {
        struct topic_id id;
        struct slice topic = t->partition[from].topic;
        for (to = from + 1; to < t->partitions_n && slice_eq(t->partition[to].topic, topic); to++)
            ;
        ASSERT(topic.n == sizeof id.bytes);
        memcpy(id.bytes, topic.p, sizeof id.bytes);
        const struct view_topic *known = view_topic_by_id(old, &id);
        if (!known || known->deleted)
            continue;
        struct touched_name *n = touched_name(t, DOCUMENT_TOPIC, known->name);
        n->partition_from = from;
        n->partitions_n = to - from;
    }
}

/* A folder's names come in order, but topics, schemas and subjects by turns: a sort of all would
 * hold the thread longer than anything else. */
static void sort_names(struct touched *t)
{
    enum { KINDS = REGISTRY_PROPOSAL + 1 };
    size_t at[KINDS + 1] = {0};
    struct touched_name *all = mem_alloc((t->names_n + 1) * sizeof *all);
    for (size_t i = 0; i < t->names_n; i++)
        at[t->name[i].kind + 1]++;
    for (size_t k = 1; k <= KINDS; k++)
        at[k] += at[k - 1];
    for (size_t i = 0; i < t->names_n; i++)
        all[at[t->name[i].kind]++] = t->name[i];
    for (size_t k = 0; k < KINDS; k++) {
        size_t from = k ? at[k - 1] : 0, i = from + 1;
        while (i < at[k] && compare_order(&all[i - 1], &all[i]) <= 0)
            i++;
        if (i < at[k])
            qsort(all + from, at[k] - from, sizeof *all, compare_order);
    }
    mem_free(t->name);
    t->name = all;
    t->names_cap = t->names_n + 1;
}

void touched_settle(struct touched *t, const struct view *old)
{
    size_t n = 0;
    t->settled = true;
    touched_keys_settle(&t->users);
    touched_keys_settle(&t->tokens);
    touched_keys_settle(&t->retired);
    touched_keys_settle(&t->erasures);
    touched_keys_settle(&t->relations);
    if (old)
        name_topics(t, old);
    if (t->names_n)
        sort_names(t);
    for (size_t i = 0; i < t->names_n; i++)
        if (n == 0 || compare_touched(&t->name[i], &t->name[n - 1]) != 0)
            t->name[n++] = t->name[i];
    t->names_n = n;
    n = 0;
    if (t->tombstones_n)
        qsort(t->tombstone, t->tombstones_n, sizeof *t->tombstone, compare_tombstone);
    for (size_t i = 0; i < t->tombstones_n; i++)
        if (n == 0 || compare_tombstone(&t->tombstone[i], &t->tombstone[n - 1]) != 0)
            t->tombstone[n++] = t->tombstone[i];
    t->tombstones_n = n;
}

void touched_all(struct touched *t, struct rows *rows)
{
    static const enum table_id ids[] = {TABLE_TEAM, TABLE_POLICY, TABLE_PRODUCER, TABLE_DELETED,
                                        TABLE_DOCUMENT};
    static const char *const queries[] = {"SELECT * FROM team", "SELECT * FROM policy",
                                          "SELECT * FROM producer", "SELECT * FROM topic_deleted",
                                          "SELECT * FROM document"};
    size_t n = sizeof ids / sizeof ids[0];
    for (size_t i = 0; i < (rows->newer ? n : n - 1); i++) {
        sqlite3_stmt *st = rows_query(rows, queries[i]);
        while (rows_step(st)) {
            struct row r;
            rows_column_row(st, ids[i], &r);
            touched_add(t, &r, true);
        }
        sqlite3_finalize(st);
    }
    t->nodes = t->meta = t->everything = true; /* topics: leaf_topics_all */
}
