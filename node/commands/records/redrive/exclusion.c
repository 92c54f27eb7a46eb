#include "commands/records/redrive/exclusion.h"

#include "base/mem.h"
#include "commands/records/redrive/state.h"

struct redrive_exclusion {
    struct redrive r;
    bool has_route;
};

int redrive_exclusion_open(struct cli *c, const char *topic, const char *group,
                           struct redrive_exclusion **out)
{
    struct redrive_exclusion *e = *out = MEM_NEW(struct redrive_exclusion);
    e->r = (struct redrive){.c = c, .name = topic, .group = group, .only_excludes = true};
    int rc = redrive_find_names(&e->r);
    return rc != 0 ? rc : kafka_open(&e->r.k, cli_nodes(c));
}

static void leave_partition(struct redrive *r)
{
    struct err ignored; /* the next redrive ends a claim that remains */
    (void)redrive_release(r, &ignored);
}

int redrive_exclude_partition(struct redrive_exclusion *e, int32_t partition,
                              const struct offset_set **resolved, struct err *err)
{
    struct redrive *r = &e->r;
    int32_t partitions_n;
    leave_partition(r);
    redrive_enter_partition(r, partition);
    *resolved = &r->partition.state.offsets;
    int rc = e->has_route ? 0 : kafka_metadata(&r->k, true, err);
    if (rc == 0 && !e->has_route)
        rc = redrive_find_topics(r, &partitions_n, err);
    e->has_route = rc == 0;
    for (int i = 0; e->has_route && i < REDRIVE_FENCED_MAX; i++) {
        rc = redrive_await_turn(r, err);
        if (rc == 0 && !r->lacks_claims) { /* a claim of no records */
            const struct redrive_claim claim = redrive_new_claim(r, false);
            rc = redrive_step(r, &claim, err);
        }
        if (rc != ERR_CONFLICT || !r->partition.is_fenced)
            break;
    }
    /* Who may not redrive the letters may still move them. A Fetch leaves out the resolved ones. */
    return rc == ERR_DENIED && r->principal == NULL ? 0 : rc;
}

void redrive_exclusion_close(struct redrive_exclusion *e)
{
    if (e == NULL)
        return;
    leave_partition(&e->r);
    redrive_free(&e->r);
    mem_free(e);
}
