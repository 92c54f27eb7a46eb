#include "policy/attachments.h"

#include "base/codec.h"
#include "base/percent.h"
#include "base/uri_parts.h"
#include "policy/plan_code.h"

#include <stdio.h>
#include <stdlib.h>

enum { HEX_DIGITS = 2 * ATTACHMENT_DIGEST_BYTES };

int attachment_compare(const void *a, const void *b)
{
    return memcmp(a, b, ATTACHMENT_DIGEST_BYTES);
}

bool attachment_store_name(struct slice name, struct slice *of)
{
    size_t n = sizeof ATTACHMENT_STORE_SUFFIX - 1;
    if (name.n <= n || !slice_eq_str(slice_from(name, name.n - n), ATTACHMENT_STORE_SUFFIX))
        return false;
    *of = slice_of(name.p, name.n - n);
    return true;
}

/* ---- references ---- */

struct slice attachment_next(struct slice *list)
{
    const uint8_t *comma = slice_find(*list, ',');
    struct slice item = comma ? slice_of(list->p, (size_t)(comma - list->p)) : *list;
    *list = comma ? slice_from(*list, item.n + 1) : SLICE_NULL;
    while (item.n > 0 && item.p[0] == ' ')
        item = slice_from(item, 1);
    while (item.n > 0 && item.p[item.n - 1] == ' ')
        item.n--;
    return item;
}

bool attachment_parse(struct slice text, struct attachment *out)
{
    const struct slice fragment = SLICE_LIT("#sha256=");
    size_t n = 0;
    if (text.n < HEX_DIGITS)
        return false;
    struct slice head = slice_of(text.p, text.n - HEX_DIGITS);
    out->url = SLICE_NULL;
    if (head.n > fragment.n && slice_eq(slice_from(head, head.n - fragment.n), fragment))
        out->url = slice_of(head.p, head.n - fragment.n);
    else if (head.n > 0 && !slice_eq_str(head, "sha256:"))
        return false;
    return hex_get(slice_from(text, head.n), out->sha256, sizeof out->sha256, &n);
}

/* ---- URLs ---- */

/* Could a server that decodes this escape, once or repeatedly, see a dot or a separator? `s`
 * begins at the percent sign. 0xc0 and 0xc1 begin overlong UTF-8 forms of ASCII characters. */
static bool is_unsafe_escape(struct slice s)
{
    int c = percent_escape_at(s, 0);
    if (c < 0)
        return true;
    /* A decoded percent sign forms a new escape with the two bytes that follow it. */
    for (size_t at = PERCENT_ESCAPE_BYTES; c == '%' && at + 2 <= s.n; at += 2) {
        const uint8_t again[] = {'%', s.p[at], s.p[at + 1]};
        c = percent_escape_at(slice_of(again, sizeof again), 0);
    }
    return (c >= 0 && c < ' ') || c == '.' || c == '/' || c == '\\' || c == 0xc0 || c == 0xc1;
}

/* Servers disagree about how to normalize a URL, so one that needs normalizing is rejected. Some
 * ignore what follows ".." in a segment, as in "..;". Returns the reason, or NULL. */
static const char *url_fault(struct slice url)
{
    bool in_query = false;
    if (url.n > ATTACHMENT_URL_MAX)
        return "is longer than 4096 bytes";
    for (size_t i = 0; i < url.n; i++) {
        uint8_t c = url.p[i];
        if (c <= ' ' || c > '~' || strchr("\\#,\"<>^`{|}", c))
            return "has a character that must be percent-encoded";
        in_query |= c == '?';
        if (in_query)
            continue;
        if (c == '%' && is_unsafe_escape(slice_from(url, i)))
            return "has an invalid escape, or an escaped dot, slash or control character";
        if (slice_starts(slice_from(url, i), SLICE_LIT("/.")) &&
            (i + 2 == url.n || strchr("./?;", url.p[i + 2])))
            return "has a path segment that is \".\" or begins with \"..\"";
    }
    return NULL;
}

/* A prefix ends with a slash, so that it matches neither a longer host name nor a longer name of a
 * bucket or directory. */
