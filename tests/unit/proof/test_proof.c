/* Proofs that are altered, and proofs whose statements are authentic but inconsistent. */
#include "base/codec.h"
#include "proof/proof.h"
#include "schema/frame.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>
#include <sodium.h>

#define CONTRACT                                                                                   \
    "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"a\",\"mode\":\"enforce\",\"value\":{"           \
    "\"format\":\"bytes\"}}"
#define SHADOW_CONTRACT                                                                            \
    "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"a\",\"mode\":\"shadow\",\"value\":{"            \
    "\"format\":\"bytes\"}}"
#define COMMON    "\"cluster_id\":\"c\",\"origin\":\"t\","
#define SIGNED_MS INT64_C(1767225600000) /* 2026-01-01 */

static const uint8_t secret[32] = {1};

struct variant {
    const char *key_members; /* each followed by a comma */
    const char *audited;     /* the text whose digest is audited; NULL: the contract */
    int64_t evidence_ms;     /* relative to the signature */
    bool rotated;            /* from the secrets {4} and {5} */
    const char *next_time, *next_contract; /* of version 3; NULL: it came a month later */
    bool is_unsigned, is_unconfirmed;
    const char *loss; /* the action of an audit entry at loss_ms, relative to the record */
    int64_t loss_ms;
    const char *catalogue_members;      /* each preceded by a comma */
    const char *site_audited;           /* the contract that another site's log has for version 2 */
    const struct slice *schema_headers; /* two, of an unsigned record with the value {} */
};

static void seal(const char *kind, struct bytes *object, struct bytes *out)
{
    struct bytes text = {0};
    bytes_printf(&text, "{\"kind\":\"%s\"," COMMON "%s", kind, bytes_cstr(object) + 1);
    proof_seal(secret, bytes_slice(&text), out);
    bytes_free(&text);
    bytes_free(object);
}

static void make_record(struct variant v, uint8_t public_key[32], struct bytes *out)
{
    uint8_t key[64], jti[SIGN_JTI_BYTES] = {0};
    struct bytes signature = {0}, text = {0};
    struct sign_record r = {
        .topic = SLICE_LIT("t"), .key = SLICE_LIT(""), .value = SLICE_LIT("\0\xff")};
    struct json_writer w;
    crypto_sign_ed25519_seed_keypair(public_key, key, (uint8_t[32]){2});
    assert_int_equal(
        sign_make(&r, SLICE_LIT("p/k"), key, SIGNED_MS, jti, NULL, 0, &signature, NULL), 0);
    struct sign_header h[] = {{SLICE_LIT(SIGN_HEADER_NAME), bytes_slice(&signature)},
                              {SLICE_LIT("\x1b[2J\n- forged'\\"), SLICE_NULL}};
    r.headers = h;
    r.headers_n = v.is_unsigned ? 0 : 2;
    for (size_t i = 0; v.schema_headers != NULL && i < 2; i++) {
        h[r.headers_n++] = (struct sign_header){SLICE_LIT(FRAME_VALUE_HEADER), v.schema_headers[i]};
        r.value = SLICE_LIT("{}");
    }
    json_writer_init(&w, &text);
    json_begin_object(&w);
    json_member_cstr(&w, "topic", "t");
    proof_put_record(&w, &r, SIGNED_MS);
    json_end_object(&w);
    seal("record", &text, out);
    bytes_free(&signature);
}

static void add_entry(struct proof_evidence *e, struct audit_head *head, const char *detail)
{
    struct audit_entry entry = {
        .principal = SLICE_LIT("alice"),
        .action = slice_str(strstr(detail, "proof_key") ? AUDIT_ACTION_ROTATE : "apply"),
        .catalogue_version = head->seq + 1,
        .detail_json = slice_str(detail)};
    struct bytes line = {0};
    audit_append(head, &entry, &line);
    assert_int_equal(proof_evidence_add(e, bytes_slice(&line), NULL), 0);
    assert_int_equal(proof_evidence_add(e, bytes_slice(&line), NULL), ERR_CORRUPT);
    bytes_free(&line);
}

static void add_rotation(struct proof_evidence *e, struct audit_head *head, uint8_t from,
                         uint8_t to)
{
    struct bytes detail = {0};
    bytes_add_str(&detail, "{\"proof_key\":");
    proof_vouch((uint8_t[32]){from}, (uint8_t[32]){to}, &detail);
    bytes_add_str(&detail, "}");
    add_entry(e, head, bytes_cstr(&detail));
    bytes_free(&detail);
}

