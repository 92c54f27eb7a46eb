#include "events/read/parts.h"

#include "access/seen.h"
#include "base/map.h"
#include "base/mem.h"
#include "events/client/client.h"

enum { SLOTS = 4096, EVERY_MS = 60000, TIMEOUT_MS = 5000, PRODUCE_VERSION_WITH_NAMES = 9 };

struct noted {
    uint64_t hash;
    int64_t until_ms;
};

static void *open_slots(struct gateway *g)
{
    (void)g;
    return mem_zalloc(SLOTS, sizeof(struct noted));
}

static const struct gateway_service service = {.open = open_slots, .close = mem_free};

static void on_checked(void *arg, const struct call_result *result)
{
    struct noted *slot = arg;
    if (result->status != CALL_OK)
        slot->until_ms = 0;
}

void read_seen_note(struct gateway *g, const struct caller *c, struct access_need need,
                    struct slice name)
{
    if (caller_is_root(c) || c->via == CALLER_NAMED_TOKEN) /* these need no grant */
        return;
    if (name.n > ACCESS_SEEN_NAME_MAX)
        return;
    uint64_t seed =
        gateway_seed(g) + (uint64_t)need.resource * ACCESS_OPERATIONS_END + need.operation;
    uint64_t hash = hash_bytes(name, hash_bytes(caller_principal(c), seed));
    struct noted *slot = (struct noted *)gateway_service(g, &service) + hash % SLOTS;
    /* writ dev shows every denial. */
    if (slot->hash == hash && gateway_now_ms(g) < slot->until_ms && !gateway_view(g)->development)
        return;
    *slot = (struct noted){hash, gateway_now_ms(g) + EVERY_MS};
    /* Without partitions or a member, these requests only check the permission. */
    struct wire_describe_producers_request_topic read_topic = {.name = name};
    struct wire_describe_producers_request reading = {.topics = &read_topic, .topics_n = 1};
    struct wire_produce_request_topic written_topic = wire_produce_request_topic_default;
    struct wire_produce_request writing = wire_produce_request_default;
    struct wire_heartbeat_request heartbeat = wire_heartbeat_request_default;
    struct call_request call = {.caller = c,
                                .node = gateway_node_id(g),
                                .api_key = WIRE_DESCRIBE_PRODUCERS,
                                .body = &reading,
                                .timeout_ms = TIMEOUT_MS};
    if (need.resource == ACCESS_GROUP) {
        heartbeat.group_id = name;
        call.api_key = WIRE_HEARTBEAT;
        call.body = &heartbeat;
    } else if (need.operation == ACCESS_WRITE) {
        written_topic.name = name;
        writing.acks = 1;
        writing.topic_data = &written_topic;
        writing.topic_data_n = 1;
        call.api_key = WIRE_PRODUCE;
        call.version = PRODUCE_VERSION_WITH_NAMES;
        call.body = &writing;
    }
    gateway_call(g, &call, on_checked, slot);
}
