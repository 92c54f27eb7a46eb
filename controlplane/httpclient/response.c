#include "httpclient/response.h"

#include "base/codec.h"

#include <string.h>

struct head {
    int status;
    bool chunked, has_length;
    uint64_t length;
};

static void skip(struct slice *in, size_t n)
{
    *in = slice_of(in->p + n, in->n - n);
}

static bool take_line(struct slice *in, struct slice *line)
{
    const uint8_t *end = in->n > 0 ? memmem(in->p, in->n, "\r\n", 2) : NULL;
    if (end == NULL)
        return false;
    *line = slice_of(in->p, (size_t)(end - in->p));
    skip(in, line->n + 2);
    return true;
}

/* Parses the number at the start of the text, saturating if it is huge. False if there is no
 * digit, or if other characters follow it without a separator. */
static bool read_number(struct slice text, int base, uint64_t *out)
{
    size_t i = 0;
    *out = 0;
    for (; i < text.n && hex_digit(text.p[i]) >= 0 && hex_digit(text.p[i]) < base; i++)
        if (*out <= UINT32_MAX)
            *out = *out * (uint64_t)base + (uint64_t)hex_digit(text.p[i]);
    return i > 0 && (i == text.n || slice_find(SLICE_LIT(" \t;,"), (char)text.p[i]) != NULL);
}

static bool is_field(struct slice line, const char *name, struct slice *value)
{
    size_t n = strlen(name);
    if (line.n < n || !slice_eq_nocase(slice_of(line.p, n), slice_str(name)))
        return false;
    while (n < line.n && (line.p[n] == ' ' || line.p[n] == '\t'))
        n++;
    while (line.n > n && (line.p[line.n - 1] == ' ' || line.p[line.n - 1] == '\t'))
        line.n--;
    *value = slice_of(line.p + n, line.n - n);
    return true;
}

static bool take_head(struct slice *in, struct head *out)
{
    struct slice line, value;
    uint64_t status;
    if (!take_line(in, &line) || line.n < 12 || !slice_starts(line, SLICE_LIT("HTTP/1.")) ||
        !read_number(slice_of(line.p + 9, 3), 10, &status))
        return false;
    *out = (struct head){.status = (int)status};
    while (take_line(in, &line)) {
        if (line.n == 0)
            return true;
        if (is_field(line, "transfer-encoding:", &value)) {
            out->chunked = slice_eq_nocase(value, SLICE_LIT("chunked"));
            if (!out->chunked)
                return false;
        } else if (is_field(line, "content-length:", &value)) {
            out->has_length = read_number(value, 10, &out->length);
            if (!out->has_length)
                return false;
        }
    }
    return false;
}

static enum response_state take_chunks(struct slice in, struct bytes *body)
{
    struct slice line;
    uint64_t n;
    while (take_line(&in, &line)) {
        if (!read_number(line, 16, &n))
            return RESPONSE_MALFORMED;
        if (n == 0)
            return RESPONSE_COMPLETE; /* trailers are ignored */
        if (in.n < n + 2)
            break;
        if (memcmp(in.p + n, "\r\n", 2) != 0)
            return RESPONSE_MALFORMED;
        bytes_add(body, in.p, (size_t)n);
        skip(&in, (size_t)n + 2);
    }
    return RESPONSE_TRUNCATED;
}

enum response_state response_decode(struct slice raw, bool closed, int *status, struct bytes *body)
{
    struct head head;
    bytes_clear(body);
    do {
        if (!take_head(&raw, &head))
            return RESPONSE_MALFORMED;
    } while (head.status / 100 == 1 && head.status != 101 && raw.n > 0);
    *status = head.status;
    if (head.status == 101 || head.status == 204 || head.status == 304)
        return RESPONSE_COMPLETE;
    if (head.chunked)
        return take_chunks(raw, body);
    if (head.status < 200 || (head.has_length ? raw.n != head.length : !closed))
        return RESPONSE_TRUNCATED;
    bytes_add_slice(body, raw);
    return RESPONSE_COMPLETE;
}
