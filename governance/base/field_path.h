/* The one reader of field paths: the JSON Pointers (RFC 6901) with which masks, `index`, subjects
 * and filters name fields of records. They share the syntax, and options say what an asterisk, a
 * number and an array mean in each. index_item_parse splits off "key" and "header:". */
#ifndef BASE_FIELD_PATH_H
#define BASE_FIELD_PATH_H

#include "base/arena.h"
#include "base/slice.h"

enum { FIELD_PATH_WORK = 1000 }; /* the parts of a schema that are visited for one pointer */

enum field_path_option {
    FIELD_PATH_THROUGH_ARRAYS = 1 << 0, /* an array needs no step: "/lines/sku" is in every item */
    FIELD_PATH_STAR_ITEMS = 1 << 1,     /* an asterisk selects every item of an array */
    FIELD_PATH_STAR_MEMBERS = 1 << 2,   /* an asterisk selects every member of an object or map */
    FIELD_PATH_NUMBER_ALL = 1 << 3,     /* a number selects every item, not only that one */
    FIELD_PATH_SUBTREE = 1 << 4,        /* two asterisks as the last step select all below */

    /* The meanings that releases have given to paths. They cannot change. */
    FIELD_PATH_AS_FILTER = 0,
    FIELD_PATH_AS_INDEX = FIELD_PATH_THROUGH_ARRAYS | FIELD_PATH_STAR_ITEMS,
    FIELD_PATH_AS_SUBJECTS = FIELD_PATH_AS_INDEX | FIELD_PATH_STAR_MEMBERS,
    FIELD_PATH_AS_MASK = FIELD_PATH_AS_INDEX | FIELD_PATH_STAR_MEMBERS | FIELD_PATH_NUMBER_ALL,
};

/* ---- Syntax ---- */

/* Is it empty or begun by a slash, with a tilde only in "~0" and "~1"? */
bool field_path_is_valid(struct slice pointer);
size_t field_path_depth(struct slice pointer); /* the number of its steps */
/* The escape sequence that stands for this byte of a name, or SLICE_NULL if it needs none. */
struct slice field_path_escape(uint8_t c);
/* Writes a name without its escapes to `out`, which has room for escaped.n bytes, and returns it.
 * SLICE_NULL: it has a stray tilde. */
struct slice field_path_unescape(struct slice escaped, uint8_t *out);

/* The first step of a pointer, with its slash. Empty if the pointer is. */
static inline struct slice field_path_step(struct slice pointer)
{
    size_t n = pointer.n > 0;
    while (n < pointer.n && pointer.p[n] != '/')
        n++;
    return slice_of(pointer.p, n);
}

/* ---- Meaning ---- */

enum field_items { FIELD_ITEMS_NONE, FIELD_ITEMS_ONE, FIELD_ITEMS_ALL };

struct field_step {
    struct slice raw;       /* with its slash and escapes, borrowed from the pointer */
    struct slice rest;      /* the pointer after it */
    enum field_items items; /* what it selects in an array */
    bool is_wildcard;       /* it selects every member */
    bool is_subtree;
};

/* Reads the first step. `options` is a set of field_path_option. */
struct field_step field_path_read(struct slice pointer, unsigned options);
/* The name of the member that a step selects, borrowed or in the arena. */
struct slice field_step_name(const struct field_step *step, struct arena *a);
/* What remains for the items of an array: a leading number or asterisk is removed. */
struct slice field_path_in_array(struct slice pointer);

/* ---- Resolving a path in the JSON form of a key or value ---- */

struct json_doc;
struct field_resolver {
    const struct json_doc *doc;
    unsigned options;
    bool unwraps_unions; /* an object with one member may be Avro's wrapper, which needs no step */
    /* Optional. Finds a member by the spellings of the record's format. Returns JSON_NONE if the
     * object has none for the step. */
    uint32_t (*find_member)(void *user, uint32_t object, struct slice step);
    /* Optional. Can a union have a branch of this name? An asterisk looks inside such a wrapper. */
    bool (*names_branch)(void *user, struct slice name);
    void (*found)(void *user, uint32_t node);
    /* Optional. The pointer cannot go on from this object or scalar. `rest` is part of it. */
    void (*missed)(void *user, uint32_t node, struct slice rest);
    void *user;
};

/* Calls r->found for each node that the pointer selects from the root, in document order. */
void field_path_resolve(const struct field_resolver *r, struct slice pointer);

/* ---- Names ---- */

static inline int field_name_fold(uint8_t c)
{
    return c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c;
}

/* Compares names without regard to ASCII case, hyphens and underscores. */
static inline int field_name_compare(struct slice a, struct slice b)
{
    for (size_t i = 0, k = 0;; i++, k++) {
        while (i < a.n && (a.p[i] == '-' || a.p[i] == '_'))
            i++;
        while (k < b.n && (b.p[k] == '-' || b.p[k] == '_'))
            k++;
        if (i == a.n || k == b.n)
            return (i < a.n) - (k < b.n);
        int order = field_name_fold(a.p[i]) - field_name_fold(b.p[k]);
        if (order != 0)
            return order;
    }
}

static inline bool field_names_alike(struct slice a, struct slice b)
{
    return field_name_compare(a, b) == 0;
}

#endif
