/* Formats values and keys for output: as JSON if a schema or the bytes themselves allow it,
 * otherwise as text, otherwise as bytes. */
#ifndef EVENTS_VALUE_H
#define EVENTS_VALUE_H

#include "base/json.h"
#include "events/versions.h"
#include "policy/rules/rule_condition.h"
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
    bool prints_zeros;  /* as `plain`, for Protobuf alone */
    bool plain;         /* use the form of schema_print_plain instead */
    values_find_schema *find_schema;
    void *arg;
    struct versions versions[2]; /* by is_key */
    struct arena histories;
    const struct view *view; /* of values_use_topic, as is: */
    const struct view_topic *topic;
    struct record_place place;   /* of the record; set it before values_show */
    struct reading reading;      /* of the last values_show */
    struct rule_payload written; /* of the last values_find_writer; its schema is borrowed */
    bool skips_text;
    struct sign_header *header; /* of the last values_record */
    size_t headers_cap;
    struct schema_scratch *scratch;
    struct json_doc doc;
    struct bytes text; /* the last formatted result */
};

extern const struct json_limits values_limits; /* for JSON in records */

void values_init(struct values *v, values_find_schema *find_schema, void *arg);
void values_free(struct values *v);
/* Decodes by the contract of this topic, which may be NULL. Both are borrowed. */
void values_use_topic(struct values *v, const struct view *view, const struct view_topic *t);
void values_forget_versions(struct values *v);

/* The record with its headers as an array, which is valid until the next call. */
struct sign_record values_record(struct values *v, struct slice topic, const struct wire_record *r);

/* Formats the record's value or key, using its headers. *out has the returned kind and is valid
 * until the next call. */
enum shown values_show(struct values *v, const struct values_part *part,
                       const struct sign_record *r, struct slice *out);
/* Sets v->written to the frame and the schema by which values_show would decode a value or key that
 * is not null. Returns false if there is none, or if it is undecided. */
bool values_find_writer(struct values *v, const struct values_part *part,
                        const struct sign_record *r);
/* Decodes bytes without a frame by one of reading.also. The result is in v->text. */
bool values_print_by(struct values *v, const struct schema *schema, struct slice s);
/* Why the last values_show is doubtful or gave the stored bytes, in the arena. NULL: neither. */
const char *values_warning(const struct values *v, struct arena *a);
enum shown values_kind(struct slice s); /* classifies bytes without a schema */

/* Writes the member "name", or "name_base64" if the value is neither JSON nor text. */
void values_put(struct json_writer *w, const char *name, enum shown kind, struct slice s);
/* Writes "key_warning" and "value_warning", unless they are NULL. */
void values_put_warnings(struct json_writer *w, const char *of_key, const char *of_value);
void values_put_headers(struct json_writer *w, const struct sign_record *r);

#endif
