#include "placement/heartbeat.h"

#include "base/codec.h"

#include <string.h>

enum {
    VERSION = 1,
    HEARTBEAT_BYTES = 1 + 4 + 7 * 8 + 32 + 4 * 4,
    ANSWER_BYTES = 1 + 4 + 4 * 8 + 4,
    READY = 1,
    STOPPING = 2,
    FULL = 4,
    GRANTED = 1,
    FENCED = 2,
    /* The highest bits of `leaderships`, which nobody decides by: the first release refuses a
     * heartbeat with a flag that it does not know. */
    /* From level 1 on, bits 28 to 31 are all set. Release 0.2.0 reads bit 28 as the level, and the
     * others as support for permissions, the registry and staged changes. */
    ONCE_SHIFT = 28,
    LEVEL_SHIFT = 24, /* four bits: the number of further levels */
    LEVEL_MASK = 15,
    CLOCK_FRESH_MS = 1000, /* an older answer says nothing of the clocks */
};

struct cursor {
    const uint8_t *p;
};

static uint32_t take32(struct cursor *c)
{
    c->p += 4;
    return be32_get(c->p - 4);
}

static uint64_t take64(struct cursor *c)
{
    c->p += 8;
    return be64_get(c->p - 8);
}

static uint32_t level_bits(uint32_t level)
{
    return level ? UINT32_C(15) << ONCE_SHIFT | (level - 1) << LEVEL_SHIFT : 0;
}

void heartbeat_encode(const struct heartbeat *h, struct bytes *out)
{
    bytes_add_u8(out, VERSION);
    bytes_add_be32(out, (uint32_t)h->node_id);
    bytes_add_be64(out, h->incarnation);
    bytes_add_be64(out, h->raft_id);
    bytes_add_be64(out, h->broker_epoch);
    bytes_add_be64(out, (uint64_t)h->sent_boot_ms);
    bytes_add_be64(out, h->applied_version);
    bytes_add_be64(out, h->enforced_version);
    bytes_add_be64(out, h->applied_index);
    bytes_add(out, h->digest, sizeof h->digest);
    bytes_add_be32(out, h->data_age_ms);
    bytes_add_be32(out, h->disk_age_ms);
    bytes_add_be32(out, h->leaderships | level_bits(h->level));
    bytes_add_be32(out,
                   (h->ready ? READY : 0u) | (h->stopping ? STOPPING : 0u) | (h->full ? FULL : 0u));
}

bool heartbeat_decode(struct slice in, struct heartbeat *out)
{
    struct cursor c = {in.p + 1};
    if (in.n != HEARTBEAT_BYTES || in.p[0] != VERSION)
        return false;
    *out = (struct heartbeat){0};
    out->node_id = (int32_t)take32(&c);
    out->incarnation = take64(&c);
    out->raft_id = take64(&c);
    out->broker_epoch = take64(&c);
    out->sent_boot_ms = (int64_t)take64(&c);
    out->applied_version = take64(&c);
    out->enforced_version = take64(&c);
    out->applied_index = take64(&c);
    memcpy(out->digest, c.p, sizeof out->digest);
    c.p += sizeof out->digest;
    out->data_age_ms = take32(&c);
    out->disk_age_ms = take32(&c);
    out->leaderships = take32(&c);
    if (out->leaderships >> ONCE_SHIFT & 1) {
        out->level = 1 + (out->leaderships >> LEVEL_SHIFT & LEVEL_MASK);
        out->leaderships &= (UINT32_C(1) << LEVEL_SHIFT) - 1;
    }
    out->leaderships &= (UINT32_C(1) << ONCE_SHIFT) - 1;
    uint32_t flags = take32(&c);
    out->ready = flags & READY;
    out->stopping = flags & STOPPING;
    out->full = flags & FULL;
    return flags <= (READY | STOPPING | FULL);
}

void heartbeat_answer_encode(const struct heartbeat_answer *a, struct bytes *out)
{
    bytes_add_u8(out, VERSION);
    bytes_add_be32(out, (uint32_t)a->controller);
    bytes_add_be64(out, a->term);
    bytes_add_be64(out, a->version);
    bytes_add_be64(out, (uint64_t)a->sent_boot_ms);
    bytes_add_be64(out, (uint64_t)a->wall_ms);
    bytes_add_be32(out, (a->granted ? GRANTED : 0u) | (a->fenced ? FENCED : 0u));
}

bool heartbeat_answer_decode(struct slice in, struct heartbeat_answer *out)
{
    struct cursor c = {in.p + 1};
    if (in.n != ANSWER_BYTES || in.p[0] != VERSION)
        return false;
    *out = (struct heartbeat_answer){0};
    out->controller = (int32_t)take32(&c);
    out->term = take64(&c);
    out->version = take64(&c);
    out->sent_boot_ms = (int64_t)take64(&c);
    out->wall_ms = (int64_t)take64(&c);
    uint32_t flags = take32(&c);
    out->granted = flags & GRANTED;
    out->fenced = flags & FENCED;
    return flags <= (GRANTED | FENCED);
}

void heartbeat_clock_ahead(const struct heartbeat_answer *a, int64_t boot_ms, int64_t wall_ms,
                           int64_t *ahead_ms)
{
    if (a->wall_ms && boot_ms - a->sent_boot_ms < CLOCK_FRESH_MS)
        *ahead_ms = wall_ms - a->wall_ms;
}
