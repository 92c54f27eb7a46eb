/* Formats values and keys for output: as JSON if a schema or the bytes themselves allow it,
 * otherwise as text, otherwise as bytes. */
#ifndef EVENTS_VALUE_H
#define EVENTS_VALUE_H

#include "base/json.h"
#include "schema/frame.h"
#include "schema/schema.h"
#include "sign/sign.h"
#include "wire/batch.h"

enum shown {
    SHOWN_NULL,   /* null key or value */
    SHOWN_JSON,   /* one line */
    SHOWN_TEXT,   /* UTF-8 */
    SHOWN_BINARY, /* raw bytes */
};

/* How to decode either the values or the keys. */
struct values_part {
    struct schema *schema; /* the contract's, borrowed; NULL: none */
    enum framing framing;
    bool is_key;
};

/* The schema that a record's frame names, borrowed; NULL: it is unknown. */
typedef struct schema *values_find_schema(void *arg, const struct frame_name *name);

struct values {
    struct values_part value, key;
    bool readable;      /* show decimals, dates, etc. in readable form */
    bool readable_avro; /* the same for Avro alone */
    bool plain;         /* use the form of schema_print_plain instead */
    values_find_schema *find_schema;
    /* The contract's i-th older schema, newest first, or NULL past the last. May be NULL. */
    struct schema *(*older_schema)(void *arg, bool is_key, size_t i);
    void *arg;
    struct sign_header *header; /* of the last values_record */
    size_t headers_cap;
    struct schema_scratch *scratch;
    struct json_doc doc;
    struct bytes text; /* the last formatted result */
};

extern const struct json_limits values_limits; /* for JSON in records */

void values_init(struct values *v, values_find_schema *find_schema, void *arg);
void values_free(struct values *v);

/* The record with its headers as an array, which is valid until the next call. */
struct sign_record values_record(struct values *v, struct slice topic, const struct wire_record *r);

/* Formats the record's value or key, using its headers. *out has the returned kind and is valid
 * until the next call. */
enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out);
enum shown values_kind(struct slice s); /* classifies bytes without a schema */

/* Writes the member "name", or "name_base64" if the value is neither JSON nor text. */
void values_put(struct json_writer *w, const char *name, enum shown kind, struct slice s);
void values_put_headers(struct json_writer *w, const struct sign_record *r);

#endif
