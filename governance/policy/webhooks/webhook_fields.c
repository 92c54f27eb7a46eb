/* The field table of Webhook. */
#include "policy/delivery/retry.h"
#include "policy/fields.h"
#include "policy/limits.h"

#define AT(member) .offset = (uint16_t)offsetof(struct webhook, member)
#define CONDITIONS .most = POLICY_CONDITIONS_MAX, .item_most = POLICY_TYPE_MAX, .standard = ""

static const struct field_choice starts[] = {
    {"latest", false, true, "records written after the webhook was created"},
    {"earliest", true, true, "all records that the topic has"},
    {0},
};
static const struct field_choice orderings[] = {
    {"none", false, true, "records are delivered in any order"},
    {"key", true, true, "a record waits until earlier ones with its key are finished"},
    {0},
};
static const struct field_choice formats[] = {
    {"value", WEBHOOK_VALUE, true, "the value as JSON"},
    {"cloudevent", WEBHOOK_CLOUDEVENT, true, "a CloudEvent in structured mode"},
    {"record", WEBHOOK_RECORD, true, "the record with its key, headers and offset"},
    {"raw", WEBHOOK_RAW, true, "the same with the stored bytes, which its producer has signed"},
    {0},
};
static const struct field_choice cloudevent_data[] = {
    {"stored", false, true,
     "the event with its own content type and data, so Avro and Protobuf are in `data_base64`"},
    {"decoded", true, true, "an event with the decoded value in `data`, as for any other record"},
    {0},
};
static const struct field_choice overloads[] = {
    {"adapt", false, true,
     "it [finds the endpoint's rate limit](../how-to/webhooks.md#rate-limits), without using "
     "attempts"},
    {"pause", true, true,
     "429 and `Retry-After` pause it, and any other 503 is a failure like 502"},
    {0},
};

static const struct field fields[] = {
    {"name", FIELD_NAME, AT(name), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The webhook's name. It reads as the share group `webhook.NAME`."},
    {"team", FIELD_NAME, AT(team), .least = 1, .most = POLICY_NAME_MAX,
     .about = "The team that owns the webhook. It needs the permission to read the topic."},
    {"description", FIELD_TEXT, AT(description), .most = POLICY_TEXT_MAX, .standard = "",
     .about = "What the receiver does."},
    {"topic", FIELD_NAME, AT(topic), .least = 1, .most = POLICY_TOPIC_NAME_MAX,
     .about = "The topic whose records are delivered."},
    {"url", FIELD_TEXT, AT(url), .least = 1, .most = POLICY_URL_MAX, .form = "^https?://.",
     .about = "Where records are sent by POST. A Policy must allow the destination."},
    {"filter.key", FIELD_LIST, AT(filter.keys), CONDITIONS,
     .about = "Only records with one of these keys."},
    {"filter.header", FIELD_LIST, AT(filter.headers), CONDITIONS, .form = "^[^=:]",
     .about = "Only records with all of these headers, each `NAME` or `NAME=TEXT`."},
    {"filter.where", FIELD_LIST, AT(filter.values), CONDITIONS, .form = "^(/([^~/=]|~[01])*)+=",
     .about = "Only records whose value meets all of these conditions, each `/POINTER=TEXT`."},
    {"start", FIELD_CHOICE_BOOL, AT(from_earliest), .choices = starts, .standard = "latest",
     .about = "Where a new webhook begins."},
    {"ordering", FIELD_CHOICE_BOOL, AT(ordered), .choices = orderings, .standard = "none",
     .about = "The order of deliveries."},
    {"format", FIELD_CHOICE, AT(format), .choices = formats, .standard = "value",
     .about = "The body of a request."},
    {"batch_size", FIELD_INT, AT(batch_size), .least = 1, .most = POLICY_WEBHOOK_BATCH_MAX,
     .standard = "1",
     .about = "Maximum number of records in a request. Above 1, the body is always an array."},
    {"concurrency", FIELD_INT, AT(concurrency), .least = 1, .most = POLICY_WEBHOOK_REQUESTS_MAX,
     .standard = "16", .about = "Maximum number of requests at once."},
    {"timeout", FIELD_DURATION, AT(timeout_ms), .least = 100, .most = 300000, .standard = "15s",
     .about = "How long to wait for a response."},
    {"rate", FIELD_INT, AT(rate), .most = 1000000, .standard = "0", .later = true,

     .about = "Maximum number of requests per second. 0 sets no limit."},
    {"retry", FIELD_LIST, AT(retry), .most = LADDER_RUNGS_MAX, .item_most = 32, .repeats = true,
     .standard = "", .later = true, .form = "^[0-9]+(ms|s|m|h|d)",
     .about = "Delays between attempts, instead of those of the topic's contract."},
    {"behaviour.cloudevent_data", FIELD_CHOICE_BOOL, AT(decodes_cloudevents),
     .choices = cloudevent_data, .standard = "stored", .later = true,
     .about = "What `format: cloudevent` delivers for a record that was stored as a CloudEvent."},
    {"behaviour.overload", FIELD_CHOICE_BOOL, AT(keeps_pace), .choices = overloads,
     .standard = "adapt", .later = true,
     .about = "How the webhook treats the responses 429 and 503."},
};

const struct field_table webhook_table = {
    "Webhook", "Sends the records of a topic to a URL ([webhooks](../how-to/webhooks.md)).", fields,
    sizeof fields / sizeof fields[0]};
