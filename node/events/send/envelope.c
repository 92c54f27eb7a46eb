/* The envelope form, which gives the key, headers, partition and time of each record. It accepts
 * records as the read route returns them. */
#include "base/json_value.h"
#include "catalogue/access/view_permits.h"
#include "events/send/members.h"
#include "policy/limits.h"

static const char *const members[] = {
    "key", "key_base64", "value", "value_base64", "tombstone", "headers", "partition", "time",
};

/* A misspelled member would silently lose data. A record that was read may have any others. */
static void check_members(struct send_parser *p, struct send_record *r, uint32_t object)
{
    enum { MEMBERS = sizeof members / sizeof *members, NAME_SHOWN_BYTES = 64 };
    const struct json_doc *doc = &p->doc;
    for (uint32_t name = json_first(doc, object); name != JSON_NONE;
         name = json_sibling(doc, object, json_sibling(doc, object, name))) {
        size_t i = 0;
        while (i < MEMBERS && !json_string_is(doc, name, slice_str(members[i])))
            i++;
        if (i < MEMBERS)
            continue;
        struct slice text = json_raw(doc, name);
        text.n = text.n < NAME_SHOWN_BYTES ? text.n : NAME_SHOWN_BYTES;
        send_fail(p, r, "record.invalid", SLICE_NULL,
                  "\"%.*s\" is not a member of a record, which has key, value, headers, partition "
                  "and time",
                  SLICE_FMT(text));
        return;
    }
}

static void take_header_text(struct send_parser *p, struct send_record *r, struct slice name,
                             uint32_t node)
{
    enum json_type type = json_type(&p->doc, node);
    if (type == JSON_STRING)
        send_add_header(p, r, name, json_string(&p->doc, node, p->arena));
    else if (type == JSON_NULL)
        send_add_header(p, r, name, SLICE_NULL);
    else
        send_fail(p, r, "record.invalid", SLICE_NULL,
                  "the value of a header must be a string or null");
}

/* Some serializers write an unused member as null, others as an empty string. */
static bool uses_base64(const struct json_doc *doc, uint32_t plain, uint32_t encoded)
{
    if (json_type(doc, encoded) == JSON_STRING && json_raw(doc, encoded).n == 0)
        return json_type(doc, plain) == JSON_NULL;
    return json_type(doc, encoded) != JSON_NULL;
}

static void take_header_object(struct send_parser *p, struct send_record *r, uint32_t object)
{
    static const char *const known[] = {"value", "value_base64", "name", "name_base64", NULL};
    const struct json_doc *doc = &p->doc;
    uint32_t name = json_get(doc, object, "name");
    struct slice text = json_type(doc, name) == JSON_STRING
                            ? json_string(doc, name, p->arena)
                            : send_member_base64(p, r, object, "name_base64");
    if (!text.p)
        send_fail_member(p, r, "headers", "an object, or an array of objects with name and value");
    else if (uses_base64(doc, json_get(doc, object, "value"),
                         json_get(doc, object, "value_base64")))
        send_add_header(p, r, text, send_member_base64(p, r, object, "value_base64"));
    else
        take_header_text(p, r, text, json_get(doc, object, "value"));
    send_fail_if_ambiguous(p, r, object, known);
    if (json_get(doc, object, "value_base64") == JSON_NONE)
        send_fail_if_misplaced(p, r, object, known);
}

static void take_headers(struct send_parser *p, struct send_record *r, uint32_t list)
{
    const struct json_doc *doc = &p->doc;
    enum json_type type = json_type(doc, list);
    if (type != JSON_ARRAY && type != JSON_OBJECT) {
        if (type != JSON_NULL)
            send_fail_member(p, r, "headers", "an object or an array");
        return;
    }
    for (uint32_t i = json_first(doc, list); i != JSON_NONE && r->state == SEND_WAITING;
         i = json_sibling(doc, list, i)) {
        if (type == JSON_ARRAY) {
            take_header_object(p, r, i);
            continue;
        }
        struct slice name = json_string(doc, i, p->arena);
        i = json_sibling(doc, list, i);
        take_header_text(p, r, name, i);
    }
}

/* Returns false if the record has neither member. */
static bool take_data(struct send_parser *p, struct send_record *r, uint32_t object, bool is_key,
                      enum send_form form)
{
    struct send_data *data = is_key ? &r->key : &r->value;
    const char *encoded = is_key ? "key_base64" : "value_base64";
    uint32_t node = json_get(&p->doc, object, is_key ? "key" : "value");
    if (uses_base64(&p->doc, node, json_get(&p->doc, object, encoded)))
        *data = (struct send_data){.bytes = send_member_base64(p, r, object, encoded)};
    else if (json_type(&p->doc, node) != JSON_NULL)
        *data = (struct send_data){.bytes = json_verbatim(&p->doc, node), .form = form};
    else if (node != JSON_NONE || json_get(&p->doc, object, encoded) != JSON_NONE)
        *data = (struct send_data){0};
    else
        return false;
    return true;
}

