/* Over random schemas in all four formats: values that differ only in what `show` does not list are
 * masked to the same valid bytes, which have every listed value. WRIT_SEED selects other schemas.
 */
#include "masks.h"

#include "base/map.h"

#include <stdlib.h>

enum { SCHEMAS_N = 150, VALUES_N = 4, SHAPE_MEMBERS_MAX = 4, SHAPE_DEPTH_MAX = 3 };

enum shape_kind {
    SHAPE_TEXT,
    SHAPE_CODE, /* a text with a pattern */
    SHAPE_NUMBER,
    SHAPE_SYMBOL,
    SHAPE_RECORD,
    SHAPE_LIST,
    SHAPE_MAP,
    SHAPE_KINDS
};

struct shape {
    enum shape_kind kind;
    int id;
    bool is_optional, is_listed, is_pseudonym;
    bool is_open,
        has_alternatives; /* in JSON Schema; the alternatives differ in unlisted members */
    struct shape *part[SHAPE_MEMBERS_MAX];
    int parts_n;
};

struct generator {
    struct mask_case c;
    uint64_t of_schema, of_listed, of_hidden; /* three sources of randomness */
    int shapes_n;
    struct bytes text, shown, pseudonyms, visible;
};

static unsigned draw_below(uint64_t *source, unsigned n)
{
    *source = hash_bytes(slice_of(source, sizeof *source), 1);
    return (unsigned)(*source % n);
}

/* ---- schemas ---- */

static struct shape *make_shape(struct generator *g, int depth, bool is_member)
{
    struct shape *s = arena_zalloc(&g->c.arena, 1, sizeof *s);
    unsigned kinds = depth == SHAPE_DEPTH_MAX ? SHAPE_RECORD : is_member ? SHAPE_KINDS : SHAPE_LIST;
    s->kind = depth == 0 ? SHAPE_RECORD : (enum shape_kind)draw_below(&g->of_schema, kinds);
    s->id = g->shapes_n++;
    s->is_optional = is_member && s->kind <= SHAPE_RECORD && draw_below(&g->of_schema, 3) == 0;
    s->is_open = draw_below(&g->of_schema, 2);
    s->has_alternatives = draw_below(&g->of_schema, 4) == 0;
    s->parts_n = s->kind == SHAPE_RECORD ? 1 + (int)draw_below(&g->of_schema, SHAPE_MEMBERS_MAX)
                                         : s->kind > SHAPE_RECORD;
    for (int i = 0; i < s->parts_n; i++)
        s->part[i] = make_shape(g, depth + 1, s->kind == SHAPE_RECORD);
    return s;
}

static void list_some(struct generator *g, struct shape *s, const char *pointer)
{
    for (int i = 0; i < s->parts_n; i++) {
        list_some(g, s->part[i],
                  s->kind == SHAPE_RECORD
                      ? arena_printf(&g->c.arena, "%s/f%d", pointer, s->part[i]->id)
                      : arena_printf(&g->c.arena, "%s/*", pointer));
        s->is_listed |= s->part[i]->is_listed;
    }
    if (s->kind == SHAPE_MAP && s->is_listed) /* its keys */
        bytes_printf(&g->shown, "%s/* ", pointer);
    if (s->parts_n > 0 || draw_below(&g->of_schema, 3) > 0)
        return;
    s->is_listed = true;
    s->is_pseudonym = s->kind == SHAPE_TEXT && draw_below(&g->of_schema, 2);
    bytes_printf(s->is_pseudonym ? &g->pseudonyms : &g->shown, "%s ", pointer);
}

static void put_json_schema(struct bytes *out, const struct shape *s)
{
    static const char *const heads[] = {"{'type':'string'",
                                        "{'type':'string','pattern':'^[A-Z]{6,7}-[0-9]+$'",
                                        "{'type':'integer','minimum':1",
                                        "{'enum':['S0','S1','S2']",
                                        "{'type':'object','properties':{'a':{},'b':{}",
                                        "{'type':'array','minItems':1,'items':",
                                        "{'type':'object','additionalProperties':"};
    bytes_add_str(out, heads[s->kind]);
    for (int i = 0; i < s->parts_n; i++) {
        if (s->kind == SHAPE_RECORD)
            bytes_printf(out, ",'f%d':", s->part[i]->id);
        put_json_schema(out, s->part[i]);
    }
    if (s->kind == SHAPE_RECORD) {
        bytes_printf(out, "},'additionalProperties':%s,'required':[",
                     s->is_open ? "true" : "false");
        for (int i = 0, n = 0; i < s->parts_n; i++)
            if (!s->part[i]->is_optional)
                bytes_printf(out, "%s'f%d'", n++ ? "," : "", s->part[i]->id);
        bytes_add_str(out, s->has_alternatives ? "],'oneOf':[{'required':['a']},{'required':['b']}]"
                                               : "]");
    }
    bytes_add_u8(out, '}');
}

