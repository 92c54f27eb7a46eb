/* The tree of a Protobuf schema. */
#include "fields/tree.h"

#include "protobuf/outline.h"

struct proto_walk {
    struct field_tree *t;
    struct map types; /* of proto_source_read */
    const struct proto_message *open[TREE_DEPTH_MAX + 1];
};

static struct text_list proto_rules(struct proto_walk *p, const struct proto_declaration *d,
                                    const struct proto_outline *o)
{
    struct field_tree *t = p->t;
    struct text_list rules = {0}, symbols = {0};
    const struct proto_declaration *symbol = map_get(&p->types, o->enum_name);
    for (; symbol != NULL && symbols.n <= TREE_VALUES_MAX; symbol = symbol->next)
        text_list_add(t, &symbols, symbol->name);
    text_list_add(t, &rules, arena_printf(&t->f->arena, "field %u", o->number));
    if (symbols.n > 0)
        text_list_add(t, &rules, tree_one_of(t, symbols));
    if (*o->oneof != '\0')
        text_list_add(t, &rules, tree_concat(t, "oneof ", o->oneof));
    if (d->is_deprecated)
        text_list_add(t, &rules, "deprecated");
    return rules;
}

static void put_proto_message(struct proto_walk *p, const struct proto_message *m,
                              struct tree_position parent)
{
    struct field_tree *t = p->t;
    const struct proto_declaration *d = map_get(&p->types, proto_message_name(m));
    for (; d != NULL && tree_may_continue(t, parent.depth); d = d->next) {
        struct proto_outline o;
        uint32_t index = proto_outline_index(m, d->name); /* compares it with each earlier name */
        if (!fields_spend(t->f, index * (1 + strlen(d->name) / FIELDS_BYTES_PER_UNIT)) ||
            !proto_outline(m, index, &t->f->arena, &o))
            continue;
        const char *container = o.map ? "map of " : o.repeated ? "array of " : "";
        struct tree_entry e = {.type = tree_concat(t, container, d->type),
                               .description = text_list_join(t, d->comments, " "),
                               .required = o.required,
                               .rules = proto_rules(p, d, &o)};
        struct tree_position at = tree_step(t, parent, d->name);
        bool is_recursive = false;
        p->open[at.depth] = m;
        for (size_t i = 0; i <= at.depth; i++)
            is_recursive |= p->open[i] == o.message;
        if (is_recursive)
            text_list_add(t, &e.rules, "recursive");
        tree_put(t, at, &e);
        at.depth++;
        if (o.message != NULL && !is_recursive)
            put_proto_message(p, o.message, o.repeated ? tree_step(t, at, "*") : at);
    }
}

void tree_of_protobuf(struct field_tree *t)
{
    struct proto_walk p = {.t = t};
    map_init(&p.types, hash_bytes(t->f->schema, 0));
    proto_source_read(t, &p.types);
    put_proto_message(&p, t->f->message, (struct tree_position){0});
    map_free(&p.types);
}
