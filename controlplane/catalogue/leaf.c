#include "catalogue/leaf.h"
#include "catalogue/history/skips.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "base/poison.h"
#include "catalogue/config.h"
#include "catalogue/earlier_state.h"
#include "catalogue/links/link_rows.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/min_insync.h"
#include "catalogue/redrive/resolved.h"
#include "catalogue/schemas/schema_history.h"
#include "catalogue/tier/tier_rows.h"
#include "policy/rules/rule_set.h"
#include "schema/cursor.h"

#include <stdatomic.h>
#include <stdlib.h>

/* --- topics --------------------------------------------------------------------------------------
 */

static struct slice copy(struct slice s)
{
    uint8_t *p = mem_alloc(s.n ? s.n : 1);
    if (s.n)
        memcpy(p, s.p, s.n);
    return slice_of(p, s.n);
}

static void put_packed(struct bytes *to, struct slice packed)
{
    bytes_reserve(to, packed.n);
    for (size_t i = 0; i + 4 <= packed.n; i += 4) {
        int32_t id = (int32_t)be32_get(packed.p + i);
        bytes_add(to, &id, sizeof id);
    }
}

/* Partitions in the making. They end in one block with their revs and node lists: an allocation for
 * each would cost more than what is in it. */
struct laying {
    struct view_partition *partition;
    uint64_t *rev;
    size_t n, cap;
    struct bytes nodes;
};

static void lay(struct laying *l, const struct view_partition *p, uint64_t rev)
{
    if (l->n == l->cap) {
        l->cap = l->cap ? 2 * l->cap : 4;
        l->partition = mem_realloc(l->partition, l->cap * sizeof *l->partition);
        l->rev = mem_realloc(l->rev, l->cap * sizeof *l->rev);
    }
    POISON_MOVE(l->partition, l->cap);
    l->partition[l->n] = *p;
    l->rev[l->n++] = rev;
}

static void lay_row(struct laying *l, const struct touched_partition *r)
{
    struct view_partition p = {
        .leader = r->leader,
        .leader_epoch = r->leader_epoch,
        .partition_epoch = r->partition_epoch,
        .last_leader = r->last_leader,
        .adding_n = r->adding,
        .replicas_n = (int32_t)(r->replicas.n / 4),
        .isr_n = (int32_t)(r->isr.n / 4),
        .elr_n = (int32_t)(r->elr.n / 4),
        .target_n = (int32_t)(r->target.n / 4),
    };
    lay(l, &p, r->rev);
    put_packed(&l->nodes, r->replicas);
    put_packed(&l->nodes, r->isr);
    put_packed(&l->nodes, r->elr);
    put_packed(&l->nodes, r->target);
}

static void lay_same(struct laying *l, size_t at, const struct leaf_topic *old)
{
    const struct view_partition *p = &old->v.partition[at];
    lay(l, p, old->partition_rev[at]);
    bytes_add(&l->nodes, p->replicas, (size_t)p->replicas_n * sizeof(int32_t));
    bytes_add(&l->nodes, p->isr, (size_t)p->isr_n * sizeof(int32_t));
    bytes_add(&l->nodes, p->elr, (size_t)p->elr_n * sizeof(int32_t));
    bytes_add(&l->nodes, p->target, (size_t)p->target_n * sizeof(int32_t));
}

/* Into the leaf; the laying is empty again. */
static void lay_end(struct laying *l, struct leaf_topic *leaf)
{
    size_t partitions = l->n * sizeof *l->partition, revs = l->n * sizeof *l->rev;
    uint8_t *block = mem_alloc(partitions + revs + l->nodes.n + 1);
    struct view_partition *p = (struct view_partition *)(void *)block;
    leaf->partition_rev = (uint64_t *)(void *)(block + partitions);
    int32_t *next = (int32_t *)(void *)(block + partitions + revs);
    if (l->n) {
        memcpy(p, l->partition, partitions);
        memcpy(leaf->partition_rev, l->rev, revs);
        memcpy(next, l->nodes.p, l->nodes.n);
    }
    for (size_t i = 0; i < l->n; i++) {
        p[i].replicas = next;
        p[i].isr = p[i].replicas + p[i].replicas_n;
        p[i].elr = p[i].isr + p[i].isr_n;
        p[i].target = p[i].elr + p[i].elr_n;
        next += p[i].replicas_n + p[i].isr_n + p[i].elr_n + p[i].target_n;
    }
    leaf->v.partition = p;
    leaf->v.partitions_n = (int32_t)l->n;
    l->n = 0;
    bytes_clear(&l->nodes);
}

