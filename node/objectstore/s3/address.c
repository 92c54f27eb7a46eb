#include "objectstore/s3/address.h"

#include "base/arena.h"
#include "base/codec.h"
#include "base/ip.h"
#include "base/mem.h"
#include "base/percent.h"
#include "base/uri_parts.h"
#include "httpclient/url.h"
#include "objectstore/s3/credential_sources.h"

#include <stdio.h>

enum { BUCKET_BYTES = 64 };

void s3_address_add_object(const struct s3_address *a, const char *name, struct bytes *out)
{
    percent_encode(out, slice_str(a->bucket_path), "/");
    bytes_add_u8(out, '/');
    percent_encode(out, slice_str(a->prefix), "/");
    percent_encode(out, slice_str(name), "/");
}

static void add_key(const struct s3_address *a, const char *parameter, const char *name,
                    struct bytes *out)
{
    bytes_printf(out, "&%s=", parameter);
    percent_encode(out, slice_str(a->prefix), "");
    percent_encode(out, slice_str(name), "");
}

void s3_address_add_listing(const struct s3_address *a, const char *prefix, const char *after,
                            struct slice continuation, unsigned max_keys, struct bytes *out)
{
    percent_encode(out, slice_str(a->bucket_path), "/");
    bytes_add_str(out, a->is_virtual ? "/?" : "?");
    if (continuation.n > 0) {
        bytes_add_str(out, "continuation-token=");
        percent_encode(out, continuation, "");
        bytes_add_u8(out, '&');
    }
    bytes_printf(out, "list-type=2&max-keys=%u", max_keys);
    add_key(a, "prefix", prefix, out);
    if (*after != '\0' && continuation.n == 0)
        add_key(a, "start-after", after, out);
}

const char *s3_amazon_domain(const char *region)
{
    return strncmp(region, "cn-", 3) == 0 ? "amazonaws.com.cn" : "amazonaws.com";
}

/* An endpoint may have a path, as a store behind a reverse proxy does. */
static int use_endpoint(struct s3_address *a, const char *url, const char *bucket, struct err *err)
{
    struct uri_parts parts = uri_parse_server(slice_str(url));
    struct uri_authority server;
    const char *path = (const char *)parts.path.p; /* with any query and fragment */
    size_t n = strlen(path);
    struct arena arena;
    while (n > 0 && path[n - 1] == '/')
        n--;
    /* A password may contain a slash. Its beginning then looks like a port that is no number. */
    bool has_bad_port = !uri_parse_authority(parts.authority, &server) ||
                        (server.port.n > 0 && slice_to_int(server.port, INT64_MAX) < 0);
    size_t before_slash = parts.authority.n + strcspn(path, "/");
    if (memchr(parts.authority.p, '@', before_slash) != NULL ||
        (has_bad_port && strchr(path, '@') != NULL))
        return err_set(err, ERR_INVALID, "the endpoint must not contain a user name or password");
    if ((size_t)(path - url) >= sizeof a->server || n >= S3_NAME_BYTES - 2 || strpbrk(path, "?#"))
        return err_set(err, ERR_INVALID,
                       "%s is not an endpoint such as https://example.com:9000/path", url);
    (void)snprintf(a->server, sizeof a->server, "%.*s", (int)(path - url), url);
    arena_init(&arena, 0);
    struct slice plain = n > 0 ? percent_decode(slice_of(path, n), false, &arena) : SLICE_LIT("");
    (void)snprintf(a->bucket_path, sizeof a->bucket_path, "%.*s/%s", SLICE_FMT(plain), bucket);
    arena_free(&arena);
    return 0;
}

static void use_amazon(struct s3_address *a, const char *bucket)
{
    bool dots = strchr(bucket, '.') != NULL; /* no certificate is valid for such a host name */
    (void)snprintf(a->server, sizeof a->server, "https://%.63s%ss3.%.60s.%s", dots ? "" : bucket,
                   dots ? "" : ".", a->region, s3_amazon_domain(a->region));
    a->is_virtual = !dots;
    if (dots)
        (void)snprintf(a->bucket_path, sizeof a->bucket_path, "/%s", bucket);
}

static char *given_or(const char *given, const char *variable, const char *alternative)
{
    return given != NULL && *given != '\0' ? mem_strdup(given) : s3_variable(variable, alternative);
}

