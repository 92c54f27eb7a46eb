/* From rows to the view that is published. What an entry did not touch is shared with the view
 * before: a changed topic costs one new leaf and its place in two sorted lists. */
#include "base/check.h"
#include "base/mem.h"
#include "catalogue/access/part_tokens.h"
#include "catalogue/access/ticket_key.h"
#include "catalogue/development.h"
#include "catalogue/document_row.h"
#include "catalogue/earlier_state.h"
#include "catalogue/erasure/erasure_topics.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/groups/group_settings.h"
#include "catalogue/leaf.h"
#include "catalogue/masks/pseudonym_secret.h"
#include "catalogue/min_insync.h"
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/replies/relation_rows.h"
#include "catalogue/restore/backup_damage.h"
#include "catalogue/restore/last_backup.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/standby/site_rows.h"
#include "catalogue/tier/tier_rows.h"
#include "policy/rules/rule_set.h"

#include <stdatomic.h>

/* --- changes of lists ----------------------------------------------------------------------------
 */

/* Changes of a list in the making. */
struct changes {
    struct sorted_change *item;
    size_t n, cap;
};

static void change(struct changes *c, const void *old, const void *now)
{
    if (!old && !now)
        return;
    MEM_ROOM(c->item, c->n, c->cap, 16);
    c->item[c->n++] = (struct sorted_change){old, now};
}

/* --- what lies where -----------------------------------------------------------------------------
 */

static struct view_load *load_of(struct view_full *full, int32_t node)
{
    struct view *v = &full->v;
    size_t i = 0;
    for (size_t end = v->loads_n; i < end;) {
        size_t middle = i + (end - i) / 2;
        if (full->load[middle].node < node)
            i = middle + 1;
        else
            end = middle;
    }
    if (i < v->loads_n && full->load[i].node == node)
        return &full->load[i];
    full->load = mem_realloc(full->load, (v->loads_n + 1) * sizeof *full->load);
    memmove(&full->load[i + 1], &full->load[i], (v->loads_n - i) * sizeof *full->load);
    full->load[i] = (struct view_load){.node = node};
    v->loads_n++;
    v->load = full->load;
    return &full->load[i];
}

static void count_load(struct view_full *full, const struct view_partition *p, int32_t by)
{
    const int32_t *lies = p->target_n ? p->target : p->replicas;
    int32_t lies_n = p->target_n ? p->target_n : p->replicas_n;
    full->v.partitions_n += by;
    full->v.moving += p->target_n ? by : 0;
    if (p->leader >= 0)
        load_of(full, p->leader)->led += by;
    for (int32_t i = 0; i < p->replicas_n; i++)
        load_of(full, p->replicas[i])->held += by;
    for (int32_t i = 0; i < lies_n; i++) {
        struct view_load *l = load_of(full, lies[i]);
        l->replicas += by;
        l->first += i == 0 ? by : 0;
    }
}

static bool has_same_load(const struct view_partition *a, const struct view_partition *b)
{
    return a->leader == b->leader && a->target_n == 0 && b->target_n == 0 &&
           a->replicas_n == b->replicas_n &&
           memcmp(a->replicas, b->replicas, (size_t)a->replicas_n * sizeof *a->replicas) == 0;
}

/* Either topic may be NULL. */
static void recount(struct view_full *full, const struct view_topic *went,
                    const struct view_topic *came)
{
    int32_t went_n = went ? went->partitions_n : 0, came_n = came ? came->partitions_n : 0;
    for (int32_t k = 0; k < went_n || k < came_n; k++) {
        bool was = k < went_n, is = k < came_n;
        full->regular_n += (is && view_is_regular(came, k)) - (was && view_is_regular(went, k));
        if (was && is && has_same_load(&went->partition[k], &came->partition[k]))
            continue;
        if (was)
            count_load(full, &went->partition[k], -1);
        if (is)
            count_load(full, &came->partition[k], 1);
    }
}

