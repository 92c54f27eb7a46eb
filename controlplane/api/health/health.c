#include "api/health/health.h"

#include "base/json_read.h"
#include "catalogue/access/disclosure.h"

bool health_is_cut(const struct health_reach *r, int32_t node)
{
    return r->paths && paths_is_cut(r->paths, node);
}

bool health_responds(const struct health_reach *r, int32_t node)
{
    for (size_t i = 0; i < r->parts_n; i++)
        if (r->part[i].node == node)
            return (r->part[i].status >= 200 && r->part[i].status < 500) || health_is_cut(r, node);
    return false;
}

struct health_reach health_reach(const struct api_ctx *x, const struct api_part *part, size_t n)
{
    struct health_reach r = {.view = x->view, .part = part, .parts_n = n, .controller = -1};
    r.disk_full = arena_zalloc(x->arena, n + 1, sizeof *r.disk_full);
    size_t voters = 0, responding = 0;
    for (size_t i = 0; i < x->view->nodes_n; i++) {
        const struct view_node *node = &x->view->node[i];
        if (view_node_is_gone(node) || !slice_eq_str(node->role, "voter"))
            continue;
        voters++;
        responding += health_responds(&r, node->id);
    }
    r.has_majority = responding > voters / 2;
    return r;
}

static void read_observations(struct paths *p, int32_t observer, const struct json_doc *status,
                              const char *name, enum path_observation what)
{
    JSON_EACH (item, status, json_find(status, json_find(status, 0, "link"), name)) {
        int64_t other;
        if (json_int64(status, item, &other) && other > 0 && other <= INT32_MAX)
            paths_observe(p, observer, (int32_t)other, what);
    }
}

void health_read_paths(struct health_reach *r, const struct json_doc *status, struct arena *a)
{
    struct paths *p = arena_zalloc(a, 1, sizeof *p);
    int64_t controller = -1;
    for (size_t i = 0; i < r->parts_n; i++)
        paths_add_node(p, r->part[i].node);
    for (size_t i = 0; i < r->parts_n; i++) {
        if (status[i].n == 0)
            continue;
        read_observations(p, r->part[i].node, &status[i], "unreached_nodes", PATH_UNREACHED);
        read_observations(p, r->part[i].node, &status[i], "unheard_nodes", PATH_UNHEARD);
        read_observations(p, r->part[i].node, &status[i], "connected_nodes", PATH_CONNECTED);
        int64_t named;
        if (json_int64(&status[i], json_find(&status[i], 0, "controller"), &named) && named > 0)
            controller = named;
    }
    r->paths = p;
    for (size_t i = 0; i < r->parts_n && controller > 0 && r->controller < 0; i++)
        if (paths_is_cut(p, r->part[i].node))
            r->controller = (int32_t)controller;
    r->has_majority |= r->controller > 0;
}

void health_read_disks(struct health_reach *r)
{
    for (size_t i = 0; i < r->parts_n; i++) {
        struct json_doc doc = {0};
        if (api_part_parse(&r->part[i], &doc)) {
            uint32_t items = json_get(&doc, 0, "items");
            uint32_t at = json_type(&doc, items) == JSON_ARRAY ? json_first(&doc, items) : 0;
            r->disk_full[i] =
                at != JSON_NONE && json_type(&doc, json_get(&doc, at, "disk_full")) == JSON_TRUE;
        }
        json_free(&doc);
    }
}

static bool is_disk_full(const struct health_reach *r, int32_t node)
{
    for (size_t i = 0; i < r->parts_n; i++)
        if (r->part[i].node == node)
            return r->disk_full[i];
    return false;
}

static struct health unavailable_because(const char *detail)
{
    return (struct health){HEALTH_CRITICAL, "unavailable", detail};
}

static struct health unwritable_because(const char *detail)
{
    return (struct health){HEALTH_CRITICAL, "not writable", detail};
}

static bool whole_isr_responds(const struct health_reach *r, const struct view_partition *p)
{
    for (int32_t i = 0; i < p->isr_n; i++)
        if (!health_responds(r, p->isr[i]))
            return false;
    return true;
}

/* Leaders and ISRs cannot change, and leases expire (broker/lease.h). */
static struct health health_without_majority(const struct health_reach *r,
                                             const struct view_topic *t,
                                             const struct view_partition *p)
{
    if (!health_responds(r, p->leader))
        return unavailable_because("The leader does not respond, and no majority can replace it.");
    if (r->view->access)
        return unavailable_because("Permissions cannot be confirmed without a majority.");
    if (view_reads_need_lease(r->view))
        return unavailable_because("The site's records cannot be confirmed without a majority.");
    if (t->governed || view_is_ladder(t))
        return unwritable_because("The contract cannot be confirmed without a majority.");
    if (!whole_isr_responds(r, p) || p->isr_n < t->min_insync_replicas)
        return unwritable_because("Writes with acks=all need a replica that does not respond.");
    return (struct health){HEALTH_UNKNOWN, "unknown", "No majority confirms the leader."};
}

struct health health_of_partition(const struct health_reach *r, const struct view_topic *t,
                                  int32_t index)
{
    const struct view_partition *p = &t->partition[index];
    if (view_conflict_of(t, index))
        return unavailable_because("Replicas have conflicting records, so one must be elected.");
    if (p->leader < 0)
        return unavailable_because("There is no leader.");
    if (!r->has_majority)
        return health_without_majority(r, t, p);
    if (is_disk_full(r, p->leader))
        return unwritable_because("The leader's disk is full.");
    if (p->isr_n < t->min_insync_replicas)
        return unwritable_because("Too few replicas are in sync for writes with acks=all.");
    if (!health_responds(r, p->leader))
        return (struct health){HEALTH_UNKNOWN, "unknown", "The leader does not respond."};
    if (view_is_under_replicated(p) || !whole_isr_responds(r, p))
        return (struct health){HEALTH_WARNING, "under-replicated",
                               "A replica is out of sync or does not respond."};
    return (struct health){HEALTH_OK, "available", NULL};
}

struct health health_of_topic(const struct health_reach *r, const struct view_topic *t)
{
    struct health worst = {HEALTH_OK, "available", NULL};
    for (int32_t i = 0; i < t->partitions_n; i++) {
        struct health h = health_of_partition(r, t, i);
        bool has_leader = health_responds(r, t->partition[i].leader);
        if (h.state > worst.state || (h.state == worst.state && !has_leader))
            worst = h;
    }
    return worst;
}

static struct health health_of_replica(const struct health_reach *r, const struct view_partition *p,
                                       int32_t node)
{
    if (!health_responds(r, node))
        return (struct health){HEALTH_CRITICAL, "no response", NULL};
    if (!view_ids_have(p->isr, p->isr_n, node))
        return (struct health){HEALTH_WARNING, "out of sync", NULL};
    if (!r->has_majority)
        return (struct health){HEALTH_UNKNOWN, "unknown", "No majority confirms it is in sync."};
    return (struct health){HEALTH_OK, "in sync", NULL};
}

void health_put_partition(struct json_writer *w, const struct health_reach *r,
                          const struct view_topic *t, int32_t index)
{
    const struct view_partition *p = &t->partition[index];
    health_put(w, "health", health_of_partition(r, t, index));
    json_name(w, "replica_health");
    json_begin_array(w);
    for (int32_t i = 0; i < p->replicas_n; i++) {
        json_begin_object(w);
        json_member_int(w, "node", p->replicas[i]);
        health_put(w, "health", health_of_replica(r, p, p->replicas[i]));
        json_end_object(w);
    }
    json_end_array(w);
}