static void put_digest(struct slice contract, struct bytes *detail)
{
    uint8_t digest[32];
    crypto_generichash(digest, sizeof digest, contract.p, contract.n, NULL, 0);
    bytes_add_str(detail, "{\"contracts\":{\"t\":\"");
    hex_add(detail, slice_of(digest, sizeof digest));
    bytes_add_str(detail, "\"}}");
}

/* The site has its own catalogue versions, so only the time identifies the entry. */
static void add_site(struct proof_evidence *e, const char *contract)
{
    struct audit_entry entry = {.action = SLICE_LIT("apply"), .catalogue_version = 77};
    struct bytes detail = {0}, line = {0};
    struct audit_head head = {0};
    assert_true(time_parse(SLICE_LIT("2025-12-01T00:00:00Z"), &entry.time_ms));
    put_digest(slice_str(contract), &detail);
    entry.detail_json = bytes_slice(&detail);
    audit_append(&head, &entry, &line);
    proof_evidence_begin_site(e, "east");
    assert_int_equal(proof_evidence_add(e, bytes_slice(&line), NULL), 0);
    assert_int_equal(proof_evidence_end_site(e, &head, NULL), 0);
    bytes_free(&detail);
    bytes_free(&line);
}

static struct bytes make_proof(struct variant v)
{
    const struct proof_subject subject = {SLICE_LIT("t"), slice_str(v.is_unsigned ? "" : "p/k"),
                                          SIGNED_MS + v.evidence_ms, 0};
    struct bytes record = {0}, evidence = {0}, catalogue = {0}, text = {0}, file = {0};
    struct slice audited = slice_str(v.audited ? v.audited : CONTRACT);
    struct audit_head head = {0};
    uint8_t public_key[32];
    make_record(v, public_key, &record);
    bytes_printf(&catalogue, "{\"key\":{%s\"producer\":\"%s\",\"public_key\":\"",
                 v.key_members ? v.key_members : "", v.is_unsigned ? "" : "p");
    base64url_add(&catalogue, slice_of(public_key, 32));
    bytes_printf(
        &catalogue,
        "\"},\"history\":["
        "{\"version\":3,\"catalogue_version\":9,\"time\":\"%s\",\"contract\":%s},"
        "{\"version\":2,\"catalogue_version\":1,\"time\":\"2025-12-01T00:00:00Z\","
        "\"contract\":" CONTRACT "},"
        "{\"version\":1,\"catalogue_version\":0,\"time\":\"2025-11-01T00:00:00Z\",\"contract\":{}}]"
        "%s%s}",
        v.next_time ? v.next_time : "2026-02-01T00:00:00Z",
        v.next_contract ? v.next_contract : "{}", v.is_unconfirmed ? ",\"unconfirmed\":true" : "",
        v.catalogue_members ? v.catalogue_members : "");
    struct proof_evidence *e = proof_evidence_new(&subject, bytes_slice(&catalogue));
    if (v.site_audited != NULL)
        add_site(e, v.site_audited);
    put_digest(audited, &text);
    add_entry(e, &head, bytes_cstr(&text));
    add_entry(e, &head, "{\"kind\":\"Producer\",\"name\":\"private\"}");
    add_entry(e, &head, "{\"kind\":\"Producer\",\"name\":\"p\"}");
    bytes_clear(&text);
    assert_int_equal(proof_evidence_write(e, &(struct audit_head){.seq = 4}, &text, NULL),
                     ERR_UNAVAILABLE);
    assert_int_equal(proof_evidence_write(e, &(struct audit_head){.seq = 3}, &text, NULL),
                     ERR_CORRUPT);
    if (v.rotated) {
        add_rotation(e, &head, 6,
                     7); /* a rotation by an earlier release follows, without an entry */
        add_rotation(e, &head, 4, 5);
        add_rotation(e, &head, 5, secret[0]);
    }
    if (v.loss != NULL) {
        audit_append(&head,
                     &(struct audit_entry){.time_ms = SIGNED_MS + v.loss_ms,
                                           .action = slice_str(v.loss),
                                           .catalogue_version = 8},
                     &text);
        assert_int_equal(proof_evidence_add(e, bytes_slice(&text), NULL), 0);
        bytes_clear(&text);
    }
    assert_int_equal(proof_evidence_write(e, &head, &text, NULL), 0);
    seal("evidence", &text, &evidence);
    proof_join(bytes_slice(&record), bytes_slice(&evidence), &file);
    proof_evidence_free(e);
    bytes_free(&record);
    bytes_free(&evidence);
    bytes_free(&catalogue);
    return file;
}

