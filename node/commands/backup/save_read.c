/* Reads partitions that may have damaged ranges, at which consumers stop. */
#include "commands/backup/save_tips.h"
#include "commands/backup/steps.h"

/* Returns the end of the range at `offset` that is damaged on the leader, or 0. *lost: no replica
 * has a copy. */
static int64_t find_damage(struct save *s, const struct bound *b, int64_t offset, bool *lost)
{
    struct answer a = {0};
    struct err ignored;
    const cJSON *node, *range;
    int64_t end = 0;
    int32_t leader;
    if (kafka_leader(&s->k, b->topic, b->partition, &leader, &ignored) == 0)
        (void)answer_any(s->c, "GET", "/v1/damage", NULL, &a);
    cJSON_ArrayForEach(node, cJSON_GetObjectItemCaseSensitive(a.json, "nodes"))
    {
        cJSON_ArrayForEach(range, cJSON_GetObjectItemCaseSensitive(node, "ranges"))
        {
            if (parts_number(range, "node") != leader ||
                !slice_eq_str(b->topic, answer_text(range, "topic")) ||
                parts_number(range, "partition") != b->partition ||
                parts_number(range, "first_offset") > offset ||
                parts_number(range, "last_offset") < offset)
                continue;
            end = parts_number(range, "last_offset") + 1;
            *lost = strcmp(answer_text(range, "state"), "lost") == 0;
        }
    }
    answer_free(&a);
    return end;
}

static int fetch(struct save *s, const struct bound *b, enum save_fetch how, int64_t offset,
                 struct save_read *out, struct err *err)
{
    int32_t max_bytes = how == FETCH_ONE_BATCH ? 1 : RECORDS_FETCH_BYTES;
    *out = (struct save_read){0};
    bool committed = how == FETCH_COMMITTED || (how == FETCH_NEXT && s->surplus == NULL);
    int rc =
        how == FETCH_NEXT ? save_ahead_fetch(s, b, offset, &out->got, err)
        : committed
            ? records_fetch_committed(&s->k, b->topic, b->partition, offset, &out->got, err)
            : records_fetch_up_to(&s->k, b->topic, b->partition, offset, max_bytes, &out->got, err);
    if (rc != 0 || out->got->records.n > 0 ||
        (committed && records_are_undecided(out->got, offset)))
        return rc;
    return err_set(err, ERR_UNAVAILABLE, "no records arrive after offset %lld", (long long)offset);
}

/* While a repair or a download may still succeed, a node sends no records instead of an error. */
static bool is_unreadable(int rc, const struct save_read *read)
{
    return rc == ERR_UNAVAILABLE && read->got != NULL &&
           (read->got->error_code == 0 || read->got->error_code == WIRE_E_KAFKA_STORAGE_ERROR);
}

/* A resync can truncate a log after the run has asked for its end. A response without records does
 * not prove that, because a new leader's high watermark can be behind. The end that it reports to
 * ListOffsets is never behind. */
static bool is_truncated_at(struct save *s, const struct bound *b, int64_t offset)
{
    struct bound now = *b;
    struct err ignored;
    return bounds_ask(&s->reach, &now, 1, BOUND_END, &ignored) == 0 && now.unreachable == NULL &&
           now.offset[BOUND_END] <= offset;
}

int save_read(struct save *s, const struct bound *b, enum save_fetch how, int64_t offset,
              struct save_read *out, struct err *err)
{
    int64_t since_ms = 0, end = 0;
    bool lost = false;
    int rc;
    do {
        rc = fetch(s, b, how, offset, out, err);
        s->storage_failed = is_unreadable(rc, out);
        if (s->storage_failed && out->got->error_code == 0 && out->got->high_watermark <= offset &&
            is_truncated_at(s, b, offset)) {
            s->storage_failed = false;
            return err_set(err, ERR_UNAVAILABLE, "its log no longer has offset %lld",
                           (long long)offset);
        }
        end = s->storage_failed ? find_damage(s, b, offset, &lost) : 0;
    } while (!(end > 0 && (lost || s->waited_for_repair)) && kafka_again(&s->k, rc, &since_ms));
    if (end == 0)
        return rc;
    s->waited_for_repair |= !lost;
    *out = (struct save_read){.damaged_end = end};
    return 0;
}

int save_read_tip(struct save *s, const struct bound *b, int64_t end, struct manifest_tip *out,
                  struct err *err)
{
    struct save_read read = {0};
    struct wire_batch batch;
    int rc = end > b->offset[BOUND_START] ? save_read(s, b, FETCH_ONE_BATCH, end - 1, &read, err)
                                          : ERR_LIMIT;
    *out = (struct manifest_tip){0};
    if (rc == 0 && read.got != NULL && (rc = wire_batch_parse(read.got->records, &batch, err)) == 0)
        *out = (struct manifest_tip){end, batch.partition_leader_epoch, batch.crc};
    return rc == ERR_LIMIT ? 0 : rc;
}

int save_read_saved_tip(struct save *s, const struct bound *b, const struct manifest_partition *p,
                        struct manifest_tip *out, struct err *err)
{
    struct save_read read;
    struct wire_batch batch;
    bool lost;
    if (p->tip.end == p->end && save_tip_holds(s, b, p->tip)) {
        *out = p->tip;
        return 0;
    }
    if (p->end <= b->offset[BOUND_START] || p->tip.end != p->end || p->end >= b->offset[BOUND_END])
        return save_read_tip(s, b, p->end, out, err);
    int rc = fetch(s, b, FETCH_ONE_BATCH, p->end - 1, &read, err);
    if (rc == 0 && wire_batch_parse(read.got->records, &batch, NULL) == 0) {
        *out = (struct manifest_tip){p->end, batch.partition_leader_epoch, batch.crc};
        return 0;
    }
    if (is_unreadable(rc, &read) && find_damage(s, b, p->end - 1, &lost) == 0 &&
        fetch(s, b, FETCH_ONE_BATCH, p->end, &read, err) == 0 &&
        wire_batch_parse(read.got->records, &batch, NULL) == 0 &&
        batch.partition_leader_epoch == p->tip.epoch) {
        *out = p->tip;
        return 0;
    }
    return save_read_tip(s, b, p->end, out, err);
}