static void share_load(struct view_full *full, const struct view *old)
{
    full->v.partitions_n = old->partitions_n;
    full->v.moving = old->moving;
    full->regular_n = full_of(old)->regular_n;
    full->v.loads_n = old->loads_n;
    full->load = mem_alloc((old->loads_n + 1) * sizeof *full->load);
    if (old->loads_n)
        memcpy(full->load, old->load, old->loads_n * sizeof *full->load);
    full->v.load = full->load;
}

/* --- topics --------------------------------------------------------------------------------------
 */

static struct leaf_topic *make_topic(struct catalogue *c, struct slice name,
                                     const struct request *prepared)
{
    struct row row = row_new(TABLE_TOPIC);
    row.cell[TOPIC_NAME].b = name;
    if (!rows_get(&c->rows, &row, &c->scratch))
        return NULL;
    struct leaf_topic *leaf = leaf_topic_make(c, &row, prepared);
    arena_reset(&c->scratch);
    return leaf;
}

static bool is_governed(const struct view_topic *t, const struct view *v)
{
    return t->contract && t->contract->mode != MODE_OFF &&
           view_governance(v, t->name) != GOVERNANCE_OFF;
}

/* The set borrows from the view's Policies, so settle_policies replaces it when one changes. */
static struct rule_set *rules_in_force(const struct view_topic *t, const struct view *v)
{
    return t->contract && !t->kept_until_ms ? rule_set_new(t->contract, v->policy, v->policies_n)
                                            : NULL;
}

/* An older leader would acknowledge alone while the controller counts on a second copy, so the
 * default of min.insync.replicas follows from the cluster's level. */
static void apply_level(struct view_topic *t, const struct view *v)
{
    t->has_default_min_insync = view_allows(v, FEATURE_DEFAULT_MIN_INSYNC);
    min_insync_settle(t);
}

/* The topics of `full` with these changes, by name; frees them. */
static void change_topics(struct view_full *full, struct changes *by_name)
{
    struct part_topics *old = full->parts.topics, *p = MEM_NEW(struct part_topics);
    struct changes by_id = {0};
    atomic_init(&p->refs, 1);
    for (size_t i = 0; i < by_name->n; i++) {
        const struct view_topic *went = by_name->item[i].old, *came = by_name->item[i].now;
        recount(full, went, came);
        bool same = went && came && !memcmp(&went->id, &came->id, sizeof went->id);
        change(&by_id, went, same ? came : NULL);
        change(&by_id, NULL, same ? NULL : came);
    }
    p->by_name = sorted_change(&old->by_name, by_name->item, by_name->n, &kind_topic);
    p->by_id = sorted_change(&old->by_id, by_id.item, by_id.n, &kind_id);
    full->parts.topics = p;
    view_count_topics(&full->v);
    part_topics_unref(old);
    mem_free(by_id.item);
    mem_free(by_name->item);
}

static void build_topics(struct catalogue *c, struct view_full *full, const struct touched *t,
                         const struct request *prepared)
{
    struct changes all = {0};
    for (size_t i = 0; i < t->names_n && t->name[i].kind == DOCUMENT_TOPIC; i++) {
        const struct touched_name *n = &t->name[i];
        const struct view_topic *before = view_topic_row(&full->v, n->name);
        struct leaf_topic *leaf =
            n->partitions_n && before
                ? leaf_topic_move(leaf_of(before), t->partition + n->partition_from,
                                  n->partitions_n)
            : n->made ? (struct leaf_topic *)(uintptr_t)n->leaf
                      : make_topic(c, n->name, prepared);
        if (leaf) {
            apply_level(&leaf->v, &full->v);
            leaf->v.governed = is_governed(&leaf->v, &full->v);
            leaf->v.erasures = erased_topic(full->parts.erasures, &leaf->v.id);
        }
        if (leaf && !leaf->v.rules)
            leaf->v.rules = rules_in_force(&leaf->v, &full->v);
        change(&all, before, leaf);
    }
    change_topics(full, &all);
}

