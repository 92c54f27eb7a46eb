/* Keeps a memory's older IDs in an index on the disk (idindex/index.h). A node runs one job at a
 * time for all its indexes, and any number of lookups beside that. */
#ifndef BROKER_PARTITIONS_ONCE_FILES_H
#define BROKER_PARTITIONS_ONCE_FILES_H

#include "broker/partitions/once/once_memory.h"
#include "idindex/lookup.h"

void once_files_open(struct broker *b, struct once_memory *m); /* creates m->index */
/* Frees m->index. Its files are removed unless the node stops first. */
void once_files_close(struct broker *b, struct once_memory *m);
/* As id_index_truncate. The IDs that the index then lacks are read from the log again. */
void once_files_truncate(struct broker *b, struct once_memory *m, int64_t end);
/* Begins again if the window or the log now starts before the IDs that are known. */
void once_files_check_range(struct broker *b, struct once_memory *m);
/* After ID_PENDING, the partition gets CHANGED_HEAD. */
enum id_lookup once_files_find(const struct broker *b, struct once_memory *m, const uint8_t *id,
                               struct id_entry *out);
/* As id_index_list. Returns false if a file cannot be read. */
bool once_files_list(struct broker *b, struct once_memory *m, struct id_cursor *cursor,
                     size_t prefix_bytes, struct bytes *out);

void once_files_grown(struct broker *b, struct once_memory *m); /* the log or the table has */
/* Should the reading of the log pause until the table has been written to a file? */
bool once_files_are_behind(const struct broker *b, const struct once_memory *m);
void once_files_tick(struct broker *b, struct once_memory *m); /* once a second */
void once_files_step(struct broker *b);
int64_t once_files_deadline_ms(const struct broker *b);

#endif
