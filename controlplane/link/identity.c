#include "link/identity.h"

#include "base/codec.h"
#include "link/x509.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

static int failed(struct err *err, const char *what)
{
    return err_set(err, ERR_IO, "creating %s failed inside OpenSSL or libsodium", what);
}

static void node_name(int32_t node_id, char out[X509_NAME_CAP])
{
    snprintf(out, X509_NAME_CAP, "writ-node-%d", node_id);
}

static int32_t name_node(const char *name)
{
    static const char prefix[] = "writ-node-";
    if (strncmp(name, prefix, sizeof prefix - 1) != 0)
        return -1;
    char *end;
    long id = strtol(name + sizeof prefix - 1, &end, 10);
    if (*end || id < 0 || id > INT32_MAX)
        return -1;
    char again[X509_NAME_CAP]; /* one spelling for each id: no sign, no leading zeros */
    node_name((int32_t)id, again);
    return strcmp(name, again) == 0 ? (int32_t)id : -1;
}

static void link_keys(struct link_identity *id)
{
    crypto_box_keypair(id->link_public, id->link_secret);
}

struct authority {
    char cluster_id[64];
    EVP_PKEY *key;
    X509 *cert;
    char cert_pem[LINK_PEM_MAX], key_pem[LINK_PEM_MAX];
};

static void authority_free(struct authority *a)
{
    EVP_PKEY_free(a->key);
    X509_free(a->cert);
    sodium_memzero(a, sizeof *a);
}

static bool authority_make(struct authority *a)
{
    uint8_t id[16];
    randombytes_buf(id, sizeof id);
    struct bytes text = {0};
    base64url_add(&text, slice_of(id, sizeof id));
    snprintf(a->cluster_id, sizeof a->cluster_id, "%s", bytes_cstr(&text));
    bytes_free(&text);
    a->key = x509_key_make();
    a->cert = a->key ? x509_cert_make(a->key, "writ-ca", a->cluster_id, NULL, NULL) : NULL;
    return a->cert && x509_cert_write(a->cert, a->cert_pem) && x509_key_write(a->key, a->key_pem);
}

static bool identity_make(struct link_identity *id, const struct authority *a)
{
    char name[X509_NAME_CAP];
    node_name(id->node_id, name);
    EVP_PKEY *key = x509_key_make();
    X509 *cert = key ? x509_cert_make(key, name, a->cluster_id, a->cert, a->key) : NULL;
    bool ok = cert && x509_cert_write(cert, id->cert_pem) && x509_key_write(key, id->key_pem);
    X509_free(cert);
    EVP_PKEY_free(key);
    memcpy(id->cluster_id, a->cluster_id, sizeof id->cluster_id);
    memcpy(id->ca_cert_pem, a->cert_pem, sizeof id->ca_cert_pem);
    link_keys(id);
    return ok;
}

static int check_voters(const struct link_voter *voters, size_t n, struct err *err)
{
    if (n == 0 || n > LINK_VOTERS_MAX)
        return err_set(err, ERR_INVALID, "a cluster starts with 1 to %d voters, not %zu",
                       LINK_VOTERS_MAX, n);
    for (size_t i = 0; i < n; i++) {
        if (voters[i].node_id < 0)
            return err_set(err, ERR_INVALID, "a node id must be 0 or greater, not %d",
                           voters[i].node_id);
        if (!memchr(voters[i].address, 0, sizeof voters[i].address) || !voters[i].address[0])
            return err_set(err, ERR_INVALID, "node %d has no address", voters[i].node_id);
        for (size_t j = 0; j < i; j++)
            if (voters[j].node_id == voters[i].node_id)
                return err_set(err, ERR_INVALID, "node id %d is given twice", voters[i].node_id);
        for (size_t j = 0; j < i; j++)
            if (!strcmp(voters[j].address, voters[i].address))
                return err_set(err, ERR_INVALID,
                               "nodes %d and %d have the same address %s: each needs its own, at "
                               "which the others reach it",
                               voters[j].node_id, voters[i].node_id, voters[i].address);
    }
    return 0;
}

