#include "cli/applications/client_files.h"

#include "base/codec.h"
#include "httpclient/authority.h"
#include "os/files.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { CLIENT_SECRET_MAX_BYTES = 4096, CLIENT_PEM_MAX_BYTES = 4 << 20 };

static const char *move_to_arena(struct bytes *text, struct arena *a)
{
    const char *kept = arena_strdup(a, slice_str(bytes_cstr(text)));
    explicit_bzero(text->p, text->cap);
    bytes_free(text);
    return kept;
}

int client_files_secret(const struct cli *c, const char *option, struct arena *a, const char **out)
{
    const char *path = cli_value(c, option);
    struct bytes text = {0};
    struct err err = {0};
    *out = NULL;
    if (!path)
        return 0;
    int rc = file_read_text(path, CLIENT_SECRET_MAX_BYTES, &text, &err);
    while (text.n && (text.p[text.n - 1] == '\n' || text.p[text.n - 1] == '\r'))
        text.n--;
    struct slice line = bytes_slice(&text);
    bool is_line = line.n && !slice_find(line, '\n');
    *out = move_to_arena(&text, a);
    if (rc)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    return is_line ? 0 : cli_fail(CLI_USAGE, "%s must contain one line of UTF-8 text", path);
}

int client_files_authorities(const char *path, struct arena *a, const char **pem)
{
    struct keyfile file = {0};
    struct bytes text = {0};
    struct err err = {0};
    int rc = keyfile_read(path, KEYFILE_CERTIFICATES, NULL, &file, &err);
    for (int i = 0; !rc && i < sk_X509_num(file.certificates); i++)
        authority_add_certificate(sk_X509_value(file.certificates, i), &text);
    keyfile_free(&file);
    *pem = move_to_arena(&text, a);
    return rc ? cli_fail(CLI_USAGE, "%s", err.msg) : 0;
}

bool client_files_contains(const char *path, const char *text)
{
    struct bytes all = {0};
    struct stat status;
    struct err unused;
    bool found = stat(path, &status) == 0 && S_ISREG(status.st_mode) &&
                 file_read(path, CLIENT_PEM_MAX_BYTES, &all, &unused) == 0 &&
                 strstr(bytes_cstr(&all), text);
    if (all.p)
        explicit_bzero(all.p, all.cap);
    bytes_free(&all);
    return found;
}

/* Symbolic links stay, because they often point to the current version of a certificate. */
const char *client_files_absolute(const char *path, struct arena *a)
{
    char here[PATH_MAX];
    if (*path == '/' || !getcwd(here, sizeof here))
        return path;
    return arena_printf(a, "%s/%s", strcmp(here, "/") == 0 ? "" : here, path);
}

/* Appends the chain in the order in which clients present it. */
static int add_ordered_chain(const struct keyfile *chain, EVP_PKEY *key, struct bytes *pem,
                             struct err *err)
{
    STACK_OF(X509) *rest = NULL;
    SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
    int rc = ctx ? keyfile_present(ctx, chain->certificates, key, err)
                 : err_set(err, ERR_IO, "TLS cannot be used");
    if (!rc) {
        authority_add_certificate(SSL_CTX_get0_certificate(ctx), pem);
        (void)SSL_CTX_get0_chain_certs(ctx, &rest);
    }
    for (int i = 0; i < sk_X509_num(rest); i++)
        authority_add_certificate(sk_X509_value(rest, i), pem);
    SSL_CTX_free(ctx);
    return rc;
}

int client_files_identity(const struct cli *c, bool in_one_file, struct arena *a,
                          struct client_identity *out)
{
    const char *chain_path = cli_value(c, "certificate");
    const char *key_path = cli_value(c, "key") ? cli_value(c, "key") : chain_path;
    const struct keyfile_password password = {cli_value(c, "key-password-file"),
                                              "--key-password-file"};
    struct keyfile chain = {0}, key = {0};
    struct bytes chain_pem = {0}, key_pem = {0};
    struct err err = {0};
    int rc = keyfile_read(chain_path, KEYFILE_CERTIFICATES, &password, &chain, &err);
    if (!rc)
        rc = keyfile_read(key_path, KEYFILE_KEY, &password, &key, &err);
    if (!rc)
        rc = add_ordered_chain(&chain, key.key, &chain_pem, &err);
    if (!rc)
        authority_add_key(key.key, &key_pem);
    keyfile_free(&chain);
    keyfile_free(&key);
    const char *chain_text = move_to_arena(&chain_pem, a), *key_text = move_to_arena(&key_pem, a);
    if (rc)
        return cli_fail(CLI_USAGE, "%s", err.msg);
    bool has_plain_key = client_files_contains(key_path, "-----BEGIN PRIVATE KEY-----") ||
                         (!in_one_file && client_files_contains(key_path, " PRIVATE KEY-----") &&
                          !client_files_contains(key_path, "ENCRYPTED"));
    bool is_usable = has_plain_key && client_files_contains(chain_path, chain_text) &&
                     (!in_one_file || strcmp(chain_path, key_path) == 0);
    *out = (struct client_identity){
        .certificate_file = client_files_absolute(chain_path, a),
        .key_file = client_files_absolute(key_path, a),
        .converted = is_usable ? NULL : arena_printf(a, "%s%s", key_text, chain_text)};
    return 0;
}

int client_files_write(const char *path, struct slice text, struct arena *a)
{
    struct stat status;
    if (lstat(path, &status) == 0 && !S_ISREG(status.st_mode))
        return cli_fail(CLI_USAGE, "%s is not a regular file", path);
    char *temporary = arena_printf(a, "%s.XXXXXX", path);
    int fd = mkstemp(temporary); /* with mode 0600 */
    bool written =
        fd >= 0 && file_write_all(fd, text) && fsync(fd) == 0 && rename(temporary, path) == 0;
    int error = errno;
    if (fd >= 0)
        (void)close(fd);
    if (fd >= 0 && !written)
        (void)unlink(temporary);
    return written ? 0 : cli_fail(CLI_REFUSED, "cannot write %s: %s", path, strerror(error));
}
