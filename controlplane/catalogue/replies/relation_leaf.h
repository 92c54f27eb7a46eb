/* The relations of a view, which view.c releases with its other parts. Internal to the catalogue.
 */
#ifndef CATALOGUE_RELATION_LEAF_H
#define CATALOGUE_RELATION_LEAF_H

#include "catalogue/internal.h"
#include "catalogue/replies/relations.h"

/* Both are immutable, and shared by views. */
struct leaf_relation {
    struct view_relation v; /* first */
    _Atomic uint32_t refs;
    const struct view_document *document; /* a reference */
    size_t position;                      /* in its `replies` */
    uint64_t rev;
    struct arena arena;
};

struct part_relations {
    _Atomic uint32_t refs;
    struct sorted by_service; /* holds the references */
    struct sorted by_key;
};

extern const struct sorted_kind relations_by_service, relations_by_key;
int relation_compare_to_service(const void *item, const void *name);
int relation_compare_to_key(const void *item, const void *key);

#endif