static const char *prefix_fault(struct slice prefix)
{
    struct uri_parts u = uri_parse(prefix);
    bool has_capitals = false;
    for (size_t i = 0; i < u.scheme.n; i++)
        has_capitals |= u.scheme.p[i] >= 'A' && u.scheme.p[i] <= 'Z';
    if (u.scheme.n == 0 || has_capitals || u.authority.p == NULL)
        return "must be a URL with a lowercase scheme, such as https://files.example.com/shop/";
    if (u.authority.n == 0)
        return "must have a host or bucket";
    if (u.query.p != NULL || slice_find(prefix, '*'))
        return "must not have a query or a wildcard";
    if (prefix.p[prefix.n - 1] != '/')
        return "must end with a slash";
    if (slice_find(u.authority, '@'))
        return "must not have a user name or password";
    return url_fault(prefix);
}

void attachments_check(struct document_errors *errors, const struct contract *c)
{
    for (size_t i = 0; i < c->attachments.prefixes.n; i++) {
        const char *fault = prefix_fault(c->attachments.prefixes.item[i]);
        char pointer[48];
        (void)snprintf(pointer, sizeof pointer, "/attachments/prefixes/%zu", i);
        if (fault)
            document_errors_add(errors, VIOLATION_VALUE_INVALID, pointer, "%s", fault);
    }
    if (c->attachments.unused_ms >= 0 && !attachments_are_stored(c))
        document_errors_add(errors, VIOLATION_VALUE_INVALID, "/attachments/unused",
                            "has no meaning without attachments.max_size");
}

/* ---- records ---- */

static bool reject(struct verdict *out, enum verdict_code code, const char *rule, const char *fmt,
                   ...) __attribute__((format(printf, 4, 5)));

static bool reject(struct verdict *out, enum verdict_code code, const char *rule, const char *fmt,
                   ...)
{
    va_list ap;
    out->code = code;
    (void)snprintf(out->rule, sizeof out->rule, "%s", rule);
    (void)snprintf(out->path, sizeof out->path, ATTACHMENT_HEADER);
    va_start(ap, fmt);
    (void)vsnprintf(out->detail, sizeof out->detail, fmt, ap);
    va_end(ap);
    return false;
}

/* The verdict does not quote the URL, whose query may hold a credential. */
static bool validate_url(const struct contract *c, struct slice url, struct verdict *out)
{
    const struct name_list *prefixes = &c->attachments.prefixes;
    const char *fault = url_fault(url);
    if (fault)
        return reject(out, VERDICT_OBJECT_NOT_ALLOWED, "attachments.prefixes", "the URL %s", fault);
    for (size_t i = 0; i < prefixes->n; i++)
        if (slice_starts(url, prefixes->item[i]))
            return true;
    return reject(out, VERDICT_OBJECT_NOT_ALLOWED, "attachments.prefixes",
                  "the URL does not begin with a prefix that the contract allows");
}

static bool validate_one(const struct contract *c, struct slice text, struct slice missing,
                         struct verdict *out)
{
    struct attachment a;
    if (!attachment_parse(text, &a))
        return reject(out, VERDICT_OBJECT_INVALID, "attachments",
                      "a reference is sha256:DIGEST or URL#sha256=DIGEST, with 64 hex digits; a "
                      "comma in a URL is written as %%2C");
    if (a.url.p)
        return validate_url(c, a.url, out);
    if (!attachments_are_stored(c))
        return reject(out, VERDICT_OBJECT_NOT_ALLOWED, "attachments.max_size",
                      "the contract allows only objects in external stores");
    if (missing.n > 0 && bsearch(a.sha256, missing.p, missing.n / ATTACHMENT_DIGEST_BYTES,
                                 ATTACHMENT_DIGEST_BYTES, attachment_compare))
        return reject(out, VERDICT_OBJECT_MISSING, "attachments",
                      "the topic has no object %.*s; upload it first", SLICE_FMT(text));
    return true;
}

bool attachments_validate(const struct contract *c, struct slice value, struct slice missing,
                          size_t *count, struct verdict *out)
{
    do {
        if (++*count > ATTACHMENTS_PER_RECORD_MAX)
            return reject(out, VERDICT_OBJECT_INVALID, "attachments",
                          "a record may name at most %d objects", ATTACHMENTS_PER_RECORD_MAX);
        if (!validate_one(c, attachment_next(&value), missing, out))
            return false;
    } while (value.p);
    return true;
}
