/* Protobuf (proto2, proto3 and editions). A .proto text is compiled once into immutable tables,
 * with which any number of threads may validate values concurrently, each with its own scratch
 * space.
 *
 * A value is validated in place, without copying or recursion, in time bounded by its length.
 * Callers refer to a compiled schema by one of its messages, the root, from which the whole
 * schema is reachable. */
#ifndef PROTOBUF_PROTOBUF_H
#define PROTOBUF_PROTOBUF_H

#include "base/conversion.h"

struct proto_message;
struct proto_scratch;

/* This format's entry in the table in schema/schema.c. */
extern const struct record_format proto_record_format;

/* *out receives the root: the message that options->type names, by its full name or its last
 * component, or else the first message of the text. Fails with ERR_INVALID or ERR_LIMIT and the
 * reason in *problem and *err, each of which may be NULL. */
int proto_compile(struct slice text, const struct schema_reference *refs, size_t refs_n,
                  const struct schema_options *options, struct proto_message **out,
                  struct schema_problem *problem, struct err *err);
void proto_free(struct proto_message *root);

struct proto_scratch *proto_scratch_new(void);
void proto_scratch_free(struct proto_scratch *scratch);

/* Validates a value and reports its first problems, up to max (0 is allowed). The first problem
 * determines the verdict. Validation stops at malformed bytes. */
enum schema_verdict proto_judge(const struct proto_message *m, struct slice value,
                                struct proto_scratch *scratch, struct schema_problem *problems,
                                size_t max, size_t *found);
/* Protobuf's JSON mapping. proto_print appends to out, and prints only values that proto_judge
 * accepts. */
bool proto_print(const struct proto_message *m, struct slice value, struct proto_scratch *scratch,
                 struct bytes *out);
bool proto_print_readable(const struct proto_message *m, struct slice value,
                          struct proto_scratch *scratch, struct bytes *out);
/* The JSON mapping, including the fields without presence that have their zero value. */
bool proto_print_plain(const void *message, struct slice value, void *scratch, struct bytes *out);
enum schema_verdict proto_encode(const struct proto_message *m, struct slice json,
                                 struct bytes *out, struct schema_problem *problem);

/* Like proto_encode, and also accepts what proto_print_readable writes. */
enum schema_verdict proto_from_json(const void *message, const struct conversion *c);
void proto_compare_json(const void *newer, const void *older, struct conversion_difference *out);

/* Returns the message that a contract's type selects, or NULL. */
const struct proto_message *proto_typed(const struct proto_message *root, struct slice type);

/* Serializers that use a schema registry write an index that selects one of the schema's
 * messages. Consumes it from the front of *index and returns that message. Returns NULL if there
 * is no such message or it is not the contract's type, with the reason in *problem, which may be
 * NULL. */
const struct proto_message *proto_indexed(const struct proto_message *root, struct slice *index,
                                          struct schema_problem *problem);

/* Appends the message index of the root. */
void proto_put_index(const struct proto_message *root, struct bytes *out);

/* proto_reads: can `reader` read what was written under `writer`, by the rules in Protobuf's
 * documentation? proto_takes: does a value under `older` stay valid under `newer` and keep its
 * meaning? */
bool proto_reads(const struct proto_message *reader, const struct proto_message *writer,
                 struct schema_conflicts *found);
bool proto_takes(const struct proto_message *newer, const struct proto_message *older,
                 struct schema_conflicts *found);
/* See schema_keeps_values. */
bool proto_keeps_values(const struct proto_message *reader, const struct proto_message *writer,
                        struct schema_conflicts *found);
/* See schema_keeps_numbers. */
bool proto_keeps_numbers(const struct proto_message *newer, const struct proto_message *older,
                         struct schema_conflicts *found);
/* See schema_keeps_meaning. */
bool proto_keeps_meaning(const struct proto_message *reader, const struct proto_message *writer,
                         struct schema_conflicts *found);
/* See schema_reuses_number. */
bool proto_reuses_number(const struct proto_message *now, const struct proto_message *was,
                         const struct proto_message *older, struct schema_conflict *first);
/* Do the enums that both schemas have under one name have the same symbols? */
bool proto_same_enums(const struct proto_message *a, const struct proto_message *b);
/* As proto_reads, for subjects without a contract: what Confluent's registry rejects is rejected
 * too, and fields and symbols may exchange their names, as they may there. */
bool proto_registry_reads(const struct proto_message *reader, const struct proto_message *writer,
                          struct schema_conflicts *found);

enum schema_likeness proto_likeness(const struct proto_message *writer,
                                    const struct proto_message *known);

#endif