static void build_all_topics(struct catalogue *c, struct view_full *full)
{
    struct changes all = {0};
    size_t n;
    struct leaf_topic **leaf = leaf_topics_all(c, &n);
    for (size_t i = 0; i < n; i++) {
        apply_level(&leaf[i]->v, &full->v);
        leaf[i]->v.governed = is_governed(&leaf[i]->v, &full->v);
        leaf[i]->v.rules = rules_in_force(&leaf[i]->v, &full->v);
        leaf[i]->v.erasures = erased_topic(full->parts.erasures, &leaf[i]->v.id);
        change(&all, NULL, leaf[i]);
    }
    change_topics(full, &all);
    mem_free(leaf);
}

/* `governed` and `rules` follow from the contract and the policies. Where those of a prefix have
 * changed, a leaf in which they may differ is made anew. */
static void settle_governed(struct view_full *full, struct slice prefix)
{
    struct changes all = {0};
    for (size_t i = view_topic_find(&full->v, prefix); i < full->v.topics_n; i++) {
        const struct view_topic *t = view_topic_at(&full->v, i);
        if (!slice_starts(t->name, prefix))
            break;
        bool governed = is_governed(t, &full->v);
        struct rule_set *rules = rules_in_force(t, &full->v);
        if (t->governed == governed && !rules && !t->rules)
            continue;
        struct leaf_topic *leaf = leaf_topic_move(leaf_of(t), NULL, 0);
        leaf->v.governed = governed;
        rule_set_unref(leaf->v.rules);
        leaf->v.rules = rules;
        change(&all, t, leaf);
    }
    if (all.n)
        change_topics(full, &all);
}

static void settle_level(struct view_full *full)
{
    struct changes all = {0};
    for (size_t i = 0; i < full->v.topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(&full->v, i);
        if (t->has_default_min_insync == view_allows(&full->v, FEATURE_DEFAULT_MIN_INSYNC))
            continue;
        struct leaf_topic *leaf = leaf_topic_move(leaf_of(t), NULL, 0);
        apply_level(&leaf->v, &full->v);
        change(&all, t, leaf);
    }
    if (all.n)
        change_topics(full, &all);
}

static void settle_policies(struct view_full *full, const struct view *old, const struct touched *t)
{
    if (t->meta) {
        settle_governed(full, SLICE_LIT(""));
        return;
    }
    for (size_t i = 0; i < t->names_n; i++) {
        if (t->name[i].kind != DOCUMENT_POLICY)
            continue;
        const struct view_document *was =
            view_document_by_name(old, DOCUMENT_POLICY, t->name[i].name);
        const struct view_document *is =
            view_document_by_name(&full->v, DOCUMENT_POLICY, t->name[i].name);
        if (was)
            settle_governed(full, was->document->policy.prefix);
        if (is && !(was && slice_eq(was->document->policy.prefix, is->document->policy.prefix)))
            settle_governed(full, is->document->policy.prefix);
    }
}

/* A topic whose erasures have changed gets a new leaf, with the same version. */
static void settle_erasures(struct view_full *full, const struct part_erasures *old)
{
    static const struct sorted none;
    const struct part_erasures *now = full->parts.erasures;
    struct changes all = {0};
    struct topic_id id;
    if (!now || now == old)
        return;
    struct sorted_diff diff = {.old = old ? &old->by_topic : &none, .now = &now->by_topic};
    while (erased_topics_next(&diff, &id)) {
        const struct view_topic *t =
            sorted_get(&full->parts.topics->by_id, kind_id.compare, &(struct view_topic){.id = id});
        if (!t || t->erasures == erased_topic(now, &id))
            continue;
        struct leaf_topic *leaf = leaf_topic_move(leaf_of(t), NULL, 0);
        leaf->v.erasures = erased_topic(now, &id);
        change(&all, t, leaf);
    }
    if (all.n)
        change_topics(full, &all);
}

/* ---- earlier contracts ---- */

