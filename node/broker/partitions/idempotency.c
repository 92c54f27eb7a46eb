#include "broker/partitions/once/once_memory.h"
#include "broker/partitions/outcomes.h"
#include "broker/partitions/produce_steps.h"

/* The last bit of a remembered checksum says that the record went to the quarantine. */
enum { LAST_BYTE = WIRE_IDEMPOTENCY_BYTES - 1, QUARANTINED_BIT = 1 };

struct keyed_record {
    int32_t index;
    uint8_t id[WIRE_IDEMPOTENCY_BYTES];
};

static void part_collect_keys(struct produce_part *part)
{
    ASSERT(!part->keyed && outcomes_are_wanted(part));
    struct wire_record_iter it;
    struct wire_record record;
    struct admit_id id;
    wire_record_iter_init(&it, part->batch.records, &part->batch, true);
    while (wire_record_next(&it, &record, NULL) == 1) {
        admit_idempotency_id(&record, &id);
        if (!id.present)
            continue;
        if (!part->keyed)
            part->keyed = arena_alloc(part->append->arena,
                                      (size_t)part->batch.records_count * sizeof *part->keyed);
        struct keyed_record *k = &part->keyed[part->keyed_n++];
        k->index = record.index;
        memcpy(k->id, id.bytes, sizeof k->id);
    }
}

/* Returns false if the first copy is not durable yet. */
static bool list_if_known(struct broker *b, struct produce_part *part, const struct keyed_record *k)
{
    uint8_t first[WIRE_IDEMPOTENCY_BYTES];
    int64_t offset = once_memory_find_key(b, part->partition, k->id, first);
    if (offset < 0)
        return true;
    if (offset >= part->partition->high_watermark) /* a change of leader can still lose it */
        return false;
    bool quarantined = first[LAST_BYTE] & QUARANTINED_BIT;
    first[LAST_BYTE] &= (uint8_t)~QUARANTINED_BIT;
    if (memcmp(first, k->id, sizeof first) != 0)
        outcomes_list_copy(part, k->index, WIRE_OUTCOME_KEY_REUSED, -1);
    else
        outcomes_list_copy(part, k->index, WIRE_OUTCOME_REPEATED, quarantined ? -1 : offset);
    return true;
}

enum idempotency_result idempotency_check(struct broker *b, struct produce_part *part,
                                          const char **why)
{
    static const char no_room[] =
        "the memory for idempotency keys (once-memory) is full; try again";
    struct partition *p = part->partition;
    /* Keys come from the gateway, which does not compress. */
    if (!part->keyed && outcomes_are_wanted(part) &&
        wire_batch_codec(&part->batch) == WIRE_CODEC_NONE)
        part_collect_keys(part);
    if (!part->keyed)
        return IDEMPOTENCY_NEW;
    enum once_knows knows = once_memory_knows_keys(b, p);
    *why = knows == ONCE_KNOWS_LATER ? "the idempotency keys are being loaded; try again" : no_room;
    if (knows != ONCE_KNOWS_ALL)
        return knows == ONCE_KNOWS_SOON ? IDEMPOTENCY_WAIT : IDEMPOTENCY_PUT_OFF;
    for (int32_t i = 0; i < part->keyed_n; i++) {
        if (!list_if_known(b, part, &part->keyed[i])) {
            part->outcomes_n = 0;
            *why = "an earlier request with this idempotency key is not durable yet; try again";
            return IDEMPOTENCY_PUT_OFF;
        }
    }
    if (part->outcomes_n > 0)
        return IDEMPOTENCY_LISTED;
    if (txn_once_reserve(p->keys->ids, (size_t)part->keyed_n))
        return IDEMPOTENCY_NEW;
    b->partitions.once.full++;
    once_memory_note_full(b, p->topic);
    return IDEMPOTENCY_PUT_OFF;
}

int64_t idempotency_stamp(const struct broker *b, const struct produce_part *part, int64_t max_ms)
{
    return part->keyed && max_ms < b->late_ms - CONTRACT_ONCE_SLACK_MS ? b->late_ms : max_ms;
}

void idempotency_stored(struct broker *b, struct produce_part *part)
{
    const struct admit_job *job = part->job;
    size_t quarantined_n = job && job->away ? job->violations_n : 0, at = 0;
    for (int32_t i = 0; i < part->keyed_n; i++) {
        struct keyed_record *k = &part->keyed[i];
        while (at < quarantined_n && job->violation[at].index < k->index)
            at++;
        if (at < quarantined_n && job->violation[at].index == k->index &&
            admit_is_quarantined(job, at))
            k->id[LAST_BYTE] |= QUARANTINED_BIT;
        txn_once_add(part->partition->keys->ids, k->id, part->base_offset + k->index, b->late_ms);
    }
    if (part->keyed)
        part->partition->keys->known_to = part->needed_offset;
}
