#include "broker/partitions/redrive/conditions.h"

#include "base/map.h"
#include "catalogue/redrive/resolved.h"
#include "policy/delivery/quarantine.h"

enum { COMPARED_MAX_BYTES = 4 << 20 }; /* of the log, unless its first batch is larger */

/* ---- claims ---- */

int16_t redrive_check_claim(const struct view_topic *source, int32_t partition, int64_t serial)
{
    if (serial == 0) /* the cluster has a node of 0.7.0, or the records have no source */
        return 0;
    int64_t known = source ? view_resolved_serial(source, partition) : 0;
    if (known < serial)
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    return known > serial ? WIRE_E_PRODUCER_FENCED : 0;
}

bool redrive_identify_claimed(const struct redrive_claim *claim, struct slice records,
                              struct wire_batch *out)
{
    struct wire_batch named = {.producer_id = claim->producer_id, .producer_epoch = claim->epoch};
    if (redrive_claim_is_whole(claim) &&
        (wire_batch_parse(records, &named, NULL) != 0 || named.base_sequence < 0))
        return false;
    out->producer_id = named.producer_id;
    out->producer_epoch = named.producer_epoch;
    out->base_sequence = named.base_sequence;
    return true;
}

/* ---- newer values ---- */

struct key_search {
    struct admit_scratch *scratch;
    struct map keys;
    int64_t from, budget_bytes;
    bool is_overtaken;
};

static void collect_keys(struct key_search *s, struct slice batch, const int32_t *ignored,
                         int32_t ignored_n)
{
    struct admit_cursor c;
    struct slice unused;
    int32_t next = 0;
    if (!admit_cursor_open(&c, s->scratch, 0, batch))
        return;
    while (wire_record_next(&c.it, &c.record, NULL) == 1) {
        if (next < ignored_n && ignored[next] == c.record.index)
            next++;
        else if (c.record.key.p &&
                 !wire_record_header_find(&c.record, QUARANTINE_KEEP_HEADER, &unused))
            map_put(&s->keys, c.record.key, s);
    }
}

static bool search_keys(void *arg, int64_t base_offset, struct slice bytes)
{
    struct key_search *s = arg;
    struct admit_cursor c;
    if (s->budget_bytes <= 0 || !admit_cursor_open(&c, s->scratch, 1, bytes)) {
        s->is_overtaken = true;
        return false;
    }
    s->budget_bytes -= (int64_t)(c.records.n + WIRE_BATCH_HEADER_BYTES);
    if (c.batch.attributes & WIRE_BATCH_CONTROL)
        return true;
    while (!s->is_overtaken && wire_record_next(&c.it, &c.record, NULL) == 1)
        s->is_overtaken = base_offset + c.record.offset_delta >= s->from && c.record.key.p &&
                          map_get(&s->keys, c.record.key);
    return !s->is_overtaken;
}

bool redrive_is_overtaken(const struct broker *b, struct partition *p, int64_t from,
                          struct slice batch, const int32_t *ignored, int32_t ignored_n)
{
    if (from == plog_stable_offset(p->log))
        return false;
    if (from < plog_start_offset(p->log) || from > plog_stable_offset(p->log))
        return true;
    struct key_search s = {
        .scratch = admit_scratch_new(), .from = from, .budget_bytes = COMPARED_MAX_BYTES};
    map_init(&s.keys, (uint64_t)b->now_ms);
    collect_keys(&s, batch, ignored, ignored_n);
    if (s.keys.n > 0 && plog_scan(b->store, p->log, from, search_keys, &s, NULL) != 0)
        s.is_overtaken = true;
    map_free(&s.keys);
    admit_scratch_free(s.scratch);
    return s.is_overtaken;
}
