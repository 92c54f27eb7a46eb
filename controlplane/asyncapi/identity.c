/* Keeps what identifies each message of a channel, in the form of schema/messages.h. */
#include "asyncapi/import.h"

#include "base/json_value.h"
#include "base/json_write.h"

enum { NOTED_NAME_BYTES_MAX = 100 };

/* The key of a component or of a channel's message, or the name of a file without its suffix. */
static struct slice key_as_name(struct taking *t, uint32_t node)
{
    struct slice key = taking_key(t, node);
    if (node == taking_file_of(t, node) && slice_find(key, '.'))
        key.n -= taking_after(key, '.').n + 1;
    return slice_eq_str(key, "message") && slice_starts(t->version, SLICE_LIT("2.")) &&
                   json_at(t->doc, 0, SLICE_LIT("/components/messages/message")) != node
               ? SLICE_NULL
               : key;
}

/* The value of the payload's first constant. */
static struct slice constant_as_name(struct taking *t, uint32_t payload)
{
    uint32_t all = json_get(t->doc, payload, "properties");
    all = json_type(t->doc, all) == JSON_OBJECT ? all : JSON_NONE;
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE; i = json_sibling(t->doc, all, i + 1))
        if (json_type(t->doc, taking_constant(t, i + 1)) == JSON_STRING)
            return taking_word(t, taking_constant(t, i + 1));
    return SLICE_NULL;
}

enum { NAME_SOURCES = 9 };

static void list_names(struct taking *t, const struct taking_message *m, uint32_t payload,
                       struct slice name[NAME_SOURCES])
{
    uint32_t stated = json_get(t->doc, m->node, "payload");
    payload = taking_peek(t, payload);
    name[0] = taking_word(t, TAKING_MEMBER(t, m, "name"));
    name[1] = taking_word(t, TAKING_MEMBER(t, m, "messageId"));
    name[2] = key_as_name(t, m->node);
    name[3] = taking_word(t, TAKING_MEMBER(t, m, "title"));
    name[4] = payload != stated ? key_as_name(t, payload) : SLICE_NULL;
    name[5] = taking_text(t, payload, "title");
    name[6] = taking_text(t, payload, "name"); /* Avro */
    name[7] = name[6].n
                  ? slice_str(arena_printf(
                        &t->out->arena, "%.*s.%.*s",
                        SLICE_FMT(json_get_text(t->doc, payload, "namespace", &t->out->arena)),
                        SLICE_FMT(name[6])))
                  : SLICE_NULL;
    name[8] = constant_as_name(t, payload);
}

void taking_names(struct taking *t, struct taking_values *v)
{
    struct slice(*choice)[NAME_SOURCES] = arena_zalloc(&t->out->arena, v->n + 1, sizeof *choice);
    for (size_t i = 0; i < v->n; i++)
        list_names(t, v->message[i], v->payload[i].node, choice[i]);
    for (size_t k = 0; k < NAME_SOURCES; k++) {
        for (size_t i = 0; i < v->n; i++) {
            bool is_own = !v->name[i].n && choice[i][k].n;
            for (size_t other = 0; other < v->n && is_own; other++)
                is_own = other == i || (!slice_eq(choice[other][k], choice[i][k]) &&
                                        !slice_eq(v->name[other], choice[i][k]));
            if (is_own)
                v->name[i] = choice[i][k];
        }
    }
    for (size_t i = 0; i < v->n && v->n > 1; i++) {
        if (v->name[i].n)
            continue;
        v->name[i] = slice_str(arena_printf(&t->out->arena, "Message%zu", i + 1));
        taking_note(t, v->message[i]->node, false,
                    "this message has no name of its own, so it is called Message%zu after its "
                    "position",
                    i + 1);
    }
}

static bool can_tell_apart(struct taking *t, const struct taking_values *v,
                           const struct slice *headers, size_t i, size_t k)
{
    const struct taking_schema *a = &v->payload[i], *b = &v->payload[k];
    /* Protobuf's classes cannot be extended, so headers are of no use. */
    if (strcmp(v->format, "protobuf") == 0)
        return v->lists_types && !slice_eq(a->place, b->place);
    if (!json_texts_equal(headers[i], headers[k], NULL))
        return true;
    if (strcmp(v->format, "avro") == 0)
        return !slice_eq(a->place, b->place) ||
               (!a->place.n && !json_equal(t->doc, a->node, t->doc, b->node));
    return taking_are_distinct(t, a->node, b->node);
}

static void note_alike(struct taking *t, const struct taking_values *v, const struct slice *headers)
{
    bool is_protobuf = strcmp(v->format, "protobuf") == 0;
    for (size_t i = 1; i < v->n; i++) {
        size_t k = 0;
        while (k < i && can_tell_apart(t, v, headers, i, k))
            k++;
        if (k == i)
            continue;
        struct slice a = v->name[k], b = v->name[i];
        a.n = a.n > NOTED_NAME_BYTES_MAX ? NOTED_NAME_BYTES_MAX : a.n;
        b.n = b.n > NOTED_NAME_BYTES_MAX ? NOTED_NAME_BYTES_MAX : b.n;
        taking_note(t, v->message[i]->node, false,
                    "the messages %.*s and %.*s cannot always be told apart; %s", SLICE_FMT(a),
                    SLICE_FMT(b),
                    is_protobuf ? "each needs a type of its own, and the topic needs a "
                                  "value.framing and value.subjects: record"
                                : "give each a different const in a member or a header");
    }
}

struct slice taking_identities(struct taking *t, const struct taking_values *v)
{
    struct slice headers[TAKING_MESSAGES_MAX];
    struct bytes text = {0};
    struct json_writer w;
    bool is_needed = false;
    json_writer_init(&w, &text);
    json_begin_array(&w);
    for (size_t i = 0; i < v->n; i++) {
        headers[i] = taking_header_constants(t, v->message[i]);
        bool has_headers = !slice_eq_str(headers[i], "{}");
        is_needed |= has_headers || v->name[i].n;
        json_begin_object(&w);
        json_member_string(&w, "name", v->name[i].n ? v->name[i] : v->topic);
        if (v->payload[i].place.n)
            json_member_string(&w, "schema", v->payload[i].place);
        if (has_headers) {
            json_name(&w, "headers");
            json_put_raw(&w, headers[i]);
        }
        json_end_object(&w);
    }
    json_end_array(&w);
    note_alike(t, v, headers);
    struct slice list = is_needed ? arena_copy(&t->out->arena, bytes_slice(&text)) : SLICE_NULL;
    bytes_free(&text);
    return list;
}
