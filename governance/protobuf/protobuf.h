/* Protobuf (proto2, proto3 and editions): a .proto text compiled once into immutable tables, by
 * which any number of threads may judge values at the same time, each with its own scratch.
 *
 * A value is judged where it lies: nothing is copied, nothing recurses, and time is bounded by its
 * length. What a compiled schema is to others is one of its messages, the root; the whole schema is
 * reached from there. */
#ifndef PROTOBUF_PROTOBUF_H
#define PROTOBUF_PROTOBUF_H

#include "base/record_format.h"

struct proto_message;
struct proto_scratch;

/* The row of this format in schema/schema.c. */
extern const struct record_format proto_record_format;

/* *out is the root: the message that options->type names, by its full name or its last part, else
 * the first of the text. ERR_INVALID or ERR_LIMIT, with the reason in *problem and *err, each of
 * which may be NULL. */
int proto_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                  const struct schema_options *options, struct proto_message **out,
                  struct schema_problem *problem, struct err *err);
void proto_free(struct proto_message *root);

struct proto_scratch *proto_scratch_new(void);
void proto_scratch_free(struct proto_scratch *scratch);

/* The first problems, up to max (0 is allowed); the verdict is that of the first one, and behind
 * bytes that cannot be read there is none. */
enum schema_verdict proto_judge(const struct proto_message *m, struct slice value,
                                struct proto_scratch *scratch, struct schema_problem *problems,
                                size_t max, size_t *found);
/* Protobuf's JSON mapping. proto_print appends what proto_judge accepts. */
bool proto_print(const struct proto_message *m, struct slice value, struct proto_scratch *scratch,
                 struct bytes *out);
bool proto_print_readable(const struct proto_message *m, struct slice value,
                          struct proto_scratch *scratch, struct bytes *out);
enum schema_verdict proto_encode(const struct proto_message *m, struct slice json,
                                 struct bytes *out, struct schema_problem *problem);

/* The message that a contract's type means, or NULL. */
const struct proto_message *proto_typed(const struct proto_message *root, struct slice type);

/* Serializers that use a schema registry write which message of the schema a value is: takes that
 * off the front of *index. NULL: it is none, or another than the contract's type; *problem, which
 * may be NULL, says so. */
const struct proto_message *proto_indexed(const struct proto_message *root, struct slice *index,
                                          struct schema_problem *problem);

/* Appends what they write for the root. */
void proto_put_index(const struct proto_message *root, struct bytes *out);

/* Can `reader` read what was written under `writer`, as Protobuf's documentation has it; and does a
 * value under `older` stay valid under `newer` and mean the same? */
bool proto_reads(const struct proto_message *reader, const struct proto_message *writer,
                 struct schema_conflicts *found);
bool proto_takes(const struct proto_message *newer, const struct proto_message *older,
                 struct schema_conflicts *found);
/* As proto_reads, for subjects without a contract: what Confluent's registry rejects is rejected
 * too, and fields and symbols may exchange their names, as they may there. */
bool proto_registry_reads(const struct proto_message *reader, const struct proto_message *writer,
                          struct schema_conflicts *found);

enum schema_likeness proto_likeness(const struct proto_message *writer,
                                    const struct proto_message *known);

#endif
