/* Finds the records of one batch that have an ID. */
#ifndef TRACE_BATCH_SEARCH_H
#define TRACE_BATCH_SEARCH_H

#include "events/record_ids.h"
#include "trace/batch_reader.h"

struct index_search {
    struct slice id; /* correlation_canonical */
    int64_t below;   /* only offsets from the log start up to this one */
    void (*found)(void *arg, const struct wire_batch *b, const struct wire_record *record,
                  const struct record_id *id);
    bool (*is_late)(void *arg); /* asked before each batch; may be NULL */
    void *arg;
    bool *undecodable; /* set if the IDs of some record are not all known; may be NULL */
};

/* `topic`, which may be NULL, is selected in `ids`. Its erased records are left out. The reader
 * only lends its memory, and need not be open. */
void batch_search(struct batch_reader *reader, struct record_ids *ids,
                  const struct view_topic *topic, int32_t partition, int64_t start,
                  const struct wire_batch *b, const struct index_search *q);

#endif
