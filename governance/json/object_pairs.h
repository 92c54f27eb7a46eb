/* Finds the objects that correspond in two versions of a schema: those at the same place of a
 * value, and in the same branch of a union or condition. Internal to the module. */
#ifndef JSON_OBJECT_PAIRS_H
#define JSON_OBJECT_PAIRS_H

#include "json/cases.h"

#define PAIR_NONE UINT32_MAX

/* How a value is reached from the one that contains it. */
struct value_step {
    enum { STEP_MEMBER, STEP_OTHER_MEMBER, STEP_ITEM } kind;
    struct slice name;             /* STEP_MEMBER */
    const struct pattern *pattern; /* STEP_OTHER_MEMBER; NULL: additionalProperties */
    uint32_t index;                /* STEP_ITEM */
};

/* An object or array under both schemas. */
struct object_pair {
    const struct facts *facts[2]; /* by side; each is cut to its size, so copy it to extend it */
    uint32_t parent;              /* PAIR_NONE for the root */
    struct value_step step;
};

struct object_pairs {
    struct compare v;         /* the caller charges its own work to it; `over`: some are missing */
    struct object_pair *item; /* each after its parent */
    uint32_t n, cap;
    struct map seen;
};

/* Both programs must outlive *out. */
void object_pairs_find(const struct json_program *reader, const struct json_program *writer,
                       struct object_pairs *out);
void object_pairs_free(struct object_pairs *pairs);

/* The alternatives that unions and conditions give a value, as far as they allow one of the types.
 * Independent choices are not combined, so the result grows only with the size of the schema. */
struct value_cases value_alternatives(struct compare *v, const struct facts *f, uint8_t types);
/* The first entry of "properties" that describes the member, or NULL. */
const struct property *facts_property(const struct compare *v, const struct facts *f,
                                      struct slice name);
/* The names for which there is one, each once. They are in the comparison's arena. */
struct member_names {
    struct slice *item;
    uint32_t n;
};
struct member_names facts_names(struct compare *v, const struct facts *f);

#endif
