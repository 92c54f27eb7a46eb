#include "httpclient/signature.h"

#include "base/check.h"
#include "base/codec.h"
#include "base/percent.h"

#include <ctype.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdlib.h>

enum { DAY_BYTES = 8 }; /* YYYYMMDD */

/* The length of the prefix of p that is encoded as in a canonical request. */
static size_t encoded_length(const char *p)
{
    struct slice text = slice_str(p);
    for (size_t n = 0;;) {
        int escaped = percent_escape_at(text, n);
        if (percent_is_unreserved((uint8_t)p[n]))
            n++;
        else if (escaped >= 0 && strcspn(p + n + 1, "abcdef") >= 2 &&
                 !percent_is_unreserved((uint8_t)escaped))
            n += 3;
        else
            return n;
    }
}

static bool is_canonical(const char *query)
{
    for (struct slice last = SLICE_LIT("");; query++) {
        struct slice name = slice_of(query, encoded_length(query));
        if (query[name.n] != '=' || slice_cmp(last, name) >= 0)
            return false;
        query += name.n + 1 + encoded_length(query + name.n + 1);
        if (*query != '&')
            return *query == '\0';
        last = name;
    }
}

static int name_character(const char *p)
{
    return *p == ':' ? 0 : tolower((unsigned char)*p);
}

static int compare_names(const void *left, const void *right)
{
    const char *a = *(const char *const *)left, *b = *(const char *const *)right;
    for (; name_character(a) != 0 && name_character(a) == name_character(b); a++)
        b++;
    return name_character(a) - name_character(b);
}

/* The name in lower case, and the value's words with one space between them. */
static void add_header(const char *line, struct bytes *canonical, struct bytes *names)
{
    if (names->n > 0)
        bytes_add_u8(names, ';');
    for (; *line != ':'; line++) {
        bytes_add_u8(names, (uint8_t)name_character(line));
        bytes_add_u8(canonical, (uint8_t)name_character(line));
    }
    bytes_add_u8(canonical, ':');
    for (line += 1 + strspn(line + 1, " \t"); *line != '\0';) {
        size_t n = strcspn(line, " \t");
        bytes_add(canonical, line, n);
        line += n + strspn(line + n, " \t");
        if (*line != '\0')
            bytes_add_u8(canonical, ' ');
    }
    bytes_add_u8(canonical, '\n');
}

static void hash_request(const struct signed_request *r, struct bytes *names,
                         uint8_t digest[SHA256_DIGEST_LENGTH])
{
    struct bytes text = {0};
    struct slice path = slice_of(r->target, strcspn(r->target, "?"));
    const char *query = r->target + path.n + (r->target[path.n] == '?');
    path = path.n > 0 ? path : SLICE_LIT("/");
    bytes_printf(&text, "%s\n%.*s\n%s\n", r->method, SLICE_FMT(path), query);
    for (size_t i = 0; i < r->headers_n; i++)
        add_header(r->header[i], &text, names);
    bytes_printf(&text, "\n%s\n%s", bytes_cstr(names), r->payload_hash);
    SHA256(text.p, text.n, digest);
    bytes_free(&text);
}

/* Each result is the key for the next part, and the last is the signature. */
static void add_signature(const struct outgoing_s3 *s3, const char *date, struct slice text,
                          struct bytes *out)
{
    const struct slice part[] = {slice_of(date, DAY_BYTES), slice_str(s3->region), SLICE_LIT("s3"),
                                 SLICE_LIT("aws4_request"), text};
    uint8_t next[SHA256_DIGEST_LENGTH];
    struct bytes key = {0};
    bytes_printf(&key, "AWS4%s", s3->secret_key);
    for (size_t i = 0; i < sizeof part / sizeof *part; i++) {
        ASSERT(HMAC(EVP_sha256(), key.p, (int)key.n, part[i].p, part[i].n, next, NULL) != NULL);
        explicit_bzero(key.p, key.n);
        bytes_clear(&key);
        bytes_add(&key, next, sizeof next);
    }
    hex_add(out, bytes_slice(&key));
    bytes_free(&key);
}

int signature_add(struct signed_request *r, const struct outgoing_s3 *s3, struct bytes *out,
                  struct err *err)
{
    struct bytes names = {0}, scope = {0}, text = {0};
    uint8_t digest[SHA256_DIGEST_LENGTH];
    const char *query = strchr(r->target, '?');
    if (query != NULL && !is_canonical(query + 1))
        return err_set(err, ERR_INVALID, "the query of a signed request is not in canonical form");
    qsort((void *)r->header, r->headers_n, sizeof *r->header, compare_names);
    for (size_t i = 1; i < r->headers_n; i++)
        if (compare_names((const void *)&r->header[i - 1], (const void *)&r->header[i]) == 0)
            return err_set(err, ERR_INVALID, "the header %.*s of a signed request is repeated",
                           (int)strcspn(r->header[i], ":"), r->header[i]);
    hash_request(r, &names, digest);
    bytes_printf(&scope, "%.*s/%s/s3/aws4_request", DAY_BYTES, r->date, s3->region);
    bytes_printf(&text, "AWS4-HMAC-SHA256\n%s\n%s\n", r->date, bytes_cstr(&scope));
    hex_add(&text, slice_of(digest, sizeof digest));
    bytes_printf(out,
                 "Authorization: AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=",
                 s3->access_key, bytes_cstr(&scope), bytes_cstr(&names));
    add_signature(s3, r->date, bytes_slice(&text), out);
    bytes_free(&names);
    bytes_free(&scope);
    bytes_free(&text);
    return 0;
}