/* 53 bits: exact in every JSON reader. Random, so that an id never comes back. */
static uint64_t random_raft_id(void)
{
    uint64_t id;
    do {
        randombytes_buf(&id, sizeof id);
        id >>= 11;
    } while (id == 0);
    return id;
}

int link_bundles_make(const struct link_voter *voters, size_t n, struct link_bundle *out,
                      struct err *err)
{
    int e = check_voters(voters, n, err);
    if (e)
        return e;
    if (sodium_init() < 0)
        return failed(err, "random numbers");
    struct authority a = {0};
    struct link_voter list[LINK_VOTERS_MAX];
    uint8_t admin_sha256[32];
    bool ok = authority_make(&a);
    memset(out, 0, n * sizeof *out);
    memset(list, 0, sizeof list);
    randombytes_buf(admin_sha256, sizeof admin_sha256);
    for (size_t i = 0; i < n && ok; i++) {
        struct link_bundle *b = &out[i];
        b->identity.node_id = voters[i].node_id;
        ok = identity_make(&b->identity, &a);
        b->raft_id = random_raft_id();
        list[i] = voters[i];
        list[i].raft_id = b->raft_id;
        memcpy(list[i].link_public, b->identity.link_public, LINK_KEY_BYTES);
    }
    for (size_t i = 0; i < n && ok; i++) {
        memcpy(out[i].voter, list, sizeof list);
        out[i].voters_n = n;
        memcpy(out[i].ca_key_pem, a.key_pem, sizeof a.key_pem);
        memcpy(out[i].admin_sha256, admin_sha256, sizeof admin_sha256);
    }
    authority_free(&a);
    return ok ? 0 : failed(err, "keys and certificates");
}

int link_identity_request(struct link_identity *id, struct bytes *csr_pem, struct err *err)
{
    if (sodium_init() < 0)
        return failed(err, "random numbers");
    EVP_PKEY *key = x509_key_make();
    bool ok =
        key && x509_key_write(key, id->key_pem) && x509_request_write(key, "writ-node", csr_pem);
    EVP_PKEY_free(key);
    link_keys(id);
    return ok ? 0 : failed(err, "a certificate request");
}

int link_identity_sign(const char *ca_cert_pem, const char *ca_key_pem, const char *cluster_id,
                       int32_t node_id, struct slice csr_pem, struct bytes *cert_pem,
                       struct err *err)
{
    if (node_id < 0)
        return err_set(err, ERR_INVALID, "a node id must be 0 or greater, not %d", node_id);
    EVP_PKEY *key = x509_request_key(csr_pem, err);
    if (!key)
        return ERR_INVALID;
    int e = 0;
    X509 *ca = x509_cert_read(ca_cert_pem), *cert = NULL;
    EVP_PKEY *ca_key = x509_key_read(ca_key_pem);
    char name[X509_NAME_CAP], text[LINK_PEM_MAX];
    node_name(node_id, name);
    if (!ca || !ca_key || X509_check_private_key(ca, ca_key) != 1)
        e = err_set(err, ERR_INVALID, "the authority's certificate and key do not match");
    else if (!(cert = x509_cert_make(key, name, cluster_id, ca, ca_key)) ||
             !x509_cert_write(cert, text))
        e = failed(err, "a certificate");
    else
        bytes_add_str(cert_pem, text);
    X509_free(cert);
    X509_free(ca);
    EVP_PKEY_free(ca_key);
    EVP_PKEY_free(key);
    return e;
}

/* Which of the authorities in the text has signed it; -1: none, and *why says what not. */
static int signer_of(const char *ca_cert_pem, X509 *cert, const char **why)
{
    X509 *ca[X509_AUTHORITIES_MAX];
    size_t n = x509_certs_read(ca_cert_pem, ca);
    int found = -1;
    *why = "the authority's certificate is not a PEM certificate";
    for (size_t i = 0; i < n; i++) {
        if (found < 0 && x509_signed_by(cert, ca[i], why))
            found = (int)i;
        X509_free(ca[i]);
    }
    return found;
}

