/* Topics grow in many places, so the partitions of teams are counted from the plan's facts. */
#include "decide/plan_steps.h"

#include "base/minmax.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/team_quotas.h"

void team_quota_tell_idle(struct plan *p, const struct quota *q)
{
    struct slice team = quota_team(q);
    if (team.n && !plan_has(p, DOCUMENT_TEAM, team))
        plan_impact(p, WARNING_QUOTA_IDLE, DOCUMENT_QUOTA, q->name, -1,
                    "it limits nobody: there is no team %.*s", SLICE_FMT(team));
}

struct team_partitions {
    const struct quota *quota; /* the one with the lowest limit */
    int64_t before, after;
};

/* A topic whose row the plan writes or deletes. */
struct written_topic {
    struct slice name, team; /* of the row */
    struct slice retry_team; /* its row TOPIC_STATE_RETRY_TEAM */
    int64_t mark;            /* for topic_kind_parse */
    int64_t partitions;      /* one more than the highest that the plan writes */
    bool exists;
    struct written_topic *next;
};

struct partition_count {
    struct plan *p;
    struct map teams; /* name -> struct team_partitions */
    struct map by_id, by_name;
    struct written_topic *first, **last;
};

static void note_limit(struct partition_count *c, const struct document *d)
{
    if (d->kind != DOCUMENT_QUOTA || d->quota.partitions <= 0)
        return;
    struct team_partitions *t = map_get(&c->teams, quota_team(&d->quota));
    if (!t) {
        t = arena_zalloc(&c->p->arena, 1, sizeof *t);
        map_put(&c->teams, quota_team(&d->quota), t);
    }
    if (!t->quota || d->quota.partitions < t->quota->partitions)
        t->quota = &d->quota;
}

static void find_limits(struct partition_count *c)
{
    struct plan *p = c->p;
    size_t from = 0, n = view_documents_of(p->v, DOCUMENT_QUOTA, &from);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(p->v, i)->document;
        if (d->quota.partitions > 0 && !plan_goes(p, d->kind, d->name) &&
            !plan_document(p, d->kind, d->name))
            note_limit(c, d);
    }
    for (size_t i = 0; i < p->apply->documents_n; i++)
        note_limit(c, p->apply->documents[i].document);
}

static struct written_topic *written_topic_of(struct partition_count *c, struct slice id)
{
    struct written_topic *t = map_get(&c->by_id, id);
    if (!t) {
        *c->last = t = arena_zalloc(&c->p->arena, 1, sizeof *t);
        c->last = &t->next;
        map_put(&c->by_id, id, t);
    }
    return t;
}

static struct slice topic_id_bytes(const struct view_topic *t)
{
    return slice_of(t->id.bytes, sizeof t->id.bytes);
}

static void note_topic_fact(struct partition_count *c, const struct fact *f)
{
    const struct row *r = &f->row;
    if (f->op == FACT_PUT || f->op == FACT_PUT_ANY) {
        struct written_topic *t = written_topic_of(c, r->cell[TOPIC_ID].b);
        t->exists = true;
        t->name = r->cell[TOPIC_NAME].b;
        (void)slice_take(&t->name, "~"); /* soft-deleted */
        t->team = r->cell[TOPIC_TEAM].b;
        t->mark = r->cell[TOPIC_SCHEMA_ID].i;
        map_put(&c->by_name, t->name, t);
    } else if (f->op == FACT_DELETE || f->op == FACT_DELETE_ANY) {
        const struct view_topic *old = view_topic_row(c->p->v, r->cell[TOPIC_NAME].b);
        if (old)
            (void)written_topic_of(c, topic_id_bytes(old));
    }
}

static void read_written_topics(struct partition_count *c)
{
    const struct facts *all = &c->p->facts;
    struct facts_reader reader = {.p = all->ops.p, .end = all->ops.p + all->ops.n};
    struct fact f;
    for (reader.left = all->ops_n; facts_next(&reader, &f) == 1;)
        if (f.row.table->id == TABLE_TOPIC)
            note_topic_fact(c, &f);
    reader.p = all->ops.p;
    for (reader.left = all->ops_n; facts_next(&reader, &f) == 1;) {
        bool is_put = f.op == FACT_PUT || f.op == FACT_PUT_ANY;
        struct written_topic *t = is_put && f.row.table->id == TABLE_PARTITION
                                      ? map_get(&c->by_id, f.row.cell[PARTITION_TOPIC].b)
                                      : NULL;
        if (t)
            t->partitions = max_i64(t->partitions, f.row.cell[PARTITION_NUMBER].i + 1);
        if (is_put && f.row.table->id == TABLE_CONFIG &&
            topic_state_of(f.row.cell[CONFIG_NAME].b) == TOPIC_STATE_RETRY_TEAM)
            written_topic_of(c, f.row.cell[CONFIG_TOPIC].b)->retry_team =
                f.row.cell[CONFIG_VALUE].b;
    }
}

/* `team` is that of the topic's contract, or empty. */
static struct team_partitions *limit_of(const struct partition_count *c, struct slice team,
                                        struct slice topic)
{
    const struct view *v = c->p->v;
    if (!team.n)
        team = view_internal_topic(v, topic).team;
    if (!team.n)
        team = policy_charged_team(v->policy, v->policies_n, v->governance, topic);
    return team.n ? map_get(&c->teams, team) : NULL;
}

