#include "wire/aborted.h"

#include "base/mem.h"

void records_aborted_take(struct records_aborted *a,
                          const struct wire_fetch_response_partition *got)
{
    records_aborted_free(a);
    if (got->aborted_transactions_n <= 0)
        return;
    a->n = got->aborted_transactions_n;
    a->item = mem_alloc((size_t)a->n * sizeof *a->item);
    memcpy(a->item, got->aborted_transactions, (size_t)a->n * sizeof *a->item);
}

bool records_are_void(struct records_aborted *a, const struct wire_batch *b)
{
    bool marker = (b->attributes & WIRE_BATCH_CONTROL) != 0;
    for (int32_t i = 0; i < a->n && (b->attributes & WIRE_BATCH_TRANSACTIONAL) != 0; i++) {
        if (a->item[i].producer_id != b->producer_id || a->item[i].first_offset > b->base_offset)
            continue;
        if (marker)
            a->item[i] = a->item[--a->n];
        return true;
    }
    return marker;
}

void records_aborted_free(struct records_aborted *a)
{
    mem_free(a->item);
    *a = (struct records_aborted){0};
}
