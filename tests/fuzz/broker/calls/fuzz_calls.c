/* Calls and responses from another node, with any payloads, against a whole broker in the
 * deterministic world, which checks its invariants after each step. Every call must be answered.
 * The input is a sequence of: form and kind (3 and 5 bits), length, payload. In a payload, the
 * strings in `placeholder` stand for the IDs of the topic "t", of its object store and of a retry
 * topic. */
#include "../../steps.h"
#include "harness/client.h"
#include "harness/inside.h"

#include "broker/partitions/partition.h"
#include "broker/partitions/repair/repair_peer.h"
#include "broker/queues/copies.h"
#include "broker/waiting_call.h"

#define TOPIC(partitions)                                                                          \
    "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"f\",\"value\":{\"format\":\"bytes\"},"          \
    "\"mode\":\"quarantine\",\"attachments\":{\"max_size\":\"1MiB\",\"unused\":\"1s\"},"           \
    "\"once\":{\"header\":\"id\",\"window\":\"1h\",\"replay\":\"topic\"},"                         \
    "\"retry\":[\"1s\"],\"replicas\":1,\"partitions\":" #partitions "}"

enum { PEER = 2, CALLS_MAX = 32, TIMEOUT_MS = 50, AWAIT_MS = 3000, ANSWER_MS = 60000 };

enum form {
    CALL,
    ONE_WAY,
    RESPONSE,     /* to the broker's next call of this kind */
    RAW_RESPONSE, /* likewise, but for PEER the payload is all that follows the correlation ID */
    PAUSE,        /* for as many milliseconds as the kind's number */
};
static const enum form forms[8] = {CALL,     ONE_WAY,      CALL,  ONE_WAY,
                                   RESPONSE, RAW_RESPONSE, PAUSE, CALL};

static const char *const placeholder[][2] = {{"<ID of a topic.>", "t"},
                                             {"<ID of a store.>", "t.objects"},
                                             {"<ID of retries.>", "t.retry-1.g"}};

static struct world *world;
static uint64_t peer;
static struct slice awaited; /* the response that has yet to be given */

/* ---- the setup ---- */

static void produce(const char *id)
{
    struct wire_record_header header = {SLICE_LIT("id"), slice_str(id)};
    struct client_record record = {.value = SLICE_LIT("{}"), .header = &header, .headers_n = 1};
    struct bytes batch = {0};
    client_batch(world, &CLIENT_PRODUCER_NONE, &record, 1, &batch);
    client_send_batch(world, world_connect(world), "t", 0, bytes_slice(&batch), -1, 9);
    bytes_free(&batch);
}

static void decide(struct request *r)
{
    struct result *out = world_request(world, r);
    ASSERT(out->code == ERR_OK);
    result_free(out);
    mem_free(out);
}

static void add_peer(void)
{
    struct request *r = request_new(REQUEST_NODE_REGISTER);
    r->registration.node = (struct view_node){.id = PEER,
                                              .kafka_host = SLICE_LIT("node2.example"),
                                              .kafka_port = 9092,
                                              .replica_host = SLICE_LIT("node2.example"),
                                              .replica_port = 9392,
                                              .role = SLICE_LIT("voter"),
                                              .state = SLICE_LIT("active"),
                                              .raft_id = PEER,
                                              .incarnation = PEER};
    decide(r);
    r = request_new(REQUEST_NODE_UNFENCE);
    r->node.id = PEER;
    r->node.broker_epoch = view_node_by_id(world_broker(world)->view, PEER)->broker_epoch;
    decide(r);
}

static void connect_peer(void)
{
    peer = world_connect_as_node(world, PEER);
    world_expect_any(world, peer);
}

/* The broker leads every partition, and the first one of "t" has a record. */
static void set_up(void)
{
    /* An object index needs more room than the usual journal has. */
    world = world_new(
        &(struct world_options){.seed = 1, .groups_partitions = 1, .large_journal = true});
    world_call(world, world_connect(world), WIRE_FIND_COORDINATOR, 0,
               &wire_find_coordinator_request_default);
    world_apply(world, "[{\"kind\":\"Team\",\"name\":\"f\"},"
                       "{\"kind\":\"Quota\",\"name\":\"q\",\"principal\":\"team:f\","
                       "\"storage\":\"1MiB\"},"
                       "{\"kind\":\"Producer\",\"name\":\"p\",\"team\":\"f\",\"topics\":[\"*\"],"
                       "\"principals\":[\"anonymous\"]}," TOPIC(1) "]");
    client_create_topic(world, world_connect(world), "t.retry-1.g", 1);
    produce("a");
    world_run_ms(world, TIMEOUT_MS);
    struct partition *p = topic_by_name(world_broker(world), SLICE_LIT("t"))->partition[0];
    ASSERT(p->high_watermark == 1);
    p->handed_over = true; /* so that it accepts PEER_CALL_QUEUE_ACKS */
    add_peer();
    connect_peer();
}

static void put_ids(struct bytes *payload)
{
    for (size_t i = 0; i < sizeof placeholder / sizeof *placeholder; i++) {
        struct topic_id id = topic_by_name(world_broker(world), slice_str(placeholder[i][1]))->id;
        for (size_t at = 0; at + sizeof id <= payload->n; at++)
            if (memcmp(payload->p + at, placeholder[i][0], sizeof id) == 0)
                memcpy(payload->p + at, &id, sizeof id);
    }
}

static bool is_about_ids(enum peer_call_kind kind)
{
    return kind == PEER_CALL_ONCE || kind == PEER_CALL_ONCE_QUERIES || kind == PEER_CALL_ONCE_PAGE;
}

static void add_partition(void)
{
    world_apply(world, "[" TOPIC(2) "]"); /* PEER gets it */
}