static void lay_free(struct laying *l)
{
    mem_free(l->partition);
    mem_free(l->rev);
    bytes_free(&l->nodes);
}

struct touched_partition leaf_partition_row(const struct row *r)
{
    return (struct touched_partition){
        .topic = r->cell[PARTITION_TOPIC].b,
        .number = (int32_t)r->cell[PARTITION_NUMBER].i,
        .rev = r->rev,
        .leader = (int32_t)r->cell[PARTITION_LEADER].i,
        .leader_epoch = (int32_t)r->cell[PARTITION_LEADER_EPOCH].i,
        .partition_epoch = (int32_t)r->cell[PARTITION_EPOCH].i,
        .last_leader = (int32_t)r->cell[PARTITION_LAST_LEADER].i,
        .adding = (int32_t)r->cell[PARTITION_ADDING].i,
        .replicas = r->cell[PARTITION_REPLICAS].b,
        .isr = r->cell[PARTITION_ISR].b,
        .elr = r->cell[PARTITION_ELR].b,
        .target = r->cell[PARTITION_TARGET].b,
    };
}

/* The partitions of this topic, as far as the statement has them: it stands on the next row, or
 * *more is false. */
static void take_partitions(sqlite3_stmt *st, bool *more, struct laying *l, struct leaf_topic *leaf)
{
    struct slice id = slice_of(leaf->v.id.bytes, sizeof leaf->v.id.bytes);
    struct row r;
    for (; *more; *more = rows_step(st)) {
        rows_column_row(st, TABLE_PARTITION, &r);
        if (!slice_eq(r.cell[PARTITION_TOPIC].b, id))
            break;
        ASSERT((size_t)r.cell[PARTITION_NUMBER].i == l->n);
        struct touched_partition p = leaf_partition_row(&r);
        lay_row(l, &p);
    }
    lay_end(l, leaf);
}

static void move_tier(struct leaf_topic *leaf, const struct leaf_topic *old,
                      const struct touched_partition *moved, size_t n)
{
    size_t size = (size_t)old->v.partitions_n * sizeof *old->tier;
    if (old->tier)
        leaf->v.tier = leaf->tier = memcpy(mem_alloc(size), old->tier, size);
    for (size_t i = 0; i < n; i++)
        if (moved[i].is_tier)
            tier_set(leaf, moved[i].number, moved[i].tier);
    tier_settle(leaf);
}

static struct earlier_contracts *earlier_contracts_ref(struct earlier_contracts *e)
{
    if (e)
        atomic_fetch_add_explicit(&e->refs, 1, memory_order_relaxed);
    return e;
}

void earlier_contracts_unref(struct earlier_contracts *e)
{
    if (!e || atomic_fetch_sub_explicit(&e->refs, 1, memory_order_acq_rel) != 1)
        return;
    for (size_t i = 0; i < e->terms_n; i++)
        rule_set_unref(e->terms[i].rules);
    for (size_t i = 0; i < e->policies_n; i++)
        document_free(e->policy[i].document);
    for (size_t i = 0; i < e->versions_n; i++)
        leaf_topic_free(e->version[i]);
    mem_free(e->terms);
    mem_free(e->policy);
    mem_free(e);
}

