/* Decides which of a channel's JSON payloads describe the topic's records, and stops the import
 * where the document does not say.
 *
 * FastStream has a message for each subscriber and publisher. Its payload is the Python type of an
 * argument or a result, which is not always that of a record: a batch is a list, and str, bytes and
 * None are not sent as JSON. All these messages describe the same records, so one that says less
 * gives way to one that says more. */
#include "asyncapi/import.h"
#include "asyncapi/settings.h"
#include "base/json_read.h"

enum { SHAPE_DEPTH_MAX = 8, SHAPE_STEPS_MAX = 1000 }; /* for the unions of one payload */

/* What a payload allows at its root. A union has the bits of all its branches. */
enum {
    SHAPE_ANY = 1 << 0,
    SHAPE_ANY_OBJECT = 1 << 1,
    SHAPE_ANY_STRING = 1 << 2,
    SHAPE_SOME_STRINGS = 1 << 3,
    SHAPE_NULL = 1 << 4,
    SHAPE_LIST = 1 << 5,
    SHAPE_OTHER = 1 << 6,
    SHAPE_STRINGS = SHAPE_ANY_STRING | SHAPE_SOME_STRINGS,
};

#define IF_JSON  "add contentType: application/json to the message"
#define IF_BYTES "state value.format: bytes in the channel's x-writ"

struct description {
    const struct taking_message *message;
    struct taking_schema payload;
    unsigned shape;
    bool is_stated; /* the author has said that records are the payload's values in JSON */
    bool is_filter; /* one of several handlers of a subscriber or publisher */
};

struct descriptions {
    struct description item[TAKING_MESSAGES_MAX];
    size_t n;
};

static bool limits_values(struct taking *t, uint32_t schema, uint32_t name)
{
    static const char *const others[] = {"type",     "title",   "description", "default",
                                         "examples", "example", "deprecated",  "$comment",
                                         "$id",      "$schema"};
    struct slice word = json_string(t->doc, name, &t->out->arena);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (slice_eq_str(word, others[i]))
            return false;
    if (slice_eq_str(word, "additionalProperties"))
        return json_type(t->doc, name + 1) != JSON_TRUE;
    if (slice_eq_str(word, "format"))
        return !slice_eq_str(taking_text(t, schema, "format"), "binary");
    return !slice_starts(word, SLICE_LIT("x-"));
}

static unsigned shape_without_union(struct taking *t, uint32_t schema)
{
    struct slice type = taking_text(t, schema, "type");
    bool is_limited = false;
    for (uint32_t i = json_first(t->doc, schema); i != JSON_NONE && !is_limited;
         i = json_sibling(t->doc, schema, i + 1))
        is_limited = limits_values(t, schema, i);
    if (slice_eq_str(type, "string"))
        return is_limited ? SHAPE_SOME_STRINGS : SHAPE_ANY_STRING;
    if (slice_eq_str(type, "array"))
        return json_get(t->doc, schema, "prefixItems") == JSON_NONE ? SHAPE_LIST : SHAPE_OTHER;
    if (slice_eq_str(type, "null")) /* FastStream has this title for a handler without arguments */
        return slice_eq_str(taking_text(t, schema, "title"), "EmptyPayload") ? SHAPE_ANY
                                                                             : SHAPE_NULL;
    if (!is_limited && slice_eq_str(type, "object"))
        return SHAPE_ANY_OBJECT;
    return is_limited || json_get(t->doc, schema, "type") != JSON_NONE ? SHAPE_OTHER : SHAPE_ANY;
}

