/* The rows of a copy, which a standby's controller collects in memory until the last page. */
#ifndef CATALOGUE_SITE_COPY_H
#define CATALOGUE_SITE_COPY_H

#include "catalogue/standby/copied.h"
#include "catalogue/standby/site_page.h"

struct site_copy {
    bool is_full;
    uint64_t awaits;    /* site_page.follows of the next page */
    struct slice **row; /* encoded as in a page; the newest for each key */
    size_t n, cap, size_bytes;
    struct map by_key; /* -> an element of `row` */
    struct bytes key;
    struct arena arena;
};

struct site_copy *site_copy_new(bool is_full, uint64_t seed);
void site_copy_free(struct site_copy *copy); /* NULL is allowed */
/* Validates each row by itself. After a failure, the copy can only be freed. */
int site_copy_add(struct site_copy *copy, const struct site_page *page, struct err *err);
/* Adds the row's deletion, unless the copy mentions the row. */
void site_copy_delete_unless_known(struct site_copy *copy, const struct row *key);

/* NULL: the copy does not mention the row. */
const struct slice *site_copy_find(struct site_copy *copy, const struct row *key);
/* Returns false for a deletion, which has only the key cells. The cells borrow from the copy. */
bool site_copy_read(const struct slice *encoded, struct row *out);

#endif