static int verify(struct slice file, const uint8_t cluster[32], struct proof_report *r)
{
    struct proof_key key;
    proof_key_derive(cluster, &key);
    return proof_verify(file, key.public_key, r, NULL);
}

static void test_valid(void **state)
{
    struct bytes file = make_proof((struct variant){0});
    struct proof_report r;
    (void)state;
    assert_int_equal(verify(bytes_slice(&file), secret, &r), 0);
    assert_true(r.holds && slice_eq_str(r.kid, "p/k") && r.contract_version == 2);
    assert_non_null(strstr(bytes_cstr(&r.proven), "Audit entry 3"));
    assert_non_null(strstr(bytes_cstr(&r.proven), "has the digest"));
    assert_non_null(strstr(bytes_cstr(&r.unproven), "'\\x1b[2J\\x0a- forged\\'\\\\':"));
    assert_null(strstr(bytes_cstr(&file), "private"));
    assert_null(strstr(bytes_cstr(&file), "\"contract\":{}"));
    proof_report_free(&r);
    assert_int_equal(verify(bytes_slice(&file), (uint8_t[32]){3}, &r), ERR_CORRUPT);
    proof_report_free(&r);
    bytes_free(&file);
}

static void test_an_unconfirmed_catalogue(void **state)
{
    (void)state;
    for (int unconfirmed = 0; unconfirmed <= 1; unconfirmed++) {
        struct bytes file = make_proof((struct variant){.is_unconfirmed = unconfirmed});
        struct proof_report r;
        assert_int_equal(verify(bytes_slice(&file), secret, &r), 0);
        assert_true(r.holds);
        assert_int_equal(strstr(bytes_cstr(&r.proven), "had not been revoked") == NULL,
                         unconfirmed);
        assert_int_equal(strstr(bytes_cstr(&r.unproven), "no majority") != NULL, unconfirmed);
        proof_report_free(&r);
        bytes_free(&file);
    }
}

static void test_every_byte_matters(void **state)
{
    struct bytes file = make_proof((struct variant){0});
    struct proof_report r;
    (void)state;
    for (size_t i = 0; i + 1 < file.n; i++) {
        file.p[i] ^= 1;
        assert_int_not_equal(verify(bytes_slice(&file), secret, &r), 0);
        proof_report_free(&r);
        file.p[i] ^= 1;
        assert_int_not_equal(verify(slice_of(file.p, i), secret, &r), 0);
        proof_report_free(&r);
    }
    bytes_free(&file);
}

