/* Requests, time, a log that stalls and coordinators that change, as the input says. Invariants
 * hold after each step; each request is answered once. */
#include "base/check.h"
#include "base/mem.h"
#include "group/group.h"

enum { REQUESTS = 4096, BATCHES = 256, IDS = 16, ID_MAX = GROUP_MEMBER_ID_MAX_BYTES };

struct world {
    const uint8_t *at, *end;
    struct group_config config;
    struct group_shard *s;
    struct group_out out;
    struct arena a;
    bool waits[REQUESTS];
    uint64_t requests_n;
    struct bytes batch[BATCHES];
    int64_t batch_end[BATCHES];
    size_t batches_n, committed_n;
    int64_t log_end, now_ms;
    uint8_t id[IDS][ID_MAX]; /* heard of */
    size_t id_n[IDS];
    size_t ids;
};

static uint8_t next(struct world *w)
{
    return w->at < w->end ? *w->at++ : 0;
}

static struct slice pick_text(struct world *w)
{
    static const char *const texts[] = {"", "a", "b", "consumer", "range", "connect", "rr", "grp"};
    return slice_str(texts[next(w) % 8]);
}

static struct slice pick_bytes(struct world *w)
{
    size_t n = next(w) % 24u, left = (size_t)(w->end - w->at);
    n = n < left ? n : left;
    struct slice bytes = slice_of(n ? w->at : (const uint8_t *)"", n);
    w->at += n;
    return bytes;
}

static struct slice pick_id(struct world *w)
{
    uint8_t i = next(w);
    if (i >= 0xf0 || w->ids == 0)
        return pick_text(w);
    i = (uint8_t)(i % (w->ids < IDS ? w->ids : IDS));
    return slice_of(w->id[i], w->id_n[i]);
}

static struct slice pick_instance(struct world *w)
{
    uint8_t b = next(w);
    return b < 160   ? SLICE_NULL
           : b < 200 ? SLICE_LIT("i")
           : b < 240 ? SLICE_LIT("j")
                     : pick_text(w);
}

static struct slice pick_group(struct world *w)
{
    uint8_t b = next(w);
    return b < 200 ? SLICE_LIT("g") : b < 250 ? SLICE_LIT("h") : pick_text(w);
}

static void learn(struct world *w, struct slice id)
{
    if (id.n == 0 || id.n > ID_MAX)
        return;
    size_t i = w->ids++ % IDS;
    memcpy(w->id[i], id.p, id.n);
    w->id_n[i] = id.n;
}

static void hear(struct world *w, bool joins)
{
    for (size_t i = 0; i < w->out.n; i++) {
        ASSERT(w->out.reply[i].request < w->requests_n && w->waits[w->out.reply[i].request]);
        w->waits[w->out.reply[i].request] = false;
    }
    if (joins && w->out.n > 0) { /* the last one is of this join, if it was answered at once */
        const struct group_reply *r = &w->out.reply[w->out.n - 1];
        if (r->request == w->requests_n - 1)
            learn(w, ((const struct wire_join_group_response *)r->response)->member_id);
    }
    group_out_clear(&w->out);
}

static struct group_call call_of(struct world *w)
{
    w->waits[w->requests_n] = true;
    return (struct group_call){.request = w->requests_n++,
                               .version = (int16_t)(next(w) % 10),
                               .client_id = SLICE_LIT("c")};
}

static void do_join(struct world *w)
{
    struct wire_join_group_request_protocol p[4];
    struct wire_join_group_request req = wire_join_group_request_default;
    struct group_call call = call_of(w);
    uint8_t b = next(w);
    req.group_id = pick_group(w);
    req.member_id = b & 1 ? pick_id(w) : SLICE_LIT("");
    req.group_instance_id = pick_instance(w);
    req.session_timeout_ms = b & 2 ? 6000 : 5999 + next(w) * 1000;
    req.rebalance_timeout_ms = (next(w) - 1) * 500;
    req.protocol_type = b & 4 ? SLICE_LIT("consumer") : pick_text(w);
    req.protocols = p;
    req.protocols_n = b & 8 ? 1 : next(w) % 5;
    for (int i = 0; i < req.protocols_n; i++)
        p[i] = (struct wire_join_group_request_protocol){
            b & 16 && i == 0 ? SLICE_LIT("range") : pick_text(w), pick_bytes(w)};
    group_join(w->s, &call, &req, w->now_ms, &w->out);
}