struct leaf_topic *leaf_topic_move(const struct leaf_topic *old,
                                   const struct touched_partition *moved, size_t n)
{
    struct leaf_topic *leaf = MEM_NEW(struct leaf_topic);
    /* Not copied whole, because other threads change old->refs meanwhile. */
    *leaf = (struct leaf_topic){.v = old->v, .refs = 1, .body = old->body, .rev = old->rev};
    memcpy(leaf->content, old->content, sizeof leaf->content);
    atomic_fetch_add_explicit(&leaf->body->refs, 1, memory_order_relaxed);
    rule_set_ref(leaf->v.rules);
    leaf->earlier = earlier_contracts_ref(old->earlier);
    size_t total = (size_t)old->v.partitions_n, k = 0;
    size_t conflict_bytes = total * sizeof *old->v.conflict;
    if (old->v.conflict)
        leaf->v.conflict = memcpy(mem_alloc(conflict_bytes), old->v.conflict, conflict_bytes);
    struct laying l = {0};
    for (size_t i = 0; i < total; i++) {
        const struct touched_partition *row = NULL;
        for (; k < n && (size_t)moved[k].number == i; k++)
            row = moved[k].is_tier || moved[k].link.name.n ? row : &moved[k];
        if (row)
            lay_row(&l, row);
        else
            lay_same(&l, i, old);
    }
    ASSERT(k == n);
    lay_end(&l, leaf);
    move_tier(leaf, old, moved, n);
    link_leaf_copy(leaf, old);
    for (size_t i = 0; i < n; i++)
        if (moved[i].link.name.n)
            link_leaf_set(leaf, moved[i].link, moved[i].rev);
    min_insync_settle(&leaf->v);
    lay_free(&l);
    return leaf;
}

/* The digits at the front of *text, which is moved behind the character that follows them. */
static int64_t take_number(struct slice *text)
{
    int64_t v = slice_take_int(text, INT64_MAX);
    *text = slice_from(*text, text->n > 0);
    return v < 0 ? 0 : v;
}

static void take_history(struct leaf_topic *leaf, const struct row *r)
{
    struct leaf_body *b = leaf->body;
    struct history_list list;
    int64_t partition = topic_state_partition(TOPIC_STATE_HISTORY, r->cell[CONFIG_NAME].b);
    history_read(r->cell[CONFIG_VALUE].b, &list);
    if (partition < 0 || partition >= leaf->v.partitions_n ||
        (b->history && b->history[partition].change))
        return;
    if (!b->history) {
        b->history_n = leaf->v.partitions_n;
        leaf->v.history = b->history = mem_zalloc((size_t)b->history_n, sizeof *b->history);
    }
    size_t size_bytes = (size_t)list.n * sizeof *list.change;
    uint8_t *own = mem_alloc(size_bytes + list.inherited.n + 1); /* the changes, then the chain */
    memcpy(own, list.change, size_bytes);
    if (list.inherited.n > 0)
        memcpy(own + size_bytes, list.inherited.p, list.inherited.n);
    b->history[partition] = (struct partition_history){
        (const void *)own, list.n, list.refilling, slice_of(own + size_bytes, list.inherited.n)};
}

static void take_abandoned(struct leaf_topic *leaf, const struct row *r)
{
    struct leaf_body *b = leaf->body;
    int32_t partition = topic_state_partition(TOPIC_STATE_ABANDONED, r->cell[CONFIG_NAME].b);
    if (!b->abandoned) {
        b->abandoned_n = leaf->v.partitions_n;
        b->abandoned = mem_zalloc((size_t)b->abandoned_n + 1, sizeof *b->abandoned);
    }
    if (partition >= 0 && partition < b->abandoned_n && !b->abandoned[partition].p)
        b->abandoned[partition] = copy(r->cell[CONFIG_VALUE].b);
}

static void take_conflict(struct leaf_topic *leaf, const struct row *r)
{
    struct slice text = r->cell[CONFIG_VALUE].b;
    int64_t partition = topic_state_partition(TOPIC_STATE_CONFLICT, r->cell[CONFIG_NAME].b);
    if (partition < 0 || partition >= leaf->v.partitions_n)
        return;
    if (!leaf->v.conflict)
        leaf->v.conflict = mem_zalloc((size_t)leaf->v.partitions_n, sizeof *leaf->v.conflict);
    struct view_conflict *c = (struct view_conflict *)(uintptr_t)&leaf->v.conflict[partition];
    c->leader_epoch = (int32_t)take_number(&text);
    c->node[0] = (int32_t)take_number(&text);
    c->node[1] = (int32_t)take_number(&text);
    c->offset = take_number(&text);
}

static void take_deferral(struct leaf_topic *leaf, const struct row *r)
{
    struct leaf_body *b = leaf->body;
    int32_t node = topic_state_partition(TOPIC_STATE_DEFERRAL, r->cell[CONFIG_NAME].b);
    b->deferral = mem_realloc(b->deferral, ((size_t)leaf->v.deferrals_n + 1) * sizeof *b->deferral);
    b->deferral[leaf->v.deferrals_n++] = (struct view_deferral){node, r->rev};
    leaf->v.deferral = b->deferral;
}

