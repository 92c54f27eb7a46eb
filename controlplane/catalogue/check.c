/* What must hold after every entry; for tests. */
#include "base/check.h"
#include "catalogue/erasure/erasure_topics.h"
#include "catalogue/leaf.h"
#include "catalogue/partition.h"
#include "catalogue/replies/relation_rows.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/tier/tier_rows.h"

static int64_t number(struct catalogue *c, const char *sql)
{
    sqlite3_stmt *st = rows_query_kept(&c->rows, sql);
    int64_t v = rows_step(st) ? sqlite3_column_int64(st, 0) : 0;
    sqlite3_reset(st);
    return v;
}

void check_none(struct catalogue *c, const char *sql)
{
    sqlite3_stmt *st = rows_query_kept(&c->rows, sql);
    bool found = rows_step(st);
    if (found)
        check_failed("catalogue invariant", 0, sql);
    sqlite3_reset(st);
}

static void check_list(const struct view_partition *p, const int32_t *list, int32_t n)
{
    for (int32_t i = 0; i < n; i++)
        ASSERT(view_ids_have(p->replicas, p->replicas_n, list[i]) &&
               !view_ids_have(list, i, list[i]));
}

/* docs/internals/invariants.md: at most one leader, which is in the ISR and serves; who is fenced
 * is in the ISR only as its last member. */
static void check_partition(const struct view *v, const struct view_partition *p)
{
    ASSERT(p->replicas_n > 0 && p->leader_epoch >= 0 && p->partition_epoch >= p->leader_epoch);
    check_list(p, p->replicas, p->replicas_n);
    check_list(p, p->isr, p->isr_n);
    check_list(p, p->elr, p->elr_n);
    check_list(p, p->target, p->target_n);
    for (int32_t i = 0; i < p->elr_n; i++)
        ASSERT(!view_ids_have(p->isr, p->isr_n, p->elr[i]));
    ASSERT(p->adding_n >= 0 && p->adding_n < p->replicas_n && p->adding_n <= p->target_n);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        const struct view_node *n = view_node_by_id(v, p->replicas[i]);
        ASSERT(n && !view_node_is_gone(n));
        if (n->fenced)
            ASSERT(p->leader != n->id &&
                   (p->isr_n == 1 || !view_ids_have(p->isr, p->isr_n, n->id)));
    }
    if (p->leader >= 0)
        ASSERT(view_ids_have(p->isr, p->isr_n, p->leader) && p->last_leader == p->leader);
    for (int32_t i = 0; p->leader < 0 && i < p->isr_n; i++)
        ASSERT(view_node_by_id(v, p->isr[i])->fenced);
    for (int32_t i = 0; p->leader < 0 && i < p->elr_n; i++)
        ASSERT(view_node_by_id(v, p->elr[i])->fenced);
}

/* The leaf, which may have come from many small steps, is what the rows say. */
static void check_rows(struct catalogue *c, const struct view_topic *t)
{
    struct row row = row_new(TABLE_TOPIC);
    row.cell[TOPIC_NAME].b = t->name;
    bool found = rows_get(&c->rows, &row, &c->scratch);
    ASSERT(found);
    struct leaf_topic *fresh = leaf_topic_make(c, &row, NULL);
    ASSERT(leaf_of(t)->rev == fresh->rev && t->partitions_n == fresh->v.partitions_n);
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct partition_state x, y;
        partition_load(&x, &t->partition[i]);
        partition_load(&y, &fresh->v.partition[i]);
        ASSERT(partition_same(&x, &y) && x.leader_epoch == y.leader_epoch &&
               x.partition_epoch == y.partition_epoch);
        ASSERT(leaf_of(t)->partition_rev[i] == fresh->partition_rev[i]);
        ASSERT(view_tier(t, i).version == view_tier(&fresh->v, i).version &&
               view_tier(t, i).end == view_tier(&fresh->v, i).end);
        ASSERT(link_partition(t->link, i).version == link_partition(fresh->v.link, i).version);
    }
    ASSERT(t->link ? fresh->v.link && t->link->version == fresh->v.link->version : !fresh->v.link);
    ASSERT(!t->tier == !fresh->v.tier && tier_was_used(t) == tier_was_used(&fresh->v));
    leaf_topic_unref(&fresh->v);
    arena_reset(&c->scratch);
}

