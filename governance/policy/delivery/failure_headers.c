#include "policy/delivery/failure_headers.h"

#include "base/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum field {
    FIELD_OTHER,
    FIELD_TYPE,
    FIELD_CAUSE,
    FIELD_MESSAGE,
    FIELD_TOPIC,
    FIELD_PARTITION,
    FIELD_OFFSET,
};

enum {
    IS_PREFIX = 1,  /* the row matches every name that begins with its own */
    QUOTES = 2,     /* the value may repeat the record, as the message of an exception does */
    IS_DECIMAL = 4, /* a number is text, and not a big-endian integer */
};

struct known_header {
    struct slice name;
    enum field field;
    unsigned flags;
};

#define HEADER(name, field, flags)                                                                 \
    {                                                                                              \
        {(const uint8_t *)(name), sizeof(name) - 1}, field, flags                                  \
    }

/* The names that follow Spring's prefix. Those with "key-" are about a key that cannot be decoded.
 */
#define SPRING_HEADERS(prefix)                                                                     \
    HEADER(prefix "original-topic", FIELD_TOPIC, 0),                                               \
        HEADER(prefix "original-partition", FIELD_PARTITION, 0),                                   \
        HEADER(prefix "original-offset", FIELD_OFFSET, 0),                                         \
        HEADER(prefix "original-", FIELD_OTHER, IS_PREFIX), SPRING_EXCEPTION(prefix),              \
        SPRING_EXCEPTION(prefix "key-")
#define SPRING_EXCEPTION(prefix)                                                                   \
    HEADER(prefix "exception-fqcn", FIELD_TYPE, QUOTES),                                           \
        HEADER(prefix "exception-cause-fqcn", FIELD_CAUSE, QUOTES),                                \
        HEADER(prefix "exception-message", FIELD_MESSAGE, QUOTES),                                 \
        HEADER(prefix "exception-", FIELD_OTHER, IS_PREFIX | QUOTES)

/* The first row that matches applies. Case is ignored. */
static const struct known_header known[] = {
    /* Kafka Connect (KIP-298) */
    HEADER("__connect.errors.topic", FIELD_TOPIC, 0),
    HEADER("__connect.errors.partition", FIELD_PARTITION, IS_DECIMAL),
    HEADER("__connect.errors.offset", FIELD_OFFSET, IS_DECIMAL),
    HEADER("__connect.errors.exception.class.name", FIELD_TYPE, QUOTES),
    HEADER("__connect.errors.exception.message", FIELD_MESSAGE, QUOTES),
    HEADER("__connect.errors.exception.", FIELD_OTHER, IS_PREFIX | QUOTES),
    HEADER("__connect.errors.", FIELD_OTHER, IS_PREFIX),
    /* Kafka Streams (KIP-1034) */
    HEADER("__streams.errors.topic", FIELD_TOPIC, 0),
    HEADER("__streams.errors.partition", FIELD_PARTITION, IS_DECIMAL),
    HEADER("__streams.errors.offset", FIELD_OFFSET, IS_DECIMAL),
    HEADER("__streams.errors.exception", FIELD_TYPE, QUOTES),
    HEADER("__streams.errors.message", FIELD_MESSAGE, QUOTES),
    HEADER("__streams.errors.", FIELD_OTHER, IS_PREFIX | QUOTES),
    /* Spring's DeadLetterPublishingRecoverer and @RetryableTopic */
    SPRING_HEADERS("kafka_dlt-"),
    SPRING_HEADERS("kafka_"),
    HEADER("retry_topic-", FIELD_OTHER, IS_PREFIX),
    HEADER("springDeserializerException", FIELD_OTHER, IS_PREFIX | QUOTES),
    /* Spring Cloud Stream */
    HEADER("x-original-topic", FIELD_TOPIC, 0),
    HEADER("x-original-partition", FIELD_PARTITION, 0),
    HEADER("x-original-offset", FIELD_OFFSET, 0),
    HEADER("x-exception-", FIELD_OTHER, IS_PREFIX | QUOTES),
    /* SmallRye, which Quarkus uses */
    HEADER("dead-letter-topic", FIELD_TOPIC, 0),
    HEADER("dead-letter-partition", FIELD_PARTITION, IS_DECIMAL),
    HEADER("dead-letter-offset", FIELD_OFFSET, IS_DECIMAL),
    HEADER("dead-letter-reason", FIELD_OTHER, QUOTES),
    HEADER("dead-letter-cause", FIELD_OTHER, QUOTES),
    HEADER("deserialization-failure-reason", FIELD_OTHER, QUOTES),
    HEADER("deserialization-failure-cause", FIELD_OTHER, QUOTES),
    HEADER("deserialization-failure-data", FIELD_OTHER, QUOTES),
    HEADER("deserialization-failure-key-data", FIELD_OTHER, QUOTES),
    HEADER("deserialization-failure-value-data", FIELD_OTHER, QUOTES),
    /* Watermill, MassTransit, laravel-kafka and Wolverine */
    HEADER("reason_poisoned", FIELD_OTHER, QUOTES),
    HEADER("MT-Fault-Message", FIELD_OTHER, QUOTES),
    HEADER("MT-Fault-StackTrace", FIELD_OTHER, QUOTES),
    HEADER("kafka_throwable_message", FIELD_OTHER, QUOTES),
    HEADER("exception-message", FIELD_OTHER, QUOTES),
    HEADER("exception-stack", FIELD_OTHER, QUOTES),
};

