#include "events/read/fetch.h"

#include "base/check.h"
#include "base/mem.h"
#include "catalogue/schemas/subjects.h"
#include "events/loop/shared.h"
#include "events/read/limits.h"

#include <stdatomic.h>
#include <stdio.h>

enum {
    FETCH_VERSION = 13,
    POLL_WAIT_MS = 5000,
    DOWNLOAD_WAIT_MS = 500, /* of a long poll that waits for the tier */
    SLACK_MS = 4000,        /* until a response is overdue */
    FETCHES_PER_NODE = 4,   /* of each kind */
    PROMPT_DEMANDS_MAX = 2000,
    RESPONSE_BYTES = 4 << 20,
    PARTITION_MIN_BYTES = 8 << 10,
    PARTITION_MAX_BYTES = 256 << 10,
    EXPANSION = 4,                /* how much larger than its fetch a chunk may be */
    DECODED_MAX_BYTES = 32 << 20, /* of one response; the rest is fetched again */
    SWEEP_MS = 1000,
};

/* One request that is under way. The response lists its partitions in the order of the demands. */
struct read_fetch {
    struct read_fetcher *fetcher;
    struct gateway_call *call;
    int32_t node;
    bool waits;
    uint64_t view_version; /* when it was sent */
    struct feed_demand **demand;
    size_t n, cap;
    LIST_ENTRY(read_fetch) link;
};

static const struct read_topic *topic_of(const struct feed_demand *d)
{
    return d->feed->owner;
}

static int32_t leader_of(const struct feed_demand *d)
{
    const struct view_topic *t = topic_of(d)->topic;
    return t != NULL ? t->partition[d->feed->partition].leader : -1;
}

static int32_t leader_epoch_of(const struct feed_demand *d)
{
    const struct view_topic *t = topic_of(d)->topic;
    return t != NULL ? t->partition[d->feed->partition].leader_epoch : -1;
}

/* After a failure, readers must learn at once that the partition is available again. */
static bool may_wait(const struct feed_demand *d)
{
    return (d->waits || d->is_downloading) && !d->failed;
}

/* A merge needs a chunk of every partition, so chunks are small if there are many. */
static int32_t partition_bytes(const struct feed_demand *d)
{
    int32_t share = RESPONSE_BYTES / topic_of(d)->feeds_n;
    return share < PARTITION_MIN_BYTES   ? PARTITION_MIN_BYTES
           : share > PARTITION_MAX_BYTES ? PARTITION_MAX_BYTES
                                         : share;
}

static _Atomic unsigned *fetches_of_all_loops(const struct read_fetcher *f, int32_t node,
                                              bool waits)
{
    return &gateway_shared(f->gateway)->fetches_n[node % GATEWAY_LEADER_BUCKETS][waits];
}

static void fetch_free(struct read_fetch *fetch)
{
    --*fetches_of_all_loops(fetch->fetcher, fetch->node, fetch->waits);
    LIST_REMOVE(fetch, link);
    mem_free(fetch->demand);
    mem_free(fetch);
}

static void fetch_cancel(struct read_fetch *fetch)
{
    ASSERT(fetch->call != NULL);
    gateway_call_cancel(fetch->call);
    for (size_t i = 0; i < fetch->n; i++)
        feed_demand_again(fetch->demand[i]);
    fetch_free(fetch);
}

/* Exchanges the state of the cache with the node's other loops. */
static void share_cache(struct read_fetcher *f)
{
    struct gateway_shared *node = gateway_shared(f->gateway);
    struct feeds *own = &f->feeds;
    size_t change = own->cache_bytes - f->shared_cache_bytes; /* modulo its range */
    uint64_t added = own->clock_bytes - f->shared_clock_bytes;
    own->others_bytes = atomic_fetch_add(&node->cache_bytes, change) - f->shared_cache_bytes;
    own->clock_bytes = atomic_fetch_add(&node->cache_added_bytes, added) + added;
    f->shared_cache_bytes = own->cache_bytes;
    f->shared_clock_bytes = own->clock_bytes;
}

/* ---- responses ---- */

/* A former leader lacks the records that a client has read from its successor. Its response looks
 * like a truncation, and moving the cursor back would repeat those records, or skip them if it goes
 * backward. */
