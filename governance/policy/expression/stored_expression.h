/* A CEL expression over a stored record, which may violate its contract or predate it
 * (docs/reference/rules.md). The caller decodes the record as far as the expression needs it. */
#ifndef POLICY_EXPRESSION_STORED_EXPRESSION_H
#define POLICY_EXPRESSION_STORED_EXPRESSION_H

#include "base/value_edit.h"
#include "policy/rules/rule_condition.h"
#include "schema/place.h"

enum { STORED_EARLIER_MAX = 8 }; /* versions whose fields an expression can name */

/* It is read only while an expression is compiled. */
struct stored_types {
    const struct contract *contract; /* NULL: there is none */
    struct schema *schema[2];        /* of values and of keys; NULL: there is none */
    /* The i-th earlier version of the values' schema, newest first, borrowed. NULL: there is none.
     */
    struct schema *(*earlier)(void *arg, size_t i);
    void *arg;
    bool has_reason;
};

enum stored_need {
    STORED_NEEDS_NOTHING = 0,
    STORED_NEEDS_PAYLOAD = 1 << 0, /* with the schema that wrote it */
    STORED_NEEDS_SHOWN = 1 << 1,   /* as a reader is shown it */
};

/* A value or key. */
struct stored_part {
    struct rule_payload payload; /* without a schema: it cannot be decoded */
    struct slice json;           /* valid JSON, if it is shown as that; else SLICE_NULL */
    bool is_text;                /* it is shown as text */
};

struct stored_record {
    struct judge_record plain;
    struct stored_part part[2]; /* value and key; each is read only as far as it is needed */
    struct slice reason;
    int32_t partition;
    int64_t offset;
    int64_t steps_used; /* begins as 0: the expressions of a record share the budget of rules */
};

struct stored_expression; /* one thread at a time may use it */

/* The text is copied. NULL: ERR_INVALID, with the position and the mistake. */
struct stored_expression *stored_condition_new(const struct stored_types *t, struct slice text,
                                               struct err *err);
/* For the new value of a field. It also fails if the schema has no such field, or another type. */
struct stored_expression *stored_assignment_new(const struct stored_types *t,
                                                struct place_path field, struct slice text,
                                                struct err *err);
/* For the new value of a header, which is evaluated as an assignment without `places`. */
struct stored_expression *stored_text_new(const struct stored_types *t, struct slice text,
                                          struct err *err);
void stored_expression_free(struct stored_expression *e); /* NULL is allowed */

enum stored_need stored_expression_need(const struct stored_expression *e, bool is_key);
bool stored_expression_is_constant(const struct stored_expression *e);

/* These return 0, or ERR_INVALID with a message that never quotes the record. */
int stored_condition_test(struct stored_expression *e, struct stored_record *r, bool *is_true,
                          struct err *err);
/* Sets edit->json and edit->binary for the field edit->path. They are valid until the next call,
 * and as long as the record. `places` may be NULL. */
int stored_assignment_evaluate(struct stored_expression *e, struct stored_record *r,
                               const struct schema_places *places, struct value_edit *edit,
                               struct err *err);

/* Appends a value that schema_is_well_formed as JSON, as expressions see it. False: it appends
 * nothing. */
bool stored_payload_print(struct rule_payload payload, struct bytes *out);

#endif