/* Returns NULL for any other header. */
static const struct known_header *find_known(struct slice name)
{
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        const struct known_header *k = &known[i];
        bool has_length = name.n == k->name.n || (name.n > k->name.n && (k->flags & IS_PREFIX));
        if (has_length && slice_eq_nocase(slice_of(name.p, k->name.n), k->name))
            return k;
    }
    return NULL;
}

bool failure_header_is_known(struct slice name)
{
    return find_known(name) != NULL;
}

bool failure_header_may_quote(struct slice name)
{
    const struct known_header *k = find_known(name);
    return k && (k->flags & QUOTES);
}

bool failure_header_names_origin(struct slice name)
{
    const struct known_header *k = find_known(name);
    return k && k->field == FIELD_TOPIC;
}

bool failure_header_is_progress(struct slice name, struct slice value)
{
    return value.n <= sizeof(int64_t) && (slice_eq_str(name, "retry_topic-attempts") ||
                                          slice_eq_str(name, "retry_topic-backoff-timestamp") ||
                                          slice_eq_str(name, "retry_topic-original-timestamp"));
}

/* Returns -1 unless the value is a number that fits into size_bytes. */
static int64_t number_of(const struct known_header *k, struct slice value, size_t size_bytes)
{
    if (k->flags & IS_DECIMAL)
        return slice_to_int(value, size_bytes == sizeof(int32_t) ? INT32_MAX : INT64_MAX);
    if (value.n != size_bytes || value.p[0] > INT8_MAX)
        return -1;
    return size_bytes == sizeof(int32_t) ? (int64_t)be32_get(value.p) : (int64_t)be64_get(value.p);
}

/* All frameworks write the topic, the partition and the offset in this order. */
static void end_origin(struct failure *f, int64_t offset)
{
    struct failure_origin *o = &f->reading;
    o->offset = offset;
    if (o->topic.n > 0 && o->topic.n < LADDER_NAME_SIZE && o->partition >= 0 && offset >= 0 &&
        (f->origin.topic.n == 0 || slice_eq(o->topic, f->topic)))
        f->origin = *o;
    o->topic = SLICE_NULL;
}

void failure_read_header(struct failure *f, struct slice name, struct slice value)
{
    const struct known_header *k = find_known(name);
    if (!k)
        return;
    switch (k->field) {
    case FIELD_TYPE:
        f->type = value;
        break;
    case FIELD_CAUSE:
        f->cause = value;
        break;
    case FIELD_MESSAGE:
        f->message = value;
        break;
    case FIELD_TOPIC:
        f->reading = (struct failure_origin){value, -1, -1};
        break;
    case FIELD_PARTITION:
        f->reading.partition = number_of(k, value, sizeof(int32_t));
        break;
    case FIELD_OFFSET:
        end_origin(f, number_of(k, value, sizeof(int64_t)));
        break;
    case FIELD_OTHER:
        break;
    }
}

void failure_forget_exception(struct failure *f)
{
    f->type = f->cause = f->message = SLICE_NULL;
}

/* Spring wraps the listener's exception in one of its own, so the cause says more. */
struct slice failure_reason(const struct failure *f, char room[FAILURE_REASON_SIZE])
{
    struct slice type = f->cause.n > 0 ? f->cause : f->type;
    const struct slice part[] = {
        type, type.n > 0 && f->message.n > 0 ? SLICE_LIT(": ") : SLICE_NULL, f->message};
    size_t n = 0;
    for (size_t i = 0; i < sizeof part / sizeof *part; i++) {
        size_t taken = part[i].n < FAILURE_REASON_SIZE - n ? part[i].n : FAILURE_REASON_SIZE - n;
        if (taken > 0)
            memcpy(room + n, part[i].p, taken);
        n += taken;
    }
    return n > 0 ? slice_of(room, n) : SLICE_NULL;
}

struct slice failure_origin(const struct failure *f, char room[LADDER_ORIGIN_MAX_BYTES])
{
    if (f->origin.topic.n == 0)
        return SLICE_NULL;
    (void)snprintf(room, LADDER_ORIGIN_MAX_BYTES, "%.*s/%" PRId64 "/%" PRId64,
                   SLICE_FMT(f->origin.topic), f->origin.partition, f->origin.offset);
    return slice_str(room);
}
