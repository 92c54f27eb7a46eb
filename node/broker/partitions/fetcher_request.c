/* Requests to leaders: Fetch v16 with a session (KIP-227). The leader keeps what each partition was
 * last asked with, so a request names only those of which something is new (f->stale), and those
 * that it is to forget. The first one of a connection names all. */
#include "broker/partitions/fetcher.h"
#include "broker/partitions/once/once_memory.h"

#include "base/minmax.h"

/* The partitions of a request, neighbours of one topic together. */
struct request_parts {
    struct wire_fetch_request *req;
    struct wire_fetch_request_partition *part;
    size_t n;
    struct wire_fetch_request_forgotten_topic *forgotten; /* one partition each */
};

static struct request_parts request_parts(struct broker *b, struct wire_fetch_request *req,
                                          size_t most, size_t forgotten_most)
{
    struct arena *a = &b->partitions.replica_arena;
    struct request_parts r = {.req = req};
    arena_reset(a);
    req->topics = arena_alloc(a, most * sizeof *req->topics);
    r.part = arena_alloc(a, most * sizeof *r.part);
    req->forgotten_topics_data = r.forgotten = arena_alloc(a, forgotten_most * sizeof *r.forgotten);
    return r;
}

/* asked_in: the first Fetch whose answer is about what is said here. */
static void request_add(const struct broker *b, struct request_parts *r, struct partition *p,
                        int32_t asked_in)
{
    struct wire_fetch_request *req = r->req;
    struct wire_fetch_request_topic *topic =
        req->topics_n > 0 ? &req->topics[req->topics_n - 1] : NULL;
    if (!topic || memcmp(topic->topic_id, p->topic->id.bytes, 16) != 0) {
        topic = &req->topics[req->topics_n++];
        *topic = wire_fetch_request_topic_default;
        memcpy(topic->topic_id, p->topic->id.bytes, 16);
        topic->partitions = &r->part[r->n];
    }
    topic->partitions_n++;
    struct wire_fetch_request_partition *out = &r->part[r->n++];
    int64_t end = plog_end_offset(p->log);
    if (!p->asked || p->told_end != end)
        p->asked_in = asked_in;
    fetcher_set_asked(p, true);
    *out = wire_fetch_request_partition_default;
    out->partition = p->index;
    out->current_leader_epoch = p->leader_epoch;
    out->fetch_offset = p->told_end = end;
    out->last_fetched_epoch = plog_last_epoch(p->log);
    out->log_start_offset = plog_start_offset(p->log);
    out->partition_max_bytes = copy_max_bytes(b, p);
    out->has_readers = b->now_ms < p->readers_until_ms;
    out->loads_ids = p->once && p->once->is_loading;
    out->drop_offset = p->drop.end;
    out->synced_offset = p->told_synced = plog_stable_offset(p->log);
}

static void request_forget(struct broker *b, struct request_parts *r, const uint8_t *topic_id,
                           int32_t index)
{
    int32_t *which = arena_alloc(&b->partitions.replica_arena, sizeof *which);
    struct wire_fetch_request_forgotten_topic *out =
        &r->forgotten[r->req->forgotten_topics_data_n++];
    *out = wire_fetch_request_forgotten_topic_default;
    memcpy(out->topic_id, topic_id, 16);
    *which = index;
    out->partitions = which;
    out->partitions_n = 1;
}

static bool may_ask(const struct partition *p)
{
    return !p->barred && p->fetch_again_ms == 0;
}

/* ---- what is new ---- */

static size_t stale_count(const struct fetcher *f)
{
    size_t n = 0;
    for (const struct partition *p = LIST_FIRST(&f->stale); p; p = LIST_NEXT(p, stale_link))
        n++;
    return n;
}

static void stale_clear(struct fetcher *f)
{
    while (!LIST_EMPTY(&f->stale))
        fetcher_untouch(LIST_FIRST(&f->stale));
    f->gone_n = 0;
}

static void request_fill_all(struct broker *b, struct fetcher *f, struct wire_fetch_request *req)
{
    struct request_parts r = request_parts(b, req, f->partitions_n, 0);
    for (struct partition *p = f->first; p; p = p->fetch_next) {
        if (may_ask(p))
            request_add(b, &r, p, f->correlation_id);
        else
            fetcher_set_asked(p, false);
    }
    req->session_id = req->session_epoch = 0;
}