/* The name of a derived topic is its parent's, a dot, and more. */
static bool has_retry_topics(const struct view *v, const struct view_topic *t)
{
    for (size_t i = view_topic_find(v, t->name); i < v->topics_n; i++) {
        const struct view_topic *other = view_topic_at(v, i);
        if (!slice_starts(other->name, t->name) ||
            (other->name.n > t->name.n && other->name.p[t->name.n] > '.'))
            break;
        if (view_is_ladder(other) && slice_eq(other->parent.topic, t->name))
            return true;
    }
    return false;
}

struct earlier_changes {
    struct changes changes;
    struct map names; /* of the topics in `changes` */
};

/* `t` may be NULL. */
static void renew_earlier(struct catalogue *c, const struct view *v, const struct view_topic *t,
                          struct earlier_changes *all)
{
    const struct earlier_contracts *had = t ? leaf_of(t)->earlier : NULL;
    if (!t || (had && had->catalogue_version == v->version) || map_put(&all->names, t->name, all))
        return;
    struct leaf_topic *leaf = leaf_topic_move(leaf_of(t), NULL, 0);
    earlier_contracts_unref(leaf->earlier);
    leaf->earlier = earlier_contracts_make(c, v, t);
    change(&all->changes, t, leaf);
}

static bool has_policy_rules(const struct view *v, struct slice name)
{
    const struct view_document *d = view_document_by_name(v, DOCUMENT_POLICY, name);
    return d && d->document->policy.rules.n > 0;
}

/* A topic with a retry or dead-letter topic has its earlier contracts. They are read again when the
 * topic or the rules of a Policy change. */
static void settle_earlier(struct catalogue *c, struct view_full *full, const struct view *old,
                           const struct touched *t)
{
    const struct view *v = &full->v;
    struct earlier_changes all = {0};
    bool renews_all = t->everything;
    map_init(&all.names, 0);
    for (size_t i = 0; i < t->names_n && !renews_all; i++) {
        const struct touched_name *n = &t->name[i];
        if (n->kind == DOCUMENT_POLICY)
            renews_all = has_policy_rules(old, n->name) || has_policy_rules(v, n->name);
        const struct view_topic *topic =
            n->kind == DOCUMENT_TOPIC && n->partitions_n == 0 ? view_topic_live(v, n->name) : NULL;
        if (topic && view_is_ladder(topic))
            topic = view_parent(v, topic);
        if (topic && topic->contract && !leaf_of(topic)->earlier && has_retry_topics(v, topic))
            renew_earlier(c, v, topic, &all);
    }
    for (size_t i = 0; renews_all && i < v->topics_n; i++) {
        const struct view_topic *topic = view_topic_at(v, i);
        if (view_is_ladder(topic))
            renew_earlier(c, v, view_parent(v, topic), &all);
        else if (leaf_of(topic)->earlier)
            renew_earlier(c, v, topic, &all);
    }
    map_free(&all.names);
    if (all.changes.n)
        change_topics(full, &all.changes);
}

static struct part_topics *build_deleted(struct catalogue *c, const struct part_topics *old,
                                         const struct touched *t)
{
    struct part_topics *p = MEM_NEW(struct part_topics);
    struct changes by_name = {0}, by_id = {0};
    atomic_init(&p->refs, 1);
    for (size_t i = 0; i < t->tombstones_n; i++) {
        struct row row = row_new(TABLE_DELETED);
        struct view_topic key = {.id = t->tombstone[i]};
        const struct view_topic *before = sorted_get(&old->by_id, kind_id.compare, &key);
        row.cell[DELETED_ID].b = slice_of(key.id.bytes, sizeof key.id.bytes);
        struct leaf_topic *leaf =
            rows_get(&c->rows, &row, &c->scratch) ? leaf_deleted_make(&row) : NULL;
        change(&by_name, before, NULL);
        change(&by_name, NULL, leaf);
        change(&by_id, before, leaf);
    }
    p->by_name = sorted_change(&old->by_name, by_name.item, by_name.n, &kind_tombstone);
    p->by_id = sorted_change(&old->by_id, by_id.item, by_id.n, &kind_id);
    mem_free(by_name.item);
    mem_free(by_id.item);
    return p;
}

