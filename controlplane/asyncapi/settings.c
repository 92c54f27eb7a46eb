#include "asyncapi/settings.h"

static bool have(const struct settings *s, struct slice path)
{
    for (size_t i = 0; i < s->n; i++)
        if (slice_eq(s->field[i].path, path))
            return true;
    return false;
}

bool settings_have(const struct settings *s, const char *path)
{
    return have(s, slice_str(path));
}

struct slice settings_word(const struct settings *s, const char *path)
{
    for (size_t i = 0; i < s->n; i++) {
        struct slice json = s->field[i].json;
        if (slice_eq_str(s->field[i].path, path))
            return json.p[0] == '"' ? slice_of(json.p + 1, json.n - 2) : json;
    }
    return SLICE_NULL;
}

bool settings_is(const struct settings *s, const char *path, const char *word)
{
    return slice_eq_str(settings_word(s, path), word);
}

static void put(struct settings *s, struct slice path, struct slice json)
{
    if (s->n == SETTINGS_MAX || have(s, path))
        return;
    s->field[s->n].path = arena_copy(s->arena, path);
    s->field[s->n++].json = arena_copy(s->arena, json);
}

void settings_put(struct settings *s, const char *path, struct slice json)
{
    put(s, slice_str(path), json);
}

void settings_put_text(struct settings *s, const char *path, struct slice text)
{
    struct bytes json = {0};
    struct json_writer w;
    json_writer_init(&w, &json);
    json_put_string(&w, text);
    put(s, slice_str(path), bytes_slice(&json));
    bytes_free(&json);
}

void settings_replace_text(struct settings *s, const char *path, struct slice text)
{
    struct settings one = {.arena = s->arena};
    settings_put_text(&one, path, text);
    for (size_t i = 0; i < s->n; i++)
        if (slice_eq_str(s->field[i].path, path))
            s->field[i].json = one.field[0].json;
}

void settings_put_bool(struct settings *s, const char *path, bool v)
{
    put(s, slice_str(path), v ? SLICE_LIT("true") : SLICE_LIT("false"));
}

void settings_put_node(struct settings *s, const char *path, const struct json_doc *doc,
                       uint32_t node)
{
    if (node != JSON_NONE)
        put(s, slice_str(path), json_verbatim(doc, node));
}

void settings_put_amount(struct settings *s, const char *path, const struct json_doc *doc,
                         uint32_t node, const char *unit, const char *without_end)
{
    int64_t v;
    if (node == JSON_NONE)
        return;
    if (json_type(doc, node) != JSON_NUMBER || !json_int64(doc, node, &v))
        put(s, slice_str(path), json_verbatim(doc, node)); /* invalid; the plan reports it */
    else if (v == -1)
        settings_put_text(s, path, slice_str(without_end));
    else
        settings_put_text(s, path, slice_str(arena_printf(s->arena, "%lld%s", (long long)v, unit)));
}

void settings_put_words(struct settings *s, const char *path, const struct json_doc *doc,
                        uint32_t node)
{
    struct bytes text = {0};
    if (node == JSON_NONE)
        return;
    if (json_type(doc, node) != JSON_ARRAY) {
        put(s, slice_str(path), json_verbatim(doc, node));
        return;
    }
    static const char *const words[] = {"compact", "delete"}; /* in the order contracts use */
    for (size_t k = 0; k < 2; k++)
        for (uint32_t i = json_first(doc, node); i != JSON_NONE; i = json_sibling(doc, node, i))
            if (json_type(doc, i) == JSON_STRING && json_string_is(doc, i, slice_str(words[k])))
                bytes_printf(&text, "%s%s", text.n ? "," : "", words[k]);
    settings_put_text(s, path, bytes_slice(&text));
    bytes_free(&text);
}

void settings_put_members(struct settings *s, const struct json_doc *doc, uint32_t object)
{
    if (object == JSON_NONE || json_type(doc, object) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(doc, object); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, object, i);
        struct slice name = json_string(doc, i, s->arena);
        if (json_type(doc, value) == JSON_OBJECT && !slice_eq_str(name, "tags")) {
            for (uint32_t k = json_first(doc, value); k != JSON_NONE;) {
                uint32_t inner = json_sibling(doc, value, k);
                struct slice second = json_string(doc, k, s->arena);
                const char *path =
                    arena_printf(s->arena, "%.*s.%.*s", SLICE_FMT(name), SLICE_FMT(second));
                put(s, slice_str(path), json_verbatim(doc, inner));
                k = json_sibling(doc, value, inner);
            }
        } else {
            put(s, name, json_verbatim(doc, value));
        }
        i = json_sibling(doc, object, value);
    }
}

/* The name of the field's group, or NULL. */
static struct slice group_of(struct slice path)
{
    const uint8_t *dot = slice_find(path, '.');
    return dot ? slice_of(path.p, (size_t)(dot - path.p)) : SLICE_NULL;
}

void settings_write(const struct settings *s, struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    for (size_t i = 0; i < s->n; i++) {
        struct slice group = group_of(s->field[i].path);
        bool written = false;
        for (size_t k = 0; k < i && group.p && !written; k++)
            written = slice_eq(group_of(s->field[k].path), group);
        if (written)
            continue;
        json_name_slice(&w, group.p ? group : s->field[i].path);
        if (!group.p) {
            json_put_raw(&w, s->field[i].json);
            continue;
        }
        json_begin_object(&w);
        for (size_t k = i; k < s->n; k++) {
            struct slice path = s->field[k].path;
            if (!slice_eq(group_of(path), group))
                continue;
            json_name_slice(&w, slice_of(path.p + group.n + 1, path.n - group.n - 1));
            json_put_raw(&w, s->field[k].json);
        }
        json_end_object(&w);
    }
    json_end_object(&w);
}