static bool may_be_from_former_leader(struct read_fetcher *f, struct feed_demand *d,
                                      const struct wire_fetch_response_partition *p)
{
    int64_t now_ms = gateway_now_ms(f->gateway);
    bool lacks_epoch = d->reader_epoch > d->leader_epoch;
    bool ends_early = p->error_code == WIRE_E_OFFSET_OUT_OF_RANGE ||
                      p->diverging_epoch.end_offset >= 0 || (lacks_epoch && p->records.n == 0);
    if (!ends_early || d->at.offset < p->log_start_offset)
        return false;
    if (!gateway_view_is_confirmed(f->gateway))
        return true;
    if (!lacks_epoch && d->at.epoch <= d->leader_epoch)
        return false;
    d->ahead_since_ms = d->ahead_since_ms ? d->ahead_since_ms : now_ms;
    return now_ms - d->ahead_since_ms < GATEWAY_VIEW_DELAY_MS;
}

static void note_trouble(struct read_fetch *fetch, const struct feed_demand *d,
                         const struct wire_fetch_response_partition *p)
{
    struct read_fetcher *f = fetch->fetcher;
    bool lacks_records =
        p->error_code == 0 ? p->records.n == 0 : p->error_code == WIRE_E_KAFKA_STORAGE_ERROR;
    if (d->at.offset < d->feed->tiered_end && lacks_records)
        (void)snprintf(f->why, sizeof f->why,
                       "node %d does not get its records from the tier store", fetch->node);
    else if (p->error_code != 0 && p->error_code != WIRE_E_OFFSET_OUT_OF_RANGE)
        (void)snprintf(f->why, sizeof f->why, "node %d responds with %s", fetch->node,
                       wire_error_name(p->error_code));
    else if (p->unconfirmed_end > 0)
        (void)snprintf(f->why, sizeof f->why, "its new leader waits for the other replicas");
}

/* The records were read before a mask or an erasure took effect. Unless the request is as old, the
 * leader is behind this node. */
static void await_leaders_view(struct read_fetch *fetch, struct feed_demand *d, int64_t now_ms)
{
    if (fetch->view_version >= topic_of(d)->least_version) {
        (void)snprintf(fetch->fetcher->why, sizeof fetch->fetcher->why,
                       "the topic's last change has not reached node %d yet", fetch->node);
        d->not_before_ms = now_ms + FEED_RETRY_MS;
    }
    feed_demand_again(d);
}

/* Returns the number of demands that the response has settled. */
static size_t take_response(struct read_fetch *fetch, const struct wire_fetch_response *response)
{
    struct read_fetcher *f = fetch->fetcher;
    int64_t now_ms = gateway_now_ms(f->gateway);
    size_t at = 0, decoded = 0;
    for (int32_t i = 0; i < response->responses_n; i++) {
        const struct wire_fetch_response_topic *t = &response->responses[i];
        for (int32_t k = 0; k < t->partitions_n && at < fetch->n; k++, at++) {
            const struct wire_fetch_response_partition *p = &t->partitions[k];
            struct feed_demand *d = fetch->demand[at];
            if (p->partition_index != d->feed->partition ||
                memcmp(t->topic_id, topic_of(d)->id.bytes, sizeof t->topic_id) != 0)
                return at;
            note_trouble(fetch, d, p);
            if (decoded > DECODED_MAX_BYTES || leader_of(d) != fetch->node ||
                leader_epoch_of(d) != d->leader_epoch) {
                feed_demand_again(d);
            } else if (p->records.n > 0 &&
                       (uint64_t)response->catalogue_version < topic_of(d)->least_version) {
                await_leaders_view(fetch, d, now_ms);
            } else if (may_be_from_former_leader(f, d, p)) {
                (void)snprintf(f->why, sizeof f->why,
                               "the cursor is ahead of node %d, which may no longer be the leader",
                               fetch->node);
                feed_demand_failed(d, now_ms);
            } else if (p->records.n > 0 &&
                       p->schemas_revision >
                           view_schemas_revision(topic_of(d)->view, topic_of(d)->topic)) {
                (void)snprintf(f->why, sizeof f->why,
                               "its newest schema has not reached this node yet");
                feed_demand_failed(d, now_ms);
            } else {
                d->history = view_history(topic_of(d)->topic, d->feed->partition);
                decoded += feed_demand_done(d, p, (size_t)partition_bytes(d) * EXPANSION, now_ms);
            }
        }
    }
    return at;
}

static void on_response(void *arg, const struct call_result *result)
{
    struct read_fetch *fetch = arg;
    struct read_fetcher *f = fetch->fetcher;
    share_cache(f);
    size_t at = result->status == CALL_OK ? take_response(fetch, result->response) : 0;
    if (result->status != CALL_OK)
        (void)snprintf(f->why, sizeof f->why, "%s", result->why);
    for (; at < fetch->n; at++)
        feed_demand_failed(fetch->demand[at], gateway_now_ms(f->gateway));
    fetch_free(fetch);
    f->fetched(f);
}

/* ---- requests ---- */

