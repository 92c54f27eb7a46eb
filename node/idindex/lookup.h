/* Finds IDs in an open index without waiting for the disk. A page that is not in the page cache is
 * read by a job, whose result is kept for a few ticks. */
#ifndef IDINDEX_LOOKUP_H
#define IDINDEX_LOOKUP_H

#include "idindex/index.h"

enum id_lookup {
    ID_ABSENT,
    ID_FOUND,   /* *out is the newest entry, which may have expired or been deleted */
    ID_PENDING, /* repeat it after id_index_apply_lookup */
};
enum id_lookup id_index_find(struct id_index *x, struct disk *disk, const uint8_t *hash,
                             struct id_entry *out);
/* Returns the job for the lookups that have become pending since the last call, or NULL. */
struct id_job *id_index_take_lookup(struct id_index *x);
/* Damage lowers x->to. The caller frees the job. */
void id_index_apply_lookup(struct id_index *x, const struct id_job *job);
void id_index_tick(struct id_index *x); /* about once a second */

/* A position in the list of all IDs. Any values are safe, and zeros are the beginning. */
struct id_cursor {
    int64_t offset;  /* the IDs below it have been listed */
    uint64_t number; /* and so have the pages of this run, if it is the next one, before `page` */
    uint32_t page;
};
/* Appends the first prefix_bytes of the next hashes, and may repeat earlier ones after a merge. The
 * cursor's offset must be below x->to. It waits for the disk, and returns 0 or a negative errno.
 * Damage lowers x->to. */
int id_index_list(struct id_index *x, struct disk *disk, struct id_cursor *cursor,
                  size_t prefix_bytes, struct bytes *out);

#endif