/* What is kept with each change is what a count of all partitions says. */
static void check_load(const struct view *v)
{
    int32_t partitions = 0, moving = 0, held = 0, led = 0, replicas = 0, regular = 0;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t k = 0; k < t->partitions_n; k++) {
            partitions++;
            regular += view_is_regular(t, k);
            moving += t->partition[k].target_n > 0;
            held += t->partition[k].replicas_n;
            led += t->partition[k].leader >= 0;
            replicas +=
                t->partition[k].target_n ? t->partition[k].target_n : t->partition[k].replicas_n;
        }
    }
    ASSERT(partitions == v->partitions_n && moving == v->moving &&
           regular == full_of(v)->regular_n);
    for (size_t i = 0; i < v->loads_n; i++) {
        const struct view_load *l = &v->load[i];
        ASSERT(l->held >= l->led && l->replicas >= l->first && l->led >= 0 && l->first >= 0);
        held -= l->held;
        led -= l->led;
        replicas -= l->replicas;
        partitions -= l->first;
    }
    ASSERT(held == 0 && led == 0 && replicas == 0 && partitions == 0);
}

static void check_view(struct catalogue *c)
{
    const struct view *v = cat_view(c);
    ASSERT(v->version == c->version);
    ASSERT((int64_t)v->topics_all_n == number(c, "SELECT count(*) FROM topic"));
    int64_t newer = c->rows.newer ? number(c, "SELECT count(*) FROM document") : 0;
    ASSERT((int64_t)v->documents_n - newer ==
           number(c, "SELECT (SELECT count(*) FROM team)+(SELECT count(*) FROM producer)"
                     "+(SELECT count(*) FROM policy)"));
    ASSERT((int64_t)v->tier_purges_n ==
           number(c, "SELECT count(*) FROM meta WHERE name GLOB 'tier_purge/*'"));
    ASSERT((int64_t)v->nodes_n == number(c, "SELECT count(*) FROM node"));
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        ASSERT(i == 0 || slice_cmp(view_topic_at(v, i - 1)->name, t->name) < 0);
        ASSERT(view_topic_by_id(v, &t->id) == t);
        ASSERT(t->kept_until_ms ? i >= v->topics_n && view_topic_kept(v, view_topic_name(t)) == t
                                : view_topic_by_name(v, t->name) == t);
        ASSERT(t->partitions_n > 0 && !t->deleted);
        struct schema *schema;
        ASSERT(view_topic_schema(t, &schema));
        ASSERT((schema != NULL) == (t->contract && t->contract->value.format != SCHEMA_BYTES));
        bool governed = t->contract && t->contract->mode != MODE_OFF &&
                        view_governance(v, t->name) != GOVERNANCE_OFF;
        ASSERT(t->governed == governed || t->kept_until_ms);
        for (int32_t p = 0; p < t->partitions_n; p++)
            check_partition(v, &t->partition[p]);
        check_rows(c, t);
        ASSERT(t->erasures == erased_topic(c->view->parts.erasures, &t->id));
    }
    check_load(v);
    ASSERT((int64_t)relations_check_rows(c) ==
           number(c, "SELECT count(*) FROM meta WHERE name GLOB '" META_RELATION "*'"));
    for (size_t i = 1; i < v->documents_n; i++)
        ASSERT(view_document_at(v, i - 1)->kind <= view_document_at(v, i)->kind);
}

/* Up to 0.4.0, some kinds were written below their level, because older nodes ignore them. */
static void check_declared(struct catalogue *c, enum table_id id, const char *sql)
{
    sqlite3_stmt *st = rows_query_kept(&c->rows, sql);
    for (struct row r; rows_step(st);) {
        rows_column_row(st, id, &r);
        const struct state_kind *kind = state_of_row(&r);
        ASSERT(kind->name && kind != state_of_table(id));
        ASSERT(kind->level <= VIEW_LEVEL_FOURTH || kind->level <= cat_view(c)->level);
    }
    sqlite3_reset(st);
}

