/* Imports each operation that has a `reply` and `x-writ-within` as an item of a Producer's
 * `replies`. The plan validates the result. */
#include "asyncapi/import.h"

#include "base/field_path.h"
#include "base/json_value.h"
#include "base/json_write.h"
#include "policy/limits.h"
#include "policy/name_list.h"

struct taken_service {
    struct taken_service *next;
    uint32_t node; /* its first operation */
    struct slice name, team;
    struct name_list replies; /* JSON, each once; there is room for one more than the limit */
    struct name_list asked;   /* the `to` of each reply */
    bool is_described;        /* the document is the service's own, and not only a requester's */
};

struct taken_operation {
    uint32_t node, reply;
};

/* The reply's extension, or else the operation's. */
static uint32_t term_of(struct taking *t, const struct taken_operation *o, const char *name)
{
    uint32_t node = json_get(t->doc, o->reply, name);
    return node != JSON_NONE ? node : json_get(t->doc, o->node, name);
}

static uint32_t channel_of(struct taking *t, uint32_t object)
{
    return taking_follow(t, json_get(t->doc, object, "channel"));
}

/* The place of the ID in one message, as an item of `index`; empty if it has none. */
static struct slice place_in(struct taking *t, uint32_t node)
{
    struct taking_message message;
    taking_message(t, node, &message);
    uint32_t location = TAKING_MEMBER(t, &message, "correlationId", "location");
    struct slice text = json_string_or_null(t->doc, location, &t->out->arena);
    if (slice_take(&text, ASYNCAPI_IN_PAYLOAD))
        return text;
    if (!slice_take(&text, ASYNCAPI_IN_HEADER) || slice_find(text, '/'))
        return SLICE_NULL;
    text = field_path_unescape(text, arena_alloc(&t->out->arena, text.n + 1));
    return text.n > 0 ? slice_str(arena_printf(&t->out->arena, "header:%.*s", SLICE_FMT(text)))
                      : SLICE_NULL;
}

/* The place on which the messages of an operation or a reply agree. Without a list of messages,
 * those of its channel count. */
static struct slice place_of(struct taking *t, uint32_t object)
{
    uint32_t list = json_get(t->doc, object, "messages");
    if (json_type(t->doc, list) != JSON_ARRAY)
        list = taking_follow(t, json_get(t->doc, channel_of(t, object), "messages"));
    bool is_map = json_type(t->doc, list) == JSON_OBJECT;
    struct slice place = SLICE_NULL;
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
         i = json_sibling(t->doc, list, i + is_map)) {
        struct slice own = place_in(t, taking_follow(t, i + is_map));
        if (own.n > 0 && place.n > 0 && !slice_eq(own, place))
            taking_note(
                t, object, true,
                "its messages differ in their correlationId, but a topic has one place for the ID");
        place = own.n > 0 ? own : place;
    }
    return place;
}

static const struct taking_channel *topic_of(struct taking *t, uint32_t object)
{
    uint32_t channel = channel_of(t, object);
    const struct taking_channel *found = NULL;
    size_t n = 0;
    for (size_t i = 0; i < t->channels_n; i++)
        if (t->channel[i].node == channel && n++ == 0)
            found = &t->channel[i];
    if (n != 1)
        taking_note(t, object, true,
                    "x-writ-within needs a channel here that stands for exactly one topic");
    return n == 1 ? found : NULL;
}

static void put_term(struct taking *t, struct json_writer *w, const char *name, uint32_t node)
{
    if (node == JSON_NONE)
        return;
    json_name(w, name);
    json_put_raw(w, json_verbatim(t->doc, node));
}

static void put_only_topic(struct taking *t, struct json_writer *w, struct slice topic,
                           uint32_t reply)
{
    struct slice id = place_of(t, reply);
    json_name(w, "with");
    json_begin_array(w);
    json_begin_object(w);
    json_member_string(w, "topic", topic);
    if (id.n > 0)
        json_member_string(w, "id", id);
    json_end_object(w);
    json_end_array(w);
}

