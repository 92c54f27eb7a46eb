/* Bugs for `cluster_sim --damage` to find; to plant one chooses that mode. */
#include "harness/damage.h"

#include "broker/partitions/fetcher.h"
#include "broker/partitions/repair/repair_state.h"
#include "broker/partitions/repair/scrub.h"

static bool planted(enum damage_plant which)
{
    return cluster_planted((enum plant)which);
}

WRAPPED(int, plog_read, struct store *s, struct plog *p, int64_t offset, uint64_t max_bytes,
        int64_t below_offset, struct plog_range *out, struct err *err)
{
    int code = __real_plog_read(s, p, offset, max_bytes, below_offset, out, err);
    if (planted(PLANT_CHECKED_ONCE))
        out->verified = true;
    return code;
}

int damage_true_read(struct store *s, struct plog *p, int64_t offset, struct plog_range *out)
{
    return __real_plog_read(s, p, offset, 1, INT64_MAX, out, NULL);
}

WRAPPED(int, plog_verify, struct store *s, struct plog *p, const struct plog_range *r,
        struct err *err)
{
    return planted(PLANT_CHECK_IGNORED) ? 0 : __real_plog_verify(s, p, r, err);
}

WRAPPED(void, damage_tell, struct broker *b, const struct partition *p, enum damage_event event,
        const struct offset_list *offsets, int32_t other)
{
    __real_damage_tell(b, p, event, offsets, other);
    if (planted(PLANT_DAMAGE_TRUNCATED) && event == DAMAGE_EVENT_FOUND && p->fetcher &&
        plog_truncate(b->store, p->log, offsets->range[0].first, NULL) == 0) {
        struct partition *cut = plog_user(p->log);
        cut->high_watermark = plog_high_watermark(p->log);
        fetcher_bar(b, cut);
    }
}

WRAPPED(void, repair_add, struct repair *r, struct slice bytes)
{
    uint8_t empty[WIRE_BATCH_HEADER_BYTES];
    struct wire_batch b;
    if (planted(PLANT_DAMAGE_EMPTIED) && wire_batch_parse(bytes, &b, NULL) == 0) {
        wire_batch_put_empty(empty, b.base_offset, wire_batch_last_offset(&b),
                             b.partition_leader_epoch);
        bytes = slice_of(empty, sizeof empty);
    }
    __real_repair_add(r, bytes);
}

WRAPPED(void, scrub_step, struct broker *b)
{
    if (planted(PLANT_NO_SCRUB))
        b->partitions.scrubber->wake_ms = INT64_MAX;
    __real_scrub_step(b);
}

WRAPPED(void, gather_take, struct broker *b, struct repair_job *job, struct partition *p,
        const struct copy_response *response)
{
    struct copy_response none = {.outcome = COPY_ABSENT};
    bool refused = planted(PLANT_FOLLOWERS_GIVE_NO_COPY) && job->asked_node != p->view->leader;
    __real_gather_take(b, job, p, refused ? &none : response);
}
