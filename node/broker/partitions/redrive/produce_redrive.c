#include "broker/partitions/redrive/produce_redrive.h"

#include "broker/partitions/redrive/conditions.h"
#include "catalogue/redrive/resolved.h"

static const struct view_topic *source_of(const struct broker *b, const struct partition *p)
{
    const struct view_topic *t = p->topic->view;
    return view_is_rung(t) ? view_ladder_topic(b->view, &t->parent, LADDER_DEAD)
                           : view_quarantine(b->view, t);
}

int16_t redrive_find_claimed(const struct broker *b, const struct partition *p,
                             const struct append_redrive *r, struct slice records, int64_t *offset)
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
    struct wire_batch claimed = {0};
    if (!redrive_identify_claimed(claim, records, &claimed))
        return WIRE_E_INVALID_REQUEST;
    const struct txn_batch batch = {.producer_id = claimed.producer_id,
                                    .epoch = claimed.producer_epoch,
                                    .base_sequence = claimed.base_sequence,
                                    .records_n = 1};
    struct txn_stored stored;
    if (!txn_find_by_sequence(p->producers, batch, &stored))
        return 0;
    if (stored.last_offset >= p->high_watermark) /* it can still be lost */
        return WIRE_E_NOT_ENOUGH_REPLICAS;
    *offset = stored.base_offset;
    return 0;
}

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
