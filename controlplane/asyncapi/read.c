/* The document's channels, one after the other. */
#include "asyncapi/taking.h"

#include "asyncapi/settings.h"
#include "base/mem.h"
#include "base/uri.h"

#include <stdarg.h>
#include <stdio.h>

enum { REFERENCES_MAX = 16 };

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

void taking_note(struct taking *t, uint32_t node, bool refused, const char *fmt, ...)
{
    struct asyncapi_reading *r = t->out;
    char text[480];
    if (node == JSON_NONE)
        node = 0;
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    if (r->notes_n && r->note[r->notes_n - 1].node == node &&
        strcmp(r->note[r->notes_n - 1].text, text) == 0)
        return; /* a reference that leads nowhere is followed for each member behind it */
    MEM_ROOM(r->note, r->notes_n, r->notes_cap, 16);
    r->note[r->notes_n++] =
        (struct asyncapi_note){node, refused, arena_strdup(&r->arena, slice_str(text))};
}

struct slice taking_text(struct taking *t, uint32_t object, const char *name)
{
    uint32_t i = json_get(t->doc, object, name);
    return i != JSON_NONE && json_type(t->doc, i) == JSON_STRING
               ? json_string(t->doc, i, &t->out->arena)
               : SLICE_NULL;
}

void taking_note_others(struct taking *t, uint32_t object, const char *const *known, size_t n)
{
    if (json_type(t->doc, object) != JSON_OBJECT)
        return;
    for (uint32_t i = json_first(t->doc, object); i != JSON_NONE;) {
        struct slice name = json_string(t->doc, i, &t->out->arena);
        bool found = slice_starts(name, SLICE_LIT("x-"));
        for (size_t k = 0; k < n && !found; k++)
            found = slice_eq_str(name, known[k]);
        if (!found)
            taking_note(t, i, false, "%.*s is not imported: contracts have no equivalent",
                        (int)(name.n > 100 ? 100 : name.n), (const char *)name.p);
        i = json_sibling(t->doc, object, json_sibling(t->doc, object, i));
    }
}

uint32_t taking_follow(struct taking *t, uint32_t node)
{
    for (int i = 0; i < REFERENCES_MAX; i++) {
        struct slice to = taking_text(t, node, "$ref"), pointer;
        if (!to.p)
            return node;
        uint32_t found = JSON_NONE;
        if (to.n && to.p[0] == '#' &&
            uri_decode(slice_of(to.p + 1, to.n - 1), &t->out->arena, &pointer))
            found = json_at(t->doc, 0, pointer);
        if (found == JSON_NONE) {
            taking_note(t, node, true,
                        "\"%.*s\" points outside the document or does not resolve; merge the files "
                        "first, for example with `asyncapi bundle`",
                        (int)(to.n > 200 ? 200 : to.n), (const char *)to.p);
            return JSON_NONE;
        }
        node = found;
    }
    taking_note(t, node, true, "circular references");
    return JSON_NONE;
}

/* ---- A channel ---- */

static void take_binding(struct taking *t, struct settings *s, uint32_t channel)
{
    static const char *const servers[] = {"kafka"};
    static const char *const known[] = {"topic", "partitions", "replicas", "topicConfiguration",
                                        "bindingVersion"};
    static const char *const settings[] = {"cleanup.policy", "retention.ms", "retention.bytes",
                                           "max.message.bytes"};
    uint32_t bindings = taking_follow(t, json_get(t->doc, channel, "bindings"));
    uint32_t kafka = taking_follow(t, json_get(t->doc, bindings, "kafka"));
    uint32_t configuration = json_get(t->doc, kafka, "topicConfiguration");
    taking_note_others(t, bindings, servers, COUNT(servers));
    taking_note_others(t, kafka, known, COUNT(known));
    taking_note_others(t, configuration, settings, COUNT(settings));
    settings_put_node(s, "partitions", t->doc, json_get(t->doc, kafka, "partitions"));
    settings_put_node(s, "replicas", t->doc, json_get(t->doc, kafka, "replicas"));
    settings_put_amount(s, "retention.time", t->doc,
                        json_get(t->doc, configuration, "retention.ms"), "ms", "forever");
    settings_put_amount(s, "retention.bytes", t->doc,
                        json_get(t->doc, configuration, "retention.bytes"), "", "unlimited");
    settings_put_amount(s, "limits.record", t->doc,
                        json_get(t->doc, configuration, "max.message.bytes"), "", "unlimited");
    settings_put_words(s, "retention.cleanup", t->doc,
                       json_get(t->doc, configuration, "cleanup.policy"));
}

