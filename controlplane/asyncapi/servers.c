#include "asyncapi/servers.h"

#include <stdio.h>

/* The first are the values of enum connect_mechanism. A set has the bit 1 << scheme for each. */
enum { SCHEME_CERTIFICATE = CONNECT_MECHANISMS, SCHEME_TOKEN, SCHEME_BASIC, SCHEMES };
enum { SERVER_NAME_BYTES = 96 };

static const struct {
    const char *name, *type, *http_scheme, *description;
} schemes_table[SCHEMES] = {
    [CONNECT_SCRAM_SHA_512] = {"scramSha512", "scramSha512", NULL, "A user and password."},
    [CONNECT_SCRAM_SHA_256] = {"scramSha256", "scramSha256", NULL, "A user and password."},
    [CONNECT_PLAIN] = {"plain", "plain", NULL, "A user and password."},
    [CONNECT_OAUTHBEARER] = {"oauthBearer", "openIdConnect", NULL,
                             "An access token of the issuer. Kafka clients use OAUTHBEARER."},
    [SCHEME_CERTIFICATE] = {"clientCertificate", "X509", NULL, "A TLS client certificate."},
    [SCHEME_TOKEN] = {"token", "http", "bearer", "A token from writ token add."},
    [SCHEME_BASIC] = {"basic", "http", "basic", "A user and password."},
};

#define HTTP_USAGE                                                                                 \
    "POST to /v1/topics/TOPIC/records sends records. GET reads them, also as Server-Sent Events "  \
    "or over a WebSocket."

/* AsyncAPI lists alternatives, so it cannot say that a certificate is needed beside a login. */
static unsigned put_security(struct json_writer *w, unsigned logins,
                             enum connect_certificates certificates, bool certificate_suffices)
{
    char reference[SERVER_NAME_BYTES];
    bool is_required = certificates == CONNECT_CERTIFICATES_REQUIRED;
    unsigned schemes = logins;
    if (is_required ? certificate_suffices : logins && certificates != CONNECT_CERTIFICATES_NONE)
        schemes = (is_required ? 0 : logins) | 1U << SCHEME_CERTIFICATE;
    if (certificates != CONNECT_CERTIFICATES_NONE)
        json_member_cstr(w, "x-writ-client-certificate", is_required ? "required" : "optional");
    if (!schemes)
        return 0;
    json_name(w, "security");
    json_begin_array(w);
    for (unsigned i = 0; i < SCHEMES; i++) {
        if (!(schemes & 1U << i))
            continue;
        (void)snprintf(reference, sizeof reference, "#/components/securitySchemes/%s",
                       schemes_table[i].name);
        json_begin_object(w);
        json_member_cstr(w, "$ref", reference);
        json_end_object(w);
    }
    json_end_array(w);
    return schemes;
}

/* Every node is a schema registry too. */
static void put_registry_binding(struct json_writer *w, const struct connect_description *d,
                                 int32_t node)
{
    for (size_t i = 0; i < d->registry_n; i++) {
        if (d->registry[i].node != node)
            continue;
        json_name(w, "bindings");
        json_begin_object(w);
        json_name(w, "kafka");
        json_begin_object(w);
        json_member_cstr(w, "schemaRegistryUrl", d->registry[i].url);
        json_member_cstr(w, "schemaRegistryVendor", "confluent");
        json_member_cstr(w, "bindingVersion", "0.5.0");
        json_end_object(w);
        json_end_object(w);
    }
}

static unsigned put_kafka_server(struct json_writer *w, const struct connect_description *d,
                                 const struct connect_listener *l, const struct connect_address *at)
{
    struct connect_security s = l->security;
    char name[SERVER_NAME_BYTES];
    if (at->is_primary)
        (void)snprintf(name, sizeof name, "node-%d", at->node);
    else
        (void)snprintf(name, sizeof name, "node-%d-kafka-%s", at->node, l->name);
    json_name(w, name);
    json_begin_object(w);
    json_member_cstr(w, "host", at->address);
    json_member_cstr(w, "protocol", s.tls ? "kafka-secure" : "kafka");
    if (s.mechanisms && s.certificates == CONNECT_CERTIFICATES_REQUIRED)
        json_member_cstr(w, "description", "A client certificate is required beside the login.");
    put_registry_binding(w, d, at->node);
    if (strcmp(l->name, CONNECT_FIRST_LISTENER) != 0)
        json_member_cstr(w, "x-writ-listener", l->name);
    /* Without SASL there is no other way to log in. */
    unsigned schemes = put_security(w, s.mechanisms, s.certificates, !s.mechanisms);
    json_end_object(w);
    return schemes;
}

