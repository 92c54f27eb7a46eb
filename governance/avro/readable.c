/* Prints logical values in human-readable form: 12.34, "2026-01-31", "09:30:00.000". Supports
 * the specification's logical types and the named types of Kafka Connect and Debezium. */
#include "avro/internal.h"
#include "avro/reader.h"

#include "base/decimal.h"

#include <inttypes.h>

static const struct avro_clock clocks[] = {
    {"date", CLOCK_DATE, 0},
    {"time-millis", CLOCK_TIME, 3},
    {"time-micros", CLOCK_TIME, 6},
    {"timestamp-millis", CLOCK_TIMESTAMP, 3},
    {"timestamp-micros", CLOCK_TIMESTAMP, 6},
    {"timestamp-nanos", CLOCK_TIMESTAMP, 9},
    {"local-timestamp-millis", CLOCK_LOCAL_TIMESTAMP, 3},
    {"local-timestamp-micros", CLOCK_LOCAL_TIMESTAMP, 6},
    {"local-timestamp-nanos", CLOCK_LOCAL_TIMESTAMP, 9},
    {"org.apache.kafka.connect.data.Date", CLOCK_DATE, 0},
    {"org.apache.kafka.connect.data.Time", CLOCK_TIME, 3},
    {"org.apache.kafka.connect.data.Timestamp", CLOCK_TIMESTAMP, 3},
    {"io.debezium.time.Date", CLOCK_DATE, 0},
    {"io.debezium.time.Time", CLOCK_TIME, 3},
    {"io.debezium.time.MicroTime", CLOCK_TIME, 6},
    {"io.debezium.time.NanoTime", CLOCK_TIME, 9},
    {"io.debezium.time.Timestamp", CLOCK_LOCAL_TIMESTAMP, 3},
    {"io.debezium.time.MicroTimestamp", CLOCK_LOCAL_TIMESTAMP, 6},
    {"io.debezium.time.NanoTimestamp", CLOCK_LOCAL_TIMESTAMP, 9},
};

const struct avro_clock *readable_clock(const struct avro_schema *s, const struct avro_type *t)
{
    struct slice name = t->meaning ? slice_str(logical_name(t)) : logical_connect_name(s, t);
    for (size_t i = 0; i < sizeof clocks / sizeof *clocks; i++)
        if (slice_eq_str(name, clocks[i].name))
            return &clocks[i];
    return NULL;
}

bool readable_is_scaled_decimal(const struct avro_type *t)
{
    return t->kind == AVRO_RECORD &&
           slice_eq_str(t->name, "io.debezium.data.VariableScaleDecimal") && t->n == 2 &&
           t->part[0]->kind == AVRO_INT && t->part[1]->kind == AVRO_BYTES;
}

bool readable_is_decimal_bytes(const struct avro_type *t)
{
    return t->logical == LOGICAL_DECIMAL ||
           (t->meaning && strcmp(logical_name(t), "big-decimal") == 0);
}

/* False: the year is outside 0 to 9999, or the value is not a valid time of day. */
static bool put_clock(const struct avro_clock *c, int64_t v, struct bytes *out)
{
    enum { DAY_S = 24 * 60 * 60, DAYS_MAX = 3000000 };
    char text[TIME_TEXT_SIZE];
    int64_t per_second = 1;
    for (int i = 0; i < c->digits; i++)
        per_second *= 10;
    int64_t fraction = v % per_second, seconds = v / per_second - (fraction < 0);
    int64_t days = c->shape == CLOCK_DATE ? v : seconds / DAY_S;
    if (days < -DAYS_MAX || days > DAYS_MAX || (c->shape == CLOCK_TIME && (v < 0 || days > 0)))
        return false;
    time_text((c->shape == CLOCK_DATE ? v * DAY_S : seconds) * 1000, text);
    if (strchr(text, 'T') == NULL)
        return false;
    if (c->shape == CLOCK_DATE)
        bytes_printf(out, "\"%.10s\"", text);
    else
        bytes_printf(out, "\"%.*s.%0*" PRId64 "%s\"", c->shape == CLOCK_TIME ? 8 : 19,
                     text + (c->shape == CLOCK_TIME ? 11 : 0), c->digits,
                     fraction < 0 ? fraction + per_second : fraction,
                     c->shape == CLOCK_TIMESTAMP ? "Z" : "");
    return true;
}

static void put_uuid(struct slice s, struct bytes *out)
{
    for (size_t i = 0; i < s.n; i++)
        bytes_printf(out, "%s%02x",
                     i == 0                            ? "\""
                     : i >= 4 && i <= 10 && i % 2 == 0 ? "-"
                                                       : "",
                     s.p[i]);
    bytes_add_u8(out, '"');
}

/* Prints an ISO 8601 duration. */
static void put_duration(struct slice s, struct bytes *out)
{
    uint32_t part[3] = {0}; /* months, days, milliseconds */
    for (size_t i = 0; i < s.n; i++)
        part[i / 4] |= (uint32_t)s.p[i] << 8 * (i % 4);
    bytes_printf(out, "\"P%" PRIu32 "M%" PRIu32 "DT%" PRIu32 ".%03" PRIu32 "S\"", part[0], part[1],
                 part[2] / 1000, part[2] % 1000);
}

static bool put_bytes(const struct avro_type *t, struct slice logical, struct slice s,
                      struct bytes *out)
{
    struct reader inner = {s.p, slice_end(s)};
    struct slice digits;
    int64_t scale;
    if (slice_eq_str(logical, "decimal"))
        return decimal_put_scaled(s, t->scale, out);
    if (slice_eq_str(logical, "big-decimal"))
        return read_sized(&inner, &digits) && read_int(&inner, &scale) && inner.p == inner.end &&
               decimal_put_scaled(digits, scale, out);
    if (slice_eq_str(logical, "uuid"))
        put_uuid(s, out);
    else if (slice_eq_str(logical, "duration"))
        put_duration(s, out);
    return out->n > 0;
}

static bool put_value(const struct avro_schema *s, const struct avro_type *t, struct reader *r,
                      struct bytes *out)
{
    struct slice logical = slice_str(logical_name(t)), bytes;
    int64_t number;
    if (t->kind == AVRO_INT || t->kind == AVRO_LONG) {
        const struct avro_clock *c = readable_clock(s, t);
        return c != NULL && read_long(r, &number) && put_clock(c, number, out);
    }
    if (t->kind == AVRO_RECORD)
        return readable_is_scaled_decimal(t) && read_int(r, &number) && read_sized(r, &bytes) &&
               decimal_put_scaled(bytes, number, out);
    if (logical.n == 0 ||
        !(t->kind == AVRO_FIXED ? read_bytes(r, t->n, &bytes) : read_sized(r, &bytes)))
        return false;
    if (t->kind != AVRO_STRING)
        return put_bytes(t, logical, bytes, out);
    struct json_writer w; /* a UUID, which is readable as it is */
    json_writer_init(&w, out);
    json_put_string(&w, bytes);
    return true;
}

bool readable_put(const struct avro_schema *s, const struct avro_type *t, struct reader *r,
                  struct bytes *out)
{
    struct reader ahead = *r;
    bytes_clear(out);
    if (!put_value(s, t, &ahead, out))
        return false;
    *r = ahead;
    return true;
}