static void put_avro_schema(struct bytes *out, const struct shape *s)
{
    static const char *const heads[] = {"'string'",
                                        "'string'",
                                        "'long'",
                                        "{'type':'enum','symbols':['S0','S1','S2']",
                                        "{'type':'record','fields':[",
                                        "{'type':'array','items':",
                                        "{'type':'map','values':"};
    bytes_printf(out, "%s%s", s->is_optional ? "['null'," : "", heads[s->kind]);
    for (int i = 0; i < s->parts_n; i++) {
        if (s->kind == SHAPE_RECORD)
            bytes_printf(out, "%s{'name':'f%d','type':", i ? "," : "", s->part[i]->id);
        put_avro_schema(out, s->part[i]);
        bytes_add_str(out, s->kind == SHAPE_RECORD ? "}" : "");
    }
    if (s->kind == SHAPE_RECORD || s->kind == SHAPE_SYMBOL)
        bytes_printf(out, "%s,'name':'T%d'", s->kind == SHAPE_RECORD ? "]" : "", s->id);
    bytes_printf(out, "%s%s", s->kind >= SHAPE_SYMBOL ? "}" : "", s->is_optional ? "]" : "");
}

static void put_messages(struct bytes *out, const struct shape *s)
{
    static const char *const scalars[] = {"string", "string", "int64", "Symbol"};
    if (s->kind == SHAPE_RECORD)
        bytes_printf(out, "message T%d {", s->id);
    for (int i = 0; s->kind == SHAPE_RECORD && i < s->parts_n; i++) {
        const struct shape *m = s->part[i], *type = m->kind > SHAPE_RECORD ? m->part[0] : m;
        bytes_add_str(out, m->kind == SHAPE_LIST  ? "repeated "
                           : m->kind == SHAPE_MAP ? "map<string,"
                           : m->is_optional       ? "optional "
                                                  : "");
        if (type->kind == SHAPE_RECORD)
            bytes_printf(out, "T%d", type->id);
        else
            bytes_add_str(out, scalars[type->kind]);
        bytes_printf(out, "%s f%d = %d;", m->kind == SHAPE_MAP ? ">" : "", m->id, i + 1);
    }
    bytes_add_str(out, s->kind == SHAPE_RECORD ? "}" : "");
    for (int i = 0; i < s->parts_n; i++)
        put_messages(out, s->part[i]);
}

static const char *schema_text_of(struct generator *g, const struct shape *root)
{
    bytes_clear(&g->text);
    if (g->c.format == SCHEMA_PROTOBUF) {
        bytes_add_str(&g->text, "syntax = 'proto3'; enum Symbol { S0 = 0; S1 = 1; S2 = 2; }");
        put_messages(&g->text, root);
    } else {
        (g->c.format == SCHEMA_AVRO ? put_avro_schema : put_json_schema)(&g->text, root);
    }
    return arena_strdup(&g->c.arena, bytes_slice(&g->text));
}

/* ---- values ---- */

static void put_shape_value(struct generator *g, const struct shape *s);

static void put_record_value(struct generator *g, const struct shape *s)
{
    static const char *const branches[] = {"string", "string", "long"};
    struct bytes *out = &g->text;
    bool is_avro = g->c.format == SCHEMA_AVRO;
    bool has_json_schema = !is_avro && g->c.format != SCHEMA_PROTOBUF;
    size_t start = out->n;
    for (unsigned i = has_json_schema && s->is_open ? draw_below(&g->of_hidden, 20) : 0; i > 0; i--)
        bytes_printf(out, ", 'SECRET%u': [%u]", i, i);
    for (int i = 0; i < s->parts_n; i++) {
        const struct shape *m = s->part[i];
        bool is_absent =
            m->is_optional && draw_below(m->is_listed ? &g->of_listed : &g->of_hidden, 2);
        bool is_wrapped = is_avro && m->is_optional && !is_absent;
        if (!is_absent || is_avro)
            bytes_printf(out, ", 'f%d': %s", m->id, is_absent ? "null" : "");
        if (is_wrapped && m->kind < SHAPE_SYMBOL)
            bytes_printf(out, "{'%s':", branches[m->kind]);
        else if (is_wrapped)
            bytes_printf(out, "{'T%d':", m->id);
        if (!is_absent)
            put_shape_value(g, m);
        bytes_add_str(out, is_wrapped ? "}" : "");
    }
    if (has_json_schema && s->has_alternatives)
        bytes_printf(out, ", '%s': 'SECRET'", draw_below(&g->of_hidden, 2) ? "a" : "b");
    bytes_add_str(out, out->n > start ? "}" : ",}");
    out->p[start] = '{';
}

