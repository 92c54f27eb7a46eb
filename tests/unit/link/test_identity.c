/* Bundles, requests, certificates and tokens; OpenSSL's command line judges the certificates. */
#include "base/bytes.h"
#include "base/codec.h"
#include "base/mem.h"
#include "link/identity.h"

#include <openssl/sha.h>
#include <setjmp.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

static struct link_bundle *bundle, *other;
static char folder[] = "/tmp/link_identity_XXXXXX";

static int setup(void **state)
{
    (void)state;
    struct link_voter voters[3] = {{.node_id = 1, .address = "a:1"},
                                   {.node_id = 2, .address = "[::1]:2"},
                                   {.node_id = 30, .address = "c:3"}};
    bundle = mem_zalloc(3, sizeof *bundle);
    other = mem_zalloc(3, sizeof *other);
    assert_int_equal(link_bundles_make(voters, 3, bundle, NULL), 0);
    assert_int_equal(link_bundles_make(voters, 3, other, NULL), 0);
    return mkdtemp(folder) ? 0 : -1;
}

static int teardown(void **state)
{
    (void)state;
    char command[128];
    snprintf(command, sizeof command, "rm -rf %s", folder);
    mem_free(bundle);
    mem_free(other);
    return system(command);
}

static void put(const char *name, const char *text)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
}

/* Runs openssl in the folder; what it prints goes to out. */
static int openssl(const char *arguments, char out[8192])
{
    char command[512];
    snprintf(command, sizeof command, "cd %s && openssl %s 2>&1", folder, arguments);
    FILE *p = popen(command, "r");
    assert_non_null(p);
    size_t n = fread(out, 1, 8191, p);
    out[n] = 0;
    return pclose(p);
}

static void test_certificates(void **state)
{
    (void)state;
    char out[8192];
    put("ca.pem", bundle[0].identity.ca_cert_pem);
    put("other-ca.pem", other[0].identity.ca_cert_pem);
    for (int i = 0; i < 3; i++) {
        char arguments[200];
        put("node.pem", bundle[i].identity.cert_pem);
        put("node.key", bundle[i].identity.key_pem);
        assert_int_equal(
            openssl("verify -x509_strict -purpose sslserver -CAfile ca.pem node.pem", out), 0);
        assert_int_equal(
            openssl("verify -x509_strict -purpose sslclient -CAfile ca.pem node.pem", out), 0);
        assert_int_not_equal(openssl("verify -CAfile other-ca.pem node.pem", out), 0);
        snprintf(arguments, sizeof arguments,
                 "verify -CAfile ca.pem -verify_hostname writ-node-%d node.pem",
                 bundle[i].identity.node_id);
        assert_int_equal(openssl(arguments, out), 0);
        assert_int_not_equal(
            openssl("verify -CAfile ca.pem -verify_hostname writ-node-4 node.pem", out), 0);
        /* yesterday's clock, and nineteen years on */
        snprintf(arguments, sizeof arguments, "verify -attime %ld -CAfile ca.pem node.pem",
                 time(NULL) - 80000);
        assert_int_equal(openssl(arguments, out), 0);
        snprintf(arguments, sizeof arguments, "verify -attime %ld -CAfile ca.pem node.pem",
                 time(NULL) + 19l * 365 * 86400);
        assert_int_equal(openssl(arguments, out), 0);
        assert_int_equal(openssl("x509 -in node.pem -noout -subject -nameopt RFC2253 -ext "
                                 "subjectAltName,keyUsage,extendedKeyUsage,basicConstraints",
                                 out),
                         0);
        snprintf(arguments, sizeof arguments, "subject=CN=writ-node-%d,O=%s",
                 bundle[i].identity.node_id, bundle[i].identity.cluster_id);
        assert_non_null(strstr(out, arguments));
        assert_non_null(strstr(out, "CA:FALSE"));
        assert_non_null(
            strstr(out, "TLS Web Server Authentication, TLS Web Client Authentication"));
        assert_int_equal(openssl("pkey -in node.key -noout -text", out), 0);
        assert_non_null(strstr(out, "P-256"));
    }
    assert_int_equal(openssl("x509 -in ca.pem -noout -ext basicConstraints,keyUsage", out), 0);
    assert_non_null(strstr(out, "CA:TRUE, pathlen:0"));
}

