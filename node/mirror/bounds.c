#include "mirror/bounds.h"

#include <stdlib.h>

enum { TIME_LATEST = -1, TIME_EARLIEST = -2, TIME_NEWEST = -3, LIST_OFFSETS_VERSION = 7 };

struct bound *bounds_add(struct bounds *b, struct slice topic, int32_t partition, int32_t leader,
                         int32_t leader_epoch)
{
    struct bound *added = TASK_NEW(b->task, struct bound, 1);
    *added = (struct bound){.topic = topic,
                            .partition = partition,
                            .leader = leader,
                            .leader_epoch = leader_epoch,
                            .offset = -1,
                            .error = WIRE_E_LEADER_NOT_AVAILABLE,
                            .kind = b->kind,
                            .next = b->first};
    b->n++;
    return b->first = added;
}

struct bound *bounds_add_local(struct bounds *b, const struct view_topic *t, int32_t partition)
{
    const struct view_partition *p = &t->partition[partition];
    return bounds_add(b, t->name, partition, p->leader, p->leader_epoch);
}

static int compare_bounds(const void *left, const void *right)
{
    const struct bound *a = *(struct bound *const *)left, *b = *(struct bound *const *)right;
    if (a->leader != b->leader)
        return a->leader < b->leader ? -1 : 1;
    int order = slice_cmp(a->topic, b->topic);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

static size_t leader_end(const struct bounds *b, size_t from)
{
    size_t to = from;
    while (to < b->n && b->sorted[to]->leader == b->sorted[from]->leader)
        to++;
    return to;
}

static struct task_reply *ask_leader(const struct bounds *b, struct bound *const *bound, size_t n)
{
    struct task *t = b->task;
    bool is_start = b->kind == BOUNDS_SOURCE_START || b->kind == BOUNDS_LOCAL_START;
    struct wire_list_offsets_request *body = TASK_NEW(t, struct wire_list_offsets_request, 1);
    struct wire_list_offsets_request_partition *p =
        TASK_NEW(t, struct wire_list_offsets_request_partition, n);
    body->replica_id = -1;
    body->topics = TASK_NEW(t, struct wire_list_offsets_request_topic, n);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || !slice_eq(bound[i]->topic, bound[i - 1]->topic))
            body->topics[body->topics_n++] = (struct wire_list_offsets_request_topic){
                .name = bound[i]->topic, .partitions = &p[i]};
        body->topics[body->topics_n - 1].partitions_n++;
        p[i].partition_index = bound[i]->partition;
        p[i].current_leader_epoch = bound[i]->leader_epoch;
        p[i].timestamp = b->kind == BOUNDS_SOURCE_TIME    ? b->time_ms
                         : b->kind == BOUNDS_LOCAL_NEWEST ? TIME_NEWEST
                         : is_start                       ? TIME_EARLIEST
                                                          : TIME_LATEST;
    }
    if (b->kind < BOUNDS_LOCAL_START)
        return task_ask_source(t, bound[0]->leader, WIRE_LIST_OFFSETS, body);
    return task_ask_node(t, bound[0]->leader, WIRE_LIST_OFFSETS, LIST_OFFSETS_VERSION, body);
}

void bounds_request(struct bounds *b)
{
    size_t n = 0;
    b->sorted = TASK_NEW(b->task, struct bound *, b->n + 1);
    b->reply = TASK_NEW(b->task, struct task_reply *, b->n);
    for (struct bound *at = b->first; at; at = at->next)
        b->sorted[n++] = at;
    qsort(b->sorted, n, sizeof(struct bound *), compare_bounds);
    for (size_t from = 0, to; from < n; from = to) {
        to = leader_end(b, from);
        if (b->sorted[from]->leader >= 0)
            b->reply[from] = ask_leader(b, b->sorted + from, to - from);
    }
}

static void read_leader(const struct task_reply *reply, struct bound **bound, size_t n)
{
    const struct wire_list_offsets_response *r = reply->response;
    for (size_t i = 0; i < n; i++)
        bound[i]->problem = reply->problem;
    for (int32_t i = 0; r && i < r->topics_n; i++) {
        for (int32_t k = 0; k < r->topics[i].partitions_n; k++) {
            const struct wire_list_offsets_response_partition *p = &r->topics[i].partitions[k];
            struct bound *key = &(struct bound){.topic = r->topics[i].name,
                                                .partition = p->partition_index,
                                                .leader = bound[0]->leader};
            struct bound **found = bsearch(&key, bound, n, sizeof(struct bound *), compare_bounds);
            if (found && p->error_code)
                (*found)->error = p->error_code;
            else if (found && p->offset < 0 && (*found)->kind == BOUNDS_SOURCE_TIME)
                (*found)->offset = INT64_MAX;
            else if (found)
                (*found)->offset = bound[0]->kind == BOUNDS_LOCAL_NEWEST ? p->timestamp : p->offset;
        }
    }
}

void bounds_read(struct bounds *b)
{
    for (size_t i = 0; i < b->n; i++)
        if (b->reply[i])
            read_leader(b->reply[i], b->sorted + i, leader_end(b, i) - i);
}

bool bound_has_failed(const struct bound *b, struct mirror_problem *why)
{
    if (b->offset >= 0)
        return false;
    if (b->problem)
        *why = *b->problem;
    else if (b->kind < BOUNDS_LOCAL_START)
        mirror_problem_of_error(why, b->error, "Describe", "topic", b->topic);
    else
        mirror_problem_of_local(why, b->error, SLICE_NULL, b->partition);
    return true;
}
