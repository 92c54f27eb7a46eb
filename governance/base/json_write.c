#include "base/json_write.h"

#include "base/base64.h"
#include "base/check.h"
#include "base/json_scan.h"
#include "base/minmax.h"
#include "base/number_text.h"

#include <math.h>

void json_writer_init(struct json_writer *w, struct bytes *out)
{
    *w = (struct json_writer){.out = out};
}

/* Returns the end of the output, with room for so many bytes. */
static inline uint8_t *room(struct bytes *out, size_t n)
{
    if (out->cap - out->n < n)
        bytes_reserve(out, n);
    return out->p + out->n;
}

static inline void add_byte(struct bytes *out, uint8_t c)
{
    *room(out, 1) = c;
    out->n++;
}

static inline void before_value(struct json_writer *w)
{
    if (w->need_comma && !w->after_name)
        add_byte(w->out, ',');
    w->after_name = false;
    w->need_comma = true;
}

static void begin(struct json_writer *w, char bracket)
{
    before_value(w);
    add_byte(w->out, (uint8_t)bracket);
    w->depth++;
    w->need_comma = false;
}

static void end(struct json_writer *w, char bracket)
{
    ASSERT(w->depth > 0 && !w->after_name);
    add_byte(w->out, (uint8_t)bracket);
    w->depth--;
    w->need_comma = true;
}

void json_begin_object(struct json_writer *w)
{
    begin(w, '{');
}

void json_end_object(struct json_writer *w)
{
    end(w, '}');
}

void json_begin_array(struct json_writer *w)
{
    begin(w, '[');
}

void json_end_array(struct json_writer *w)
{
    end(w, ']');
}

static void add_escaped(struct bytes *out, uint8_t c)
{
    static const char letters[] = "\"\"\\\\\bb\ff\nn\rr\tt";
    for (size_t i = 0; letters[i] != '\0'; i += 2) {
        if ((uint8_t)letters[i] == c) {
            bytes_add_u8(out, '\\');
            bytes_add_u8(out, (uint8_t)letters[i + 1]);
            return;
        }
    }
    bytes_printf(out, "\\u%04x", c);
}

static __attribute__((noinline)) void add_any_string(struct bytes *out, struct slice s)
{
    const uint8_t *p = s.p;
    const uint8_t *stop = slice_end(s);
    bytes_add_u8(out, '"');
    while (p < stop) {
        const uint8_t *plain = p;
        p = json_scan_plain(s.p, p, stop);
        bytes_add(out, plain, (size_t)(p - plain));
        if (p == stop)
            break;
        if (*p < 0x80) {
            add_escaped(out, *p++);
            continue;
        }
        size_t n = utf8_sequence(p, stop);
        if (n > 0)
            bytes_add(out, p, n);
        else
            bytes_add_str(out, UTF8_REPLACEMENT);
        p += n > 0 ? n : 1;
    }
    bytes_add_u8(out, '"');
}

/* Is each byte printable ASCII, and neither a quote nor a backslash? A subtraction borrows only
 * from a byte that is not. */
static inline bool is_plain_word(uint64_t word)
{
    const uint64_t ones = 0x0101010101010101U;
    return ((word | (word - ones * ' ') | ((word ^ ones * '"') - ones) |
             ((word ^ ones * '\\') - ones)) &
            ones * 0x80) == 0;
}

/* Copies a text in words, of which the last may overlap. False: it may need escapes. */
static inline bool copy_plain(uint8_t *to, struct slice s)
{
    uint64_t word = 0x2020202020202020U;
    uint32_t first, last;
    if (s.n >= sizeof word) {
        for (size_t i = 0; i < s.n - sizeof word; i += sizeof word) {
            memcpy(&word, s.p + i, sizeof word);
            memcpy(to + i, &word, sizeof word);
            if (!is_plain_word(word))
                return false;
        }
        memcpy(&word, s.p + s.n - sizeof word, sizeof word);
        memcpy(to + s.n - sizeof word, &word, sizeof word);
    } else if (s.n >= sizeof first) {
        memcpy(&first, s.p, sizeof first);
        memcpy(&last, s.p + s.n - sizeof last, sizeof last);
        memcpy(to, &first, sizeof first);
        memcpy(to + s.n - sizeof last, &last, sizeof last);
        word = (uint64_t)first << 32 | last;
    } else {
        for (size_t i = 0; i < s.n; i++) {
            to[i] = s.p[i];
            word = word << 8 | s.p[i];
        }
    }
    return is_plain_word(word);
}

static void add_string(struct bytes *out, struct slice s)
{
    uint8_t *to = room(out, s.n + 2);
    if (!copy_plain(to + 1, s)) {
        add_any_string(out, s);
        return;
    }
    to[0] = to[s.n + 1] = '"';
    out->n += s.n + 2;
}

void json_name_slice(struct json_writer *w, struct slice name)
{
    ASSERT(w->depth > 0 && !w->after_name);
    before_value(w);
    add_string(w->out, name);
    add_byte(w->out, ':');
    w->after_name = true;
}

void json_name(struct json_writer *w, const char *name)
{
    json_name_slice(w, slice_str(name));
}

void json_put_string(struct json_writer *w, struct slice s)
{
    before_value(w);
    add_string(w->out, s);
}

void json_put_cstr(struct json_writer *w, const char *s)
{
    if (s == NULL)
        json_put_null(w);
    else
        json_put_string(w, slice_str(s));
}

