/* The records in the partitions that this node leads, for the node that merges. */
#include "admin/ask.h"

#include "api/count_rows.h"
#include "broker/stored_count.h"

int report_counts(struct ask *a, struct broker *b, struct err *err)
{
    struct slice names = a->question->name;
    int64_t budget_bytes = STORED_COUNT_BUDGET_BYTES;
    (void)err;
    for (const uint8_t *end; names.n > 0 && (end = slice_find(names, '\n')) != NULL;) {
        struct slice name = slice_of(names.p, (size_t)(end - names.p));
        names = slice_from(names, name.n + 1);
        struct stored_count count = broker_count_records(b, name, &budget_bytes);
        const int64_t number[COUNT_ROW_NUMBERS] = {[COUNT_ROW_PARTITIONS] = count.partitions,
                                                   [COUNT_ROW_RECORDS] = count.records,
                                                   [COUNT_ROW_BOUNDS] = count.bounds,
                                                   [COUNT_ROW_IS_UPPER_BOUND] =
                                                       count.is_upper_bound};
        if (count.partitions == 0)
            continue;
        bytes_add_u8(&a->reply->body, (uint8_t)name.n);
        bytes_add_slice(&a->reply->body, name);
        for (size_t i = 0; i < COUNT_ROW_NUMBERS; i++)
            bytes_add_be64(&a->reply->body, (uint64_t)number[i]);
    }
    return 0;
}
