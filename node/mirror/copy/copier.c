#include "mirror/copy/copier.h"

#include "base/mem.h"
#include "base/minmax.h"
#include "base/saturate.h"
#include "mirror/copy/copy.h"

/* ---- Following the view ---- */

static struct slice source_key(const struct copy_topic *t)
{
    return slice_of(t->source_id, sizeof t->source_id);
}

static void add_partition(struct copy_topic *t, int32_t index)
{
    struct copy_partition *p = t->partition[index] = MEM_NEW(struct copy_partition);
    p->topic = t;
    p->index = index;
    p->leader_epoch = t->view->partition[index].leader_epoch;
    p->source_leader = p->source_epoch = -1;
    lag_init(&p->lag, copy_now_ms(t->copier));
    TAILQ_INSERT_HEAD(&t->copier->partitions, p, order);
}

static void remove_partition(struct copy_partition *p)
{
    if (p->topic->stop.partition == p->index) /* the next leader decides for itself */
        p->topic->stop.cause = LINK_CAUSE_NONE;
    copy_close(p);
    copy_set_problem(p, NULL);
    TAILQ_REMOVE(&p->topic->copier->partitions, p, order);
    p->topic->partition[p->index] = NULL;
    mem_free(p);
}

static void free_topic(struct copy_topic *t)
{
    for (int32_t i = 0; i < t->partitions_n; i++)
        if (t->partition[i])
            remove_partition(t->partition[i]);
    map_remove(&t->copier->by_source_id, source_key(t));
    mem_free(t->partition);
    mem_free(t);
}

static void update_topic(struct copier *c, const struct view_topic *v)
{
    struct copy_topic *t = map_get(&c->by_name, v->name);
    if (!t) {
        t = MEM_NEW(struct copy_topic);
        t->copier = c;
        map_put(&c->by_name, v->name, t);
    }
    t->view = v;
    c->kind->describe(t);
    if (run_has_id(t->source_id))
        map_put(&c->by_source_id, source_key(t), t);
    t->partition =
        mem_realloc(t->partition, (size_t)v->partitions_n * sizeof(struct copy_partition *));
    while (t->partitions_n < v->partitions_n)
        t->partition[t->partitions_n++] = NULL;
    for (int32_t i = 0; i < t->partitions_n; i++) {
        if (t->partition[i] && t->partition[i]->leader_epoch != v->partition[i].leader_epoch)
            remove_partition(t->partition[i]);
        if (!t->partition[i] && v->partition[i].leader == gateway_node_id(c->run->gateway))
            add_partition(t, i);
    }
}

static bool leads_any(const struct copier *c, int32_t node)
{
    for (struct map_iter it = {0}; map_next(&c->by_name, &it);) {
        const struct view_topic *v = ((const struct copy_topic *)it.value)->view;
        for (int32_t i = 0; i < v->partitions_n; i++)
            if (v->partition[i].leader == node)
                return true;
    }
    return false;
}

/* The nodes that copy anything share the link's rate equally. */
static int64_t share_of_rate(const struct copier *c)
{
    int64_t rate = c->run->document->rate_bytes, nodes_n = 0;
    for (size_t i = 0; rate > 0 && i < c->run->view->nodes_n; i++)
        nodes_n += leads_any(c, c->run->view->node[i].id);
    return nodes_n > 0 ? max_i64(rate / nodes_n, 1) : rate;
}

void copier_view_changed(struct copier *c, const struct view *old)
{
    struct view_diff gone = {.old = old, .now = c->run->view}, changed = gone;
    const struct view_topic *was, *is;
    while (view_diff_next(&gone, &was, &is))
        if (c->kind->copies(c->run, was) &&
            (!c->kind->copies(c->run, is) || !slice_eq(was->name, is->name) ||
             is->partitions_n < was->partitions_n))
            free_topic(map_remove(&c->by_name, was->name));
    while (view_diff_next(&changed, &was, &is))
        if (c->kind->copies(c->run, is))
            update_topic(c, is);
    c->rate_bytes = share_of_rate(c);
    copy_wake(c);
}

/* ---- Starting requests ---- */

