/* A controller with the real catalogue. Followers catch up at once, or are held. */
#ifndef TEST_PLACEMENT_STAGE_H
#define TEST_PLACEMENT_STAGE_H

#include "../catalogue/cluster.h"

#include "base/mem.h"
#include "placement/controller.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { BALANCE = 1000, REBALANCE = 3000, AT_ONCE = 2, NODES_MOST = 16 };

struct stage {
    struct world w;
    struct controller *c;
    int64_t now_ms;
    bool silent[NODES_MOST + 1];
    bool held; /* new replicas do not catch up */
    int moves, most_at_once;
};

static inline const struct view *view_of(struct stage *s)
{
    const struct view *v = catalogue_view(s->w.a);
    view_unref(v); /* the catalogue keeps it until the next change */
    return v;
}

static inline void open_stage_with(struct stage *s, int nodes, int64_t rebalance_ms,
                                   int64_t replace_ms)
{
    *s = (struct stage){.now_ms = 1000000};
    cluster_open(&s->w, nodes);
    s->w.check = false; /* at the end */
    s->c = controller_new(&(struct controller_config){.node_id = 1,
                                                      .term = 1,
                                                      .liveness_ms = 500,
                                                      .lease_ms = 2000,
                                                      .balance_ms = BALANCE,
                                                      .rebalance_ms = rebalance_ms,
                                                      .replace_ms = replace_ms,
                                                      .moves_per_node = AT_ONCE},
                          view_of(s), s->now_ms);
}

static inline void open_stage(struct stage *s, int nodes, int64_t rebalance_ms)
{
    open_stage_with(s, nodes, rebalance_ms, 0);
}

static inline void close_stage(struct stage *s)
{
    controller_free(s->c);
    catalogue_check_invariants(s->w.a);
    world_close(&s->w);
}

static inline void join(struct stage *s, int32_t id)
{
    cluster_do(&s->w, cluster_register(&s->w, id, true), true);
    cluster_unfence(&s->w, id);
}

static inline void beat(struct stage *s)
{
    const struct view *v = view_of(s);
    for (size_t i = 0; i < v->nodes_n; i++) {
        const struct view_node *n = &v->node[i];
        struct heartbeat_answer a;
        if (s->silent[n->id])
            continue;
        controller_heard(s->c,
                         &(struct heartbeat){.node_id = n->id,
                                             .incarnation = n->incarnation,
                                             .broker_epoch = n->broker_epoch,
                                             .sent_boot_ms = s->now_ms,
                                             .applied_version = v->version,
                                             .enforced_version = v->version,
                                             .level = VIEW_LEVEL_LAST,
                                             .ready = true},
                         s->now_ms, &a);
    }
}

static inline int under_way(struct stage *s)
{
    const struct view *v = view_of(s);
    int n = 0;
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            n += view_topic_at(v, i)->partition[k].target_n > 0;
    return n;
}

static inline void catch_up(struct stage *s, struct slice topic, int32_t k)
{
    char name[80];
    snprintf(name, sizeof name, "%.*s", SLICE_FMT(topic));
    const struct view_partition *p = cluster_partition(&s->w, name, k);
    if (p->isr_n == p->replicas_n || p->leader < 0)
        return;
    struct request *r = cluster_ask(&s->w, REQUEST_PARTITION_ALTER, name, k, NULL);
    struct request_partition *a = (struct request_partition *)(uintptr_t)r->partitions.item;
    for (int32_t i = 0; i < p->replicas_n; i++) {
        const struct view_node *n = view_node_by_id(view_of(s), p->replicas[i]);
        if (n->fenced)
            continue;
        ((int32_t *)(uintptr_t)a->replica)[a->replicas_n] = n->id;
        ((uint64_t *)(uintptr_t)a->broker_epoch)[a->replicas_n++] = n->broker_epoch;
    }
    r->partitions.sender_id = p->leader;
    r->partitions.sender_epoch = cluster_broker_epoch(&s->w, p->leader);
    struct result out = world_do(&s->w, r);
    result_free(&out);
}

static inline void catch_up_all(struct stage *s)
{
    const struct view *v = catalogue_view(s->w.a);
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++)
            catch_up(s, view_topic_at(v, i)->name, k);
    view_unref(v);
}

static inline void drive(struct stage *s)
{
    struct request *r;
    for (int i = 0; (r = controller_next(s->c, s->now_ms)); i++) {
        assert_true(i < 20);
        s->moves += r->kind == REQUEST_REASSIGN ? (int)r->partitions.n : 0;
        uint64_t id = r->id;
        r->principal = SLICE_LIT("controller");
        struct result out = world_do(&s->w, r);
        for (size_t k = 0; out.type == RESULT_PARTITIONS && k < out.partitions.n; k++)
            if (out.partitions.item[k].code)
                fail_msg("a move is refused: %s", out.partitions.item[k].reason);
        out.request_id = id;
        controller_view(s->c, view_of(s), s->now_ms);
        controller_asked(s->c, &out, s->now_ms);
        result_free(&out);
        int n = under_way(s);
        s->most_at_once = n > s->most_at_once ? n : s->most_at_once;
    }
}

static inline void run_for(struct stage *s, int64_t ms)
{
    for (int64_t end_ms = s->now_ms + ms; s->now_ms < end_ms; s->now_ms += 50) {
        controller_view(s->c, view_of(s), s->now_ms);
        beat(s);
        drive(s);
        if (!s->held)
            catch_up_all(s);
    }
}

/* Replicas, or first replicas, on the node. */
static inline int count(struct stage *s, int32_t node, bool first)
{
    const struct view *v = view_of(s);
    int n = 0;
    for (size_t i = 0; i < v->topics_n; i++)
        for (int32_t k = 0; k < view_topic_at(v, i)->partitions_n; k++) {
            const struct view_partition *p = &view_topic_at(v, i)->partition[k];
            n += first ? p->replicas[0] == node : view_ids_have(p->replicas, p->replicas_n, node);
        }
    return n;
}

static inline void is_even(struct stage *s, int32_t nodes, bool first)
{
    int least = 1 << 30, most = 0;
    for (int32_t id = 1; id <= nodes; id++) {
        int n = count(s, id, first);
        least = n < least ? n : least;
        most = n > most ? n : most;
    }
    if (most - least > 1)
        fail_msg("%s: between %d and %d", first ? "leaders" : "replicas", least, most);
}

static inline const struct controller_job *job_of(struct stage *s, const char *id)
{
    static struct controller_job job[16];
    size_t n = controller_jobs(s->c, job, 16);
    for (size_t i = 0; i < n; i++)
        if (!strcmp(job[i].id, id))
            return &job[i];
    return NULL;
}

static inline void join_rack(struct stage *s, int32_t id, const char *rack)
{
    struct request *r = cluster_register(&s->w, id, true);
    r->registration.node.rack = request_text(r, rack);
    cluster_do(&s->w, r, true);
    cluster_unfence(&s->w, id);
}

static inline void set_drained(struct stage *s, int32_t node, bool drained)
{
    struct request *r = cluster_about(&s->w, REQUEST_NODE_DRAIN, node);
    r->node.drain = drained;
    cluster_do(&s->w, r, true);
}

#endif
