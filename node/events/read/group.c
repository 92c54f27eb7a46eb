#include "events/read/group.h"

#include "base/minmax.h"
#include "catalogue/features.h"
#include "wire/cursor_commit.h"

enum {
    FIND_VERSION = 3,
    FETCH_VERSION = 7,
    COMMIT_VERSION = 8,
    TIMEOUT_MS = 15000,
    ATTEMPT_MS = 6000,
};

/* Many Kafka clients always commit leader epoch 0. This metadata marks a commit that means it. */
#define REAL_EPOCH_0 "writ-cursor"

static void find_coordinator(void *arg);

/* Whether the position may have been read before a change of history that affects it. */
static bool is_outdated(const struct view_topic *t, int32_t partition, int64_t offset,
                        int32_t epoch)
{
    int64_t resume;
    return t != NULL && offset > 0 &&
           history_locate(view_history(t, partition), offset, epoch, &resume) != HISTORY_VALID;
}

static void retry(struct group_request *r, const char *why)
{
    struct gateway *g = r->exchange->gateway;
    struct read_problem p;
    if (gateway_now_ms(g) < r->deadline_ms) {
        gateway_timer_start(g, &r->timer, FEED_RETRY_MS, find_coordinator, r);
        return;
    }
    read_problem_set(&p, 503, "group.unavailable",
                     "the coordinator of group %.*s is unavailable: %s", SLICE_FMT(r->group), why);
    r->done(r, &p);
}

static bool has_response(struct group_request *r, const struct call_result *result)
{
    struct read_problem p;
    r->call = NULL;
    if (result->status == CALL_OK)
        return true;
    if (result->status == CALL_UNAVAILABLE || result->status == CALL_BUSY) {
        retry(r, result->why);
        return false;
    }
    read_problem_set(&p, result->status == CALL_REVOKED ? 401 : 503,
                     result->status == CALL_REVOKED ? "token.revoked" : "group.unavailable", "%s",
                     result->why);
    r->done(r, &p);
    return false;
}

static void finish(struct group_request *r, int16_t error)
{
    struct read_problem p;
    if (call_error_is_temporary(error) || error == WIRE_E_UNSTABLE_OFFSET_COMMIT ||
        error == WIRE_E_NOT_COORDINATOR || error == WIRE_E_COORDINATOR_NOT_AVAILABLE) {
        retry(r, wire_error_name(error));
        return;
    }
    if (error == WIRE_E_GROUP_AUTHORIZATION_FAILED || error == WIRE_E_TOPIC_AUTHORIZATION_FAILED)
        read_problem_set(&p, 403, "access.denied", "%.*s has no permission to read as group %.*s",
                         SLICE_FMT(caller_principal(&r->exchange->caller)), SLICE_FMT(r->group));
    else if (error == WIRE_E_STALE_MEMBER_EPOCH)
        read_problem_set(
            &p, 409, "cursor.outdated",
            "the offsets of group %.*s were reset or deleted, and this commit would undo that: "
            "read again with the parameter group and without a cursor",
            SLICE_FMT(r->group));
    else if (error == WIRE_E_UNKNOWN_MEMBER_ID || error == WIRE_E_REBALANCE_IN_PROGRESS ||
             error == WIRE_E_ILLEGAL_GENERATION)
        read_problem_set(&p, 409, "group.active",
                         "group %.*s has Kafka consumers as members: use another group",
                         SLICE_FMT(r->group));
    else
        read_problem_set(&p, 409, "group.rejected",
                         "the coordinator of group %.*s responds with %s", SLICE_FMT(r->group),
                         wire_error_name(error));
    r->done(r, error != 0 ? &p : NULL);
}

static void call(struct group_request *r, int32_t node, int16_t api_key, int16_t version,
                 const void *body, call_done *done)
{
    struct call_request request = {.caller = &r->exchange->caller,
                                   .node = node,
                                   .api_key = api_key,
                                   .version = version,
                                   .body = body,
                                   .timeout_ms = ATTEMPT_MS};
    r->call = gateway_call(r->exchange->gateway, &request, done, r);
}

/* ---- committing ---- */

static void on_committed(void *arg, const struct call_result *result)
{
    const struct wire_offset_commit_response *response = result->response;
    int16_t error = 0;
    if (!has_response(arg, result))
        return;
    for (int32_t i = 0; i < response->topics_n; i++)
        for (int32_t k = 0; k < response->topics[i].partitions_n && error == 0; k++)
            error = response->topics[i].partitions[k].error_code;
    finish(arg, error);
}

static void send_commit(struct group_request *r, int32_t node, struct arena *a)
{
    struct wire_offset_commit_request request = wire_offset_commit_request_default;
    bool has_stamps = view_allows(gateway_view(r->exchange->gateway), FEATURE_CURSOR_STAMPS);
    request.group_id = r->group;
    request.topics_n = (int32_t)r->cursor->n;
    request.topics = arena_zalloc(a, r->cursor->n, sizeof *request.topics);
    for (size_t i = 0; i < r->cursor->n; i++) {
        const struct cursor_topic *from = &r->cursor->topic[i];
        struct wire_offset_commit_request_topic *t = &request.topics[i];
        const struct view_topic *topic =
            view_topic_by_name(gateway_view(r->exchange->gateway), r->topic[i]);
        t->name = r->topic[i];
        t->partitions = arena_zalloc(a, (size_t)from->n, sizeof *t->partitions);
        for (int32_t k = 0; k < from->n; k++) {
            if (from->position[k].offset < 0)
                continue;
            struct wire_offset_commit_request_partition *p = &t->partitions[t->partitions_n++];
            *p = wire_offset_commit_request_partition_default;
            p->partition_index = k;
            p->committed_offset = from->position[k].offset;
            p->committed_leader_epoch = from->position[k].epoch;
            if (p->committed_leader_epoch == 0 && is_outdated(topic, k, p->committed_offset, 0))
                p->committed_metadata = SLICE_LIT(REAL_EPOCH_0);
            if (has_stamps)
                p->committed_metadata =
                    cursor_commit_metadata(a, r->cursor->stamp, p->committed_metadata);
        }
    }
    call(r, node, WIRE_OFFSET_COMMIT, COMMIT_VERSION, &request, on_committed);
}

