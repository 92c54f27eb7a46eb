/* Implements schema/record_types.h for Protobuf. */
#ifndef PROTOBUF_RECORD_TYPES_H
#define PROTOBUF_RECORD_TYPES_H

#include "protobuf/protobuf.h"

/* Is the root only a oneof of messages, which the contract's type has not selected? */
bool proto_is_type_list(const struct proto_message *root);
/* NULL past the end. Count up from 0. */
const struct proto_message *proto_listed_type(const struct proto_message *root, size_t i);
/* Was it compiled with schema_options.lists_types, and can a value be another message than the
 * root? */
bool proto_has_other_types(const struct proto_message *root);
struct slice proto_name_of_type(const struct proto_message *m); /* SLICE_NULL for NULL */
/* The message of root's schema with this full name, or NULL. */
const struct proto_message *proto_named_type(const struct proto_message *root, struct slice name);
bool proto_declares_type(const struct proto_message *writer, struct slice name); /* not imported */
bool proto_type_fits(const struct proto_message *list, const struct proto_message *writer,
                     struct slice name, bool exactly);
bool proto_step_names_type(const struct proto_message *root, struct slice step);

/* likeness.c: do the two messages, and all that they contain, have the same fields? */
bool proto_same_message(const struct proto_message *a, const struct proto_message *b);

#endif
