/* Writes the file of a run (run.h). Functions return 0 or a negative errno. */
#ifndef IDINDEX_RUN_WRITER_H
#define IDINDEX_RUN_WRITER_H

#include "base/bytes.h"
#include "idindex/run.h"

struct id_run_writer {
    struct id_run run; /* the result, which is complete after id_run_writer_finish */
    char path[DISK_PATH_MAX];
    struct bytes pages; /* not written yet */
    uint32_t written_pages, entries_max;
    uint8_t last_hash[ID_HASH_BYTES];
};

/* `header` supplies the number, the range, the epoch, earlier_s and home_layout. */
void id_run_writer_init(struct id_run_writer *w, const char *dir,
                        const struct id_run_header *header, uint32_t entries_max);
void id_run_writer_free(struct id_run_writer *w); /* also its run, unless that was taken */
/* Entries come in the order of their hashes. Of those with one hash, only the first is kept. */
int id_run_writer_add(struct id_run_writer *w, struct disk *disk, const struct id_entry *e);
/* Afterwards the file and its name in `dir` are durable. */
int id_run_writer_finish(struct id_run_writer *w, struct disk *disk, const char *dir);

#endif
