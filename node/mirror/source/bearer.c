#include "mirror/source/bearer.h"

#include "base/codec.h"
#include "base/json_value.h"

#define SECONDS_MAX 1e11 /* the year 5138 */

/* 0 unless the member is a positive number of seconds. */
static int64_t member_ms(const struct json_doc *doc, const char *name)
{
    uint32_t i = json_get(doc, 0, name);
    double seconds = 0;
    return json_type(doc, i) == JSON_NUMBER && json_double(doc, i, &seconds) && seconds > 0 &&
                   seconds < SECONDS_MAX
               ? (int64_t)(seconds * 1000)
               : 0;
}

static bool parse_object(struct json_doc *doc, struct slice text)
{
    return json_parse(doc, text, NULL, NULL) == 0 && json_type(doc, 0) == JSON_OBJECT;
}

static int64_t claimed_expiry_ms(struct slice token, struct arena *a)
{
    const uint8_t *dot = slice_find(token, '.');
    struct slice rest = dot ? slice_from(token, (size_t)(dot - token.p) + 1) : SLICE_NULL;
    const uint8_t *end = slice_find(rest, '.');
    if (!end)
        return 0;
    struct json_doc doc = {0};
    uint8_t *claims = arena_alloc(a, rest.n);
    size_t n = 0;
    int64_t ms = base64url_get(slice_of(rest.p, (size_t)(end - rest.p)), claims, rest.n, &n) &&
                         parse_object(&doc, slice_of(claims, n))
                     ? member_ms(&doc, "exp")
                     : 0;
    json_free(&doc);
    return ms;
}

/* The b64token of RFC 6750. Anything else could end the SASL message early. */
static bool is_b64token(struct slice s)
{
    for (size_t i = 0; i < s.n; i++) {
        uint8_t c = s.p[i];
        if (((c | ' ') < 'a' || (c | ' ') > 'z') && (c < '0' || c > '9') &&
            !slice_find(SLICE_LIT("-._~+/="), (char)c))
            return false;
    }
    return true;
}

struct bearer bearer_parse(struct slice text, int64_t time_ms, struct arena *a)
{
    struct json_doc doc = {0};
    int64_t lifetime_ms = 0;
    while (text.n > 0 && text.p[0] <= ' ')
        text = slice_from(text, 1);
    while (text.n > 0 && text.p[text.n - 1] <= ' ')
        text.n--;
    if (slice_starts(text, SLICE_LIT("{")) && parse_object(&doc, text)) {
        text = json_get_text(&doc, 0, "access_token", a);
        lifetime_ms = member_ms(&doc, "expires_in");
    }
    json_free(&doc);
    if (!is_b64token(text))
        return (struct bearer){0};
    int64_t expires_ms = claimed_expiry_ms(text, a);
    return (struct bearer){text, expires_ms || !lifetime_ms ? expires_ms : time_ms + lifetime_ms};
}
