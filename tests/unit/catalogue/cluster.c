#include "cluster.h"

#include "catalogue/limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

struct request *cluster_about(struct world *w, enum request_kind kind, int32_t node)
{
    struct request *r = world_request(w, kind);
    if (kind == REQUEST_NODE_REGISTER)
        r->registration.node.id = node;
    else if (kind == REQUEST_NODE_JOIN)
        r->join.node.id = node;
    else if (kind == REQUEST_JOIN_TOKEN)
        r->join_token.node_id = node;
    else
        r->node.id = node;
    return r;
}

struct request *cluster_register(struct world *w, int32_t node, bool clean)
{
    struct request *r = cluster_about(w, REQUEST_NODE_REGISTER, node);
    r->registration.node.kafka_host = request_text(r, "host");
    r->registration.node.kafka_port = 9092;
    r->registration.node.rack = slice_str(arena_printf(&r->arena, "r%d", node));
    r->registration.node.peer_address = request_text(r, "host:9094");
    r->registration.node.replica_host = request_text(r, "host");
    r->registration.node.replica_port = 9095;
    r->registration.node.incarnation = 100 + (uint64_t)node;
    r->registration.node.raft_id = 70 + (uint64_t)node;
    memset(r->registration.node.link_key, node, sizeof r->registration.node.link_key);
    r->registration.clean = clean;
    return r;
}

void cluster_do(struct world *w, struct request *r, bool changed)
{
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%d %s: %s", out.code, out.reason, out.message);
    assert_int_equal(out.changed, changed);
    result_free(&out);
}

void cluster_refused(struct world *w, struct request *r, enum err_code code, const char *reason)
{
    struct result out = world_do(w, r);
    if (out.code != code || strcmp(out.reason, reason) != 0)
        fail_msg("%d %s: %s, not %d %s", out.code, out.reason, out.message, code, reason);
    assert_false(out.changed);
    result_free(&out);
}

void cluster_fence(struct world *w, int32_t node)
{
    cluster_do(w, cluster_about(w, REQUEST_NODE_FENCE, node), true);
}

void cluster_unfence(struct world *w, int32_t node)
{
    cluster_do(w, cluster_about(w, REQUEST_NODE_UNFENCE, node), true);
}

void cluster_open(struct world *w, int nodes)
{
    world_open_empty(w);
    struct request *r = world_request(w, REQUEST_BOOTSTRAP);
    r->bootstrap.governance_off = true;
    cluster_do(w, r, true);
    for (int32_t id = 1; id <= nodes; id++) {
        cluster_do(w, cluster_register(w, id, true), true);
        cluster_unfence(w, id);
    }
}

void cluster_topic(struct world *w, const char *name, int32_t partitions, int32_t replicas,
                   int32_t min_insync)
{
    struct request *r = world_request(w, REQUEST_TOPIC_CREATE);
    r->name = request_text(r, name);
    r->topic.partitions = partitions;
    r->topic.replicas = replicas;
    if (min_insync) {
        struct view_config *c = arena_zalloc(&r->arena, 1, sizeof *c);
        c->name = request_text(r, "min.insync.replicas");
        c->value = slice_str(arena_printf(&r->arena, "%d", min_insync));
        r->topic.config = c;
        r->topic.config_n = 1;
    }
    cluster_do(w, r, true);
}

static const struct view_topic *topic_of(struct world *w, const char *name)
{
    /* The catalogue keeps the view alive until its next change. */
    const struct view *v = catalogue_view(w->a);
    const struct view_topic *t = view_topic_by_name(v, slice_str(name));
    view_unref(v);
    if (!t)
        fail_msg("no topic %s", name);
    return t;
}

const struct view_partition *cluster_partition(struct world *w, const char *topic, int32_t number)
{
    const struct view_topic *t = topic_of(w, topic);
    assert_true(number < t->partitions_n);
    return &t->partition[number];
}

struct topic_id cluster_topic_id(struct world *w, const char *topic)
{
    return topic_of(w, topic)->id;
}

uint64_t cluster_broker_epoch(struct world *w, int32_t node)
{
    const struct view *v = catalogue_view(w->a);
    const struct view_node *n = view_node_by_id(v, node);
    uint64_t epoch = n ? n->broker_epoch : 0;
    view_unref(v);
    return epoch;
}

