#include "objectstore/s3/credentials.h"

#include "base/backoff.h"
#include "base/mem.h"
#include "objectstore/s3/credential_sources.h"
#include "os/files.h"

enum { FILE_MAX_BYTES = 1 << 20, PAUSE_FIRST_MS = 1000, PAUSE_MAX_MS = 30000 };

static bool take_variables(struct s3_keys *keys)
{
    *keys = (struct s3_keys){.access_key = s3_variable("AWS_ACCESS_KEY_ID", NULL),
                             .secret_key = s3_variable("AWS_SECRET_ACCESS_KEY", NULL),
                             .session_token = s3_variable("AWS_SESSION_TOKEN", NULL)};
    if (keys->access_key != NULL && keys->secret_key != NULL)
        return true;
    s3_keys_clear(keys);
    return false;
}

void s3_credentials_init(struct s3_credentials *c, const char *file, const char *region)
{
    bool has_file = file != NULL && *file != '\0';
    *c = (struct s3_credentials){0};
    if (!has_file && take_variables(&c->keys)) {
        c->source = S3_SOURCE_VARIABLES;
        return;
    }
    c->file = has_file ? mem_strdup(file) : s3_variable("AWS_SHARED_CREDENTIALS_FILE", NULL);
    if (c->file != NULL) {
        c->source = S3_SOURCE_FILE;
        c->profile = s3_variable("AWS_PROFILE", NULL);
    } else if (s3_web_identity_init(&c->identity, region)) {
        c->source = S3_SOURCE_WEB_IDENTITY;
    }
}

void s3_credentials_init_command(struct s3_credentials *c, const char *command)
{
    *c = (struct s3_credentials){.source = S3_SOURCE_COMMAND, .command = mem_strdup(command)};
}

void s3_credentials_free(struct s3_credentials *c)
{
    s3_keys_clear(&c->keys);
    s3_keys_clear(&c->doubtful);
    s3_web_identity_free(&c->identity);
    mem_free(c->file);
    mem_free(c->profile);
    mem_free(c->command);
}

/* A file that is being written can parse: with part of its last value, or without its token. */
static bool is_settled(struct s3_credentials *c, const struct s3_keys *keys, bool ends_line,
                       int64_t now_ms)
{
    bool lacks_token = c->keys.session_token != NULL && keys->session_token == NULL;
    if (c->keys.access_key == NULL || (ends_line && !lacks_token)) {
        s3_keys_clear(&c->doubtful);
        return true;
    }
    if (!s3_keys_equal(keys, &c->doubtful) || now_ms < c->doubtful_since_ms) {
        s3_keys_copy(&c->doubtful, keys);
        c->doubtful_since_ms = now_ms;
    }
    return now_ms - c->doubtful_since_ms >= S3_FILE_SETTLE_MS;
}

/* Compares contents, because a file's times say nothing when a symbolic link is replaced. */
static void read_file(struct s3_credentials *c, int64_t now_ms)
{
    struct bytes text = {0};
    struct s3_keys keys = {0};
    c->failure.code = ERR_OK;
    int rc = file_read_text(c->file, FILE_MAX_BYTES, &text, &c->failure);
    if (rc == 0 && s3_profile_parse(bytes_slice(&text), c->profile != NULL ? c->profile : "default",
                                    &keys, &c->failure) != 0)
        rc = err_wrap(&c->failure, "%s", c->file);
    if (rc != 0) {
        c->failure.code = ERR_DENIED;
        s3_keys_clear(&c->doubtful);
    } else if (is_settled(c, &keys, text.p[text.n - 1] == '\n', now_ms)) {
        s3_keys_copy(&c->keys, &keys);
    }
    s3_keys_clear(&keys);
    s3_secret_free(&text);
}

/* Renews at half the lifetime, which leaves the other half for an outage of the source. */
static void renew_if_due(struct s3_credentials *c, int64_t now_ms)
{
    bool clock_went_back = c->renew_at_ms - now_ms > c->pause_ms;
    if (now_ms < c->renew_at_ms && !clock_went_back)
        return;
    struct s3_keys keys = {0};
    c->failure.code = ERR_OK;
    bool runs_command = c->source == S3_SOURCE_COMMAND;
    int rc = runs_command ? s3_command_run(c->command, S3_COMMAND_MS, c->stopped, c->stopped_arg,
                                           &keys, &c->failure)
                          : s3_web_identity_assume(&c->identity, c->stopped, c->stopped_arg, &keys,
                                                   &c->failure);
    if (rc == 0 && keys.expires_ms != 0 && keys.expires_ms <= now_ms)
        rc = err_set(&c->failure, ERR_DENIED,
                     "the credentials from %s have already expired; check this machine's clock",
                     runs_command ? "the command" : "STS");
    if (rc == 0) {
        s3_keys_copy(&c->keys, &keys);
        c->pause_ms = keys.expires_ms == 0
                          ? S3_COMMAND_AGAIN_MS
                          : max_i64((keys.expires_ms - now_ms) / 2, PAUSE_FIRST_MS);
        c->failures = 0;
    } else {
        c->pause_ms = backoff_after_ms(++c->failures, PAUSE_FIRST_MS, PAUSE_MAX_MS);
    }
    c->renew_at_ms = now_ms + c->pause_ms;
    s3_keys_clear(&keys);
}

int s3_credentials_renew(struct s3_credentials *c, int64_t now_ms, struct err *err)
{
    if (c->source == S3_SOURCE_NONE)
        return err_set(err, ERR_DENIED, "there are no credentials");
    if (c->source == S3_SOURCE_FILE)
        read_file(c, now_ms);
    if (c->source == S3_SOURCE_WEB_IDENTITY || c->source == S3_SOURCE_COMMAND)
        renew_if_due(c, now_ms);
    bool has_expired = c->keys.expires_ms != 0 && c->keys.expires_ms <= now_ms;
    if (c->failure.code == ERR_OK || (c->keys.access_key != NULL && !has_expired))
        return 0;
    *err = c->failure;
    return err->code;
}
