#include "fields/walk.h"

#include "base/json_text.h"

bool fields_spend(struct fields *f, size_t work)
{
    f->work += work;
    bool is_spent = f->has_budget &&
                    (f->work > FIELDS_WORK_MAX || f->arena.used_bytes > FIELDS_MEMORY_MAX_BYTES);
    f->partial |= is_spent;
    return !is_spent;
}

static const char *shown_path(const char *path)
{
    return *path != '\0' ? path : "(root)";
}

void fields_add(struct fields *f, const char *path, const char *type, const char *required,
                const char *details)
{
    if (f->n == FIELDS_MAX) {
        f->partial = true;
        f->steps = FIELDS_STEPS_MAX;
        return;
    }
    f->row[f->n++] = (struct fields_row){shown_path(path), type, required, details};
}

const char *fields_join(struct fields *f, const char *a, const char *separator, const char *b)
{
    enum { TEXT_MAX = 600 };
    if (*a == '\0' || *b == '\0')
        return *a != '\0' ? a : b;
    size_t n = strlen(a);
    if (n < TEXT_MAX)
        return arena_printf(&f->arena, "%s%s%s", a, separator, b);
    return strcmp(a + n - 3, "...") == 0 ? a : arena_printf(&f->arena, "%s%s...", a, separator);
}

const char *fields_path(struct fields *f, const char *parent, const char *name)
{
    return fields_join(f, parent, ".", *name != '\0' ? name : "\"\"");
}

const char *fields_literal(struct fields *f, uint32_t node)
{
    struct bytes text = {0};
    if (node == JSON_NONE || !fields_spend(f, f->doc.node[node].length))
        return "";
    if (json_type(&f->doc, node) == JSON_STRING)
        return arena_printf(&f->arena, "\"%.*s\"", SLICE_FMT(json_raw(&f->doc, node)));
    json_squeeze(json_raw(&f->doc, node), &text);
    const char *copy = arena_strdup(&f->arena, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

/* Of comparing a string of the schema. One with escapes is first decoded byte by byte. */
static size_t string_cost(const struct json_node *string)
{
    return string->escaped ? string->length : string->length / FIELDS_BYTES_PER_UNIT;
}

/* Measures a text. Returns false once the budget is spent. */
static bool measure_text(struct fields *f, const char *text, struct slice *out)
{
    *out = slice_str(fields_spend(f, 0) ? text : "");
    return fields_spend(f, out->n / FIELDS_BYTES_PER_UNIT);
}

bool fields_string_is(struct fields *f, uint32_t node, const char *text)
{
    struct slice wanted;
    return json_type(&f->doc, node) == JSON_STRING && measure_text(f, text, &wanted) &&
           fields_spend(f, string_cost(&f->doc.node[node])) &&
           json_string_is(&f->doc, node, wanted);
}

/* Unlike json_get, counts the comparisons with other names that have the same hash. */
uint32_t fields_member_slice(struct fields *f, uint32_t object, struct slice name)
{
    uint32_t hash = json_name_hash(name);
    FIELDS_EACH (f, i, object, JSON_OBJECT)
        if (f->doc.node[i].count == hash && fields_spend(f, string_cost(&f->doc.node[i])) &&
            json_string_is(&f->doc, i, name))
            return i + 1;
    return JSON_NONE;
}

uint32_t fields_member(struct fields *f, uint32_t node, const char *name)
{
    struct slice wanted;
    if (!fields_spend(f, 1) || json_type(&f->doc, node) != JSON_OBJECT ||
        !measure_text(f, name, &wanted))
        return JSON_NONE;
    return fields_member_slice(f, node, wanted);
}

const char *fields_text(struct fields *f, uint32_t node, const char *name)
{
    node = fields_member(f, node, name);
    if (json_type(&f->doc, node) != JSON_STRING)
        return "";
    char *text = json_cstr(&f->doc, node, &f->arena);
    for (char *p = text; (p = strpbrk(p, "\n\r\t")) != NULL;)
        *p = ' ';
    return text;
}

bool fields_step(struct fields *f)
{
    f->partial |= f->steps == FIELDS_STEPS_MAX;
    f->steps += f->steps < FIELDS_STEPS_MAX;
    return f->steps < FIELDS_STEPS_MAX;
}

static void note_recursion(struct fields *f, const char *path)
{
    struct fields_row *row = f->n > 0 ? &f->row[f->n - 1] : NULL;
    const char *note = arena_printf(&f->arena, "recursive: see %s", shown_path(path));
    if (row != NULL && strstr(row->details, note) == NULL)
        row->details = fields_join(f, note, "; ", row->details);
}

bool fields_enter(struct fields *f, const void *type, const char *path)
{
    if (!fields_step(f))
        return false;
    for (size_t i = 0; i < f->depth; i++)
        if (f->open[i].type == type) {
            note_recursion(f, f->open[i].path);
            return false;
        }
    if (f->depth == FIELDS_DEPTH_MAX) {
        f->partial = true;
        return false;
    }
    f->open[f->depth].type = type;
    f->open[f->depth++].path = path;
    return true;
}

void fields_leave(struct fields *f)
{
    f->depth--;
}

uint32_t fields_first(struct fields *f, uint32_t parent, enum json_type type)
{
    return json_type(&f->doc, parent) == type && fields_spend(f, 1) ? json_first(&f->doc, parent)
                                                                    : JSON_NONE;
}

uint32_t fields_next(struct fields *f, uint32_t parent, uint32_t i)
{
    return fields_spend(f, 1) ? json_sibling(&f->doc, parent, i + f->doc.node[i].is_name)
                              : JSON_NONE;
}
