#include "policy/delivery/failure_headers.h"

#include "base/codec.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define CONNECT_PREFIX "__connect.errors."

enum field {
    FIELD_NONE,
    FIELD_OTHER,
    FIELD_TYPE,
    FIELD_CAUSE,
    FIELD_MESSAGE,
    FIELD_TOPIC,
    FIELD_PARTITION,
    FIELD_OFFSET,
};

static enum field connect_field(struct slice rest)
{
    if (slice_eq_str(rest, "exception.class.name"))
        return FIELD_TYPE;
    if (slice_eq_str(rest, "exception.message"))
        return FIELD_MESSAGE;
    if (slice_eq_str(rest, "topic"))
        return FIELD_TOPIC;
    if (slice_eq_str(rest, "partition"))
        return FIELD_PARTITION;
    return slice_eq_str(rest, "offset") ? FIELD_OFFSET : FIELD_OTHER;
}

/* DeadLetterPublishingRecoverer begins its names with "kafka_dlt-", and @RetryableTopic with
 * "kafka_". If the key cannot be decoded, "key-" follows. */
static enum field spring_field(struct slice rest)
{
    (void)slice_take(&rest, "dlt-");
    if (slice_take(&rest, "original-")) {
        if (slice_eq_str(rest, "topic"))
            return FIELD_TOPIC;
        if (slice_eq_str(rest, "partition"))
            return FIELD_PARTITION;
        return slice_eq_str(rest, "offset") ? FIELD_OFFSET : FIELD_OTHER;
    }
    (void)slice_take(&rest, "key-");
    if (!slice_take(&rest, "exception-"))
        return FIELD_NONE;
    if (slice_eq_str(rest, "fqcn"))
        return FIELD_TYPE;
    if (slice_eq_str(rest, "cause-fqcn"))
        return FIELD_CAUSE;
    return slice_eq_str(rest, "message") ? FIELD_MESSAGE : FIELD_OTHER;
}

static enum field field_of(struct slice name)
{
    if (slice_take(&name, CONNECT_PREFIX))
        return connect_field(name);
    if (slice_take(&name, "kafka_"))
        return spring_field(name);
    return slice_take(&name, "retry_topic-") || slice_take(&name, "springDeserializerException")
               ? FIELD_OTHER
               : FIELD_NONE;
}

bool failure_header_is_known(struct slice name)
{
    return field_of(name) != FIELD_NONE;
}

bool failure_header_is_progress(struct slice name, struct slice value)
{
    return value.n <= sizeof(int64_t) && (slice_eq_str(name, "retry_topic-attempts") ||
                                          slice_eq_str(name, "retry_topic-backoff-timestamp") ||
                                          slice_eq_str(name, "retry_topic-original-timestamp"));
}

/* Connect writes decimal text, and Spring a big-endian integer of size_bytes. Returns -1 for
 * anything else. */
static int64_t number_of(struct slice name, struct slice value, size_t size_bytes)
{
    if (slice_starts(name, SLICE_LIT(CONNECT_PREFIX)))
        return slice_to_int(value, size_bytes == sizeof(int32_t) ? INT32_MAX : INT64_MAX);
    if (value.n != size_bytes || value.p[0] > INT8_MAX)
        return -1;
    return size_bytes == sizeof(int32_t) ? (int64_t)be32_get(value.p) : (int64_t)be64_get(value.p);
}

/* Both frameworks write the topic, the partition and the offset in this order. */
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
    switch (field_of(name)) {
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
        f->reading.partition = number_of(name, value, sizeof(int32_t));
        break;
    case FIELD_OFFSET:
        end_origin(f, number_of(name, value, sizeof(int64_t)));
        break;
    case FIELD_NONE:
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
