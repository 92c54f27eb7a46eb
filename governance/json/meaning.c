#include "json/meaning.h"

#include "base/check.h"
#include "base/json_value.h"
#include "base/mem.h"
#include "base/renames.h"
#include "json/extensible.h"
#include "json/misreading.h"

#include <stdio.h>

enum { NAME_SHOWN_BYTES = 40, DEFAULT_SHOWN_BYTES = 48, RENAME_STEPS = 12 };

struct meaning_search {
    struct object_pairs pairs;
    struct schema_conflicts *found;       /* may be NULL */
    const struct schema_conflict *wanted; /* may be NULL */
    struct misreading match;              /* of `wanted` */
    bool has_match, differs;
    struct map reported;
};

/* A member as one side describes it. */
struct described_member {
    struct member_path path;
    const struct json_doc *doc; /* has the default */
    uint32_t default_node;      /* JSON_NONE: there is none, or it is null */
    bool is_required;
};

static struct described_member describe_member(struct compare *v, const struct facts *f,
                                               struct member_path path)
{
    struct described_member m = {
        .path = path, .default_node = JSON_NONE, .is_required = facts_require(v, f, path.name)};
    for (uint32_t i = 0; i < f->is_n && !m.doc; i++) {
        const struct property *p = find_property(rule_at(v, f->is[i]), path.name);
        if (!p || !p->has_default)
            continue;
        struct part holder = {f->is[i].side, p->default_rule};
        m.doc = compare_source(v, holder);
        uint32_t node = json_get(m.doc, rule_at(v, holder)->node, "default");
        m.default_node = json_type(m.doc, node) == JSON_NULL ? JSON_NONE : node;
    }
    return m;
}

/* ---- Conflicts ---- */

static struct slice absent_reading(struct compare *v, const struct described_member *m)
{
    if (m->default_node == JSON_NONE)
        return SLICE_LIT("null");
    bytes_clear(&v->text);
    json_squeeze(json_verbatim(m->doc, m->default_node), &v->text);
    return arena_copy(&v->arena, bytes_slice(&v->text));
}

static const char *shown_text(struct compare *v, struct slice text, size_t most_bytes)
{
    size_t n = text.n < most_bytes ? text.n : most_bytes;
    while (n > 0 && n < text.n && (text.p[n] & 0xc0) == 0x80)
        n--;
    return arena_printf(&v->arena, "%.*s%s", (int)n, (const char *)text.p, n < text.n ? "..." : "");
}

static const char *shown_member(struct compare *v, struct member_path path)
{
    const char *name = shown_text(v, path.name, NAME_SHOWN_BYTES);
    if (!path.holder.p)
        return name;
    return arena_printf(&v->arena, "%s/%s", shown_text(v, path.holder, NAME_SHOWN_BYTES), name);
}

/* pydantic's schema does not show what a default_factory returns. */
static const char *default_remedy(struct compare *v, struct slice older, struct slice newer)
{
    bool is_removed = slice_eq_str(newer, "null");
    struct slice stated = is_removed ? older : newer;
    if ((!is_removed && !slice_eq_str(older, "null")) ||
        (!slice_eq_str(stated, "[]") && !slice_eq_str(stated, "{}")))
        return SCHEMA_REMEDY_DEFAULT;
    if (!is_removed)
        return "leave out the default (in pydantic, use a default_factory), or add a new field";
    return arena_printf(&v->arena,
                        "keep the default (in pydantic, give a default_factory's Field "
                        "json_schema_extra={\"default\": %.*s}), or add a new field",
                        SLICE_FMT(stated));
}

static void describe_misreading(struct compare *v, const struct misreading *m,
                                struct schema_conflict *c)
{
    const int newer = c->forward ? WRITER : READER;
    const int older = c->forward ? READER : WRITER;
    const char *name = shown_member(v, m->member[older]);
    (void)snprintf(c->rule, sizeof c->rule, "%s",
                   m->is_renamed ? SCHEMA_RULE_RENAMED : SCHEMA_RULE_DEFAULT);
    (void)snprintf(c->remedy, sizeof c->remedy, "%s",
                   m->is_renamed ? SCHEMA_REMEDY_RENAMED
                                 : default_remedy(v, m->absent[older], m->absent[newer]));
    if (m->is_renamed)
        (void)snprintf(c->message, sizeof c->message, "%s seems to be renamed to %s", name,
                       shown_member(v, m->member[newer]));
    else
        (void)snprintf(c->message, sizeof c->message, "the default of %s changes from %s to %s",
                       name, shown_text(v, m->absent[older], DEFAULT_SHOWN_BYTES),
                       shown_text(v, m->absent[newer], DEFAULT_SHOWN_BYTES));
}