/* Returns the item as JSON, or SLICE_NULL after a note. Sets *team to that of the reply's topic. */
static struct slice take_reply(struct taking *t, const struct taken_operation *o,
                               struct slice *team)
{
    uint32_t with = term_of(t, o, "x-writ-with"), id = term_of(t, o, "x-writ-id");
    bool has_channel = with == JSON_NONE || json_get(t->doc, o->reply, "channel") != JSON_NONE;
    const struct taking_channel *to = topic_of(t, o->node),
                                *only = has_channel ? topic_of(t, o->reply) : NULL;
    struct slice place = id == JSON_NONE ? place_of(t, o->node) : taking_word(t, id);
    if (place.n == 0)
        taking_note(
            t, o->node, true,
            "x-writ-within needs a correlationId in the operation's message, with a location in "
            "the payload or a header, or else x-writ-id");
    if (!to || (has_channel && !only) || place.n == 0)
        return SLICE_NULL;
    struct bytes text = {0};
    struct json_writer w;
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_string(&w, "to", to->topic);
    if (with == JSON_NONE)
        put_only_topic(t, &w, only->topic, o->reply);
    put_term(t, &w, "with", with);
    json_member_string(&w, "id", place);
    put_term(t, &w, "within", term_of(t, o, "x-writ-within"));
    put_term(t, &w, "when", term_of(t, o, "x-writ-when"));
    json_end_object(&w);
    struct slice item = arena_copy(&t->out->arena, bytes_slice(&text));
    bytes_free(&text);
    *team = only ? only->team : t->options.team ? slice_str(t->options.team) : SLICE_NULL;
    return item;
}

/* With `send`, the document's service is the one that waits for the reply. */
static bool is_of_replier(struct taking *t, const struct taken_operation *o)
{
    return slice_eq_str(taking_text(t, o->node, "action"), "receive");
}

/* x-writ-service, or else the title of the replier's document: "Billing API" gives billing-api. */
static struct slice service_name(struct taking *t, const struct taken_operation *o)
{
    struct slice given = taking_word(t, term_of(t, o, "x-writ-service"));
    if (given.n > 0 || !is_of_replier(t, o))
        return given;
    struct slice title = taking_text(t, json_get(t->doc, 0, "info"), "title");
    uint8_t *name = arena_alloc(&t->out->arena, title.n + 1);
    size_t n = 0;
    for (size_t i = 0; i < title.n; i++) {
        uint8_t c = (uint8_t)field_name_fold(title.p[i]);
        if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '.' || c == '_')
            name[n++] = c;
        else if (n > 0 && name[n - 1] != '-')
            name[n++] = '-';
    }
    return slice_of(name, n - (n > 0 && name[n - 1] == '-'));
}

static void take_operation(struct taking *t, struct taken_service **all,
                           const struct taken_operation *o)
{
    struct slice name = service_name(t, o), team = SLICE_NULL;
    uint32_t exported = json_get_slice(t->doc, json_get(t->doc, 0, ASYNCAPI_PRODUCERS), name);
    if (name.n == 0)
        taking_note(t, o->node, true, "%sname the service that replies in x-writ-service",
                    is_of_replier(t, o) ? ""
                                        : "only an operation with action: receive is answered by "
                                          "the document's own service; ");
    bool is_foreign = exported != JSON_NONE && json_type(t->doc, exported) == JSON_NULL;
    struct slice item = name.n > 0 && !is_foreign ? take_reply(t, o, &team) : SLICE_NULL;
    if (item.n == 0)
        return;
    while (*all && !slice_eq((*all)->name, name))
        all = &(*all)->next;
    if (!*all) {
        *all = arena_alloc(&t->out->arena, sizeof **all);
        **all = (struct taken_service){.node = o->node, .name = name, .team = team};
        (*all)->replies.item = arena_zalloc(&t->out->arena, POLICY_REPLIES_MAX + 1, sizeof item);
        (*all)->asked.item = arena_zalloc(&t->out->arena, POLICY_REPLIES_MAX + 1, sizeof item);
    }
    struct taken_service *s = *all;
    s->is_described |= is_of_replier(t, o);
    if (s->replies.n <= POLICY_REPLIES_MAX && !name_list_has(s->replies, item)) {
        s->replies.item[s->replies.n++] = item;
        s->asked.item[s->asked.n++] = topic_of(t, o->node)->topic;
    }
}

/* The service's own document describes all its replies to the document's topics. A requester's
 * describes only those to its requests. */
static bool describes_replies_to(struct taking *t, const struct taken_service *s,
                                 const struct json_doc *doc, uint32_t name)
{
    if (!s->is_described)
        return name_list_has(s->asked, json_string_or_null(doc, name, &t->out->arena));
    for (size_t i = 0; name != JSON_NONE && i < t->channels_n; i++)
        if (json_string_is(doc, name, t->channel[i].topic))
            return true;
    return false;
}

