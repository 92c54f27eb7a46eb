/* A filter selects records and parts of their values. It is a list of terms, each the name and the
 * value of a query parameter:
 *
 *   key=TEXT, key_base64=BYTES   the record has one of these keys
 *   header=NAME, header=NAME=TEXT, where=/POINTER=TEXT   all of these hold
 *   where=EXPRESSION             not tested here, but by read/expression_filter.h
 *   contains=TEXT                the key, a header or the value contains it; not for tickets
 *   search, search_key, search_header   contains, key and header in any spelling; not for tickets
 *   fields=/A,/B/C               only these parts of the value are returned */
#ifndef EVENTS_FILTER_H
#define EVENTS_FILTER_H

#include "events/item.h"

enum filter_kind {
    FILTER_KEY,
    FILTER_KEY_BYTES,
    FILTER_HEADER,
    FILTER_WHERE,
    FILTER_FIELD,
    FILTER_CONTAINS,
    FILTER_EXPRESSION
};

struct filter_term {
    struct filter_term *next;
    enum filter_kind kind;
    struct slice name;       /* a header's name, or a JSON Pointer */
    struct slice value;      /* SLICE_NULL: the header may have any value */
    struct json_doc json;    /* the value, if it is JSON but not a string; else n is 0 */
    bool any_spelling;       /* see search_text.h */
    struct slice normalized; /* the text of `search` */
    struct slice stored;     /* the bytes that it spells in hex, if any */
};

/* Zero-initialize it. Its memory is in the arena that filter_add is given. */
struct filter {
    struct filter_term *first;
    size_t n, bytes;
    bool has_fields;
};

bool filter_is_parameter(struct slice name);
/* 0, ERR_INVALID or ERR_LIMIT. */
int filter_add(struct filter *f, struct slice name, struct slice value, struct arena *a,
               struct err *err);
/* The same for a new request. It also rejects a `where` that seems to have another operator. */
int filter_add_requested(struct filter *f, struct slice name, struct slice value, struct arena *a,
                         struct err *err);
bool filter_matches(const struct filter *f, struct item_ref r);
/* For a record that was filtered out: has it an item_warning, and might it match but for that? */
bool filter_is_in_doubt(const struct filter *f, struct item_ref r);
/* Appends the parts of the value that `fields` names, as JSON. */
void filter_project(const struct filter *f, struct item_ref r, struct bytes *out);
bool filter_returns(const struct filter *f, struct slice pointer); /* by its `fields` */
/* Whether `f` neither returns nor tests a part of the value that `bound` does not return. */
bool filter_is_within(const struct filter *f, const struct filter *bound);

#endif
