/* The C helper against the shared vectors. */
#include "base/codec.h"
#include "base/json.h"
#include "writ_refusal.h"
#include "writ_sign.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#include <sodium.h>
#include <stdlib.h>
#include <unistd.h>

#define VECTORS  "../../../governance/clients/vectors.json"
#define REFUSALS "../../../governance/clients/refusals.json"
enum { HEADERS_MAX = 8, KEYS_MAX = 4 };

struct vectors {
    struct json_doc doc;
    struct bytes text;
    struct arena arena;
    const char *kid[KEYS_MAX];
    unsigned char public_key[KEYS_MAX][32], secret[KEYS_MAX][64];
    size_t keys_n;
};

static const char *text_of(struct vectors *v, uint32_t obj, const char *name)
{
    return json_cstr(&v->doc, json_get(&v->doc, obj, name), &v->arena);
}

static int read_vectors(void **state)
{
    static struct vectors v;
    FILE *f = fopen(VECTORS, "rb");
    assert_non_null(f);
    for (int c; (c = fgetc(f)) != EOF;)
        bytes_add_u8(&v.text, (uint8_t)c);
    (void)fclose(f);
    assert_int_equal(json_parse(&v.doc, bytes_slice(&v.text), NULL, NULL), 0);
    arena_init(&v.arena, 0);
    assert_true(sodium_init() >= 0);
    uint32_t keys = json_get(&v.doc, 0, "keys");
    for (uint32_t i = json_first(&v.doc, keys); i != JSON_NONE; i = json_sibling(&v.doc, keys, i)) {
        unsigned char seed[32];
        size_t n;
        v.kid[v.keys_n] = text_of(&v, i, "kid");
        assert_true(base64url_get(slice_str(text_of(&v, i, "seed")), seed, sizeof seed, &n));
        crypto_sign_seed_keypair(v.public_key[v.keys_n], v.secret[v.keys_n], seed);
        v.keys_n++;
    }
    *state = &v;
    return 0;
}

static int free_vectors(void **state)
{
    struct vectors *v = *state;
    json_free(&v->doc);
    bytes_free(&v->text);
    arena_free(&v->arena);
    return 0;
}

static struct writ_bytes plain(struct vectors *v, uint32_t i)
{
    struct bytes b = {0};
    if (json_type(&v->doc, i) == JSON_NULL)
        return (struct writ_bytes){NULL, 0};
    assert_true(base64_get(json_string(&v->doc, i, &v->arena), &b));
    bytes_cstr(&b); /* so that empty is not NULL */
    struct slice kept = arena_copy(&v->arena, slice_of(b.p, b.n + 1));
    struct writ_bytes out = {kept.p, b.n};
    bytes_free(&b);
    return out;
}

static struct writ_record record_at(struct vectors *v, uint32_t r, struct writ_header *h)
{
    uint32_t list = json_get(&v->doc, r, "headers");
    struct writ_record rec = {.topic = text_of(v, r, "topic"),
                              .key = plain(v, json_get(&v->doc, r, "key")),
                              .value = plain(v, json_get(&v->doc, r, "value")),
                              .headers = h};
    for (uint32_t i = json_first(&v->doc, list); i != JSON_NONE;
         i = json_sibling(&v->doc, list, i)) {
        uint32_t name = json_first(&v->doc, i);
        assert_true(rec.headers_n < HEADERS_MAX);
        h[rec.headers_n].name = json_cstr(&v->doc, name, &v->arena);
        h[rec.headers_n++].value = plain(v, json_sibling(&v->doc, i, name));
    }
    return rec;
}

static struct writ_record record(struct vectors *v, uint32_t vector, struct writ_header *h)
{
    return record_at(v, json_get(&v->doc, vector, "record"), h);
}

static const unsigned char *find(void *arg, const char *kid, int64_t iat_ms)
{
    struct vectors *v = arg;
    assert_true(iat_ms >= 0);
    for (size_t i = 0; i < v->keys_n; i++) {
        if (strcmp(v->kid[i], kid) == 0)
            return v->public_key[i];
    }
    return NULL;
}

static const unsigned char *find_none(void *arg, const char *kid, int64_t iat_ms)
{
    (void)arg;
    (void)kid;
    (void)iat_ms;
    return NULL;
}

static void sign_again(struct vectors *v, uint32_t i, const struct writ_record *r,
                       const char *header)
{
    char out[WRIT_SIGNATURE_SIZE];
    const char *cover[WRIT_NAMES_MAX], *kid = text_of(v, i, "kid");
    unsigned char jti[12];
    size_t cover_n = 0, n, key = 0;
    int64_t iat;
    uint32_t names = json_get(&v->doc, i, "sh");
    for (uint32_t k = json_first(&v->doc, names); k != JSON_NONE;
         k = json_sibling(&v->doc, names, k))
        cover[cover_n++] = json_cstr(&v->doc, k, &v->arena);
    assert_true(json_int64(&v->doc, json_get(&v->doc, i, "iat"), &iat));
    assert_true(base64url_get(slice_str(text_of(v, i, "jti")), jti, sizeof jti, &n));
    while (strcmp(v->kid[key], kid) != 0)
        key++;
    assert_int_equal(writ_sign_at(r, kid, v->secret[key], cover, cover_n, iat, jti, out), WRIT_OK);
    assert_string_equal(out, header);
}

