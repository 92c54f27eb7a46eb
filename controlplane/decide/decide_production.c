#include "decide/decide_production.h"

#include "base/check.h"
#include "decide/plan.h"

/* Bundles contain verifiers with this number, so it cannot change. */
enum { FIRST_PASSWORD_ITERATIONS = 4096 };

_Static_assert(PRODUCTION_SALTS_BYTES == 2 * SCRAM_NEW_SALT_BYTES, "one salt for each mechanism");

bool production_is_user_name(struct slice name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-@";
    for (size_t i = 0; i < name.n; i++)
        if (!memchr(allowed, name.p[i], sizeof allowed - 1))
            return false;
    return name.n > 0 && !slice_eq_str(name, "anonymous") && !slice_eq_str(name, "admin");
}

static struct scram_keys salted_keys(enum scram_hash hash, const uint8_t *salt)
{
    struct scram_keys keys = {
        .hash = hash, .iterations = FIRST_PASSWORD_ITERATIONS, .salt_n = SCRAM_NEW_SALT_BYTES};
    memcpy(keys.salt, salt, keys.salt_n);
    return keys;
}

void production_verifiers(struct slice password, const uint8_t salts[PRODUCTION_SALTS_BYTES],
                          uint8_t out[PRODUCTION_VERIFIERS_BYTES])
{
    uint8_t *at = out;
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        struct scram_keys keys = salted_keys((enum scram_hash)hash, salts);
        size_t n = scram_key_bytes(keys.hash);
        scram_keys_of_password(&keys, password);
        memcpy(at, keys.salt, keys.salt_n);
        memcpy(at + keys.salt_n, keys.stored_key, n);
        memcpy(at + keys.salt_n + n, keys.server_key, n);
        at += keys.salt_n + 2 * n;
        salts += keys.salt_n;
    }
    ASSERT(at == out + PRODUCTION_VERIFIERS_BYTES);
}

static void put_first_user(struct plan *p, struct slice user, const uint8_t *at)
{
    for (int hash = SCRAM_SHA_256; hash <= SCRAM_SHA_512; hash++) {
        struct request_credential k = {.user = user,
                                       .keys = salted_keys((enum scram_hash)hash, at)};
        size_t n = scram_key_bytes(k.keys.hash);
        memcpy(k.keys.stored_key, at + k.keys.salt_n, n);
        memcpy(k.keys.server_key, at + k.keys.salt_n + n, n);
        at += k.keys.salt_n + 2 * n;
        plan_put_credential(p, &k);
    }
}

static void put_first_document(struct plan *p, const char *text)
{
    struct document_errors errors = {0};
    struct json_doc json = {0};
    int rc = json_parse(&json, slice_str(text), NULL, NULL);
    struct document *d = rc == 0 ? document_parse(&json, 0, &errors) : NULL;
    ASSERT(d != NULL);
    (void)plan_put_document(p, d);
    document_free(d);
    document_errors_free(&errors);
    json_free(&json);
}

void production_begin(struct plan *p)
{
    const struct request_bootstrap *b = &p->r->bootstrap;
    if (b->administrator.n && (!production_is_user_name(b->administrator) ||
                               b->verifiers.n != PRODUCTION_VERIFIERS_BYTES)) {
        outcome_set(p->out, ERR_INVALID, "bootstrap.invalid",
                    "the first administrator's name or password is not valid");
        return;
    }
    struct row access = meta_row(META_KEY_ACCESS, 1, SLICE_LIT(""));
    facts_put(&p->facts, &access, 0);
    plan_add_detail(p, ",\"access\":\"on\"");
    if (b->administrator.n == 0)
        return;
    put_first_user(p, b->administrator, b->verifiers.p);
    put_first_document(p, arena_printf(&p->arena,
                                       "{\"kind\":\"Grant\",\"name\":\"administrators\","
                                       "\"principals\":[\"%.*s\"],\"role\":\"administrator\"}",
                                       SLICE_FMT(b->administrator)));
    plan_add_detail(p, ",\"administrator\":\"%.*s\"", SLICE_FMT(b->administrator));
}
