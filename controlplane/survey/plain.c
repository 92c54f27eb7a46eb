/* Examines values that name no schema, by comparing them with each other.
 *
 * JSON values are followed along the schema that is inferred from them. That schema has no names
 * that may be data, so a place in it can be shown. */
#include "base/check.h"
#include "base/codec.h"
#include "base/json_read.h"
#include "draft/infer.h"
#include "survey/internal.h"

enum {
    COMPARED_MAX_BYTES = 8 << 20, /* further values are only parsed */
    COMPARED_NODES_MAX = 500000,
    KINDS_MAX = 62,
    KIND_FOREIGN = KINDS_MAX + 1,
    ABSENT_ONE_IN = 100,
};

/* What the values have at one node of the inferred schema. */
struct place {
    struct slice name; /* of a member */
    const char *pointer;
    bool is_map_value;
    size_t n[JSON_OBJECT + 1];
    size_t values_n[JSON_OBJECT + 1]; /* an array's items count once for the whole value */
    size_t counted[JSON_OBJECT + 1];  /* 1 more than the last of these values */
    uint64_t kinds[JSON_OBJECT + 1];  /* bits: the kinds of the values that have this type here */
    struct map member;                /* by name */
    struct place *item, *map_value;
    struct place *first, *next; /* its members */
};

struct comparison {
    struct analysis *x;
    struct bytes text; /* an array of the values */
    struct json_doc doc;
    size_t *record; /* for each value */
    uint8_t *kind;  /* its message type: 0 if nothing tells it */
    size_t n, at;   /* `at` is the value that is being followed */
};

bool plain_is_json(struct json_doc *doc, struct slice value)
{
    return value.n > 0 && json_parse(doc, value, NULL, NULL) == 0 &&
           json_type(doc, 0) >= JSON_ARRAY;
}

/* ---- Places ---- */

static struct place *place_new(struct analysis *x, const struct json_doc *schema, uint32_t node,
                               const char *pointer)
{
    if (node == JSON_NONE)
        return NULL;
    struct place *p = arena_zalloc(&x->arena, 1, sizeof *p), **end = &p->first;
    const char *inner = arena_printf(&x->arena, "%s/*", pointer);
    uint32_t members = json_find(schema, node, "properties");
    p->pointer = pointer[0] ? pointer : "the value";
    p->item = place_new(x, schema, json_find(schema, node, "items"), inner);
    p->map_value = place_new(x, schema, json_find(schema, node, "additionalProperties"), inner);
    if (p->map_value != NULL)
        p->map_value->is_map_value = true;
    for (uint32_t i = members == JSON_NONE ? JSON_NONE : json_first(schema, members);
         i != JSON_NONE; i = json_sibling(schema, members, i + 1)) {
        struct slice name = json_string(schema, i, &x->arena);
        struct bytes path = {0};
        bytes_printf(&path, "%s/", pointer);
        json_pointer_escape(name, &path);
        *end = place_new(x, schema, i + 1, arena_strdup(&x->arena, bytes_slice(&path)));
        (*end)->name = name;
        map_put(&p->member, name, *end);
        end = &(*end)->next;
        bytes_free(&path);
    }
    return p;
}

static void place_free(struct place *p)
{
    for (; p != NULL; p = p->next) {
        place_free(p->item);
        place_free(p->map_value);
        place_free(p->first);
        map_free(&p->member);
    }
}

static size_t place_total(const struct place *p)
{
    size_t n = 0;
    for (size_t type = 0; type <= JSON_OBJECT; type++)
        n += p->n[type];
    return n;
}

static enum json_type type_at(const struct comparison *c, uint32_t node)
{
    return json_type(&c->doc, node) == JSON_FALSE ? JSON_TRUE : json_type(&c->doc, node);
}

typedef void visitor(struct comparison *c, struct place *p, uint32_t node);

/* Its depth is limited by that of the inferred schema. */
static void follow(struct comparison *c, struct place *p, uint32_t node, visitor *visit)
{
    if (p == NULL)
        return;
    visit(c, p, node);
    JSON_EACH (item, &c->doc, node)
        follow(c, p->item, item, visit);
    if (json_type(&c->doc, node) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(&c->doc, node); i != JSON_NONE;
         i = json_sibling(&c->doc, node, i + 1)) {
        struct place *member = map_get(&p->member, json_string(&c->doc, i, &c->x->arena));
        follow(c, member ? member : p->map_value, i + 1, visit);
    }
}

static void follow_all(struct comparison *c, struct place *root, visitor *visit)
{
    c->at = 0;
    JSON_EACH (value, &c->doc, 0) {
        follow(c, root, value, visit);
        c->at++;
    }
}

/* ---- Message types ---- */

static uint32_t discriminator_of(const struct comparison *c, uint32_t value)
{
    static const char *const names[] = {"type",  "eventType",   "event_type",   "event", "@type",
                                        "_type", "messageType", "message_type", "kind"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        uint32_t node = json_find(&c->doc, value, names[i]);
        if (json_type(&c->doc, node) == JSON_STRING)
            return node;
    }
    return JSON_NONE;
}

