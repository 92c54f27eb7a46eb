/* What the files of stored expressions share. */
#ifndef POLICY_EXPRESSION_INTERNAL_H
#define POLICY_EXPRESSION_INTERNAL_H

#include "policy/expression/stored_expression.h"
#include "policy/rules/internal.h"

/* The first two are also the values of `is_key`. Only some topics have the last. */
enum stored_variable {
    STORED_VALUE,
    STORED_KEY,
    STORED_HEADERS,
    STORED_TIME,
    STORED_PARTITION,
    STORED_OFFSET,
    STORED_REASON,
    STORED_VARIABLES
};

/* How an expression sees the value or the key. */
struct stored_view {
    enum { VIEW_AS_STORED, VIEW_BY_SCHEMA, VIEW_AS_SHOWN } kind;
    struct rule_types types; /* of the schema or, as shown, of any JSON */
};

struct stored_expression {
    struct contract keys; /* only its description of keys counts */
    struct cel_program *program;
    struct stored_view view[2];
    struct schema *any_json; /* a reference; NULL: no view needs it */
    struct arena scratch;
    struct bytes json; /* the last result */
};

/* ---- assigned_field.c: Checks the field of an assignment against a schema's types. */
/* Returns 0, or ERR_INVALID if no valid value has the field, or it cannot have this result. */
int assigned_field_check(const struct cel_type *root, struct place_path field,
                         const struct cel_type *result, struct err *err);

#endif
