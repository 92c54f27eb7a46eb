#include "access/rules.h"
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/part_tokens.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/limits.h"
#include "catalogue/replies/relation_leaf.h"
#include "catalogue/schemas/subject.h"

#include <stdatomic.h>
#include <stdlib.h>

static bool released(_Atomic uint32_t *refs)
{
    uint32_t before = atomic_fetch_sub_explicit(refs, 1, memory_order_acq_rel);
    ASSERT(before > 0);
    return before == 1;
}

void leaf_topic_unref(const struct view_topic *t)
{
    struct leaf_topic *leaf = (struct leaf_topic *)(uintptr_t)t;
    if (released(&leaf->refs))
        leaf_topic_free(leaf);
}

void leaf_document_unref(const struct view_document *d)
{
    struct leaf_document *leaf = (struct leaf_document *)(uintptr_t)d;
    if (!released(&leaf->refs))
        return;
    document_free(leaf->document);
    mem_free(leaf->key);
    mem_free(leaf->principal);
    mem_free(leaf->internal);
    mem_free(leaf);
}

/* --- the lists -----------------------------------------------------------------------------------
 */

static int compare_name(const void *a, const void *b)
{
    return slice_cmp(((const struct view_topic *)a)->name, ((const struct view_topic *)b)->name);
}

static int compare_tombstone(const void *a, const void *b)
{
    const struct leaf_topic *x = a, *y = b;
    int cmp = compare_name(a, b);
    cmp = cmp ? cmp : (x->rev < y->rev) - (x->rev > y->rev);
    /* A standby can get several in one entry. */
    cmp = cmp ? cmp : (x->v.version < y->v.version) - (x->v.version > y->v.version);
    return cmp ? cmp : memcmp(&x->v.id, &y->v.id, sizeof x->v.id);
}

static int compare_id(const void *a, const void *b)
{
    return memcmp(((const struct view_topic *)a)->id.bytes,
                  ((const struct view_topic *)b)->id.bytes, sizeof(struct topic_id));
}

static int compare_document(const void *a, const void *b)
{
    const struct view_document *x = a, *y = b;
    if (x->kind != y->kind)
        return x->kind < y->kind ? -1 : 1;
    return slice_cmp(x->name, y->name);
}

static int compare_principal(const void *a, const void *b)
{
    const struct leaf_principal *x = a, *y = b;
    int cmp = slice_cmp(x->principal, y->principal);
    return cmp ? cmp : slice_cmp(x->producer->name, y->producer->name);
}

static void take_topic(const void *t)
{
    struct leaf_topic *leaf = (struct leaf_topic *)(uintptr_t)t;
    atomic_fetch_add_explicit(&leaf->refs, 1, memory_order_relaxed);
}

static void drop_topic(const void *t)
{
    leaf_topic_unref(t);
}

static void take_document(const void *d)
{
    struct leaf_document *leaf = (struct leaf_document *)(uintptr_t)d;
    atomic_fetch_add_explicit(&leaf->refs, 1, memory_order_relaxed);
}

static void drop_document(const void *d)
{
    leaf_document_unref(d);
}

const struct sorted_kind kind_topic = {compare_name, take_topic, drop_topic};
const struct sorted_kind kind_tombstone = {compare_tombstone, take_topic, drop_topic};
const struct sorted_kind kind_id = {.compare = compare_id};
const struct sorted_kind kind_document = {compare_document, take_document, drop_document};
const struct sorted_kind kind_principal = {.compare = compare_principal};

static void relation_take(const void *item)
{
    atomic_fetch_add_explicit(&((struct leaf_relation *)item)->refs, 1, memory_order_relaxed);
}

static void relation_drop(const void *item)
{
    struct leaf_relation *leaf = (struct leaf_relation *)item;
    if (!released(&leaf->refs))
        return;
    leaf_document_unref(leaf->document);
    arena_free(&leaf->arena);
    mem_free(leaf);
}

int relation_compare_to_service(const void *item, const void *name)
{
    return slice_cmp(((const struct view_relation *)item)->service->name,
                     *(const struct slice *)name);
}

static int compare_relation_service(const void *a, const void *b)
{
    const struct leaf_relation *x = a, *y = b;
    int order = relation_compare_to_service(x, &y->v.service->name);
    return order ? order : (x->position > y->position) - (x->position < y->position);
}

