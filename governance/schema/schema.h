/* One compiled schema of any format, and the verdict over a payload. Callers know this room only;
 * each format is a room of its own and a row of the table in schema.c.
 *
 * Compiling is the expensive step and happens once per schema text (digest); a compiled schema is
 * immutable, reference-counted (atomic) and may be used by many threads at once, each with its own
 * scratch. Validation does not recurse and does not allocate in the steady state. */
#ifndef SCHEMA_SCHEMA_H
#define SCHEMA_SCHEMA_H

#include "base/record_format.h"

enum schema_format { SCHEMA_BYTES, SCHEMA_JSON, SCHEMA_AVRO, SCHEMA_PROTOBUF, SCHEMA_MSGPACK };

/* "bytes", "json", ...; false for an unknown name. Formats that are not built yet parse to their
 * value; schema_format_built says whether schema_compile can take them. */
bool schema_format_parse(struct slice name, enum schema_format *out);
const char *schema_format_name(enum schema_format f);
bool schema_format_built(enum schema_format f);

struct schema; /* opaque, ref-counted */

/* Refuses what cannot be used safely (unresolved or remote $ref, a pattern that PCRE2 refuses,
 * sizes over the format's limits) with the reason in *problem and *err. One reference to
 * *out for the caller. SCHEMA_BYTES takes an empty text. */
int schema_compile(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n,
                   const struct schema_options *options, struct schema **out,
                   struct schema_problem *problem, struct err *err);
struct schema *schema_ref(struct schema *s);
void schema_unref(struct schema *s);
enum schema_format schema_format_of(const struct schema *s);
/* What the schema says without effect, such as a misspelt keyword: the i-th of a few. path is a
 * JSON Pointer into its text; both are the schema's own. */
bool schema_warning(const struct schema *s, size_t i, struct slice *path, struct slice *message);
/* How many further warnings there are. *is_exact is cleared if counting stopped at a limit. */
size_t schema_warnings_omitted(const struct schema *s, bool *is_exact);
/* Do two texts of the format mean the same schema, though their bytes differ? */
bool schema_same_text(enum schema_format format, struct slice a, struct slice b);
/* Appends the text in the form in which schemas that mean the same are the same bytes. It compiled
 * before. */
void schema_normal(enum schema_format format, struct slice text,
                   const struct schema_reference *refs, size_t refs_n, struct bytes *out);
/* Appends the text in the form that is asked for; a format that has one form gives it as it is.
 * False: what it refers to is missing. */
bool schema_convert(enum schema_format format, struct slice text,
                    const struct schema_reference *refs, size_t refs_n, enum schema_form form,
                    struct bytes *out);
/* Can everything that is valid under `writer` be read with `reader`? True as well where the format
 * cannot tell. If not, *found, which may be NULL, has the reasons. */
bool schema_reads(const struct schema *reader, const struct schema *writer,
                  struct schema_conflicts *found);
/* The same by the rules of a schema registry, which apply to subjects without a contract. */
bool schema_registry_reads(const struct schema *reader, const struct schema *writer,
                           struct schema_conflicts *found);
/* Does `reader` get all that a value under `writer` holds, whatever the types are named? False
 * where the format has no schema resolution. */
bool schema_resolves(const struct schema *reader, const struct schema *writer);
/* May a serializer that has `writer` use the id of `known`? */
enum schema_likeness schema_likeness(const struct schema *writer, const struct schema *known);
/* Do both write the same bytes and allow the same values? */
bool schema_interchangeable(const struct schema *a, const struct schema *b);
/* A digest of the custom options of a Protobuf text, which its normal form leaves out. 0: it has
 * none, or does not compile. */
uint64_t schema_custom_options(enum schema_format format, struct slice text,
                               const struct schema_reference *refs, size_t refs_n);
/* Does a payload that is valid under `older` stay so under `newer`, and mean the same? As above:
 * where the two differ in this, producers have to change with the schema. */
bool schema_takes(const struct schema *newer, const struct schema *older,
                  struct schema_conflicts *found);
/* Are the very same values valid? For JSON Schema, whose files can be made one text in many ways;
 * false where the format cannot tell. */
bool schema_same_values(const struct schema *a, const struct schema *b);
/* Does `newer` allow anything at all in a place that `older` describes (JSON Schema), or has it no
 * fields left (Avro, Protobuf)? */
bool schema_drops_validation(const struct schema *newer, const struct schema *older);
size_t schema_memory_bytes(const struct schema *s);

/* Reusable working memory of one thread. */
struct schema_scratch;
struct schema_scratch *schema_scratch_new(void);
void schema_scratch_free(struct schema_scratch *scratch);

/* The first problem in document order, when not valid. */
enum schema_verdict schema_validate(const struct schema *s, struct slice payload,
                                    struct schema_scratch *scratch, struct schema_problem *problem);
/* All problems up to max (for explain and /v1/schemas/validate); *found is how many were stored. */
enum schema_verdict schema_validate_all(const struct schema *s, struct slice payload,
                                        struct schema_scratch *scratch,
                                        struct schema_problem *problems, size_t max, size_t *found);

/* An example or a value that people read is JSON, whatever the format. schema_print appends a
 * payload as JSON; false: it is JSON itself, or not valid. schema_encode appends the payload that a
 * JSON text stands for; what it cannot stand for is no valid value. */
bool schema_print(const struct schema *s, struct slice payload, struct schema_scratch *scratch,
                  struct bytes *out);
/* The same for values of serializers that use a schema registry. Some of them write which of the
 * schema's messages a value is, in front of it or elsewhere: *index begins with that, and goes on
 * behind it. It may be *payload itself; NULL: nothing is written. `type` is the contract's, for a
 * schema that was compiled without it. */
enum schema_verdict schema_validate_indexed(const struct schema *s, struct slice type,
                                            struct slice *index, struct slice *payload,
                                            struct schema_scratch *scratch,
                                            struct schema_problem *problem);
/* Unlike schema_print, this prints an Avro decimal as a number. */
bool schema_print_indexed(const struct schema *s, struct slice *index, struct slice *payload,
                          struct schema_scratch *scratch, struct bytes *out);
/* Like these, with decimals, dates, times and UUIDs as people write them. index may be NULL. */
bool schema_print_readable(const struct schema *s, struct slice *index, struct slice *payload,
                           struct schema_scratch *scratch, struct bytes *out);
/* Takes such a serializer's index off the front of *index; false: it names another message. */
bool schema_skip_index(const struct schema *s, struct slice *index);
enum schema_verdict schema_encode(const struct schema *s, struct slice json, struct bytes *out,
                                  struct schema_problem *problem);
enum schema_verdict schema_judge_example(const struct schema *s, struct slice json,
                                         struct schema_scratch *scratch,
                                         struct schema_problem *problem);

#endif