/* The subschema whose "properties" has the member, or its holder. */
static struct part declaring_rule(const struct compare *v, const struct facts *f,
                                  struct member_path path)
{
    struct slice name = path.holder.p ? path.holder : path.name;
    const struct property *p = facts_property(v, f, name);
    uint32_t i = 0;
    ASSERT(p != NULL);
    while (find_property(rule_at(v, f->is[i]), name) != p)
        i++;
    return f->is[i];
}

static void report_misreading(struct meaning_search *s, uint32_t pair,
                              const struct described_member member[2], bool is_renamed)
{
    struct compare *v = &s->pairs.v;
    const struct facts *const *f = s->pairs.item[pair].facts;
    const struct misreading m = {
        .pair = pair,
        .member = {member[READER].path, member[WRITER].path},
        .is_renamed = is_renamed,
        .absent = {absent_reading(v, &member[READER]), absent_reading(v, &member[WRITER])}};
    struct schema_conflict c = {.forward =
                                    s->wanted ? s->wanted->forward : s->found && s->found->forward};
    s->differs = true;
    if (s->found && s->found->n > s->found->cap)
        return; /* finding a location takes time */
    describe_misreading(v, &m, &c);
    compare_locate(v, declaring_rule(v, f[READER], m.member[READER]), c.path);
    compare_locate(v, declaring_rule(v, f[WRITER], m.member[WRITER]), c.other_path);
    const char *key = arena_printf(&v->arena, "%s %s", c.path, c.message);
    if (map_put(&s->reported, slice_str(key), s))
        return;
    if (s->found && s->found->n++ < s->found->cap)
        s->found->item[s->found->n - 1] = c;
    if (s->wanted && strcmp(s->wanted->path, c.path) == 0 &&
        strcmp(s->wanted->message, c.message) == 0) {
        s->match = m;
        s->has_match = true;
    }
}

/* ---- Defaults ---- */

/* Replaces *f with its first alternative that is an object. False: it has none. */
static bool narrow_to_object(struct compare *v, struct facts *f)
{
    struct value_cases objects = value_alternatives(v, f, TYPE_OBJECT);
    bool is_object = objects.n > 0 && objects.item[0].facts.is_n > 0;
    if (is_object)
        facts_copy(f, &objects.item[0].facts);
    value_cases_free(&objects);
    return is_object;
}

/* One side's default, or a part of it. */
struct default_part {
    const struct json_doc *doc;
    uint32_t node;
    struct facts *facts;
};

static bool defaults_agree(struct compare *v, const struct default_part d[2]);

static bool default_member_agrees(struct compare *v, const struct default_part d[2],
                                  struct slice name)
{
    struct default_part member[2];
    if ((facts_property(v, d[0].facts, name) != NULL) !=
        (facts_property(v, d[1].facts, name) != NULL))
        return true;
    for (int side = 0; side < 2; side++) {
        member[side] = (struct default_part){
            d[side].doc, json_get_slice(d[side].doc, d[side].node, name), facts_new(v, NULL)};
        (void)facts_member(v, d[side].facts, name, member[side].facts);
    }
    bool agrees = defaults_agree(v, member);
    facts_done(v, member[1].facts);
    facts_done(v, member[0].facts);
    return agrees;
}

/* A default that is an object may gain or lose a member together with its schema. The parser limits
 * the depth. */
static bool defaults_agree(struct compare *v, const struct default_part d[2])
{
    if (d[0].node == JSON_NONE || d[1].node == JSON_NONE)
        return json_type(d[0].doc, d[0].node) == json_type(d[1].doc, d[1].node);
    if (!compare_charge(v, d[0].doc->node[d[0].node].next - d[0].node) ||
        json_equal(d[0].doc, d[0].node, d[1].doc, d[1].node))
        return true;
    for (int side = 0; side < 2; side++)
        if (json_type(d[side].doc, d[side].node) != JSON_OBJECT ||
            !narrow_to_object(v, d[side].facts))
            return false;
    for (int side = 0; side < 2; side++) {
        const struct json_doc *doc = d[side].doc;
        for (uint32_t i = json_first(doc, d[side].node); i != JSON_NONE;
             i = json_sibling(doc, d[side].node, i + 1))
            if (!default_member_agrees(v, d, json_string(doc, i, &v->arena)))
                return false;
    }
    return true;
}

/* A default applies only to a member that records may omit. If one side requires it, the comparison
 * of the valid values decides. */