static void test_inconsistent_statements(void **state)
{
    static const struct {
        struct variant variant;
        int code;
        bool holds;
    } cases[] = {
        {{.evidence_ms = 1}, ERR_CORRUPT, false},
        {{.audited = "{}"}, ERR_CORRUPT, false},
        {{.key_members = "\"revoked_at\":\"2026-01-01T00:00:01Z\",",
          .next_time = "2025-12-31T23:59:59Z",
          .next_contract = SHADOW_CONTRACT},
         0,
         true},
        {{.key_members = "\"revoked_at\":\"2026-01-01T00:00:00Z\",",
          .next_time = "2025-12-31T23:59:59Z",
          .next_contract = SHADOW_CONTRACT},
         0,
         false},
        {{.key_members = "\"not_before\":\"2026-01-01T00:00:01Z\",",
          .next_time = "2025-12-31T23:59:59Z",
          .next_contract = SHADOW_CONTRACT},
         0,
         false},
        {{.key_members = "\"not_after\":\"2025-12-31T23:59:59Z\",",
          .next_time = "2025-12-31T23:59:59Z",
          .next_contract = SHADOW_CONTRACT},
         0,
         false},
        /* An enforcing broker has checked the key, and the signer's clock may be wrong. */
        {{.key_members = "\"revoked_at\":\"2025-12-31T23:59:40Z\","}, 0, true},
        {{.key_members = "\"not_before\":\"2026-01-01T00:00:20Z\","}, 0, true},
        {{.key_members = "\"not_after\":\"2025-12-31T23:59:40Z\","}, 0, true},
        {{.key_members = "\"revoked_at\":\"2025-12-31T23:30:00Z\","}, 0, false},
        {{.key_members = "\"not_before\":\"2026-01-01T00:30:00Z\","}, 0, false},
        {{.key_members = "\"not_after\":\"2025-12-31T23:30:00Z\","}, 0, false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes file = make_proof(cases[i].variant);
        struct proof_report r;
        assert_int_equal(verify(bytes_slice(&file), secret, &r), cases[i].code);
        if (cases[i].code == 0)
            assert_int_equal(r.holds, cases[i].holds);
        proof_report_free(&r);
        bytes_free(&file);
    }
}

#define JSON_CONTRACT                                                                              \
    "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"a\",\"mode\":\"enforce\",\"value\":{"           \
    "\"format\":\"json\",\"schema\":{\"type\":\"object\"}}}"

static void test_a_version_that_rejects_the_record(void **state)
{
    static const struct {
        struct variant variant;
        int64_t version;
    } cases[] = {
        {{.next_time = "2025-12-31T23:59:55Z", .next_contract = JSON_CONTRACT}, 2},
        {{.next_time = "2025-12-31T23:59:55Z", .next_contract = CONTRACT}, 3},
        {{.next_time = "2025-12-31T23:30:00Z", .next_contract = JSON_CONTRACT},
         3}, /* beyond the window */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes file = make_proof(cases[i].variant);
        struct proof_report r;
        assert_int_equal(verify(bytes_slice(&file), secret, &r), 0);
        assert_int_equal(r.contract_version, cases[i].version);
        assert_int_equal(strstr(bytes_cstr(&r.unproven), "does not match") != NULL, i == 2);
        proof_report_free(&r);
        bytes_free(&file);
    }
}

#define HEADER_CONTRACT                                                                            \
    "{\"kind\":\"Topic\",\"name\":\"t\",\"team\":\"a\",\"mode\":\"enforce\",\"value\":{"           \
    "\"format\":\"json\",\"framing\":\"header\",\"schema\":{\"type\":\"object\"}}}"

/* Release 0.6.0 stored a record by its first schema header. */
static void test_two_schema_headers(void **state)
{
    const struct slice good = SLICE_LIT("\0\0\0\0\7"), bad = SLICE_LIT("x");
    const struct slice cases[][2] = {{bad, bad}, {bad, good}, {good, bad}, {good, SLICE_NULL}};
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes file = make_proof((struct variant){.next_time = "2025-12-31T23:30:00Z",
                                                        .next_contract = HEADER_CONTRACT,
                                                        .is_unsigned = true,
                                                        .schema_headers = cases[i]});
        struct proof_report r;
        assert_int_equal(verify(bytes_slice(&file), secret, &r), 0);
        assert_int_equal(strstr(bytes_cstr(&r.unproven), "does not match") != NULL, i == 0);
        proof_report_free(&r);
        bytes_free(&file);
    }
}

