#include "events/spelling.h"

#include "base/codec.h"
#include "base/decimal.h"
#include "base/field_path.h"
#include "events/read/limits.h"
#include "schema/field_path.h"

#include <stdio.h>

static bool has_spellings(const struct schema *s)
{
    return s && (schema_format_of(s) == SCHEMA_AVRO || schema_format_of(s) == SCHEMA_PROTOBUF);
}

/* ---- Names ---- */

/* A filter selects at most one node, so one place follows it through the schema. */
struct spelled_search {
    const struct json_doc *shown;
    struct schema_place place;
    uint32_t found;
};

static uint32_t find_spelled_member(void *user, uint32_t object, struct slice step)
{
    struct spelled_search *s = user;
    struct slice name;
    uint32_t exact = json_at(s->shown, object, step);
    bool is_field = schema_place_step(&s->place, slice_from(step, 1), &name);
    return exact == JSON_NONE && is_field ? json_get_slice(s->shown, object, name) : exact;
}

static void keep_found(void *user, uint32_t node)
{
    ((struct spelled_search *)user)->found = node;
}

static uint32_t follow_pointer(const struct json_doc *shown, struct slice pointer,
                               struct schema_place *place)
{
    struct spelled_search s = {shown, *place, JSON_NONE};
    field_path_resolve(&(struct field_resolver){.doc = shown,
                                                .options = FIELD_PATH_AS_FILTER,
                                                .find_member = find_spelled_member,
                                                .found = keep_found,
                                                .user = &s},
                       pointer);
    *place = s.place;
    return s.found;
}

uint32_t spelling_find(const struct schema *schema, const struct json_doc *shown,
                       struct slice pointer)
{
    struct schema_place place = schema_place_root(schema);
    return follow_pointer(shown, pointer, &place);
}

/* ---- Times ---- */

/* The digits after the seconds, without trailing zeros. */
static struct slice fraction_of(struct slice time)
{
    const uint8_t *dot = slice_find(time, '.');
    size_t n = 0;
    for (const uint8_t *p = dot ? dot + 1 : slice_end(time);
         p < slice_end(time) && *p >= '0' && *p <= '9'; p++)
        n = *p != '0' ? (size_t)(p - dot) : n;
    return n > 0 ? slice_of(dot + 1, n) : SLICE_LIT("");
}

static bool read_time(const char *before, struct slice time, const char *after, int64_t *ms)
{
    enum { TIME_MAX_BYTES = 48 };
    char text[2 * TIME_MAX_BYTES];
    if (time.n > TIME_MAX_BYTES || slice_find(time, '\0'))
        return false;
    (void)snprintf(text, sizeof text, "%s%.*s%s", before, SLICE_FMT(time), after);
    return time_parse(slice_str(text), ms);
}

/* The sign and the whole seconds of a Protobuf duration such as -1.5s; empty for other text. */
static struct slice seconds_of(struct slice text)
{
    size_t at = text.n > 0 && text.p[0] == '-', whole = 0;
    for (; at < text.n; at++) {
        if (text.p[at] == '.' && !whole && at > 0)
            whole = at;
        else if (text.p[at] < '0' || text.p[at] > '9')
            break;
    }
    return at + 1 == text.n && text.p[at] == 's' ? slice_of(text.p, whole ? whole : at)
                                                 : SLICE_LIT("");
}

bool spelling_is_time(const struct schema *schema, const struct json_doc *shown, uint32_t node,
                      struct slice text)
{
    /* A timestamp, a local one, and a time of day. */
    static const char *const around[][2] = {{"", ""}, {"", "Z"}, {"1970-01-01T", "Z"}};
    struct slice time = json_raw(shown, node);
    int64_t a, b;
    if (!has_spellings(schema) || !slice_eq(fraction_of(time), fraction_of(text)))
        return false;
    if (!slice_find(text, ':'))
        return schema_format_of(schema) == SCHEMA_PROTOBUF && seconds_of(text).n > 0 &&
               slice_eq(seconds_of(text), seconds_of(time));
    for (size_t i = 0; i < sizeof around / sizeof *around; i++)
        if (read_time(around[i][0], text, around[i][1], &a))
            return read_time(around[i][0], time, around[i][1], &b) && a == b;
    return false;
}

