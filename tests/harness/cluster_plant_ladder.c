/* Bugs of the retry ladder for the simulated cluster to find; cluster_plant.c lists them. */
#include "harness/cluster_plant.h"

#include "admit/scratch.h"
#include "broker/partitions/produce.h"
#include "broker/partitions/retry_delay.h"

bool cluster_plant_is_of_ladder(unsigned number)
{
    return number >= PLANT_DELAY_OF_ONE_LEADER && number <= PLANT_HANDED_BACK_TO_TOPIC;
}

/* As if the delay were a timer of the node that took the record. */
WRAPPED(int64_t, ladder_bound, const struct broker *b, struct partition *p, bool skips_delay,
        int64_t bound)
{
    if (cluster_planted(PLANT_DELAY_OF_ONE_LEADER) && p->lead && p->leader_epoch > 0 &&
        view_is_rung(p->topic->view) && p->waiting.version.leader_epoch != p->leader_epoch)
        return bound;
    return __real_ladder_bound(b, p, skips_delay, bound);
}

WRAPPED(void, produce_wait, struct broker *b, struct produce_part *part)
{
    if (cluster_planted(PLANT_HANDED_BACK_ALONE) && view_is_ladder(part->partition->topic->view))
        part->acks = 1;
    __real_produce_wait(b, part);
}

/* One cluster is played at a time, on one thread. */
static bool judging;

WRAPPED(void, admit_ladder, struct admit_job *job, const struct wire_batch *batch,
        struct slice records, struct admit_scratch *scratch)
{
    judging = true;
    __real_admit_ladder(job, batch, records, scratch);
    judging = false;
}

WRAPPED(struct slice, ladder_name_of, const struct ladder_name *l, int rung,
        char room[LADDER_NAME_SIZE])
{
    if (judging && rung == LADDER_DEAD && cluster_planted(PLANT_HANDED_BACK_TO_TOPIC))
        return l->topic;
    return __real_ladder_name_of(l, rung, room);
}

/* An index that is off by one. */
WRAPPED(int64_t, ladder_delay_ms, const struct contract *c, int rung)
{
    bool other = cluster_planted(PLANT_DELAY_OF_NEXT_RUNG) && (size_t)rung < c->retry.n;
    return __real_ladder_delay_ms(c, rung + other);
}