static void test_bundles(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct err err = {0};
        if (link_identity_check(&bundle[i].identity, &err))
            fail_msg("%s", err.msg);
        assert_int_equal(bundle[i].voters_n, 3);
        assert_memory_equal(bundle[i].voter, bundle[0].voter, sizeof bundle[0].voter);
        assert_memory_equal(bundle[i].admin_sha256, bundle[0].admin_sha256, 32);
        assert_string_equal(bundle[i].identity.cluster_id, bundle[0].identity.cluster_id);
        assert_string_equal(bundle[i].ca_key_pem, bundle[0].ca_key_pem);
        assert_true(bundle[i].raft_id == bundle[0].voter[i].raft_id);
        assert_memory_equal(bundle[i].identity.link_public, bundle[0].voter[i].link_public, 32);
        for (int j = 0; j < i; j++)
            assert_true(bundle[i].raft_id != bundle[j].raft_id);
        assert_int_equal(
            link_identity_node(bundle[0].identity.ca_cert_pem, bundle[i].identity.cert_pem),
            bundle[i].identity.node_id);
        assert_int_equal(
            link_identity_node(other[0].identity.ca_cert_pem, bundle[i].identity.cert_pem), -1);
    }
    assert_int_equal(
        link_identity_node(bundle[0].identity.ca_cert_pem, bundle[0].identity.ca_cert_pem), -1);
    assert_int_equal(link_identity_node("x", bundle[0].identity.cert_pem), -1);
    assert_string_not_equal(bundle[0].identity.cluster_id, other[0].identity.cluster_id);
}

static void test_check(void **state)
{
    (void)state;
    struct err err = {0};
    struct link_identity id;
#define BROKEN(change, words)                                                                      \
    do {                                                                                           \
        id = bundle[0].identity;                                                                   \
        change;                                                                                    \
        assert_int_equal(link_identity_check(&id, &err), ERR_INVALID);                             \
        if (!strstr(err.msg, words))                                                               \
            fail_msg("%s", err.msg);                                                               \
    } while (0)
    BROKEN(id.node_id = 2, "belongs to another node");
    BROKEN(id.cluster_id[0] ^= 1, "belongs to another cluster");
    BROKEN(id.cert_pem[100] ^= 1, "");
    BROKEN(id.cert_pem[0] = 0, "not a PEM certificate");
    BROKEN(id.ca_cert_pem[0] = 0, "not a PEM certificate");
    BROKEN(id.key_pem[0] = 0, "not a PEM private key");
    BROKEN(memcpy(id.key_pem, bundle[1].identity.key_pem, LINK_PEM_MAX), "does not match its key");
    BROKEN(memcpy(id.ca_cert_pem, other[0].identity.ca_cert_pem, LINK_PEM_MAX), "");
    BROKEN(id.link_secret[5] ^= 8, "link key");
}

static void test_renewal(void **state)
{
    (void)state;
    struct link_voter v = {.node_id = 7, .address = "a:1"};
    struct link_bundle *b = MEM_NEW(struct link_bundle);
    struct bytes csr = {0}, cert = {0};
    struct err err;
    assert_int_equal(link_bundles_make(&v, 1, b, &err), 0);
    struct link_identity *id = &b->identity;
    int64_t years20_ms = INT64_C(20) * 365 * 86400000, now = (int64_t)time(NULL) * 1000;
    int64_t end = link_identity_expires_ms(id->cert_pem);
    assert_in_range(end, now + years20_ms - 60000, now + years20_ms + 60000);
    assert_int_equal(link_identity_expires_ms(id->ca_cert_pem) / 60000, end / 60000);
    assert_int_equal(link_identity_expires_ms("no certificate"), -1);
    assert_int_equal(link_identity_renew(id, &csr, &err), 0);
    assert_int_equal(link_identity_sign(id->ca_cert_pem, b->ca_key_pem, id->cluster_id, 7,
                                        bytes_slice(&csr), &cert, &err),
                     0);
    assert_true(cert.n < LINK_PEM_MAX);
    assert_string_not_equal(bytes_cstr(&cert), id->cert_pem);
    memcpy(id->cert_pem, bytes_cstr(&cert), cert.n + 1);
    assert_int_equal(link_identity_check(id, &err), 0);
    id->key_pem[0] = 0;
    assert_int_equal(link_identity_renew(id, &csr, &err), ERR_IO);
    bytes_free(&csr);
    bytes_free(&cert);
    mem_free(b);
}