void catalogue_check_invariants(struct catalogue *c)
{
    uint64_t sum[4];
    rows_digest(&c->rows, sum);
    ASSERT(memcmp(sum, c->rows.digest, sizeof sum) == 0);
    ASSERT(c->audit.seq == c->version); /* one audit record for each change */
    check_none(c, "SELECT 1 FROM topic t WHERE t.team<>'' AND NOT EXISTS"
                  "(SELECT 1 FROM team WHERE name=t.team)");
    check_none(c,
               "SELECT 1 FROM producer p WHERE NOT EXISTS(SELECT 1 FROM team WHERE name=p.team)");
    check_none(c,
               "SELECT 1 FROM partition p WHERE NOT EXISTS(SELECT 1 FROM topic WHERE id=p.topic)");
    check_none(c, "SELECT 1 FROM config k WHERE NOT EXISTS(SELECT 1 FROM topic WHERE id=k.topic)");
    check_none(c, "SELECT 1 FROM topic_history h WHERE NOT EXISTS"
                  "(SELECT 1 FROM topic WHERE id=h.topic)");
    check_none(c, "SELECT 1 FROM topic t WHERE t.document<>'' AND NOT EXISTS(SELECT 1 FROM"
                  " topic_history WHERE topic=t.id AND version=t.version)");
    check_none(c, "SELECT 1 FROM topic_deleted d WHERE EXISTS"
                  "(SELECT 1 FROM topic WHERE id=d.id AND name NOT LIKE '~%')");
    check_none(c, "SELECT 1 FROM topic t WHERE NOT EXISTS(SELECT 1 FROM topic_claim k WHERE"
                  " k.name=t.name AND k.claim=replace(ltrim(t.name,'~'),'.','_'))");
    check_none(c, "SELECT 1 FROM topic_claim k WHERE NOT EXISTS"
                  "(SELECT 1 FROM topic WHERE name=k.name)");
    check_none(c, "SELECT 1 FROM producer_key k WHERE state<2 AND NOT EXISTS"
                  "(SELECT 1 FROM producer WHERE name=k.producer)");
    check_none(c, c->rows.later
                      ? "SELECT 1 FROM text x WHERE NOT EXISTS(SELECT 1 FROM topic_history"
                        " WHERE schema=x.digest OR examples=x.digest) AND NOT EXISTS"
                        "(SELECT 1 FROM schema WHERE text=x.digest) AND NOT EXISTS"
                        "(SELECT 1 FROM proposal WHERE text=x.digest)"
                      : "SELECT 1 FROM text x WHERE NOT EXISTS(SELECT 1 FROM topic_history"
                        " WHERE schema=x.digest OR examples=x.digest)");
    check_none(c,
               "SELECT 1 FROM topic_history h WHERE (length(schema)>0 AND NOT EXISTS"
               "(SELECT 1 FROM text WHERE digest=h.schema)) OR (length(examples)>0 AND NOT EXISTS"
               "(SELECT 1 FROM text WHERE digest=h.examples))");
    check_none(c, "SELECT 1 FROM schema_id WHERE id>=(SELECT number FROM meta"
                  " WHERE name='next_schema_id')");
    check_none(c, "SELECT 1 FROM (SELECT rev FROM team UNION ALL SELECT rev FROM policy UNION ALL"
                  " SELECT rev FROM producer UNION ALL SELECT rev FROM producer_key UNION ALL"
                  " SELECT rev FROM topic WHERE name<>'" VIEW_GROUPS_TOPIC "')"
                  " WHERE rev>(SELECT coalesce(max(rev),0) FROM meta WHERE name='documents')");
    check_none(c, "SELECT 1 FROM topic GROUP BY id HAVING count(*)>1");
    check_none(c, "SELECT 1 FROM node WHERE raft_id<>0 GROUP BY raft_id HAVING count(*)>1");
    check_none(c, "SELECT 1 FROM join_token GROUP BY node HAVING count(*)>1");
    check_none(c, "SELECT 1 FROM schema_id GROUP BY id HAVING count(*)>1");
    check_declared(c, TABLE_META, "SELECT * FROM meta");
    check_declared(c, TABLE_CONFIG, "SELECT * FROM config WHERE name GLOB '~*'");
    check_view(c);
    check_subjects(c);
}
