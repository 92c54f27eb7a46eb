/* Selects stored records by a CEL expression, for `where` of reads and of redrives
 * (docs/reference/rules.md). It sees `value`, `key`, `headers`, `time`, `partition` and `offset`,
 * and `reason` in a quarantine, a retry topic or a dead-letter topic. */
#ifndef EVENTS_EXPRESSION_SELECTION_H
#define EVENTS_EXPRESSION_SELECTION_H

#include "events/value.h"

/* Where the records are. A correction borrows all of it. A selection borrows only `values` after
 * its expressions have been added, and reads the records of later schemas with the types that it
 * has. */
struct expression_topic {
    struct values *values;           /* prepared for the topic that has the contract */
    const struct contract *contract; /* NULL: there is none */
    struct slice origin;             /* the name of that topic */
    enum topic_kind kind;            /* of the topic in which the records are stored */
};

struct expression_record {
    const struct wire_record *wire; /* as it is stored, with the headers that Writ has added */
    int32_t partition;
    int64_t offset, time_ms;
};

enum selection_result { SELECTION_NO, SELECTION_YES, SELECTION_FAILED };

struct selection; /* one thread at a time may use it */

/* Adds an expression that must be true as well, and first makes *s if that is NULL. All share one
 * budget for a record. The text is copied. Returns 0, or ERR_INVALID with the column and the
 * mistake. Free *s in either case. */
int selection_add(struct selection **s, const struct expression_topic *t, struct slice expression,
                  struct err *err);
void selection_free(struct selection *s);                              /* NULL is allowed */
void selection_use_values(struct selection *s, struct values *values); /* in place of the others */
/* With SELECTION_FAILED, *why says why, until the next call. It never quotes the record, so equal
 * texts can be counted together. The caller must report these records. */
enum selection_result selection_test(struct selection *s, const struct expression_record *r,
                                     const char **why);
int64_t selection_steps(const struct selection *s); /* that the last test has taken */

#endif
