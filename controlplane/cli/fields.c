#include "cli/fields.h"

bool fields_of_schema(struct fields *f, const char *format, struct slice schema, const char *type)
{
    *f = (struct fields){.rows = cJSON_CreateArray()};
    arena_init(&f->arena, 0);
    if (strcmp(format, "protobuf") == 0)
        return fields_of_protobuf(f, schema, type);
    if (json_parse(&f->doc, schema, &(struct json_limits){.max_depth = 1024}, NULL) != 0)
        return false;
    if (strcmp(format, "avro") == 0)
        fields_of_avro(f);
    else if (strcmp(format, "json") == 0 || strcmp(format, "msgpack") == 0)
        fields_of_json(f);
    return f->n > 0;
}

void fields_free(struct fields *f)
{
    cJSON_Delete(f->rows);
    json_free(&f->doc);
    arena_free(&f->arena);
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
    cJSON *row = cJSON_CreateObject();
    cJSON_AddStringToObject(row, "field", shown_path(path));
    cJSON_AddStringToObject(row, "type", type);
    cJSON_AddStringToObject(row, "required", required);
    cJSON_AddStringToObject(row, "details", details);
    cJSON_AddItemToArray(f->rows, row);
    f->n++;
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
    if (node == JSON_NONE)
        return "";
    if (json_type(&f->doc, node) == JSON_STRING)
        return arena_printf(&f->arena, "\"%.*s\"", SLICE_FMT(json_raw(&f->doc, node)));
    json_squeeze(json_raw(&f->doc, node), &text);
    const char *copy = arena_strdup(&f->arena, bytes_slice(&text));
    bytes_free(&text);
    return copy;
}

uint32_t fields_member(const struct fields *f, uint32_t node, const char *name)
{
    return json_type(&f->doc, node) == JSON_OBJECT ? json_get(&f->doc, node, name) : JSON_NONE;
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
    cJSON *row = cJSON_GetArrayItem(f->rows, (int)f->n - 1);
    const char *details = answer_text(row, "details");
    const char *note = arena_printf(&f->arena, "recursive: see %s", shown_path(path));
    if (row != NULL && strstr(details, note) == NULL)
        cJSON_ReplaceItemInObject(row, "details",
                                  cJSON_CreateString(fields_join(f, note, "; ", details)));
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

uint32_t fields_first(const struct fields *f, uint32_t parent, enum json_type type)
{
    return json_type(&f->doc, parent) == type ? json_first(&f->doc, parent) : JSON_NONE;
}

uint32_t fields_next(const struct fields *f, uint32_t parent, uint32_t i)
{
    return json_sibling(&f->doc, parent, i + f->doc.node[i].is_name);
}
