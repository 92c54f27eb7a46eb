/* The requests of a census about consumer groups. It also examines the groups that the Link does
 * not select, because their owners must learn that their offsets stay behind. */
#include "mirror/migrate/census_state.h"

#include "mirror/groups.h"
#include "wire/api.h"
#include "wire/error.h"

bool census_has_members(const struct wire_list_groups_response_group *listed)
{
    return listed && !slice_eq_str(listed->group_state, "Empty") &&
           !slice_eq_str(listed->group_state, "Dead");
}

/* NULL: it is not examined. */
static struct census_group *census_group_of(struct census *c,
                                            const struct wire_list_groups_response_group *listed)
{
    struct census_group *g = map_get(&c->groups_by_id, listed->group_id);
    if (g || slice_eq_str(listed->protocol_type, "share"))
        return g;
    if (c->groups_by_id.n == CENSUS_GROUPS_MAX) {
        census_note_gap(c, CENSUS_GAP_LIMIT, NULL);
        return NULL;
    }
    g = TASK_NEW(&c->task, struct census_group, 1);
    g->id = listed->group_id;
    g->next = c->groups;
    map_put(&c->groups_by_id, g->id, g);
    return c->groups = g;
}

/* ---- The source ---- */

void census_list_source_groups(struct census *c, const struct wire_metadata_response *m)
{
    struct mirror_problem p;
    c->lists = TASK_NEW(&c->task, struct task_reply *, m->brokers_n);
    for (int32_t i = 0; i < m->brokers_n; i++)
        c->lists[i] = task_ask_source(&c->task, m->brokers[i].node_id, WIRE_LIST_GROUPS,
                                      &wire_list_groups_request_default);
    /* No broker lists the groups of a partition without a leader, and none reports an error. */
    for (int32_t i = 0; i < m->topics_n; i++) {
        const struct wire_metadata_response_topic *t = &m->topics[i];
        for (int32_t k = 0; slice_eq_str(t->name, VIEW_GROUPS_TOPIC) && k < t->partitions_n; k++) {
            if (t->partitions[k].leader_id >= 0)
                continue;
            run_topic_problem(&p, WIRE_E_LEADER_NOT_AVAILABLE, t->name);
            census_note_gap(c, CENSUS_GAP_SOURCE_GROUPS, &p);
        }
    }
}

static const struct task_reply *ask_offsets_at_source(struct census *c,
                                                      const struct census_group *g)
{
    struct wire_offset_fetch_request *body = mirror_offsets_request(&c->task, g->id);
    body->require_stable = true;
    return task_ask_source(&c->task, g->coordinator, WIRE_OFFSET_FETCH, body);
}

/* Members are described, because they can read a topic without having committed an offset. */
static struct task_reply *ask_broker_about_groups(struct census *c, int32_t broker,
                                                  const struct wire_list_groups_response *r)
{
    struct wire_describe_groups_request *body =
        TASK_NEW(&c->task, struct wire_describe_groups_request, 1);
    body->groups = TASK_NEW(&c->task, struct slice, r->groups_n);
    for (int32_t k = 0; k < r->groups_n; k++) {
        struct census_group *g = census_group_of(c, &r->groups[k]);
        if (slice_eq_str(r->groups[k].protocol_type, "share") &&
            link_selects_group(c->link, r->groups[k].group_id))
            census_note_gap(c, CENSUS_GAP_SHARE_GROUPS, NULL);
        if (!g || g->at_source)
            continue;
        g->at_source = &r->groups[k];
        g->coordinator = broker;
        g->source_offsets[0] = ask_offsets_at_source(c, g);
        if (census_has_members(g->at_source))
            body->groups[body->groups_n++] = g->id;
    }
    return body->groups_n > 0 ? task_ask_source(&c->task, broker, WIRE_DESCRIBE_GROUPS, body)
                              : NULL;
}

void census_ask_source_offsets(struct census *c, const struct wire_metadata_response *m)
{
    c->descriptions = TASK_NEW(&c->task, struct task_reply *, m->brokers_n);
    for (int32_t i = 0; i < m->brokers_n; i++) {
        const struct wire_list_groups_response *r = c->lists[i]->response;
        struct mirror_problem p;
        if (r && r->error_code)
            mirror_problem_of_error(&p, r->error_code, "Describe", "cluster", SLICE_LIT(""));
        if (!r || r->error_code)
            census_note_gap(c, CENSUS_GAP_SOURCE_GROUPS, r ? &p : c->lists[i]->problem);
        if (r)
            c->descriptions[i] = ask_broker_about_groups(c, m->brokers[i].node_id, r);
    }
}

