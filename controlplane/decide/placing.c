#include "decide/placing.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/minmax.h"
#include "catalogue/outage.h"
#include "catalogue/replica_growth.h"
#include "decide/assign.h"
#include "decide/exclusion.h"

enum { SKIP_SPREAD = 1000, SKIP_BELOW_EPOCH = INT32_MAX / 4 };

static bool is_unfit(const struct catalogue *c, int32_t node)
{
    return view_ids_have(c->unfit, (int32_t)c->unfit_n, node);
}

void placing_open(struct placing *g, struct plan *p)
{
    g->p = p;
    g->partitions = g->leaders = 0;
    g->told = (struct bytes){0};
    partition_members(&g->members, p->v);
    for (size_t i = 0; i < g->members.n; i++)
        g->members.m[i].unfit = is_unfit(p->c, g->members.m[i].id);
}

struct assign *plan_assign(struct plan *p)
{
    if (!p->assign) {
        p->assign = arena_alloc(&p->arena, sizeof *p->assign);
        assign_load(p->assign, p->v, be64_get(p->r->random + 8));
        for (size_t i = 0; i < p->assign->n; i++)
            p->assign->node[i].unfit = is_unfit(p->c, p->assign->node[i].id);
    }
    return p->assign;
}

static struct slice pack(struct plan *p, const struct node_set *s)
{
    uint8_t *b = arena_alloc(&p->arena, (size_t)s->n * 4 + 1);
    for (int32_t i = 0; i < s->n; i++)
        be32_put(b + 4 * i, (uint32_t)s->id[i]);
    return slice_of(b, (size_t)s->n * 4);
}

struct row partition_row(struct plan *p, struct slice topic, int32_t number,
                         const struct partition_state *s)
{
    struct row r = row_new(TABLE_PARTITION);
    r.cell[PARTITION_TOPIC].b = topic;
    r.cell[PARTITION_NUMBER].i = number;
    r.cell[PARTITION_LEADER].i = s->leader;
    r.cell[PARTITION_LEADER_EPOCH].i = s->leader_epoch;
    r.cell[PARTITION_EPOCH].i = s->partition_epoch;
    r.cell[PARTITION_LAST_LEADER].i = s->last_leader;
    r.cell[PARTITION_ADDING].i = s->adding;
    r.cell[PARTITION_REPLICAS].b = pack(p, &s->replicas);
    r.cell[PARTITION_ISR].b = pack(p, &s->isr);
    r.cell[PARTITION_ELR].b = pack(p, &s->elr);
    r.cell[PARTITION_TARGET].b = pack(p, &s->target);
    return r;
}

static void tell_set(struct bytes *b, const char *name, const struct node_set *s)
{
    bytes_printf(b, ",\"%s\":[", name);
    for (int32_t i = 0; i < s->n; i++)
        bytes_printf(b, i ? ",%d" : "%d", s->id[i]);
    bytes_add_str(b, "]");
}

static void tell(struct placing *g, const struct view_topic *t, int32_t number,
                 const struct partition_state *s)
{
    struct json_writer w;
    struct bytes *b = &g->told;
    if (b->n)
        bytes_add_str(b, ",");
    bytes_add_str(b, "{\"topic\":");
    json_writer_init(&w, b);
    json_put_string(&w, t->name);
    bytes_printf(b, ",\"partition\":%d,\"leader\":%d,\"leader_epoch\":%d,\"partition_epoch\":%d",
                 number, s->leader, s->leader_epoch, s->partition_epoch);
    tell_set(b, "replicas", &s->replicas);
    tell_set(b, "isr", &s->isr);
    if (s->elr.n)
        tell_set(b, "elr", &s->elr);
    if (s->target.n)
        tell_set(b, "target", &s->target);
    bytes_add_str(b, "}");
}

bool placing_put(struct placing *g, const struct view_topic *t, int32_t number,
                 const struct partition_state *old, struct partition_state *now)
{
    if (!partition_settle(now, old))
        return false;
    struct row r = partition_row(g->p, slice_of(t->id.bytes, sizeof t->id.bytes), number, now);
    facts_put(&g->p->facts, &r, leaf_of(t)->partition_rev[number]);
    g->leaders += now->leader != old->leader;
    if (g->p->placed.partitions + g->partitions++ < CATALOGUE_AUDIT_PARTITIONS_MAX)
        tell(g, t, number, now);
    return true;
}