/* If the records are cached, only the state of the log is needed, and 0 gets no batch. But only a
 * batch ends a long poll, or shows that a leader has records of an epoch that the view lacks. */
static int32_t wanted_bytes(const struct read_fetch *fetch, const struct feed_demand *d)
{
    if (!feed_chunk_after(d->feed, d->at))
        return partition_bytes(d);
    return fetch->waits || d->reader_epoch > d->leader_epoch ? 1 : 0;
}

static void fetch_send(struct read_fetch *fetch)
{
    ASSERT(fetch->call == NULL && fetch->n > 0);
    struct gateway *g = fetch->fetcher->gateway;
    struct wire_fetch_request request = wire_fetch_request_default;
    struct wire_fetch_request_partition *p = mem_alloc(fetch->n * sizeof *p);
    struct wire_fetch_request_topic *t = NULL;
    request.topics = mem_alloc(fetch->n * sizeof *request.topics);
    request.topics_n = 0;
    request.max_wait_ms = fetch->waits ? POLL_WAIT_MS : 0;
    for (size_t i = 0; i < fetch->n; i++) {
        struct feed_demand *d = fetch->demand[i];
        if (t == NULL || topic_of(d) != topic_of(fetch->demand[i - 1])) {
            t = &request.topics[request.topics_n++];
            *t = wire_fetch_request_topic_default;
            memcpy(t->topic_id, topic_of(d)->id.bytes, sizeof t->topic_id);
            t->partitions = &p[i];
            t->partitions_n = 0;
        }
        p[i] = wire_fetch_request_partition_default;
        p[i].partition = d->feed->partition;
        p[i].fetch_offset = d->at.offset;
        p[i].current_leader_epoch = d->leader_epoch = leader_epoch_of(d);
        p[i].last_fetched_epoch = d->at.epoch;
        p[i].as_uncleared = topic_of(d)->is_masked;
        p[i].partition_max_bytes = wanted_bytes(fetch, d);
        t->partitions_n++;
        if (fetch->waits && d->is_downloading)
            request.max_wait_ms = DOWNLOAD_WAIT_MS;
    }
    request.min_bytes = 1;
    request.max_bytes = RESPONSE_BYTES;
    request.isolation_level = 1;
    request.reports_state = true;
    fetch->view_version = gateway_view(g)->version;
    struct call_request call = {.caller = gateway_own_caller(g),
                                .node = fetch->node,
                                .api_key = WIRE_FETCH,
                                .version = FETCH_VERSION,
                                .body = &request,
                                .timeout_ms = request.max_wait_ms + SLACK_MS,
                                .waits = fetch->waits};
    fetch->call = gateway_call(g, &call, on_response, fetch);
    gateway_count(g, GATEWAY_READ_FETCHES, 1);
    mem_free(request.topics);
    mem_free(p);
}

/* Finds the unsent request for this node and kind, or starts one. NULL: too many are under way. A
 * long poll never waits for others, which may last for seconds: it replaces the smallest. */
static struct read_fetch *fetch_for(struct read_fetcher *f, int32_t node, bool waits)
{
    struct read_fetch *fetch, *smallest = NULL;
    size_t n = 0;
    for (fetch = LIST_FIRST(&f->fetches); fetch != NULL; fetch = LIST_NEXT(fetch, link)) {
        if (fetch->node != node || fetch->waits != waits)
            continue;
        if (fetch->call == NULL && (waits || fetch->n < PROMPT_DEMANDS_MAX))
            return fetch;
        smallest = smallest == NULL || fetch->n < smallest->n ? fetch : smallest;
        n++;
    }
    /* No loop waits for another. With a single long poll, each new demand would replace it. */
    _Atomic unsigned *all_n = fetches_of_all_loops(f, node, waits);
    bool is_full = smallest != NULL && *all_n >= FETCHES_PER_NODE;
    if (is_full && !waits)
        return NULL;
    if (is_full && n >= GATEWAY_LOOP_POLLS) {
        gateway_call_cancel(smallest->call);
        smallest->call = NULL;
        return smallest;
    }
    ++*all_n;
    fetch = MEM_NEW(struct read_fetch);
    *fetch = (struct read_fetch){.fetcher = f, .node = node, .waits = waits};
    LIST_INSERT_HEAD(&f->fetches, fetch, link);
    return fetch;
}

