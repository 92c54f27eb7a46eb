/* Reads and writes JSON by the tables that bodies.def declares. */
#ifndef BODIES_BODY_H
#define BODIES_BODY_H

#include "base/json.h"

enum { BODY_MEMBERS_MAX = 32 };

enum body_kind {
    BODY_ALIAS, /* see `type` */
    BODY_TEXT,
    BODY_SLICE,
    BODY_INTEGER,
    BODY_NUMBER,
    BODY_BOOLEAN,
    BODY_JSON,
    BODY_LIST,
    BODY_OBJECT,
};

typedef const struct body_row *body_type(void);

/* A type or a member. The row of an object is followed by those of its members, and then by one
 * without a name. bodies.def explains the attributes. */
struct body_row {
    const char *name;
    body_type *type; /* of a list: that of its items */
    size_t size_bytes, offset, condition_offset;
    const char *about, *choices, *pattern, *format, *example, *constant;
    int64_t least, most;
    enum body_kind kind;
    bool is_nullable, is_null_if_empty, is_optional, is_omitted_if_unset, is_embedded, is_large;
    bool is_non_negative, allows_integer, is_published, is_closed, is_union, is_opaque,
        is_for_console;
};

/* Set by the reader. An object or list that has `json` is written as that text, so that members of
 * later releases are passed on. */
struct body_source {
    struct slice json;
    const struct body_row *type;
    uint32_t given, non_null, invalid; /* a bit for each member */
};

/* The struct of every object begins like this. */
struct body_object {
    struct body_source parsed;
    bool is_present; /* needed for writing only if the object can be null or absent */
};

#define BODY_LIST_OF(tag, item_type)                                                               \
    struct tag {                                                                                   \
        item_type *item; /* NOLINT(bugprone-macro-parentheses) */                                  \
        size_t n, cap;                                                                             \
        size_t valid_n; /* set by the reader: the items before the first of a wrong type */        \
        struct slice json;                                                                         \
    }
BODY_LIST_OF(body_list, void);

/* Follows aliases to the row that has a kind. */
const struct body_row *body_resolve(const struct body_row *row);
bool body_is_nullable(const struct body_row *row);

/* Reading never fails. Unknown members are ignored. A member that is absent, null or of another
 * type becomes "", false, an empty list, an object that is not present, or 0 (-1 if it is
 * nullable). The result is in the arena, and borrows the text. */
void *body_read_json(body_type *type, struct slice json, struct arena *a);
void *body_read_doc(body_type *type, const struct json_doc *doc, struct arena *a);
#define BODY_READ(type, json, arena)                                                               \
    ((body_##type##_t *)body_read_json(body_##type##_type, json, arena))

/* For an object whose names are data, which a table declares as json. */
struct body_entry {
    const char *name;
    struct slice json;
};
BODY_LIST_OF(body_entries, struct body_entry);
struct body_entries body_read_entries(struct slice object, struct arena *a);

/* For an object that has been read. `member` points into it. */
const struct body_row *body_member_row(const struct body_source *object, const void *member);
bool body_member_is_in(const struct body_source *object, const void *member, uint32_t set);
#define BODY_HAS(object, member)                                                                   \
    body_member_is_in(&(object)->parsed, &(object)->member, (object)->parsed.given)
#define BODY_HAS_VALUE(object, member)                                                             \
    body_member_is_in(&(object)->parsed, &(object)->member, (object)->parsed.non_null)
/* It was given, but it or one of its items has the wrong type. */
#define BODY_IS_INVALID(object, member)                                                            \
    body_member_is_in(&(object)->parsed, &(object)->member, (object)->parsed.invalid)

struct body_value {
    body_type *type;
    const void *data;
};
/* The compiler checks that the pointer has this type. */
#define BODY_VALUE(type, pointer)                                                                  \
    ((struct body_value){body_##type##_type, (const body_##type##_t *){pointer}})

void body_write_value(struct json_writer *w, struct body_value value);
void body_write_members(struct json_writer *w, struct body_value object); /* without braces */
void body_append(struct bytes *out, struct body_value value);

/* Appends a zeroed item, and returns its address, which is valid until the next one is added. */
void *body_list_add(struct body_list *list, size_t item_bytes, struct arena *a);
/* NOLINTBEGIN(bugprone-macro-parentheses, bugprone-sizeof-expression) */
#define BODY_ADD(list, arena)                                                                      \
    ((__typeof__((list)->item))body_list_add((struct body_list *)(list), sizeof *(list)->item,     \
                                             arena))
#define BODY_EACH(each, list)                                                                      \
    for (__typeof__((list).item + 0) each = (list).item; each && each < (list).item + (list).n;    \
         each++)
/* NOLINTEND(bugprone-macro-parentheses, bugprone-sizeof-expression) */

/* The text of a time, or NULL unless it is known. */
const char *body_time_if(struct arena *a, bool is_known, int64_t ms);

#endif
