/* Avro (specification 1.12): a schema text compiled once into an immutable tree of types, by which
 * any number of threads may judge binary values at the same time, each with its own scratch.
 *
 * A value is judged where it lies: nothing is copied or allocated, nothing recurses, and time is
 * bounded by its length, whatever counts and schemas say. */
#ifndef AVRO_AVRO_H
#define AVRO_AVRO_H

#include "base/record_format.h"

struct avro_schema;
struct avro_scratch;

/* The row of this format in schema/schema.c. */
extern const struct record_format avro_record_format;

/* Named types of the references may be used in the text, and in references behind their own. All
 * slices are borrowed during the call only. ERR_INVALID or ERR_LIMIT, with the reason in *problem
 * and *err, each of which may be NULL. */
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

/* The schema in Parsing Canonical Form; two schemas with equal forms read and write the same. */
void avro_canonical(const struct avro_schema *s, struct bytes *out);
/* The specification's 64-bit fingerprint (CRC-64-AVRO) of such a form. */
uint64_t avro_fingerprint(struct slice canonical);

/* Appends the schema with its references inlined. False: it nests too deeply. */
bool avro_inline(const struct avro_schema *s, struct bytes *out);
enum schema_likeness avro_likeness(const struct avro_schema *writer,
                                   const struct avro_schema *known);

/* Can everything that was written under `writer` be read with `reader`? If not, *found (NULL is
 * allowed) gets the reasons, in the reader's order. */
bool avro_reads(const struct avro_schema *reader, const struct avro_schema *writer,
                struct schema_conflicts *found);
/* The same, and every value keeps its meaning: logical types agree, and the branch that readers
 * choose in a union is the right one. */
bool avro_preserves(const struct avro_schema *reader, const struct avro_schema *writer,
                    struct schema_conflicts *found);
/* In addition no field, symbol or digit is lost, but the names of types may differ. */
bool avro_resolves(const struct avro_schema *reader, const struct avro_schema *writer);
/* The same for who does not know the writer's schema, as brokers and readers of single values: is a
 * value under `older` one under `newer`, byte for byte, and does it mean the same? */
bool avro_takes(const struct avro_schema *newer, const struct avro_schema *older,
                struct schema_conflicts *found);

struct avro_scratch *avro_scratch_new(void);
void avro_scratch_free(struct avro_scratch *scratch);

/* At most one problem: behind it no byte can be told from another. */
enum schema_verdict avro_judge(const struct avro_schema *s, struct slice value,
                               struct avro_scratch *scratch, struct schema_problem *problem);
/* Avro's JSON encoding. avro_print appends what avro_judge accepts. avro_encode also takes the
 * value of a union plainly when null is the only other branch, and fills in defaults for fields
 * that are missing. */
bool avro_print(const struct avro_schema *s, struct slice value, struct avro_scratch *scratch,
                struct bytes *out);
bool avro_print_readable(const struct avro_schema *s, struct slice value,
                         struct avro_scratch *scratch, struct bytes *out);
enum schema_verdict avro_encode(const struct avro_schema *s, struct slice json, struct bytes *out,
                                struct schema_problem *problem);

#endif
