#include "identity/secret_file.h"

#include "base/codec.h"
#include "base/text_encoding.h"
#include "os/files.h"

#include <sodium.h>

enum { FILE_MAX_BYTES = 4096, TOKEN_BYTES = 32 };

static void wipe(struct bytes *b)
{
    if (b->cap > 0)
        sodium_memzero(b->p, b->cap);
    bytes_free(b);
}

int secret_file_line(const char *path, char *out, size_t size, struct err *err)
{
    struct bytes text = {0};
    int rc = file_read_text(path, FILE_MAX_BYTES, &text, err);
    size_t n = strcspn(bytes_cstr(&text), "\r\n");
    if (rc == 0 && (n == 0 || n >= size))
        rc = err_set(err, ERR_INVALID, "%s: the first line is %s", path,
                     n == 0 ? "empty" : "too long");
    if (rc == 0) {
        memcpy(out, text.p, n);
        out[n] = '\0';
    }
    wipe(&text);
    return rc;
}

int secret_file_key(const char *path, uint8_t key[FORMATION_KEY_BYTES], struct err *err)
{
    struct bytes text = {0};
    int rc = file_read(path, FILE_MAX_BYTES, &text, err);
    if (rc == 0) /* the secret may also be random bytes */
        rc = text_decode_if_marked(path, &text, err);
    if (rc == 0)
        rc = formation_key(bytes_slice(&text), key, err);
    wipe(&text);
    return rc == 0 ? 0 : err_wrap(err, "cluster-secret-file");
}

int secret_file_admin_token(const char *path, uint8_t secret[32], struct err *err)
{
    char line[FILE_MAX_BYTES];
    size_t n = 0;
    int rc = secret_file_line(path, line, sizeof line, err);
    if (rc == 0 && (!base64url_get(slice_str(line), secret, TOKEN_BYTES, &n) || n != TOKEN_BYTES))
        rc = err_set(err, ERR_INVALID,
                     "%s must contain 32 random bytes in base64url; create them with: openssl rand "
                     "-base64 32 | tr +/ -_ | tr -d =",
                     path);
    sodium_memzero(line, sizeof line);
    return rc == 0 ? 0 : err_wrap(err, "admin-token-file");
}

int secret_file_admin_digest(const char *path, struct link_bundle *b, struct err *err)
{
    uint8_t secret[TOKEN_BYTES];
    int rc = secret_file_admin_token(path, secret, err);
    if (rc == 0)
        link_bundle_set_admin(b, secret);
    sodium_memzero(secret, sizeof secret);
    return rc;
}