static void do_sync(struct world *w)
{
    struct wire_sync_group_request_assignment a[4];
    struct wire_sync_group_request req = wire_sync_group_request_default;
    struct group_call call = call_of(w);
    req.group_id = pick_group(w);
    req.member_id = pick_id(w);
    req.group_instance_id = pick_instance(w);
    req.generation_id = next(w) % 8;
    if (call.version >= 5) {
        req.protocol_type = SLICE_LIT("consumer");
        req.protocol_name = SLICE_LIT("range");
    }
    req.assignments = a;
    req.assignments_n = next(w) % 5;
    for (int i = 0; i < req.assignments_n; i++)
        a[i] = (struct wire_sync_group_request_assignment){pick_id(w), pick_bytes(w)};
    group_sync(w->s, &call, &req, w->now_ms, &w->out);
}

static void do_heartbeat(struct world *w)
{
    struct wire_heartbeat_request req = wire_heartbeat_request_default;
    req.group_id = pick_group(w);
    req.member_id = pick_id(w);
    req.group_instance_id = pick_instance(w);
    req.generation_id = next(w) % 8;
    group_heartbeat(w->s, &req, w->now_ms);
}

static void do_leave(struct world *w)
{
    struct wire_leave_group_request_member m[3];
    struct wire_leave_group_request req = wire_leave_group_request_default;
    struct wire_leave_group_response resp;
    struct group_call call = {.version = (int16_t)(next(w) % 6)};
    req.group_id = pick_group(w);
    req.member_id = pick_id(w);
    req.members = m;
    req.members_n = next(w) % 4;
    for (int i = 0; i < req.members_n; i++)
        m[i] = (struct wire_leave_group_request_member){.member_id = pick_id(w),
                                                        .group_instance_id = pick_instance(w)};
    arena_reset(&w->a);
    group_leave(w->s, &call, &req, w->now_ms, &w->a, &resp, &w->out);
}

static void do_commit(struct world *w)
{
    struct group_commit_item item = {
        .topic = pick_text(w), .partition = next(w) % 3, .offset = next(w), .metadata = SLICE_NULL};
    struct group_commit c = {.group_id = pick_group(w),
                             .member_id = pick_id(w),
                             .group_instance_id = pick_instance(w),
                             .generation = next(w) % 8 - 1,
                             .item = &item,
                             .items_n = 1};
    struct group_call call = call_of(w);
    group_offset_commit(w->s, &call, &c, w->now_ms, &w->out);
}

static void do_delete(struct world *w)
{
    struct group_call call = call_of(w);
    if (next(w) & 1) {
        group_delete(w->s, &call, pick_group(w), w->now_ms, &w->out);
        return;
    }
    struct group_commit_item item = {.topic = pick_text(w), .partition = next(w) % 3};
    group_offset_delete(w->s, &call, pick_group(w), &item, 1, w->now_ms, &w->out);
}

static void do_log(struct world *w)
{
    uint8_t b = next(w);
    int32_t n;
    int64_t timestamp;
    if (b & 1)
        group_shard_rewrite(w->s);
    while (w->batches_n < BATCHES &&
           group_shard_take(w->s, w->now_ms, &w->batch[w->batches_n], &n, &timestamp)) {
        group_shard_appended(w->s, w->log_end);
        w->log_end += n;
        w->batch_end[w->batches_n++] = w->log_end;
    }
    if (b & 2 || w->committed_n == w->batches_n)
        return;
    w->committed_n = b & 4 ? w->committed_n + 1 : w->batches_n;
    group_shard_committed(w->s, w->batch_end[w->committed_n - 1], w->now_ms, &w->out);
}

static void load(struct world *w)
{
    struct err err;
    w->s = group_shard_new(&w->config, 0, w->now_ms);
    for (size_t i = 0; i < w->batches_n; i++)
        ASSERT(group_shard_load(w->s, bytes_slice(&w->batch[i]), &err) == 0);
    group_shard_loaded(w->s, w->now_ms);
}

static void end(struct world *w)
{
    group_shard_resign(w->s, &w->out);
    hear(w, false);
    for (uint64_t i = 0; i < w->requests_n; i++)
        ASSERT(!w->waits[i]);
    group_shard_free(w->s);
}

static void do_reload(struct world *w)
{
    end(w);
    size_t keep = next(w) & 1 ? w->batches_n : w->committed_n;
    while (w->batches_n > keep)
        bytes_free(&w->batch[--w->batches_n]);
    w->committed_n = keep;
    w->log_end = keep ? w->batch_end[keep - 1] : 0;
    w->config.seed++;
    load(w);
}