static void take_cut(struct leaf_topic *leaf, struct slice text)
{
    struct view_topic *t = &leaf->v;
    struct view_cut *cut = mem_zalloc((size_t)t->partitions_n + 1, sizeof *cut);
    t->cut = leaf->body->cut = cut;
    for (; text.n && t->cuts_n < t->partitions_n; t->cuts_n++) {
        cut[t->cuts_n].offset = take_number(&text);
        cut[t->cuts_n].leader_epoch = (int32_t)take_number(&text);
    }
}

static void take_resolved(struct leaf_topic *leaf, const struct row *r)
{
    struct leaf_body *b = leaf->body;
    int32_t partition = topic_state_partition(TOPIC_STATE_RESOLVED, r->cell[CONFIG_NAME].b);
    if (!b->resolved) {
        b->resolved_n = leaf->v.partitions_n;
        leaf->v.resolved = b->resolved = mem_zalloc((size_t)b->resolved_n + 1, sizeof *b->resolved);
    }
    if (partition < 0 || partition >= b->resolved_n)
        return;
    resolved_free(&b->resolved[partition]);
    (void)resolved_read(r->cell[CONFIG_VALUE].b, &b->resolved[partition]);
}

/* False: the row is a setting. */
static bool take_state(const struct row *r, struct leaf_topic *leaf)
{
    struct slice name = r->cell[CONFIG_NAME].b, text = r->cell[CONFIG_VALUE].b;
    switch (topic_state_of(name)) {
#define TOPIC(key, name, level, backup, standby, recovery, deletion, per, limit, request, view)    \
    case TOPIC_STATE_##key:                                                                        \
        view;                                                                                      \
        return true;
#define AS_SETTING return false
#include "catalogue/state.def"
    default:
        return false;
    }
}

/* The same of its settings. */
static void take_configs(sqlite3_stmt *st, bool *more, struct leaf_topic *leaf)
{
    struct slice id = slice_of(leaf->v.id.bytes, sizeof leaf->v.id.bytes);
    struct view_config list[CONFIG_NAMES_MAX];
    size_t n = 0;
    struct row r;
    for (; *more; *more = rows_step(st)) {
        rows_column_row(st, TABLE_CONFIG, &r);
        if (!slice_eq(r.cell[CONFIG_TOPIC].b, id))
            break;
        if (!take_state(&r, leaf) && n < CONFIG_NAMES_MAX)
            list[n++] =
                (struct view_config){copy(r.cell[CONFIG_NAME].b), copy(r.cell[CONFIG_VALUE].b)};
    }
    if (n == 0)
        return;
    leaf->v.config = leaf->body->config =
        (struct view_config *)(uintptr_t)copy(slice_of(list, n * sizeof *list)).p;
    leaf->v.config_n = leaf->body->config_n = n;
}

static void body_unref(struct leaf_body *b)
{
    if (!b || atomic_fetch_sub_explicit(&b->refs, 1, memory_order_acq_rel) != 1)
        return;
    view_mask_close(b->mask);
    document_free(b->document);
    schema_unref(b->schema);
    schema_unref(b->key_schema);
    schema_types_free(b->types);
    for (size_t i = 0; i < b->config_n; i++) {
        mem_free((void *)(uintptr_t)b->config[i].name.p);
        mem_free((void *)(uintptr_t)b->config[i].value.p);
    }
    mem_free(b->config);
    mem_free(b->cut);
    for (int32_t i = 0; i < b->resolved_n; i++)
        resolved_free(&b->resolved[i]);
    mem_free(b->resolved);
    mem_free(b->deferral);
    mem_free((void *)(uintptr_t)b->schema_starts.p);
    mem_free((void *)(uintptr_t)b->stated.p);
    mem_free((void *)(uintptr_t)b->skips.p);
    mem_free((void *)(uintptr_t)b->retry_team.p);
    mem_free((void *)(uintptr_t)b->internal_team.p);
    for (int32_t i = 0; i < b->history_n; i++)
        mem_free((void *)(uintptr_t)b->history[i].change);
    mem_free(b->history);
    for (int32_t i = 0; i < b->abandoned_n; i++)
        mem_free((void *)(uintptr_t)b->abandoned[i].p);
    mem_free(b->abandoned);
    mem_free(b);
}

