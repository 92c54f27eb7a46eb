/* Declarations shared by the files of this module. */
#ifndef BACKUP_PARTS_H
#define BACKUP_PARTS_H

#include "cli/tool.h"
#include "commands/backup/bounds.h"
#include "commands/backup/manifest.h"
#include "commands/backup/offsets.h"
#include "commands/client/records.h"
#include "commands/restore/salvage.h"

enum {
    CHUNK_BYTES = 32 << 20,        /* of records in one file, and in memory */
    CHUNK_SMALL_BYTES = 4 << 20,   /* the next run rewrites a smaller file, with the new records */
    RECORDS_MAX_BYTES = 128 << 20, /* of one batch, uncompressed */
    SAVE_EVERY_MS = 10000,         /* the most work that a kill can lose */
};

/* parts.c */
/* Prints the error, and returns the exit code for it. */
int parts_fail(const struct err *err);
/* A numeric member of a response; -1 if it is missing or null. */
int64_t parts_number(const cJSON *object, const char *name);
/* Whether an option --accept names this guard. */
bool parts_accepts(const struct cli *c, const char *guard);
/* `pattern` is a value of --topic. NAME@ID matches NAME. */
bool parts_matches(const char *pattern, const char *topic);
/* Whether the options --topic select this topic; all are selected if there is none. */
bool parts_selected(const struct cli *c, const char *topic);
/* Whether the topic is named like the object store, a retry topic or a dead-letter topic of a
 * selected topic. */
bool parts_owner_selected(const struct cli *c, const char *topic);
/* Whether the cluster's topic has the ID given in the manifest. */
bool parts_has_id(const struct wire_metadata_response_topic *now, const char *id);
/* These announce the files that will be read next, in place of any earlier ones (location_expect):
 * all of a manifest's in the order of manifest_each_file, or the records of the topics for which
 * `is_wanted` returns true. */
void parts_expect_all(struct location *p, const struct manifest *m);
void parts_expect_records(struct location *p, const struct manifest *m,
                          bool (*is_wanted)(const void *arg, size_t topic), const void *arg);
/* Announces one more file: the partition's last, if it is small and the log has more records. */
void parts_expect_small(struct location *p, const struct manifest_partition *saved,
                        int64_t log_end);
/* Adds the offsets in a file of groups to *out. */
int parts_offsets_in(struct location *p, const struct manifest_file *f, struct offsets *out,
                     struct err *err);
/* Adds the offsets of the manifest's groups to *out, for the first history of each partition. */
int parts_offsets(struct location *p, const struct manifest *m, struct offsets *out,
                  struct err *err);
/* Appends the batches of a file as they are restored: without producer ids, and with the withheld
 * transactions replaced by batches without records. A damaged file is ERR_CORRUPT if `salvage` is
 * NULL; otherwise its intact batches are used. The chunk may come from kept_with_cut. */
int parts_batches(struct location *location, const struct manifest_partition *p,
                  const struct manifest_chunk *c, struct salvage *salvage, struct bytes *out,
                  struct err *err);

/* compare.c */
enum likeness {
    LIKE_UNKNOWN, /* no offset has a record in both */
    LIKE_SAME,
    LIKE_OTHER,
};
/* Compares a saved batch `a` with the cluster's `b`. Ignores the leader epoch and the producer,
 * which are specific to a cluster. Compaction may have removed records from either batch, and `a`
 * may lack those before `saved_start`. `b` is from the last fetch of `k`; if that was blank, only
 * offsets and times are compared. */
bool records_are_same(const struct kafka *k, const struct wire_batch *a, const struct wire_batch *b,
                      int64_t saved_start);
/* Compares the last records that the partition and the backup have at the same offsets. `now` has
 * the start and the end of the partition. */
int records_compare(struct kafka *k, struct location *location, const struct manifest_partition *p,
                    const struct bound *now, enum likeness *out, struct err *err);

/* secrets.c: the admin token and the secrets of pseudonyms, webhooks and links, encrypted with a
 * passphrase from a file or the terminal. The functions return exit codes. */
struct secrets_key { /* its owner wipes it */
    uint8_t salt[16], key[32];
};
/* Checks the credentials, and derives a key for one call of secrets_save. */
int secrets_make_key(const struct cli *c, struct secrets_key *out);
int secrets_save(struct location *p, struct manifest *m, const struct cli *c,
                 const struct secrets_key *k);
/* Appends the body of POST /v1/backups, if the backup can say which secrets it has. */
void secrets_report(struct location *p, const struct manifest *m, const struct cli *c,
                    struct bytes *out);
int secrets_restore(struct location *p, const struct manifest *m, const struct cli *c);
/* Warns if a contract of the saved catalogue has pseudonyms, and the backup lacks their secret. */
void secrets_warn_unsaved(struct location *p, const struct manifest *m,
                          const struct json_doc *catalogue);
/* With --secrets, gives the cluster the saved secret of pseudonyms. `is_needed`: restored contracts
 * have pseudonyms, so the guard changes-pseudonyms applies unless the cluster then has that secret.
 * Sets *key for the next function. */
int secrets_restore_pseudonyms(struct location *p, const struct manifest *m, const struct cli *c,
                               bool is_needed, struct secrets_key *key);
/* With --secrets, gives the webhooks and links that have no secret their saved ones. */
int secrets_restore_documents(struct location *p, const struct manifest *m, const struct cli *c,
                              const struct secrets_key *key);

/* verify.c: reads and validates every file. Returns an exit code. */
int verify_run(struct location *p, const struct cli *c);

#endif