/* ---- Values ---- */

bool spelling_is_number(const struct schema *schema, const struct json_doc *shown, uint32_t node,
                        struct slice text)
{
    struct decimal given;
    if (!has_spellings(schema) || json_type(shown, node) != JSON_NUMBER ||
        !decimal_parse(text, &given))
        return false;
    struct decimal number = decimal_of(json_raw(shown, node));
    return decimal_cmp(&number, &given) == 0;
}

struct comparison {
    const struct schema *schema;
    const struct json_doc *shown, *given;
};

static bool is_zero(const struct json_doc *doc, uint32_t node)
{
    enum json_type type = json_type(doc, node);
    if (type == JSON_ARRAY || type == JSON_OBJECT)
        return doc->node[node].count == 0;
    return type == JSON_FALSE || json_raw(doc, node).n == 0 ||
           slice_eq_str(json_raw(doc, node), "0");
}

static bool is_same(const struct comparison *c, struct schema_place place, uint32_t shown,
                    uint32_t given, int depth);

static bool denotes_member(struct schema_place place, struct slice given, struct slice shown)
{
    struct slice name;
    (void)schema_place_step(&place, given, &name);
    return slice_eq(name, shown);
}

static bool has_same_members(const struct comparison *c, struct schema_place place, uint32_t shown,
                             uint32_t given, int depth)
{
    const struct json_doc *s = c->shown, *g = c->given;
    uint32_t found_n = 0;
    for (uint32_t i = shown + 1; i < s->node[shown].next; i = s->node[i + 1].next) {
        struct schema_place inner = place;
        struct slice name;
        bool is_field = schema_place_step(&inner, json_raw(s, i), &name);
        uint32_t k = given + 1;
        while (k < g->node[given].next && !denotes_member(place, json_raw(g, k), name))
            k = g->node[k + 1].next;
        bool found = k < g->node[given].next;
        if (found ? !is_same(c, inner, i + 1, k + 1, depth + 1) : !is_field || !is_zero(s, i + 1))
            return false;
        found_n += found;
    }
    return found_n == g->node[given].count;
}

static bool is_same(const struct comparison *c, struct schema_place place, uint32_t shown,
                    uint32_t given, int depth)
{
    const struct json_doc *s = c->shown, *g = c->given;
    enum json_type type = json_type(s, shown), given_type = json_type(g, given);
    if (type == JSON_STRING && given_type == JSON_NUMBER)
        return schema_format_of(c->schema) == SCHEMA_PROTOBUF &&
               slice_eq(json_raw(s, shown), json_raw(g, given));
    if (type == JSON_STRING && given_type == JSON_STRING &&
        spelling_is_time(c->schema, s, shown, json_raw(g, given)))
        return true;
    if (type != given_type || type < JSON_ARRAY || depth == FILTER_DEPTH_MAX)
        return json_equal(s, shown, g, given);
    if (type == JSON_OBJECT)
        return has_same_members(c, place, shown, given, depth);
    bool same = s->node[shown].count == g->node[given].count;
    for (uint32_t i = shown + 1, k = given + 1; same && i < s->node[shown].next;
         i = s->node[i].next, k = g->node[k].next)
        same = is_same(c, place, i, k, depth + 1);
    return same;
}

bool spelling_is_value(const struct schema *schema, const struct json_doc *shown, uint32_t node,
                       struct slice pointer, const struct json_doc *given)
{
    struct schema_place place = schema_place_root(schema);
    if (place.message && json_type(shown, node) >= JSON_ARRAY)
        (void)follow_pointer(shown, pointer, &place);
    return has_spellings(schema) &&
           is_same(&(struct comparison){schema, shown, given}, place, node, 0, 0);
}