/* If a voter's disk was put back, the catalogue may have forgotten epochs that a replica has
 * records of. Replicas are compared by their epochs, so none may be used again. The forgotten
 * entries may have skipped too, which is why the amount varies. */
void placing_skip_epochs(const struct placing *g, const struct partition_state *old,
                         struct partition_state *now)
{
    bool ends_outage =
        now->leader >= 0 && (old->leader < 0 || !node_set_has(&old->isr, now->leader));
    if (ends_outage && now->replicas.n > 1 && old->leader_epoch < SKIP_BELOW_EPOCH)
        now->leader_epoch = old->leader_epoch + OUTAGE_SKIP_LEAST_EPOCHS +
                            (int32_t)((uint64_t)g->p->r->now_ms % SKIP_SPREAD);
}

/* A change of several topics has one placing for each, but an object may have a member only once:
 * the member that an earlier placing wrote is replaced by their sum. */
static void put_placement(struct plan *p, const struct placing *g)
{
    if (p->placed.partitions)
        plan_remove_detail(p, p->placed.from, p->placed.to);
    p->placed.partitions += g->partitions;
    p->placed.leaders += g->leaders;
    if (g->told.n && p->placed.first.n)
        p->placed.first = slice_str(arena_printf(&p->arena, "%.*s,%.*s", SLICE_FMT(p->placed.first),
                                                 SLICE_FMT(bytes_slice(&g->told))));
    else if (g->told.n)
        p->placed.first = arena_copy(&p->arena, bytes_slice(&g->told));
    p->placed.from = p->detail.n;
    plan_add_detail(p, ",\"placement\":{\"partitions\":%zu,\"leaders\":%zu,\"first\":[%.*s]}",
                    p->placed.partitions, p->placed.leaders, SLICE_FMT(p->placed.first));
    p->placed.to = p->detail.n;
}

void placing_close(struct placing *g)
{
    if (g->partitions)
        put_placement(g->p, g);
    bytes_free(&g->told);
}

/* An unclean election takes who led last. With an empty or older directory, that one would remove
 * what the others still have. The election goes round the replicas from the next one, so it comes
 * last. */
static void forget_leader(struct partition_state *s, int32_t node)
{
    if (s->leader == node)
        s->leader = -1;
    for (int32_t i = 0; i < s->replicas.n && s->last_leader == node; i++)
        if (s->replicas.id[i] == node)
            s->last_leader = s->replicas.id[(i + 1) % s->replicas.n];
}

static void on_event(struct placing *g, enum placing_event event, int32_t node, int32_t min_insync,
                     struct partition_state *s)
{
    switch (event) {
    case PLACING_LEAVE:
        partition_leave(s, node, min_insync);
        break;
    case PLACING_LOSE:
        partition_lose(s, node, min_insync);
        break;
    case PLACING_REPLACE:
        partition_lose(s, node, min_insync);
        forget_leader(s, node);
        break;
    case PLACING_SERVE:
        break;
    case PLACING_YIELD:
        if (s->leader == node)
            partition_move_leader(s, &g->members, node);
        exclusion_take_roles(g, node, min_insync, s);
        return;
    }
    partition_elect(s, &g->members, min_insync);
}

static bool concerns(const struct view_partition *p, enum placing_event event, int32_t node)
{
    if (event == PLACING_SERVE)
        return p->leader < 0;
    for (int32_t i = 0; i < p->replicas_n; i++)
        if (p->replicas[i] == node)
            return true;
    return false;
}

void placing_node(struct placing *g, enum placing_event event, int32_t node, placing_after *after)
{
    const struct view *v = g->p->v;
    struct partition_state old, now;
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        for (int32_t n = 0; n < t->partitions_n; n++) {
            if (!concerns(&t->partition[n], event, node))
                continue;
            partition_load(&old, &t->partition[n]);
            now = old;
            on_event(g, event, node, t->min_insync_replicas, &now);
            after(g, t, n, event, &now);
            placing_skip_epochs(g, &old, &now);
            placing_put(g, t, n, &old, &now);
        }
    }
}

