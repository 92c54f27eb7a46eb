/* A backup in a bucket: objects are replaced whole by the store itself. */
#include "backup/place.h"
#include "backup/sigv4.h"
#include "base/codec.h"
#include "base/mem.h"
#include "cli/tool.h"
#include "web/https.h"

#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum { TRIES = 6, FIRST_PAUSE_MS = 200, REFUSAL_MAX_BYTES = 1 << 20, NAME_BYTES = 1100 };

struct bucket {
    struct place place;
    struct https *https;
    const char *access_key, *secret_key, *session_token, *region; /* of the environment */
    char name[NAME_BYTES];   /* "bucket/prefix", for messages */
    char before[NAME_BYTES]; /* what stands before each file's name in the path */
};

static const char *either(const char *a, const char *b)
{
    const char *v = getenv(a);
    return v != NULL && v[0] != '\0' ? v : getenv(b);
}

/* What the store says of a refusal: <Code>...</Code><Message>...</Message>. */
static const char *element(struct bytes *answer, const char *name, char *out, size_t cap)
{
    char open[32];
    (void)snprintf(open, sizeof open, "<%s>", name);
    const char *at = strstr(bytes_cstr(answer), open);
    at = at != NULL ? at + strlen(open) : "";
    (void)snprintf(out, cap, "%.*s", (int)strcspn(at, "<"), at);
    return out;
}

static int refusal(const struct bucket *b, int status, const char *name, struct bytes *answer,
                   struct err *err)
{
    char code[64], message[200];
    (void)element(answer, "Code", code, sizeof code);
    (void)element(answer, "Message", message, sizeof message);
    if (status == 404 && strcmp(code, "NoSuchBucket") != 0)
        return err_set(err, ERR_NOT_FOUND, "s3://%s/%s is not there", b->name, name);
    return err_set(err, status >= 500 || status == 429 ? ERR_UNAVAILABLE : ERR_DENIED,
                   "s3://%s/%s: the store answers %d %s: %s", b->name, name, status, code, message);
}

static int ask_once(struct bucket *b, const char *method, const char *name, struct slice body,
                    size_t most, struct bytes *answer, struct err *err)
{
    struct bytes path = {0}, fields = {0}, hex = {0};
    uint8_t digest[SHA256_DIGEST_LENGTH];
    int status = 0;
    SHA256(body.p != NULL ? body.p : (const uint8_t *)"", body.n, digest);
    hex_add(&hex, slice_of(digest, sizeof digest));
    sigv4_path(&path, b->before);
    sigv4_path(&path, name);
    struct sigv4 s = {.access_key = b->access_key,
                      .secret_key = b->secret_key,
                      .session_token = b->session_token,
                      .region = b->region,
                      .method = method,
                      .host = https_host(b->https),
                      .path = bytes_cstr(&path),
                      .payload = bytes_cstr(&hex),
                      .time_s = time(NULL)};
    sigv4_sign(&s, &fields);
    int rc = https_call(b->https, method, s.path, bytes_slice(&fields), body,
                        most > REFUSAL_MAX_BYTES ? most : REFUSAL_MAX_BYTES, &status, answer, err);
    if (rc == 0 && status / 100 != 2)
        rc = refusal(b, status, name, answer, err);
    bytes_free(&path);
    bytes_free(&fields);
    bytes_free(&hex);
    return rc;
}

/* All requests may be sent twice. */
static int ask(struct bucket *b, const char *method, const char *name, struct slice body,
               size_t most, struct bytes *answer, struct err *err)
{
    int rc = ask_once(b, method, name, body, most, answer, err);
    for (int i = 1; i < TRIES && rc == ERR_UNAVAILABLE; i++) {
        clock_pause_ms((int64_t)FIRST_PAUSE_MS << (i - 1));
        rc = ask_once(b, method, name, body, most, answer, err);
    }
    return rc;
}

