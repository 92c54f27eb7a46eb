/* The names that the steps of a pointer have in all versions of a schema. Fields are related as
 * they are for masks: by Avro's aliases and by Protobuf's numbers. */
#ifndef SCHEMA_FIELD_NAMES_H
#define SCHEMA_FIELD_NAMES_H

#include "schema/mask.h"

/* What a member is to a step, as bits. It can differ between versions. */
enum {
    FIELD_IS_NAMED = 1,   /* the step spells its name */
    FIELD_IS_RENAMED = 2, /* the same field under another name */
    FIELD_IS_BESIDE = 4,  /* another field of a record that has the step's */
    FIELD_IS_INSTEAD = 8, /* a field of a record that lacks the step's */
    FIELD_MAY_HOLD = 16,  /* such a field with parts, to which the step's may have moved */
};

struct field_name {
    size_t step;       /* its offset in the pointer */
    struct slice name; /* in the JSON form of a value */
    unsigned roles;
};

struct field_names {
    struct field_name *item; /* sorted */
    size_t n;
};

/* The results are in `a`. There are no names if the schemas are too complex. */
struct field_names field_names_of(const struct schema_mask *m, struct slice pointer,
                                  struct arena *a);
struct field_names field_names_copy(struct field_names names, struct arena *a);
/* 0: no version declares such a member there. */
unsigned field_names_roles(struct field_names names, size_t step, struct slice name);

#endif
