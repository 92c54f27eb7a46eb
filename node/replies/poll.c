#include "replies/poll.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/schemas/subjects.h"

enum { FETCH_VERSION = 13, LIST_VERSION = 6 };

/* One request. Its response has the partitions in the same order. */
struct poll_call {
    struct poll *poll;
    struct gateway_call *call;
    int32_t node;
    bool is_lookup;
    struct poll_item **item;
    size_t n, cap;
    struct buf *frame;
};

void poll_add(struct poll *p, struct poll_item item)
{
    ASSERT(p->calls_n == 0);
    MEM_ROOM(p->item, p->n, p->cap, 16);
    p->item[p->n++] = item;
}

bool poll_take_batch(struct slice *records, struct wire_batch *out)
{
    if (wire_batch_parse(*records, out, NULL) != 0)
        return false;
    *records = slice_from(*records, out->bytes.n);
    return true;
}

/* ---- Responses ---- */

static void take_fetched(const struct poll *p, struct poll_item *item,
                         const struct wire_fetch_response_partition *got)
{
    bool is_deleted =
        got->error_code == WIRE_E_OFFSET_OUT_OF_RANGE && item->offset < got->log_start_offset;
    if (got->error_code != 0 && !is_deleted) {
        item->fault = wire_error_name(got->error_code);
    } else if (got->schemas_revision > view_schemas_revision(p->view, item->topic)) {
        item->fault = "its newest schema has not reached this node yet";
    } else {
        item->fault = NULL;
        item->got = *got;
        item->got.aborted_transactions_n = item->got.withheld_n = 0;
    }
}

static void take_fetch_response(struct poll_call *c, const struct wire_fetch_response *r)
{
    size_t at = 0;
    for (int32_t i = 0; i < r->responses_n; i++) {
        const struct wire_fetch_response_topic *t = &r->responses[i];
        for (int32_t k = 0; k < t->partitions_n && at < c->n; k++, at++)
            if (t->partitions[k].partition_index == c->item[at]->partition &&
                memcmp(t->topic_id, c->item[at]->topic->id.bytes, sizeof t->topic_id) == 0)
                take_fetched(c->poll, c->item[at], &t->partitions[k]);
    }
}

static void take_offsets(struct poll_call *c, const struct wire_list_offsets_response *r)
{
    for (size_t i = 0; (int32_t)i < r->topics_n && i < c->n; i++) {
        const struct wire_list_offsets_response_partition *got = r->topics[i].partitions;
        if (r->topics[i].partitions_n != 1 || got->partition_index != c->item[i]->partition)
            continue;
        c->item[i]->fault = got->error_code ? wire_error_name(got->error_code) : NULL;
        c->item[i]->found = got->offset;
    }
}

static void on_response(void *arg, const struct call_result *result)
{
    struct poll_call *c = arg;
    struct poll *p = c->poll;
    c->call = NULL;
    if (result->status == CALL_OK && c->is_lookup) {
        take_offsets(c, result->response);
    } else if (result->status == CALL_OK) {
        c->frame = buf_ref(result->frame);
        take_fetch_response(c, result->response);
    }
    if (--p->waiting_n == 0)
        p->done(p->arg);
}

/* ---- Requests ---- */

static const struct view_partition *partition_of(const struct poll_item *item)
{
    return &item->topic->partition[item->partition];
}

static void send_call(struct poll_call *c, int16_t api_key, int16_t version, const void *body)
{
    struct gateway *g = c->poll->gateway;
    struct call_request request = {.caller = gateway_own_caller(g),
                                   .node = c->node,
                                   .api_key = api_key,
                                   .version = version,
                                   .body = body,
                                   .timeout_ms = POLL_TIMEOUT_MS};
    c->call = gateway_call(g, &request, on_response, c);
}

