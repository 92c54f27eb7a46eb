/* The one conversion from a sender's JSON to the bytes that a topic stores. The send routes,
 * explain and writ send all use it (docs/reference/schemas.md). */
#ifndef SCHEMA_CONVERTER_H
#define SCHEMA_CONVERTER_H

#include "base/conversion.h"
#include "base/json.h"
#include "schema/frame.h"
#include "schema/schema.h"

enum { CONVERTER_OLDER_MAX = 32, CONVERTER_DEPTH_MAX = 1024 };

struct converter_version {
    const struct schema *schema;
    struct frame_name name; /* unused without a framing */
};

/* For either the values or the keys of a topic. Pointers among the settings are borrowed. */
struct converter {
    /* Settings: */
    enum schema_format format;
    enum framing framing;
    struct converter_version current; /* the schema may be NULL for JSON and bytes */
    const struct schema *text_schema; /* for converter_text, if `current` omits its JSON Schema */
    struct slice type;                /* the contract's, for values */
    bool is_key;
    bool canonical;     /* key.canonical */
    bool accepts_older; /* value.accept is not latest */
    /* Lists at most CONVERTER_OLDER_MAX other versions that the contract accepts, newest first. It
     * is called once, when they are first needed. May be NULL. */
    size_t (*list_older)(const struct converter *c, struct converter_version *out);
    void *arg;
    bool is_generated; /* see struct conversion */

    /* The last result, valid until the next call and as long as the input: */
    struct slice data;
    struct bytes header; /* the value of the schema header, with FRAMING_HEADER */
    int32_t schema_id;
    const struct schema *schema; /* that converted it; may be NULL */

    /* Working memory, initially zero: */
    struct converter_older *older;
    struct bytes out, quoted, respelled;
    struct json_doc doc;
};

void converter_free(struct converter *c);

bool converter_is_container(struct slice json); /* does it begin as an object or an array? */

/* Converts by the current schema, or else by the newest older one that fits. A problem is that of
 * the current schema. The result has yet to be validated. */
enum schema_verdict converter_json(struct converter *c, struct slice json, enum dialect dialect,
                                   struct schema_problem *problem);
/* For a key in a URL or on a command line: it is JSON if that can be converted, or else a string.
 */
enum schema_verdict converter_text(struct converter *c, struct slice text,
                                   struct schema_problem *problem);

#endif
