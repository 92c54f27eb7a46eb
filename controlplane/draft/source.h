/* Turns the file that `writ new topic` is given into a schema. */
#ifndef DRAFT_SOURCE_H
#define DRAFT_SOURCE_H

#include "policy/contract.h"
#include "schema/pydantic.h"

enum source_kind { SOURCE_RECORDS, SOURCE_CSV, SOURCE_JSON_SCHEMA, SOURCE_AVRO, SOURCE_PROTOBUF };

/* Zero-initialize it. */
struct draft_source {
    enum source_kind kind;
    enum schema_format format;
    struct bytes schema;
    const char *type; /* the message of a Protobuf schema, or what the user gave; may be NULL */
    bool is_type_uncertain; /* other messages could be the record's too */
    const char *repair;     /* a sentence on what was added to the given schema; may be NULL */
    struct pydantic_repair pydantic; /* its text has been moved to `schema` */
    bool is_model; /* set it before reading what draft_pydantic_program has printed */

    struct bytes samples;  /* a JSON array; empty for a schema */
    struct json_doc doc;   /* of the samples */
    struct bytes personal; /* pointers of fields that look personal, separated by ", " */
    unsigned doubts;       /* of CSV, as in struct sheet */
    struct arena arena;
};

bool draft_has_ending(struct slice name, const char *ending); /* in upper or lower case */
/* Does the file's name alone say what it contains? */
bool draft_source_is_named(struct slice name);
/* By the file's name, and else by its contents, which are UTF-8. */
enum source_kind draft_source_detect(struct slice name, struct slice text);
/* For a schema, `text` includes the files that it refers to. `separator` is that of CSV, or 0, and
 * `type` may be NULL. Returns false after appending lines to *why, or true, perhaps after appending
 * notes there. Call draft_source_free in either case. */
bool draft_source_read(struct draft_source *s, enum source_kind kind, struct slice text,
                       char separator, const char *type, struct bytes *why);
void draft_source_free(struct draft_source *s);

#endif
