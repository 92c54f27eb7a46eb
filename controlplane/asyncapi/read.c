/* Imports the channels of an AsyncAPI document, one by one. */
#include "asyncapi/import.h"

#include "asyncapi/settings.h"
#include "base/mem.h"
#include "policy/limits.h"

enum { ADDRESSES_MAX = 1000, ADDRESS_MAX_BYTES = 1000 }; /* per channel with parameters */

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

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

static struct slice shortened(struct taking *t, uint32_t node, struct slice text)
{
    if (text.n <= POLICY_TEXT_MAX)
        return text;
    taking_note(t, node, false, "only the first %d bytes of the description are imported",
                POLICY_TEXT_MAX);
    for (text.n = POLICY_TEXT_MAX; (text.p[text.n] & 0xC0) == 0x80;)
        text.n--;
    return text;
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
                settings_put_text(s, "description",
                                  shortened(t, json_get(t->doc, from[i], names[k]), text));
            taken = true;
        }
}

/* Does an earlier tag have the same name? A contract has only one value per name. */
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
    if (!settings_have(s, "team") && t->options.team)
        settings_put_text(s, "team", slice_str(t->options.team));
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

/* Messages beyond TAKING_MESSAGES_MAX are only counted. */
struct messages {
    uint32_t node[TAKING_MESSAGES_MAX];
    size_t n;
};

static void add_message(struct messages *m, uint32_t one)
{
    for (size_t i = 0; i < m->n && i < TAKING_MESSAGES_MAX; i++)
        if (m->node[i] == one)
            return;
    if (one == JSON_NONE)
        return;
    if (m->n < TAKING_MESSAGES_MAX)
        m->node[m->n] = one;
    m->n++;
}

static void find_messages(struct taking *t, uint32_t channel, struct messages *m)
{
    static const char *const operations[] = {"publish", "subscribe"};
    uint32_t all = taking_follow(t, json_get(t->doc, channel, "messages"));
    if (json_type(t->doc, all) == JSON_OBJECT) {
        for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;
             i = json_sibling(t->doc, all, i + 1))
            add_message(m, taking_follow(t, i + 1));
        return;
    }
    for (size_t k = 0; k < 2; k++) { /* AsyncAPI 2 */
        uint32_t operation = taking_follow(t, json_get(t->doc, channel, operations[k]));
        uint32_t one = taking_follow(t, json_get(t->doc, operation, "message"));
        uint32_t list = json_get(t->doc, one, "oneOf");
        for (uint32_t i = json_first(t->doc, list); i != JSON_NONE;
             i = json_sibling(t->doc, list, i))
            add_message(m, taking_follow(t, i));
        if (list == JSON_NONE)
            add_message(m, one);
    }
}

/* A topic, and the channels that have it as their address. */
struct address {
    struct slice name;
    uint32_t channel;
    struct address *same; /* next channel of this topic */
    struct address *next; /* next topic */
};

struct addresses {
    struct address *first, **last;
    struct map by_name;
    size_t n;
};

