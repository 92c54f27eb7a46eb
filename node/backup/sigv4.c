#include "backup/sigv4.h"

#include "base/codec.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <time.h>

enum { DIGEST = SHA256_DIGEST_LENGTH };

static void mac(const uint8_t *key, size_t key_n, const char *text, uint8_t out[DIGEST])
{
    unsigned n = DIGEST;
    (void)HMAC(EVP_sha256(), key, (int)key_n, (const uint8_t *)text, strlen(text), out, &n);
}

void sigv4_path(struct bytes *out, const char *path)
{
    for (; *path != '\0'; path++) {
        unsigned char c = (unsigned char)*path;
        bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                     strchr("-._~/", c) != NULL;
        if (plain)
            bytes_add_u8(out, c);
        else
            bytes_printf(out, "%%%02X", c);
    }
}

void sigv4_sign(const struct sigv4 *s, struct bytes *out)
{
    char when[17], day[9];
    struct tm tm;
    time_t at = (time_t)s->time_s;
    (void)gmtime_r(&at, &tm);
    (void)strftime(when, sizeof when, "%Y%m%dT%H%M%SZ", &tm);
    (void)strftime(day, sizeof day, "%Y%m%d", &tm);
    bool session = s->session_token != NULL && s->session_token[0] != '\0';
    char names[96];
    (void)snprintf(names, sizeof names, "%shost;x-amz-content-sha256;x-amz-date%s",
                   s->content_md5 != NULL ? "content-md5;" : "",
                   session ? ";x-amz-security-token" : "");

    struct bytes text = {0}, hex = {0};
    bytes_printf(&text, "%s\n%s\n\n", s->method, s->path);
    if (s->content_md5 != NULL) {
        bytes_printf(&text, "content-md5:%s\n", s->content_md5);
        bytes_printf(out, "Content-MD5: %s\r\n", s->content_md5);
    }
    bytes_printf(&text, "host:%s\nx-amz-content-sha256:%s\nx-amz-date:%s\n", s->host, s->payload,
                 when);
    if (session)
        bytes_printf(&text, "x-amz-security-token:%s\n", s->session_token);
    bytes_printf(&text, "\n%s\n%s", names, s->payload);
    uint8_t digest[DIGEST], key[DIGEST], next[DIGEST];
    SHA256(text.p, text.n, digest);
    hex_add(&hex, slice_of(digest, sizeof digest));
    bytes_clear(&text);
    bytes_printf(&text, "AWS4-HMAC-SHA256\n%s\n%s/%s/s3/aws4_request\n%s", when, day, s->region,
                 bytes_cstr(&hex));

    struct bytes secret = {0};
    bytes_printf(&secret, "AWS4%s", s->secret_key);
    mac(secret.p, secret.n, day, key);
    mac(key, DIGEST, s->region, next);
    mac(next, DIGEST, "s3", key);
    mac(key, DIGEST, "aws4_request", next);
    mac(next, DIGEST, bytes_cstr(&text), digest);
    bytes_clear(&hex);
    hex_add(&hex, slice_of(digest, sizeof digest));

    bytes_printf(out, "x-amz-date: %s\r\nx-amz-content-sha256: %s\r\n", when, s->payload);
    if (session)
        bytes_printf(out, "x-amz-security-token: %s\r\n", s->session_token);
    bytes_printf(out,
                 "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s/%s/s3/aws4_request, "
                 "SignedHeaders=%s, Signature=%s\r\n",
                 s->access_key, day, s->region, names, bytes_cstr(&hex));
    OPENSSL_cleanse(secret.p, secret.n);
    bytes_free(&secret);
    bytes_free(&text);
    bytes_free(&hex);
}
