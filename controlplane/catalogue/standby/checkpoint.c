#include "catalogue/standby/checkpoint.h"

#include "base/minmax.h"
#include "catalogue/values.h"

#include <stdlib.h>

int checkpoint_compare_places(const void *left, const void *right)
{
    const struct checkpoint_place *a = left, *b = right;
    int order = memcmp(a->topic.bytes, b->topic.bytes, sizeof a->topic.bytes);
    return order ? order : (a->partition > b->partition) - (a->partition < b->partition);
}

int checkpoint_compare_producers(const void *left, const void *right)
{
    const struct checkpoint_producer *a = left, *b = right;
    return (a->id > b->id) - (a->id < b->id);
}

const struct checkpoint_partition *checkpoint_find_partition(const struct site_checkpoint *c,
                                                             struct checkpoint_place at)
{
    if (c->partitions_n == 0)
        return NULL;
    return bsearch(&at, c->partition, c->partitions_n, sizeof *c->partition,
                   checkpoint_compare_places);
}

const struct checkpoint_producer *checkpoint_find_producer(const struct checkpoint_producer *list,
                                                           size_t n, int64_t id)
{
    const struct checkpoint_producer key = {.id = id};
    return n > 0 ? bsearch(&key, list, n, sizeof key, checkpoint_compare_producers) : NULL;
}

size_t checkpoint_merge_producers(struct checkpoint_producer *list, size_t n)
{
    size_t last = 0;
    if (n == 0)
        return 0;
    qsort(list, n, sizeof *list, checkpoint_compare_producers);
    for (size_t i = 1; i < n; i++) {
        if (list[i].id != list[last].id)
            list[++last] = list[i];
        list[last].visible = max_i64(list[last].visible, list[i].visible);
        list[last].whole = max_i64(list[last].whole, list[i].whole);
    }
    return last + 1;
}

/* A commit marker without a number comes from a restore, which has decided the transaction. */
bool checkpoint_keeps(const struct site_checkpoint *c, int64_t producer_id, int64_t number)
{
    const struct checkpoint_producer *p =
        checkpoint_find_producer(c->producer, c->producers_n, producer_id);
    return number < 0 || (p && number < p->whole) ||
           (c->state == CHECKPOINT_DECIDED && producer_id >= c->producer_id_limit);
}

void checkpoint_change_pack(const struct checkpoint_change *change, struct bytes *out)
{
    pack_checkpoint_change(out, change, VIEW_LEVEL_FIFTH);
}

bool checkpoint_change_unpack(struct slice in, struct arena *a, struct checkpoint_change *out)
{
    struct unpack u = unpack_of(in);
    *out = (struct checkpoint_change){0};
    return unpack_checkpoint_change(&u, a, out);
}

void checkpoint_report_pack(const struct checkpoint_report *report, struct bytes *out)
{
    pack_checkpoint_report(out, report, VIEW_LEVEL_FIFTH);
}

bool checkpoint_report_unpack(struct slice in, struct arena *a, struct checkpoint_report *out)
{
    struct unpack u = unpack_of(in);
    *out = (struct checkpoint_report){0};
    return unpack_checkpoint_report(&u, a, out);
}
