/* Finds the encoded buf.validate options. Their definitions are the schema's own and are looked up
 * by name, so nothing here depends on one version of validate.proto. */
#ifndef PROTOVALIDATE_OPTIONS_H
#define PROTOVALIDATE_OPTIONS_H

#include "protobuf/internal.h"
#include "protovalidate/limits.h"
#include "schema/compiled.h"

enum pv_option { PV_ON_MESSAGE, PV_ON_ONEOF, PV_ON_FIELD, PV_PREDEFINED, PV_OPTIONS };

struct pv_options {
    const struct proto_field *extension[PV_OPTIONS]; /* NULL: the schema does not define it */
    int64_t steps;                                   /* remaining; negative: exhausted */
};

struct pv_options pv_options_of(const struct proto_schema *s);
/* Appends the option's encoded message, given all options of a declaration. */
void pv_option_bytes(const struct pv_options *o, enum pv_option which, struct slice options,
                     struct bytes *out);
/* Appends a form that does not depend on the order or grouping of the rules, and includes the
 * expressions that define them. False: a part is not defined by the schema, or a limit is hit. */
bool pv_option_canonical(struct pv_options *o, enum pv_option which, struct slice options,
                         struct bytes *out);

/* By its declared name, not its JSON name. NULL: there is none. */
const struct proto_field *pv_field_named(const struct proto_message *m, struct slice name);

static inline bool pv_is_extension(const struct proto_field *f)
{
    return f->name.p[0] == '[';
}

/* Can a record's index select this message, if the contract's type names none? */
static inline bool pv_is_selectable(const struct proto_message *m)
{
    return !m->imported && !m->entry;
}

/* NULL: the schema has another format. */
static inline const struct proto_message *pv_root_of(const struct schema *s)
{
    return schema_format_of(s) == SCHEMA_PROTOBUF ? schema_compiled(s) : NULL;
}

#endif
