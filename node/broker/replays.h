/* Signed records that were stored before (replays.c). */
#ifndef BROKER_REPLAYS_H
#define BROKER_REPLAYS_H

#include "broker/produce.h"

enum { REPLAY_INSERTED = -2, REPLAY_TOO_OLD_MARK = -3 };
enum replay_result {
    REPLAY_NONE,    /* nothing seen before; all signatures are remembered now */
    REPLAY_RETRY,   /* all stored before, byte for byte: base_offset and needed_offset are set */
    REPLAY_REFUSED, /* the job's refusals say which */
    REPLAY_AWAY,    /* mode quarantine: the pool is to split off what job->seen names */
    REPLAY_WAIT,    /* the record it repeats is on its way to the disk */
    REPLAY_FULL,    /* retriable */
    REPLAY_OPEN,    /* likewise: it is in the open transaction of another producer */
};
enum replay_result replays_check(struct broker *b, struct produce_part *part);
/* After REPLAY_NONE, when the batch is not appended yet: it will be asked about again. */
void replays_forget(struct broker *b, const struct produce_part *part);

#endif
