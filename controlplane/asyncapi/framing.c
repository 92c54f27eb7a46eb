/* Imports how records identify their schema, from the bindings of messages and servers. */
#include "asyncapi/import.h"
#include "asyncapi/settings.h"

static struct slice kafka_word(struct taking *t, const struct taking_message *m, const char *name)
{
    return taking_word(t, TAKING_MEMBER(t, m, "bindings", "kafka", name));
}

/* Returns value.framing according to the message's binding, or NULL if Writ does not support it. */
static const char *framing_of(struct taking *t, const struct taking_message *message)
{
    struct slice place = kafka_word(t, message, "schemaIdLocation");
    struct slice how = kafka_word(t, message, "schemaIdPayloadEncoding");
    if (!place.n && !how.n)
        return "none";
    if (how.n && !slice_eq_str(how, "confluent") && !slice_eq_str(how, "4")) /* ID length */
        return NULL;
    if (slice_eq_str(place, "header"))
        return "header";
    return !place.n || slice_eq_str(place, "payload") ? "confluent" : NULL;
}

/* A channel without `servers` is on all. AsyncAPI 2 lists names, and AsyncAPI 3 references. */
static bool is_on_server(struct taking *t, uint32_t channel, uint32_t name, uint32_t server)
{
    uint32_t list = json_get(t->doc, channel, "servers"), first = json_first_item(t->doc, list);
    for (uint32_t i = first; i != JSON_NONE; i = json_sibling(t->doc, list, i))
        if (taking_peek(t, i) == server || json_equal(t->doc, i, t->doc, name))
            return true;
    return first == JSON_NONE;
}

static bool frames_as_confluent(struct taking *t, uint32_t binding)
{
    static const char *const vendors[] = {"", "confluent", "karapace", "redpanda"};
    struct slice vendor = taking_text(t, binding, "schemaRegistryVendor");
    for (size_t i = 0; i < sizeof vendors / sizeof *vendors; i++)
        if (vendor.n == strlen(vendors[i]) &&
            (vendor.n == 0 || strncasecmp((const char *)vendor.p, vendors[i], vendor.n) == 0))
            return true;
    return false;
}

/* Returns the Kafka binding of one of the channel's servers that has a registry, or JSON_NONE. */
static uint32_t find_registry(struct taking *t, uint32_t channel)
{
    uint32_t all = taking_peek(t, json_get(t->doc, 0, "servers")), found = JSON_NONE;
    all = json_type(t->doc, all) == JSON_OBJECT ? all : JSON_NONE;
    for (uint32_t i = json_first(t->doc, all); i != JSON_NONE;
         i = json_sibling(t->doc, all, i + 1)) {
        uint32_t server = taking_peek(t, i + 1);
        uint32_t bindings = taking_peek(t, json_get(t->doc, server, "bindings"));
        uint32_t kafka = taking_peek(t, json_get(t->doc, bindings, "kafka"));
        bool has_registry = taking_text(t, kafka, "schemaRegistryUrl").n ||
                            taking_text(t, kafka, "schemaRegistryVendor").n;
        if (has_registry && is_on_server(t, channel, i, server) &&
            (found == JSON_NONE || frames_as_confluent(t, kafka)))
            found = kafka;
    }
    return found;
}

static void note_unframed_avro(struct taking *t, const struct taking_values *v)
{
    bool is_union = false;
    for (size_t i = 1; i < v->n; i++)
        is_union |= !slice_eq(v->payload[i].place, v->payload[0].place);
    if (is_union)
        taking_note(t, v->message[0]->node, true,
                    "nothing says which of these Avro messages a value is. If it carries a schema "
                    "ID, add schemaIdLocation: payload to each message's Kafka binding; if it is "
                    "written with their union, state value.framing: none in the channel's x-writ");
    else
        taking_note(t, v->message[0]->node, false,
                    "these Avro values carry no schema ID, so no field can be added later. "
                    "For a new topic, add schemaIdLocation: payload to each message's Kafka "
                    "binding; otherwise state value.framing: none in x-writ");
}