static void compare_default(struct meaning_search *s, uint32_t pair, struct slice name)
{
    struct compare *v = &s->pairs.v;
    const struct facts *const *f = s->pairs.item[pair].facts;
    const struct member_path path = {.name = name};
    const struct described_member member[2] = {describe_member(v, f[READER], path),
                                               describe_member(v, f[WRITER], path)};
    struct default_part d[2];
    if (member[READER].is_required || member[WRITER].is_required ||
        (!member[READER].doc && !member[WRITER].doc))
        return;
    for (int side = 0; side < 2; side++) {
        d[side] =
            (struct default_part){member[side].doc, member[side].default_node, facts_new(v, NULL)};
        (void)facts_member(v, f[side], name, d[side].facts);
    }
    bool agrees = defaults_agree(v, d);
    facts_done(v, d[1].facts);
    facts_done(v, d[0].facts);
    if (!agrees)
        report_misreading(s, pair, member, false);
}

/* ---- Renames ---- */

/* A member that only one side has, with the evidence of what it is. */
struct lone_member {
    struct described_member is;
    struct slice description;
    uint8_t types;                    /* without null; integers count as numbers */
    const char *format;               /* may be NULL */
    const struct rule_values *values; /* may be NULL */
    const struct rule_object *object; /* NULL unless it names members */
    uint8_t item_types;               /* 0 unless it is an array with one rule for its items */
    bool is_paired;
};

struct lone_members {
    struct lone_member *item; /* owned */
    uint32_t n, cap;
};

static void note_evidence(struct compare *v, const struct facts *f, struct lone_member *m)
{
    m->types |= f->types & TYPE_INTEGER ? f->types | TYPE_NUMBER : f->types;
    for (uint32_t i = 0; i < f->is_n; i++) {
        const struct rule *r = rule_at(v, f->is[i]);
        const struct json_doc *doc = compare_source(v, f->is[i]);
        if (m->description.n == 0 && json_type(doc, r->node) == JSON_OBJECT)
            m->description = json_get_string(doc, r->node, "description", &v->arena);
        if (r->string && r->string->format)
            m->format = r->string->format_name;
        if (r->values)
            m->values = r->values;
        if (r->object && r->object->properties_n > 0)
            m->object = r->object;
        if (r->array && r->array->items != RULE_NONE) {
            uint8_t types = rule_at(v, (struct part){f->is[i].side, r->array->items})->types;
            m->item_types |= types & TYPE_INTEGER ? types | TYPE_NUMBER : types;
        }
    }
}

static void add_lone_member(struct compare *v, const struct facts *object, struct member_path path,
                            struct lone_members *out)
{
    struct lone_member m = {.is = describe_member(v, object, path)};
    struct facts *member = facts_new(v, NULL);
    (void)facts_member(v, object, path.name, member);
    struct value_cases values = value_alternatives(v, member, TYPE_ANY & ~TYPE_NULL);
    for (uint32_t i = 0; i < values.n; i++)
        note_evidence(v, &values.item[i].facts, &m);
    m.types &= (uint8_t) ~(TYPE_NULL | TYPE_INTEGER);
    value_cases_free(&values);
    facts_done(v, member);
    MEM_ROOM(out->item, out->n, out->cap, 8);
    out->item[out->n++] = m;
}

/* Adds the members of the object in `holder` that the other side has only directly in its parent:
 * they have moved. */
static void add_moved_members(struct compare *v, const struct facts *own, const struct facts *other,
                              struct slice holder, struct lone_members *out)
{
    struct facts *inner = facts_new(v, NULL);
    struct facts *counterpart = facts_new(v, NULL);
    (void)facts_member(v, own, holder, inner);
    (void)facts_member(v, other, holder, counterpart);
    if (narrow_to_object(v, inner)) {
        struct member_names names = facts_names(v, inner);
        (void)narrow_to_object(v, counterpart);
        for (const struct slice *name = names.item; name < names.item + names.n; name++)
            if (facts_property(v, other, *name) && !facts_property(v, own, *name) &&
                !facts_property(v, counterpart, *name))
                add_lone_member(v, inner, (struct member_path){holder, *name}, out);
    }
    facts_done(v, counterpart);
    facts_done(v, inner);
}

static bool share_member(const struct rule_object *a, const struct rule_object *b)
{
    for (uint32_t i = 0; i < a->properties_n; i++)
        if (object_property(b, a->properties[i].name))
            return true;
    return false;
}

