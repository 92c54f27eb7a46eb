/* Evaluates a CEL expression for stored records, with the variables of a contract's rules apart
 * from `now` and `writer`. A record of any schema version is read as the contract's types. */
#ifndef EVENTS_RECORD_CONDITION_H
#define EVENTS_RECORD_CONDITION_H

#include "catalogue/view.h"
#include "wire/batch.h"

struct record_condition; /* one thread at a time may use it */

enum condition_result {
    CONDITION_FALSE,
    CONDITION_TRUE,
    CONDITION_FAILED, /* the record cannot be decoded, or the evaluation has failed */
};

/* It compiles on first use. All arguments are borrowed until record_condition_free. */
struct record_condition *record_condition_new(const struct view *v, const struct view_topic *t,
                                              struct slice expression);
void record_condition_free(struct record_condition *c); /* NULL is allowed */
enum condition_result record_condition_test(struct record_condition *c, int32_t partition,
                                            const struct wire_batch *b,
                                            const struct wire_record *r);

#endif