int relation_compare_to_key(const void *item, const void *key)
{
    uint64_t own = ((const struct view_relation *)item)->key, other = *(const uint64_t *)key;
    return (own > other) - (own < other);
}

/* The items of a list must differ even if two keys collide. */
static int compare_relation_key(const void *a, const void *b)
{
    int order = relation_compare_to_key(a, &((const struct view_relation *)b)->key);
    return order ? order : compare_relation_service(a, b);
}

const struct sorted_kind relations_by_service = {compare_relation_service, relation_take,
                                                 relation_drop};
const struct sorted_kind relations_by_key = {.compare = compare_relation_key};

static void relations_unref(struct part_relations *p)
{
    if (!p || !released(&p->refs))
        return;
    sorted_free(&p->by_key, &relations_by_key);
    sorted_free(&p->by_service, &relations_by_service);
    mem_free(p);
}

void part_topics_unref(struct part_topics *p)
{
    if (!p || !released(&p->refs))
        return;
    sorted_free(&p->by_id, &kind_id);
    sorted_free(&p->by_name, &kind_topic);
    mem_free(p);
}

void part_documents_unref(struct part_documents *p)
{
    if (!p || !released(&p->refs))
        return;
    sorted_free(&p->by_principal, &kind_principal);
    sorted_free(&p->by_internal, &kind_principal);
    sorted_free(&p->by_name, &kind_document);
    mem_free(p->policy);
    mem_free(p);
}

void part_nodes_unref(struct part_nodes *p)
{
    if (!p || !released(&p->refs))
        return;
    mem_free(p->node);
    arena_free(&p->arena);
    mem_free(p);
}

const struct view *view_ref(const struct view *v)
{
    struct view_full *full = (struct view_full *)(uintptr_t)v;
    atomic_fetch_add_explicit(&full->refs, 1, memory_order_relaxed);
    return v;
}

void view_unref(const struct view *v)
{
    struct view_full *full = (struct view_full *)(uintptr_t)v;
    if (!full || !released(&full->refs))
        return;
    part_topics_unref(full->parts.topics);
    part_topics_unref(full->parts.deleted);
    part_documents_unref(full->parts.documents);
    part_nodes_unref(full->parts.nodes);
    part_changes_unref(full->parts.changes);
    subjects_unref(full->parts.subjects);
    access_unref(full->parts.access);
    users_unref(full->parts.users);
    meta_parts_unref(&full->parts.meta);
    retired_unref(full->parts.retired);
    relations_unref(full->parts.relations);
    erasures_unref(full->parts.erasures);
    part_tokens_unref(full->parts.tokens);
    bytes_free(&full->sessions_ended);
    bytes_free(&full->returns);
    bytes_free(&full->backup_damage_location);
    mem_free(full->load);
    mem_free(full);
}

/* --- looking up ----------------------------------------------------------------------------------
 */

static int name_key(const void *item, const void *key)
{
    return slice_cmp(((const struct view_topic *)item)->name, *(const struct slice *)key);
}

static int id_key(const void *item, const void *key)
{
    return memcmp(((const struct view_topic *)item)->id.bytes, key, sizeof(struct topic_id));
}

const struct view_topic *view_topic_at(const struct view *v, size_t i)
{
    return sorted_at(&full_of(v)->parts.topics->by_name, i);
}

const struct view_document *view_document_at(const struct view *v, size_t i)
{
    return sorted_at(&full_of(v)->parts.documents->by_name, i);
}

size_t view_documents_of(const struct view *v, enum document_kind kind, size_t *from)
{
    const struct sorted *all = &full_of(v)->parts.documents->by_name;
    const struct view_document first = {.kind = kind}, next = {.kind = kind + 1};
    size_t begin = sorted_find(all, compare_document, &first);
    if (from)
        *from = begin;
    return sorted_find(all, compare_document, &next) - begin;
}

size_t view_topic_find(const struct view *v, struct slice name)
{
    return sorted_find(&full_of(v)->parts.topics->by_name, name_key, &name);
}

void view_count_topics(struct view *v)
{
    static const uint8_t mark = TOPIC_KEPT_MARK;
    v->topics_all_n = full_of(v)->parts.topics->by_name.n;
    v->topics_n = view_topic_find(v, slice_of(&mark, 1));
}

const struct view_topic *view_topic_row(const struct view *v, struct slice name)
{
    return sorted_get(&full_of(v)->parts.topics->by_name, name_key, &name);
}

const struct view_topic *view_topic_live(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_row(v, name);
    return t && !t->kept_until_ms ? t : NULL;
}

