/* Replaces the schema of a topic's values in the user's files. */
#ifndef DOCUMENTS_SCHEMA_UPDATE_H
#define DOCUMENTS_SCHEMA_UPDATE_H

#include "base/bytes.h"
#include "base/err.h"
#include "schema/schema.h"

/* Set the first three members, which are borrowed, and zero the rest. */
struct schema_update {
    const char *topic;
    enum schema_format format;
    struct slice schema;

    struct bytes file; /* the one that has the schema: the contract's, or one that it names */
    bool is_changed;
};

/* `contract_file` has the topic's contract. One file is replaced atomically, unless it has this
 * schema already. The caller frees u->file in either case. */
int schema_update_apply(struct schema_update *u, const char *contract_file, struct err *err);

#endif