static int bucket_put(struct place *p, const char *name, struct slice data, struct err *err)
{
    struct bytes answer = {0};
    int rc = ask((struct bucket *)p, "PUT", name, data, 0, &answer, err);
    bytes_free(&answer);
    return rc == ERR_NOT_FOUND ? ERR_IO : rc;
}

static int bucket_get(struct place *p, const char *name, size_t most, struct bytes *out,
                      struct err *err)
{
    struct bytes answer = {0};
    int rc = ask((struct bucket *)p, "GET", name, SLICE_NULL, most, &answer, err);
    if (rc == 0 && answer.n > most)
        rc = err_set(err, ERR_LIMIT, "%s has %zu bytes", name, answer.n);
    if (rc == 0)
        bytes_add_slice(out, bytes_slice(&answer));
    bytes_free(&answer);
    return rc;
}

static int bucket_remove(struct place *p, const char *name, struct err *err)
{
    struct bytes answer = {0};
    int rc = ask((struct bucket *)p, "DELETE", name, SLICE_NULL, 0, &answer, err);
    bytes_free(&answer);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static void bucket_close(struct place *p)
{
    struct bucket *b = (struct bucket *)p;
    https_free(b->https);
    mem_free(b);
}

/* Where the store is. Without an address of its own: AWS, by the bucket's name and region. */
static int find_store(struct bucket *b, const char *bucket, const char *prefix, struct err *err)
{
    const char *url = either("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
    const char *slash = prefix[0] != '\0' ? "/" : "";
    char own[400];
    if (url != NULL && url[0] != '\0') {
        (void)snprintf(b->before, sizeof b->before, "/%s%s%s/", bucket, slash, prefix);
        return https_new(url, NULL, &b->https, err);
    }
    bool dots = strchr(bucket, '.') != NULL; /* no certificate is of such a host */
    (void)snprintf(own, sizeof own, "https://%.63s%ss3.%.60s.amazonaws.com", dots ? "" : bucket,
                   dots ? "" : ".", b->region);
    (void)snprintf(b->before, sizeof b->before, "/%s%s%s%s", dots ? bucket : "", dots ? "/" : "",
                   prefix, slash);
    return https_new(own, NULL, &b->https, err);
}

int place_open_s3(const char *where, struct place **out, struct err *err)
{
    char bucket[64], prefix[900];
    size_t n = strcspn(where, "/");
    const char *rest = where[n] == '/' ? where + n + 1 : "";
    size_t rest_n = strlen(rest);
    while (rest_n > 0 && rest[rest_n - 1] == '/')
        rest_n--;
    if (n == 0 || n >= sizeof bucket || rest_n >= sizeof prefix)
        return err_set(err, ERR_INVALID, "s3://%s is not s3://BUCKET or s3://BUCKET/FOLDER", where);
    (void)snprintf(bucket, sizeof bucket, "%.*s", (int)n, where);
    (void)snprintf(prefix, sizeof prefix, "%.*s", (int)rest_n, rest);
    struct bucket *b = MEM_NEW(struct bucket);
    b->place = (struct place){bucket_put, bucket_get, bucket_remove, bucket_close};
    b->access_key = getenv("AWS_ACCESS_KEY_ID");
    b->secret_key = getenv("AWS_SECRET_ACCESS_KEY");
    b->session_token = getenv("AWS_SESSION_TOKEN");
    b->region = either("AWS_REGION", "AWS_DEFAULT_REGION");
    if (b->region == NULL || b->region[0] == '\0')
        b->region = "us-east-1";
    (void)snprintf(b->name, sizeof b->name, "%s%s%s", bucket, prefix[0] != '\0' ? "/" : "", prefix);
    int rc = 0;
    if (b->access_key == NULL || b->secret_key == NULL)
        rc = err_set(err, ERR_INVALID,
                     "s3:// needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment");
    if (rc == 0)
        rc = find_store(b, bucket, prefix, err);
    if (rc != 0) {
        bucket_close(&b->place);
        return rc;
    }
    *out = &b->place;
    return 0;
}
