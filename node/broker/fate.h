/* Does a record that lies in the log count? Who takes another one for its repeat must know: of a
 * transaction that aborted nothing counts, and of one that is open nobody knows yet. */
#ifndef BROKER_FATE_H
#define BROKER_FATE_H

#include "broker/partition.h"

enum fate {
    FATE_COUNTS,  /* of no transaction, of one that committed, or of the asker's own open one */
    FATE_ABORTED, /* or deleted, so that nobody can tell */
    FATE_OPEN,    /* in the open transaction of another producer; or it cannot be read */
    FATE_NOT_YET, /* its batch is on its way to the disk: ask again when the log has moved */
};

/* Who asks. Zero but for these; it keeps what it has learnt of the last batch, within one step. */
struct fate_asker {
    int64_t producer_id; /* of its transaction; -1: it is in none */
    int16_t producer_epoch;
    const struct partition *of;
    int64_t from, to;
    enum fate fate;
};

struct fate_asker fate_asker_of(const struct wire_batch *batch);
enum fate fate_of(struct broker *b, struct partition *p, int64_t offset, struct fate_asker *asker);

/* The header of the stored batch that holds the offset, which is stable. Its slices are empty. */
bool fate_read_header(struct broker *b, struct partition *p, int64_t offset,
                      struct wire_batch *out);

#endif
