/* What a decision needs to know about the schemas of a request. Parsing large ones, or comparing
 * any, can take longer than the control thread may pause, so an API worker does it in advance. */
#ifndef CATALOGUE_PARSED_SCHEMAS_H
#define CATALOGUE_PARSED_SCHEMAS_H

#include "catalogue/schemas/subjects.h"
#include "policy/contract.h"
#include "schema/difference.h"

/* Of a value schema and its predecessor together. Protobuf texts of any size are parsed. */
enum { PARSED_LARGE_BYTES = 16 << 10 };

struct parsed_schemas;

struct parsed_schemas *parsed_schemas_new(uint64_t seed);
void parsed_schemas_free(struct parsed_schemas *p); /* p may be NULL */
/* Parses the contract's key and value schemas and the files that they embed, each text once, and
 * applies schema_with_comparisons to its value schema, *compiled. old: the topic, or NULL if it has
 * no contract yet. */
void parsed_schemas_add_change(struct parsed_schemas *p, const struct view *v,
                               const struct view_topic *old, const struct contract *k,
                               struct schema **compiled);

/* Returns a reference to the contract's key schema, with its comparisons if the contract was added.
 * p may be NULL. NULL: the schema does not compile. */
struct schema *parsed_key_schema(const struct parsed_schemas *p, const struct contract *k);

/* Returns the same as view_topic_document, without unpacking a large one again. p may be NULL. */
const struct document *parsed_document(const struct parsed_schemas *p, const struct view_topic *t,
                                       struct arena *a);

/* The outcome_request_digest of the request, which covers all its schemas. SLICE_NULL: p is NULL,
 * or none was kept. */
struct slice parsed_request_digest(const struct parsed_schemas *p);
void parsed_keep_request_digest(struct parsed_schemas *p, struct slice digest); /* copies it */

/* NULL if p is NULL, or the text was not added. */
const struct protobuf_summary *parsed_find(const struct parsed_schemas *p,
                                           enum schema_format format, struct slice text);

/* These return the same as schema_identity, schema_custom_options and schema_same_text. They parse
 * a text that was not added, and every text if p is NULL. */
void parsed_identity(const struct parsed_schemas *p, enum schema_format format, struct slice text,
                     const struct view_reference *refs, size_t refs_n, struct slice metadata,
                     struct slice rules, uint8_t out[32]);
uint64_t parsed_options(const struct parsed_schemas *p, enum schema_format format,
                        struct slice text);
bool parsed_same_text(const struct parsed_schemas *p, enum schema_format format, struct slice a,
                      struct slice b);

#endif
