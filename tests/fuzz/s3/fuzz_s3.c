/* Any bytes as a listing, an error, a response of STS and a credentials file. */
#include "base/check.h"
#include "objectstore/s3/credential_sources.h"
#include "objectstore/s3/web_identity.h"
#include "objectstore/tier/bucket_result.h"
#include "objectstore/tier/names.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_names(const struct tier_op *op)
{
    struct slice rest = buf_bytes(op->body), last = slice_str(op->after);
    ASSERT(rest.n > 0 || !op->has_more);
    for (size_t n = 1; rest.n > 0; n++) {
        struct slice name = slice_of(rest.p, (size_t)(slice_find(rest, '\n') - rest.p));
        ASSERT(n <= TIER_LIST_NAMES && object_name_is_valid(name));
        ASSERT(slice_starts(name, slice_str(op->name)) && slice_cmp(last, name) < 0);
        last = name;
        rest = slice_from(rest, name.n + 1);
    }
}

static void respond(enum tier_op_kind kind, int status, struct slice body)
{
    static const struct s3_address address = {.prefix = "p/", .name = "b/p", .region = "r"};
    struct outgoing_response response = {.status = status, .fields = body};
    struct tier_op op = {
        .kind = kind, .name = "c/", .after = "c/a", .position = 1, .size_bytes = 1};
    struct bytes continuation = {0};
    bytes_add_slice(&response.body, body);
    (void)bucket_result(&address, &response, &op, &continuation);
    for (const char *p = op.message; *p != '\0'; p++)
        ASSERT(*p >= ' ' && *p < 0x7f);
    if (op.body != NULL)
        check_names(&op);
    buf_unref(op.body);
    bytes_free(&response.body);
    bytes_free(&continuation);
}

static void check_keys(struct s3_keys *keys, bool parsed)
{
    ASSERT(parsed == (keys->access_key != NULL) && parsed == (keys->secret_key != NULL));
    ASSERT(!parsed || strpbrk(keys->access_key, "\r\n") == NULL);
    ASSERT(keys->session_token == NULL || strpbrk(keys->session_token, "\r\n") == NULL);
    s3_keys_clear(keys);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct slice text = slice_of(data, size);
    struct s3_keys keys = {0};
    respond(TIER_OP_LIST, 200, text);
    respond(TIER_OP_GET, 206, text);
    respond(TIER_OP_PUT, 400, text);
    respond(TIER_OP_PUT, 200, text);
    check_keys(&keys, s3_command_parse(text, &keys, NULL) == 0);
    check_keys(&keys, s3_web_identity_parse(text, &keys));
    check_keys(&keys, s3_profile_parse(text, "default", &keys, NULL) == 0);
    return 0;
}
