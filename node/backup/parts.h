/* What the files of the room share. */
#ifndef BACKUP_PARTS_H
#define BACKUP_PARTS_H

#include "backup/manifest.h"
#include "operator/records.h"

enum {
    CHUNK_BYTES = 32 << 20,      /* of records in one file, and in memory */
    CHUNK_SMALL_BYTES = 4 << 20, /* the next run writes one like that anew, with what has come */
    SAVE_EVERY_MS = 10000,       /* how much work a kill costs at most */
};

/* An error as the command's end. */
int parts_fail(const struct err *err);

/* One of the manifest's own files, as JSON. */
int parts_json(struct place *p, const struct manifest_file *f, struct bytes *text,
               struct json_doc *doc, struct err *err);

/* same.c: not where the partition holds other records than the backup. */
int records_compare(struct kafka *k, struct place *place, const struct manifest_topic *t,
                    size_t number, bool *same, struct err *err);
/* Has the cluster's topic all that the backup has, and perhaps more? */
int records_go_on(struct kafka *k, struct place *place, const struct manifest_topic *t, bool *yes,
                  struct err *err);

/* groups.c: what consumer groups have committed, as a JSON array into *out. */
int groups_save(struct kafka *k, struct bytes *out, struct err *err);
/* And back, for the topics of the manifest and no further than its records. *n: groups. */
int groups_restore(struct kafka *k, const struct manifest *m, struct slice json, size_t *n,
                   struct err *err);

/* secrets.c: the operators' token, sealed with a passphrase from a file or the terminal. */
int secrets_save(struct place *p, struct manifest *m, const struct cli *c);
int secrets_restore(struct place *p, const struct manifest *m, const struct cli *c);

/* verify.c: reads every file and compares. An exit code. */
int verify_run(struct place *p, const struct cli *c);

#endif