/* Kafka's timestamp -1, for a record without one, is read as the last millisecond of 1969. */
static bool lacks_timestamp(const struct json_doc *doc, uint32_t object)
{
    uint32_t node = json_get(doc, object, "time");
    return json_type(doc, node) == JSON_STRING &&
           json_string_is(doc, node, SLICE_LIT("1969-12-31T23:59:59.999Z"));
}

/* A topic that the sender may not describe counts as unknown. */
static bool has_other_layout(const struct send_input *in, struct slice name)
{
    const struct access_need describing = {ACCESS_DESCRIBE, ACCESS_TOPIC};
    if (!view_permits_client(in->view, in->caller, describing, name))
        return false;
    const struct view_topic *source = view_topic_by_name(in->view, name);
    return source != NULL && source->partitions_n != in->topic->partitions_n;
}

/* The partition of a record that was read holds for its key only among as many partitions. */
static bool is_from_other_layout(struct send_parser *p, uint32_t object)
{
    struct slice name = json_string_or_null(&p->doc, json_get(&p->doc, object, "topic"), p->arena);
    if (name.n == 0 || name.n > POLICY_TOPIC_NAME_MAX)
        return false;
    bool *is_other = map_get(&p->sources, name);
    if (is_other == NULL) {
        is_other = arena_alloc(p->arena, sizeof *is_other);
        *is_other = has_other_layout(p->in, name);
        map_put(&p->sources, name, is_other);
    }
    return *is_other;
}

void send_envelope_record(struct send_parser *p, struct send_record *r, uint32_t object)
{
    const struct json_doc *doc = &p->doc;
    bool was_read = json_get(doc, object, "offset") != JSON_NONE;
    enum send_form form = was_read ? FORM_READ : FORM_MEMBER;
    enum json_type tombstone = json_type(doc, json_get(doc, object, "tombstone"));
    if (!was_read)
        check_members(p, r, object);
    take_data(p, r, object, true, form);
    uint32_t key = json_get(doc, object, "key");
    if (was_read && r->key.form == FORM_BYTES && json_type(doc, key) != JSON_NULL)
        r->key.shown = json_verbatim(doc, key);
    bool has_value = take_data(p, r, object, false, form);
    if (tombstone > JSON_TRUE || (tombstone == JSON_TRUE && r->value.bytes.p))
        send_fail_member(p, r, "tombstone", "false, or true for a record without a value");
    else if (!has_value && tombstone != JSON_TRUE)
        send_fail(p, r, "record.invalid", SLICE_NULL,
                  "a record must have \"value\" or \"value_base64\"; null is a tombstone");
    else if (!r->value.bytes.p && (tombstone == JSON_FALSE || (was_read && tombstone != JSON_TRUE)))
        r->value = (struct send_data){.bytes = SLICE_LIT("null"), .form = form};
    take_headers(p, r, json_get(doc, object, "headers"));
    bool is_placed_by_key = p->partitions_by_key ||
                            (was_read && r->key.bytes.p != NULL && is_from_other_layout(p, object));
    if (!is_placed_by_key)
        send_member_partition(p, r, object, "partition");
    if (!was_read || !lacks_timestamp(doc, object))
        send_member_time(p, r, object, "time");
}

bool send_parse_envelope(struct send_parser *p)
{
    if (!send_parse_body(p))
        return false;
    if (json_type(&p->doc, 0) != JSON_OBJECT)
        return send_read_records(p, 0, send_envelope_record);
    uint32_t list = json_get(&p->doc, 0, "records");
    if (list == JSON_NONE)
        list = json_get(&p->doc, 0, "items");
    const char *beside = list == JSON_NONE ? NULL : send_member_beside_list(p, list);
    if (beside)
        return send_reject(p->request, 422, "body.invalid",
                           "the body has \"%s\" beside its array of records; give one array, and "
                           "put a record's members into the record",
                           beside);
    uint32_t fingerprint = json_get(&p->doc, 0, "idempotency_fingerprint");
    if (json_type(&p->doc, fingerprint) == JSON_STRING)
        p->fingerprint = json_raw(&p->doc, fingerprint);
    return list == JSON_NONE ? send_read_record(p, 0, send_envelope_record)
                             : send_read_records(p, list, send_envelope_record);
}
