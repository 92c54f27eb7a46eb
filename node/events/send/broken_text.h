/* JSON whose structure is intact, but which has broken strings: bytes that are not UTF-8, control
 * characters, lone surrogates or unknown escapes. Log shippers send such batches. A masked copy
 * can be parsed to find the records, so that only those with a broken string are invalid. */
#ifndef EVENTS_SEND_BROKEN_TEXT_H
#define EVENTS_SEND_BROKEN_TEXT_H

#include "base/arena.h"
#include "base/slice.h"

struct broken_text {
    struct slice sent, masked; /* equally long; masked.p == NULL: nothing is broken */
};

/* `json` is borrowed, and the masked copy is in the arena. */
struct broken_text broken_text_mask(struct slice json, struct arena *a);
/* Returns a part of the masked copy as it was sent, and any other slice unchanged. */
struct slice broken_text_restore(const struct broken_text *t, struct slice part);
/* The number of masked bytes in a part of the masked copy; 0 for any other slice. */
size_t broken_text_count(const struct broken_text *t, struct slice part);

#endif