/* ---- calls ---- */

static void call(enum form form, enum peer_call_kind kind, int32_t id, struct slice payload)
{
    struct wire_request_header header = {.api_key = WIRE_PEER_CALL,
                                         .api_version = PEER_CALL_VERSION,
                                         .correlation_id = form == ONE_WAY ? 0 : -id};
    struct bytes frame = {0};
    wire_begin_request(&frame, &header);
    bytes_add_be16(&frame, (uint16_t)kind);
    bytes_add_be32(&frame, TIMEOUT_MS);
    bytes_add_slice(&frame, payload);
    world_send_bytes(world, peer, slice_from(bytes_slice(&frame), sizeof(uint32_t)));
    bytes_free(&frame);
    world_run_ms(world, 1);
    ASSERT(!world_closed(world, peer));
}

/* ---- responses ---- */

static void respond_locally(struct broker *b, struct peer_incoming *in)
{
    peer_reply(b, in, 0, awaited);
    awaited = SLICE_NULL;
}

static void respond_as_peer(enum form form, enum peer_call_kind kind)
{
    const struct idmap *pending = &world_broker(world)->peers.pending;
    const struct peer_call *c;
    size_t at = 0;
    do
        c = idmap_next(pending, &at);
    while (c && (c->kind != kind || c->node != PEER));
    if (!c)
        return;
    int32_t id = c->id;
    struct bytes frame = {0};
    bytes_add_be32(&frame, (uint32_t)-id);
    if (form == RESPONSE) {
        bytes_add_be16(&frame, 0);
        bytes_add_be32(&frame, (uint32_t)awaited.n);
    }
    bytes_add_slice(&frame, awaited);
    awaited = SLICE_NULL;
    world_event(world, &(struct event){.kind = EVENT_PEER_RESPONSE,
                                       .node = PEER,
                                       .frame = buf_from(frame.p, frame.n)});
    ASSERT(!idmap_get(pending, (uint64_t)id));
    bytes_free(&frame);
}

/* Erases the first record of "t". The keeper of its store then locates the garbage's chunks. */
static void erase(void)
{
    struct slice guard = SLICE_LIT("loses-records");
    struct erased_range range = {.max_timestamp = INT64_MAX / 2};
    struct erasure_partition partition = {.end = 1, .records = 1, .range = &range, .range_n = 1};
    struct erasure_topic topic = {.id = topic_by_name(world_broker(world), SLICE_LIT("t"))->id,
                                  .partition = &partition,
                                  .partitions_n = 1};
    struct request *r = request_new(REQUEST_ERASE);
    r->accept = (struct name_list){&guard, 1};
    r->erasure = (struct request_erasure){.topic = &topic, .topics_n = 1, .has_digest = true};
    decide(r);
}

static void provoke(enum peer_call_kind kind)
{
    if (is_about_ids(kind)) {
        add_partition();
        produce("b");
    } else if (kind == PEER_CALL_OBJECT_LOCATE) {
        erase();
    } else if (kind == PEER_CALL_POSITIONS) {
        world_kill(world);
        world_start(world, NULL);
        connect_peer();
    }
}

static void respond(enum form form, enum peer_call_kind kind, struct slice payload)
{
    provoke(kind);
    struct peer_calls *calls = &world_broker(world)->peers;
    peer_handler *const *real = calls->handlers;
    peer_handler *handlers[PEER_CALL_KINDS];
    memcpy(handlers, real, sizeof handlers);
    if (!is_about_ids(kind) && kind != PEER_CALL_TEAM_STORAGE)
        handlers[kind] = respond_locally;
    calls->handlers = handlers;
    awaited = payload;
    int64_t await_ms = AWAIT_MS + (kind == PEER_CALL_WAITING ? WAITING_EVERY_MS : 0);
    for (int64_t end_ms = world_now_ms(world) + await_ms;
         awaited.p && world_now_ms(world) < end_ms && world_step(world);)
        respond_as_peer(form, kind);
    calls->handlers = real;
}

/* The broker asks for no copy, because it has no damage and no redriven letters. */
static void decode_response(struct slice payload)
{
    struct copy_response copy;
    for (struct queue_copy_iter it = {.batches = payload}; queue_copy_next(&it);)
        ASSERT(it.origin >= 0);
    ASSERT(repair_peer_decode(0, payload, &copy));
    ASSERT(!copy.batches.p || slice_end(copy.batches) == slice_end(payload));
}

static void play(uint8_t what, int32_t id, struct slice text)
{
    enum form form = forms[what >> 5];
    enum peer_call_kind kind = (enum peer_call_kind)((what & 31) % PEER_CALL_KINDS);
    struct bytes payload = {0};
    bytes_add_slice(&payload, text);
    put_ids(&payload);
    if (form == PAUSE) {
        world_run_ms(world, what & 31);
    } else if (form < RESPONSE) {
        if (is_about_ids(kind))
            add_partition();
        call(form, kind, id, bytes_slice(&payload));
    } else if (payload.n > 0) {
        decode_response(text);
        respond(form, kind, bytes_slice(&payload));
    }
    bytes_free(&payload);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    set_up();
    struct slice rest = slice_of(data, size);
    struct fuzz_step step;
    for (int32_t id = 1; id <= CALLS_MAX && fuzz_take_step(&rest, &step); id++)
        play(step.kind, id, step.payload);
    int64_t end_ms = world_now_ms(world) + ANSWER_MS;
    do {
        ASSERT(world_now_ms(world) < end_ms);
        world_run_ms(world, INT64_C(2) * TIMEOUT_MS);
    } while (world_broker(world)->peers.served.n > 0);
    world_free(world);
    return 0;
}