static unsigned put_http_server(struct json_writer *w, const struct connect_description *d,
                                const char *name, struct connect_http h, const char *description)
{
    unsigned logins =
        1U << SCHEME_TOKEN | 1U << SCHEME_BASIC | (*d->issuer ? CONNECT_WITH_TOKEN : 0);
    struct slice host = slice_str(h.url);
    bool is_https = slice_take(&host, "https://");
    if (!is_https && !slice_take(&host, "http://"))
        return 0;
    json_name(w, name);
    json_begin_object(w);
    json_member_text(w, "host", host);
    json_member_cstr(w, "protocol", is_https ? "https" : "http");
    json_member_cstr(w, "pathname", "/v1/topics");
    json_member_cstr(w, "description", description);
    unsigned schemes = put_security(w, h.anonymous ? 0 : logins,
                                    is_https ? h.certificates : CONNECT_CERTIFICATES_NONE, true);
    json_end_object(w);
    return schemes;
}

unsigned asyncapi_put_servers(struct json_writer *w, const struct connect_description *d)
{
    char name[SERVER_NAME_BYTES];
    unsigned schemes = 0;
    json_begin_object(w);
    for (size_t i = 0; i < d->listeners_n; i++)
        for (size_t k = 0; d->listener[i].is_known && k < d->listener[i].addresses_n; k++)
            schemes |= put_kafka_server(w, d, &d->listener[i], &d->listener[i].address[k]);
    for (size_t i = 0, count = 0; i < d->events_n; i++) {
        count = i > 0 && d->events[i - 1].node == d->events[i].node ? count + 1 : 1;
        (void)snprintf(name, sizeof name, "node-%d-events-%zu", d->events[i].node, count);
        schemes |= put_http_server(w, d, name, d->events[i], HTTP_USAGE);
    }
    for (size_t i = 0; i < d->registry_n; i++) {
        struct connect_http admin = d->registry[i];
        admin.anonymous = false; /* only the registry's routes can be */
        (void)snprintf(name, sizeof name, "node-%d-http", admin.node);
        schemes |=
            put_http_server(w, d, name, admin, HTTP_USAGE " This listener requires a login.");
    }
    json_end_object(w);
    return schemes;
}

/* OpenID Connect Discovery 1.0, 4. */
static void put_issuer(struct json_writer *w, const struct connect_description *d)
{
    struct bytes url = {0};
    size_t n = strlen(d->issuer);
    bytes_add(&url, d->issuer, n > 0 && d->issuer[n - 1] == '/' ? n - 1 : n);
    bytes_add_str(&url, "/.well-known/openid-configuration");
    json_member_text(w, "openIdConnectUrl", bytes_slice(&url));
    if (*d->scope) {
        json_name(w, "scopes");
        json_begin_array(w);
        json_put_cstr(w, d->scope);
        json_end_array(w);
    }
    bytes_free(&url);
}

void asyncapi_put_components(struct json_writer *w, const struct connect_description *d,
                             unsigned schemes)
{
    /* With oauth-jwks, the issuer can be any name, but this scheme needs a URL. */
    bool has_discovery = slice_starts(slice_str(d->issuer), SLICE_LIT("https://")) ||
                         slice_starts(slice_str(d->issuer), SLICE_LIT("http://"));
    json_name(w, "securitySchemes");
    json_begin_object(w);
    for (unsigned i = 0; i < SCHEMES; i++) {
        unsigned like = i == CONNECT_OAUTHBEARER && !has_discovery ? SCHEME_TOKEN : i;
        if (!(schemes & 1U << i))
            continue;
        json_name(w, schemes_table[i].name);
        json_begin_object(w);
        json_member_cstr(w, "type", schemes_table[like].type);
        if (schemes_table[like].http_scheme)
            json_member_cstr(w, "scheme", schemes_table[like].http_scheme);
        if (like == CONNECT_OAUTHBEARER)
            put_issuer(w, d);
        json_member_cstr(w, "description", schemes_table[i].description);
        json_end_object(w);
    }
    json_end_object(w);
}
