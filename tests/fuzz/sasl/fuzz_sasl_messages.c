/* Logins of any messages. The first byte is the mechanism, and whether credentials are right; the
 * messages are parted by 0xff, which none of them may hold. Nobody gets in without the password. */
#include "base/check.h"
#include "base/codec.h"
#include "sasl/sasl.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_user(const struct sasl *s)
{
    ASSERT(sasl_user_ok(slice_of(s->user, s->user_n)));
    ASSERT(s->user[s->user_n] == 0);
}

/* What the caller does after each step. */
static enum sasl_next go_on(struct sasl *s, enum sasl_next next, bool good, struct bytes *out)
{
    static struct scram_keys keys;
    switch (next) {
    case SASL_LOOK_UP:
        check_user(s);
        scram_keys_of_nobody(&keys, SCRAM_SHA_256, SLICE_LIT("s"), slice_of(s->user, s->user_n));
        return sasl_found(s, &keys, good, SLICE_LIT("0123456789abcdef"), out);
    case SASL_PASSWORD:
        check_user(s);
        ASSERT(s->secret.n > 0 && s->secret.n <= SASL_PASSWORD_MAX);
        return sasl_checked(s, good, SLICE_NULL, out);
    case SASL_TOKEN:
        ASSERT(s->secret.n > 0);
        return sasl_checked(s, good, SLICE_LIT("ann"), out);
    default:
        return next;
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct sasl s;
    struct bytes out = {0};
    if (size == 0)
        return 0;
    bool good = data[0] & 4;
    const uint8_t *p = data + 1, *end = data + size;
    sasl_begin(&s, (enum sasl_mechanism)(data[0] % SASL_MECHANISMS));
    for (int i = 0; i < 4; i++) {
        const uint8_t *stop = p < end ? memchr(p, 0xff, (size_t)(end - p)) : NULL;
        struct slice message = slice_of(p, (size_t)((stop ? stop : end) - p));
        enum sasl_next next = go_on(&s, sasl_take(&s, message, &out), good, &out);
        if (next == SASL_DONE) {
            check_user(&s);
            ASSERT(good && (s.mechanism == SASL_PLAIN || s.mechanism == SASL_OAUTHBEARER));
        }
        ASSERT(next != SASL_FAILED || s.why);
        if (!stop)
            break;
        p = stop + 1;
    }
    sasl_end(&s);
    bytes_free(&out);
    return 0;
}