/* The operations take the places of the items that the document describes, and of the nulls that
 * stand for them in an export. */
static void put_replies(struct taking *t, struct json_writer *w, const struct taken_service *s,
                        const struct json_doc *doc, uint32_t former)
{
    size_t next = 0;
    json_name(w, "replies");
    json_begin_array(w);
    for (uint32_t i = json_type(doc, former) == JSON_ARRAY ? json_first(doc, former) : JSON_NONE;
         i != JSON_NONE; i = json_sibling(doc, former, i)) {
        if (json_type(doc, i) != JSON_NULL &&
            !describes_replies_to(t, s, doc, json_get(doc, i, "to")))
            json_put_raw(w, json_verbatim(doc, i));
        else if (next < s->replies.n)
            json_put_raw(w, s->replies.item[next++]);
    }
    while (next < s->replies.n)
        json_put_raw(w, s->replies.item[next++]);
    json_end_array(w);
}

/* Its other fields are those of the export, or else those of the stored Producer. */
static struct slice producer_of(struct taking *t, const struct taken_service *s)
{
    struct json_doc stored = {0};
    struct bytes text = {0};
    struct json_writer w;
    const struct json_doc *doc = t->doc;
    uint32_t rest = json_get_slice(doc, json_get(doc, 0, ASYNCAPI_PRODUCERS), s->name);
    if (json_type(doc, rest) != JSON_OBJECT) {
        struct slice json = t->options.producer_of
                                ? t->options.producer_of(t->options.context, s->name)
                                : SLICE_NULL;
        bool exists = json.n > 0 && json_parse(&stored, json, NULL, NULL) == 0;
        doc = exists ? &stored : doc;
        rest = exists ? 0 : JSON_NONE;
    }
    json_writer_init(&w, &text);
    json_begin_object(&w);
    if (rest == JSON_NONE) {
        json_member_cstr(&w, "kind", "Producer");
        json_member_string(&w, "name", s->name);
        json_member_text(&w, "team", s->team);
    }
    for (uint32_t i = json_first(doc, rest); i != JSON_NONE; i = json_sibling(doc, rest, i + 1)) {
        if (json_string_is(doc, i, SLICE_LIT("replies")))
            continue;
        json_name_slice(&w, json_string(doc, i, &t->out->arena));
        json_put_raw(&w, json_verbatim(doc, i + 1));
    }
    put_replies(t, &w, s, doc, json_get(doc, rest, "replies"));
    json_end_object(&w);
    struct slice producer = arena_copy(&t->out->arena, bytes_slice(&text));
    bytes_free(&text);
    json_free(&stored);
    return producer;
}

/* Finds the next operation with a deadline. *at begins as JSON_NONE. It adds no notes. */
static bool next_operation(struct taking *t, uint32_t *at, struct taken_operation *o)
{
    uint32_t all = taking_peek(t, json_get(t->doc, 0, "operations"));
    if (json_type(t->doc, all) != JSON_OBJECT)
        return false;
    while ((*at = *at == JSON_NONE ? json_first(t->doc, all)
                                   : json_sibling(t->doc, all, *at + 1)) != JSON_NONE) {
        o->node = taking_peek(t, *at + 1);
        o->reply = taking_peek(t, json_get(t->doc, o->node, "reply"));
        if (term_of(t, o, "x-writ-within") != JSON_NONE)
            return true;
    }
    return false;
}

bool taking_has_replies(struct taking *t)
{
    return next_operation(t, &(uint32_t){JSON_NONE}, &(struct taken_operation){0});
}

void taking_replies(struct taking *t)
{
    struct taken_service *all = NULL;
    struct taken_operation o;
    size_t n = 0;
    for (uint32_t at = JSON_NONE; next_operation(t, &at, &o); n++) {
        if (o.reply == JSON_NONE)
            taking_note(t, o.node, true, "x-writ-within needs a reply in its operation");
        else
            take_operation(t, &all, &o);
    }
    t->out->producer = arena_zalloc(&t->out->arena, n + 1, sizeof *t->out->producer);
    for (const struct taken_service *s = all; s; s = s->next)
        t->out->producer[t->out->producers_n++] =
            (struct asyncapi_topic){s->node, producer_of(t, s)};
}