static void test_make_errors(void **state)
{
    (void)state;
    struct err err;
    struct link_voter v[8] = {{.node_id = 1, .address = "a:1"}, {.node_id = 1, .address = "b:1"}};
    struct link_bundle *out = mem_zalloc(8, sizeof *out);
    assert_int_equal(link_bundles_make(v, 0, out, &err), ERR_INVALID);
    assert_int_equal(link_bundles_make(v, 2, out, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "twice"));
    assert_int_equal(link_bundles_make(v, 8, out, &err), ERR_INVALID);
    struct link_voter same[2] = {{.node_id = 1, .address = "a:1"},
                                 {.node_id = 2, .address = "a:1"}};
    assert_int_equal(link_bundles_make(same, 2, out, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "nodes 1 and 2 have the same address a:1"));
    v[1].node_id = -3;
    assert_int_equal(link_bundles_make(v, 2, out, &err), ERR_INVALID);
    v[1].node_id = 3;
    v[1].address[0] = 0;
    assert_int_equal(link_bundles_make(v, 2, out, &err), ERR_INVALID);
    mem_free(out);
}

static void test_bundle_text(void **state)
{
    (void)state;
    struct bytes text = {0}, again = {0};
    struct link_bundle *back = mem_zalloc(1, sizeof *back);
    struct err err = {0};
    link_bundle_write(&bundle[2], &text);
    assert_int_equal(link_bundle_read(bytes_slice(&text), back, &err), 0);
    link_bundle_write(back, &again);
    assert_true(slice_eq(bytes_slice(&text), bytes_slice(&again)));
    assert_string_equal(back->identity.key_pem, bundle[2].identity.key_pem);
    assert_memory_equal(back->identity.link_secret, bundle[2].identity.link_secret, 32);
    assert_memory_equal(back->admin_sha256, bundle[2].admin_sha256, 32);
    assert_int_equal(back->identity.node_id, 30);
    assert_true(back->raft_id == bundle[2].raft_id);
    assert_int_equal(back->voters_n, 3);
    assert_string_equal(back->voter[1].address, "[::1]:2");

    for (size_t n = 0; n + 2 < text.n; n += 13)
        assert_int_not_equal(link_bundle_read(slice_of(text.p, n), back, &err), 0);
    const char *const names[] = {"writ_bundle",    "cluster_id",  "node_id",     "raft_id",
                                 "ca_certificate", "ca_key",      "certificate", "\"key\"",
                                 "link_public",    "link_secret", "admin_token", "voters",
                                 "address"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        bytes_clear(&again);
        bytes_add(&again, text.p, text.n);
        (void)bytes_cstr(&again);
        char *at = strstr((char *)again.p, names[i]);
        assert_non_null(at);
        at[1] = 'X'; /* a member that is not known, and one that is missing */
        assert_int_equal(link_bundle_read(bytes_slice(&again), back, &err), ERR_INVALID);
    }
    assert_int_equal(link_bundle_read(SLICE_LIT("[]"), back, &err), ERR_INVALID);

    /* The form of release 0.7.0 is kept, and its token is the admin token. */
    char token[LINK_TOKEN_TEXT_SIZE];
    uint8_t digest[32];
    *back = bundle[2];
    link_bundle_set_secret(back, (const uint8_t[32]){9});
    bytes_clear(&text);
    link_bundle_write(back, &text);
    assert_null(strstr(bytes_cstr(&text), "admin_token"));
    assert_int_equal(link_bundle_read(bytes_slice(&text), back, &err), 0);
    link_bundle_token(back, token);
    assert_string_equal(token, "CQAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA");
    crypto_hash_sha256(digest, (const uint8_t *)token, strlen(token));
    assert_memory_equal(back->admin_sha256, digest, sizeof digest);

    *back = bundle[2];
    back->await_restore = true;
    back->production = (struct link_production){true, "ada", {[LINK_VERIFIERS_BYTES - 1] = 7}};
    const struct link_production written = back->production;
    bytes_clear(&text);
    link_bundle_write(back, &text);
    assert_int_equal(link_bundle_read(bytes_slice(&text), back, &err), 0);
    assert_memory_equal(&back->production, &written, sizeof written);
    text.n -= strlen("}\n");
    bytes_add_str(&text, ",\"edition\":2027}"); /* as release 0.7.0 wrote it */
    assert_int_equal(link_bundle_read(bytes_slice(&text), back, &err), 0);
    (void)bytes_cstr(&text);
    *strstr((char *)text.p, "verifiers") = 'X';
    assert_int_equal(link_bundle_read(bytes_slice(&text), back, &err), ERR_INVALID);
    bytes_free(&text);
    bytes_free(&again);
    mem_free(back);
}

