/* Makes the record that replaces an original in a redrive, from its corrected value. */
#ifndef COMMANDS_REDRIVE_CORRECTED_RECORD_H
#define COMMANDS_REDRIVE_CORRECTED_RECORD_H

#include "cli/record.h"
#include "events/expression/correction.h"

/* Zero-initialize it, and set the first members, which are borrowed. */
struct corrected_builder {
    const struct contract *contract; /* may be NULL */
    struct slice topic, principal;
    bool is_of_quarantine;
    const struct key_file *key; /* NULL: records are not signed */
    const char *kid;

    struct sign_header *header; /* owned */
    size_t headers_n, headers_cap;
    struct bytes original, signature, encoded;
};

void corrected_builder_free(struct corrected_builder *b);

/* The record keeps the original's key and headers, except those that describe the old value. It
 * names its original in `source`, and the principal. The headers that the quarantine or the retry
 * topic has added stay at the end. A signed record gets the current time, relative to `batch`. *out
 * is valid until the next call. Returns 0 or an error. */
int corrected_build(struct corrected_builder *b, struct slice source,
                    const struct wire_batch *batch, const struct expression_record *r,
                    const struct corrected *value, struct wire_record *out, struct err *err);

#endif
