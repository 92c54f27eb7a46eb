#include "objectstore/s3/credential_sources.h"

#include "base/arena.h"
#include "base/codec.h"
#include "base/json.h"
#include "os/command.h"

/* Empty if the member is absent or no string. */
static struct slice text_member(const struct json_doc *doc, const char *name, struct arena *a)
{
    uint32_t i = json_get(doc, 0, name);
    return i != JSON_NONE && json_type(doc, i) == JSON_STRING ? json_string(doc, i, a) : SLICE_NULL;
}

/* NULL, or what is wrong with the object. */
static const char *take_members(const struct json_doc *doc, struct arena *a, struct s3_keys *keys)
{
    uint32_t version = json_get(doc, 0, "Version"), expiration = json_get(doc, 0, "Expiration");
    int64_t number = 0, expires_ms = 0;
    if (version == JSON_NONE || !json_int64(doc, version, &number) || number != 1)
        return "does not have \"Version\": 1";
    if (expiration != JSON_NONE && json_type(doc, expiration) != JSON_NULL &&
        (!time_parse(text_member(doc, "Expiration", a), &expires_ms) || expires_ms <= 0))
        return "has an Expiration that is not a time such as 2030-01-31T12:00:00Z";
    if (!s3_keys_set(keys, text_member(doc, "AccessKeyId", a),
                     text_member(doc, "SecretAccessKey", a), text_member(doc, "SessionToken", a)))
        return "lacks AccessKeyId or SecretAccessKey, or has a control character in a value";
    keys->expires_ms = expires_ms;
    return NULL;
}

int s3_command_parse(struct slice output, struct s3_keys *keys, struct err *err)
{
    struct json_doc doc = {0};
    struct arena arena;
    struct err ignored;
    arena_init(&arena, 0);
    const char *fault =
        json_parse(&doc, output, NULL, &ignored) != 0 || json_type(&doc, 0) != JSON_OBJECT
            ? "is not a JSON object"
            : take_members(&doc, &arena, keys);
    json_free(&doc);
    arena_free(&arena);
    return fault != NULL
               ? err_set(err, ERR_DENIED, "the output of the credentials command %s", fault)
               : 0;
}

int s3_command_run(const char *command, int timeout_ms, bool (*stopped)(void *arg), void *arg,
                   struct s3_keys *keys, struct err *err)
{
    const struct secret_command run = {.text = command,
                                       .what = "the credentials command",
                                       .timeout_ms = timeout_ms,
                                       .output_max_bytes = S3_COMMAND_OUTPUT_BYTES,
                                       .stopped = stopped,
                                       .arg = arg};
    struct bytes output = {0};
    int rc = secret_command_run(&run, &output, err);
    if (rc == 0)
        rc = s3_command_parse(bytes_slice(&output), keys, err);
    s3_secret_free(&output);
    return rc;
}