/* Does the value lack a field that the great majority has, and have one that the majority lacks? */
static bool is_foreign(struct comparison *c, const struct place *root, uint32_t value)
{
    size_t usual_n = 0, has_n = 0;
    bool has_rare = false;
    if (json_type(&c->doc, value) != JSON_OBJECT)
        return false;
    for (const struct place *m = root->first; m != NULL; m = m->next)
        usual_n += is_great_majority(place_total(m), c->n - place_total(m));
    for (uint32_t i = json_first(&c->doc, value); i != JSON_NONE;
         i = json_sibling(&c->doc, value, i + 1)) {
        const struct place *m = map_get(&root->member, json_string(&c->doc, i, &c->x->arena));
        size_t n = m ? place_total(m) : 0;
        has_n += is_great_majority(n, c->n - n);
        has_rare |= is_great_majority(c->n - n, n);
    }
    return has_rare && has_n < usual_n;
}

static void find_kinds(struct comparison *c, const struct place *root)
{
    struct slice name[KINDS_MAX + 1];
    size_t names_n = 0, at = 0;
    JSON_EACH (value, &c->doc, 0) {
        uint32_t node = discriminator_of(c, value);
        size_t k = 0;
        while (node != JSON_NONE && k < names_n && !slice_eq(name[k], json_raw(&c->doc, node)))
            k++;
        if (node != JSON_NONE && k == names_n && names_n <= KINDS_MAX)
            name[names_n++] = json_raw(&c->doc, node);
        c->kind[at++] = node == JSON_NONE ? 0 : (uint8_t)(k + 1);
    }
    if (names_n > KINDS_MAX) /* the field is something else */
        memset(c->kind, 0, c->n);
    at = 0;
    JSON_EACH (value, &c->doc, 0) {
        if (c->kind[at] == 0 && is_foreign(c, root, value))
            c->kind[at] = KIND_FOREIGN;
        at++;
    }
}

static uint64_t kinds_at(const struct place *p)
{
    uint64_t kinds = 0;
    for (size_t type = 0; type <= JSON_OBJECT; type++)
        kinds |= p->kinds[type];
    return kinds;
}

/* Do the kinds differ in their fields, or is the discriminator only an attribute? */
static bool kinds_differ(const struct place *p, uint64_t all)
{
    for (const struct place *m = p->first; m != NULL; m = m->next)
        if (kinds_at(m) != all || kinds_differ(m, all))
            return true;
    return false;
}

/* ---- Visitors ---- */

static void count_type(struct comparison *c, struct place *p, uint32_t node)
{
    enum json_type type = type_at(c, node);
    p->n[type]++;
    p->values_n[type] += p->counted[type] != c->at + 1;
    p->counted[type] = c->at + 1;
}

static void count_kind(struct comparison *c, struct place *p, uint32_t node)
{
    p->kinds[type_at(c, node)] |= UINT64_C(1) << c->kind[c->at];
}

static void note_absent_fields(struct comparison *c, const struct place *p, uint32_t node)
{
    for (const struct place *m = p->first; m != NULL; m = m->next) {
        size_t absent_n = p->n[JSON_OBJECT] - place_total(m);
        if (absent_n == 0 || absent_n * ABSENT_ONE_IN > p->n[JSON_OBJECT] ||
            !(kinds_at(m) >> c->kind[c->at] & 1) ||
            json_get_slice(&c->doc, node, m->name) != JSON_NONE)
            continue;
        analysis_count(c->x, FOUND_ABSENT, &c->x->record[c->record[c->at]]);
        analysis_detail(c->x, FOUND_ABSENT, m->pointer);
    }
}

/* Null is never unusual, and neither is a type that is the only one in its kind of message. */
static void compare_with_majority(struct comparison *c, struct place *p, uint32_t node)
{
    static const char *const names[] = {[JSON_TRUE] = "a boolean",
                                        [JSON_NUMBER] = "a number",
                                        [JSON_STRING] = "a string",
                                        [JSON_ARRAY] = "an array",
                                        [JSON_OBJECT] = "an object"};
    struct analysis *x = c->x;
    enum json_type type = type_at(c, node), usual = JSON_TRUE;
    if (type == JSON_STRING && analysis_is_email(x, json_verbatim(&c->doc, node)))
        analysis_note_email(x, &x->record[c->record[c->at]], p->pointer);
    if (x->is_internal || type == JSON_NULL)
        return;
    if (type == JSON_OBJECT)
        note_absent_fields(c, p, node);
    for (enum json_type t = JSON_TRUE; t <= JSON_OBJECT; t++)
        usual = p->n[t] > p->n[usual] ? t : usual;
    if (type == usual || p->is_map_value || !(p->kinds[usual] >> c->kind[c->at] & 1) ||
        !is_great_majority(p->n[usual], place_total(p) - p->n[JSON_NULL] - p->n[usual]) ||
        !is_great_majority(c->n - p->values_n[type], p->values_n[type]))
        return;
    analysis_mark(x, c->record[c->at], FOUND_UNUSUAL_TYPE);
    analysis_detail(
        x, FOUND_UNUSUAL_TYPE,
        arena_printf(&x->arena, "%s is %s instead of %s", p->pointer, names[type], names[usual]));
}

