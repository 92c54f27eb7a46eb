#include "main/connection.h"

#include "address/address.h"
#include "admin/admin.h"
#include "clientconfig/description.h"
#include "httpclient/authority.h"
#include "main/listeners.h"
#include "main/node.h"
#include "oidc/oidc.h"

enum { ADVERTISED_BYTES = 300 };

/* ---- The authority ---- */

static bool find_root_in(const struct keyfile *own, const char *path,
                         const struct keyfile_password *password, struct bytes *pem)
{
    struct keyfile candidates = {0};
    struct err unused;
    bool found = *path &&
                 keyfile_read(path, KEYFILE_CERTIFICATES, password, &candidates, &unused) == 0 &&
                 authority_find(own->certificates, candidates.certificates, pem);
    keyfile_free(&candidates);
    return found;
}

/* Loading the system's authorities is slow, so the result is kept until the chain changes. */
static bool find_system_root(struct doors *d, const struct keyfile *own, struct bytes *pem)
{
    struct bytes chain = {0};
    for (int i = 0; i < sk_X509_num(own->certificates); i++)
        authority_add_certificate(sk_X509_value(own->certificates, i), &chain);
    if (!slice_eq(bytes_slice(&chain), bytes_slice(&d->checked_chain))) {
        bytes_clear(&d->system_root);
        (void)authority_find_in_system(own->certificates, &d->system_root);
    }
    bytes_free(&d->checked_chain);
    d->checked_chain = chain;
    bytes_add_slice(pem, bytes_slice(&d->system_root));
    return d->system_root.n > 0;
}

const char *connection_authority_path(const struct config *c, struct arena *a)
{
    const char *slash = strrchr(c->tls_certificate, '/');
    return arena_printf(a, "%.*sca.crt", slash ? (int)(slash + 1 - c->tls_certificate) : 0,
                        c->tls_certificate);
}

/* cert-manager and many scripts put ca.crt beside the certificate. Whichever file has the root,
 * only the one certificate that verifies the node's own is disclosed. */
static enum connect_trust find_authority(struct node *n, struct arena *a, struct bytes *pem)
{
    const struct config *c = &n->config;
    const struct keyfile_password password = {c->tls_key_password_file, "tls-key-password-file"};
    const char *beside = connection_authority_path(c, a);
    enum connect_trust trust = CONNECT_TRUST_UNKNOWN;
    struct keyfile own = {0};
    struct err unused;
    if (keyfile_read(c->tls_certificate, KEYFILE_CERTIFICATES, &password, &own, &unused) == 0) {
        if (find_system_root(n->doors, &own, pem))
            trust = CONNECT_TRUST_SYSTEM;
        else if (authority_find(own.certificates, own.certificates, pem) ||
                 find_root_in(&own, beside, &password, pem) ||
                 find_root_in(&own, c->tls_client_ca, &password, pem))
            trust = CONNECT_TRUST_PRIVATE;
    }
    keyfile_free(&own);
    return trust;
}

/* ---- The listeners ---- */

static enum connect_certificates described_certificates(enum conf_certificates set)
{
    static const enum connect_certificates of[] = {
        [CERTIFICATES_NONE] = CONNECT_CERTIFICATES_NONE,
        [CERTIFICATES_OPTIONAL] = CONNECT_CERTIFICATES_OPTIONAL,
        [CERTIFICATES_REQUIRED] = CONNECT_CERTIFICATES_REQUIRED};
    return of[set];
}

static struct connect_security described_security(const struct conf_listener *l)
{
    static const unsigned logins[CONNECT_MECHANISMS] = {
        [CONNECT_SCRAM_SHA_512] = LOGIN_SCRAM_SHA_512,
        [CONNECT_SCRAM_SHA_256] = LOGIN_SCRAM_SHA_256,
        [CONNECT_PLAIN] = LOGIN_PLAIN,
        [CONNECT_OAUTHBEARER] = LOGIN_OAUTHBEARER};
    struct connect_security s = {.tls = l->tls,
                                 .certificates = described_certificates(l->certificates)};
    for (unsigned m = 0; m < CONNECT_MECHANISMS; m++)
        s.mechanisms |= l->logins & logins[m] ? 1U << m : 0;
    return s;
}

static void describe_listener(const struct node *n, struct connect_listener l, const char *address,
                              struct arena *a, struct connect_description *d)
{
    l.is_known = true;
    l.address = arena_alloc(a, sizeof *l.address);
    l.address[l.addresses_n++] =
        (struct connect_address){.node = n->folder.node_id,
                                 .address = arena_strdup(a, slice_str(address)),
                                 .is_primary = d->listeners_n == 0};
    d->listener[d->listeners_n++] = l;
}

void connection_describe_kafka(const struct node *n, struct arena *a, struct connect_description *d)
{
    const struct doors *doors = n->doors;
    char address[ADVERTISED_BYTES];
    d->listener = arena_zalloc(a, doors->n + 1, sizeof *d->listener);
    if (strcmp(n->config.kafka_listen, "off") != 0)
        describe_listener(n, (struct connect_listener){.name = CONNECT_FIRST_LISTENER},
                          n->kafka_address, a, d);
    for (size_t i = 0; i < doors->n; i++) {
        struct connect_listener l = {.name = doors->set[i].name,
                                     .security = described_security(&doors->set[i])};
        address_join(doors->told_host[i], doors->told[i].port, address, sizeof address);
        describe_listener(n, l, address, a, d);
    }
}

static void describe_http(const struct node *n, struct arena *a, struct connect_description *d)
{
    const struct events *e = &n->events_http;
    const struct view *v = admin_view(n->admin);
    enum conf_certificates certificates;
    (void)conf_certificates(slice_str(n->config.admin_certificates), &certificates);
    d->events = arena_zalloc(a, e->n + 1, sizeof *d->events);
    for (size_t i = 0; i < e->n; i++)
        d->events[d->events_n++] = (struct connect_http){
            .node = n->folder.node_id,
            .url = e->listener[i].url,
            .is_known = true,
            .tls = slice_starts(slice_str(e->listener[i].url), SLICE_LIT("https://")),
            .anonymous = e->set[i].anonymous,
            .certificates = described_certificates(e->set[i].certificates)};
    d->registry = arena_alloc(a, sizeof *d->registry);
    d->registry[d->registry_n++] =
        (struct connect_http){.node = n->folder.node_id,
                              .url = n->admin_url,
                              .is_known = true,
                              .tls = !doors_admin_is_plain(n),
                              .anonymous = n->config.development || (v && !v->access),
                              .certificates = described_certificates(certificates)};
    if (v)
        view_unref(v);
}

void connection_describe(void *node, struct bytes *out)
{
    struct node *n = node;
    struct connect_description d = connect_empty();
    struct oidc_facts issuer;
    struct bytes root = {0};
    struct arena a;
    arena_init(&a, 0);
    connection_describe_kafka(n, &a, &d);
    describe_http(n, &a, &d);
    if (n->doors->proxy)
        d.trust = find_authority(n, &a, &root);
    d.authorities = bytes_cstr(&root);
    if (n->oidc) {
        oidc_facts(n->oidc, &issuer);
        d.issuer = n->config.oauth_issuer;
        d.audience = n->config.oauth_audience;
        d.scope = n->config.oauth_scope;
        d.token_endpoint = issuer.token_endpoint;
    }
    /* An eighth of a request is left for its headers. */
    connect_lower_limit(&d.request_bytes, n->config.request_max_bytes / 8 * 7);
    connect_write(&d, out);
    bytes_free(&root);
    arena_free(&a);
}
