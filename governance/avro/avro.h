/* Avro (specification 1.12). A schema is compiled once into an immutable tree of types. Any
 * number of threads may validate binary values against it concurrently, each with its own
 * scratch.
 *
 * Values are validated in place, without copying, allocation or recursion. The time is bounded
 * by the value's length, regardless of the schema or of the counts in the value. */
#ifndef AVRO_AVRO_H
#define AVRO_AVRO_H

#include "base/conversion.h"

struct avro_schema;
struct avro_scratch;

/* This format's entry in the table in schema/schema.c. */
extern const struct record_format avro_record_format;

/* A reference's named types may be used in the text and in later references. Slices are borrowed
 * only during the call. Fails with ERR_INVALID or ERR_LIMIT, with the reason in *problem and
 * *err, each of which may be NULL. */
int avro_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                 struct avro_schema **out, struct schema_problem *problem, struct err *err);
/* The same, but accepts the invalid names and defaults that other registries hold. */
int avro_compile_lenient(struct slice text, const struct schema_reference *refs, size_t refs_n,
                         struct avro_schema **out, struct schema_problem *problem, struct err *err);
/* options may be NULL. */
int avro_compile_with(struct slice text, const struct schema_reference *refs, size_t refs_n,
                      const struct schema_options *options, struct avro_schema **out,
                      struct schema_problem *problem, struct err *err);
void avro_free(struct avro_schema *s);

/* Appends the schema with its references inlined. False: it nests too deeply. */
bool avro_inline(const struct avro_schema *s, struct bytes *out);
enum schema_likeness avro_likeness(const struct avro_schema *writer,
                                   const struct avro_schema *known);

/* Can `reader` read everything that was written with `writer`? If not, the reasons are stored in
 * *found (which may be NULL), in the reader's order. */
bool avro_reads(const struct avro_schema *reader, const struct avro_schema *writer,
                struct schema_conflicts *found);
/* The same, and every value keeps its meaning: logical types agree, and the branch that readers
 * choose in a union is the right one. */
bool avro_preserves(const struct avro_schema *reader, const struct avro_schema *writer,
                    struct schema_conflicts *found);
/* In addition no field, symbol or digit is lost, but the names of types may differ. */
bool avro_resolves(const struct avro_schema *reader, const struct avro_schema *writer);
/* Compatibility for readers that do not know the writer's schema, such as brokers and readers of
 * single values: is every value of `older` valid under `newer`, byte for byte, with the same
 * meaning? */
bool avro_takes(const struct avro_schema *newer, const struct avro_schema *older,
                struct schema_conflicts *found);

struct avro_scratch *avro_scratch_new(void);
void avro_scratch_free(struct avro_scratch *scratch);

/* Reports at most one problem, because the bytes after it cannot be interpreted. */
enum schema_verdict avro_judge(const struct avro_schema *s, struct slice value,
                               struct avro_scratch *scratch, struct schema_problem *problem);
/* Avro's JSON encoding. avro_print appends the JSON of any value that avro_judge accepts.
 * avro_encode also accepts an unwrapped union value if the only other branch is null, and fills
 * in defaults for missing fields. */
bool avro_print(const struct avro_schema *s, struct slice value, struct avro_scratch *scratch,
                struct bytes *out);
bool avro_print_readable(const struct avro_schema *s, struct slice value,
                         struct avro_scratch *scratch, struct bytes *out);
/* Avro's JSON encoding, except that a decimal is a number instead of its bytes. */
bool avro_print_numbers(const void *schema, struct slice value, void *scratch, struct bytes *out);
/* The readable form, in which a union of null and one type does not name its branch. */
bool avro_print_plain(const void *schema, struct slice value, void *scratch, struct bytes *out);
enum schema_verdict avro_encode(const struct avro_schema *s, struct slice json, struct bytes *out,
                                struct schema_problem *problem);
/* Also accepts what avro_print_readable writes, any union value without its branch name, and
 * integers and decimals written as strings. */
enum schema_verdict avro_from_json(const void *schema, const struct conversion *c);
void avro_compare_json(const void *newer, const void *older, struct conversion_difference *out);
/* Do the decimals and times in JSON that was written for `sent` mean the same under `stored`? If
 * not, *problem has the first that does not. The JSON is not validated. */
bool avro_json_agrees(const struct avro_schema *stored, const struct avro_schema *sent,
                      struct slice json, struct schema_problem *problem);

#endif