/* ---- JSON ---- */

/* Takes the JSON values that are not unusual, and infers their schema. */
static void collect(struct comparison *c, size_t skip_bytes)
{
    static const struct json_limits limits = {.max_depth = JSON_DEPTH_DEFAULT + 1};
    struct analysis *x = c->x;
    size_t nodes_n = 0;
    c->n = x->uncompared_n = 0;
    bytes_clear(&c->text);
    bytes_add_u8(&c->text, '[');
    for (size_t i = 0; i < x->records_n; i++) {
        struct slice value = x->record[i].value;
        if (value.n < skip_bytes || x->state[i] == RECORD_UNUSUAL ||
            !plain_is_json(&c->doc, slice_from(value, skip_bytes)))
            continue;
        if (c->text.n + value.n > COMPARED_MAX_BYTES || nodes_n + c->doc.n > COMPARED_NODES_MAX) {
            x->uncompared_n++;
            continue;
        }
        nodes_n += c->doc.n;
        bytes_add_str(&c->text, c->n > 0 ? "," : "");
        bytes_add_slice(&c->text, slice_from(value, skip_bytes));
        c->record[c->n++] = i;
    }
    bytes_add_u8(&c->text, ']');
    int rc = json_parse(&c->doc, bytes_slice(&c->text), &limits, NULL);
    ASSERT(rc == 0);
    bytes_clear(&x->inferred);
    if (c->n > 0)
        infer_schema_of_topic(&c->doc, &x->inferred);
}

void plain_examine_json(struct analysis *x, size_t skip_bytes)
{
    static const struct json_limits limits = {.max_depth = 4 * JSON_DEPTH_DEFAULT};
    struct comparison c = {.x = x};
    struct json_doc schema = {0};
    c.record = arena_zalloc(&x->arena, x->records_n, sizeof *c.record);
    c.kind = arena_zalloc(&x->arena, x->records_n, sizeof *c.kind);
    collect(&c, skip_bytes);
    if (c.n > 0 && json_parse(&schema, bytes_slice(&x->inferred), &limits, NULL) == 0) {
        struct place *root = place_new(x, &schema, 0, "");
        follow_all(&c, root, count_type);
        find_kinds(&c, root);
        follow_all(&c, root, count_kind);
        follow_all(&c, root, compare_with_majority);
        if (!x->is_internal && kinds_differ(root, kinds_at(root)))
            x->finding[FOUND_TYPES].count = (size_t)__builtin_popcountll(kinds_at(root));
        place_free(root);
    }
    if (x->finding[FOUND_UNUSUAL_TYPE].count > 0)
        collect(&c, skip_bytes);
    json_free(&schema);
    json_free(&c.doc);
    bytes_free(&c.text);
}

/* ---- The format ---- */

enum form { FORM_NULL, FORM_JSON, FORM_TEXT, FORM_CONTROLS, FORM_BINARY, FORMS };

static enum form form_of(struct json_doc *doc, struct slice value)
{
    if (value.p == NULL)
        return FORM_NULL;
    if (plain_is_json(doc, value))
        return FORM_JSON;
    if (!utf8_valid(value))
        return FORM_BINARY;
    for (size_t i = 0; i < value.n; i++)
        if (value.p[i] < ' ' && (value.p[i] == 0 || !strchr("\t\n\f\r\033", value.p[i])))
            return FORM_CONTROLS;
    /* So begins a Protobuf message whose first field is a string. */
    return value.n > 1 && value.p[0] == '\n' ? FORM_CONTROLS : FORM_TEXT;
}

void plain_examine_values(struct analysis *x)
{
    enum form *form = arena_zalloc(&x->arena, x->records_n + 1, sizeof *form);
    size_t n[FORMS] = {0};
    struct json_doc doc = {0};
    for (size_t i = 0; i < x->records_n; i++) {
        form[i] = form_of(&doc, x->record[i].value);
        n[form[i]]++;
    }
    json_free(&doc);
    size_t values_n = x->records_n - n[FORM_NULL], text_n = n[FORM_JSON] + n[FORM_TEXT];
    bool is_json = n[FORM_JSON] * 2 > values_n, is_text = text_n * 10 >= values_n * 9;
    bool reports_others = is_json
                              ? is_great_majority(n[FORM_JSON], values_n - n[FORM_JSON])
                              : n[FORM_CONTROLS] == 0 && is_great_majority(text_n, n[FORM_BINARY]);
    x->format = values_n == 0 ? "unknown" : is_json ? "json" : is_text ? "text" : "bytes";
    for (size_t i = 0; i < x->records_n && reports_others && !x->is_internal; i++) {
        if (is_json ? form[i] <= FORM_JSON : form[i] != FORM_BINARY)
            continue;
        analysis_mark(x, i, FOUND_UNUSUAL_FORMAT);
        analysis_detail(x, FOUND_UNUSUAL_FORMAT,
                        is_json ? "not a JSON object or array" : "not UTF-8 text");
    }
    if (is_json)
        plain_examine_json(x, 0);
}
