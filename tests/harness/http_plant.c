#include "harness/http_plant.h"
#include "harness/cluster_plant.h"

#include "attachments/sweep.h"
#include "broker/partitions/produce_steps.h"
#include "events/read/scan.h"
#include "events/read/ticket.h"
#include "wire/outcome.h"

enum http_plant {
    PLANT_KEY_AGES_WITH_RECORD = 700,
    PLANT_GATEWAY_WITHOUT_SEQUENCE,
    PLANT_KEY_FITS_ANY_BODY,
    PLANT_GAP_IS_SILENT = 710,
    PLANT_CURSOR_REPEATS,
    PLANT_TICKET_WITHOUT_FILTER,
    PLANT_SWEEP_MISSES_USE = 720,
    PLANT_CLAIM_ALWAYS_GRANTED,
    PLANT_UNUSED_REMOVED_AT_ONCE,
};

const struct cluster_plant sender_plants[] = {
    {PLANT_KEY_AGES_WITH_RECORD, "75", "a new leader forgets the keys of records with an old time"},
    {PLANT_GATEWAY_WITHOUT_SEQUENCE, "75", "the gateway retries batches without a producer ID"},
    {PLANT_KEY_FITS_ANY_BODY, "77", "a key that is reused for other records counts as a repeat"},
    {0},
};

const struct cluster_plant stream_plants[] = {
    {PLANT_GAP_IS_SILENT, "78", "a reader passes deleted records without a gap"},
    {PLANT_CURSOR_REPEATS, "78", "a cursor resumes before its last record"},
    {PLANT_TICKET_WITHOUT_FILTER, "80", "the filter of a ticket is not applied"},
    {0},
};

const struct cluster_plant upload_plants[] = {
    {PLANT_SWEEP_MISSES_USE, "81", "a sweep overlooks the last object that a scan has found"},
    {PLANT_CLAIM_ALWAYS_GRANTED, "81", "a record may name an object that is missing"},
    {PLANT_UNUSED_REMOVED_AT_ONCE, "83", "an object is removed before attachments.unused"},
    {0},
};

static bool http_planted(enum http_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(int64_t, idempotency_stamp, const struct broker *b, const struct produce_part *part,
        int64_t max_ms)
{
    return http_planted(PLANT_KEY_AGES_WITH_RECORD) ? max_ms
                                                    : __real_idempotency_stamp(b, part, max_ms);
}

WRAPPED(void, wire_batch_set_producer, uint8_t *batch, size_t size, int64_t id, int16_t epoch,
        int32_t sequence)
{
    if (!http_planted(PLANT_GATEWAY_WITHOUT_SEQUENCE))
        __real_wire_batch_set_producer(batch, size, id, epoch, sequence);
}

WRAPPED(int64_t, once_memory_find_key, const struct broker *b, const struct partition *p,
        const uint8_t *id, uint8_t *first)
{
    int64_t offset = __real_once_memory_find_key(b, p, id, first);
    if (offset >= 0 && http_planted(PLANT_KEY_FITS_ANY_BODY) &&
        memcmp(first, id, WIRE_IDEMPOTENCY_BYTES - 1) != 0)
        memcpy(first, id, WIRE_IDEMPOTENCY_BYTES);
    return offset;
}

WRAPPED(enum scan_step, scan_next, struct scan *s, struct scan_result *out)
{
    enum scan_step step = __real_scan_next(s, out);
    return step == SCAN_GAP && http_planted(PLANT_GAP_IS_SILENT) ? __real_scan_next(s, out) : step;
}

WRAPPED(int, cursor_read, struct slice text, struct cursor *out, struct err *err)
{
    int rc = __real_cursor_read(text, out, err);
    if (rc == 0 && http_planted(PLANT_CURSOR_REPEATS) && !out->backward &&
        out->topic->position->offset > 0)
        out->topic->position->offset--;
    return rc;
}

WRAPPED(bool, ticket_open, struct slice text, const uint8_t *key, struct arena *arena,
        struct ticket *out, struct caller *minter)
{
    bool is_valid = __real_ticket_open(text, key, arena, out, minter);
    if (http_planted(PLANT_TICKET_WITHOUT_FILTER))
        out->filter = (struct filter){0};
    return is_valid;
}

WRAPPED(void, object_sweep_scanned, struct object_index *ix, const struct object_scanned *scanned)
{
    struct object_scanned seen = *scanned;
    if (seen.uses.n > 0 && http_planted(PLANT_SWEEP_MISSES_USE))
        seen.uses.n -= OBJECT_USE_BYTES;
    __real_object_sweep_scanned(ix, &seen);
}

WRAPPED(enum object_presence, object_index_claim, struct object_index *ix,
        const struct object_host *host, const uint8_t *sha256)
{
    enum object_presence presence = __real_object_index_claim(ix, host, sha256);
    return http_planted(PLANT_CLAIM_ALWAYS_GRANTED) ? OBJECT_PRESENT : presence;
}

/* A missing object has no entry in which to save the claim. */
WRAPPED(bool, object_index_save_claim, struct object_index *ix, const struct object_host *host,
        const uint8_t *sha256, bool has_room)
{
    return (http_planted(PLANT_CLAIM_ALWAYS_GRANTED) &&
            __real_object_index_claim(ix, host, sha256) != OBJECT_PRESENT) ||
           __real_object_index_save_claim(ix, host, sha256, has_room);
}

WRAPPED(bool, object_sweep_decide, struct object_index *ix, const struct object_host *host,
        int64_t unused_ms)
{
    return __real_object_sweep_decide(ix, host,
                                      http_planted(PLANT_UNUSED_REMOVED_AT_ONCE) ? 0 : unused_ms);
}