static void take_topic(struct taking *t, const struct address *first)
{
    static const char *const known[] = {"address", "messages",  "bindings",  "description",
                                        "summary", "title",     "tags",      "servers",
                                        "publish", "subscribe", "parameters"};
    struct settings s = {.arena = &t->out->arena};
    struct messages found = {.n = 0};
    struct taking_message message[TAKING_MESSAGES_MAX];
    uint32_t channel = first->channel;
    settings_put_text(&s, "kind", SLICE_LIT("Topic"));
    settings_put_text(&s, "name", first->name);
    for (const struct address *a = first; a; a = a->same) {
        settings_put_members(&s, t->doc, json_get(t->doc, a->channel, "x-writ"));
        taking_note_others(t, a->channel, known, COUNT(known));
        find_messages(t, a->channel, &found);
    }
    size_t n = found.n;
    if (n > TAKING_MESSAGES_MAX) {
        taking_note(t, channel, true, "%zu messages: a topic can have at most %d", n,
                    TAKING_MESSAGES_MAX);
        n = TAKING_MESSAGES_MAX;
    }
    for (size_t i = 0; i < n; i++)
        taking_message(t, found.node[i], &message[i]);
    taking_messages(t, &s, channel, message, n);
    uint32_t texts[2 + TAKING_TRAITS_MAX] = {channel};
    size_t texts_n = 1;
    for (size_t i = 0; n == 1 && i < message[0].n; i++)
        texts[texts_n++] = message[0].layer[i];
    take_description(t, &s, texts, texts_n);
    take_tags(t, &s, channel);
    for (const struct address *a = first; a; a = a->same)
        take_binding(t, &s, a->channel);
    add_topic(t, &s, channel, first->name);
    for (const struct address *a = first; a; a = a->same) {
        MEM_ROOM(t->channel, t->channels_n, t->channels_cap, 16);
        t->channel[t->channels_n++] =
            (struct taking_channel){a->channel, first->name, settings_word(&s, "team")};
    }
}

/* ---- Addresses ---- */

/* Other brokers separate the levels of a name with slashes, which Kafka does not allow. */
static struct slice topic_name(struct taking *t, uint32_t channel, struct slice address,
                               struct slice id)
{
    if (!slice_find(address, '/'))
        return address;
    struct slice name = address;
    while (name.n > 0 && name.p[0] == '/')
        name = slice_of(name.p + 1, name.n - 1);
    while (name.n > 0 && name.p[name.n - 1] == '/')
        name.n--;
    char *made = arena_strdup(&t->out->arena, name.n > 0 ? name : id);
    for (char *p = made; (p = strchr(p, '/')) != NULL;)
        *p = '.';
    taking_note(t, channel, false,
                "%.*s is imported as the topic %.200s: a topic's name cannot contain a slash",
                (int)(address.n > 200 ? 200 : address.n), (const char *)address.p, made);
    return slice_str(made);
}

static void add_address(struct taking *t, struct addresses *all, uint32_t channel,
                        struct slice name)
{
    struct address *a = arena_alloc(&t->out->arena, sizeof *a),
                   *first = map_get(&all->by_name, name);
    *a = (struct address){.name = name, .channel = channel};
    if (first == NULL) {
        map_put(&all->by_name, name, a);
        *all->last = a;
        all->last = &a->next;
        all->n++;
    } else if (first->channel != channel) {
        taking_note(t, channel, false,
                    "an earlier channel has the same topic, %.*s: this one adds its messages to it",
                    (int)(name.n > 249 ? 249 : name.n), (const char *)name.p);
        a->same = first->same;
        first->same = a;
    }
}

struct expansion {
    struct addresses *all;
    uint32_t channel;
    struct slice id;
    size_t steps;
};

/* Replaces the first {parameter} by each of its values, recursively. Returns false if a
 * parameter has no value. */
static bool expand(struct taking *t, struct expansion *e, struct slice address)
{
    const uint8_t *open = slice_find(address, '{');
    const uint8_t *close = open ? memchr(open, '}', (size_t)(slice_end(address) - open)) : NULL;
    bool found = false;
    if (!open && ++e->steps > ADDRESSES_MAX)
        taking_note(t, e->channel, true, "the parameters give more than %d topics", ADDRESSES_MAX);
    else if (!open)
        add_address(t, e->all, e->channel, topic_name(t, e->channel, address, e->id));
    for (size_t i = 0; close && i < t->options.parameters_n && e->steps <= ADDRESSES_MAX; i++) {
        const char *given = t->options.parameter[i];
        size_t n = (size_t)(close - open) - 1;
        if (strlen(given) <= n || memcmp(given, open + 1, n) != 0 || given[n] != '=' ||
            strchr(given, '{'))
            continue;
        const char *made = arena_printf(
            &t->out->arena, "%.*s%s%.*s", (int)(open - address.p), (const char *)address.p,
            given + n + 1, (int)(slice_end(address) - close - 1), (const char *)close + 1);
        if (!expand(t, e, slice_str(made)))
            return false;
        found = true;
    }
    return !open || found;
}