static void put_shape_value(struct generator *g, const struct shape *s)
{
    struct bytes *out = &g->text;
    uint64_t *source = s->is_listed ? &g->of_listed : &g->of_hidden;
    unsigned number = 1 + draw_below(source, 1U << (1 + draw_below(source, 24)));
    bool is_visible = s->is_listed && !s->is_pseudonym;
    if (s->kind <= SHAPE_CODE) {
        bytes_printf(out, "'%s-%u'", is_visible ? "VISIBLE" : MARKER, number);
        if (is_visible)
            bytes_printf(&g->visible, "VISIBLE-%u ", number);
    } else if (s->kind <= SHAPE_SYMBOL) {
        bytes_printf(out, s->kind == SHAPE_NUMBER ? "%u" : "'S%u'",
                     s->kind == SHAPE_NUMBER ? number : number % 3);
    } else if (s->kind == SHAPE_RECORD) {
        put_record_value(g, s);
    } else {
        bytes_add_u8(out, s->kind == SHAPE_LIST ? '[' : '{');
        for (unsigned i = 0; i <= number % 3; i++) {
            bytes_add_str(out, i ? "," : "");
            if (s->kind == SHAPE_MAP)
                bytes_printf(out, "'%s%u':", s->is_listed ? "key" : MARKER, number + i);
            put_shape_value(g, s->part[0]);
        }
        bytes_add_u8(out, s->kind == SHAPE_LIST ? ']' : '}');
    }
}

/* ---- the property ---- */

static struct slice mask_some_value(struct generator *g, const struct shape *root, uint64_t listed)
{
    struct mask_case *c = &g->c;
    bytes_clear(&g->text);
    bytes_clear(&g->visible);
    g->of_listed = listed;
    put_shape_value(g, root);
    if (case_mask(c, 0, case_encode(c, 0, bytes_cstr(&g->text))) != MASK_DONE)
        fail_msg("%s\nshow %s\nwithholds %s", c->version[0], c->show, bytes_cstr(&g->text));
    struct slice masked = case_output(c);
    assert_int_equal(schema_validate(c->schema[0], masked, c->scratch, NULL), SCHEMA_VALID);
    assert_false(has_marker(masked));
    for (const char *p = bytes_cstr(&g->visible); *p; p += strcspn(p, " ") + 1)
        assert_non_null(memmem(masked.p, masked.n, p, strcspn(p, " ")));
    return slice_of(arena_strdup(&c->arena, masked), masked.n);
}

/* Returns how many values differed from the first. */
static int check_schema(enum schema_format format, uint64_t seed)
{
    struct generator g = {.c.format = format, .of_schema = seed, .of_hidden = ~seed};
    struct shape *root = make_shape(&g, 0, false);
    int differing = 0;
    list_some(&g, root, "");
    g.c.version[0] = schema_text_of(&g, root);
    g.c.show = bytes_cstr(&g.shown);
    g.c.pseudonyms = bytes_cstr(&g.pseudonyms);
    case_open(&g.c);
    struct slice first = mask_some_value(&g, root, seed);
    const char *value = arena_strdup(&g.c.arena, bytes_slice(&g.text));
    for (int i = 1; i < VALUES_N; i++) {
        if (!slice_eq(mask_some_value(&g, root, seed), first))
            fail_msg("%s\nshow %s\ntells apart %s\nand %s", g.c.version[0], g.c.show, value,
                     bytes_cstr(&g.text));
        differing += strcmp(value, bytes_cstr(&g.text)) != 0;
    }
    case_close(&g.c);
    bytes_free(&g.text);
    bytes_free(&g.shown);
    bytes_free(&g.pseudonyms);
    bytes_free(&g.visible);
    return differing;
}

static void test_unlisted_values_do_not_change_the_result(void **state)
{
    (void)state;
    const char *given = getenv("WRIT_SEED");
    uint64_t first = given ? strtoull(given, NULL, 10) * SCHEMAS_N : 0;
    for (enum schema_format format = SCHEMA_JSON; format <= SCHEMA_MSGPACK; format++) {
        int differing = 0;
        for (uint64_t seed = first; seed < first + SCHEMAS_N; seed++)
            differing += check_schema(format, seed);
        assert_true(differing > SCHEMAS_N * (VALUES_N - 1) / 2);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unlisted_values_do_not_change_the_result),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