static bool have_same_type(const struct lone_member *a, const struct lone_member *b)
{
    return (a->types & b->types) != 0 &&
           (!a->format || !b->format || strcmp(a->format, b->format) == 0) &&
           (!a->values || !b->values || json_values_overlap(a->values, b->values)) &&
           (!a->object || !b->object || share_member(a->object, b->object)) &&
           (!a->item_types || !b->item_types || (a->item_types & b->item_types) != 0);
}

/* The rounds of pairing, from the strongest evidence to the weakest. */
enum rename_round { ROUND_MOVED, ROUND_LABEL, ROUND_TYPE, RENAME_ROUNDS };

static bool is_same_member(const struct lone_member *r, const struct lone_member *w,
                           enum rename_round round)
{
    if (r->is.path.holder.p || w->is.path.holder.p)
        return slice_eq(r->is.path.name, w->is.path.name);
    return round != ROUND_MOVED &&
           field_is_renamed((struct field_label){w->is.path.name, w->description},
                            (struct field_label){r->is.path.name, r->description},
                            round == ROUND_TYPE && have_same_type(r, w));
}

/* If both sides require the member, each rejects the other's records, which is reported. */
static void pair_lone_members(struct meaning_search *s, uint32_t pair,
                              const struct lone_members lone[2], enum rename_round round)
{
    for (uint32_t i = 0; i < lone[WRITER].n; i++) {
        struct lone_member *w = &lone[WRITER].item[i];
        for (uint32_t k = 0; k < lone[READER].n && !w->is_paired; k++) {
            struct lone_member *r = &lone[READER].item[k];
            if (r->is_paired || !compare_charge(&s->pairs.v, RENAME_STEPS) ||
                !is_same_member(r, w, round))
                continue;
            r->is_paired = w->is_paired = true;
            if (!r->is.is_required || !w->is.is_required)
                report_misreading(s, pair, (struct described_member[]){r->is, w->is}, true);
        }
    }
}

static void compare_object(struct meaning_search *s, uint32_t pair)
{
    struct compare *v = &s->pairs.v;
    const struct facts *const *f = s->pairs.item[pair].facts;
    const struct member_names names[2] = {facts_names(v, f[READER]), facts_names(v, f[WRITER])};
    struct lone_members lone[2] = {{0}};
    for (int side = 0; side < 2; side++) {
        for (uint32_t i = 0; i < names[side].n && !v->over; i++) {
            struct slice name = names[side].item[i];
            if (!facts_property(v, f[1 - side], name))
                add_lone_member(v, f[side], (struct member_path){.name = name}, &lone[side]);
            else if (side == READER)
                compare_default(s, pair, name);
        }
    }
    const bool has_lone[2] = {lone[READER].n > 0, lone[WRITER].n > 0};
    for (int side = 0; side < 2; side++)
        for (uint32_t i = 0; has_lone[1 - side] && i < names[side].n && !v->over; i++)
            add_moved_members(v, f[side], f[1 - side], names[side].item[i], &lone[side]);
    for (enum rename_round round = ROUND_MOVED; round < RENAME_ROUNDS; round++)
        pair_lone_members(s, pair, lone, round);
    mem_free(lone[READER].item);
    mem_free(lone[WRITER].item);
}

static void search_misreadings(struct meaning_search *s, const struct json_program *reader,
                               const struct json_program *writer)
{
    object_pairs_find(reader, writer, &s->pairs);
    for (uint32_t i = 0; i < s->pairs.n && !s->pairs.v.over && !s->has_match; i++) {
        const struct facts *const *f = s->pairs.item[i].facts;
        if (f[READER]->types & f[WRITER]->types & TYPE_OBJECT)
            compare_object(s, i);
    }
    map_free(&s->reported);
}

bool json_keeps_meaning(const struct json_program *reader, const struct json_program *writer,
                        struct schema_conflicts *found)
{
    struct meaning_search s = {.found = found};
    search_misreadings(&s, reader, writer);
    bool is_complete = !s.pairs.v.over;
    if (found && !is_complete && !s.differs)
        found->unknown = true;
    object_pairs_free(&s.pairs);
    return is_complete && !s.differs;
}

void json_find_misreading(const struct json_program *reader, const struct json_program *writer,
                          const struct schema_conflict *conflict, struct generation *g,
                          struct counterexample *out)
{
    struct meaning_search s = {.wanted = conflict};
    search_misreadings(&s, reader, writer);
    if (s.has_match)
        misreading_example(&s.pairs, &s.match, g, out);
    (void)generation_charge(g, (size_t)(JSON_MEANING_STEPS - s.pairs.v.steps) / 8);
    object_pairs_free(&s.pairs);
}