static void test_a_lost_change_of_the_contract(void **state)
{
    static const struct {
        struct variant variant;
        bool contract_open, key_open;
    } cases[] = {
        {{.loss = AUDIT_ACTION_RECOVER, .loss_ms = 1000, .is_unsigned = true}, true, false},
        {{.loss = AUDIT_ACTION_FAILOVER, .loss_ms = 1000, .is_unsigned = true}, true, false},
        {{.loss = AUDIT_ACTION_RECOVER, .loss_ms = -1000, .is_unsigned = true}, false, false},
        {{.loss = AUDIT_ACTION_RECOVER, .loss_ms = 1000}, true, true},
        {{.loss = AUDIT_ACTION_RECOVER, .loss_ms = -1000}, false, true},
        /* The next version was kept, so none before it was lost. */
        {{.loss = AUDIT_ACTION_RECOVER,
          .loss_ms = 9000,
          .next_time = "2026-01-01T00:00:05Z",
          .next_contract = CONTRACT},
         false,
         true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes file = make_proof(cases[i].variant);
        struct proof_report r;
        assert_int_equal(verify(bytes_slice(&file), secret, &r), 0);
        const char *open = bytes_cstr(&r.unproven);
        assert_int_equal(strstr(open, "no change of the contract") != NULL, cases[i].contract_open);
        assert_int_equal(strstr(open, "no revocation") != NULL, cases[i].key_open);
        proof_report_free(&r);
        bytes_free(&file);
    }
}

#define POLICY(from_ms, until, policy)                                                             \
    ",\"policies\":[{\"from_ms\":" #from_ms until ",\"policy\":" policy "}]"
#define WITH_RULE(expression)                                                                      \
    "{\"kind\":\"Policy\",\"name\":\"root\",\"rules\":[{\"name\":\"r\",\"expression\":"            \
    "\"" expression "\"}]}"

static void test_policies_and_sites(void **state)
{
    static const struct {
        struct variant variant;
        const char *proven, *unproven;
    } cases[] = {
        {{.catalogue_members = POLICY(1, "", WITH_RULE("size(headers) > 0"))},
         "meets the rule",
         ""},
        {{.catalogue_members = POLICY(1, "", WITH_RULE("size(headers) > 9"))},
         "violates the rule",
         ""},
        {{.catalogue_members = POLICY(1, "", "{\"kind\":\"Team\"}")}, "", "cannot read a Policy"},
        {{.catalogue_members = POLICY(1767225600001, "", WITH_RULE("false"))},
         "",
         "a Policy changed at"},
        {{.catalogue_members = POLICY(1, ",\"until_ms\":1767225599999", WITH_RULE("false"))},
         "",
         "a Policy changed at"},
        {{.catalogue_members = ",\"policies\":[],\"policies_from_ms\":1767225600001"},
         "",
         "keeps them only from"},
        {{.catalogue_members = ",\"standby\":true"}, "", "this site is not the primary"},
        {{.site_audited = CONTRACT}, "Audit entry 1 of site east: apply (contract version 2)", ""},
    };
    struct proof_report r;
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct bytes file = make_proof(cases[i].variant);
        assert_int_equal(verify(bytes_slice(&file), secret, &r), 0);
        const char *proven = bytes_cstr(&r.proven), *unproven = bytes_cstr(&r.unproven);
        if (!strstr(proven, cases[i].proven) || !strstr(unproven, cases[i].unproven) ||
            (cases[i].unproven[0] != '\0' && strstr(proven, "the rule")))
            fail_msg("case %zu: %s--\n%s", i, proven, unproven);
        proof_report_free(&r);
        bytes_free(&file);
    }
    struct bytes file = make_proof((struct variant){.site_audited = SHADOW_CONTRACT});
    assert_int_equal(verify(bytes_slice(&file), secret, &r), ERR_CORRUPT);
    proof_report_free(&r);
    bytes_free(&file);
}

static void test_earlier_keys_vouch(void **state)
{
    struct bytes file = make_proof((struct variant){.rotated = true});
    struct proof_report r;
    (void)state;
    for (uint8_t key = 1; key <= 7; key++) {
        assert_int_equal(verify(bytes_slice(&file), (uint8_t[32]){key}, &r),
                         key == 1 || key == 4 || key == 5 ? 0 : ERR_CORRUPT);
        proof_report_free(&r);
    }
    bytes_free(&file);
}

static void test_proof_of_release_0_3_0(void **state)
{
    uint8_t text[16384], key[32];
    struct proof_report r;
    size_t n;
    FILE *f = fopen(PROOF_0_3_0, "re");
    (void)state;
    assert_non_null(f);
    assert_true(base64url_get(SLICE_LIT("l8Eoc-1rfEK-SbABzzQ-dMUS9N3u4pgk1e_S1w18swc"), key,
                              sizeof key, &n));
    n = fread(text, 1, sizeof text, f);
    (void)fclose(f);
    assert_int_equal(proof_verify(slice_of(text, n), key, &r, NULL), 0);
    assert_true(r.holds && slice_eq_str(r.kid, "shop/k1") && r.contract_version == 1);
    assert_int_equal(r.unproven.n, 0);
    proof_report_free(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_valid),
        cmocka_unit_test(test_an_unconfirmed_catalogue),
        cmocka_unit_test(test_a_version_that_rejects_the_record),
        cmocka_unit_test(test_two_schema_headers),
        cmocka_unit_test(test_a_lost_change_of_the_contract),
        cmocka_unit_test(test_policies_and_sites),
        cmocka_unit_test(test_earlier_keys_vouch),
        cmocka_unit_test(test_proof_of_release_0_3_0),
        cmocka_unit_test(test_every_byte_matters),
        cmocka_unit_test(test_inconsistent_statements),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