static void test_join(void **state)
{
    (void)state;
    struct link_identity id = {.node_id = 9};
    struct bytes csr = {0}, cert = {0};
    struct err err = {0};
    char out[8192];
    memcpy(id.cluster_id, bundle[0].identity.cluster_id, sizeof id.cluster_id);
    memcpy(id.ca_cert_pem, bundle[0].identity.ca_cert_pem, LINK_PEM_MAX);
    assert_int_equal(link_identity_request(&id, &csr, &err), 0);
    put("csr.pem", bytes_cstr(&csr));
    assert_int_equal(openssl("req -in csr.pem -verify -noout", out), 0);
    assert_int_equal(link_identity_sign(id.ca_cert_pem, bundle[0].ca_key_pem, id.cluster_id, 9,
                                        bytes_slice(&csr), &cert, &err),
                     0);
    snprintf(id.cert_pem, sizeof id.cert_pem, "%s", bytes_cstr(&cert));
    if (link_identity_check(&id, &err))
        fail_msg("%s", err.msg);
    put("ca.pem", id.ca_cert_pem);
    put("node.pem", id.cert_pem);
    assert_int_equal(openssl("verify -x509_strict -CAfile ca.pem -verify_hostname writ-node-9 "
                             "node.pem",
                             out),
                     0);

    bytes_clear(&cert);
    assert_int_equal(link_identity_sign(id.ca_cert_pem, other[0].ca_key_pem, id.cluster_id, 9,
                                        bytes_slice(&csr), &cert, &err),
                     ERR_INVALID);
    assert_int_equal(link_identity_sign(id.ca_cert_pem, bundle[0].ca_key_pem, id.cluster_id, -1,
                                        bytes_slice(&csr), &cert, &err),
                     ERR_INVALID);
    assert_int_equal(link_identity_sign(id.ca_cert_pem, bundle[0].ca_key_pem, id.cluster_id, 9,
                                        SLICE_LIT("nothing"), &cert, &err),
                     ERR_INVALID);
    assert_int_equal(cert.n, 0);
    bytes_free(&csr);
    bytes_free(&cert);
}

