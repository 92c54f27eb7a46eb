#include "commands/records/internal.h"

#include "base/mem.h"
#include "base/minmax.h"

struct range {
    int64_t next, end;
};

int time_bound_raise(struct reader *r, int64_t time_ms, int64_t *offset, struct err *err)
{
    int32_t n = r->partitions_n;
    struct range *range = mem_zalloc((size_t)n + 1, sizeof *range);
    const struct reader_record *found;
    int rc;
    for (int32_t i = 0; i < n; i++) {
        struct reader_partition *p = &r->partition[i];
        range[i] = (struct range){p->next, p->end};
        reader_seek(p, offset[i], p->end);
    }
    while ((rc = reader_next(r, 0, &found, err)) == 1)
        if (found->time_ms >= time_ms)
            reader_seek(&r->partition[found->partition], found->offset, found->offset);
    for (int32_t i = 0; i < n; i++) {
        struct reader_partition *p = &r->partition[i];
        offset[i] = max_i64(offset[i], min_i64(p->next, range[i].end));
        p->undecided = false;
        reader_seek(p, range[i].next, range[i].end);
    }
    mem_free(range);
    return rc;
}
