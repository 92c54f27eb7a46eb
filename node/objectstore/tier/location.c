#include "objectstore/tier/internal.h"

#include "objectstore/s3/credentials.h"
#include "objectstore/s3/encryption.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static const char scheme[] = "s3://";

static bool is_set(const char *text)
{
    return text != NULL && *text != '\0';
}

bool location_is_bucket(const struct tierstore_config *config)
{
    return strncmp(config->location, scheme, sizeof scheme - 1) == 0;
}

static bool is_name(const char *text, size_t n)
{
    return strspn(text, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.") >= n;
}

/* Servers and proxies disagree about paths with such parts. */
static bool has_odd_part(const char *prefix)
{
    for (size_t n; *prefix != '\0'; prefix += n + 1) {
        n = strcspn(prefix, "/");
        if (n <= 2 && strspn(prefix, ".") == n)
            return true;
    }
    return false;
}

static int tier_address(const struct tierstore_config *config, struct s3_address *out,
                        struct err *err)
{
    const char *where = config->location + sizeof scheme - 1, *endpoint = config->endpoint;
    if (!is_name(where, strcspn(where, "/"))) /* not quoted, because it may be KEY:SECRET@BUCKET */
        return err_set(err, ERR_INVALID,
                       "tier-store: a bucket's name has only letters, digits, '-', '_' and '.'; "
                       "set a server in tier-endpoint, and keys in tier-credentials-file");
    if (is_set(config->region) && !is_name(config->region, strlen(config->region)))
        return err_set(err, ERR_INVALID, "tier-region: \"%s\" is not a name such as eu-west-1",
                       config->region);
    if (is_set(endpoint) && strncmp(endpoint, "http://", 7) != 0 &&
        strncmp(endpoint, "https://", 8) != 0)
        return err_set(err, ERR_INVALID, "tier-endpoint: it must begin with https:// or http://");
    struct err why;
    if (s3_address_init(out, where, endpoint, config->region, &why) != 0)
        return err_set(err, ERR_INVALID, "%s: %s",
                       *out->name == '\0' ? "tier-store"
                       : is_set(endpoint) ? "tier-endpoint"
                                          : "tier-store: the endpoint from the environment",
                       why.msg);
    if (has_odd_part(out->prefix) || strlen(out->prefix) + TIER_NAME_MAX > S3_KEY_MAX_BYTES)
        return err_set(err, ERR_INVALID,
                       "tier-store: the prefix is longer than %d bytes, or a part of it is empty, "
                       "\".\" or \"..\"",
                       S3_KEY_MAX_BYTES - TIER_NAME_MAX - 1);
    return 0;
}

int location_address(const struct tierstore_config *config, struct s3_address *out, struct err *err)
{
    const char *names = config->for_backup ? "--s3" : "tier";
    struct err why;
    int rc = config->for_backup
                 ? s3_address_init(out, config->location + sizeof scheme - 1, NULL, NULL, err)
                 : tier_address(config, out, err);
    if (rc == 0 && is_set(config->addressing) &&
        s3_address_set_style(out, config->addressing, &why) != 0)
        rc = err_set(err, ERR_INVALID, "%s-addressing: %s", names, why.msg);
    if (rc == 0 && is_set(config->encryption) && s3_encryption_check(config->encryption, &why) != 0)
        rc = err_set(err, ERR_INVALID, "%s-encryption: %s", names, why.msg);
    return rc;
}

static bool has_credentials(const struct tierstore_config *config)
{
    struct s3_credentials c;
    s3_credentials_init(&c, config->credentials_file, "");
    bool has_source = c.source != S3_SOURCE_NONE || is_set(config->credentials_command);
    s3_credentials_free(&c);
    return has_source;
}

/* A node starts without credentials, but a backup has nothing else to do. */
static int check_bucket(const struct tierstore_config *config, struct err *err)
{
    struct s3_address address;
    int rc = location_address(config, &address, err);
    if (rc == 0 && is_set(config->credentials_file) && is_set(config->credentials_command))
        return err_set(
            err, ERR_INVALID,
            "tier-credentials-command: it cannot be combined with tier-credentials-file");
    if (rc == 0 && config->for_backup && !has_credentials(config))
        return err_set(
            err, ERR_INVALID,
            "s3:// needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, "
            "or AWS_SHARED_CREDENTIALS_FILE, or AWS_WEB_IDENTITY_TOKEN_FILE and "
            "AWS_ROLE_ARN, or --s3-credentials-command");
    return rc;
}

/* Makes the path absolute, with a final slash and without "." and "..". No link is followed. */
static void normalize(const char *path, struct bytes *out)
{
    char current[PATH_MAX];
    if (*path != '/' && getcwd(current, sizeof current) != NULL && strcmp(current, "/") != 0)
        bytes_add_str(out, current);
    bytes_add_u8(out, '/');
    for (size_t n; *path != '\0'; path += n + (path[n] == '/')) {
        n = strcspn(path, "/");
        if (n > 2 || strspn(path, ".") < n) {
            bytes_printf(out, "%.*s/", (int)n, path);
        } else if (n == 2 && out->n > 1) {
            for (out->n--; out->p[out->n - 1] != '/';)
                out->n--;
        }
    }
}

static bool is_within(const char *path, const char *directory)
{
    struct bytes inner = {0}, outer = {0};
    normalize(path, &inner);
    normalize(directory, &outer);
    bool within = slice_starts(bytes_slice(&inner), bytes_slice(&outer));
    bytes_free(&inner);
    bytes_free(&outer);
    return within;
}

bool location_resolves_into(const char *path, const char *directory)
{
    char inner[PATH_MAX], outer[PATH_MAX];
    return is_set(directory) && realpath(path, inner) != NULL &&
           realpath(directory, outer) != NULL && is_within(inner, outer);
}

int tierstore_check(const struct tierstore_config *config, struct err *err)
{
    if (location_is_bucket(config))
        return check_bucket(config, err);
    if (config->for_backup)
        return 0;
    if (strstr(config->location, ":/") != NULL)
        return err_set(err, ERR_INVALID,
                       "tier-store: it must be s3://BUCKET/PREFIX or the path of a directory");
    if (is_set(config->data) && is_within(config->location, config->data))
        return err_set(err, ERR_INVALID,
                       "tier-store: %s is inside the data directory, and would be lost with it",
                       config->location);
    return 0;
}

static void warn_of_credentials(const struct tierstore_config *config, struct bytes *out)
{
    struct s3_credentials c;
    struct err err;
    s3_credentials_init(&c, config->credentials_file, "");
    if (c.source == S3_SOURCE_NONE)
        bytes_add_str(out, "tier-store: in this environment " TIERSTORE_NO_CREDENTIALS "\n");
    if (c.source == S3_SOURCE_FILE && s3_credentials_renew(&c, 0, &err) != 0)
        bytes_printf(out, "%s: %s; a node cannot use the store in this state\n",
                     is_set(config->credentials_file) ? "tier-credentials-file" : "tier-store",
                     err.msg);
    s3_credentials_free(&c);
}

void tierstore_warnings(const struct tierstore_config *config, struct bytes *out)
{
    struct stat st;
    if (location_is_bucket(config)) {
        if (!is_set(config->credentials_command)) /* running it could send requests */
            warn_of_credentials(config, out);
        return;
    }
    int error = stat(config->location, &st) != 0 ? errno : S_ISDIR(st.st_mode) ? 0 : ENOTDIR;
    if (error != 0)
        bytes_printf(out, "tier-store: %s cannot be used (%s); a node does not create it\n",
                     config->location, strerror(error));
    else if (location_resolves_into(config->location, config->data))
        bytes_printf(out, "tier-store: %s leads into the data directory; a node will not use it\n",
                     config->location);
}
