/* Compares the rules of two schemas. Messages are paired as a record pairs them, by the numbers of
 * the fields that lead to them, so giving a field a similar type without rules is a change too. */
#include "protovalidate/options.h"
#include "protovalidate/protovalidate.h"

#include "base/map.h"
#include "base/mem.h"

enum { NEWER, OLDER, SIDES, PAIR_STEPS = 64 };

struct message_pair {
    const struct proto_message *of[SIDES]; /* one may be NULL */
};

struct comparison {
    struct pv_options options[SIDES];
    struct bytes rules[SIDES]; /* of the current declaration */
    struct map seen;
    struct message_pair *pair;
    size_t n, cap;
    unsigned changes;
};

static void add_pair(struct comparison *c, struct message_pair pair)
{
    if ((!pair.of[NEWER] && !pair.of[OLDER]) || map_put(&c->seen, slice_of(&pair, sizeof pair), c))
        return;
    MEM_ROOM(c->pair, c->n, c->cap, 32);
    c->pair[c->n++] = pair;
}

static void note_changes(struct comparison *c)
{
    if (!slice_eq(bytes_slice(&c->rules[NEWER]), bytes_slice(&c->rules[OLDER])))
        c->changes |= (c->rules[NEWER].n ? PROTOVALIDATE_ADDED : 0u) |
                      (c->rules[OLDER].n ? PROTOVALIDATE_REMOVED : 0u);
    bytes_clear(&c->rules[NEWER]);
    bytes_clear(&c->rules[OLDER]);
    c->options[NEWER].steps -= PAIR_STEPS;
}

static void compare_fields(struct comparison *c, struct message_pair pair, uint32_t number)
{
    struct message_pair held = {0};
    for (int side = 0; side < SIDES; side++) {
        const struct proto_message *m = pair.of[side];
        const struct proto_field *f = m ? proto_field_at(m, number) : NULL;
        struct bytes *rules = &c->rules[side];
        if (!f || pv_is_extension(f))
            continue;
        (void)pv_option_canonical(&c->options[side], PV_ON_FIELD, f->options, rules);
        if (rules->n > 0) /* these decide when the rules apply, and to what */
            bytes_printf(rules, "%d %d %d", f->type, f->repeated, f->presence);
        if (f->oneof)
            (void)pv_option_canonical(&c->options[side], PV_ON_ONEOF,
                                      m->oneof_options[f->oneof - 1], rules);
        held.of[side] = f->message;
    }
    note_changes(c);
    add_pair(c, held);
}

static bool has_steps(const struct comparison *c)
{
    return c->options[NEWER].steps >= 0 && c->options[OLDER].steps >= 0;
}

static void compare_messages(struct comparison *c, struct message_pair pair)
{
    const struct proto_message *newer = pair.of[NEWER], *older = pair.of[OLDER];
    for (int side = 0; side < SIDES; side++)
        if (pair.of[side])
            (void)pv_option_canonical(&c->options[side], PV_ON_MESSAGE, pair.of[side]->options,
                                      &c->rules[side]);
    note_changes(c);
    for (uint32_t i = 0; newer && i < newer->n && has_steps(c); i++)
        compare_fields(c, pair, newer->field[i].number);
    for (uint32_t i = 0; older && i < older->n && has_steps(c); i++)
        if (!newer || !proto_field_at(newer, older->field[i].number))
            compare_fields(c, pair, older->field[i].number);
}

static const struct proto_message *namesake(const struct proto_message *root,
                                            const struct proto_message *m)
{
    return root ? proto_find_message(root->schema, m->name) : NULL;
}

unsigned protovalidate_compare(const struct schema *newer, const struct schema *older,
                               struct slice type)
{
    struct message_pair roots = {{pv_root_of(newer), older ? pv_root_of(older) : NULL}};
    struct comparison c = {0};
    for (int side = 0; side < SIDES; side++) {
        if (!roots.of[side])
            continue;
        const struct proto_schema *s = roots.of[side]->schema;
        const struct proto_message *typed = type.n ? proto_typed(roots.of[side], type) : NULL;
        if (typed)
            roots.of[side] = typed;
        c.options[side] = pv_options_of(s);
        for (uint32_t i = 0; i < s->messages_n && !s->named && !typed; i++)
            if (pv_is_selectable(s->message[i]))
                add_pair(&c, (struct message_pair){{namesake(roots.of[NEWER], s->message[i]),
                                                    namesake(roots.of[OLDER], s->message[i])}});
    }
    add_pair(&c, roots);
    for (size_t i = 0; i < c.n && has_steps(&c); i++)
        compare_messages(&c, c.pair[i]);
    bytes_free(&c.rules[NEWER]);
    bytes_free(&c.rules[OLDER]);
    map_free(&c.seen);
    mem_free(c.pair);
    return has_steps(&c) ? c.changes : PROTOVALIDATE_ADDED | PROTOVALIDATE_REMOVED;
}