static int32_t parse(struct request *r, const char *nodes, const int32_t **out)
{
    int32_t n = 0, *list = arena_alloc(&r->arena, 64 * sizeof *list);
    for (const char *p = nodes; p && *p; n++) {
        char *end;
        list[n] = (int32_t)strtol(p, &end, 10);
        p = *end == ',' ? end + 1 : end;
    }
    *out = list;
    return n;
}

struct request *cluster_ask(struct world *w, enum request_kind kind, const char *topic,
                            int32_t number, const char *nodes)
{
    struct request *r = world_request(w, kind);
    const struct view_topic *t = topic_of(w, topic);
    struct request_partition *p = arena_zalloc(&r->arena, 1, sizeof *p);
    p->topic = t->id;
    p->partition = number;
    p->replicas_n = parse(r, nodes, &p->replica);
    uint64_t *epoch = arena_zalloc(&r->arena, 64, sizeof *epoch);
    for (int32_t i = 0; i < p->replicas_n; i++)
        epoch[i] = cluster_broker_epoch(w, p->replica[i]);
    p->broker_epoch = epoch;
    if (number < t->partitions_n) {
        p->leader_epoch = t->partition[number].leader_epoch;
        p->partition_epoch = t->partition[number].partition_epoch;
    }
    r->partitions.item = p;
    r->partitions.n = 1;
    return r;
}

struct request *cluster_alter(struct world *w, const char *topic, const char *isr)
{
    struct request *r = cluster_ask(w, REQUEST_PARTITION_ALTER, topic, 0, isr);
    r->partitions.sender_id = cluster_partition(w, topic, 0)->leader;
    r->partitions.sender_epoch = cluster_broker_epoch(w, r->partitions.sender_id);
    return r;
}

void cluster_outcome(struct world *w, struct request *r, enum err_code code, const char *reason)
{
    struct result out = world_do(w, r);
    if (out.code != ERR_OK)
        fail_msg("%d %s: %s", out.code, out.reason, out.message);
    assert_int_equal(out.partitions.n, 1);
    if (out.partitions.item[0].code != code || strcmp(out.partitions.item[0].reason, reason) != 0)
        fail_msg("%d '%s', not %d '%s'", out.partitions.item[0].code, out.partitions.item[0].reason,
                 code, reason);
    result_free(&out);
}

void cluster_place(struct world *w, const char *topic, const char *replicas)
{
    struct result out = world_do(w, cluster_ask(w, REQUEST_REASSIGN, topic, 0, replicas));
    assert_int_equal(out.code, ERR_OK);
    result_free(&out);
    const struct view_partition *p = cluster_partition(w, topic, 0);
    char all[256] = "";
    for (int32_t i = 0; i < p->replicas_n; i++)
        snprintf(all + strlen(all), sizeof all - strlen(all), i ? ",%d" : "%d", p->replicas[i]);
    if (p->target_n)
        cluster_outcome(w, cluster_alter(w, topic, all), ERR_OK, "");
    out = world_do(w, cluster_ask(w, REQUEST_ELECT, topic, 0, NULL));
    result_free(&out);
}

static void print(char *to, size_t cap, const char *name, const int32_t *list, int32_t n)
{
    size_t at = strlen(to);
    at += (size_t)snprintf(to + at, cap - at, " %s %s", name, n ? "" : "-");
    for (int32_t i = 0; i < n; i++)
        at += (size_t)snprintf(to + at, cap - at, i ? ",%d" : "%d", list[i]);
}

void cluster_is(struct world *w, const char *topic, const char *wanted)
{
    const struct view_partition *p = cluster_partition(w, topic, 0);
    char is[512];
    snprintf(is, sizeof is, "leader %d", p->leader);
    print(is, sizeof is, "isr", p->isr, p->isr_n);
    if (p->elr_n)
        print(is, sizeof is, "elr", p->elr, p->elr_n);
    print(is, sizeof is, "replicas", p->replicas, p->replicas_n);
    if (p->target_n)
        print(is, sizeof is, "target", p->target, p->target_n);
    assert_string_equal(is, wanted);
}