/* --- teams, producers, policies ------------------------------------------------------------------
 */

static struct leaf_document *make_document(struct catalogue *c, const struct touched_name *name)
{
    struct row row = document_row(name->kind, name->name);
    return rows_get(&c->rows, &row, &c->scratch) ? leaf_document_make(c, &row) : NULL;
}

void build_leaf(struct catalogue *c, struct touched_name *n, const struct request *prepared)
{
    if (n->partitions_n)
        return; /* cheap, and made of the leaf before it */
    n->made = true;
    if (n->kind == DOCUMENT_TOPIC)
        n->leaf = make_topic(c, n->name, prepared);
    else if (is_registry(n->kind))
        n->leaf = subject_leaf_make(c, (enum registry_kind)n->kind, n->name);
    else
        n->leaf = make_document(c, n);
    arena_reset(&c->scratch);
}

static void index_policies(struct part_documents *p)
{
    const struct view_document first = {.kind = DOCUMENT_POLICY};
    size_t from = sorted_find(&p->by_name, kind_document.compare, &first), to = from;
    while (to < p->by_name.n &&
           ((const struct view_document *)sorted_at(&p->by_name, to))->kind == DOCUMENT_POLICY)
        to++;
    p->policy = mem_alloc((to - from + 1) * sizeof *p->policy);
    for (; from < to; from++)
        p->policy[p->policies_n++] =
            &((const struct view_document *)sorted_at(&p->by_name, from))->document->policy;
}

struct part_documents *build_documents(struct catalogue *c, const struct part_documents *old,
                                       const struct touched *t)
{
    struct part_documents *p = MEM_NEW(struct part_documents);
    struct changes by_name = {0}, principals = {0}, internal = {0};
    bool policies = false;
    atomic_init(&p->refs, 1);
    for (size_t k = 0; k < t->names_n; k++) {
        if (t->name[k].kind == DOCUMENT_TOPIC)
            continue;
        const struct view_document key = {.kind = t->name[k].kind, .name = t->name[k].name};
        const struct leaf_document *was = sorted_get(&old->by_name, kind_document.compare, &key);
        const struct leaf_document *is =
            t->name[k].made ? t->name[k].leaf : make_document(c, &t->name[k]);
        policies |= key.kind == DOCUMENT_POLICY;
        change(&by_name, was, is);
        for (size_t i = 0; was && i < was->principals_n; i++)
            change(&principals, &was->principal[i], NULL);
        for (size_t i = 0; is && i < is->principals_n; i++)
            change(&principals, NULL, &is->principal[i]);
        for (size_t i = 0; was && i < was->internals_n; i++)
            change(&internal, &was->internal[i], NULL);
        for (size_t i = 0; is && i < is->internals_n; i++)
            change(&internal, NULL, &is->internal[i]);
    }
    p->by_name = sorted_change(&old->by_name, by_name.item, by_name.n, &kind_document);
    p->by_principal =
        sorted_change(&old->by_principal, principals.item, principals.n, &kind_principal);
    p->by_internal = sorted_change(&old->by_internal, internal.item, internal.n, &kind_principal);
    if (policies || !old->policy) {
        index_policies(p);
    } else {
        p->policies_n = old->policies_n;
        p->policy = mem_alloc((old->policies_n + 1) * sizeof *p->policy);
        memcpy(p->policy, old->policy, old->policies_n * sizeof *p->policy);
    }
    mem_free(by_name.item);
    mem_free(principals.item);
    mem_free(internal.item);
    return p;
}

/* --- the whole -----------------------------------------------------------------------------------
 */

