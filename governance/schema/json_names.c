#include "schema/json_names.h"

const char *json_name_from_text(struct slice text, struct arena *a)
{
    char *name = arena_zalloc(a, JSON_NAME_MAX_BYTES + 1, 1);
    bool starts_word = true;
    for (size_t i = 0, n = 0; i < text.n && n < JSON_NAME_MAX_BYTES; i++) {
        uint8_t c = text.p[i];
        bool is_lower = c >= 'a' && c <= 'z';
        bool is_kept = is_lower || (c >= 'A' && c <= 'Z') || (n > 0 && c >= '0' && c <= '9');
        if (is_kept)
            name[n++] = (char)(starts_word && is_lower ? c - 'a' + 'A' : c);
        starts_word = !is_kept;
    }
    return name;
}

static struct slice after_last(struct slice text, char separator)
{
    size_t from = text.n;
    while (from > 0 && text.p[from - 1] != (uint8_t)separator)
        from--;
    return slice_from(text, from);
}

const char *json_name_from_key(struct slice key, struct arena *a)
{
    static const char *const suffixes[] = {"json", "yaml", "yml", "schema", "jsonschema"};
    key = after_last(key, '/');
    for (size_t i = 0; i < sizeof suffixes / sizeof *suffixes; i++)
        if (slice_find(key, '.') && slice_eq_str(after_last(key, '.'), suffixes[i]))
            key.n -= strlen(suffixes[i]) + 1;
    return json_name_from_text(key, a);
}

const char *json_name_from_type(struct slice type, struct arena *a)
{
    struct slice name = after_last(type, '.'), version = name;
    (void)slice_take(&version, "v");
    if (name.n < type.n && slice_to_int(version, INT32_MAX) >= 0)
        name = slice_from(type, type.n - name.n - 1 -
                                    after_last(slice_of(type.p, type.n - name.n - 1), '.').n);
    return json_name_from_text(name, a);
}

void json_name_alternative(const char *prefix, const char *name, size_t attempt, struct bytes *out)
{
    bytes_clear(out);
    bytes_printf(out, "%s%s", prefix, name);
    if (attempt > 1)
        bytes_printf(out, "%zu", attempt);
}