static bool has_linked_offsets(const struct census *c, const struct task_reply *reply)
{
    const struct wire_offset_fetch_response *r = reply->response;
    for (int32_t i = 0; r && i < r->topics_n; i++)
        if (map_get(&c->topics_by_name, r->topics[i].name))
            return true;
    return false;
}

/* A consumer that assigns its partitions itself is no member, and shows only by its commits. */
void census_repeat_source_offsets(struct census *c, const struct wire_metadata_response *m)
{
    for (int32_t i = 0; i < m->brokers_n; i++) {
        const struct wire_describe_groups_response *r =
            c->descriptions[i] ? c->descriptions[i]->response : NULL;
        if (c->descriptions[i] && !r)
            census_note_gap(c, CENSUS_GAP_SOURCE_OFFSETS, c->descriptions[i]->problem);
        for (int32_t k = 0; r && k < r->groups_n; k++) {
            struct census_group *g = map_get(&c->groups_by_id, r->groups[k].group_id);
            if (g)
                g->described = &r->groups[k];
        }
    }
    for (struct census_group *g = c->groups; g; g = g->next)
        if (!census_has_members(g->at_source) && has_linked_offsets(c, g->source_offsets[0]))
            g->source_offsets[1] = ask_offsets_at_source(c, g);
}

/* ---- This cluster ---- */

/* Each node is told which partitions of the groups' topic it must cover, so no group is missed. */
void census_list_local_groups(struct census *c)
{
    const struct view_topic *log = view_topic_by_name(c->view, SLICE_LIT(VIEW_GROUPS_TOPIC));
    int32_t n = log ? log->partitions_n : 0, covered = 0;
    struct mirror_problem p;
    c->lists = TASK_NEW(&c->task, struct task_reply *, c->view->nodes_n);
    for (size_t i = 0; i < c->view->nodes_n; i++) {
        int32_t node = c->view->node[i].id;
        struct wire_list_groups_request *body =
            TASK_NEW(&c->task, struct wire_list_groups_request, 1);
        body->shards = TASK_NEW(&c->task, int32_t, n);
        for (int32_t k = 0; k < n; k++)
            if (log->partition[k].leader == node)
                body->shards[body->shards_n++] = k;
        covered += body->shards_n;
        if (body->shards_n > 0)
            c->lists[i] =
                task_ask_node(&c->task, node, WIRE_LIST_GROUPS, GROUPS_LIST_VERSION, body);
    }
    mirror_problem_set(&p, "link.local", "some groups have no coordinator in this cluster");
    if (covered < n)
        census_note_gap(c, CENSUS_GAP_LOCAL_GROUPS, &p);
}

static const struct task_reply *ask_offsets_here(struct census *c, int32_t node, struct slice group,
                                                 bool omits_copied)
{
    struct wire_offset_fetch_request *body = mirror_offsets_request(&c->task, group);
    body->omits_copied = omits_copied;
    return task_ask_node(&c->task, node, WIRE_OFFSET_FETCH, GROUPS_FETCH_VERSION, body);
}

void census_ask_local_offsets(struct census *c)
{
    for (size_t i = 0; i < c->view->nodes_n; i++) {
        const struct wire_list_groups_response *r = c->lists[i] ? c->lists[i]->response : NULL;
        struct mirror_problem p;
        if (r && r->error_code)
            mirror_problem_set(&p, "link.local", "node %d cannot list its groups: %s",
                               c->view->node[i].id, wire_error_name(r->error_code));
        if (c->lists[i] && (!r || r->error_code))
            census_note_gap(c, CENSUS_GAP_LOCAL_GROUPS, r ? &p : c->lists[i]->problem);
        for (int32_t k = 0; r && k < r->groups_n; k++) {
            struct census_group *g = census_group_of(c, &r->groups[k]);
            if (!g || g->here)
                continue;
            g->here = &r->groups[k];
            g->local_offsets = ask_offsets_here(c, c->view->node[i].id, g->id, false);
            g->own_offsets = ask_offsets_here(c, c->view->node[i].id, g->id, true);
        }
    }
}