int s3_address_init(struct s3_address *a, const char *where, const char *endpoint,
                    const char *region, struct err *err)
{
    char bucket[BUCKET_BYTES];
    struct web_url server;
    size_t bucket_n = strcspn(where, "/"), n = strlen(where);
    *a = (struct s3_address){0};
    while (n > bucket_n && where[n - 1] == '/')
        n--;
    if (bucket_n == 0 || bucket_n >= sizeof bucket || n >= sizeof a->name)
        return err_set(err, ERR_INVALID, "s3://%s is not s3://BUCKET or s3://BUCKET/PREFIX", where);
    (void)snprintf(bucket, sizeof bucket, "%.*s", (int)bucket_n, where);
    (void)snprintf(a->name, sizeof a->name, "%.*s", (int)n, where);
    if (n > bucket_n)
        (void)snprintf(a->prefix, sizeof a->prefix, "%.*s/", (int)(n - bucket_n - 1),
                       where + bucket_n + 1);
    char *text = given_or(region, "AWS_REGION", "AWS_DEFAULT_REGION");
    (void)snprintf(a->region, sizeof a->region, "%s", text != NULL ? text : "us-east-1");
    mem_free(text);
    text = given_or(endpoint, "AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
    int rc = text != NULL ? use_endpoint(a, text, bucket, err) : 0;
    if (text == NULL)
        use_amazon(a, bucket);
    mem_free(text);
    if (rc == 0)
        rc = web_url_parse(&server, a->server, err);
    if (rc == 0 && strstr(a->server, "://") == NULL)
        rc = err_set(err, ERR_INVALID, "%s is not an address such as https://example.com:9000",
                     a->server);
    return rc;
}

static size_t host_offset(const struct s3_address *a)
{
    struct slice server = slice_str(a->server);
    return (size_t)(uri_parse_server(server).authority.p - server.p);
}

static int move_bucket_to_host(struct s3_address *a, struct slice bucket, struct err *err)
{
    char server[S3_SERVER_BYTES];
    struct web_url url;
    uint8_t ignored[4];
    const char *host = a->server + host_offset(a);
    if (web_url_parse(&url, a->server, err) != 0)
        return ERR_INVALID;
    if (*host == '[' || ip_parse_v4(slice_str(url.host), ignored))
        return err_set(err, ERR_INVALID, "virtual needs an endpoint with a host name, not %s",
                       url.host);
    int n = snprintf(server, sizeof server, "%.*s%.*s.%s", (int)(host - a->server), a->server,
                     SLICE_FMT(bucket), host);
    if (strspn(a->name, "abcdefghijklmnopqrstuvwxyz0123456789-.") < bucket.n ||
        (size_t)n >= sizeof server || web_url_parse(&url, server, NULL) != 0)
        return err_set(err, ERR_INVALID,
                       "virtual needs a bucket whose name can be part of a host name: lower-case "
                       "letters, digits, '-' and '.'");
    memcpy(a->server, server, sizeof server);
    a->bucket_path[strlen(a->bucket_path) - bucket.n - 1] = '\0';
    return 0;
}

/* Only Amazon's default address has the bucket in the host name. */
static void move_bucket_to_path(struct s3_address *a, struct slice bucket)
{
    char *host = a->server + host_offset(a);
    memmove(host, host + bucket.n + 1, strlen(host) - bucket.n);
    (void)snprintf(a->bucket_path, sizeof a->bucket_path, "/%.*s", SLICE_FMT(bucket));
}

int s3_address_set_style(struct s3_address *a, const char *style, struct err *err)
{
    struct slice bucket = slice_of(a->name, strcspn(a->name, "/"));
    bool is_virtual = strcmp(style, "virtual") == 0;
    if (*style != '\0' && !is_virtual && strcmp(style, "path") != 0)
        return err_set(err, ERR_INVALID, "it must be path or virtual");
    if (*style == '\0' || is_virtual == a->is_virtual)
        return 0;
    if (is_virtual && move_bucket_to_host(a, bucket, err) != 0)
        return ERR_INVALID;
    if (!is_virtual)
        move_bucket_to_path(a, bucket);
    a->is_virtual = is_virtual;
    return 0;
}
