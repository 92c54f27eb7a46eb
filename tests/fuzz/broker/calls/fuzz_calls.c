/* Calls from another node, with any payloads, against a whole broker in the deterministic world,
 * which checks its invariants after each step. The input is a sequence of: kind, length, payload.
 * In a payload, TOPIC_ID stands for the ID of the topic, which has two partitions and one record.
 */
#include "harness/client.h"

#include "base/check.h"
#include "base/codec.h"
#include "broker/peer_call.h"

#define TOPIC_ID "<ID of a topic.>"

enum { CALLS_MAX = 32, TIMEOUT_MS = 50 };

static void call(struct world *w, uint64_t peer, const struct topic_id *topic, uint8_t kind,
                 struct slice payload)
{
    struct bytes frame = {0};
    bytes_add_be16(&frame, WIRE_PEER_CALL);
    bytes_add_be16(&frame, PEER_CALL_VERSION);
    bytes_add_be32(&frame, UINT32_MAX); /* the correlation ID */
    bytes_add_be16(&frame, 0);          /* no principal */
    bytes_add_be16(&frame, kind % PEER_CALL_KINDS);
    bytes_add_be32(&frame, TIMEOUT_MS);
    bytes_add_slice(&frame, payload);
    for (size_t at = 0; at + sizeof *topic <= frame.n; at++)
        if (memcmp(frame.p + at, TOPIC_ID, sizeof *topic) == 0)
            memcpy(frame.p + at, topic, sizeof *topic);
    world_send_bytes(w, peer, bytes_slice(&frame));
    bytes_free(&frame);
    world_step(w);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct world *w = world_new(&(struct world_options){.seed = 1, .governance_off = true});
    uint64_t conn = world_connect(w);
    client_create_topic(w, conn, "t", 2);
    ASSERT(client_produce_text(w, conn, "t", 0, "x").error == 0);
    const struct view *v = world_view(w);
    struct topic_id topic = view_topic_by_name(v, SLICE_LIT("t"))->id;
    view_unref(v);
    uint64_t peer = world_connect_as_node(w, 2);
    world_expect_any(w, peer);
    struct slice rest = slice_of(data, size);
    for (int i = 0; i < CALLS_MAX && rest.n >= 2; i++) {
        size_t n = rest.p[1] < rest.n - 2 ? rest.p[1] : rest.n - 2;
        call(w, peer, &topic, rest.p[0], slice_of(rest.p + 2, n));
        rest = slice_from(rest, 2 + n);
    }
    world_run_ms(w, INT64_C(2) * TIMEOUT_MS);
    ASSERT(!world_closed(w, peer));
    world_free(w);
    return 0;
}
