/* Lists of entries that wait for the end of their transaction. The lists of one spool share a
 * little memory, and whatever exceeds it is moved to a few temporary files. */
#ifndef REPLIES_SPOOL_H
#define REPLIES_SPOOL_H

#include "replies/table.h"

#include <sys/queue.h>

enum { SPOOL_MEMORY_ENTRIES = 32 << 10 };

struct spool_file;
struct spool_extent;

struct id_list {
    struct id_entries newest; /* add to these, and then call id_list_settle */
    size_t counted_n;         /* of them, in the spool's memory_n */
    struct spool_extent *extent;
    size_t extents_n, extents_cap;
    struct id_spool *spool;
    LIST_ENTRY(id_list) link; /* while counted_n is not 0 */
};

/* Set the first two members and zero the rest. It must not move, and holds nothing once its lists
 * are freed. After a failure, they can only be freed. */
struct id_spool {
    const struct scratch_io *io;
    const struct gateway *gateway; /* for `io` */
    LIST_HEAD(, id_list) in_memory;
    size_t memory_n;
    uint64_t stored_n;
    struct spool_file *file; /* the one that is being filled; may be NULL */
};

struct id_list *id_list_new(struct id_spool *s);
/* Afterwards, all lists together have at most SPOOL_MEMORY_ENTRIES in memory. */
int id_list_settle(struct id_list *l, struct err *err);
bool id_list_is_empty(const struct id_list *l);
/* Moves some entries of a list that is not empty to the end of *out, in no particular order. They
 * are no more than were once in memory together. */
int id_list_take(struct id_list *l, struct id_entries *out, struct err *err);
void id_list_free(struct id_list *l);

#endif