void leaf_topic_free(struct leaf_topic *leaf)
{
    rule_set_unref(leaf->v.rules);
    earlier_contracts_unref(leaf->earlier);
    body_unref(leaf->body);
    mem_free((void *)(uintptr_t)leaf->v.partition);
    mem_free((void *)(uintptr_t)leaf->v.conflict);
    mem_free(leaf->tier);
    mem_free(leaf->link);
    mem_free(leaf);
}

static struct slice put_text(struct leaf_body *b, size_t *at, struct slice s)
{
    uint8_t *p = b->data + *at;
    if (s.n)
        memcpy(p, s.p, s.n);
    *at += s.n;
    return slice_of(p, s.n);
}

static struct leaf_topic *leaf_new(struct slice name, const struct packed_text *schema,
                                   const struct packed_text *examples)
{
    struct leaf_topic *leaf = MEM_NEW(struct leaf_topic);
    size_t at = 0, texts = schema->packed.n + examples->packed.n;
    struct leaf_body *b = mem_zalloc(1, sizeof *b + name.n + texts + 1);
    atomic_init(&leaf->refs, 1);
    atomic_init(&b->refs, 1);
    b->schema_text = *schema;
    b->examples = *examples;
    b->name = put_text(b, &at, name);
    b->schema_text.packed = put_text(b, &at, schema->packed);
    b->examples.packed = put_text(b, &at, examples->packed);
    leaf->body = b;
    leaf->v.name = b->name;
    return leaf;
}

/* All but its partitions and settings. */
static struct leaf_topic *topic_begin(struct catalogue *c, const struct row *row,
                                      const struct packed_text *schema,
                                      const struct packed_text *examples)
{
    struct leaf_topic *leaf = leaf_new(row->cell[TOPIC_NAME].b, schema, examples);
    struct view_topic *t = &leaf->v;
    leaf->rev = row->rev;
    ASSERT(row->cell[TOPIC_ID].b.n == sizeof t->id.bytes);
    memcpy(t->id.bytes, row->cell[TOPIC_ID].b.p, sizeof t->id.bytes);
    t->origin = t->id;
    t->version = (uint64_t)row->cell[TOPIC_VERSION].i;
    t->created_ms = row->cell[TOPIC_CREATED].i;
    t->updated_ms = row->cell[TOPIC_UPDATED].i;
    t->schema_id = (int32_t)row->cell[TOPIC_SCHEMA_ID].i;
    size_t kept = t->name.p[0] == TOPIC_KEPT_MARK;
    t->kind =
        topic_kind_parse(slice_of(t->name.p + kept, t->name.n - kept), t->schema_id, &t->parent);
    t->internal = t->kind == TOPIC_INTERNAL;
    if (row->cell[TOPIC_DOCUMENT].b.n) {
        leaf->body->document = document_of_cut(&c->json, row->cell[TOPIC_DOCUMENT].b, schema);
        t->contract = &leaf->body->document->topic;
        memcpy(leaf->content, row->cell[TOPIC_CONTENT].b.p, sizeof leaf->content);
    }
    return leaf;
}

struct leaf_topic *leaf_topic_make(struct catalogue *c, const struct row *row,
                                   const struct request *prepared)
{
    struct packed_text schema = text_find(c, row->cell[TOPIC_SCHEMA].b);
    struct packed_text examples = text_find(c, row->cell[TOPIC_EXAMPLES].b);
    struct leaf_topic *leaf = topic_begin(c, row, &schema, &examples);
    leaf->body->schema = schema_at_hand(c, leaf->body, row->cell[TOPIC_SCHEMA].b, prepared);
    struct slice id = slice_of(leaf->v.id.bytes, sizeof leaf->v.id.bytes);
    struct laying l = {0};
    if (!c->partitions) {
        c->partitions =
            rows_query(&c->rows, "SELECT * FROM partition WHERE topic=? ORDER BY number");
        c->configs = rows_query(&c->rows, "SELECT * FROM config WHERE topic=? ORDER BY name");
    }
    rows_bind_slice(c->partitions, 1, id, false);
    rows_bind_slice(c->configs, 1, id, false);
    bool more = rows_step(c->partitions);
    take_partitions(c->partitions, &more, &l, leaf);
    more = rows_step(c->configs);
    take_configs(c->configs, &more, leaf);
    sqlite3_reset(c->partitions);
    sqlite3_reset(c->configs);
    lay_free(&l);
    leaf_settings(&leaf->v);
    return leaf;
}

