#include "broker/partitions/produce_steps.h"

#include "base/mem.h"
#include "broker/partitions/partition.h"
#include "broker/work.h"

struct pool_check {
    struct work work; /* must be first; its ID is that of the read, or 0 */
    struct range_check *check;
};

/* A fetch must not wait for a thread of the pool that is validating a batch. */
bool pool_check_suits(const struct broker *b, const struct plog_range *r)
{
    uint64_t above_bytes = b->config.verify_in_pool_above_bytes;
    return above_bytes > 0 && r->size_bytes > above_bytes &&
           b->partitions.judging.n < POOL_CHECK_BACKLOG &&
           b->partitions.pool_checks_n < BROKER_POOL_CHECKS_MAX;
}

static void pool_check_run(struct work *work)
{
    range_check_run(((struct pool_check *)work)->check, work->pool_disk);
}

static void pool_check_free(struct work *work)
{
    range_check_free(((struct pool_check *)work)->check);
    mem_free(work);
}

static void pool_check_done(struct broker *b, struct work *work)
{
    bool needs_loading = range_check_end(b->store, ((struct pool_check *)work)->check);
    b->partitions.pool_checks_n--;
    if (work->id)
        broker_read_done(b, work->id, needs_loading ? POOL_CHECK_NEEDS_LOADING : POOL_CHECK_ENDED);
    pool_check_free(work);
}

bool pool_check_start(struct broker *b, struct range_check *check, struct broker_read *read)
{
    if (!check)
        return false;
    if (read)
        broker_read_expect(b, read);
    struct pool_check *w = MEM_NEW(struct pool_check);
    w->work = (struct work){.id = read ? read->id : 0,
                            .pool_disk = b->disk,
                            .run = pool_check_run,
                            .done = pool_check_done,
                            .free = pool_check_free};
    w->check = check;
    b->partitions.pool_checks_n++;
    broker_effect(b, EFFECT_WORK)->work = &w->work;
    return true;
}
