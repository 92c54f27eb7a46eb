/* The option --where of writ read. */
#ifndef COMMANDS_READ_WHERE_H
#define COMMANDS_READ_WHERE_H

#include "commands/records/internal.h"
#include "events/expression/selection.h"

/* Zero-initialize it. */
struct read_where {
    struct selection *selection; /* NULL: the option is not given */
    bool is_searching;           /* for the last records, which are then read again */
    uint64_t failed[2];          /* records, by is_searching */
    struct bytes
        first; /* the message about the first failure, of the search until reading has one */
};

/* The printer's sources must be open, and it is borrowed. Returns 0, or an exit code after printing
 * a message. */
int read_where_open(struct read_where *w, struct printer *p);
/* The first record on which it fails is reported at once. */
bool read_where_test(struct read_where *w, const struct reader_record *r);
/* Reports the failures, and returns the command's exit code in place of `rc`. `found_too_few`: the
 * records on which the search has failed might have been shown. */
int read_where_close(struct read_where *w, bool found_too_few, int rc);

#endif