struct leaf_topic *leaf_earlier_make(struct catalogue *c, const struct view_topic *t,
                                     const struct row *history)
{
    static const struct packed_text no_examples;
    struct packed_text schema = text_find(c, history->cell[HISTORY_SCHEMA].b);
    struct leaf_topic *leaf = leaf_new(t->name, &schema, &no_examples);
    leaf->is_earlier = true;
    leaf->body->document = document_of_cut(&c->json, history->cell[HISTORY_DOCUMENT].b, &schema);
    leaf->v.contract = &leaf->body->document->topic;
    leaf->v.version = (uint64_t)history->cell[HISTORY_VERSION].i;
    leaf->v.schema_id = (int32_t)history->cell[HISTORY_SCHEMA_ID].i;
    leaf->v.updated_ms = history->cell[HISTORY_TIME].i;
    return leaf;
}

/* The table text at once, by digest. */
struct texts {
    struct found_text {
        uint8_t digest[DIGEST_BYTES];
        struct packed_text text;
    } * item;
    size_t n, cap;
    struct arena arena;
};

static struct texts texts_all(struct catalogue *c)
{
    struct texts all = {0};
    arena_init(&all.arena, 0);
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM text ORDER BY digest");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_TEXT, &r);
        MEM_ROOM(all.item, all.n, all.cap, 64);
        struct found_text *t = &all.item[all.n++];
        t->text = text_of_row(&r);
        t->text.packed = arena_copy(&all.arena, t->text.packed);
        ASSERT(r.cell[TEXT_DIGEST].b.n == DIGEST_BYTES);
        memcpy(t->digest, r.cell[TEXT_DIGEST].b.p, DIGEST_BYTES);
    }
    sqlite3_finalize(st);
    return all;
}

static int compare_digest(const void *digest, const void *text)
{
    return memcmp(digest, ((const struct found_text *)text)->digest, DIGEST_BYTES);
}

static struct packed_text texts_get(const struct texts *all, struct slice digest)
{
    if (digest.n == 0)
        return (struct packed_text){0};
    const struct found_text *t =
        all->n ? bsearch(digest.p, all->item, all->n, sizeof *all->item, compare_digest) : NULL;
    ASSERT(t != NULL);
    return t->text;
}

static int compare_ids(const void *a, const void *b)
{
    const struct leaf_topic *const *x = a, *const *y = b;
    return memcmp((*x)->v.id.bytes, (*y)->v.id.bytes, sizeof(struct topic_id));
}

/* Partitions and settings stand in the order of topic ids. */
static void take_all(struct catalogue *c, struct leaf_topic *const *topic, size_t n)
{
    struct laying l = {0};
    struct leaf_topic **list = mem_alloc((n + 1) * sizeof(struct leaf_topic *));
    if (n) {
        memcpy(list, topic, n * sizeof(struct leaf_topic *));
        qsort(list, n, sizeof(struct leaf_topic *), compare_ids);
    }
    sqlite3_stmt *partitions =
        rows_query(&c->rows, "SELECT * FROM partition ORDER BY topic, number");
    sqlite3_stmt *configs = rows_query(&c->rows, "SELECT * FROM config ORDER BY topic, name");
    bool partitions_more = rows_step(partitions), configs_more = rows_step(configs);
    for (size_t i = 0; i < n; i++) {
        take_partitions(partitions, &partitions_more, &l, list[i]);
        take_configs(configs, &configs_more, list[i]);
        leaf_settings(&list[i]->v);
    }
    ASSERT(!partitions_more && !configs_more);
    sqlite3_finalize(partitions);
    sqlite3_finalize(configs);
    mem_free(list);
    lay_free(&l);
}

