/* What the commands that send and read records share. */
#ifndef COMMANDS_RECORDS_INTERNAL_H
#define COMMANDS_RECORDS_INTERNAL_H

#include "base/arena.h"
#include "cli/tool.h"
#include "commands/client/cut_transactions.h"
#include "commands/client/reader.h"
#include "commands/records/accepted_schemas.h"
#include "commands/records/send.h"
#include "commands/records/sources.h"
#include "csv/sheet.h"
#include "schema/place.h"

/* ---- last.c: Finds where the last records of a topic begin. */
/* The partitions must be open over their whole range. Moves their `next` so that reading returns
 * the last n records that `wanted` accepts, along with the records between them. */
int last_find(struct reader *r, size_t n,
              bool (*wanted)(void *arg, const struct reader_record *rec), void *arg,
              struct err *err);

/* ---- left_out.c: Saves the records of the transactions that a failover leaves out. They are still
 * in the logs, as aborted records. */
/* Creates the directory. It may exist if it is empty, so that no earlier result is replaced. */
int left_out_prepare(const char *directory, struct err *err);
/* Writes TOPIC.ndjson for each topic, with one envelope in each line. It changes `cuts`. */
int left_out_save(struct kafka *k, const char *directory, struct cut_transactions *cuts,
                  int64_t *records_n, struct err *err);

/* ---- observed_users.c: The clients that the nodes have seen on a topic, as sentences for a
 * plan. */
enum observed { OBSERVED_ALL, OBSERVED_WRITERS };

/* Calls `tell` for each client, and for whatever makes the list incomplete. Returns an exit code;
 * an error has been reported. */
int observed_users_tell(struct cli *c, const char *topic, enum observed which,
                        void (*tell)(void *arg, const char *topic, const char *detail), void *arg);

/* ---- print.c: Prints one record in human-readable form or as a line of JSON. */
struct printer {
    const struct cli *c;
    struct slice topic;
    struct slice origin; /* topic of the contract and signatures, e.g. a quarantine's source */
    struct values values;
    struct sources sources;
    struct bytes line;
    struct arena warnings; /* and other texts of one record */
    bool skipped_doubtful; /* printer_has_key has rejected a key that has a warning */
    bool raw;              /* print the stored bytes of keys and values */
};

enum topic_kind printer_topic_kind(const struct printer *p); /* dead letters count as retries */
void printer_record(struct printer *p, const struct reader_record *r);
/* True if `key` matches the record's key, either as raw bytes or as shown in any output format. */
bool printer_has_key(struct printer *p, const struct reader_record *r, struct slice key);
void printer_free(struct printer *p);

/* ---- sample_shown.c: Finds the visible places of real records that contain a value which the mask
 * hides elsewhere in the same record. Reports name places, and never quote a value. */
struct shown_sample;

/* Borrows both. Returns NULL if the contract does not mask. */
struct shown_sample *shown_sample_new(const struct contract *k, struct takens *takens);
void shown_sample_add(struct shown_sample *s, const struct reader_record *r);
/* Appends one sentence for each place, each followed by a newline. */
void shown_sample_tell(const struct shown_sample *s, struct bytes *out);
void shown_sample_free(struct shown_sample *s); /* NULL is allowed */

/* ---- sample_text.c: Finds a value in a text that may repeat it in another case, or with
 * escapes. */
enum { SAMPLE_FORMS_MAX = 4 }; /* the text, and up to three levels of escapes undone */

struct sample_forms {
    struct slice form[SAMPLE_FORMS_MAX];
    size_t n;
};

/* In lower case, and with a space for each plus sign. The results are in `a`. */
struct slice sample_fold(struct slice text, struct arena *a);
struct sample_forms sample_forms_of(struct slice text, struct arena *a);
bool sample_forms_contain(const struct sample_forms *forms, struct slice folded);

/* ---- send_csv.c: The input of writ send --csv. It is read and checked whole, so that a row that
 * cannot be converted stops the command before anything is sent. */
/* Zero-initialize it. */
struct send_csv {
    struct sheet sheet; /* after send_csv_open, sheet_next gives each row without a problem */
    uint64_t last_row;
    struct bytes text;
    struct schema_places places;
};

/* These return 0, or an exit code after printing messages. */
int send_csv_check_options(const struct cli *c);
int send_csv_open(struct send_csv *s, const struct send_writer *w);
void send_csv_close(struct send_csv *s);

/* ---- time_bound.c: Finds the first committed record at or after a time. ListOffsets gives only a
 * lower bound, because it also stops at aborted records, and at markers, which have the time of
 * their commit. */
/* Raises each partition's `offset` to that record, or to the end of what can be read in its range.
 * After an error, they are still lower bounds. The reader's ranges are the same afterwards. */
int time_bound_raise(struct reader *r, int64_t time_ms, int64_t *offset, struct err *err);

#endif
