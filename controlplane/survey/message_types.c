/* Tells the message types of a topic apart, so that none is called unusual for being rare. */
#include "base/codec.h"
#include "base/json_read.h"
#include "survey/comparison.h"

#include <ctype.h>

enum {
    LABELS_MAX = 32,       /* of an attribute */
    LABEL_RECORDS_MIN = 4, /* on average; otherwise the words do not recur */
    UNLIKE_MIN = 2,
    UNLIKE_MEMBERS_MAX = 64, /* that are compared */
};

/* CloudEvents in binary mode have ce_type, and Spring writes __TypeId__. */
static struct slice type_in_header(const struct survey_record *r)
{
    static const char *const names[] = {"ce_type",     "ce-type",      "__TypeId__",  "type",
                                        "eventType",   "event_type",   "event-type",  "event",
                                        "messageType", "message_type", "message-type"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        for (size_t k = r->headers_n; k-- > 0;)
            if (slice_eq_nocase(r->header[k].name, slice_str(names[i])))
                return r->header[k].value;
    return SLICE_NULL;
}

static struct slice type_in_field(const struct json_doc *doc, uint32_t value)
{
    static const char *const names[] = {"type",  "eventType",   "event_type",   "event", "@type",
                                        "_type", "messageType", "message_type", "kind",  "op"};
    uint32_t payload = json_find(doc, value, "payload");
    if (payload != JSON_NONE && json_find(doc, value, "schema") != JSON_NONE &&
        doc->node[value].count == 2) /* the envelope of Connect's JsonConverter */
        value = payload;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        uint32_t node = json_find(doc, value, names[i]);
        if (json_type(doc, node) == JSON_STRING)
            return json_raw(doc, node);
    }
    return SLICE_NULL;
}

/* Does the value lack a field that the great majority has, and have one that the majority lacks? */
static bool is_foreign(struct comparison *c, uint32_t value)
{
    size_t usual_n = 0, has_n = 0;
    bool has_rare = false;
    if (json_type(&c->doc, value) != JSON_OBJECT)
        return false;
    for (const struct place *m = c->root->first; m != NULL; m = m->next)
        usual_n += is_great_majority(m->present_n, c->n - m->present_n);
    for (uint32_t i = json_first(&c->doc, value); i != JSON_NONE;
         i = json_sibling(&c->doc, value, i + 1)) {
        const struct place *m = map_get(&c->root->member, json_string(&c->doc, i, &c->x->arena));
        size_t n = m ? m->present_n : 0;
        has_n += is_great_majority(n, c->n - n);
        has_rare |= is_great_majority(c->n - n, n);
    }
    return has_rare && has_n < usual_n;
}

/* Returns false if the field's words do not recur, so that it is something else. */
static bool name_message_types(struct comparison *c, bool reads_fields)
{
    struct map first = {0}; /* by a name's digest: the type of the first value that has it */
    size_t at = 0;
    JSON_EACH (value, &c->doc, 0) {
        struct slice header = type_in_header(&c->x->record[c->record[at]]);
        struct slice field = reads_fields ? type_in_field(&c->doc, value) : SLICE_NULL;
        uint64_t digest = hash_bytes(field, hash_bytes(header, 0));
        const uint8_t *known = map_get(&first, slice_of(&digest, sizeof digest));
        if (header.p == NULL && field.p == NULL) {
            c->message_type[at] = is_foreign(c, value) ? MESSAGE_TYPE_OTHER : 0;
        } else if (known != NULL) {
            c->message_type[at] = *known;
        } else {
            c->message_type[at] =
                first.n < MESSAGE_TYPES_MAX ? (uint8_t)(first.n + 1) : MESSAGE_TYPE_OTHER;
            map_put(&first, slice_of(&digest, sizeof digest), &c->message_type[at]);
        }
        at++;
    }
    bool recur = first.n <= MESSAGE_TYPES_MAX || first.n * LABEL_RECORDS_MIN <= c->n;
    map_free(&first);
    return recur;
}

static bool has_digit(struct slice text)
{
    for (size_t i = 0; i < text.n; i++)
        if (isdigit(text.p[i]))
            return true;
    return false;
}

static bool label_values(const struct comparison *c, struct attribute *a)
{
    const struct place *p = a->place;
    struct slice word[LABELS_MAX];
    size_t words_n = 0;
    OBSERVATION_EACH (o, p) {
        if (o->types != 1U << JSON_STRING && o->types != 1U << JSON_TRUE &&
            o->types != 1U << JSON_NUMBER)
            continue;
        struct slice text = json_raw(&c->doc, o->node);
        size_t k = 0;
        while (k < words_n && !slice_eq(word[k], text))
            k++;
        if (k == words_n && k == LABELS_MAX)
            return false;
        if (k == words_n)
            word[words_n++] = text;
        a->has_digits |= has_digit(text);
        a->label[o->value] = (uint8_t)(k + 1);
    }
    return words_n > 1 && words_n * LABEL_RECORDS_MIN <= p->present_n;
}

void message_types_find(struct comparison *c)
{
    uint8_t *label = NULL;
    if (!name_message_types(c, true))
        (void)name_message_types(c, false);
    for (const struct place *p = c->root; p && c->attributes_n < ATTRIBUTES_MAX; p = p->following) {
        if (strstr(p->pointer, "/*") != NULL || p->present_n * 2 < c->n)
            continue;
        label = label ? memset(label, 0, c->n) : arena_zalloc(&c->x->arena, c->n, 1);
        struct attribute a = {.place = p, .label = label};
        if (label_values(c, &a)) {
            c->attribute[c->attributes_n++] = a;
            label = NULL;
        }
    }
}

static uint64_t message_types_at(const struct comparison *c, const struct place *p)
{
    uint64_t message_types = 0;
    OBSERVATION_EACH (o, p)
        message_types |= (uint64_t)(o->types != 1U << TYPE_ABSENT) << c->message_type[o->value];
    return message_types;
}

size_t message_types_count(const struct comparison *c)
{
    uint64_t all = message_types_at(c, c->root);
    for (const struct place *p = c->root; p != NULL; p = p->following)
        if (strstr(p->pointer, "/*") == NULL && message_types_at(c, p) != all)
            return (size_t)__builtin_popcountll(all);
    return 0;
}

/* Equal for order_id and orderId. */
static uint64_t digest_of_name(struct slice name)
{
    uint64_t digest = 0;
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] != '_' && name.p[i] != '-')
            digest = digest * 131 + (uint64_t)tolower(name.p[i]);
    return digest;
}

bool message_types_differ(const struct json_doc *doc, uint32_t object, uint32_t other)
{
    uint64_t digest[UNLIKE_MEMBERS_MAX];
    size_t n = 0, shared_n = 0;
    if (doc->node[object].count > UNLIKE_MEMBERS_MAX)
        return false;
    for (uint32_t i = json_first(doc, object); i != JSON_NONE; i = json_sibling(doc, object, i + 1))
        digest[n++] = digest_of_name(json_raw(doc, i));
    for (uint32_t i = json_first(doc, other); i != JSON_NONE; i = json_sibling(doc, other, i + 1)) {
        uint64_t wanted = digest_of_name(json_raw(doc, i));
        for (size_t k = 0; k < n; k++)
            shared_n += digest[k] == wanted;
    }
    return shared_n + UNLIKE_MIN <= n && shared_n + UNLIKE_MIN <= doc->node[other].count;
}
