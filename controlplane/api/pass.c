/* A call and its answer as bytes, for the way to another node and back:
 *
 *   call    1  method path query correlation_id unused  n (name value)*  body
 *   answer  1  status(2) content_type  n (name value)*  body
 *
 * where every text is a 32-bit length and bytes (big-endian), n is one byte. Answers name their
 * content type and fields by what this room itself writes; anything else is left out. The field
 * CALLER says who asks.
 *
 * Every answer has the empty field LATER. Without it, a node of 0.7.0 would tell its client that
 * the controller runs an older release. */
#include "api/internal.h"

#include "base/codec.h"
#include "registry/registry.h"

#define LATER  "Writ-Later"
#define CALLER "writ-caller"

enum { PASS_FORM = 1, ANSWER_FIELDS_MAX = 6 };

static const char *const passed_names[] = {"if-match",    "if-none-match", "idempotency-key",
                                           "accept",      "user-agent",    "x-writ-reason",
                                           "content-type"};
static const char *const answer_names[] = {
    "ETag",  "Location",       "Catalogue-Version", "Retry-After", "WWW-Authenticate",
    "Allow", "Standby-Version"};
static const char *const content_types[] = {
    "application/json",    "application/problem+json",  "text/plain; version=0.0.4; charset=utf-8",
    REGISTRY_CONTENT_TYPE, REGISTRY_OTHER_CONTENT_TYPE, "application/octet-stream"};

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

/* ---- reading ---- */

struct reader {
    struct slice in;
    size_t at;
    bool ok;
};

static uint64_t get_number(struct reader *r, size_t bytes)
{
    uint64_t v = 0;
    r->ok = r->ok && r->in.n - r->at >= bytes;
    for (size_t i = 0; r->ok && i < bytes; i++)
        v = v << 8 | r->in.p[r->at++];
    return v;
}

static struct slice get_text(struct reader *r)
{
    size_t n = (size_t)get_number(r, 4);
    r->ok = r->ok && r->in.n - r->at >= n;
    if (!r->ok)
        return SLICE_NULL;
    struct slice s = slice_of(r->in.p + r->at, n);
    r->at += n;
    return s;
}

static void put_text(struct bytes *out, struct slice s)
{
    bytes_add_be32(out, (uint32_t)s.n);
    bytes_add_slice(out, s);
}

/* The one of a list that equals the text, or NULL. */
static const char *known_name(const char *const *list, size_t n, struct slice text)
{
    for (size_t i = 0; i < n; i++)
        if (slice_eq_str(text, list[i]))
            return list[i];
    return NULL;
}

/* ---- calls ---- */

static bool reads_only(struct slice method)
{
    return slice_eq_str(method, "GET") || slice_eq_str(method, "HEAD");
}

static void put_caller(struct bytes *out, const struct caller *caller)
{
    char text[CALLER_TEXT_BYTES];
    caller_write(caller, text);
    put_text(out, SLICE_LIT(CALLER));
    put_text(out, slice_str(text));
}

void api_call_encode(const struct api_call *call, const struct caller *caller, struct slice once,
                     struct bytes *out)
{
    bool keyed = !once.p || reads_only(call->method) || api_header(call, "idempotency-key").p;
    bytes_add_u8(out, PASS_FORM);
    put_text(out, call->method);
    put_text(out, call->path);
    put_text(out, call->query);
    put_text(out, call->correlation_id);
    put_text(out, SLICE_NULL);
    size_t count_at = out->n;
    bytes_add_u8(out, 1);
    put_caller(out, caller);
    for (size_t i = 0; i < COUNT(passed_names); i++) {
        struct slice value = api_header(call, passed_names[i]);
        if (!value.p)
            continue;
        put_text(out, slice_str(passed_names[i]));
        put_text(out, value);
        out->p[count_at]++;
    }
    if (!keyed) {
        put_text(out, SLICE_LIT("idempotency-key"));
        put_text(out, once);
        out->p[count_at]++;
    }
    put_text(out, call->body);
}

/* The field CALLER is taken out of the others. */
static bool take_caller(struct api_call *c, struct api_field *field)
{
    size_t n = 0;
    bool ok = true, told = false;
    for (size_t i = 0; i < c->fields_n; i++) {
        if (slice_eq_str(field[i].name, CALLER)) {
            ok = ok && !told && caller_read(field[i].value, &c->caller);
            told = true;
        } else {
            field[n++] = field[i];
        }
    }
    c->fields_n = n;
    return ok;
}

bool api_call_decode(struct slice in, struct api_call *out, struct api_field *field)
{
    struct reader r = {.in = in, .ok = true};
    memset(out, 0, sizeof *out);
    r.ok = get_number(&r, 1) == PASS_FORM;
    out->passed_on = true;
    out->controller = -1;
    out->method = get_text(&r);
    out->path = get_text(&r);
    out->query = get_text(&r);
    out->correlation_id = get_text(&r);
    (void)get_text(&r);
    out->fields_n = (size_t)get_number(&r, 1);
    out->field = field;
    r.ok = r.ok && out->fields_n <= API_PASSED_FIELDS;
    for (size_t i = 0; r.ok && i < out->fields_n; i++) {
        field[i].name = get_text(&r);
        field[i].value = get_text(&r);
    }
    out->body = get_text(&r);
    return r.ok && r.at == in.n && take_caller(out, field);
}

/* ---- answers ---- */

void api_response_encode(const struct api_response *r, struct bytes *out)
{
    bytes_add_u8(out, PASS_FORM);
    bytes_add_be16(out, (uint16_t)r->status);
    put_text(out, slice_str(r->content_type ? r->content_type : ""));
    size_t count_at = out->n;
    bytes_add_u8(out, 0);
    for (size_t i = 0; i < r->fields_n; i++) {
        if (!known_name(answer_names, COUNT(answer_names), slice_str(r->field[i].name)))
            continue;
        put_text(out, slice_str(r->field[i].name));
        put_text(out, slice_str(r->field[i].value));
        out->p[count_at]++;
    }
    put_text(out, SLICE_LIT(LATER));
    put_text(out, SLICE_NULL);
    out->p[count_at]++;
    put_text(out, bytes_slice(&r->body));
}

static void take_field(struct api_response *out, struct slice name, struct slice value)
{
    const char *known = known_name(answer_names, COUNT(answer_names), name);
    size_t room = sizeof out->field[0].value - 1, i = out->fields_n;
    if (!known || value.n > room || i == ANSWER_FIELDS_MAX)
        return;
    out->field[i].name = known;
    memcpy(out->field[i].value, value.p, value.n);
    out->field[i].value[value.n] = 0;
    out->fields_n++;
}

bool api_response_decode(struct slice in, struct api_response *out)
{
    struct reader r = {.in = in, .ok = true};
    memset(out, 0, sizeof *out);
    r.ok = get_number(&r, 1) == PASS_FORM;
    out->status = (int)get_number(&r, 2);
    struct slice type = get_text(&r);
    out->content_type = known_name(content_types, COUNT(content_types), type);
    size_t n = (size_t)get_number(&r, 1);
    for (size_t i = 0; r.ok && i < n; i++) {
        struct slice name = get_text(&r), value = get_text(&r);
        if (r.ok)
            take_field(out, name, value);
    }
    struct slice body = get_text(&r);
    bool good = r.ok && r.at == in.n && out->status >= 200 && out->status <= 599 &&
                (out->content_type || (!type.n && !body.n));
    if (good)
        bytes_add_slice(&out->body, body);
    else
        memset(out, 0, sizeof *out);
    return good;
}
