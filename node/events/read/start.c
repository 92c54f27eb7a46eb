#include "events/read/parts.h"

#include "base/mem.h"
#include "events/read/group.h"

enum {
    LIST_VERSION = 6,
    LIST_LATEST = -1,
    EPOCH_END_VERSION = 4,
    ATTEMPT_MS = 5000,
    GRACE_MS = 2000, /* for a leader that does not respond to be replaced or fenced */
};

enum lookup { LOOKUP_NONE, LOOKUP_END, LOOKUP_TIME, LOOKUP_EPOCH_END };

/* A round has one request for each topic, leader and kind of lookup. */
struct read_start {
    struct group_request group; /* must be first; also holds the exchange and the cursor */
    const struct read_request *request;
    read_start_done *done;
    void *arg;
    struct gateway_call *call;
    struct gateway_timer timer;
    struct gateway *gateway; /* the exchange may have ended when the lookup is cancelled */
    int64_t began_ms;
    size_t topic;
    int32_t partition;           /* the next one of the round */
    struct read_problem failure; /* the latest */
    bool is_hopeless;            /* another round would fail in the same way */
    bool has_retried;
};

static void next_request(void *arg);

void read_start_cancel(struct read_start *s)
{
    group_request_cancel(&s->group);
    if (s->call != NULL)
        gateway_call_cancel(s->call);
    gateway_timer_stop(s->gateway, &s->timer);
    mem_free(s);
}

static void finish(struct read_start *s, const struct read_problem *problem)
{
    read_start_done *done = s->done;
    void *arg = s->arg;
    read_start_cancel(s);
    done(arg, problem);
}

static void note_failure(struct read_start *s, const char *why)
{
    read_problem_set(&s->failure, 503, "partition.unavailable", "topic %.*s cannot be read now: %s",
                     SLICE_FMT(s->request->name[s->topic]), why);
}

static enum lookup lookup_of(const struct read_start *s, int32_t partition)
{
    const struct cursor_topic *t = &s->group.cursor->topic[s->topic];
    if (partition < 0 || partition >= t->n || t->position[partition].offset >= POSITION_START)
        return LOOKUP_NONE;
    if (t->position[partition].offset == POSITION_DEFERRED)
        return t->position[partition].epoch >= 0 ? LOOKUP_EPOCH_END : LOOKUP_TIME;
    return s->request->query.from == FROM_TIME ? LOOKUP_TIME : LOOKUP_END;
}

static bool share_request(const struct read_start *s, const struct view_topic *t, int32_t a,
                          int32_t b)
{
    return t->partition[a].leader == t->partition[b].leader && lookup_of(s, a) == lookup_of(s, b);
}

/* ---- responses ---- */

/* The first entry of the response has the ends of the partitions. With a time, a second entry has
 * the first offset at or after it, or -1. Since the end was found first, no record is missed. */
static void take_offsets(struct read_start *s, const struct wire_list_offsets_response *response)
{
    struct cursor_topic *t = &s->group.cursor->topic[s->topic];
    if (response->topics_n == 0)
        return;
    const struct wire_list_offsets_response_topic *ends = &response->topics[0],
                                                  *times = &ends[response->topics_n - 1];
    for (int32_t k = 0; k < ends->partitions_n && k < times->partitions_n; k++) {
        const struct wire_list_offsets_response_partition *end = &ends->partitions[k],
                                                          *time = &times->partitions[k];
        int16_t error = end->error_code ? end->error_code : time->error_code;
        if (error != 0)
            note_failure(s, wire_error_name(error));
        if (error != 0 || lookup_of(s, end->partition_index) == LOOKUP_NONE || end->offset < 0)
            continue;
        const struct wire_list_offsets_response_partition *found = time->offset >= 0 ? time : end;
        int32_t epoch = s->group.cursor->backward ? end->leader_epoch : found->leader_epoch;
        t->position[end->partition_index] =
            (struct position){found->offset, found->offset > 0 ? epoch : -1};
    }
}

