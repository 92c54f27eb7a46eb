/* What names and defaults show about a field's meaning when two versions of a message are
 * compared. Internal to the module. */
#ifndef PROTOBUF_MEANING_H
#define PROTOBUF_MEANING_H

#include "protobuf/internal.h"

/* Larger messages are not searched for renamed fields, because the search is quadratic. */
enum { MEANING_FIELDS_MAX = 256 };

struct meaning_pair {
    const struct proto_message *reader, *writer;
};

/* The name of the field's type, without its scope. */
struct slice meaning_type_name(const struct proto_field *f);
bool meaning_same_type(const struct proto_field *a, const struct proto_field *b);
/* Is `name` the name `of`, marked as no longer used, such as old_id for id? */
bool meaning_is_retired(struct slice name, struct slice of);
/* For a field of the reader whose name the writer lacks, returns the writer's field that it
 * evidently is (meaning_moved) or may be (meaning_may_have_moved), if that has another number.
 * Otherwise NULL. */
const struct proto_field *meaning_moved(struct meaning_pair in, const struct proto_field *r);
const struct proto_field *meaning_may_have_moved(struct meaning_pair in,
                                                 const struct proto_field *r);
/* Is a field that the writer omits read as the value that the writer means? */
bool meaning_same_default(const struct proto_field *r, const struct proto_field *w);
/* The value of an absent field, for a message. */
struct slice meaning_default(const struct proto_field *f);
/* Writes the location and the declaration of a field for a conflict. m and f may be NULL. */
void meaning_put_place(const struct proto_message *m, const struct proto_field *f, char *path,
                       size_t path_size, char *text, size_t text_size);

#endif