static void load_meta(struct catalogue *c, struct view_full *full)
{
    /* Older programs take every number but 0 for off. */
    static const enum governance governances[] = {GOVERNANCE_ON, GOVERNANCE_OFF,
                                                  GOVERNANCE_OPTIONAL};
    struct row r;
    int64_t number = meta_number(c, "governance_off", 0);
    full->v.governance = number >= 0 && number <= 2 ? governances[number] : GOVERNANCE_OFF;
    full->v.development = c->development;
    if (c->development)
        full->v.governance = c->development->governance;
    full->v.upgraded_ms = meta_get(c, meta_name(META_KEY_EDITION), &r)
                              ? slice_to_int(r.cell[META_CONTENT].b, INT64_MAX)
                              : INT64_MAX;
    if (meta_get(c, meta_name(META_KEY_LEVEL), &r) && r.cell[META_CONTENT].b.n > 0)
        full->kept_since_ms = slice_to_int(r.cell[META_CONTENT].b, INT64_MAX / 16);
    build_restore(c, &full->v);
    if (meta_get(c, meta_name(META_KEY_RETURNS), &r))
        bytes_add_slice(&full->returns, r.cell[META_CONTENT].b);
    full->v.site = site_read(c);
    full->v.tier_store_id = (uint64_t)meta_number(c, meta_name(META_KEY_TIER_STORE), 0);
    full->lost_history = lost_history_read(c);
    if (meta_get(c, "cluster_id", &r)) {
        size_t n = r.cell[META_CONTENT].b.n;
        ASSERT(n < sizeof full->cluster_id);
        memcpy(full->cluster_id, r.cell[META_CONTENT].b.p, n);
    }
    full->v.cluster_id = slice_str(full->cluster_id);
    secrets_view(c, &full->v.secrets);
    pseudonym_secret_build(c, full);
    full->backup_lacks_secrets = meta_number(c, meta_name(META_KEY_BACKUP_LACKS_SECRETS), 0) != 0;
    full->backup_is_restore = last_backup_read(c).is_restore;
    backup_damage_build(c, full);
    full->has_ticket_key =
        secrets_ticket_key(c, full->ticket_key) && secrets_proof_secret(c, full->proof_secret);
    if (meta_get(c, meta_name(META_KEY_SESSIONS_ENDED), &r)) {
        full->sessions_floor = (uint64_t)r.cell[META_NUMBER].i;
        bytes_add_slice(&full->sessions_ended, r.cell[META_CONTENT].b);
    }
}

static bool touched_kind(const struct touched *t, bool topics)
{
    const struct touched_name *n = t->names_n ? &t->name[topics ? 0 : t->names_n - 1] : NULL;
    return n && (n->kind == DOCUMENT_TOPIC) == topics;
}

#define SHARE(part) (atomic_fetch_add_explicit(&(part)->refs, 1, memory_order_relaxed), (part))

static struct view_full *view_new(void)
{
    struct view_full *full = MEM_NEW(struct view_full);
    atomic_init(&full->refs, 1);
    return full;
}

/* Nothing in it, to begin with. */
static struct view_full *view_empty(void)
{
    struct view_full *full = view_new();
    struct view_parts *p = &full->parts;
    p->topics = MEM_NEW(struct part_topics);
    p->deleted = MEM_NEW(struct part_topics);
    p->documents = MEM_NEW(struct part_documents);
    p->nodes = MEM_NEW(struct part_nodes);
    atomic_init(&p->topics->refs, 1);
    atomic_init(&p->deleted->refs, 1);
    atomic_init(&p->documents->refs, 1);
    atomic_init(&p->nodes->refs, 1);
    arena_init(&p->nodes->arena, 0);
    return full;
}

/* The registry's names stand behind the documents': takes them off. */
static void build_registry(struct catalogue *c, struct view_full *full, const struct view_full *old,
                           struct touched *t)
{
    size_t all = t->names_n;
    while (t->names_n && is_registry(t->name[t->names_n - 1].kind))
        t->names_n--;
    const struct touched_name *name = t->names_n < all ? t->name + t->names_n : NULL;
    full->parts.subjects = t->everything ? subjects_all(c)
                           : name ? subjects_change(c, old->parts.subjects, name, all - t->names_n)
                                  : subjects_ref(old->parts.subjects);
}