/* Returns the framing that a server's registry implies for messages that state none, or NULL. */
static const char *implied_framing(struct taking *t, const struct taking_values *v)
{
    uint32_t registry = v->is_export ? JSON_NONE : find_registry(t, v->channel);
    const char *why = NULL;
    if (registry == JSON_NONE) {
        if (!v->is_export && strcmp(v->format, "avro") == 0)
            note_unframed_avro(t, v);
        return NULL;
    }
    if (!frames_as_confluent(t, registry))
        why = "the server's schema registry may have a framing that Writ does not support. If "
              "it is Confluent's";
    /* JSON is often sent without a registry, even where there is one. */
    else if (!taking_is_binary(v) && !kafka_word(t, v->message[0], "schemaLookupStrategy").n)
        why = "the server has a schema registry. If the producers use it";
    if (why)
        taking_note(t, v->message[0]->node, true,
                    "value.framing is missing, and %s, add schemaIdLocation: payload to the "
                    "message's Kafka binding; if values carry no schema ID, state value.framing: "
                    "none in the channel's x-writ",
                    why);
    return why ? NULL : "confluent";
}

/* Does each message have a type with a name, as schema/record_types.h requires? */
static bool has_named_types(struct taking *t, const struct taking_values *v)
{
    for (size_t i = 0; i < v->n; i++)
        if (taking_is_binary(v)
                ? !v->payload[i].place.n
                : !taking_text(t, taking_unwrap(t, v->payload[i].node, NULL), "title").n)
            return false;
    return strcmp(v->format, "msgpack") != 0;
}

static void take_subjects(struct taking *t, struct settings *s, const struct taking_values *v)
{
    /* Protobuf needs it for several messages with any strategy, since it has no unions. */
    bool wants_types = v->n > 1 && strcmp(v->format, "protobuf") == 0;
    uint32_t stated = JSON_NONE;
    for (size_t i = 0; i < v->n && !v->is_export; i++) {
        uint32_t node =
            TAKING_MEMBER(t, v->message[i], "bindings", "kafka", "schemaLookupStrategy");
        struct slice strategy = taking_word(t, node);
        if (node == JSON_NONE || taking_has(strategy, "TopicName") ||
            taking_has(strategy, "TopicId"))
            continue;
        stated = node;
        wants_types |= taking_has(strategy, "RecordName") || taking_has(strategy, "RecordId");
    }
    if (v->is_export || settings_have(s, "value.subjects") || (!wants_types && stated == JSON_NONE))
        return;
    if (wants_types && has_named_types(t, v))
        settings_put_text(s, "value.subjects", SLICE_LIT("record"));
    else if (stated != JSON_NONE)
        taking_note(t, stated, false,
                    "schemaLookupStrategy is not imported: the subject is named after the topic%s",
                    wants_types ? ", because not every payload is a record or has a title" : "");
}

static const char *find_framing(struct taking *t, const struct taking_values *v,
                                const struct taking_message *message, size_t n)
{
    const char *framing = framing_of(t, message), *why = NULL;
    for (size_t i = 0; i < n && !why; i++) {
        const char *other = framing_of(t, &message[i]);
        if (!framing || !other)
            why = "only the framings of Confluent's serializers are supported";
        else if (strcmp(framing, other) != 0)
            why = "the messages differ in this, but a topic has one framing";
    }
    if (!why && strcmp(framing, "none") == 0)
        return v->format ? implied_framing(t, v) : NULL;
    if (!why && v->format)
        return framing;
    if (v->format)
        taking_note(t, message->node, true,
                    "the location of the schema ID cannot be imported: %s. State value.framing in "
                    "the channel's x-writ, or value.format: bytes to accept any value",
                    why);
    else
        taking_note(t, message->node, false,
                    "the location of the schema ID is not imported: the values have no schema");
    return NULL;
}

const char *taking_framing(struct taking *t, struct settings *s, const struct taking_values *v,
                           const struct taking_message *message, size_t n)
{
    const char *framing = NULL;
    if (!settings_have(s, "value.framing") && (framing = find_framing(t, v, message, n)) != NULL)
        settings_put_text(s, "value.framing", slice_str(framing));
    if (v->format && settings_have(s, "value.framing") && !settings_is(s, "value.framing", "none"))
        take_subjects(t, s, v);
    else if (v->needs_types)
        taking_note(t, v->payload[1].node, true,
                    "the messages have different Protobuf schemas, but a topic has only one; "
                    "use one message with a oneof, or add schemaIdLocation to their Kafka "
                    "bindings if the producers use a schema registry");
    return framing;
}