static unsigned shape_within(struct taking *t, uint32_t schema, unsigned depth, unsigned *steps)
{
    schema = taking_peek(t, schema);
    if (json_type(t->doc, schema) == JSON_TRUE)
        return SHAPE_ANY;
    if (json_type(t->doc, schema) != JSON_OBJECT || depth == SHAPE_DEPTH_MAX ||
        ++*steps > SHAPE_STEPS_MAX)
        return SHAPE_OTHER;
    uint32_t list = json_get(t->doc, schema, "anyOf");
    unsigned shape = 0;
    list = list != JSON_NONE ? list : json_get(t->doc, schema, "oneOf");
    if (json_get(t->doc, schema, "type") == JSON_NONE &&
        json_get(t->doc, schema, "properties") == JSON_NONE)
        for (uint32_t i = json_first_item(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            shape |= shape_within(t, i, depth + 1, steps);
    if (shape == 0)
        return shape_without_union(t, schema);
    return shape & SHAPE_ANY ? SHAPE_ANY : shape;
}

/* JSON_NONE, as for a list without `items`, allows any value. */
static unsigned shape_of(struct taking *t, uint32_t schema)
{
    return schema == JSON_NONE ? SHAPE_ANY : shape_within(t, schema, 0, &(unsigned){0});
}

static bool is_within_shapes(unsigned shape, unsigned allowed)
{
    return (shape & ~allowed) == 0;
}

static bool has_contents_stated(struct taking *t, const struct taking_values *v, size_t i)
{
    return v->own || TAKING_MEMBER(t, v->message[i], "contentType") != JSON_NONE;
}

/* ---- FastStream ---- */

static bool ends_with_part(struct slice name, const char *part)
{
    return slice_find(name, ':') && slice_eq_str(taking_after(name, ':'), part);
}

static bool is_from_faststream(struct taking *t, const struct taking_values *v)
{
    bool is_found =
        slice_eq_str(taking_text(t, json_get(t->doc, 0, "info"), "title"), "FastStream");
    for (size_t i = 0; i < v->n && !is_found; i++) {
        struct slice title = taking_text(t, v->message[i]->node, "title");
        is_found = ends_with_part(title, "Message") || ends_with_part(title, "SubscribeMessage") ||
                   ends_with_part(taking_text(t, v->payload[i].node, "title"), "Payload");
    }
    return is_found;
}

static void add_description(struct taking *t, struct descriptions *all, struct description d)
{
    d.shape = shape_of(t, d.payload.node);
    if (all->n < TAKING_MESSAGES_MAX)
        all->item[all->n++] = d;
    else
        taking_note(t, d.message->node, true, "a topic can have at most %d messages",
                    TAKING_MESSAGES_MAX);
}

/* Handlers with filters are a oneOf, although a record may well match several of their types. */
static void list_descriptions(struct taking *t, const struct taking_values *v,
                              struct descriptions *all)
{
    for (size_t i = 0; i < v->n; i++) {
        struct description d = {v->message[i], v->payload[i],
                                .is_stated = has_contents_stated(t, v, i)};
        uint32_t list = json_get(t->doc, d.payload.node, "oneOf");
        d.is_filter =
            json_first_item(t->doc, list) != JSON_NONE && t->doc->node[d.payload.node].count == 1;
        if (!d.is_filter) {
            add_description(t, all, d);
            continue;
        }
        for (uint32_t k = json_first(t->doc, list); k != JSON_NONE;
             k = json_sibling(t->doc, list, k)) {
            d.payload.node = taking_follow(t, k);
            add_description(t, all, d);
        }
    }
}

/* Does another subscriber or publisher allow none of these shapes? */
static bool is_ruled_out(const struct descriptions *all, const struct description *d,
                         unsigned shapes)
{
    for (const struct description *other = all->item; other < all->item + all->n; other++)
        if (other->message != d->message && !(other->shape & (shapes | SHAPE_ANY)))
            return true;
    return false;
}

static void unpack_batches(struct taking *t, struct descriptions *all)
{
    const struct descriptions given = *all;
    for (struct description *d = all->item; d < all->item + all->n; d++) {
        if (d->shape != SHAPE_LIST || d->is_stated || !is_ruled_out(&given, d, SHAPE_LIST))
            continue;
        d->payload.node = taking_follow(t, json_get(t->doc, d->payload.node, "items"));
        d->shape = shape_of(t, d->payload.node);
    }
}

static bool gives_way(const struct descriptions *all, const struct description *d)
{
    if (d->shape == SHAPE_ANY)
        return is_ruled_out(all, d, SHAPE_ANY);
    return (d->shape & SHAPE_ANY_OBJECT) &&
           is_within_shapes(d->shape, SHAPE_ANY_OBJECT | SHAPE_NULL) &&
           is_ruled_out(all, d, SHAPE_ANY_OBJECT | SHAPE_STRINGS);
}

/* Returns the question that the payload leaves open, or NULL. */
static const char *find_question(const struct descriptions *all, const struct description *d,
                                 const struct settings *s)
{
    if (d->is_stated)
        return NULL;
    if (d->is_filter && (d->shape == SHAPE_ANY || d->shape == SHAPE_ANY_OBJECT))
        return "one of these handlers has no model, so the others' would not be enforced. Give it "
               "one; or, to accept any value, " IF_BYTES;
    if (d->shape & SHAPE_LIST)
        return "FastStream describes a batch of records and a record that is a list in the same "
               "way. For a batch, declare a publisher with a record's type, as in "
               "broker.publisher(TOPIC, schema=Order); for a list, " IF_JSON;
    if (d->shape & SHAPE_STRINGS)
        return "FastStream sends a str without quotes, which is not JSON. If every value is "
               "JSON, " IF_JSON "; otherwise " IF_BYTES;
    if ((d->shape & SHAPE_NULL) && !is_ruled_out(all, d, SHAPE_NULL) &&
        !settings_have(s, "value.tombstones"))
        return "FastStream sends None as an empty value, which is not JSON, or with a key as a "
               "tombstone. Remove None from the type, or state value.tombstones: allow in the "
               "channel's x-writ; to accept empty values, state value.format: bytes there";
    return NULL;
}

static void keep_once(struct taking_values *v, const struct description *d)
{
    for (size_t i = 0; i < v->n; i++)
        if (v->payload[i].node == d->payload.node)
            return;
    v->message[v->n] = d->message;
    v->payload[v->n++] = d->payload;
}

static void choose_from_faststream(struct taking *t, const struct settings *s,
                                   struct taking_values *v)
{
    struct descriptions all = {.n = 0};
    bool is_json = false;
    list_descriptions(t, v, &all);
    unpack_batches(t, &all);
    for (const struct description *d = all.item; d < all.item + all.n; d++)
        is_json |=
            d->is_stated || !is_within_shapes(d->shape, SHAPE_ANY | SHAPE_ANY_STRING | SHAPE_NULL);
    v->n = 0;
    for (const struct description *d = all.item; is_json && d < all.item + all.n; d++) {
        if (gives_way(&all, d))
            continue;
        const char *question = find_question(&all, d, s);
        if (question)
            taking_note(t, d->message->node, true, "%.200s: %s",
                        arena_strdup(&t->out->arena, v->topic), question);
        if (d->payload.node != JSON_NONE)
            keep_once(v, d);
    }
    if (v->n == 0)
        taking_note(t, v->channel, false,
                    "FastStream sends str and bytes as they are, and this topic has no other "
                    "type, so any bytes are accepted");
}

/* ---- Other documents ---- */

/* Does the i-th payload allow every object, and so the invalid ones of another message? */
static bool covers_other_objects(struct taking *t, const struct taking_values *v, size_t i)
{
    if (!(shape_of(t, v->payload[i].node) & SHAPE_ANY_OBJECT))
        return false;
    for (size_t k = 0; k < v->n; k++)
        if (shape_of(t, v->payload[k].node) == SHAPE_OTHER &&
            json_find(t->doc, taking_peek(t, v->payload[k].node), "enum") == JSON_NONE &&
            !taking_are_distinct(t, v->payload[i].node, v->payload[k].node))
            return true;
    return false;
}

static void check_written(struct taking *t, struct taking_values *v)
{
    unsigned shapes = 0;
    uint32_t untyped = JSON_NONE;
    bool is_stated = false;
    for (size_t i = 0; i < v->n; i++) {
        unsigned shape = shape_of(t, v->payload[i].node);
        if (shape == SHAPE_ANY || covers_other_objects(t, v, i))
            untyped = v->message[i]->node;
        is_stated |= has_contents_stated(t, v, i);
        shapes |= shape;
    }
    if (untyped != JSON_NONE && shapes != SHAPE_ANY)
        taking_note(t, untyped, true,
                    "this payload allows any value or object, so the other messages would not be "
                    "enforced. Give it a schema or remove the message; to accept any value, state "
                    "value.schema: {} in the channel's x-writ");
    else if (!is_stated && is_within_shapes(shapes, SHAPE_STRINGS))
        taking_note(t, v->message[0]->node, true,
                    "this payload is a string, and producers seldom send one as JSON. Add "
                    "contentType: text/plain to the message to accept any bytes, or contentType: "
                    "application/json to require quotes");
}

void taking_choose_payloads(struct taking *t, const struct settings *s, struct taking_values *v)
{
    if (is_from_faststream(t, v))
        choose_from_faststream(t, s, v);
    else
        check_written(t, v);
}