static void find_addresses(struct taking *t, struct addresses *all, struct slice id,
                           uint32_t channel)
{
    struct expansion e = {.all = all, .channel = channel, .id = id};
    uint32_t kafka =
        json_get(t->doc, taking_follow(t, json_get(t->doc, channel, "bindings")), "kafka");
    struct slice name = taking_text(t, taking_follow(t, kafka), "topic");
    if (!name.n)
        name = taking_text(t, channel, "address");
    uint32_t address = json_get(t->doc, channel, "address");
    if (!name.n && address != JSON_NONE && json_type(t->doc, address) == JSON_NULL) {
        taking_note(t, address, false,
                    "this channel is not imported: its address is null, so it names no topic");
        return;
    }
    if (!name.n)
        name = id;
    if (name.n > ADDRESS_MAX_BYTES || !expand(t, &e, name))
        taking_note(t, channel, name.n > ADDRESS_MAX_BYTES,
                    name.n > ADDRESS_MAX_BYTES
                        ? "%.*s is too long for a topic's name"
                        : "%.*s is not imported: a channel with parameters stands for many topics; "
                          "choose them with --parameter NAME=VALUE",
                    (int)(name.n > 249 ? 249 : name.n), (const char *)name.p);
}

bool asyncapi_is(const struct json_doc *doc, uint32_t node)
{
    return json_type(doc, node) == JSON_OBJECT && json_get(doc, node, "asyncapi") != JSON_NONE;
}

static void take_channels(struct taking *t, uint32_t channels)
{
    struct addresses all = {.last = &all.first};
    for (uint32_t i = json_first(t->doc, channels); i != JSON_NONE;
         i = json_sibling(t->doc, channels, i + 1)) {
        uint32_t channel = taking_follow(t, i + 1);
        if (channel != JSON_NONE)
            find_addresses(t, &all, json_string(t->doc, i, &t->out->arena), channel);
    }
    t->out->topic = arena_alloc(&t->out->arena, (all.n + 1) * sizeof *t->out->topic);
    for (const struct address *a = all.first; a; a = a->next)
        take_topic(t, a);
    map_free(&all.by_name);
}

void asyncapi_read_with(const struct json_doc *doc, const struct asyncapi_options *options,
                        struct asyncapi_reading *out)
{
    *out = (struct asyncapi_reading){0};
    arena_init(&out->arena, 0);
    struct taking t = {.doc = doc,
                       .index = {.doc = doc, .arena = &out->arena},
                       .out = out,
                       .options = *options,
                       .files = json_get(doc, 0, ASYNCAPI_FILES)};
    t.version = taking_text(&t, 0, "asyncapi");
    t.files = json_type(doc, t.files) == JSON_ARRAY ? t.files : JSON_NONE;
    bool known =
        slice_starts(t.version, SLICE_LIT("3.")) || slice_starts(t.version, SLICE_LIT("2."));
    uint32_t channels = known ? taking_follow(&t, json_get(doc, 0, "channels")) : JSON_NONE;
    if (!known)
        taking_note(&t, 0, true, "only AsyncAPI versions 2 and 3 are supported");
    t.has_replies = known && taking_has_replies(&t);
    if (json_type(doc, channels) == JSON_OBJECT)
        take_channels(&t, channels);
    if (t.has_replies)
        taking_replies(&t);
    mem_free(t.channel);
    map_free(&t.noted);
}

void asyncapi_read(const struct json_doc *doc, const char *team, struct asyncapi_reading *out)
{
    asyncapi_read_with(doc, &(struct asyncapi_options){.team = team}, out);
}

void asyncapi_reading_free(struct asyncapi_reading *r)
{
    mem_free(r->note);
    arena_free(&r->arena);
}