static struct slice parent_team_after(const struct partition_count *c, struct slice parent)
{
    const struct written_topic *written = map_get(&c->by_name, parent);
    const struct view_topic *t = view_topic_live(c->p->v, parent);
    t = t ? t : view_topic_kept(c->p->v, parent);
    return written ? written->team : t ? view_topic_team(c->p->v, t) : SLICE_NULL;
}

static struct team_partitions *retry_topic_limit(const struct partition_count *c, struct slice team)
{
    return team.n ? map_get(&c->teams, team) : NULL;
}

static bool is_written_retry_topic(const struct written_topic *t, struct ladder_name *out)
{
    enum topic_kind kind = topic_kind_parse(t->name, t->mark, out);
    return kind == TOPIC_RETRY || kind == TOPIC_DEAD_LETTERS;
}

static struct team_partitions *written_limit(const struct partition_count *c,
                                             const struct written_topic *t)
{
    struct ladder_name parent;
    if (is_written_retry_topic(t, &parent))
        return retry_topic_limit(c, view_retry_team(c->p->v, &parent, t->retry_team));
    bool is_derived = topic_kind_parse(t->name, t->mark, &parent) > TOPIC_INTERNAL;
    return limit_of(c, is_derived ? parent_team_after(c, parent.topic) : t->team, t->name);
}

static void count_team_partitions(struct partition_count *c)
{
    const struct view *v = c->p->v;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        struct written_topic *written = map_get(&c->by_id, topic_id_bytes(t));
        struct team_partitions *limit =
            view_is_ladder(t) ? retry_topic_limit(c, view_charged_team(v, t))
                              : limit_of(c, view_topic_team(v, t), view_topic_name(t));
        if (limit)
            limit->before += t->partitions_n;
        if (view_is_derived(t) && !view_is_ladder(t))
            limit = limit_of(c, parent_team_after(c, t->parent.topic), view_topic_name(t));
        if (written) {
            written->partitions = max_i64(written->partitions, t->partitions_n);
            written->retry_team = leaf_of(t)->body->retry_team;
        } else if (limit) {
            limit->after += t->partitions_n;
        }
    }
    for (const struct written_topic *t = c->first; t; t = t->next) {
        struct team_partitions *limit = t->exists ? written_limit(c, t) : NULL;
        if (limit)
            limit->after += t->partitions;
    }
}

static void reject_growth(struct plan *p, const struct team_partitions *t, struct slice topic)
{
    const struct request_document *d = plan_document(p, DOCUMENT_TOPIC, topic);
    const char *why = arena_printf(
        &p->arena,
        "the team %.*s would have %lld partitions, and its Quota %.*s allows %d: delete topics "
        "permanently, or ask for a higher limit",
        SLICE_FMT(quota_team(t->quota)), (long long)t->after, SLICE_FMT(t->quota->name),
        t->quota->partitions);
    if (p->r->kind == REQUEST_APPLY)
        plan_violation(p, d ? (int)(d - p->apply->documents) : -1, VIOLATION_QUOTA_PARTITIONS,
                       d ? "/partitions" : "", "%s", why);
    else
        outcome_set(p->out, ERR_LIMIT, "quota.partitions", "%s", why);
}

/* A team's consumers always get the retry and dead-letter topics of its own topics. Those of other
 * teams' consumers grow with their parent, whose owner must not depend on those teams' Quotas. */
static bool is_exempt_retry_topic(const struct partition_count *c, const struct written_topic *t)
{
    struct ladder_name l;
    if (!is_written_retry_topic(t, &l))
        return false;
    bool is_own =
        slice_eq(view_retry_team(c->p->v, &l, t->retry_team), parent_team_after(c, l.topic));
    return c->p->r->kind == REQUEST_TOPIC_CREATE ? is_own : !is_own;
}

/* Restores, links and sites bring what exists elsewhere. */
static bool is_team_growth(const struct plan *p)
{
    if (p->out->code != ERR_OK || p->out->violations.n > 0 || p->facts.ops_n == 0 ||
        p->v->restore != RESTORE_NONE)
        return false;
    return p->r->kind == REQUEST_APPLY || p->r->kind == REQUEST_PARTITIONS_ADD ||
           p->r->kind == REQUEST_TOPIC_CREATE;
}

/* Rejects the plan if it adds partitions to a team beyond its Quota. Call it when the plan has all
 * its facts. */
void team_quotas_settle(struct plan *p)
{
    if (!is_team_growth(p))
        return;
    struct partition_count c = {.p = p, .last = &c.first};
    c.teams.seed = c.by_id.seed = c.by_name.seed = p->documents.seed;
    find_limits(&c);
    if (c.teams.n > 0)
        read_written_topics(&c);
    if (c.first)
        count_team_partitions(&c);
    for (const struct written_topic *t = c.first; t; t = t->next) {
        struct team_partitions *limit =
            t->exists && !is_exempt_retry_topic(&c, t) ? written_limit(&c, t) : NULL;
        if (limit && limit->after > max_i64(limit->before, limit->quota->partitions)) {
            reject_growth(p, limit, t->name);
            limit->after = 0; /* one violation for each team */
        }
    }
    map_free(&c.teams);
    map_free(&c.by_id);
    map_free(&c.by_name);
}
