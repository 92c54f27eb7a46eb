/* The rows of bodies.def. Each table is in a function, in whose scope `self` names its struct. */
#include "bodies/bodies.h"

#include <stddef.h>

#define NULLABLE      .is_nullable = true
#define NULL_IF_EMPTY .is_null_if_empty = true
#define OPTIONAL      .is_optional = true
#define IF_SET        OPTIONAL, .is_omitted_if_unset = true
#define IF(condition) OPTIONAL, .condition_offset = offsetof(self, condition)
#define EMBEDDED      .is_embedded = true
#define LARGE         .is_large = true
#define NON_NEGATIVE  .is_non_negative = true
#define OR_INTEGER    .allows_integer = true
#define PUBLISHED     .is_published = true
#define CLOSED        .is_closed = true
#define UNION         .is_union = true
#define OPAQUE        .is_opaque = true
#define CONSOLE       .is_for_console = true

/* clang-format off */
#define TYPE_ROW(id, ...) {.name = #id, .size_bytes = sizeof(body_##id##_t), __VA_ARGS__}
#define SINGLE_ROW(id, ...)                                                                        \
    const struct body_row *body_##id##_type(void)                                                  \
    {                                                                                              \
        static const struct body_row row = TYPE_ROW(id, __VA_ARGS__);                              \
        return &row;                                                                               \
    }
#define LIST_ROW(id) SINGLE_ROW(id##_array, .kind = BODY_LIST, .type = body_##id##_type)

#define BODY_TYPE(id, c_type, ...) LIST_ROW(id) SINGLE_ROW(id, __VA_ARGS__)
#define BODY(id, ...)                                                                              \
    LIST_ROW(id)                                                                                   \
    const struct body_row *body_##id##_type(void)                                                  \
    {                                                                                              \
        typedef struct body_##id self;                                                             \
        static const struct body_row rows[] = {                                                    \
            TYPE_ROW(id, .kind = BODY_OBJECT, __VA_ARGS__),
#define MEMBER(of, id, ...)                                                                        \
            {.name = #id, .type = body_##of##_type, .offset = offsetof(self, id), __VA_ARGS__},
#define CONDITION(id)
#define END_BODY                                                                                   \
            {0}};                                                                                  \
        _Static_assert(sizeof rows / sizeof *rows - 2 <= BODY_MEMBERS_MAX, "too many members");    \
        return rows;                                                                               \
    }
/* clang-format on */
#include "bodies/bodies.def"

body_type *const body_types[] = {
#define BODY_TYPE(id, ...) body_##id##_type,
#define BODY(id, ...)      body_##id##_type,
#define MEMBER(...)
#define CONDITION(id)
#define END_BODY
#include "bodies/bodies.def"
    NULL};