static void on_offsets(void *arg, const struct call_result *result)
{
    struct read_start *s = arg;
    s->call = NULL;
    if (result->status == CALL_OK) {
        take_offsets(s, result->response);
    } else {
        note_failure(s, result->why);
        s->is_hopeless |= result->status != CALL_UNAVAILABLE && result->status != CALL_BUSY;
    }
    next_request(s);
}

static void on_epoch_ends(void *arg, const struct call_result *result)
{
    struct read_start *s = arg;
    const struct wire_offset_for_leader_epoch_response *response = result->response;
    int32_t n =
        result->status == CALL_OK && response->topics_n == 1 ? response->topics[0].partitions_n : 0;
    s->call = NULL;
    for (int32_t k = 0; k < n; k++) {
        const struct wire_offset_for_leader_epoch_response_partition *p =
            &response->topics[0].partitions[k];
        if (p->error_code == 0 && p->end_offset >= 0 &&
            lookup_of(s, p->partition) == LOOKUP_EPOCH_END)
            s->group.cursor->topic[s->topic].position[p->partition] =
                (struct position){p->end_offset, -1};
    }
    next_request(s);
}

/* ---- requests ---- */

static void request_epoch_ends(struct read_start *s, const struct view_topic *t, int32_t first)
{
    const struct cursor_topic *own = &s->group.cursor->topic[s->topic];
    struct wire_offset_for_leader_epoch_request_topic entry = {.topic = t->name};
    struct wire_offset_for_leader_epoch_request request = {
        .replica_id = -1, .topics = &entry, .topics_n = 1};
    entry.partitions = mem_alloc((size_t)own->n * sizeof *entry.partitions);
    for (int32_t k = first; k < own->n; k++)
        if (share_request(s, t, first, k))
            entry.partitions[entry.partitions_n++] =
                (struct wire_offset_for_leader_epoch_request_partition){
                    .partition = k,
                    .current_leader_epoch = t->partition[k].leader_epoch,
                    .leader_epoch = own->position[k].epoch};
    struct call_request call = {.caller = gateway_own_caller(s->gateway),
                                .node = t->partition[first].leader,
                                .api_key = WIRE_OFFSET_FOR_LEADER_EPOCH,
                                .version = EPOCH_END_VERSION,
                                .body = &request,
                                .timeout_ms = ATTEMPT_MS};
    s->call = gateway_call(s->gateway, &call, on_epoch_ends, s);
    mem_free(entry.partitions);
}

static void list_offsets(struct read_start *s, const struct view_topic *t, int32_t first)
{
    const struct cursor_topic *own = &s->group.cursor->topic[s->topic];
    struct gateway *g = s->gateway;
    struct wire_list_offsets_request request = wire_list_offsets_request_default;
    struct wire_list_offsets_request_partition *p = mem_alloc(2 * (size_t)own->n * sizeof *p);
    struct wire_list_offsets_request_topic entry[2] = {{.name = t->name, .partitions = p},
                                                       {.name = t->name, .partitions = p + own->n}};
    request.isolation_level = 1;
    request.topics = entry;
    request.topics_n = lookup_of(s, first) == LOOKUP_TIME ? 2 : 1;
    for (int32_t k = 0; k < own->n; k++) {
        if (!share_request(s, t, first, k))
            continue;
        for (int i = 0; i < 2; i++)
            entry[i].partitions[entry[i].partitions_n++] =
                (struct wire_list_offsets_request_partition){.partition_index = k,
                                                             .current_leader_epoch = -1,
                                                             .timestamp = i == 0 ? LIST_LATEST
                                                                                 : own->deferred_ms,
                                                             .records_only = i > 0};
    }
    struct call_request call = {.caller = gateway_own_caller(g),
                                .node = t->partition[first].leader,
                                .api_key = WIRE_LIST_OFFSETS,
                                .version = LIST_VERSION,
                                .body = &request,
                                .timeout_ms = ATTEMPT_MS,
                                .waits = t->tier && lookup_of(s, first) == LOOKUP_TIME};
    s->call = gateway_call(g, &call, on_offsets, s);
    mem_free(p);
}