static void do_time(struct world *w)
{
    int64_t deadline_ms = group_shard_deadline_ms(w->s);
    uint8_t b = next(w);
    if (b < 128 && deadline_ms < INT64_MAX && deadline_ms > w->now_ms)
        w->now_ms = deadline_ms;
    else
        w->now_ms += b * 100;
    group_shard_tick(w->s, w->now_ms, &w->out);
    ASSERT(group_shard_deadline_ms(w->s) > w->now_ms);
}

/* The topics "a" and "b", with two partitions each. */
static uint64_t topics_version(const void *arg)
{
    return (uint64_t)((const struct world *)arg)->now_ms;
}

static size_t topics_count(const void *arg)
{
    return 1 + (size_t)((const struct world *)arg)->now_ms / 1000 % 2; /* "b" comes and goes */
}

static void topics_at(const void *arg, size_t i, struct group_topic *out)
{
    (void)arg;
    *out =
        (struct group_topic){.name = slice_of(&"ab"[i], 1), .id = {(uint8_t)i}, .partitions_n = 2};
}

static bool topics_find(const void *arg, struct slice name, struct group_topic *out)
{
    for (size_t i = 0; i < topics_count(arg); i++) {
        topics_at(arg, i, out);
        if (slice_eq(out->name, name))
            return true;
    }
    return false;
}

static void do_consumer_heartbeat(struct world *w)
{
    struct wire_consumer_group_heartbeat_request req =
        wire_consumer_group_heartbeat_request_default;
    struct wire_consumer_group_heartbeat_response resp;
    struct wire_consumer_group_heartbeat_request_topic owned = {.topic_id = {next(w) % 3}};
    struct slice names[2] = {pick_text(w), SLICE_LIT("a")};
    int32_t partition = next(w) % 4 - 1;
    uint8_t has = next(w);
    struct group_call call = call_of(w);
    owned.partitions = &partition;
    owned.partitions_n = 1;
    req.group_id = pick_group(w);
    req.member_id = pick_id(w);
    req.instance_id = pick_instance(w);
    req.member_epoch = has & 1 ? 0 : next(w) % 12 - 3;
    req.rebalance_timeout_ms = next(w) * 100 - 1;
    req.subscribed_topic_names = names;
    req.subscribed_topic_names_n = (has >> 1 & 3) - 1;
    req.subscribed_topic_regex = has & 8 ? pick_bytes(w) : SLICE_NULL;
    req.server_assignor = has & 16 ? pick_text(w) : SLICE_NULL;
    req.topic_partitions = &owned;
    req.topic_partitions_n = (has >> 5) % 3 - 1;
    arena_reset(&w->a);
    group_consumer_heartbeat(w->s, &call, &req, w->now_ms, &w->a, &resp, &w->out);
    learn(w, resp.member_id);
}

static void do_describe(struct world *w)
{
    struct wire_describe_groups_response_group g;
    arena_reset(&w->a);
    struct wire_consumer_group_describe_response_group consumers;
    struct slice id = pick_group(w);
    group_describe(w->s, id, &w->a, &g);
    group_consumer_describe(w->s, id, &w->a, &consumers);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static void (*const command[])(struct world * w) = {
        do_join,   do_join, do_sync,   do_sync,   do_time, do_heartbeat, do_leave,
        do_commit, do_log,  do_delete, do_reload, do_time, do_describe};
    struct world *w = MEM_NEW(struct world);
    w->at = data;
    w->end = data + size;
    w->config = group_config_default();
    w->config.members_max = 4;
    w->config.memory_max_bytes = 1 << 20;
    static const struct group_topics topics = {topics_version, topics_find, topics_count,
                                               topics_at};
    w->config.topics = &topics;
    w->config.topics_arg = w;
    w->now_ms = 1000;
    load(w);
    while (w->at < w->end && w->requests_n < REQUESTS) {
        uint8_t b = next(w);
        void (*run)(struct world * w) = (b & 0x60) == 0x60
                                            ? do_consumer_heartbeat
                                            : command[b % (sizeof command / sizeof *command)];
        run(w);
        hear(w, run == do_join);
        if (b & 0x80) {
            do_log(w);
            hear(w, false);
        }
        group_shard_check_invariants(w->s);
    }
    end(w);
    for (size_t i = 0; i < w->batches_n; i++)
        bytes_free(&w->batch[i]);
    group_out_free(&w->out);
    arena_free(&w->a);
    mem_free(w);
    return 0;
}