/* Requests that others made: keys that nng's TLS does not know, and one that is not its own. */
static void test_foreign_requests(void **state)
{
    (void)state;
    char out[8192];
    struct bytes cert = {0};
    struct err err = {0};
    const struct link_identity *id = &bundle[0].identity;
    const struct {
        const char *key;
        int expected;
    } kinds[] = {{"ec -pkeyopt ec_paramgen_curve:P-256", 0},
                 {"ec -pkeyopt ec_paramgen_curve:P-384", ERR_INVALID},
                 {"rsa:2048", ERR_INVALID},
                 {"ed25519", ERR_INVALID}};
    for (size_t i = 0; i < 4; i++) {
        char arguments[256];
        snprintf(arguments, sizeof arguments,
                 "req -new -newkey %s -nodes -keyout /dev/null -subj /CN=writ-node-1 2>/dev/null",
                 kinds[i].key);
        assert_int_equal(openssl(arguments, out), 0);
        bytes_clear(&cert);
        assert_int_equal(link_identity_sign(id->ca_cert_pem, bundle[0].ca_key_pem, id->cluster_id,
                                            44, slice_str(out), &cert, &err),
                         kinds[i].expected);
        if (i == 0) {
            char *middle = out + strlen(out) - 60; /* inside the signature */
            assert_int_equal(link_identity_node(id->ca_cert_pem, bytes_cstr(&cert)), 44);
            *middle = *middle == 'A' ? 'B' : 'A';
            assert_int_equal(link_identity_sign(id->ca_cert_pem, bundle[0].ca_key_pem,
                                                id->cluster_id, 44, slice_str(out), &cert, &err),
                             ERR_INVALID);
        }
    }
    bytes_free(&cert);
}

/* As the API writes it. */
static void write_token(const struct link_token *t, char out[160])
{
    struct bytes b = {0};
    bytes_printf(&b, "%s.", t->id);
    base64url_add(&b, slice_of(t->secret, sizeof t->secret));
    bytes_add_u8(&b, '.');
    base64url_add(&b, slice_of(t->ca_digest, sizeof t->ca_digest));
    snprintf(out, 160, "%s", bytes_cstr(&b));
    bytes_free(&b);
}

static void test_token(void **state)
{
    (void)state;
    struct link_token t = {.id = "AAECAwQFBgcICQoLDA0ODw", .secret = {1, 2, 3}}, back;
    struct err err;
    char text[160], out[8192], hex[40] = "";
    link_token_ca_digest(bundle[0].identity.ca_cert_pem, t.ca_digest);
    put("ca.pem", bundle[0].identity.ca_cert_pem);
    assert_int_equal(openssl("x509 -in ca.pem -outform der | sha256sum", out), 0);
    for (int i = 0; i < 16; i++)
        snprintf(hex + 2 * i, 3, "%02x", t.ca_digest[i]);
    assert_memory_equal(hex, out, 32);

    write_token(&t, text);
    assert_int_equal(link_token_read(text, &back, &err), 0);
    assert_string_equal(back.id, t.id);
    assert_memory_equal(back.secret, t.secret, 32);
    assert_memory_equal(back.ca_digest, t.ca_digest, 16);
    const char *const bad[] = {"", ".", "..", "...", "a.b.c", "AAECAwQFBgcICQoLDA0ODw"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++)
        assert_int_equal(link_token_read(bad[i], &back, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "three parts"));
    size_t n = strlen(text);
    for (size_t i = 0; i < n; i++) { /* shorter, and with a byte that is none of base64url's */
        char copy[160];
        memcpy(copy, text, n + 1);
        copy[i] = '*';
        assert_int_equal(link_token_read(copy, &back, &err), ERR_INVALID);
        copy[i] = 0;
        assert_int_equal(link_token_read(copy, &back, &err), ERR_INVALID);
    }
    strcat(text, "A");
    assert_int_equal(link_token_read(text, &back, &err), ERR_INVALID);
    assert_non_null(strstr(err.msg, "damaged or incomplete"));

    uint8_t mac[2][32], third[32];
    link_token_mac(&t, 0, SLICE_LIT("body"), mac[0]);
    link_token_mac(&t, 1, SLICE_LIT("body"), mac[1]);
    assert_memory_not_equal(mac[0], mac[1], 32);
    link_token_mac(&t, 0, SLICE_LIT("bodx"), third);
    assert_memory_not_equal(mac[0], third, 32);
    t.secret[31] ^= 1;
    link_token_mac(&t, 0, SLICE_LIT("body"), third);
    assert_memory_not_equal(mac[0], third, 32);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_certificates), cmocka_unit_test(test_bundles),
        cmocka_unit_test(test_check),        cmocka_unit_test(test_renewal),
        cmocka_unit_test(test_make_errors),  cmocka_unit_test(test_bundle_text),
        cmocka_unit_test(test_join),         cmocka_unit_test(test_foreign_requests),
        cmocka_unit_test(test_token),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
