/* A log line as a LogRecord. */
#include "otlp/encode.h"

#include "base/codec.h"
#include "threads/logger.h"

enum { ITEM = 2, TIME = 1, SEVERITY = 2, SEVERITY_TEXT = 3, BODY = 5, ATTRIBUTE = 6, TRACE_ID = 9 };
enum { OBSERVED_TIME = 11, TEXT_MAX_BYTES = 4096 };

void encode_log(struct bytes *out, int64_t time_ms, enum log_level level, const char *room,
                const char *event, const struct log_field *fields, size_t n)
{
    size_t record = encode_begin(out, ITEM);
    encode_time(out, TIME, time_ms);
    encode_time(out, OBSERVED_TIME, time_ms);
    encode_varint(out, SEVERITY, 5 + 4 * (unsigned)level); /* DEBUG is 5, INFO 9, and so on */
    encode_text(out, SEVERITY_TEXT, slice_str(logger_level_name(level)));
    size_t body = encode_begin(out, BODY);
    encode_text(out, 1, slice_str(event));
    encode_end(out, body);
    encode_attribute(out, ATTRIBUTE, "writ.module", slice_str(room));
    for (const struct log_field *f = fields; n > 0; f++, n--) {
        struct slice text = f->type == LOG_FIELD_TEXT ? slice_str(f->text) : f->bytes;
        uint8_t id[16];
        size_t id_n = 0;
        text.n = text.n < TEXT_MAX_BYTES ? text.n : TEXT_MAX_BYTES;
        if (f->type == LOG_FIELD_INT)
            encode_int_attribute(out, ATTRIBUTE, f->name, f->number);
        else
            encode_attribute(out, ATTRIBUTE, f->name, text);
        if (strcmp(f->name, "correlation_id") == 0 && hex_get(text, id, sizeof id, &id_n) &&
            id_n == sizeof id)
            encode_bytes(out, TRACE_ID, slice_of(id, id_n));
    }
    encode_end(out, record);
}
