/* Compiles each rule against both versions of a schema, and compares the fields that it reads. */
#include "policy/rules/rule_effect.h"

#include "base/map.h"
#include "base/mem.h"
#include "policy/rules/rule_programs.h"
#include "schema/cursor.h"

/* A version of the value's or the key's schema. */
struct part_version {
    struct schema *schema;
    struct schema_types *types[RULE_DIALECTS]; /* made at first use */
    const struct cel_type *plain;              /* without a schema */
};

static const struct cel_type *version_type(struct part_version *v, enum rule_dialect dialect)
{
    if (!v->schema)
        return v->plain;
    if (!v->types[dialect])
        v->types[dialect] = schema_types_new(v->schema, dialect == RULE_DIALECT_CONFLUENT);
    return schema_types_root(v->types[dialect]);
}

static void compile_for(struct rule_program *out, const struct rule_entry *e,
                        struct part_version *value, struct part_version *key, struct arena *a)
{
    rule_program_init(out, e, version_type(value, e->rule->dialect),
                      version_type(key, e->rule->dialect), NULL, true, a);
}

static void note_change(struct rule_effect *out, enum rule_change change, struct slice field,
                        struct arena *a)
{
    if (out->change != RULE_READS_THE_SAME)
        return;
    out->change = change;
    out->field = arena_strdup(a, field);
}

/* Pairs of message types whose fields are all read, in the old and the new version. */
struct message_pairs {
    struct message_pair {
        const struct cel_type *was, *now;
    } * item;
    size_t n, capacity;
    struct map seen;
};

static void add_message_pair(struct message_pairs *pairs, struct message_pair p)
{
    for (; p.was->element && p.now->element; p.was = p.was->element)
        p.now = p.now->element;
    if (p.was == p.now || p.was->kind != CEL_MESSAGE || p.now->kind != CEL_MESSAGE ||
        map_put(&pairs->seen, slice_of(&p, sizeof p), pairs))
        return;
    MEM_ROOM(pairs->item, pairs->n, pairs->capacity, 4);
    pairs->item[pairs->n++] = p;
}

/* Returns the first field that differs, or NULL. Adds the messages that the fields contain. */
static const struct cel_field *changed_field(struct message_pairs *pairs, struct message_pair p,
                                             const struct schema_types *was,
                                             const struct schema_types *now)
{
    uint32_t i = 0;
    for (; i < p.was->n_fields && i < p.now->n_fields; i++) {
        const struct cel_field *x = &p.was->fields[i], *y = &p.now->fields[i];
        if (!slice_eq(x->name, y->name))
            return p.was->n_fields < p.now->n_fields ? y : x;
        if (!schema_types_same_field(was, (struct cel_read){p.was, x}, now,
                                     (struct cel_read){p.now, y}))
            return x;
        add_message_pair(pairs, (struct message_pair){x->type, y->type});
    }
    return i < p.was->n_fields ? &p.was->fields[i] : i < p.now->n_fields ? &p.now->fields[i] : NULL;
}

/* ==, `in` and unique() read every field of a message. */
static void compare_messages(const struct cel_info *x, const struct schema_types *was,
                             const struct cel_info *y, const struct schema_types *now,
                             struct rule_effect *out, struct arena *a)
{
    struct message_pairs pairs = {0};
    const struct cel_field *changed = NULL;
    for (size_t i = 0; i < x->n_compared && i < y->n_compared; i++)
        add_message_pair(&pairs, (struct message_pair){x->compared[i], y->compared[i]});
    for (size_t i = 0; i < pairs.n && !changed; i++)
        changed = changed_field(&pairs, pairs.item[i], was, now);
    if (changed)
        note_change(out, RULE_READS_OTHERWISE, changed->name, a);
    map_free(&pairs.seen);
    mem_free(pairs.item);
}

/* The types of the other variables are shared, so their fields have equal addresses. */
static void compare_reads(const struct cel_program *before, const struct schema_types *was,
                          const struct cel_program *after, const struct schema_types *now,
                          struct rule_effect *out, struct arena *a)
{
    const struct cel_info *x = cel_program_info(before), *y = cel_program_info(after);
    size_t i = 0;
    while (i < x->n_reads && i < y->n_reads &&
           slice_eq(x->reads[i].field->name, y->reads[i].field->name))
        i++;
    if (i < x->n_reads && x->n_reads >= y->n_reads)
        note_change(out, RULE_LOSES_FIELD, x->reads[i].field->name, a);
    else if (i < y->n_reads)
        note_change(out, RULE_GAINS_FIELD, y->reads[i].field->name, a);
    for (i = 0; out->change == RULE_READS_THE_SAME && i < x->n_reads; i++)
        if (x->reads[i].field != y->reads[i].field &&
            !schema_types_same_field(was, x->reads[i], now, y->reads[i]))
            note_change(out, RULE_READS_OTHERWISE, x->reads[i].field->name, a);
    compare_messages(x, was, y, now, out, a);
}

static void compare_part(const struct rule_program *after, struct part_version now[2],
                         struct part_version *was, bool is_key, struct rule_effect *out,
                         struct arena *a)
{
    const struct rule_entry *e = after->entry;
    struct rule_program before;
    compile_for(&before, e, is_key ? &now[RULE_VALUE] : was, is_key ? was : &now[RULE_KEY], a);
    const struct schema_types *x = was->types[e->rule->dialect];
    const struct schema_types *y = now[is_key].types[e->rule->dialect];
    bool named = ((before.variables | after->variables) & 1u << is_key) != 0;
    if (named && (!before.body || !x || !y || !schema_types_same_root(x, y))) {
        note_change(out, RULE_READS_OTHERWISE, slice_str(is_key ? "key" : "value"), a);
    } else if (named) {
        if (after->guard)
            compare_reads(before.guard, x, after->guard, y, out, a);
        compare_reads(before.body, x, after->body, y, out, a);
    }
    rule_program_free(&before);
}

const struct rule_effect *rule_set_effects(const struct rule_set *s, struct schema *const now[2],
                                           struct schema *const was[2], struct arena *a)
{
    const struct cel_type *key =
        s->contract->key.format == KEY_BYTES ? CEL_T(BYTES) : CEL_T(STRING);
    struct part_version part[4] = {{.schema = now[RULE_VALUE], .plain = CEL_T(BYTES)},
                                   {.schema = now[RULE_KEY], .plain = key},
                                   {.schema = was[RULE_VALUE], .plain = CEL_T(BYTES)},
                                   {.schema = was[RULE_KEY], .plain = key}};
    struct rule_effect *out = arena_zalloc(a, s->n + 1, sizeof *out);
    for (size_t i = 0; i < s->n; i++) {
        struct rule_program rule;
        compile_for(&rule, &s->entry[i], &part[RULE_VALUE], &part[RULE_KEY], a);
        const struct cel_value *result = rule.body ? cel_program_info(rule.body)->constant : NULL;
        out[i].always_holds = result && result->kind == CEL_BOOL && result->b;
        for (int is_key = 0; rule.body && is_key < 2; is_key++)
            if (was[is_key] != now[is_key])
                compare_part(&rule, part, &part[2 + is_key], is_key, &out[i], a);
        rule_program_free(&rule);
    }
    for (size_t i = 0; i < sizeof part / sizeof *part; i++)
        for (int dialect = 0; dialect < RULE_DIALECTS; dialect++)
            schema_types_free(part[i].types[dialect]);
    return out;
}