struct leaf_topic **leaf_topics_all(struct catalogue *c, size_t *n)
{
    struct leaf_topic **list = NULL;
    struct texts texts = texts_all(c);
    size_t cap = 0;
    *n = 0;
    sqlite3_stmt *st = rows_query(&c->rows, "SELECT * FROM topic ORDER BY name");
    while (rows_step(st)) {
        struct row r;
        rows_column_row(st, TABLE_TOPIC, &r);
        MEM_ROOM(list, *n, cap, 64);
        struct packed_text schema = texts_get(&texts, r.cell[TOPIC_SCHEMA].b);
        struct packed_text examples = texts_get(&texts, r.cell[TOPIC_EXAMPLES].b);
        list[(*n)++] = topic_begin(c, &r, &schema, &examples);
    }
    sqlite3_finalize(st);
    mem_free(texts.item);
    arena_free(&texts.arena);
    take_all(c, list, *n);
    return list;
}

/* Deleted, but kept: it loses nothing by its age or size before somebody could bring it back. */
static void settle_kept(struct view_topic *t)
{
    if (t->name.p[0] != TOPIC_KEPT_MARK)
        return;
    t->kept_until_ms = config_own_number(t, topic_state_name(TOPIC_STATE_KEPT_UNTIL));
    ASSERT(t->kept_until_ms > 0);
    t->retention_ms = t->retention_bytes = -1;
}

static void settings_of(struct view_topic *t)
{
    config_defaults(t);
    const struct contract *k = t->contract;
    if (!k) {
        for (size_t i = 0; i < t->config_n; i++)
            config_apply(&t->config[i], t);
        if (view_is_object_store(t)) {
            t->cleanup = CLEANUP_COMPACT;
            t->compaction.on = true;
            t->retention_ms = t->retention_bytes = -1;
        }
        return;
    }
    t->retention_ms = k->retention.time_ms;
    t->retention_bytes = k->retention.size_bytes;
    t->cleanup = k->retention.cleanup;
    t->tiering.on = contract_is_tiered(k);
    t->tiering.local_ms = k->retention.local_ms;
    t->tiering.local_bytes = k->retention.local_bytes;
    t->compaction.on = true;
    if (k->compaction.min_lag_ms >= 0)
        t->compaction.min_lag_ms = k->compaction.min_lag_ms;
    if (k->compaction.max_lag_ms >= 0)
        t->compaction.max_lag_ms = k->compaction.max_lag_ms;
    if (k->compaction.delete_retention_ms >= 0)
        t->compaction.delete_retention_ms = k->compaction.delete_retention_ms;
    if (k->compaction.dirty_percent >= 0)
        t->compaction.dirty_ratio = k->compaction.dirty_percent / 100.0;
    t->log_append_time = k->timestamp.source == TIMESTAMP_APPEND;
    t->timestamp_after_max_ms = k->timestamp.future_ms < 0 ? INT64_MAX : k->timestamp.future_ms;
    t->min_insync_replicas = k->min_insync_replicas;
    /* The contract bounds a record; a batch of one such record has to fit. */
    if (k->record_limit_bytes + CONFIG_BATCH_OVERHEAD_BYTES > t->max_message_bytes)
        t->max_message_bytes = k->record_limit_bytes + CONFIG_BATCH_OVERHEAD_BYTES;
}

void leaf_settings(struct view_topic *t)
{
    settings_of(t);
    t->min_insync_wanted = t->min_insync_replicas;
    min_insync_settle(t);
    settle_kept(t);
    config_settle_tiering(t);
    bool asks = t->cleanup != CLEANUP_DELETE && !view_name_internal(t->name) && !t->kept_until_ms;
    t->compaction.held = asks && !t->compaction.on;
    t->compaction.on &= asks;
}

struct leaf_topic *leaf_deleted_make(const struct row *row)
{
    static const struct packed_text none;
    struct leaf_topic *leaf = leaf_new(row->cell[DELETED_NAME].b, &none, &none);
    memcpy(leaf->v.id.bytes, row->cell[DELETED_ID].b.p, sizeof leaf->v.id.bytes);
    leaf->v.version = (uint64_t)row->cell[DELETED_VERSION].i;
    leaf->v.updated_ms = row->cell[DELETED_TIME].i;
    leaf->v.deleted = true;
    leaf->rev = row->rev;
    return leaf;
}
