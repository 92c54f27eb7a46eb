#include "harness/cluster_calls.h"
#include "harness/cluster_plant.h"

#include "broker/partitions/produce.h"

enum {
    FRAME_LEAST_BYTES = 8, /* a real connection is closed on a shorter one */
    AT_PRINCIPAL = 8,      /* in a request; the kind follows it */
    LOST_PERCENT = 2,
    DELAYED_PERCENT = 8,
    REPEATED_PERCENT = 8,
    DELAY_US = 50000,
    LONG_DELAY_US = 6000000, /* beyond every call's deadline */
    LONG_DELAY_ONE_IN = 10,
};

struct delayed {
    uint64_t conn;
    int direction;
    int64_t at_us;
    struct buf *frame;
};

/* One cluster is played at a time, on one thread. */
static struct delayed *delayed;
static size_t delayed_n, delayed_cap;

void calls_close(void)
{
    while (delayed_n > 0)
        buf_unref(delayed[--delayed_n].frame);
    mem_free(delayed);
    delayed = NULL;
    delayed_cap = 0;
}

/* ---- the network ---- */

static void delay(struct cluster *c, const struct sim_conn *k, int direction, struct buf *frame)
{
    bool is_long = cluster_random(c, LONG_DELAY_ONE_IN) == 0;
    int64_t delay_us = cluster_between(c, 1, is_long ? LONG_DELAY_US : DELAY_US);
    MEM_ROOM(delayed, delayed_n, delayed_cap, 16);
    delayed[delayed_n++] = (struct delayed){k->id, direction, c->now_us + delay_us, frame};
    cluster_push(c, (struct item){.kind = ITEM_PUMP, .id = k->id}, delay_us);
}

static void count_request(struct cluster *c, struct slice frame)
{
    int16_t principal_n = (int16_t)be16_get(frame.p + AT_PRINCIPAL);
    const uint8_t *kind = frame.p + AT_PRINCIPAL + 2 + (principal_n > 0 ? principal_n : 0);
    c->result->calls++;
    c->result->call_kinds |= UINT64_C(1) << be16_get(kind) % 64;
}

void calls_carry(struct cluster *c, struct sim_conn *k, int direction, struct buf *frame)
{
    bool is_call = direction == TO_SERVER ? peer_is_call(buf_bytes(frame))
                                          : peer_is_response(buf_bytes(frame));
    ASSERT(frame->n >= FRAME_LEAST_BYTES);
    if (is_call && direction == TO_SERVER)
        count_request(c, buf_bytes(frame));
    bool faulty = is_call && c->options.modes & MODE_BIT(calls) && c->now_us < c->faults_end_us;
    uint64_t percent = faulty ? cluster_random(c, 100) : 100;
    c->result->call_faults += percent < LOST_PERCENT + DELAYED_PERCENT + REPEATED_PERCENT;
    if (percent < LOST_PERCENT) {
        buf_unref(frame);
    } else if (percent < LOST_PERCENT + DELAYED_PERCENT) {
        delay(c, k, direction, frame);
    } else {
        if (percent < LOST_PERCENT + DELAYED_PERCENT + REPEATED_PERCENT)
            delay(c, k, direction, buf_from(frame->data, frame->n));
        net_put(c, k, direction, frame);
    }
}

void calls_release(struct cluster *c, struct sim_conn *k)
{
    size_t kept = 0;
    for (size_t i = 0; i < delayed_n; i++) {
        if (delayed[i].conn == k->id && delayed[i].at_us <= c->now_us)
            net_put(c, k, delayed[i].direction, delayed[i].frame);
        else
            delayed[kept++] = delayed[i];
    }
    delayed_n = kept;
}

/* ---- planted bugs ---- */

static bool planted(enum calls_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(void, peer_calls_response, struct broker *b, int32_t node, struct slice frame)
{
    size_t at = 0;
    const struct peer_call *call;
    while (planted(PLANT_RESPONSE_BY_NODE) && (call = idmap_next(&b->peers.pending, &at)))
        if (call->node == node)
            be32_put((uint8_t *)frame.p, (uint32_t)-call->id);
    __real_peer_calls_response(b, node, frame);
}

WRAPPED(void, produce_quarantined, struct broker *b, struct produce_part *part, int16_t error)
{
    bool served = planted(PLANT_TIMEOUT_IS_SUCCESS) && error == WIRE_E_REQUEST_TIMED_OUT;
    __real_produce_quarantined(b, part, served ? 0 : error);
}
