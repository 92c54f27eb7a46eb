/* Recognizes the schemas that pydantic has written, and those that were made from them. */
#include "schema/pydantic_internal.h"

#include "base/crc32c.h"
#include "base/json_read.h"
#include "json/decimal_string.h"

static bool text_contains(struct slice text, const char *part)
{
    return text.n > 0 && memmem(text.p, text.n, part, strlen(part)) != NULL;
}

bool pydantic_has_marks(struct slice text)
{
    return text_contains(text, "\"" PYDANTIC_MARK) ||
           text_contains(text, "\"" PYDANTIC_SOURCES "\"");
}

/* "Placed At" is the title of placed_at, and "Placedat" that of placedAt. */
static bool is_title_of(struct slice title, struct slice name)
{
    bool begins_word = true;
    while (slice_take(&name, "_"))
        continue;
    while (name.n > 0 && name.p[name.n - 1] == '_')
        name.n--;
    for (size_t i = 0; i < title.n && title.n == name.n; i++) {
        uint8_t c = name.p[i], lower = c | 0x20;
        bool is_letter = lower >= 'a' && lower <= 'z';
        if (is_letter)
            c = begins_word ? (uint8_t)(lower - 0x20) : lower;
        if (title.p[i] != (c == '_' ? ' ' : c))
            return false;
        begins_word = !is_letter && c < 0x80;
    }
    return title.n == name.n;
}

/* FastStream gives such a title to the type of a message that is no model. */
static bool is_faststream_payload(const struct json_doc *d, uint32_t node)
{
    static const char suffix[] = ":Payload";
    uint32_t title = json_find(d, node, "title");
    struct slice text = json_type(d, title) == JSON_STRING ? json_raw(d, title) : SLICE_NULL;
    return text.n >= strlen(suffix) &&
           slice_eq_str(slice_from(text, text.n - strlen(suffix)), suffix);
}

/* pydantic states no dialect, and gives a title to each field whose type has no definition. */
bool pydantic_has_written(const struct json_doc *d, enum pydantic_input input)
{
    bool has_derived_title = false;
    if (json_find(d, 0, "$schema") != JSON_NONE && input != PYDANTIC_IMPORTED)
        return false;
    for (uint32_t node = 0; node < d->n; node++) {
        uint32_t fields = json_find(d, node, "properties");
        has_derived_title |= is_faststream_payload(d, node);
        if (!json_string_is(d, json_find(d, node, "type"), SLICE_LIT("object")) ||
            json_type(d, fields) != JSON_OBJECT)
            continue;
        for (uint32_t i = json_first(d, fields); i != JSON_NONE;
             i = json_sibling(d, fields, i + 1)) {
            uint32_t title = json_find(d, i + 1, "title");
            if (title == JSON_NONE && !text_contains(json_raw(d, i + 1), "\"$ref\""))
                return false;
            has_derived_title |=
                title != JSON_NONE && is_title_of(json_raw(d, title), json_raw(d, i));
        }
    }
    return has_derived_title;
}

/* A collision only gives a serializer an ID. Its records are validated like any others. */
void pydantic_put_checksum(const struct json_doc *d, uint32_t node, struct bytes *out)
{
    struct bytes canonical = {0};
    json_canonical(d, node, &canonical);
    bytes_printf(out, "crc32c:%08x", crc32c(0, canonical.p, canonical.n));
    bytes_free(&canonical);
}

bool pydantic_is_source(struct slice drafted, struct slice own)
{
    struct json_doc d = {0};
    struct bytes checksum = {0};
    bool is_source = false;
    if (!text_contains(drafted, PYDANTIC_SOURCES))
        return false;
    if (json_parse(&d, own, PYDANTIC_LIMITS, NULL) == 0)
        pydantic_put_checksum(&d, 0, &checksum);
    if (checksum.n > 0 && json_parse(&d, drafted, PYDANTIC_LIMITS, NULL) == 0)
        JSON_EACH (item, &d, json_find(&d, 0, PYDANTIC_SOURCES))
            is_source |= json_string_is(&d, item, bytes_slice(&checksum));
    bytes_free(&checksum);
    json_free(&d);
    return is_source;
}

bool pydantic_has_decimal(struct slice text)
{
    struct json_doc d = {0};
    bool has_decimal = false;
    if (text_contains(text, "decimal") && json_parse(&d, text, PYDANTIC_LIMITS, NULL) == 0)
        for (uint32_t node = 0; node < d.n && !has_decimal; node++)
            has_decimal = json_is_decimal_string(&d, node);
    json_free(&d);
    return has_decimal;
}
