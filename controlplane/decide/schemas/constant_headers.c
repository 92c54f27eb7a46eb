#include "decide/schemas/constant_headers.h"

#include "base/json_read.h"
#include "base/json_value.h"
#include "schema/messages.h"

enum { HEADERS_COMPARED_MAX = 64 };

/* The messages that a contract's schema lists. */
struct listed_messages {
    struct json_doc doc;
    uint32_t item[SCHEMA_MESSAGES_MAX];
    size_t n;
};

static void list_messages(const struct contract *k, struct listed_messages *out)
{
    struct slice list = schema_messages_find(k->value.format, k->value.schema_text);
    if (!list.n || json_parse(&out->doc, list, NULL, NULL) != 0)
        return;
    for (uint32_t i = json_first_item(&out->doc, 0); i != JSON_NONE && out->n < SCHEMA_MESSAGES_MAX;
         i = json_sibling(&out->doc, 0, i))
        if (json_type(&out->doc, i) == JSON_OBJECT)
            out->item[out->n++] = i;
}

/* Returns the name of a constant header to which `now` gives another value, or SLICE_NULL. Several
 * messages can have the same name, and one that agrees is enough. */
static struct slice changed_header(const struct json_doc *was, uint32_t message,
                                   const struct listed_messages *now, struct arena *a)
{
    struct slice name = json_get_text(was, message, "name", a), changed = SLICE_NULL;
    uint32_t before = json_get(was, message, "headers");
    for (size_t i = 0; i < now->n && json_type(was, before) == JSON_OBJECT; i++) {
        if (!json_string_is(&now->doc, json_get(&now->doc, now->item[i], "name"), name))
            continue;
        uint32_t after = json_get(&now->doc, now->item[i], "headers");
        changed = SLICE_NULL;
        for (uint32_t h = json_first(was, before), n = 0;
             h != JSON_NONE && n < HEADERS_COMPARED_MAX;
             h = json_sibling(was, before, h + 1), n++) {
            struct slice header = json_string(was, h, a);
            uint32_t value = json_get_slice(&now->doc, after, header);
            if (value != JSON_NONE && !json_equal(was, h + 1, &now->doc, value))
                changed = header;
        }
        if (!changed.p)
            break;
    }
    return changed;
}

struct constant_header constant_header_changed(const struct contract *was,
                                               const struct contract *now, struct arena *a)
{
    struct listed_messages before = {0}, after = {0};
    struct constant_header changed = {0};
    list_messages(was, &before);
    list_messages(now, &after);
    for (size_t i = 0; i < before.n && !changed.name.p; i++) {
        changed.name = changed_header(&before.doc, before.item[i], &after, a);
        changed.message = json_get_text(&before.doc, before.item[i], "name", a);
    }
    json_free(&before.doc);
    json_free(&after.doc);
    return changed;
}
