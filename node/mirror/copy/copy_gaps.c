/* The source has deleted records that were not copied yet. The copy continues at the source's
 * start, unless a group that reads the partition in this cluster would miss them. A group whose
 * offsets are only copied still reads at the source, where it has either had them or lost them.
 *
 * One check serves all partitions that have a gap when it begins. */
#include "mirror/copy/copy.h"

#include "base/minmax.h"
#include "policy/webhooks/webhook_group.h"

enum { SHARE_OFFSETS_VERSION = 0 };

struct gap_reader {
    struct slice id;
    bool is_share_group, has_members;
    struct task_reply *reply;
    struct gap_reader *next;
};

/* The name becomes part of audit records and of messages on terminals. */
static void stop_for(struct copy_partition *p, struct slice group)
{
    struct link_status *stop = &p->topic->stop;
    size_t n = (size_t)min_i64((int64_t)group.n, LINK_READER_BYTES - 1);
    if (stop->cause != LINK_CAUSE_NONE)
        return;
    copy_stop(p->topic, LINK_CAUSE_EXPIRED, p->index, p->gap_from);
    for (size_t i = 0; i < n; i++) {
        uint8_t c = group.p[i];
        stop->reader[i] = (char)(c < ' ' || c > '~' || c == '"' || c == '\\' ? '?' : c);
    }
    stop->reader[n] = 0;
}

static struct copy_partition *find_asked(const struct copy_topic *t, int32_t index)
{
    struct copy_partition *p = copy_find(t, index);
    return p && p->is_gap_asked ? p : NULL;
}

/* The partitions are validated again later, which leads to another check. */
static void fail_asked(struct copier *c, const struct mirror_problem *cause, int16_t error)
{
    struct mirror_problem problem;
    mirror_problem_set(&problem, "link.local",
                       "the source has deleted records that were not copied yet, and it is not "
                       "known whether a group here would miss them: %s",
                       cause ? cause->detail : wire_error_name(error));
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order))
        if (p->is_gap_asked)
            copy_fail(p, &problem);
}

/* ---- Who would miss records ---- */

/* If the source may have replaced copied records, even a reader at their end misses the others. */
static bool would_miss(const struct copy_partition *p, int64_t position)
{
    return position < p->gap_end || p->gap_from < p->next;
}

/* A webhook counts even if it is paused, or has not opened its queues yet. */
static void check_webhooks(struct copier *c)
{
    size_t first = 0, n = view_documents_of(c->run->view, DOCUMENT_WEBHOOK, &first);
    for (size_t i = first; i < first + n; i++) {
        const struct webhook *w = &view_document_at(c->run->view, i)->document->webhook;
        const struct copy_topic *t = map_get(&c->by_name, w->topic);
        for (int32_t k = 0; t && k < t->partitions_n; k++)
            if (find_asked(t, k))
                stop_for(t->partition[k],
                         slice_str(arena_printf(&c->gaps.task.arena, WEBHOOK_GROUP_PREFIX "%.*s",
                                                SLICE_FMT(w->name))));
    }
}

/* The response has -1 for a copied offset, and an entry without partitions for a topic in which a
 * member has no offset yet. A group that has committed any partition of the topic here has moved,
 * and continues from its copied offsets in the others. */
static void check_positions(const struct copy_topic *t, const struct gap_reader *g,
                            const struct wire_offset_fetch_response_topic *found)
{
    bool has_moved = g->has_members;
    for (int32_t i = 0; i < found->partitions_n; i++)
        has_moved |= found->partitions[i].committed_offset >= 0;
    for (int32_t i = 0; has_moved && i < found->partitions_n; i++) {
        struct copy_partition *p = find_asked(t, found->partitions[i].partition_index);
        if (p && would_miss(p, found->partitions[i].committed_offset))
            stop_for(p, g->id);
    }
    for (int32_t i = 0; found->partitions_n == 0 && i < t->partitions_n; i++)
        if (find_asked(t, i))
            stop_for(t->partition[i], g->id);
}

static int16_t check_group(const struct copier *c, const struct gap_reader *g)
{
    const struct wire_offset_fetch_response *r = g->reply->response;
    for (int32_t i = 0; i < r->topics_n; i++) {
        const struct copy_topic *t = map_get(&c->by_name, r->topics[i].name);
        if (t)
            check_positions(t, g, &r->topics[i]);
    }
    return r->error_code;
}

static int16_t check_share_group(const struct copier *c, const struct gap_reader *g)
{
    const struct wire_describe_share_group_offsets_response *r = g->reply->response;
    if (r->groups_n != 1)
        return WIRE_E_UNKNOWN_SERVER_ERROR;
    int16_t error = r->groups->error_code;
    for (int32_t i = 0; i < r->groups->topics_n; i++) {
        const struct wire_describe_share_group_offsets_response_topic *found =
            &r->groups->topics[i];
        const struct copy_topic *t = map_get(&c->by_name, found->topic_name);
        for (int32_t k = 0; k < found->partitions_n; k++) {
            struct copy_partition *p = find_asked(t, found->partitions[k].partition_index);
            int64_t start = found->partitions[k].start_offset;
            if (p && start >= 0 && would_miss(p, start))
                stop_for(p, g->id);
            else if (p && found->partitions[k].error_code)
                error = found->partitions[k].error_code;
        }
    }
    return error;
}

/* ---- The steps, last first ---- */

