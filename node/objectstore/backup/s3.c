#include "objectstore/backup/s3.h"

#include "base/backoff.h"
#include "base/codec.h"
#include "os/clock.h"

#include <openssl/evp.h>
#include <stdio.h>

enum {
    AWAY_MAX_MS = 120000,
    AWAY_REPORTED_MS = 3000,
    PAUSE_FIRST_MS = 200,
    PAUSE_MAX_MS = 3000,
    ERROR_MAX_BYTES = 1 << 20,
    PAGE_NAMES = 1000,
};

static int rejection(struct s3 *s, const char *name, struct bytes *response, struct err *err)
{
    struct s3_error *e = &s->error;
    s3_error_parse(e, e->status, bytes_slice(response));
    if (e->status == 404 && !s3_error_is(e, "NoSuchBucket"))
        return err_set(err, ERR_NOT_FOUND, "s3://%s/%s does not exist", s->address.name, name);
    int code = e->status == 412                                       ? ERR_CONFLICT
               : e->status == 501 || s3_error_is(e, "NotImplemented") ? ERR_UNSUPPORTED
               : s3_error_is_transient(e)                             ? ERR_UNAVAILABLE
                                                                      : ERR_DENIED;
    if (s3_error_is_wrong_region(e))
        return err_set(err, code,
                       "s3://%s: the store responded with %d %s: set AWS_REGION to the bucket's "
                       "region, which may not be %s: %s",
                       s->address.name, e->status, e->code, s->address.region, e->message);
    return err_set(err, code, "s3://%s/%s: the store responded with %d %s: %s", s->address.name,
                   name, e->status, e->code, e->message);
}

static void add_headers(const struct s3_request *r, struct bytes *out)
{
    const uint8_t *body = r->body.p != NULL ? r->body.p : (const uint8_t *)"";
    uint8_t digest[EVP_MAX_MD_SIZE];
    unsigned n = 0;
    /* Buckets with object lock require a checksum, and MD5 is the one that every store supports. */
    if (strcmp(r->method, "PUT") == 0 && EVP_Digest(body, r->body.n, digest, &n, EVP_md5(), NULL)) {
        bytes_add_str(out, "Content-MD5: ");
        base64_add(out, slice_of(digest, n));
        bytes_add_str(out, "\r\n");
    }
    if (r->condition != NULL)
        bytes_printf(out, "%s\r\n", r->condition);
}

static int call_once(struct s3 *s, const struct s3_request *r, struct bytes *response,
                     struct err *err)
{
    struct bytes path = {0}, headers = {0};
    s->error = (struct s3_error){0};
    if (s3_credentials_renew(&s->credentials, clock_now_ms(), err) != 0)
        return err->code;
    s->signing = s3_keys_for_signing(&s->credentials.keys, s->address.region);
    if (r->lists)
        s3_address_add_listing(&s->address, r->name, "", r->continuation, PAGE_NAMES, &path);
    else
        s3_address_add_object(&s->address, r->name, &path);
    add_headers(r, &headers);
    int rc = https_call(s->https, r->method, bytes_cstr(&path), bytes_slice(&headers), r->body,
                        r->most > ERROR_MAX_BYTES ? r->most : ERROR_MAX_BYTES, &s->error.status,
                        response, err);
    if (rc == 0 && s->error.status / 100 != 2)
        rc = rejection(s, r->name, response, err);
    bytes_free(&path);
    bytes_free(&headers);
    return rc;
}

int s3_call(struct s3 *s, const struct s3_request *r, struct bytes *response, struct err *err)
{
    int rc = call_once(s, r, response, err);
    int64_t since_ms = clock_monotonic_ms(), pause_ms = PAUSE_FIRST_MS;
    bool reported = false;
    while (rc == ERR_UNAVAILABLE && !s->away && clock_monotonic_ms() - since_ms < AWAY_MAX_MS) {
        if (!reported && clock_monotonic_ms() - since_ms >= AWAY_REPORTED_MS) {
            (void)fprintf(stderr, "Retrying for up to two minutes: %s\n", err->msg);
            reported = true;
        }
        clock_pause_ms(pause_ms);
        pause_ms = backoff_next_ms(pause_ms, PAUSE_FIRST_MS, PAUSE_MAX_MS);
        rc = call_once(s, r, response, err);
    }
    s->away = rc == ERR_UNAVAILABLE;
    return rc;
}

int s3_open(struct s3 *s, const char *where, struct err *err)
{
    *s = (struct s3){0};
    int rc = s3_address_init(&s->address, where, NULL, NULL, err);
    if (rc != 0)
        return rc;
    s3_credentials_init(&s->credentials, NULL, s->address.region);
    if (s->credentials.source == S3_SOURCE_NONE)
        return err_set(
            err, ERR_INVALID,
            "s3:// needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in the environment, "
            "or AWS_SHARED_CREDENTIALS_FILE, or AWS_WEB_IDENTITY_TOKEN_FILE and "
            "AWS_ROLE_ARN");
    rc = https_new(s->address.server, NULL, &s->https, err);
    if (rc == 0)
        https_sign(s->https, &s->signing);
    return rc;
}

void s3_close(struct s3 *s)
{
    https_free(s->https);
    s3_credentials_free(&s->credentials);
}