static const char *identity_fault(const struct link_identity *id, X509 *cert, EVP_PKEY *key)
{
    char text[X509_NAME_CAP];
    uint8_t public[LINK_KEY_BYTES];
    const char *why;
    if (!cert)
        return "the node's certificate is not a PEM certificate";
    if (!key)
        return "the node's key is not a PEM private key";
    if (X509_check_private_key(cert, key) != 1)
        return "the node's certificate does not match its key";
    if (signer_of(id->ca_cert_pem, cert, &why) < 0)
        return why;
    if (!x509_subject(cert, NID_commonName, text) || name_node(text) != id->node_id)
        return "the node's certificate belongs to another node";
    if (!x509_subject(cert, NID_organizationName, text) || strcmp(text, id->cluster_id) != 0)
        return "the node's certificate belongs to another cluster";
    if (crypto_scalarmult_base(public, id->link_secret) != 0 ||
        memcmp(public, id->link_public, sizeof public) != 0)
        return "the public and private link keys do not match";
    return NULL;
}

int link_identity_check(const struct link_identity *id, struct err *err)
{
    X509 *cert = x509_cert_read(id->cert_pem);
    EVP_PKEY *key = x509_key_read(id->key_pem);
    const char *why = identity_fault(id, cert, key);
    EVP_PKEY_free(key);
    X509_free(cert);
    return why ? err_set(err, ERR_INVALID, "identity of node %d: %s", id->node_id, why) : 0;
}

int link_identity_renew(const struct link_identity *id, struct bytes *csr_pem, struct err *err)
{
    EVP_PKEY *key = x509_key_read(id->key_pem);
    bool ok = key && x509_request_write(key, "writ-node", csr_pem);
    EVP_PKEY_free(key);
    return ok ? 0 : failed(err, "a certificate request");
}

int64_t link_identity_expires_ms(const char *cert_pem)
{
    X509 *cert = x509_cert_read(cert_pem);
    int64_t ms = cert ? x509_expires_ms(cert) : -1;
    X509_free(cert);
    return ms;
}

int64_t link_identity_made_ms(const char *cert_pem)
{
    int64_t expires_ms = link_identity_expires_ms(cert_pem);
    return expires_ms < 0 ? -1 : expires_ms - (int64_t)X509_DAYS * 86400000;
}

int32_t link_identity_node(const char *ca_cert_pem, const char *cert_pem)
{
    X509 *cert = x509_cert_read(cert_pem);
    char name[X509_NAME_CAP];
    const char *why;
    int32_t node = -1;
    if (cert && signer_of(ca_cert_pem, cert, &why) >= 0 && x509_subject(cert, NID_commonName, name))
        node = name_node(name);
    X509_free(cert);
    return node;
}

/* Another name than the one before: who looks for a certificate's issuer finds one. */
int link_authority_make(const char *cluster_id, char cert_pem[LINK_PEM_MAX],
                        char key_pem[LINK_PEM_MAX], struct err *err)
{
    char name[X509_NAME_CAP];
    if (sodium_init() < 0)
        return failed(err, "random numbers");
    snprintf(name, sizeof name, "writ-ca-%08x", randombytes_random());
    EVP_PKEY *key = x509_key_make();
    X509 *cert = key ? x509_cert_make(key, name, cluster_id, NULL, NULL) : NULL;
    bool ok = cert && x509_cert_write(cert, cert_pem) && x509_key_write(key, key_pem);
    X509_free(cert);
    EVP_PKEY_free(key);
    return ok ? 0 : failed(err, "an authority");
}

int link_identity_signer(const char *ca_cert_pem, const char *cert_pem)
{
    X509 *cert = x509_cert_read(cert_pem);
    const char *why;
    int i = cert ? signer_of(ca_cert_pem, cert, &why) : -1;
    X509_free(cert);
    return i;
}
