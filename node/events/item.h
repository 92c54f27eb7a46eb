/* The JSON form of a record. Its key, value and signature are decoded when a reader first needs
 * them, and the results stay in the chunk for all other readers. */
#ifndef EVENTS_ITEM_H
#define EVENTS_ITEM_H

#include "events/chunk.h"
#include "events/shown_key.h"
#include "events/signer.h"
#include "events/value.h"

/* Decodes the records of one topic. Zero-initialize it, and prepare `values` with values_init. */
struct item_decoder {
    struct slice topic;
    enum topic_kind kind;
    struct slice origin; /* the topic that signatures name, such as a quarantine's source */
    struct values values;
    signer_find_key *find_key; /* called with values.arg */
    struct bytes text;
    uint64_t decoded; /* the number of values that were decoded */
};
void item_decoder_free(struct item_decoder *d);

/* A record and what is needed to decode it. */
struct item_ref {
    struct item_decoder *decoder;
    struct chunk *chunk;
    struct chunk_record *record;
};

/* These results last as long as the chunk. */
enum shown item_key(struct item_ref r, struct slice *out);
struct shown_key item_shown_key(struct item_ref r);
enum shown item_value_text(struct item_ref r, struct slice *out);
const struct json_doc *item_value(struct item_ref r); /* NULL: the value is not JSON */
/* The values_warning of the key or the value. NULL also if it has not been decoded. */
const char *item_warning(struct item_ref r, bool is_key);

/* These results last until the next call with this decoder. */
struct slice item_json(struct item_ref r);
struct slice item_json_raw(struct item_ref r); /* with the key and the value as base64 */
struct item_form {
    bool is_raw, without_key, without_headers;
    struct slice value_json; /* replaces the value, unless it is SLICE_NULL */
};
struct slice item_json_as(struct item_ref r, struct item_form form);

#endif