/* ---- fetching ---- */

/* Kafka clients differ in which record's epoch they store, so it is used only for a position that
 * may have been read before a change of history and committed after it. The leader then validates
 * it. */
static struct position position_of(const struct view_topic *t,
                                   const struct wire_offset_fetch_response_partition *p)
{
    struct position at = {p->committed_offset < POSITION_MAX ? p->committed_offset : POSITION_MAX,
                          -1};
    int32_t epoch = p->committed_leader_epoch;
    struct slice text = p->metadata;
    (void)cursor_commit_take_stamp(&text);
    bool known = epoch > 0 || (epoch == 0 && slice_eq_str(text, REAL_EPOCH_0));
    if (known && is_outdated(t, p->partition_index, at.offset, epoch))
        at.epoch = epoch;
    return at;
}

static int16_t take_offsets(const struct view *v, struct cursor_topic *to,
                            const struct wire_offset_fetch_response_topic *t)
{
    const struct view_topic *topic = view_topic_by_name(v, t->name);
    for (int32_t k = 0; k < t->partitions_n; k++) {
        const struct wire_offset_fetch_response_partition *p = &t->partitions[k];
        if (p->error_code != 0)
            return p->error_code;
        if (p->partition_index >= 0 && p->partition_index < to->n && p->committed_offset >= 0 &&
            to->position[p->partition_index].offset == POSITION_UNKNOWN)
            to->position[p->partition_index] = position_of(topic, p);
    }
    return 0;
}

/* The stamp of a reader that starts from these offsets. Without any, the coordinator has none. */
static int64_t newest_stamp(const struct wire_offset_fetch_response *response)
{
    int64_t newest = CURSOR_STAMP_NONE;
    for (int32_t i = 0; i < response->topics_n; i++)
        for (int32_t k = 0; k < response->topics[i].partitions_n; k++) {
            int64_t stamp = cursor_commit_stamp(response->topics[i].partitions[k].metadata);
            if (stamp >= 0)
                newest = max_i64(newest, max_i64(stamp, CURSOR_STAMP_FIRST));
        }
    return newest;
}

static void on_fetched(void *arg, const struct call_result *result)
{
    const struct wire_offset_fetch_response *response = result->response;
    struct group_request *r = arg;
    if (!has_response(r, result))
        return;
    int16_t error = response->error_code;
    for (int32_t i = 0; i < response->topics_n; i++)
        for (size_t k = 0; k < r->cursor->n && error == 0; k++)
            if (slice_eq(response->topics[i].name, r->topic[k]))
                error = take_offsets(gateway_view(r->exchange->gateway), &r->cursor->topic[k],
                                     &response->topics[i]);

    /* A cursor that only gains a topic keeps its stamp, because its other positions are older. */
    if (error == 0 && r->cursor->stamp == CURSOR_STAMP_NONE)
        r->cursor->stamp = newest_stamp(response);
    finish(r, error);
}

static void send_fetch(struct group_request *r, int32_t node, struct arena *a)
{
    struct wire_offset_fetch_request request = wire_offset_fetch_request_default;
    request.group_id = r->group;
    request.require_stable = true;
    request.topics_n = (int32_t)r->cursor->n;
    request.topics = arena_zalloc(a, r->cursor->n, sizeof *request.topics);
    for (size_t i = 0; i < r->cursor->n; i++) {
        struct wire_offset_fetch_request_topic *t = &request.topics[i];
        t->name = r->topic[i];
        t->partition_indexes_n = r->cursor->topic[i].n;
        t->partition_indexes = arena_zalloc(a, (size_t)t->partition_indexes_n, sizeof(int32_t));
        for (int32_t k = 0; k < t->partition_indexes_n; k++)
            t->partition_indexes[k] = k;
    }
    call(r, node, WIRE_OFFSET_FETCH, FETCH_VERSION, &request, on_fetched);
}

/* ---- the coordinator ---- */

static void on_found(void *arg, const struct call_result *result)
{
    const struct wire_find_coordinator_response *response = result->response;
    struct group_request *r = arg;
    struct arena a;
    if (!has_response(r, result))
        return;
    if (response->error_code != 0) {
        finish(r, response->error_code);
        return;
    }
    arena_init(&a, 0);
    (r->commits ? send_commit : send_fetch)(r, response->node_id, &a);
    arena_free(&a);
}

static void find_coordinator(void *arg)
{
    struct group_request *r = arg;
    struct wire_find_coordinator_request request = wire_find_coordinator_request_default;
    request.key = r->group;
    call(r, gateway_node_id(r->exchange->gateway), WIRE_FIND_COORDINATOR, FIND_VERSION, &request,
         on_found);
}

void group_request_start(struct group_request *r)
{
    r->deadline_ms = gateway_now_ms(r->exchange->gateway) + TIMEOUT_MS;
    find_coordinator(r);
}

void group_request_cancel(struct group_request *r)
{
    if (r->call != NULL)
        gateway_call_cancel(r->call);
    r->call = NULL;
    if (gateway_timer_is_running(&r->timer))
        gateway_timer_stop(r->exchange->gateway, &r->timer);
}
