#include "txn/drain.h"
#include "txn/internal.h"

#include "base/minmax.h"

bool txn_is_open(const struct txn_coordinator *c, struct slice id)
{
    const struct txn_id *t = map_get(&c->ids, id);
    return t && t->open;
}

void txn_add_unfinished(const struct txn_coordinator *c, struct txn_unfinished *sum)
{
    for (struct map_iter it = {0}; map_next(&c->ids, &it);) {
        const struct txn_id *t = it.value;
        sum->n += t->open || t->ending;
        if (t->ending)
            sum->ending_since_ms = min_i64(sum->ending_since_ms, t->decided_ms);
    }
}