/* A topic has one description: the channel's, or else the message's. */
static void take_description(struct taking *t, struct settings *s, const uint32_t *from, size_t n)
{
    static const char *const names[] = {"description", "summary", "title"};
    bool taken = false;
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < COUNT(names); k++) {
            struct slice text = taking_text(t, from[i], names[k]);
            if (!text.n)
                continue;
            if (taken)
                taking_note(t, json_get(t->doc, from[i], names[k]), false,
                            "%s is not imported: a topic has one description", names[k]);
            else
                settings_put_text(s, "description", text);
            taken = true;
        }
}

/* Was the tag before it of the same name? A contract has one text for each. */
static bool is_repeated(struct taking *t, uint32_t list, uint32_t tag, struct slice name)
{
    for (uint32_t i = json_first(t->doc, list); i != tag; i = json_sibling(t->doc, list, i)) {
        struct slice other = taking_text(t, taking_follow(t, i), "name");
        if (slice_starts(other, name) && (other.n == name.n || other.p[name.n] == ':'))
            return true;
    }
    return false;
}

/* "domain:shop" -> tags: { domain: shop }; "team:orders" -> the team. */
static void take_tags(struct taking *t, struct settings *s, uint32_t channel)
{
    struct bytes text = {0};
    struct json_writer w;
    bool own = settings_have(s, "team");
    uint32_t list = taking_follow(t, json_get(t->doc, channel, "tags"));
    json_writer_init(&w, &text);
    json_begin_object(&w);
    for (uint32_t i = json_first(t->doc, list); i != JSON_NONE; i = json_sibling(t->doc, list, i)) {
        struct slice name = taking_text(t, taking_follow(t, i), "name");
        const uint8_t *colon = slice_find(name, ':');
        size_t n = colon ? (size_t)(colon - name.p) : name.n;
        struct slice value = colon ? slice_of(colon + 1, name.n - n - 1) : SLICE_LIT("");
        if (slice_eq_str(slice_of(name.p, n), "team") && colon) {
            if (!own)
                settings_put_text(s, "team", value);
        } else if (name.n && is_repeated(t, list, i, slice_of(name.p, n))) {
            taking_note(t, i, false, "a second tag %.*s is not imported", (int)(n > 99 ? 99 : n),
                        (const char *)name.p);
        } else if (name.n) {
            json_name_slice(&w, slice_of(name.p, n));
            json_put_string(&w, value);
        }
    }
    json_end_object(&w);
    settings_put(s, "tags", bytes_slice(&text));
    bytes_free(&text);
}

static void add_topic(struct taking *t, struct settings *s, uint32_t channel, struct slice name)
{
    struct bytes text = {0};
    if (!settings_have(s, "team") && t->team)
        settings_put_text(s, "team", slice_str(t->team));
    if (!settings_have(s, "team"))
        taking_note(
            t, channel, true,
            "the topic %.*s has no team: pass --team TEAM, or tag the channel \"team:TEAM\"",
            (int)(name.n > 249 ? 249 : name.n), (const char *)name.p);
    settings_write(s, &text);
    t->out->topic[t->out->topics_n++] =
        (struct asyncapi_topic){channel, arena_copy(&t->out->arena, bytes_slice(&text))};
    bytes_free(&text);
}

static void add_message(uint32_t *message, size_t *n, uint32_t one)
{
    if (one == JSON_NONE)
        return;
    if (*n < TAKING_MESSAGES_MAX)
        message[*n] = one;
    ++*n;
}