void placing_state(struct plan *p, const struct view_topic *t, enum topic_state key,
                   const char *value)
{
    struct row r = topic_state_row(topic_id_slice(&t->id), key, slice_str(value));
    facts_put_any(&p->facts, &r);
}

int32_t placing_replicas_here(struct plan *p, int32_t replicas)
{
    if (p->v->development)
        return replicas > 1 ? 1 : replicas;
    if (p->v->site.status.term == 0)
        return replicas;
    int32_t serving, nodes = assign_eligible(plan_assign(p), &serving);
    for (size_t i = 0; nodes > 0 && replicas > nodes && i < p->v->topics_all_n; i++)
        if (view_topic_at(p->v, i)->replicas_wanted >= replicas)
            return nodes;
    return replicas;
}

int32_t placing_replicas_of(const struct plan *p, const struct view_topic *t)
{
    int32_t placed = partition_replicas_wanted(&t->partition[0]);
    /* Replicas that the cluster has added ahead of the contract must not be taken away again. */
    if (view_is_derived(t) && replica_growth_applies(p->v, t))
        placed = (int32_t)min_i64(placed, replica_growth_base(p->v, t));
    bool may_lack = p->v->site.status.term > 0 || p->v->development;
    return may_lack && t->replicas_wanted > placed ? t->replicas_wanted : placed;
}

void placing_want(struct plan *p, const struct view_topic *t, int32_t replicas)
{
    placing_state(p, t, TOPIC_STATE_REPLICAS_WANTED, arena_printf(&p->arena, "%d", replicas));
}

void placing_touch(struct plan *p, const struct view_topic *t)
{
    struct row r = row_new(TABLE_TOPIC);
    r.cell[TOPIC_NAME].b = t->name;
    bool found = rows_get(&p->c->rows, &r, &p->arena);
    ASSERT(found);
    facts_put_any(&p->facts, &r);
}

/* The first ones stay: they lead by preference. */
static void resize(struct plan *p, struct partition_state *s, int32_t replicas)
{
    struct node_set target = s->target.n ? s->target : s->replicas;
    struct assign *a = plan_assign(p);
    while (target.n > replicas)
        assign_forget(a, target.id[--target.n], false);
    if (target.n < replicas) {
        if (!assign_more(a, target.id, target.n, replicas))
            return; /* topic_replicas_ok has said why */
        target.n = replicas;
    }
    struct partition_state before = *s;
    if (!partition_reassign(s, &target))
        *s = before; /* only those that would go are in the ISR: it stays as it is for now */
}

void placing_topic(struct plan *p, const struct view_topic *t, int32_t min_insync, int32_t replicas)
{
    struct placing g;
    struct partition_state old, now;
    placing_open(&g, p);
    int32_t wanted = replicas;
    replicas = placing_replicas_here(p, wanted);
    if (wanted && (t->replicas_wanted || replicas < wanted))
        placing_want(p, t, wanted);
    if (replicas)
        assign_topic(plan_assign(p), t);
    for (int32_t n = 0; n < t->partitions_n; n++) {
        bool other = replicas && partition_replicas_wanted(&t->partition[n]) != replicas;
        if (t->partition[n].elr_n == 0 && !other)
            continue;
        partition_load(&old, &t->partition[n]);
        now = old;
        partition_set_isr(&now, &old.isr, min_insync);
        if (other)
            resize(p, &now, replicas);
        partition_complete(&now, min_insync);
        partition_elect(&now, &g.members, min_insync);
        placing_put(&g, t, n, &old, &now);
    }
    placing_close(&g);
}

void placing_touch_history(struct plan *p, const struct view_topic *t)
{
    if (p->history_topic != t)
        placing_touch(p, t);
    p->history_topic = t;
}

void placing_discard(struct plan *p)
{
    memset(&p->placed, 0, sizeof p->placed);
}