static struct view_full *build(struct catalogue *c, const struct view_full *old,
                               const struct touched *touched, const struct request *prepared)
{
    struct touched documents = *touched, *t = &documents;
    struct view_full *full = view_new();
    struct view_parts *p = &full->parts;
    struct view *v = &full->v;
    v->version = c->version;
    v->controller = c->controller;
    full->definitions_version =
        t->definitions || t->everything ? c->version : old->definitions_version;
    load_meta(c, full);
    v->level = (enum view_level)meta_number(c, "level", VIEW_LEVEL_FIRST);
    full->legacy = legacy_of_rows(c);
    build_registry(c, full, old, t);
    p->documents = touched_kind(t, false) ? build_documents(c, old->parts.documents, t)
                                          : SHARE(old->parts.documents);
    v->policy = p->documents->policy;
    v->policies_n = p->documents->policies_n;
    v->documents_n = p->documents->by_name.n;
    p->relations = relations_build(c, old, v, t);
    build_access(c, full, old, t);
    build_changes(c, full, old, t);
    p->meta = meta_parts_build(c, &old->parts.meta, t->meta_part);
    v->tier_purge = part_purges_list(p->meta.purges, &v->tier_purges_n);
    v->group = part_groups_list(p->meta.groups, &v->groups_n);
    p->erasures = erasures_build(c, old->parts.erasures, t);
    p->topics = SHARE(old->parts.topics);
    view_count_topics(v);
    share_load(full, &old->v);
    if (touched_kind(t, true))
        build_topics(c, full, t, prepared);
    if (t->everything)
        build_all_topics(c, full);
    if (v->level != old->v.level)
        settle_level(full);
    settle_policies(full, &old->v, t);
    settle_erasures(full, old->parts.erasures);
    settle_earlier(c, full, &old->v, t);
    p->deleted =
        t->tombstones_n ? build_deleted(c, old->parts.deleted, t) : SHARE(old->parts.deleted);
    p->nodes = t->nodes ? build_nodes(c) : SHARE(old->parts.nodes);
    p->users = t->users.n || t->everything ? users_build(c, old->parts.users, &t->users)
                                           : users_ref(old->parts.users);
    p->tokens = t->tokens.n || t->everything ? part_tokens_change(c, old->parts.tokens, &t->tokens)
                                             : part_tokens_ref(old->parts.tokens);
    p->retired = retired_build(c, old->parts.retired, &t->retired);
    v->token = part_tokens_list(p->tokens, &v->tokens_n);
    v->node = p->nodes->node;
    v->nodes_n = p->nodes->n;
    return full;
}

void build_ahead(struct catalogue *c, struct touched *t, size_t n, const struct request *prepared)
{
    struct view_full *before = c->making;
    struct touched some = *t;
    some.name += t->built;
    some.names_n = n;
    some.tombstones_n = 0;
    some.nodes = some.meta = some.changes = false;
    some.users.n = some.tokens.n = some.retired.n = some.erasures.n = some.relations.n = 0;
    c->making = build(c, before ? before : c->view, &some, prepared);
    t->built += n;
    arena_reset(&c->scratch);
    if (before)
        view_unref(&before->v);
}

void build_view(struct catalogue *c, struct touched *touched, const struct request *prepared)
{
    struct touched all = {0};
    struct view_full *before = c->view, *from = c->making ? c->making : c->view;
    if (!before || touched->everything) {
        arena_init(&all.arena, 0);
        touched_all(&all, &c->rows);
        touched = &all;
        from = view_empty();
    }
    if (!touched->settled)
        touched_settle(touched, touched == &all ? NULL : &from->v);
    struct touched rest = *touched;
    if (touched->built > 0) { /* else there may be no name at all */
        rest.name += touched->built;
        rest.names_n -= touched->built;
    }
    c->view = build(c, from, &rest, prepared);
    touched->built = touched->names_n;
    arena_reset(&c->scratch);
    if (touched == &all)
        touched_free(&all);
    c->making = NULL;
    if (from != before)
        view_unref(&from->v);
    if (before)
        view_unref(&before->v);
}
