#include "broker/partitions/redrive/conditions.h"

#include "base/map.h"
#include "catalogue/redrive/resolved.h"
#include "policy/delivery/quarantine.h"

enum { COMPARED_MAX_BYTES = 4 << 20 }; /* of the log, unless its first batch is larger */

/* ---- claims ---- */

static const struct view_topic *source_of(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    return view_is_rung(t) ? view_ladder_topic(b->view, &t->parent, LADDER_DEAD)
                           : view_quarantine(b->view, t);
}

int16_t redrive_check_claim(const struct view_topic *source, int32_t partition, int64_t serial)
{
    if (serial == 0) /* the cluster has a node of 0.7.0, or the records have no source */
        return 0;
    int64_t known = source ? view_resolved_serial(source, partition) : 0;
    if (known < serial)
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    return known > serial ? WIRE_E_PRODUCER_FENCED : 0;
}

int16_t redrive_find_claimed(const struct broker *b, const struct partition *p,
                             const struct append_redrive *r, int64_t *offset)
{
    const struct view_topic *source = source_of(b, p);
    *offset = -1;
    if (r->serial <= 0)
        return WIRE_E_INVALID_REQUEST;
    int16_t error = redrive_check_claim(source, r->source_partition, r->serial);
    if (error)
        return error;

    /* This node has the state that fences the former holder, and so has every later leader. */
    const struct redrive_claim *claim = &source->resolved[r->source_partition].claim;
    const struct txn_batch batch = {
        .producer_id = claim->producer_id, .epoch = claim->epoch, .records_n = 1};
    struct txn_stored stored;
    if (!txn_find_by_sequence(p->producers, batch, &stored))
        return 0;
    if (stored.last_offset >= p->high_watermark) /* it can still be lost */
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    *offset = stored.base_offset;
    return 0;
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

/* ---- the decision ---- */

void redrive_list_rejected(struct produce_part *part)
{
    const struct admit_job *job = part->job;
    size_t size_bytes = job->spared_indexes_n * sizeof *part->rejected;
    part->rejected_n = (int32_t)job->spared_indexes_n;
    if (size_bytes == 0)
        return;
    part->rejected = arena_alloc(part->append->arena, size_bytes);
    memcpy(part->rejected, job->spared_index, size_bytes);
}

static enum redrive_decision refuse(struct broker *b, struct produce_part *part, int16_t error,
                                    const char *why)
{
    part->error_message = why;
    produce_answer(b, part, error);
    return REDRIVE_REFUSED;
}

enum redrive_decision redrive_check_conditions(struct broker *b, struct produce_part *part)
{
    const struct append_redrive *r = &part->append->redrive;
    struct partition *p = part->partition;
    int16_t error = redrive_check_claim(source_of(b, p), r->source_partition, r->serial);
    if (error)
        return refuse(b, part, error, "another redrive is running");
    if (r->is_selection && (part->job->away || part->job->forwards_n > 0)) {
        ASSERT(part->rejected_n > 0);
        return refuse(b, part, WIRE_E_INVALID_RECORD, "some of the records are rejected");
    }
    if (!r->is_compared || r->compared_end == plog_end_offset(p->log))
        return REDRIVE_PROCEED;

    /* Only the stable part can be read. The log grows no further while this part keeps its turn. */
    if (plog_stable_offset(p->log) < plog_end_offset(p->log))
        return REDRIVE_WAIT;
    if (redrive_is_overtaken(b, p, r->compared_end, part->batch.bytes, NULL, 0))
        return refuse(b, part, WIRE_E_INVALID_UPDATE_VERSION,
                      "the keys of the records keep being written: run the command again");
    return REDRIVE_PROCEED;
}
