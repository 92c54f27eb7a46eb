/* The names of objects, and sorted lists of them. */
#ifndef TIERSTORE_NAMES_H
#define TIERSTORE_NAMES_H

#include "tier/op.h"

/* By the rules of tier_op.name. Listings omit all other names, which cannot be the broker's. */
bool object_name_is_valid(struct slice name);

/* The smallest TIER_LIST_NAMES of any number of names, in bounded memory. Zero-initialize. */
struct name_list {
    char **name;
    size_t n, cap;
    bool has_more; /* a name has been dropped */
};

void name_list_add(struct name_list *v, struct slice name); /* copies it */
void name_list_sort(struct name_list *v);                   /* also drops what exceeds the limit */
void name_list_free(struct name_list *v);
/* Sorts them into the result of a LIST, and frees them. */
void name_list_finish(struct name_list *v, struct tier_op *op);

/* For a LIST with is_whole: adds a line to its result, unless no operation could have that name. */
void listing_add_name(struct tier_op *op, struct slice name);

#endif
