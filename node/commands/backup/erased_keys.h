/* Which erasures a manifest has completed, so that none of its files has their records. A summary
 * is completed member by member, and the manifest then lists it in place of its members. No I/O. */
#ifndef BACKUP_ERASED_KEYS_H
#define BACKUP_ERASED_KEYS_H

#include "catalogue/erasure/erasure_list.h"
#include "commands/backup/manifest.h"

/* Free it with map_free. It borrows nothing. */
struct map erased_keys_of(const struct manifest *m);
/* If the erasure is a summary of which only some members are completed, `others` receives the
 * digests of the rest. It may be NULL. */
bool erased_keys_have(const struct map *keys, const struct view_erasure *e, struct bytes *others);
/* Lists the erasures, which are done and have been applied, in the manifest. */
void erased_keys_add(struct manifest *m, const struct view_erasure *const *e, size_t n);

#endif
