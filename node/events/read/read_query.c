#include "events/read/read_query.h"

#include "base/calendar.h"
#include "base/check.h"
#include "base/codec.h"

enum { TIME_MAX_BYTES = 63, OFFSET_MAX_DIGITS = 18 };

static bool read_time(struct slice s, int64_t now_ms, int64_t *ms)
{
    char text[TIME_MAX_BYTES + 1] = "";
    if (s.n == 0 || s.n > TIME_MAX_BYTES || slice_find(s, '\0') != NULL)
        return false;
    memcpy(text, s.p, s.n);
    if (time_read(text, now_ms, false, ms))
        return true;
    char *sign = strrchr(text, ' '); /* the + of a time zone that was not percent-encoded */
    if (sign != NULL)
        *sign = '+';
    return time_parse_lenient(slice_str(text), ms);
}

static int take_from(struct read_query *q, struct slice text, int64_t now_ms, struct err *err)
{
    struct slice rest = text;
    q->from_value = slice_take_digits(&rest, OFFSET_MAX_DIGITS);
    if (slice_eq_str(text, "earliest"))
        q->from = FROM_EARLIEST;
    else if (slice_eq_str(text, "latest"))
        q->from = FROM_LATEST;
    else if (q->from_value >= 0 && rest.n == 0)
        q->from = FROM_OFFSET;
    else if (read_time(text, now_ms, &q->from_value))
        q->from = FROM_TIME;
    else
        return err_set(err, ERR_INVALID,
                       "from must be earliest, latest, a time (2026-12-21T10:00:00Z), a date, a "
                       "duration before now (10m), or an offset");
    q->from_value = q->from_value < 0 ? 0 : q->from_value;
    return 0;
}

static int take(struct read_query *q, enum parameter_id id, struct slice text, int64_t now_ms,
                struct err *err)
{
    int64_t v = 0;
    int rc = parameter_parse(id, text, &v, err);
    switch (rc ? PARAM_NONE : id) {
    case PARAM_READ_FROM:
        return take_from(q, text, now_ms, err);
    case PARAM_READ_CURSOR:
        q->cursor = text;
        break;
    case PARAM_READ_GROUP:
        q->group = text;
        if (text.n == 0 || text.n > READ_GROUP_MAX_BYTES)
            return err_set(err, ERR_INVALID, "group must have 1 to %d bytes", READ_GROUP_MAX_BYTES);
        break;
    case PARAM_READ_ORDER:
        q->order = v ? ORDER_NEWEST : ORDER_OLDEST;
        break;
    case PARAM_READ_LIMIT:
        q->limit = v;
        break;
    case PARAM_READ_WAIT:
        q->wait_ms = v;
        break;
    case PARAM_READ_BUDGET:
        q->budget = v;
        break;
    case PARAM_READ_PARTITION:
        q->one_partition = true;
        q->partition = (int32_t)v;
        break;
    case PARAM_READ_TOPICS:
        q->topics = text;
        break;
    case PARAM_READ_RAW:
        q->raw = v;
        break;
    case PARAM_READ_HEARTBEAT:
        q->heartbeat_ms = v;
        break;
    default:
        break;
    }
    return rc;
}

int read_query_add(struct read_query *q, struct slice name, struct slice value, int64_t now_ms,
                   struct arena *a, struct err *err)
{
    enum parameter_id id = parameter_find(event_routes[ROUTE_READ].parameters, name);
    if (filter_is_parameter(name) || id == PARAM_FILTER_CONTAINS || id == PARAM_FILTER_SEARCH ||
        id == PARAM_FILTER_SEARCH_KEY || id == PARAM_FILTER_SEARCH_HEADER)
        return filter_add_requested(&q->filter, name, value, a, err);
    if (!id || id == PARAM_READ_TICKET || id == PARAM_READ_LAST_EVENT_ID)
        return 0; /* the route handles or rejects these */
    unsigned bit = id - PARAM_READ_FROM;
    ASSERT(bit < 32);
    if (q->seen & 1U << bit)
        return err_set(err, ERR_INVALID, "%.*s is given more than once", SLICE_FMT(name));
    q->seen |= 1U << bit;
    return take(q, id, value, now_ms, err);
}

int read_query_check(const struct read_query *q, struct err *err)
{
    if (q->from == FROM_OFFSET && !q->one_partition)
        return err_set(err, ERR_INVALID,
                       "a number in from is an offset and requires partition; write a time as "
                       "2026-12-21T10:00:00Z");
    if (q->one_partition && q->topics.n > 0)
        return err_set(err, ERR_INVALID, "partition cannot be combined with topics");
    if (q->raw && q->filter.has_fields)
        return err_set(err, ERR_INVALID, "raw cannot be combined with fields");
    return 0;
}