const struct view_topic *view_topic_kept(const struct view *v, struct slice name)
{
    uint8_t marked[1 + TOPIC_NAME_MAX_BYTES] = {TOPIC_KEPT_MARK};
    if (name.n == 0 || name.n > TOPIC_NAME_MAX_BYTES || v->topics_n == v->topics_all_n)
        return NULL;
    memcpy(marked + 1, name.p, name.n);
    return view_topic_row(v, slice_of(marked, name.n + 1));
}

struct slice view_topic_name(const struct view_topic *t)
{
    return t->kept_until_ms ? slice_of(t->name.p + 1, t->name.n - 1) : t->name;
}

struct slice view_topic_kept_by(const struct view_topic *t)
{
    for (size_t i = 0; i < t->config_n; i++)
        if (topic_state_of(t->config[i].name) == TOPIC_STATE_KEPT_BY)
            return t->config[i].value;
    return SLICE_NULL;
}

const struct view_topic *view_topic_by_name(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_live(v, name);
    return t ? t : sorted_get(&full_of(v)->parts.deleted->by_name, name_key, &name);
}

const struct view_topic *view_topic_by_id(const struct view *v, const struct topic_id *id)
{
    const struct view_topic *t = sorted_get(&full_of(v)->parts.topics->by_id, id_key, id);
    return t ? t : sorted_get(&full_of(v)->parts.deleted->by_id, id_key, id);
}

const struct view_document *view_document_by_name(const struct view *v, enum document_kind kind,
                                                  struct slice name)
{
    const struct view_document key = {.kind = kind, .name = name};
    return sorted_get(&full_of(v)->parts.documents->by_name, compare_document, &key);
}

const struct view_topic *view_tombstone_at(const struct view *v, size_t i)
{
    const struct sorted *all = &full_of(v)->parts.deleted->by_name;
    return i < all->n ? sorted_at(all, i) : NULL;
}

/* "<producer>/<key id>"; neither has a '/' in it. */
const struct view_key *view_key_by_id(const struct view *v, struct slice kid)
{
    const uint8_t *end = kid.n ? memchr(kid.p, '/', kid.n) : NULL;
    const struct view_document *d =
        end ? view_document_by_name(v, DOCUMENT_PRODUCER, slice_of(kid.p, (size_t)(end - kid.p)))
            : NULL;
    const struct leaf_document *leaf = (const struct leaf_document *)d;
    for (size_t i = 0; leaf && i < leaf->keys_n; i++)
        if (slice_eq(leaf->key[i].kid, kid))
            return &leaf->key[i];
    return NULL;
}

uint64_t view_definitions_version(const struct view *v)
{
    return full_of(v)->definitions_version ? full_of(v)->definitions_version : v->version;
}

bool view_expires(const struct view *v, int64_t now_ms)
{
    for (size_t i = v->topics_n; i < v->topics_all_n; i++)
        if (view_topic_at(v, i)->kept_until_ms <= now_ms &&
            (site_accepts_writes(&v->site) || view_topic_at(v, i)->is_retained))
            return true;
    for (size_t i = 0; site_accepts_writes(&v->site) && i < view_changes_n(v); i++)
        if (view_change_at(v, i)->expires_ms <= now_ms)
            return true;
    return false;
}

bool view_diff_next(struct view_diff *d, const struct view_topic **old,
                    const struct view_topic **now)
{
    static const struct sorted nothing;
    struct sorted_diff s = {d->old ? &full_of(d->old)->parts.topics->by_id : &nothing,
                            &full_of(d->now)->parts.topics->by_id,
                            d->at[0],
                            d->at[1],
                            d->at[2],
                            d->at[3]};
    const void *went, *came;
    bool more = sorted_diff_next(&s, compare_id, &went, &came);
    d->at[0] = s.old_part;
    d->at[1] = s.old_at;
    d->at[2] = s.now_part;
    d->at[3] = s.now_at;
    *old = went;
    *now = came;
    return more;
}

bool view_node_is_gone(const struct view_node *n)
{
    return slice_eq_str(n->state, "gone");
}

bool view_node_served_after(const struct view_node *n, uint64_t folder_epoch)
{
    return folder_epoch && folder_epoch < n->served_epoch;
}

bool view_node_is_awaited(const struct view_node *n)
{
    return slice_eq_str(n->state, "joining") && !n->incarnation;
}

