/* The check of documents without a cluster. */
#ifndef MAIN_CHECK_H
#define MAIN_CHECK_H

#include "base/bytes.h"
#include "base/json.h"
#include "cli/tool.h"

/* ---- check.c: writ check validates documents, schemas and examples without a node. */
int check_run(struct cli *c);

/* ---- check_baseline.c: writ check --against: the baseline, which another release may have
 * written. */
/* Adds comma-separated documents to a request body, which may be empty. They replace those of the
 * same kind and name. */
void baseline_add(struct bytes *baseline, struct slice documents);
/* Removes unknown fields and kinds from the baseline's documents that `checked` does not have, and
 * says so on standard error. Both are request bodies with the member "documents". A cluster has
 * accepted what its export contains, so an export also loses the values that are not valid here,
 * except those of Policies. Every document loses the fields that were removed from Writ, or the
 * commit that removes them from the files could not be checked. */
void baseline_drop_unknown(struct bytes *baseline, struct slice checked, bool is_export);

/* ---- check_history.c: writ check: the older versions of schemas, which the output of `writ
 * export` contains. */
struct check_history {
    struct bytes text;
    struct json_doc doc;
    uint32_t list, next; /* the subjects, and the first that has not been returned */
    bool is_for_team;    /* from writ export --team; also set if there are no subjects */
};

/* Returns false if the path is not such an export. Always call check_history_close. */
bool check_history_open(struct check_history *h, const char *path);
/* Sets *body to the next request for POST /v1/restore/registry. False: there are no more. */
bool check_history_next(struct check_history *h, struct bytes *body);
void check_history_close(struct check_history *h);

/* ---- check_references.c: writ check: a schema with value.references can be resolved only by a
 * cluster's registry. It is replaced with an empty placeholder, so that the rest of its contract
 * can be validated. */
/* `before` is the current state (may be empty) and `now` is the change; both are requests with
 * "documents". A topic that has references in either gets a placeholder in both, so that no real
 * schema is compared with a placeholder. Reports on standard error what is not validated. */
void stand_in_put(struct bytes *before, struct bytes *now);

#endif