/* The next append raises the local start, so no older record stays. The rest is thus a first copy,
 * also for the tombstones of a compacted topic. */
static void skip_gap(struct copy_partition *p)
{
    struct partition_link row = copy_first_row(p, p->gap_end);
    row.gaps.n++;
    row.gaps.from = p->gap_from;
    row.gaps.offsets_n += p->gap_end - row.gaps.from;
    row.gaps.at_ms = gateway_time_ms(p->topic->copier->run->gateway);
    copy_want_row(p, row);
    p->last = (struct batch_summary){0};
    p->lag.has_reached = false;
    p->lag.pending_n = 0;
}

static void end_check(struct copier *c)
{
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order)) {
        if (!p->is_gap_asked)
            continue;
        if (p->topic->stop.cause == LINK_CAUSE_NONE)
            skip_gap(p);
        p->gap_end = 0;
        p->is_gap_asked = false;
    }
    task_reset(&c->gaps.task);
    c->gaps.is_busy = false;
    copy_wake(c);
}

static void on_reader_positions(void *arg)
{
    struct copier *c = arg;
    const struct mirror_problem *problem = NULL;
    int16_t error = 0;
    for (const struct gap_reader *g = c->gaps.readers; g; g = g->next) {
        int16_t found = 0;
        if (g->reply->problem)
            problem = g->reply->problem;
        else
            found = (g->is_share_group ? check_share_group : check_group)(c, g);
        if (found && found != WIRE_E_GROUP_ID_NOT_FOUND)
            error = found;
    }
    if (problem || error)
        fail_asked(c, problem, error);
    end_check(c);
}

/* A partition that was added has a position only if the request names it. */
static struct wire_describe_share_group_offsets_request_group list_asked(struct copier *c)
{
    struct task *task = &c->gaps.task;
    struct wire_describe_share_group_offsets_request_group all = {
        .topics =
            TASK_NEW(task, struct wire_describe_share_group_offsets_request_topic, c->by_name.n)};
    for (struct map_iter it = {0}; map_next(&c->by_name, &it);) {
        const struct copy_topic *t = it.value;
        struct wire_describe_share_group_offsets_request_topic *asked = NULL;
        for (int32_t i = 0; i < t->partitions_n; i++) {
            if (!find_asked(t, i))
                continue;
            if (!asked) {
                asked = &all.topics[all.topics_n++];
                asked->topic_name = arena_copy(&task->arena, t->view->name);
                asked->partitions = TASK_NEW(task, int32_t, t->partitions_n);
            }
            asked->partitions[asked->partitions_n++] = i;
        }
    }
    return all;
}

static void ask_reader(struct copier *c, int32_t node,
                       const struct wire_list_groups_response_group *listed,
                       struct wire_describe_share_group_offsets_request_group asked)
{
    struct task *t = &c->gaps.task;
    struct gap_reader *g = TASK_NEW(t, struct gap_reader, 1);
    *g = (struct gap_reader){.id = listed->group_id,
                             .is_share_group = slice_eq_str(listed->protocol_type, "share"),
                             .has_members = !slice_eq_str(listed->group_state, "Empty"),
                             .next = c->gaps.readers};
    c->gaps.readers = g;
    if (g->is_share_group) {
        struct wire_describe_share_group_offsets_request *body =
            TASK_NEW(t, struct wire_describe_share_group_offsets_request, 1);
        body->groups = TASK_NEW(t, struct wire_describe_share_group_offsets_request_group, 1);
        body->groups[body->groups_n++] = asked;
        body->groups->group_id = g->id;
        g->reply =
            task_ask_node(t, node, WIRE_DESCRIBE_SHARE_GROUP_OFFSETS, SHARE_OFFSETS_VERSION, body);
    } else {
        struct wire_offset_fetch_request *body = mirror_offsets_request(t, g->id);
        body->omits_copied = true;
        g->reply = task_ask_node(t, node, WIRE_OFFSET_FETCH, GROUPS_FETCH_VERSION, body);
    }
}

static void on_readers_listed(void *arg)
{
    struct copier *c = arg;
    const struct local_lists *lists = &c->gaps.lists;
    struct wire_describe_share_group_offsets_request_group asked = list_asked(c);
    c->gaps.readers = NULL;
    check_webhooks(c);
    if (!lists->is_complete)
        fail_asked(c, NULL, WIRE_E_COORDINATOR_NOT_AVAILABLE);
    for (const struct local_list *l = lists->item; l < lists->item + lists->n; l++) {
        const struct wire_list_groups_response *r = l->reply->response;
        if (!r || r->error_code)
            fail_asked(c, l->reply->problem, (int16_t)(r ? r->error_code : 0));
        for (int32_t i = 0; r && i < r->groups_n; i++)
            ask_reader(c, l->node, &r->groups[i], asked);
    }
    task_then(&c->gaps.task, on_reader_positions);
}

void copy_check_gaps(struct copier *c)
{
    bool has_gaps = false;
    if (c->gaps.is_busy)
        return;
    for (struct copy_partition *p = TAILQ_FIRST(&c->partitions); p; p = TAILQ_NEXT(p, order)) {
        p->is_gap_asked = p->gap_end > 0;
        has_gaps |= p->is_gap_asked;
    }
    if (!has_gaps)
        return;
    c->gaps.is_busy = true;
    c->gaps.lists = mirror_list_local_groups(&c->gaps.task, c->run->view);
    task_then(&c->gaps.task, on_readers_listed);
}