static void request_fill_news(struct broker *b, struct fetcher *f, struct wire_fetch_request *req)
{
    size_t n = stale_count(f);
    struct request_parts r = request_parts(b, req, n, n + f->gone_n);
    for (struct partition *p = LIST_FIRST(&f->stale); p; p = LIST_NEXT(p, stale_link)) {
        if (may_ask(p)) {
            request_add(b, &r, p, f->correlation_id);
        } else if (p->asked) {
            fetcher_set_asked(p, false);
            request_forget(b, &r, p->topic->id.bytes, p->index);
        }
    }
    /* One that has come back since is named too: the leader forgets first. */
    for (size_t i = 0; i < f->gone_n; i++)
        request_forget(b, &r, f->gone[i].topic.bytes, f->gone[i].index);
    req->session_id = f->session_id;
    req->session_epoch = f->session_epoch;
    f->session_epoch = f->session_epoch == INT32_MAX ? 1 : f->session_epoch + 1;
}

/* ---- sending ---- */

static void request_send(struct broker *b, struct fetcher *f, const struct view_node *to,
                         struct wire_fetch_request *req)
{
    req->replica_state.replica_id = b->config.node_id;
    req->replica_state.replica_epoch = (int64_t)b->broker_epoch;
    req->full = store_is_full(b->store);
    struct wire_request_header h = {.api_key = WIRE_FETCH,
                                    .api_version = FETCH_VERSION,
                                    .correlation_id = f->correlation_id,
                                    .client_id = SLICE_LIT("writ-replica")};
    broker_peer_send(b, to, broker_request(b, &h, req))->no_answer = req->only_tells;
    b->metrics.replica_requests++;
}

void fetcher_tell(struct broker *b, struct fetcher *f, const struct view_node *to)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    struct request_parts r = request_parts(b, &req, stale_count(f), 0);
    for (struct partition *p = LIST_FIRST(&f->stale), *next; p; p = next) {
        next = LIST_NEXT(p, stale_link);
        bool news = p->asked && may_ask(p) && plog_stable_offset(p->log) > p->told_synced;
        if (!news)
            continue;
        fetcher_untouch(p);
        request_add(b, &r, p, f->correlation_id + 1);
    }
    if (r.n == 0)
        return;
    req.only_tells = true;
    request_send(b, f, to, &req);
}

void fetcher_send_empty(struct broker *b, struct fetcher *f, const struct view_node *to)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    f->sent[f->sent_n++] = (struct fetch_sent){
        .correlation_id = ++f->correlation_id,
        .sent_ms = b->now_ms,
        .deadline_ms = fetcher_link_deadline_ms(b, f),
        .full = true,
    };
    request_send(b, f, to, &req);
}

void fetcher_send(struct broker *b, struct fetcher *f, const struct view_node *to)
{
    struct wire_fetch_request req = wire_fetch_request_default;
    bool any = false;
    f->changed = false;
    for (const struct partition *p = f->first; p && !any; p = p->fetch_next)
        any = may_ask(p);
    if (!any)
        return;
    struct fetch_sent sent = {
        .correlation_id = ++f->correlation_id,
        .sent_ms = b->now_ms,
        .deadline_ms = fetcher_link_deadline_ms(b, f),
        .full = f->session_id == 0,
        .no_records = f->sent_n > 0,
    };
    if (sent.full)
        request_fill_all(b, f, &req);
    else
        request_fill_news(b, f, &req);
    stale_clear(f);
    int64_t max_bytes =
        min_i64(b->config.replica_fetch_max_bytes, (int64_t)store_room_max(b->store));
    req.max_wait_ms = sent.no_records ? 0 : (int32_t)b->config.replica_wait_ms;
    req.min_bytes = 1;
    req.max_bytes = sent.no_records || store_is_full(b->store) ? 0 : (int32_t)max_bytes;
    f->sent[f->sent_n++] = sent;
    request_send(b, f, to, &req);
}