static void test_accept(void **state)
{
    struct vectors *v = *state;
    uint32_t list = json_get(&v->doc, 0, "accept");
    unsigned seen = 0;
    for (uint32_t i = json_first(&v->doc, list); i != JSON_NONE;
         i = json_sibling(&v->doc, list, i), seen++) {
        struct writ_header h[HEADERS_MAX];
        struct writ_record r = record(v, i, h);
        const char *header = text_of(v, i, "header");
        enum writ_status s = writ_verify(&r, header, strlen(header), find, v);
        if (s != WRIT_OK)
            fail_msg("%s: %d", text_of(v, i, "name"), s);
        assert_int_equal(writ_verify(&r, header, strlen(header), find_none, v), WRIT_KEY_UNKNOWN);
        if (json_type(&v->doc, json_get(&v->doc, i, "exact")) == JSON_TRUE)
            sign_again(v, i, &r, header);
    }
    assert_true(seen >= 15);
}

static unsigned refuse_all(struct vectors *v, const char *name)
{
    static const char *const names[] = {"ok",          "malformed", "algorithm",
                                        "key-unknown", "context",   "invalid"};
    uint32_t list = json_get(&v->doc, 0, name);
    unsigned seen = 0;
    for (uint32_t i = json_first(&v->doc, list); i != JSON_NONE;
         i = json_sibling(&v->doc, list, i), seen++) {
        struct writ_header h[HEADERS_MAX];
        struct writ_record r = record(v, i, h);
        const char *header = text_of(v, i, "header");
        enum writ_status s = writ_verify(&r, header, strlen(header), find, v);
        if (strcmp(names[s], text_of(v, i, "status")) != 0)
            fail_msg("%s: %s", text_of(v, i, "name"), names[s]);
    }
    return seen;
}

static void test_refuse(void **state)
{
    assert_true(refuse_all(*state, "refuse") >= 60);
    assert_true(refuse_all(*state, "group_threats") >= 40);
}

#define EACH(v, i, list)                                                                           \
    for (uint32_t i = json_first(&(v)->doc, list); i != JSON_NONE;                                 \
         i = json_sibling(&(v)->doc, list, i))

static void test_groups(void **state)
{
    static char out[WRIT_GROUP_MAX + 1][WRIT_GROUP_SIGNATURE_SIZE];
    static struct writ_record r[WRIT_GROUP_MAX + 1];
    struct vectors *v = *state;
    unsigned seen = 0;
    EACH(v, g, json_get(&v->doc, 0, "groups"))
    {
        struct writ_header h[16][HEADERS_MAX];
        const char *cover[WRIT_NAMES_MAX], *kid = text_of(v, g, "kid");
        unsigned char jti[16][12];
        size_t n = 0, cover_n = 0, k = 0, got;
        int64_t iat;
        EACH(v, i, json_get(&v->doc, g, "records"))
        {
            r[n] = record_at(v, i, h[n]);
            n++;
        }
        EACH(v, i, json_get(&v->doc, g, "sh"))
        cover[cover_n++] = json_cstr(&v->doc, i, &v->arena);
        EACH(v, i, json_get(&v->doc, g, "jti"))
        assert_true(base64url_get(json_string(&v->doc, i, &v->arena), jti[k++], 12, &got));
        assert_true(json_int64(&v->doc, json_get(&v->doc, g, "iat"), &iat));
        assert_int_equal(writ_sign_many_at(r, n, kid, v->secret[strcmp(kid, v->kid[0]) != 0], cover,
                                           cover_n, iat, (unsigned char *)jti, out),
                         WRIT_OK);
        k = 0;
        EACH(v, i, json_get(&v->doc, g, "headers"))
        {
            assert_string_equal(out[k], json_cstr(&v->doc, i, &v->arena));
            assert_int_equal(writ_verify(&r[k], out[k], strlen(out[k]), find, v), WRIT_OK);
            k++, seen++;
        }
    }
    assert_true(seen >= 30);
    for (size_t i = 0; i <= WRIT_GROUP_MAX; i++)
        r[i] = (struct writ_record){.topic = "t", .value = {"v", 1}};
    assert_int_equal(writ_sign_many(r, WRIT_GROUP_MAX + 1, v->kid[0], v->secret[0], NULL, 0, out),
                     WRIT_OK);
    for (size_t i = WRIT_GROUP_MAX - 1; i <= WRIT_GROUP_MAX; i++)
        assert_int_equal(writ_verify(&r[i], out[i], strlen(out[i]), find, v), WRIT_OK);
    assert_int_equal(writ_sign_many(r, 0, v->kid[0], v->secret[0], NULL, 0, out), WRIT_OK);
}

