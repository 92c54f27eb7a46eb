/* What the rest of the log module tells tail.c. Other modules use tail.h. */
#ifndef LOG_TAIL_INTERNAL_H
#define LOG_TAIL_INTERNAL_H

#include "log/internal.h"

enum log_run_cache {
    RUN_PAGE_CACHE,
    RUN_TAIL,     /* past the page cache; its batches are given to log_tail_add */
    RUN_UNCACHED, /* past the page cache, because the partition has no reader */
};
/* Decides where the readers of a run that begins now are to find it. Call it for every run. */
enum log_run_cache log_tail_choose(struct store *s, const struct log_entry *first,
                                   uint64_t memory_bytes, int64_t now_ms);
void log_tail_add(struct store *s, const struct log_entry *e, int64_t now_ms);
/* A batch that is not part of a run is being written to its segment. */
void log_tail_note_batch(struct store *s, const struct log_entry *e, struct slice bytes);
void log_tail_note_read(struct plog *p, int64_t offset); /* by anybody */
void log_tail_tick(struct store *s, struct plog *p, int64_t now_ms);
void log_tail_drop(struct store *s, struct plog *p);

#endif
