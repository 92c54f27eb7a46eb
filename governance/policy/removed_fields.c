/* What earlier releases wrote into documents, and today's tables lack. Users' files and stored
 * texts have these members, which the parser drops or converts. */
#include "policy/parse.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/json_read.h"

/* ---- Fields that no longer exist ---- */

static const struct removed_field {
    enum document_kind kind;
    const char *group, *name; /* the group is NULL at the top level */
    const char *value;        /* states the behaviour that remains; NULL: any value is dropped */
    const char *step;         /* for any other value */
} removed[] = {
    {DOCUMENT_TOPIC, NULL, STORED_MARKER_NAME, STORED_MARKER_VALUE,
     "remove it: an existing topic keeps its values"},
    {DOCUMENT_TOPIC, "behaviour", "once_compare", "content",
     "remove it: records with the same ID are compared by their keys and values"},
    {DOCUMENT_TOPIC, "behaviour", "decoding", "writer",
     "remove it: a record is shown with the schema version that wrote it"},
    {DOCUMENT_TOPIC, "behaviour", "empty_any", "empty", "remove it: an empty Any is shown as {}"},
    {DOCUMENT_TOPIC, "behaviour", "proxy_decimals", "bytes",
     "remove it, and send decimals to the REST Proxy routes as numbers"},
    {DOCUMENT_TOPIC, NULL, "stale", NULL, NULL},
    {DOCUMENT_POLICY, NULL, "stale", NULL, NULL},
    {DOCUMENT_POLICY, "safeguards", "permissions", "true",
     "remove it: permissions always end with their user, team or topic"},
    {DOCUMENT_POLICY, "safeguards", "schemas", "true",
     "remove it, and accept reverts-schema for a change that is intended"},
    {DOCUMENT_POLICY, "safeguards", "changes", "true",
     "remove it: an apply always replaces its requester's pending changes of the same documents"},
};

enum { REMOVED_FIELDS = sizeof removed / sizeof *removed };

static bool states(const struct parse *p, uint32_t node, const char *value)
{
    return json_type(p->doc, node) == JSON_NULL || slice_eq_str(json_raw(p->doc, node), value);
}

static void read_removed(struct parse *p, const struct removed_field *r, const char *pointer,
                         uint32_t node)
{
    if (p->form == PARSE_FILE && r->value != NULL && !states(p, node, r->value))
        document_errors_add(p->errors, VIOLATION_FIELD_UNKNOWN, pointer,
                            "this field no longer exists; %s", r->step);
    if (strcmp(r->name, STORED_MARKER_NAME) == 0)
        p->has_marker = slice_eq_str(json_raw(p->doc, node), r->value);
}

static void read_group(struct parse *p, const char *group, const char *pointer, uint32_t node)
{
    enum json_type type = json_type(p->doc, node);
    if (type != JSON_OBJECT && type != JSON_NULL)
        parse_invalid(p, pointer, "no longer exists; remove it");
    if (type != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(p->doc, node); i != JSON_NONE;
         i = json_sibling(p->doc, node, i + 1)) {
        struct slice name = json_string(p->doc, i, p->arena);
        const struct removed_field *r = removed;
        char at[POINTER_MAX];
        pointer_child(at, pointer, name);
        while (r < removed + REMOVED_FIELDS &&
               !(r->group && strcmp(r->group, group) == 0 && slice_eq_str(name, r->name)))
            r++;
        if (r < removed + REMOVED_FIELDS)
            read_removed(p, r, at, i + 1);
        else
            document_errors_add(p->errors, VIOLATION_FIELD_UNKNOWN, at,
                                "%s no longer exists; remove it", group);
    }
}

static const struct removed_field *removed_find(const struct field_table *t, struct slice name)
{
    for (const struct removed_field *r = removed; r < removed + REMOVED_FIELDS; r++)
        if (field_table_of(r->kind) == t && slice_eq_str(name, r->group ? r->group : r->name))
            return r;
    return NULL;
}

bool removed_field_is(const struct field_table *t, struct slice name)
{
    return removed_find(t, name) != NULL;
}

void removed_field_read(struct parse *p, const struct field_table *t, struct slice name,
                        const char *pointer, uint32_t node)
{
    const struct removed_field *r = removed_find(t, name);
    ASSERT(r != NULL);
    if (r->group != NULL)
        read_group(p, r->group, pointer, node);
    else
        read_removed(p, r, pointer, node);
}

/* ---- The group `timestamp`, which releases before 0.8.0 could store as a tag ---- */

static bool take_word(struct contract *c, struct slice word)
{
    int64_t past_ms;
    if (slice_eq_str(word, "source=create"))
        c->timestamp.source = TIMESTAMP_CREATE;
    else if (slice_eq_str(word, "source=append"))
        c->timestamp.source = TIMESTAMP_APPEND;
    else if (slice_take(&word, "past=") && duration_parse(word, &past_ms) && past_ms >= 0)
        c->timestamp.past_ms = past_ms;
    else
        return false;
    return true;
}

static bool take_words(struct contract *c, struct slice text)
{
    for (size_t from = 0, at = 0; at <= text.n; at++) {
        if (at < text.n && text.p[at] != ' ')
            continue;
        if (!take_word(c, slice_of(text.p + from, at - from)))
            return false;
        from = at + 1;
    }
    return true;
}

void timestamp_tag_read(struct parse *p, struct contract *c)
{
    for (size_t i = 0; i < c->tag_names.n; i++) {
        if (!slice_eq_str(c->tag_names.item[i], TIMESTAMP_TAG))
            continue;
        /* The document's own fields take precedence over the tag. */
        if (!contract_has_timestamp(c) && !take_words(c, c->tag_values.item[i]))
            parse_invalid(p, "/tags/" TIMESTAMP_TAG, "is reserved: use the field timestamp");
        c->tag_names.n--;
        c->tag_values.n--;
        for (size_t k = i; k < c->tag_names.n; k++) {
            c->tag_names.item[k] = c->tag_names.item[k + 1];
            c->tag_values.item[k] = c->tag_values.item[k + 1];
        }
        break;
    }
}
