#include "log/erase_batch.h"

#include "log/limits.h"

static int drop_if_erased(void *ctx, const struct wire_batch *b, const struct wire_record *record,
                          struct wire_replacement *replacement)
{
    (void)replacement;
    const struct erase_rule *rule = ctx;
    const struct record_identity identity = wire_record_identity(b, record);
    bool is_erased = identity.offset < rule->below || rule->contains(rule->ctx, &identity);
    return is_erased ? WIRE_FILTER_DROP : WIRE_FILTER_KEEP;
}

static bool is_decodable(const struct wire_batch *b, struct wire_filter *scratch)
{
    struct wire_record_iter it;
    struct wire_record record;
    int more = 1;
    if (wire_batch_codec(b) >= WIRE_CODECS_N) {
        return false;
    }
    wire_record_iter_open(&it, b, scratch->max_bytes, scratch->codec, &scratch->records, NULL);
    while (more == 1) {
        more = wire_record_next(&it, &record, NULL);
    }
    return more == 0;
}

int erase_batch(const struct erase_rule *rule, const struct wire_batch *b,
                struct wire_filter *scratch, struct bytes *out, int32_t *dropped, struct err *err)
{
    struct erase_rule own = *rule;
    size_t start = out->n;
    *dropped = 0;
    if (!b->records_count || (b->attributes & WIRE_BATCH_CONTROL)) {
        return 0;
    }
    bool overlaps = rule->overlaps(rule->ctx, b->base_offset, wire_batch_last_offset(b),
                                   b->partition_leader_epoch);
    if (!overlaps && !rule->reads_all && b->base_offset >= rule->below) {
        return 0;
    }
    scratch->decide = drop_if_erased;
    scratch->ctx = &own;
    scratch->max_bytes = LOG_DECOMPRESS_MAX_BYTES;
    int e = wire_batch_filter(scratch, b, out, err);
    scratch->ctx = NULL;
    if (!e) {
        *dropped = scratch->dropped;
        if (!*dropped) {
            out->n = start;
        }
        return 0;
    }
    /* A failure to rebuild a readable batch must not cost its other records. */
    if (is_decodable(b, scratch)) {
        return e;
    }
    /* The records of an undecodable batch cannot be told apart, so they all go or all stay. */
    if (overlaps || wire_batch_last_offset(b) < rule->below) {
        *dropped = b->records_count;
        wire_batch_add_emptied(b, out);
    }
    return 0;
}