void json_put_base64(struct json_writer *w, struct slice in)
{
    before_value(w);
    add_byte(w->out, '"');
    base64_add(w->out, in);
    add_byte(w->out, '"');
}

void json_put_int(struct json_writer *w, int64_t v)
{
    before_value(w);
    w->out->n += number_write_signed(v, (char *)room(w->out, NUMBER_TEXT_SIZE));
}

void json_put_double(struct json_writer *w, double v)
{
    if (!isfinite(v)) { /* JSON has no word for it */
        json_put_null(w);
        return;
    }
    before_value(w);
    w->out->n += number_write_double(v, (char *)room(w->out, NUMBER_TEXT_SIZE));
}

void json_put_bool(struct json_writer *w, bool v)
{
    before_value(w);
    bytes_add_str(w->out, v ? "true" : "false");
}

void json_put_null(struct json_writer *w)
{
    before_value(w);
    bytes_add_str(w->out, "null");
}

void json_member_int(struct json_writer *w, const char *name, int64_t v)
{
    json_name(w, name);
    json_put_int(w, v);
}

void json_member_time(struct json_writer *w, const char *name, int64_t ms)
{
    json_member_cstr(w, name, TIME_TEXT(ms));
}

void json_member_time_if(struct json_writer *w, const char *name, bool known, int64_t ms)
{
    json_member_cstr(w, name, known ? TIME_TEXT(ms) : NULL);
}

void json_member_known(struct json_writer *w, const char *name, int64_t v)
{
    json_name(w, name);
    if (v < 0)
        json_put_null(w);
    else
        json_put_int(w, v);
}

void json_member_bool(struct json_writer *w, const char *name, bool v)
{
    json_name(w, name);
    json_put_bool(w, v);
}

void json_member_cstr(struct json_writer *w, const char *name, const char *s)
{
    json_name(w, name);
    json_put_cstr(w, s);
}

void json_member_text(struct json_writer *w, const char *name, struct slice s)
{
    json_name(w, name);
    if (s.n)
        json_put_string(w, s);
    else
        json_put_null(w);
}

void json_put_raw(struct json_writer *w, struct slice json)
{
    before_value(w);
    bytes_add_slice(w->out, json);
}

enum { BLOCK_BYTES = 16 };

/* Copies whole blocks until one has a backslash or something to remove. Returns their size. */
static size_t copy_compact(struct slice json, uint8_t *to, bool *in_string)
{
    size_t i = 0;
#if defined(__SSE2__)
    unsigned inside = *in_string ? 0xffff : 0;
    for (; json.n - i >= BLOCK_BYTES; i += BLOCK_BYTES) {
        __m128i v = _mm_loadu_si128((const __m128i *)(const void *)(json.p + i));
        __m128i space = _mm_cmpeq_epi8(v, _mm_min_epu8(v, _mm_set1_epi8(' ')));
        __m128i slash = _mm_cmpeq_epi8(v, _mm_set1_epi8('\\'));
        unsigned quoted = (unsigned)_mm_movemask_epi8(_mm_cmpeq_epi8(v, _mm_set1_epi8('"')));
        quoted ^= quoted << 1; /* each bit becomes the parity of the quotes up to it */
        quoted ^= quoted << 2;
        quoted ^= quoted << 4;
        quoted ^= quoted << 8;
        quoted ^= inside;
        if (((unsigned)_mm_movemask_epi8(space) & ~quoted) | (unsigned)_mm_movemask_epi8(slash))
            break;
        _mm_storeu_si128((__m128i *)(void *)(to + i), v);
        inside = quoted & 0x8000 ? 0xffff : 0;
    }
    *in_string = inside != 0;
#else
    (void)json, (void)to, (void)in_string;
#endif
    return i;
}

void json_squeeze(struct slice json, struct bytes *out)
{
    bool in_string = false;
    if (json.n == 0)
        return;
    uint8_t *to = room(out, json.n);
    for (size_t i = 0; i < json.n;) {
        size_t copied = copy_compact(slice_from(json, i), to, &in_string);
        to += copied;
        i += copied;
        for (size_t end = min_u64(i + BLOCK_BYTES, json.n); i < end; i++) {
            uint8_t c = json.p[i];
            in_string ^= c == '"';
            if (in_string && c == '\\' && i + 1 < json.n)
                *to++ = json.p[i++];
            if (in_string || (c != ' ' && c != '\n' && c != '\r' && c != '\t'))
                *to++ = json.p[i];
        }
    }
    out->n = (size_t)(to - out->p);
}

void json_member_string(struct json_writer *w, const char *name, struct slice s)
{
    json_name(w, name);
    json_put_string(w, s);
}

void json_member_hex(struct json_writer *w, const char *name, const void *p, size_t n)
{
    struct bytes text = {0};
    hex_add(&text, slice_of(p, n));
    json_member_string(w, name, bytes_slice(&text));
    bytes_free(&text);
}

void json_member_base64url(struct json_writer *w, const char *name, const void *p, size_t n)
{
    struct bytes text = {0};
    base64url_add(&text, slice_of(p, n));
    json_member_string(w, name, bytes_slice(&text));
    bytes_free(&text);
}

void json_member_string_if(struct json_writer *w, const char *name, bool known, struct slice s)
{
    json_name(w, name);
    if (known)
        json_put_string(w, s);
    else
        json_put_null(w);
}

void json_member_seconds(struct json_writer *w, const char *name, int64_t ms)
{
    json_name(w, name);
    if (ms < 0)
        json_put_null(w);
    else
        json_put_double(w, (double)ms / 1000);
}