static void send_fetch(struct poll_call *c, int32_t max_bytes)
{
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition *p = mem_alloc(c->n * sizeof *p);
    struct wire_fetch_request_topic *t = NULL;
    request.topics = mem_alloc(c->n * sizeof *request.topics);
    request.topics_n = 0;
    request.max_bytes = max_bytes;
    request.reports_state = true;
    for (size_t i = 0; i < c->n; i++) {
        const struct poll_item *item = c->item[i];
        if (!t || item->topic != c->item[i - 1]->topic) {
            t = &request.topics[request.topics_n++];
            *t = (struct wire_fetch_request_topic){.partitions = &p[i]};
            memcpy(t->topic_id, item->topic->id.bytes, sizeof t->topic_id);
        }
        p[i] = wire_fetch_request_partition_default;
        p[i].partition = item->partition;
        p[i].fetch_offset = item->offset;
        p[i].current_leader_epoch = partition_of(item)->leader_epoch;
        p[i].partition_max_bytes = item->max_bytes;
        t->partitions_n++;
    }
    send_call(c, WIRE_FETCH, FETCH_VERSION, &request);
    mem_free(request.topics);
    mem_free(p);
}

static void send_lookup(struct poll_call *c)
{
    struct wire_list_offsets_request request = wire_list_offsets_request_default;
    struct wire_list_offsets_request_partition *p = mem_alloc(c->n * sizeof *p);
    request.topics = mem_alloc(c->n * sizeof *request.topics);
    request.topics_n = (int32_t)c->n;
    for (size_t i = 0; i < c->n; i++) {
        const struct poll_item *item = c->item[i];
        p[i] = (struct wire_list_offsets_request_partition){.partition_index = item->partition,
                                                            .current_leader_epoch =
                                                                partition_of(item)->leader_epoch,
                                                            .timestamp = item->lookup_ms};
        request.topics[i] = (struct wire_list_offsets_request_topic){
            .name = item->topic->name, .partitions = &p[i], .partitions_n = 1};
    }
    send_call(c, WIRE_LIST_OFFSETS, LIST_VERSION, &request);
    mem_free(request.topics);
    mem_free(p);
}

static void assign(struct poll *p, struct poll_item *item)
{
    struct poll_call wanted = {
        .poll = p, .node = partition_of(item)->leader, .is_lookup = item->lookup_ms != 0};
    item->fault = wanted.node < 0 ? "it has no leader" : "its leader does not respond";
    if (wanted.node < 0)
        return;
    struct poll_call *c = p->call;
    while (c < p->call + p->calls_n && (c->node != wanted.node || c->is_lookup != wanted.is_lookup))
        c++;
    if (c == p->call + p->calls_n)
        p->call[p->calls_n++] = wanted;
    if (c->n == c->cap) {
        c->cap = 2 * c->cap + 16;
        c->item = mem_realloc(c->item, c->cap * sizeof(struct poll_item *));
    }
    c->item[c->n++] = item;
}

void poll_send(struct poll *p, int32_t max_bytes)
{
    ASSERT(p->calls_n == 0 && !p->call);
    p->call = mem_zalloc(p->n + 1, sizeof *p->call);
    p->rounds++;
    for (size_t i = 0; i < p->n; i++)
        assign(p, &p->item[(p->rounds + i) % p->n]);
    p->waiting_n = p->calls_n;
    for (size_t i = 0; i < p->calls_n; i++) {
        if (p->call[i].is_lookup)
            send_lookup(&p->call[i]);
        else
            send_fetch(&p->call[i], max_bytes);
    }
    if (p->calls_n == 0)
        gateway_timer_start(p->gateway, &p->timer, 0, p->done, p->arg);
}

void poll_clear(struct poll *p)
{
    gateway_timer_stop(p->gateway, &p->timer);
    for (size_t i = 0; i < p->calls_n; i++) {
        if (p->call[i].call)
            gateway_call_cancel(p->call[i].call);
        if (p->call[i].frame)
            buf_unref(p->call[i].frame);
        mem_free(p->call[i].item);
    }
    mem_free(p->call);
    mem_free(p->item);
    p->call = NULL;
    p->item = NULL;
    p->n = p->cap = p->calls_n = 0;
}
