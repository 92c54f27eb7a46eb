#include "base/compare.h"
#include "base/mem.h"
#include "catalogue/internal.h"

#include <stdlib.h>

void touched_keys_add(struct touched_keys *k, struct slice key)
{
    MEM_ROOM(k->key, k->n, k->cap, 8);
    k->key[k->n++] = key;
}

void touched_keys_settle(struct touched_keys *k)
{
    size_t n = 0;
    if (k->n)
        qsort(k->key, k->n, sizeof *k->key, compare_as_slices);
    for (size_t i = 0; i < k->n; i++)
        if (n == 0 || !slice_eq(k->key[i], k->key[n - 1]))
            k->key[n++] = k->key[i];
    k->n = n;
}
