/* Reads the files of `writ user import`: passwords in CSV or JAAS, and SCRAM credentials as Kafka's
 * tools print them. No message quotes a line, because it may have a secret. */
#ifndef CLI_USER_FILE_H
#define CLI_USER_FILE_H

#include "base/arena.h"
#include "base/err.h"
#include "base/map.h"
#include "sasl/scram.h"

struct user_credential {
    bool is_set;
    struct slice password;  /* if it is empty, the keys are complete */
    struct scram_keys keys; /* with a password, iterations and salt_n are 0 unless they are given */
};

struct imported_user {
    struct slice name;
    struct user_credential credential[SCRAM_SHA_512 + 1]; /* by hash; none is set after a removal */
};

/* Zero-initialize it. */
struct user_list {
    struct arena arena;
    struct map by_name;
    struct imported_user **user; /* in the order of the files */
    size_t n, cap;
};

/* Adds the users of a UTF-8 text, whose format is recognized by its content. Messages begin with
 * `name` and the line. */
int user_list_read(struct user_list *list, const char *name, struct slice text, struct err *err);
void user_list_free(struct user_list *list);

/* ---- user_list.c and user_file_kafka.c, for user_file.c ---- */

/* Removes everything up to and including `word`. Returns false, and removes nothing, without it. */
bool user_skip_past(struct slice *text, const char *word);
/* NULL, or why the credential cannot be taken. Unless `replaces`, a second one of its kind is an
 * error. */
const char *user_list_set(struct user_list *list, struct slice name, struct user_credential c,
                          bool replaces);
/* These read one line, and return NULL or what is wrong with it. */
const char *user_read_dump_line(struct user_list *list, struct slice line);
const char *user_read_credential_line(struct user_list *list, struct slice line);

#endif