/* How many there are: of those beyond TAKING_MESSAGES_MAX only the number is known. */
static size_t find_messages(struct taking *t, uint32_t channel, uint32_t *message)
{
    static const char *const operations[] = {"publish", "subscribe"};
    size_t n = 0;
    uint32_t all = taking_follow(t, json_get(t->doc, channel, "messages"));
    if (json_type(t->doc, all) == JSON_OBJECT) {
        for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;) {
            i = json_sibling(t->doc, all, i);
            add_message(message, &n, taking_follow(t, i));
            i = json_sibling(t->doc, all, i);
        }
        return n;
    }
    for (size_t k = 0; k < 2; k++) { /* AsyncAPI 2 */
        uint32_t one =
            taking_follow(t, json_get(t->doc, json_get(t->doc, channel, operations[k]), "message"));
        uint32_t list = json_get(t->doc, one, "oneOf");
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            add_message(message, &n, taking_follow(t, i));
        if (list == JSON_NONE && (n == 0 || message[0] != one))
            add_message(message, &n, one);
    }
    return n;
}

static void take_channel(struct taking *t, struct slice id, uint32_t channel)
{
    static const char *const known[] = {"address", "messages", "bindings", "description",
                                        "summary", "title",    "tags",     "servers",
                                        "publish", "subscribe"};
    struct settings s = {.arena = &t->out->arena};
    uint32_t found[TAKING_MESSAGES_MAX];
    struct taking_message message[TAKING_MESSAGES_MAX];
    uint32_t kafka =
        json_get(t->doc, taking_follow(t, json_get(t->doc, channel, "bindings")), "kafka");
    struct slice name = taking_text(t, taking_follow(t, kafka), "topic");
    if (!name.n)
        name = taking_text(t, channel, "address");
    if (!name.n)
        name = id;
    if (slice_find(name, '{')) {
        taking_note(t, channel, false,
                    "%.*s is not imported: a channel with parameters stands for many topics",
                    (int)(name.n > 249 ? 249 : name.n), (const char *)name.p);
        return;
    }
    settings_put_text(&s, "kind", SLICE_LIT("Topic"));
    settings_put_text(&s, "name", name);
    settings_put_members(&s, t->doc, json_get(t->doc, channel, "x-writ"));
    taking_note_others(t, channel, known, COUNT(known));
    size_t n = find_messages(t, channel, found);
    if (n > TAKING_MESSAGES_MAX) {
        taking_note(t, channel, true, "%zu messages: a topic can have at most %d", n,
                    TAKING_MESSAGES_MAX);
        n = TAKING_MESSAGES_MAX;
    }
    for (size_t i = 0; i < n; i++)
        taking_message(t, found[i], &message[i]);
    taking_messages(t, &s, channel, message, n);
    uint32_t texts[2 + TAKING_TRAITS_MAX] = {channel};
    size_t texts_n = 1;
    for (size_t i = 0; n == 1 && i < message[0].n; i++)
        texts[texts_n++] = message[0].layer[i];
    take_description(t, &s, texts, texts_n);
    take_tags(t, &s, channel);
    take_binding(t, &s, channel);
    add_topic(t, &s, channel, name);
}

bool asyncapi_is(const struct json_doc *doc, uint32_t node)
{
    return json_type(doc, node) == JSON_OBJECT && json_get(doc, node, "asyncapi") != JSON_NONE;
}

void asyncapi_read(const struct json_doc *doc, const char *team, struct asyncapi_reading *out)
{
    *out = (struct asyncapi_reading){0};
    arena_init(&out->arena, 0);
    struct taking t = {.doc = doc, .out = out, .team = team};
    t.version = taking_text(&t, 0, "asyncapi");
    uint32_t channels = json_get(doc, 0, "channels");
    if (!slice_starts(t.version, SLICE_LIT("3.")) && !slice_starts(t.version, SLICE_LIT("2."))) {
        taking_note(&t, 0, true, "only AsyncAPI versions 2 and 3 are supported");
        return;
    }
    if (json_type(doc, channels) != JSON_OBJECT)
        return;
    out->topic = arena_alloc(&out->arena, (doc->node[channels].count + 1) * sizeof *out->topic);
    for (uint32_t i = json_first(doc, channels); i != JSON_NONE;) {
        uint32_t value = json_sibling(doc, channels, i), channel = taking_follow(&t, value);
        if (channel != JSON_NONE)
            take_channel(&t, json_string(doc, i, &out->arena), channel);
        i = json_sibling(doc, channels, value);
    }
}

void asyncapi_reading_free(struct asyncapi_reading *r)
{
    mem_free(r->note);
    arena_free(&r->arena);
}
