#include "objectstore/s3/keys.h"

#include "base/mem.h"

static bool is_printable(struct slice s)
{
    for (size_t i = 0; i < s.n; i++)
        if (s.p[i] < ' ' || s.p[i] == 0x7f)
            return false;
    return true;
}

static char *copy_of(struct slice s)
{
    return s.n > 0 ? mem_strndup((const char *)s.p, s.n) : NULL;
}

bool s3_keys_set(struct s3_keys *keys, struct slice access_key, struct slice secret_key,
                 struct slice session_token)
{
    if (access_key.n == 0 || secret_key.n == 0 || !is_printable(access_key) ||
        !is_printable(secret_key) || !is_printable(session_token))
        return false;
    s3_keys_clear(keys);
    *keys = (struct s3_keys){.access_key = copy_of(access_key),
                             .secret_key = copy_of(secret_key),
                             .session_token = copy_of(session_token)};
    return true;
}

void s3_keys_copy(struct s3_keys *to, const struct s3_keys *from)
{
    s3_keys_clear(to);
    *to = (struct s3_keys){.access_key = copy_of(slice_str(from->access_key)),
                           .secret_key = copy_of(slice_str(from->secret_key)),
                           .session_token = copy_of(slice_str(from->session_token)),
                           .expires_ms = from->expires_ms};
}

bool s3_keys_equal(const struct s3_keys *a, const struct s3_keys *b)
{
    return slice_eq_str(slice_str(a->access_key), b->access_key) &&
           slice_eq_str(slice_str(a->secret_key), b->secret_key) &&
           slice_eq_str(slice_str(a->session_token), b->session_token);
}

static void wipe(char *text)
{
    if (text != NULL)
        explicit_bzero(text, strlen(text));
    mem_free(text);
}

void s3_keys_clear(struct s3_keys *keys)
{
    wipe(keys->access_key);
    wipe(keys->secret_key);
    wipe(keys->session_token);
    *keys = (struct s3_keys){0};
}

struct outgoing_s3 s3_keys_for_signing(const struct s3_keys *keys, const char *region)
{
    return (struct outgoing_s3){.access_key = keys->access_key,
                                .secret_key = keys->secret_key,
                                .region = region,
                                .session_token = keys->session_token};
}

void s3_secret_free(struct bytes *secret)
{
    if (secret->p != NULL)
        explicit_bzero(secret->p, secret->cap);
    bytes_free(secret);
}