/* Returns whether a demand must be looked at again after FEED_RETRY_MS. */
static bool send_demands(struct read_fetcher *f, int64_t now_ms)
{
    bool delayed = false, failed = false;
    for (struct feed_demand *d = TAILQ_FIRST(&f->feeds.unsent), *next; d != NULL; d = next) {
        next = TAILQ_NEXT(d, in_unsent);
        struct read_fetch *fetch = NULL;
        if (d->not_before_ms > now_ms) {
            delayed = true;
        } else if (leader_of(d) < 0) {
            (void)snprintf(f->why, sizeof f->why, "partition %d has no leader", d->feed->partition);
            feed_demand_send(d);
            feed_demand_failed(d, now_ms); /* puts it back before `next` */
            failed = true;
        } else if ((fetch = fetch_for(f, leader_of(d), may_wait(d))) != NULL) {
            if (fetch->n == fetch->cap) {
                fetch->cap = 2 * fetch->cap + 8;
                fetch->demand =
                    mem_realloc(fetch->demand, fetch->cap * sizeof(struct feed_demand *));
            }
            fetch->demand[fetch->n++] = d;
            feed_demand_send(d);
        }
    }
    for (struct read_fetch *fetch = LIST_FIRST(&f->fetches); fetch; fetch = LIST_NEXT(fetch, link))
        if (fetch->call == NULL)
            fetch_send(fetch);
    return delayed || failed;
}

/* ---- topics ---- */

static struct slice id_key(const struct topic_id *id)
{
    return slice_of(id->bytes, sizeof id->bytes);
}

static void topic_drop(struct read_fetcher *f, struct read_topic *t)
{
    LIST_REMOVE(t, link);
    (void)map_remove(&f->by_id[t->is_masked], id_key(&t->id));
    read_topic_free(t);
}

struct read_topic *read_fetcher_enter(struct read_fetcher *f, const struct topic_id *id,
                                      bool is_masked)
{
    struct read_topic *t = map_get(&f->by_id[is_masked], id_key(id));
    if (t == NULL) {
        t = read_topic_new(&f->feeds, gateway_view(f->gateway), id);
        if (is_masked)
            read_topic_mask(t);
        (void)map_put(&f->by_id[is_masked], id_key(id), t);
        LIST_INSERT_HEAD(&f->topics, t, link);
    }
    t->readers++;
    return t;
}

void read_fetcher_leave(struct read_fetcher *f, struct read_topic *t)
{
    ASSERT(t->readers > 0);
    t->readers--;
    t->used_ms = gateway_now_ms(f->gateway);
}

int64_t read_fetcher_work(struct read_fetcher *f)
{
    int64_t now_ms = gateway_now_ms(f->gateway);
    bool retries = send_demands(f, now_ms);
    share_cache(f);
    feeds_evict(&f->feeds, gateway_budget(gateway_shared(f->gateway), FEED_CACHE_BYTES), now_ms);
    for (struct read_topic *t = LIST_FIRST(&f->topics), *next; t != NULL; t = next) {
        next = LIST_NEXT(t, link);
        gateway_count(f->gateway, GATEWAY_READ_DECODED, (int64_t)t->decoder.decoded);
        t->decoder.decoded = 0;
        if (t->readers == 0 && now_ms - t->used_ms >= FEED_CACHE_MS && !read_topic_has_demands(t))
            topic_drop(f, t);
    }
    share_cache(f);
    return retries ? FEED_RETRY_MS : LIST_EMPTY(&f->topics) ? -1 : SWEEP_MS;
}

/* A former leader may be frozen, so its response is not awaited. */
void read_fetcher_view_changed(struct read_fetcher *f)
{
    for (struct read_topic *t = LIST_FIRST(&f->topics); t != NULL; t = LIST_NEXT(t, link))
        read_topic_update(t, &f->feeds, gateway_view(f->gateway));
    for (struct read_fetch *fetch = LIST_FIRST(&f->fetches), *next; fetch != NULL; fetch = next) {
        size_t i = 0;
        next = LIST_NEXT(fetch, link);
        while (i < fetch->n && leader_of(fetch->demand[i]) == fetch->node)
            i++;
        if (i < fetch->n)
            fetch_cancel(fetch);
    }
}

void read_fetcher_init(struct read_fetcher *f, struct gateway *g,
                       void (*fetched)(struct read_fetcher *f))
{
    *f = (struct read_fetcher){
        .gateway = g, .fetched = fetched, .why = "its leader does not respond"};
    feeds_init(&f->feeds);
    map_init(&f->by_id[0], gateway_seed(g));
    map_init(&f->by_id[1], gateway_seed(g));
}

void read_fetcher_free(struct read_fetcher *f)
{
    while (!LIST_EMPTY(&f->fetches))
        fetch_cancel(LIST_FIRST(&f->fetches));
    while (!LIST_EMPTY(&f->topics))
        topic_drop(f, LIST_FIRST(&f->topics));
    map_free(&f->by_id[0]);
    map_free(&f->by_id[1]);
    feeds_free(&f->feeds);
}
