#include "base/json_write.h"

#include "base/check.h"
#include "base/codec.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

void json_writer_init(struct json_writer *w, struct bytes *out)
{
    *w = (struct json_writer){.out = out};
}

static void before_value(struct json_writer *w)
{
    if (w->need_comma && !w->after_name)
        bytes_add_u8(w->out, ',');
    w->after_name = false;
    w->need_comma = true;
}

static void begin(struct json_writer *w, char bracket)
{
    before_value(w);
    bytes_add_u8(w->out, (uint8_t)bracket);
    w->depth++;
    w->need_comma = false;
}

static void end(struct json_writer *w, char bracket)
{
    ASSERT(w->depth > 0 && !w->after_name);
    bytes_add_u8(w->out, (uint8_t)bracket);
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

static void add_string(struct bytes *out, struct slice s)
{
    const uint8_t *p = s.p;
    const uint8_t *stop = slice_end(s);
    bytes_reserve(out, s.n + 2);
    bytes_add_u8(out, '"');
    while (p < stop) {
        const uint8_t *plain = p;
        while (p < stop && *p >= 0x20 && *p < 0x80 && *p != '"' && *p != '\\')
            p++;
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

void json_name_slice(struct json_writer *w, struct slice name)
{
    ASSERT(w->depth > 0 && !w->after_name);
    before_value(w);
    add_string(w->out, name);
    bytes_add_u8(w->out, ':');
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

void json_put_int(struct json_writer *w, int64_t v)
{
    before_value(w);
    bytes_printf(w->out, "%" PRId64, v);
}

void json_put_double(struct json_writer *w, double v)
{
    if (!isfinite(v)) { /* JSON has no word for it */
        json_put_null(w);
        return;
    }
    char text[40];
    for (int precision = 15; precision <= 17; precision++) {
        snprintf(text, sizeof text, "%.*g", precision, v);
        if (strtod(text, NULL) == v)
            break;
    }
    before_value(w);
    bytes_add_str(w->out, text);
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

void json_squeeze(struct slice json, struct bytes *out)
{
    bool in_string = false;
    bytes_reserve(out, json.n);
    for (size_t i = 0; i < json.n; i++) {
        uint8_t c = json.p[i];
        if (c == '"')
            in_string = !in_string;
        if (in_string && c == '\\' && i + 1 < json.n)
            out->p[out->n++] = json.p[i++];
        if (in_string || (c != ' ' && c != '\n' && c != '\r' && c != '\t'))
            out->p[out->n++] = json.p[i];
    }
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