bool view_ids_have(const int32_t *ids, int32_t n, int32_t id)
{
    for (int32_t i = 0; i < n; i++)
        if (ids[i] == id)
            return true;
    return false;
}

/* ---- partitions at a glance ---- */

bool view_is_under_replicated(const struct view_partition *p)
{
    return p->isr_n < p->replicas_n - p->adding_n;
}

bool view_can_add_replica(const struct view_partition *p)
{
    return p->replicas_n < CATALOGUE_REPLICAS_MAX;
}

const struct view_conflict *view_conflict_of(const struct view_topic *t, int32_t partition)
{
    const struct view_conflict *c = t->conflict ? &t->conflict[partition] : NULL;
    return c && c->leader_epoch && c->leader_epoch == t->partition[partition].leader_epoch ? c
                                                                                           : NULL;
}

bool view_is_regular(const struct view_topic *t, int32_t index)
{
    const struct view_partition *p = &t->partition[index];
    return p->target_n == 0 && p->leader >= 0 && p->isr_n == p->replicas_n &&
           p->isr_n >= t->min_insync_replicas &&
           p->replicas_n - p->adding_n >= t->replicas_wanted && !view_conflict_of(t, index);
}

static void count_one(struct view_counts *c, const struct view_topic *t, int32_t index,
                      int32_t node)
{
    const struct view_partition *p = &t->partition[index];
    const struct view_place place = {t, index};
    bool held = view_ids_have(p->replicas, p->replicas_n, node);
    c->total++;
    c->reassigning += p->target_n > 0;
    c->under_replicated += view_is_under_replicated(p);
    c->short_of_replicas += p->replicas_n - p->adding_n < t->replicas_wanted;
    c->held += held;
    c->led += p->leader == node;
    c->out_of_sync += held && !view_ids_have(p->isr, p->isr_n, node);
    if (view_conflict_of(t, index)) {
        c->leaderless++;
        if (!c->conflicting++)
            c->first_conflicting = place;
    } else if (p->leader < 0) {
        if (c->leaderless++ == c->conflicting)
            c->first_leaderless = place;
    } else if (p->isr_n < t->min_insync_replicas) {
        if (!c->under_min_isr++)
            c->first_under_min_isr = place;
    }
}

void view_count(const struct view *v, int32_t node, struct view_counts *out)
{
    *out = (struct view_counts){0};
    if (v->partitions_n > 0 && full_of(v)->regular_n == v->partitions_n) {
        struct view_load load = view_load_of(v, node);
        out->total = (uint64_t)v->partitions_n;
        out->held = (uint64_t)load.held;
        out->led = (uint64_t)load.led;
        return;
    }
    for (size_t i = 0; i < v->topics_all_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            count_one(out, view_topic_at(v, i), k, node);
}

const struct view_node *view_node_by_id(const struct view *v, int32_t id)
{
    for (size_t i = 0; i < v->nodes_n; i++)
        if (v->node[i].id == id)
            return &v->node[i];
    return NULL;
}

struct view_load view_load_of(const struct view *v, int32_t node)
{
    for (size_t i = 0; i < v->loads_n; i++)
        if (v->load[i].node == node)
            return v->load[i];
    return (struct view_load){.node = node};
}

bool view_producer_granted(const struct producer *p, struct slice topic)
{
    for (size_t i = 0; i < p->topics.n; i++)
        if (policy_grant_covers(p->topics.item[i], topic))
            return true;
    return false;
}

static int principal_key(const void *item, const void *key)
{
    return slice_cmp(((const struct leaf_principal *)item)->principal, *(const struct slice *)key);
}

const struct producer *view_next_writer(const struct view *v, struct slice principal,
                                        struct slice topic, size_t *at)
{
    const struct sorted *list = &full_of(v)->parts.documents->by_principal;
    if (*at == 0)
        *at = sorted_find(list, principal_key, &principal);
    while (*at < list->n) {
        const struct leaf_principal *p = sorted_at(list, (*at)++);
        if (!slice_eq(p->principal, principal))
            return NULL;
        if (view_producer_granted(p->producer, topic))
            return p->producer;
    }
    return NULL;
}

bool view_name_internal(struct slice topic_name)
{
    return slice_eq_str(topic_name, VIEW_GROUPS_TOPIC);
}

enum governance view_governance(const struct view *v, struct slice topic_name)
{
    return policy_governance(v->policy, v->policies_n, topic_name, v->governance);
}
