/* Keeps a topic's mask with its contract, for all threads. Internal to the module. */
#ifndef CATALOGUE_MASK_CACHE_H
#define CATALOGUE_MASK_CACHE_H

#include "catalogue/internal.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/schemas/schema_history.h"

struct masked_version {
    struct frame_name name; /* both ID and GUID; zero if it has none */
    int32_t number;         /* in the topic's subject; 0: it is not there */
};

/* The values or the keys. */
struct masked_part {
    struct schema_mask *mask; /* owned; NULL: the keys are copied */
    bool is_key;
    bool is_broken; /* the contract's schema does not compile here */
    enum schema_format format;
    enum framing framing;
    struct schema **schema; /* parallel to `version`; the mask holds the references */
    struct masked_version *version;
    size_t versions_n, writers_n; /* the writers' schemas come first */
    struct schema_history history;
};

struct view_mask {
    _Atomic uint32_t refs;
    int64_t revision; /* view_schemas_revision */
    const struct contract *contract;
    bool is_as_written; /* view_mask_as_written */
    struct arena arena;
    struct masked_part value, key;
    struct field_names *subject_names; /* parallel to personal.subjects; of view_mask_open only */
    uint64_t renames_digest;           /* of those */
};

/* A reference for the caller, or NULL if the cached mask has another revision. */
struct view_mask *mask_cache_get(struct leaf_body *b, int64_t revision);
/* Replaces the cached mask, and takes a reference of its own. */
void mask_cache_put(struct leaf_body *b, struct view_mask *m);

#endif