/* Its own clock and randomness; and what is too long is refused, not cut. */
static void test_sign(void **state)
{
    struct vectors *v = *state;
    char one[WRIT_SIGNATURE_SIZE], two[WRIT_SIGNATURE_SIZE], longest[200];
    struct writ_record r = {.topic = "t", .value = {"v", 1}};
    assert_int_equal(writ_sign(&r, v->kid[0], v->secret[0], NULL, 0, one), WRIT_OK);
    assert_int_equal(writ_sign(&r, v->kid[0], v->secret[0], NULL, 0, two), WRIT_OK);
    assert_string_not_equal(one, two);
    assert_int_equal(writ_verify(&r, one, strlen(one), find, v), WRIT_OK);
    assert_int_equal(writ_verify(&r, two, strlen(two), find, v), WRIT_OK);
    two[strlen(two) - 2] = (char)0xff; /* not a digit of base64 */
    assert_int_equal(writ_verify(&r, two, strlen(two), find, v), WRIT_MALFORMED);
    memset(longest, '\x01', sizeof longest - 1); /* six characters each, escaped */
    longest[sizeof longest - 1] = '\0';
    assert_int_equal(writ_sign(&r, longest, v->secret[0], NULL, 0, one), WRIT_MALFORMED);
    longest[WRIT_KID_SIZE - 1] = '\0';
    assert_int_equal(writ_sign(&r, longest, v->secret[0], NULL, 0, one), WRIT_MALFORMED);
    const char *cover[WRIT_NAMES_MAX];
    for (size_t i = 0; i < WRIT_NAMES_MAX; i++)
        cover[i] = longest;
    assert_int_equal(writ_sign(&r, "k", v->secret[0], cover, WRIT_NAMES_MAX, one), WRIT_MALFORMED);
}

/* What it makes of refusals. */
static void test_refusals(void **state)
{
    struct vectors v = {0};
    unsigned seen = 0;
    (void)state;
    FILE *f = fopen(REFUSALS, "rb");
    assert_non_null(f);
    for (int c; (c = fgetc(f)) != EOF;)
        bytes_add_u8(&v.text, (uint8_t)c);
    (void)fclose(f);
    assert_int_equal(json_parse(&v.doc, bytes_slice(&v.text), NULL, NULL), 0);
    arena_init(&v.arena, 0);
    uint32_t list = json_get(&v.doc, 0, "cases");
    for (uint32_t i = json_first(&v.doc, list); i != JSON_NONE;
         i = json_sibling(&v.doc, list, i), seen++) {
        struct writ_refusal r;
        int64_t number, together, version;
        assert_true(json_int64(&v.doc, json_get(&v.doc, i, "number"), &number));
        assert_true(json_int64(&v.doc, json_get(&v.doc, i, "together"), &together));
        assert_true(json_int64(&v.doc, json_get(&v.doc, i, "version"), &version));
        writ_refusal(&r, (int)number, text_of(&v, i, "message"), (int)together);
        assert_string_equal(writ_action_name(r.action), text_of(&v, i, "action"));
        assert_int_equal(r.retry, json_type(&v.doc, json_get(&v.doc, i, "retry")) == JSON_TRUE);
        assert_string_equal(r.code, text_of(&v, i, "code"));
        assert_string_equal(r.path, text_of(&v, i, "path"));
        assert_string_equal(r.detail, text_of(&v, i, "detail"));
        assert_string_equal(r.topic, text_of(&v, i, "topic"));
        assert_int_equal(r.version, version);
    }
    assert_true(seen > 20);
    free_vectors((void *[]){&v});
}

/* As "writ key new --out" writes them, and what is none. */
static void test_key_file(void **state)
{
    static const char good[] =
        "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"shop/k1\",\"x\":\"AA\","
        "\"d\":\"nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A\"}";
    static const char no_seed[] =
        "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"kid\":\"shop/k1\",\"kid\":\"shop/k1\"}";
    static const char accepted_by_releases[] =
        "{\"kty\":\"OKP\",\"kty\":\"OKP\",\"kid\":\"shop/k1\","
        "\"d\":\"nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A\"}";
    const char *texts[] = {good,
                           accepted_by_releases,
                           no_seed,
                           "{\"kty\":\"EC\"}",
                           "{}",
                           "",
                           "{\"kty\":\"OKP\",\"d\":\"AA\"}"};
    char kid[WRIT_KID_SIZE], path[] = "/tmp/writ-key-XXXXXX";
    unsigned char secret[64];
    (void)state;
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        assert_int_equal(ftruncate(fd, 0), 0);
        assert_int_equal(pwrite(fd, texts[i], strlen(texts[i]), 0), strlen(texts[i]));
        assert_int_equal(writ_key_file(path, kid, secret), i < 2);
    }
    assert_string_equal(kid, "shop/k1");
    (void)close(fd);
    (void)unlink(path);
    assert_int_equal(writ_key_file(path, kid, secret), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_accept),   cmocka_unit_test(test_refuse),
        cmocka_unit_test(test_sign),     cmocka_unit_test(test_refusals),
        cmocka_unit_test(test_key_file), cmocka_unit_test(test_groups),
    };
    return cmocka_run_group_tests(tests, read_vectors, free_vectors);
}
