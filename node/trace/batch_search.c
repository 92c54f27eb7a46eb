#include "trace/batch_search.h"

#include "catalogue/erasure/erasures.h"
#include "policy/trace/trace_id.h"
#include "wire/record_identity.h"

void batch_search(struct batch_reader *reader, struct record_ids *ids,
                  const struct view_topic *topic, int32_t partition, int64_t start,
                  const struct wire_batch *b, const struct index_search *q)
{
    struct wire_record_iter it;
    struct wire_record record;
    const struct record_id *id;
    if (!batch_reader_records(reader, b, &it))
        return;
    const struct partition_erasures *erased = topic ? view_erased(topic, partition) : NULL;
    char room[TRACE_ID_SIZE];
    struct slice normal = trace_id_normal(q->id, room);
    while (wire_record_next(&it, &record, NULL) == 1) {
        int64_t offset = wire_record_offset(b, &record);
        const struct record_identity identity = wire_record_identity(b, &record);
        if (offset < start || offset >= q->below || erasures_contain(erased, &identity))
            continue;
        bool undecodable;
        size_t n = record_ids_read_stored(ids, partition, b, &record, &id, &undecodable), k = 0;
        if (undecodable && q->undecodable)
            *q->undecodable = true;
        while (k < n && !slice_eq(id[k].text, id[k].is_normal ? normal : q->id))
            k++;
        if (k < n)
            q->found(q->arg, b, &record, &id[k]);
    }
}
