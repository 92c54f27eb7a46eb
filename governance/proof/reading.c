#include "proof/reading.h"

#include "base/codec.h"
#include "base/json_value.h"

#include <stdio.h>

enum { SHOWN_MAX_BYTES = 200, SENTENCE_MAX_BYTES = 2048 };

void proof_say(struct bytes *to, const char *fmt, ...)
{
    char text[SENTENCE_MAX_BYTES];
    va_list ap;
    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap);
    va_end(ap);
    for (const unsigned char *c = (const unsigned char *)text; *c != '\0'; c++) {
        if (*c >= 0x20 && *c < 0x7f)
            bytes_add_u8(to, *c);
        else
            bytes_printf(to, "\\x%02x", *c);
    }
    bytes_add_u8(to, '\n');
}

static const char *text_in(struct reading *x, const struct json_doc *doc, uint32_t object,
                           const char *name)
{
    struct slice s = json_get_string(doc, object, name, x->arena);
    return s.n > 0 ? arena_strdup(x->arena, s) : "";
}

const char *reading_text(struct reading *x, uint32_t object, const char *name)
{
    return text_in(x, &x->doc, object, name);
}

const char *reading_entry_text(struct reading *x, uint32_t object, const char *name)
{
    return text_in(x, &x->entry, object, name);
}

const char *reading_time(struct reading *x, int64_t ms)
{
    char *text = arena_alloc(x->arena, TIME_TEXT_SIZE);
    time_text(ms, text);
    return text;
}

/* A writer's text must not pass for a part of the sentence. */
static const char *quoted(struct reading *x, struct slice s)
{
    char *text = arena_alloc(x->arena, 2 * s.n + 3), *to = text;
    *to++ = '\'';
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] == '\'' || s.p[i] == '\\')
            *to++ = '\\';
        *to++ = (char)s.p[i];
    }
    memcpy(to, "'", 2);
    return text;
}

const char *reading_quote(struct reading *x, struct slice s)
{
    if (s.p == NULL || s.n == 0)
        return s.p == NULL ? "null" : "empty";
    if (!utf8_valid(s) || memchr(s.p, 0, s.n) != NULL)
        return arena_printf(x->arena, "%zu bytes of binary data", s.n);
    if (s.n <= SHOWN_MAX_BYTES)
        return quoted(x, s);
    return arena_printf(x->arena, "%s... (%zu bytes)", quoted(x, slice_of(s.p, SHOWN_MAX_BYTES)),
                        s.n);
}

struct judge_record reading_record(const struct reading *x)
{
    const struct sign_record *r = &x->stored.r;
    struct judge_record out = {
        r->key, r->value, r->headers, r->headers_n, x->stored.timestamp_ms, r->key.n + r->value.n};
    for (size_t i = 0; i < r->headers_n; i++)
        out.size_bytes += r->headers[i].name.n + r->headers[i].value.n;
    return out;
}
