/* The workload --access turns access control on beside any other clients, which are administrators.
 * A guest, whose Grant comes and goes, reads arbitrary topics. Invariant 170. */
#include "harness/guest.h"

#include "harness/cluster_plant.h"
#include "harness/exact.h"
#include "harness/tagged.h"
#include "kafka/access/access.h"

#define GUEST "guest"

enum { FETCH_VERSION = 12, STEP_US = 150000, PLANT_READERS_UNCHECKED = 1700 };

static struct guest {
    struct line line;                      /* the first member */
    int node;                              /* that has the request */
    int64_t allowed_us[CLUSTER_NODES_MAX]; /* the last step of a node whose view lets it read */
    int64_t change_us;
    unsigned served, denied;
} * guests[2];

static const struct cluster_plant guest_plants[] = {
    {PLANT_READERS_UNCHECKED, "170", "a broker does not check the permission to read"},
    {0},
};

WRAPPED(int16_t, access_refused, const struct broker *b, const struct request_row *row,
        enum access_operation operation, enum access_resource resource, struct slice name)
{
    if (cluster_planted((enum plant)PLANT_READERS_UNCHECKED) && operation == ACCESS_READ)
        return 0;
    return __real_access_refused(b, row, operation, resource, name);
}

/* ---- The operator ---- */

static bool has_grant(const struct view *v, const char *name)
{
    return view_document_by_name(v, DOCUMENT_GRANT, slice_str(name)) != NULL;
}

static void submit_as_root(struct cluster *c, struct request *r)
{
    if (c->leader < 0 || !c->node[c->leader].serving || !node_runs(c, &c->node[c->leader])) {
        request_free(r);
        return;
    }
    control_make_root(r);
    control_ask(c, &c->node[c->leader], r, ASK_UNHEARD);
}

bool access_turn_on(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool is_on = v->access != NULL, has_level = v->level == VIEW_LEVEL_LAST;
    bool has_administrators = has_grant(v, "all");
    view_unref(v);
    if (is_on || !has_level)
        return is_on;
    struct request *r = has_administrators ? request_new(REQUEST_ACCESS)
                                           : client_documents(c, quoted(c, "[%s]", ACCESS_FOR_ALL));
    if (has_administrators)
        r->access.enforce = true;
    submit_as_root(c, r);
    return false;
}

static void change_grant(struct cluster *c)
{
    const struct view *v = catalogue_view(c->truth);
    bool exists = has_grant(v, GUEST);
    view_unref(v);
    struct request *r =
        exists ? request_new(REQUEST_DELETE)
               : client_documents(c, quoted(c, "[{'kind':'Grant','name':'" GUEST "','principals':"
                                               "['" GUEST "'],'role':'administrator'}]"));
    if (exists) {
        r->name = SLICE_LIT(GUEST);
        r->deletion.kind = DOCUMENT_GRANT;
    }
    submit_as_root(c, r);
}

/* ---- The guest ---- */

static void note_permission(struct cluster *c, struct sim_node *n)
{
    const struct view *v = n->broker->view;
    if (v && (!v->access || has_grant(v, GUEST)))
        guests[c->site]->allowed_us[n->at] = c->now_us;
}

static void guest_heard(struct cluster *c, struct line *l, void *response)
{
    struct guest *g = (struct guest *)l;
    const struct wire_fetch_response *r = response;
    const struct wire_fetch_response_partition *p =
        r && r->responses_n > 0 ? r->responses->partitions : NULL;
    l->at.wait_until_us = c->now_us + cluster_between(c, 0, STEP_US);
    if (!p)
        return;
    g->served += p->records.n > 0;
    g->denied += p->error_code == WIRE_E_TOPIC_AUTHORIZATION_FAILED;
    if (p->records.n > 0 && g->allowed_us[g->node] < l->at.sent_us)
        cluster_violation(c, "node %d gives records of %.*s to a client without a Grant",
                          g->node + 1, SLICE_FMT(r->responses->topic));
}

static void read_any_topic(struct cluster *c, struct guest *g)
{
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition p = wire_fetch_request_partition_default;
    const struct view *v = catalogue_view(c->truth);
    const struct view_topic *t =
        v->topics_n ? view_topic_at(v, cluster_random(c, v->topics_n)) : NULL;
    view_unref(v); /* its catalogue keeps it */
    if (!t || t->partition->leader < 1 || !c->node[t->partition->leader - 1].serving)
        return;
    g->node = t->partition->leader - 1;
    const struct topic_row *row = topic_by_id(c->node[g->node].broker, t->id.bytes);
    p.fetch_offset = row && row->partition[0] ? plog_start_offset(row->partition[0]->log) : 0;
    p.partition_max_bytes = request.max_bytes = 1000;
    request.topics_n = 1;
    request.topics =
        &(struct wire_fetch_request_topic){.topic = t->name, .partitions = &p, .partitions_n = 1};
    note_permission(c, &c->node[g->node]);
    if (line_ask(c, &g->line, g->node, WIRE_FETCH, FETCH_VERSION, &request))
        net_find(c, g->line.at.conn)->visitor.principal = SLICE_LIT(GUEST);
}

/* ---- The workload ---- */

static void guest_open(struct cluster *c)
{
    guests[c->site] = MEM_NEW(struct guest);
    guests[c->site]->line.heard = guest_heard;
}

/* A standby rejects the operator's changes. */
static void guest_tick(struct cluster *c)
{
    struct guest *g = guests[c->site];
    if (c->ending)
        return;
    if (line_is_free(c, &g->line))
        read_any_topic(c, g);
    if (c->now_us < g->change_us)
        return;
    g->change_us = c->now_us + STEP_US;
    if (access_turn_on(c) && cluster_random(c, 8) == 0)
        change_grant(c);
}

static void guest_close(struct cluster *c)
{
    struct guest *g = guests[c->site];
    workload_report(c, "the guest is served %u times, and denied %u times", g->served, g->denied);
    if (g->denied > 0)
        workload_took_effect(c, MODE_access);
    mem_free(g);
}

const struct workload workload_access = {
    .option = "--access",
    .plants = guest_plants,
    .excludes = MODE_BIT(link) | MODE_BIT(illness) | MODE_BIT(power),
    .in_pair = &workload_access,
    .open = guest_open,
    .tick = guest_tick,
    .stepped = note_permission,
    .close = guest_close,
};
