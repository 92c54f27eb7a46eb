/* When the records of a partition became readable, by the cluster's clock. Logs have only the
 * producers' timestamps, so a reader notes the end of the log whenever it looks. Dropping a mark
 * widens a record's period, and never makes it wrong. */
#ifndef REPLIES_MARKS_H
#define REPLIES_MARKS_H

#include <stddef.h>
#include <stdint.h>

struct mark {
    int64_t end;
    int64_t reached_ms; /* all offsets below `end` were readable by then */
    int64_t stayed_ms;  /* no other offset was readable until then */
};

/* No member decreases from one mark to the next, and `end` increases. */
struct time_marks {
    struct mark *item; /* owned */
    size_t n, cap;
};

struct mark_period {
    int64_t after_ms, until_ms;
};

void time_marks_add(struct time_marks *m, struct mark mark);
/* When the record became readable. The offset must be below the end of the last mark. */
struct mark_period time_marks_period(const struct time_marks *m, int64_t offset);
/* Until when no record from this offset on was readable; 0: not known. */
int64_t time_marks_after_ms(const struct time_marks *m, int64_t offset);
/* All records below the result were readable before this time, as far as the marks go back. */
int64_t time_marks_offset_before(const struct time_marks *m, int64_t time_ms);
void time_marks_drop_below(struct time_marks *m,
                           int64_t offset); /* what the higher offsets do not need */
/* Leaves at most `limit` marks, which must be at least 2. They stay evenly spread over the last
 * `even_ms`, and become rarer with their age before that. */
void time_marks_thin(struct time_marks *m, size_t limit, int64_t even_ms);
struct time_marks time_marks_copy(const struct time_marks *m);
void time_marks_free(struct time_marks *m);

#endif
