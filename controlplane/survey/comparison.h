/* The comparison of a topic's JSON values with each other. Internal to the module.
 *
 * The values are followed along the schema that is inferred from them. That schema has no names
 * that may be data, so a place in it can be shown. */
#ifndef SURVEY_COMPARISON_H
#define SURVEY_COMPARISON_H

#include "survey/internal.h"

enum {
    MESSAGE_TYPES_MAX = 62,
    MESSAGE_TYPE_OTHER =
        MESSAGE_TYPES_MAX + 1, /* one of the types that nothing names, or of too many */
    ATTRIBUTES_MAX = 64,
    RARE_NAMES_MAX = 256,
    TYPE_ABSENT = JSON_OBJECT + 1,
};

/* What one value has at a place. Within arrays, that can be several things. */
struct observation {
    uint32_t value;
    uint32_t node, parent; /* the first, and its container; JSON_NONE: there is none */
    uint8_t types;         /* bits: enum json_type without JSON_FALSE, and TYPE_ABSENT */
    uint8_t date;          /* enum date_form of the node */
};

/* A node of the inferred schema. */
struct place {
    struct slice name; /* of a member */
    const char *pointer;
    bool is_map_value;
    struct observation *seen; /* the oldest value first */
    size_t seen_n, seen_cap;
    size_t present_n;  /* values */
    uint32_t parent;   /* the last object that had this member */
    struct map member; /* by name */
    struct place *item, *map_value;
    struct place *first, *next; /* its members */
    struct place *following;    /* in the list of all places, which begins with the root */
};

/* A field with a few recurring words or numbers, such as a status, on which others can depend. */
struct attribute {
    const struct place *place;
    uint8_t *label; /* for each value, the number of its word; 0: it has none */
    bool has_digits;
};

struct comparison {
    struct analysis *x;
    struct bytes text; /* an array of the values, the oldest first */
    struct json_doc doc;
    size_t n;
    size_t *record;        /* for each value */
    uint8_t *message_type; /* likewise, its message type; 0: nothing tells it */
    struct place *root, **end;
    size_t observations_n;
    struct map rare_names;               /* of members that are too rare to have a place */
    uint32_t rare_value[RARE_NAMES_MAX]; /* for each of them, the first value that has it */
    struct attribute attribute[ATTRIBUTES_MAX];
    size_t attributes_n;
};

#define OBSERVATION_EACH(o, p)                                                                     \
    for (const struct observation *(o) = (p)->seen; (o) < (p)->seen + (p)->seen_n; (o)++)

static inline bool observation_has(const struct observation *o, unsigned type)
{
    return o->types >> type & 1;
}

/* ---- message_types.c ---- */
void message_types_find(struct comparison *c); /* and the attributes */
/* The number of message types, or 0 unless they differ in their fields. */
size_t message_types_count(const struct comparison *c);
/* Does each object have several members that the other lacks, however their names are spelled? */
bool message_types_differ(const struct json_doc *doc, uint32_t object, uint32_t other);

/* ---- deviations.c ---- */
void deviations_find(struct comparison *c);

#endif