/* ---- rounds ---- */

/* Returns whether it has sent a request. Without a leader nothing is appended, so the end of the
 * current epoch is exactly the present end, whatever times later records have. */
static bool look_up(struct read_start *s, const struct view_topic *t, int32_t k)
{
    struct position *at = &s->group.cursor->topic[s->topic].position[k];
    const struct read_query *q = &s->request->query;
    if (at->offset == POSITION_UNKNOWN && q->from != FROM_LATEST && q->from != FROM_TIME)
        at->offset = q->from == FROM_OFFSET ? q->from_value : POSITION_START;
    enum lookup kind = lookup_of(s, k);
    if (kind == LOOKUP_NONE)
        return false;
    if (t->partition[k].leader < 0) {
        if (at->offset == POSITION_UNKNOWN)
            *at = (struct position){POSITION_DEFERRED,
                                    kind == LOOKUP_END ? t->partition[k].leader_epoch : -1};
        return false;
    }
    for (int32_t earlier = k - 1; earlier >= 0; earlier--)
        if (share_request(s, t, earlier, k))
            return false; /* that request has failed */
    (kind == LOOKUP_EPOCH_END ? request_epoch_ends : list_offsets)(s, t, k);
    return true;
}

static void defer_by_time(struct cursor *c)
{
    for (size_t i = 0; i < c->n; i++)
        for (int32_t k = 0; k < c->topic[i].n; k++)
            if (c->topic[i].position[k].offset == POSITION_UNKNOWN)
                c->topic[i].position[k] = (struct position){POSITION_DEFERRED, -1};
}

static void end_round(struct read_start *s)
{
    int64_t spent_ms = gateway_now_ms(s->gateway) - s->began_ms;
    struct read_problem failure = s->failure;
    if (s->has_retried && spent_ms >= GRACE_MS)
        defer_by_time(s->group.cursor);
    if (cursor_count(s->group.cursor, POSITION_UNKNOWN) == 0) {
        finish(s, NULL);
    } else if (s->is_hopeless) {
        finish(s, &failure);
    } else {
        s->topic = 0;
        s->has_retried = true;
        gateway_timer_start(s->gateway, &s->timer, FEED_RETRY_MS, next_request, s);
    }
}

static void next_request(void *arg)
{
    struct read_start *s = arg;
    for (; s->topic < s->group.cursor->n; s->topic++, s->partition = 0) {
        const struct view_topic *t =
            view_topic_by_id(gateway_view(s->gateway), &s->request->id[s->topic]);
        struct read_problem p;
        if (!read_is_allowed(s->group.exchange, &s->request->query, s->request->name[s->topic],
                             t && !t->kept_until_ms ? t : NULL, &p)) {
            finish(s, &p);
            return;
        }
        while (t != NULL && s->partition < s->group.cursor->topic[s->topic].n)
            if (look_up(s, t, s->partition++))
                return;
    }
    end_round(s);
}

static void on_group(struct group_request *r, const struct read_problem *problem)
{
    struct read_start *s = (struct read_start *)r;
    if (problem != NULL)
        finish(s, problem);
    else
        next_request(s);
}

struct read_start *read_start_find(struct exchange *x, const struct read_request *r,
                                   struct cursor *cursor, int64_t delay_ms, read_start_done *done,
                                   void *arg)
{
    struct read_start *s = MEM_NEW(struct read_start);
    *s = (struct read_start){.group = {.exchange = x,
                                       .group = r->query.group,
                                       .topic = r->name,
                                       .cursor = cursor,
                                       .done = on_group},
                             .request = r,
                             .done = done,
                             .arg = arg,
                             .gateway = x->gateway,
                             .began_ms = gateway_now_ms(x->gateway)};
    note_failure(s, "its leader does not respond");
    if (r->query.group.n > 0 && cursor_count(cursor, POSITION_UNKNOWN) > 0)
        group_request_start(&s->group);
    else
        gateway_timer_start(x->gateway, &s->timer, delay_ms, next_request, s);
    return s;
}
