#include "events/send/members.h"

enum { NAME_SHOWN_BYTES = 64, MEMBERS_EXAMINED_MAX = 32 };

static const char *listed_name(const struct json_doc *doc, uint32_t name, const char *const *list)
{
    while (*list && !json_string_is(doc, name, slice_str(*list)))
        list++;
    return *list;
}

/* Only white space may differ, because values are stored as they are spelled. */
static bool is_same_text(const struct json_doc *doc, uint32_t a, uint32_t b)
{
    struct bytes x = {0}, y = {0};
    json_squeeze(json_verbatim(doc, a), &x);
    json_squeeze(json_verbatim(doc, b), &y);
    bool is_same = slice_eq(bytes_slice(&x), bytes_slice(&y));
    bytes_free(&x);
    bytes_free(&y);
    return is_same;
}

/* ---- Misplaced data ---- */

/* Does the member only describe the record, as in the output of consumers? An object
 * without a key is more likely a bare value. */
static bool is_description(const struct json_doc *doc, uint32_t object, uint32_t name)
{
    static const char *const places[] = {
        "topic",          "topic_name",    "cluster_id", "partition",
        "partition_id",   "offset",        "time",       "timestamp",
        "timestamp_type", "timestampType", NULL};
    static const char *const marks[] = {"tombstone", "deleted", NULL};
    enum json_type type = json_type(doc, name + 1);
    if (type >= JSON_ARRAY || !listed_name(doc, name, type == JSON_TRUE ? marks : places))
        return false;
    return doc->node[object].count <= MEMBERS_EXAMINED_MAX &&
           json_type(doc, json_get(doc, object, "key")) != JSON_NULL;
}

const char *send_misplaced_data(struct send_parser *p, uint32_t object, const char *const *known)
{
    const struct json_doc *doc = &p->doc;
    if (json_type(doc, object) != JSON_OBJECT || json_get(doc, object, known[0]) != JSON_NONE)
        return NULL;
    for (uint32_t name = json_first(doc, object); name != JSON_NONE;
         name = json_sibling(doc, object, name + 1)) {
        if (listed_name(doc, name, known) || json_type(doc, name + 1) == JSON_NULL ||
            is_description(doc, object, name))
            continue;
        struct slice text = json_raw(doc, name);
        text.n = text.n < NAME_SHOWN_BYTES ? text.n : NAME_SHOWN_BYTES;
        return arena_printf(p->arena, "Unrecognized field: %.*s, in an object without \"%s\"",
                            SLICE_FMT(text), known[0]);
    }
    return NULL;
}

void send_fail_if_misplaced(struct send_parser *p, struct send_record *r, uint32_t object,
                            const char *const *known)
{
    const char *why = send_misplaced_data(p, object, known);
    if (why)
        send_fail(p, r, "record.invalid", SLICE_NULL, "%s", why);
}

/* ---- Repeated members ---- */

bool send_is_ambiguous(const struct json_doc *doc, uint32_t object, const char *const *known)
{
    if (json_type(doc, object) != JSON_OBJECT || doc->node[object].count > MEMBERS_EXAMINED_MAX)
        return false;
    for (uint32_t i = object + 1; i < doc->node[object].next; i = doc->node[i + 1].next) {
        uint32_t first = object + 1;
        while (first < i && !slice_eq(json_raw(doc, first), json_raw(doc, i)))
            first = doc->node[first + 1].next;
        if (first < i && listed_name(doc, i, known) && !is_same_text(doc, first + 1, i + 1))
            return true;
    }
    return false;
}

void send_fail_if_ambiguous(struct send_parser *p, struct send_record *r, uint32_t object,
                            const char *const *known)
{
    if (send_is_ambiguous(&p->doc, object, known))
        send_fail(p, r, "record.invalid", SLICE_NULL,
                  "an object in the record has the same member twice");
}

/* ---- Members beside the array of an envelope ---- */

/* Serializers write an unused member as null or as an empty value. */
static bool is_unused(const struct json_doc *doc, uint32_t node)
{
    enum json_type type = json_type(doc, node);
    return type == JSON_NULL || (type == JSON_STRING && json_raw(doc, node).n == 0) ||
           (type >= JSON_ARRAY && doc->node[node].count == 0);
}

/* Are there records, and has each the member itself? Unless `text` is null, it must have that JSON
 * text. */
static bool each_record_has(const struct json_doc *doc, uint32_t list, const char *name,
                            struct slice text)
{
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        uint32_t own = json_get(doc, i, name);
        if (json_type(doc, own) == JSON_NULL ||
            (text.p && !slice_eq(text, json_verbatim(doc, own))))
            return false;
    }
    return json_first(doc, list) != JSON_NONE;
}

static bool could_change_list(const struct send_parser *p, uint32_t list, const char *name,
                              uint32_t node)
{
    const struct json_doc *doc = &p->doc;
    enum json_type type = json_type(doc, node);
    int64_t partition;
    if (strcmp(name, "records") == 0 || strcmp(name, "items") == 0) /* a number counts them */
        return type >= JSON_ARRAY;
    if (strcmp(name, "headers") == 0)
        return !each_record_has(doc, list, name, json_verbatim(doc, node));
    if (strcmp(name, "partition") == 0)
        return !each_record_has(doc, list, name, SLICE_NULL) &&
               !(json_int64(doc, node, &partition) &&
                 (partition == p->defaults.partition ||
                  (partition == 0 && p->in->topic->partitions_n == 1)));
    if (slice_starts(slice_str(name), SLICE_LIT("key")))
        return !each_record_has(doc, list, name, SLICE_NULL) &&
               !json_string_is(doc, node, send_query(p, name));
    return true; /* a value makes the body a record too */
}

const char *send_member_beside_list(const struct send_parser *p, uint32_t list)
{
    static const char *const with_data[] = {"records",    "items",     "key",
                                            "key_base64", "value",     "value_base64",
                                            "headers",    "partition", NULL};
    const struct json_doc *doc = &p->doc;
    size_t examined = 0;
    for (uint32_t i = 1; i < doc->node[0].next; i = doc->node[i + 1].next) {
        const char *name = listed_name(doc, i, with_data);
        if (name && i + 1 != list && !is_unused(doc, i + 1) &&
            (++examined > MEMBERS_EXAMINED_MAX || could_change_list(p, list, name, i + 1)))
            return name;
    }
    return NULL;
}
