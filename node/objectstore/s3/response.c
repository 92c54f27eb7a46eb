#include "objectstore/s3/response.h"

#include "base/codec.h"

#include <stdio.h>

enum { TAG_BYTES = 64, REFERENCE_MAX_BYTES = 10, CODE_POINT_MAX = 0x10ffff };

static const uint8_t *find(struct slice s, const char *text)
{
    return s.n > 0 ? memmem(s.p, s.n, text, strlen(text)) : NULL;
}

bool s3_xml_next(struct slice *rest, const char *name, struct slice *content)
{
    char open[TAG_BYTES], close[TAG_BYTES];
    (void)snprintf(open, sizeof open, "<%s", name);
    (void)snprintf(close, sizeof close, "</%s>", name);
    struct slice s = *rest;
    do { /* skips longer names */
        const uint8_t *start = find(s, open);
        if (start == NULL)
            return false;
        s = slice_from(s, (size_t)(start - s.p) + strlen(open));
    } while (s.n > 0 && s.p[0] > ' ' && s.p[0] != '>' && s.p[0] != '/');
    const uint8_t *tag_end = slice_find(s, '>');
    if (tag_end == NULL)
        return false;
    s = slice_from(s, (size_t)(tag_end + 1 - s.p));
    bool is_empty = tag_end[-1] == '/';
    const uint8_t *end = is_empty ? s.p : find(s, close);
    if (end == NULL)
        return false;
    *content = slice_of(s.p, (size_t)(end - s.p));
    *rest = slice_from(s, content->n + (is_empty ? 0 : strlen(close)));
    return true;
}

/* `name` is what stands between '&' and ';'. Negative: it is not a reference. */
static int64_t code_point_of(struct slice name)
{
    static const char *const names[] = {"amp", "lt", "gt", "quot", "apos"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (slice_eq_str(name, names[i]))
            return "&<>\"'"[i];
    if (!slice_take(&name, "#x"))
        return slice_take(&name, "#") ? slice_to_int(name, CODE_POINT_MAX) : -1;
    int64_t value = 0;
    for (size_t i = 0; i < name.n; i++) {
        if (hex_digit(name.p[i]) < 0)
            return -1;
        value = 16 * value + hex_digit(name.p[i]);
    }
    return name.n > 0 && value <= CODE_POINT_MAX ? value : -1;
}

bool s3_xml_text(struct slice xml, const char *name, struct bytes *out)
{
    struct slice text;
    bytes_clear(out);
    if (!s3_xml_next(&xml, name, &text))
        return false;
    while (text.n > 0) {
        struct slice head =
            slice_of(text.p, text.n < REFERENCE_MAX_BYTES ? text.n : REFERENCE_MAX_BYTES);
        const uint8_t *end = text.p[0] == '&' ? slice_find(head, ';') : NULL;
        int64_t c =
            end != NULL ? code_point_of(slice_of(text.p + 1, (size_t)(end - text.p) - 1)) : -1;
        uint8_t encoded[4] = {text.p[0]};
        bytes_add(out, encoded, c >= 0 ? utf8_put(encoded, (uint32_t)c) : 1);
        text = slice_from(text, c >= 0 ? (size_t)(end - text.p) + 1 : 1);
    }
    return true;
}

static void printable_text(struct slice xml, const char *name, char *out, size_t cap)
{
    struct bytes text = {0};
    size_t n = 0;
    (void)s3_xml_text(xml, name, &text);
    for (; n < text.n && n < cap - 1; n++)
        out[n] = (char)(text.p[n] < ' ' ? ' ' : text.p[n] < 0x7f ? text.p[n] : '?');
    out[n] = '\0';
    bytes_free(&text);
}

void s3_error_parse(struct s3_error *e, int status, struct slice body)
{
    e->status = status;
    printable_text(body, "Code", e->code, sizeof e->code);
    printable_text(body, "Message", e->message, sizeof e->message);
}

bool s3_error_is(const struct s3_error *e, const char *code)
{
    return strcmp(e->code, code) == 0;
}

bool s3_error_is_transient(const struct s3_error *e)
{
    static const char *const codes[] = {"RequestTimeout", "IncompleteBody", "SlowDown",
                                        "OperationAborted", "ConditionalRequestConflict"};
    for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
        if (s3_error_is(e, codes[i]))
            return true;
    return e->status >= 500 || e->status == 429 || e->status == 408;
}

bool s3_error_is_wrong_region(const struct s3_error *e)
{
    return e->status == 301 || s3_error_is(e, "AuthorizationHeaderMalformed");
}

bool s3_listing_parse(struct slice body, void (*key)(void *arg, struct slice key), void *arg,
                      struct bytes *continuation)
{
    struct slice listing, entry;
    struct bytes text = {0};
    bytes_clear(continuation);
    if (!s3_xml_next(&body, "ListBucketResult", &listing))
        return false;
    bool ok = true;
    if (s3_xml_text(listing, "IsTruncated", &text) && slice_eq_str(bytes_slice(&text), "true"))
        ok = s3_xml_text(listing, "NextContinuationToken", continuation) && continuation->n > 0;
    while (ok && s3_xml_next(&listing, "Contents", &entry)) {
        ok = s3_xml_text(entry, "Key", &text);
        if (ok)
            key(arg, bytes_slice(&text));
    }
    bytes_free(&text);
    return ok;
}
