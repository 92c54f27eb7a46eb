/* The table of a Protobuf schema. */
#include "fields/walk.h"

#include "protobuf/outline.h"

static void list_message(struct fields *f, const struct proto_message *m, const char *parent)
{
    struct proto_outline o;
    if (!fields_enter(f, m, parent))
        return;
    for (uint32_t i = 0; fields_step(f) && proto_outline(m, i, &f->arena, &o); i++) {
        const char *path = fields_path(f, parent, o.name);
        const char *details = arena_printf(&f->arena, "field %u%s%s", o.number,
                                           *o.oneof != '\0' ? "; oneof " : "", o.oneof);
        fields_add(f, path, o.type, o.required ? "yes" : "no",
                   fields_join(f, details, "; ", o.symbols));
        if (o.message != NULL)
            list_message(f, o.message,
                         fields_join(f, path, "",
                                     o.map        ? ".*"
                                     : o.repeated ? "[]"
                                                  : ""));
    }
    fields_leave(f);
}

void fields_of_protobuf(struct fields *f)
{
    fields_add(f, "", arena_strdup(&f->arena, proto_message_name(f->message)), "", "");
    list_message(f, f->message, "");
}
