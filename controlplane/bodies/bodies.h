/* The structs of the API's bodies. For a type NAME of bodies.def, they are struct body_NAME and
 * struct body_NAME_array. */
#ifndef BODIES_BODIES_H
#define BODIES_BODIES_H

#include "bodies/body.h"

/* NOLINTBEGIN(bugprone-macro-parentheses) */
#define BODY_TYPE(name, c_type, ...)                                                               \
    typedef c_type body_##name##_t;                                                                \
    typedef BODY_LIST_OF(body_##name##_array, body_##name##_t) body_##name##_array_t;              \
    body_type body_##name##_type, body_##name##_array_type;
#define BODY(name, ...)                                                                            \
    BODY_TYPE(name, struct body_##name)                                                            \
    struct body_##name {                                                                           \
        struct body_source parsed;                                                                 \
        bool is_present;
#define MEMBER(type, name, ...) body_##type##_t name;
#define CONDITION(name)         bool name;
#define END_BODY                                                                                   \
    }                                                                                              \
    ;
/* NOLINTEND(bugprone-macro-parentheses) */
#include "bodies/bodies.def"

/* All types except lists, in the order of their declaration, and then NULL. */
extern body_type *const body_types[];

/* Writes the published types as members of the OpenAPI document's components.schemas. */
void body_write_schemas(struct json_writer *w);
/* Appends the name that a type has in OpenAPI and TypeScript, such as LinkStatus. */
void body_add_type_name(struct bytes *out, const struct body_row *type);
/* Takes the next word of a row's choices. Returns false at their end. */
bool body_take_choice(const char **choices, struct slice *choice);

#endif