static void need_lane(struct copier *c, const struct copy_partition *p)
{
    struct copy_lane *l = SLIST_FIRST(&c->lanes);
    while (l && !copy_lane_serves(l, p))
        l = SLIST_NEXT(l, list);
    if (l)
        return;
    l = MEM_NEW(struct copy_lane);
    l->copier = c;
    l->broker = p->source_leader;
    l->is_dependent = p->topic->is_dependent;
    l->fetch_bytes = c->kind->fetch_min_bytes;
    struct source **source = &c->source[l->is_dependent];
    if (!*source)
        *source = source_open(c->run->gateway, &c->run->document->source, c->run->state);
    task_init(&l->task, c->run->gateway, *source, l);
    SLIST_INSERT_HEAD(&c->lanes, l, list);
}

static void turn(void *arg)
{
    struct copier *c = arg;
    int64_t now_ms = copy_now_ms(c), next_ms = now_ms + MIRROR_TICK_MS;
    c->wants_metadata = false;
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order)) {
        if (p->phase == COPY_CLOSED && now_ms >= p->again_ms)
            copy_open(p);
        if (p->phase == COPY_UNVALIDATED && p->source_leader >= 0)
            need_lane(c, p);
        c->wants_metadata |= p->phase != COPY_CLOSED && p->source_leader < 0;
    }
    copy_ask_metadata(c);
    copy_check_gaps(c);
    copy_store_rows(c);
    for (struct copy_lane *l = SLIST_FIRST(&c->lanes); l; l = SLIST_NEXT(l, list)) {
        if (l->is_held)
            copy_admit(l);
        int64_t due_ms = max_i64(l->again_ms, c->rate_free_us / 1000);
        if (!l->is_busy)
            c->kind->validate(l);
        if (due_ms > now_ms)
            next_ms = min_i64(next_ms, due_ms);
        else if (!l->is_busy && c->unacknowledged_bytes < c->kind->unacknowledged_bytes)
            copy_fetch(l);
    }
    if (c->by_name.n > 0)
        gateway_timer_start(c->run->gateway, &c->timer, next_ms - now_ms, turn, c);
}

struct copier *copier_new(struct link_run *run)
{
    struct gateway *g = run->gateway;
    struct copier *c = MEM_NEW(struct copier);
    c->run = run;
    c->kind = run->document->source.kind == LINK_KIND_WRIT ? &copy_from_primary : &copy_from_kafka;
    c->source[0] = source_open(g, &run->document->source, run->state);
    c->turn = turn;
    map_init(&c->by_name, gateway_seed(g));
    map_init(&c->by_source_id, gateway_seed(g));
    TAILQ_INIT(&c->partitions);
    task_init(&c->metadata, g, run->source, c);
    task_init(&c->rows, g, NULL, c);
    task_init(&c->gaps.task, g, NULL, c);
    copier_view_changed(c, NULL);
    return c;
}

void copier_free(struct copier *c)
{
    if (!c)
        return;
    for (struct map_iter it = {0}; map_next(&c->by_name, &it);)
        free_topic(it.value);
    for (struct copy_lane *l = SLIST_FIRST(&c->lanes), *next; l; l = next) {
        next = SLIST_NEXT(l, list);
        task_reset(&l->task);
        mem_free(l);
    }
    for (int i = 0; i < BARRIER_SCOPES; i++)
        barrier_free(c->barrier[i]);
    task_reset(&c->metadata);
    task_reset(&c->rows);
    task_reset(&c->gaps.task);
    source_close(c->source[0]);
    if (c->source[1])
        source_close(c->source[1]);
    gateway_timer_stop(c->run->gateway, &c->timer);
    map_free(&c->by_name);
    map_free(&c->by_source_id);
    bytes_free(&c->scratch);
    mem_free(c);
}

void copier_describe(const struct copier *c, struct mirror_topic_report *out)
{
    const struct copy_topic *t = map_get(&c->by_name, out->name);
    int64_t now_ms = copy_now_ms(c);
    for (int32_t i = 0; t && i < t->partitions_n; i++) {
        const struct copy_partition *p = t->partition[i];
        if (!p)
            continue;
        int64_t end = max_i64(p->acknowledged, copy_row(p).first_offset);
        out->partitions_n++;
        out->reached_n += p->lag.has_reached;
        out->unknown_n += p->lag.source_end < 0;
        out->lag_records = saturated_sum(out->lag_records, max_i64(p->lag.source_end - end, 0));
        out->lag_ms = max_i64(out->lag_ms, lag_age_ms(&p->lag, now_ms));
        if (p->problem && !out->problem.code && now_ms - p->problem_ms >= MIRROR_TROUBLE_MS)
            out->problem = *p->problem;
    }
}
