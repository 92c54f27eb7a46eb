#include "clientconfig/settings.h"

#include "base/check.h"

#define JAVA_SECURITY "org.apache.kafka.common.security."

/* A silent node loses its partitions within about 4 s, but a client waits for its own timeout. The
 * largest response shrinks with that timeout, so that it still arrives in time on a slow link. */
#define SHORT_TIMEOUT_MS  "10000"
#define SHORT_FETCH_BYTES "16777216"

/* Omits a setting without a value. */
static void set(struct connect_settings *s, const char *name, const char *value)
{
    if (!value)
        return;
    ASSERT(s->n < CONNECT_SETTINGS_MAX);
    s->item[s->n++] = (struct connect_setting){name, value};
}

static const char *keep(struct bytes *text, struct arena *a)
{
    const char *kept = arena_strdup(a, slice_str(bytes_cstr(text)));
    explicit_bzero(text->p, text->n);
    bytes_free(text);
    return kept;
}

bool connect_uses_oauth(const struct connect_client *c)
{
    return c->logs_in && c->mechanism == CONNECT_OAUTHBEARER;
}

static void set_servers(const struct connect_client *c, struct arena *a,
                        struct connect_settings *out)
{
    struct bytes servers = {0};
    for (size_t i = 0; i < c->listener->addresses_n; i++)
        bytes_printf(&servers, "%s%s", i ? "," : "", c->listener->address[i].address);
    set(out, "bootstrap.servers", keep(&servers, a));
}

static void set_protocol(const struct connect_client *c, struct connect_settings *out)
{
    struct connect_security used = {.tls = c->listener->security.tls, .mechanisms = c->logs_in};
    set(out, "security.protocol", connect_protocol_name(used));
    if (c->logs_in)
        set(out, "sasl.mechanism", connect_mechanism_name(c->mechanism));
}

/* ---- The schema registry ---- */

/* With admin-tls: optional, a node advertises http://. A client that uses TLS anyway gets HTTPS. */
static bool uses_https(const struct connect_client *c, const struct connect_http *h)
{
    return slice_starts(slice_str(h->url), SLICE_LIT("https://")) ||
           (h->tls && c->listener->security.tls);
}

const char *connect_registry_url(const struct connect_client *c, const struct connect_http *h,
                                 struct arena *a)
{
    struct slice rest = slice_str(h->url);
    return uses_https(c, h) && slice_take(&rest, "http://")
               ? arena_printf(a, "https://%.*s", SLICE_FMT(rest))
               : h->url;
}

bool connect_registry_is_encrypted(const struct connect_client *c)
{
    for (size_t i = 0; i < c->cluster->registry_n; i++)
        if (uses_https(c, &c->cluster->registry[i]))
            return true;
    return false;
}

/* If some nodes offer HTTPS, the others are left out, so that no login goes out unencrypted. */
static const char *registry_urls(const struct connect_client *c, struct arena *a)
{
    bool is_encrypted = connect_registry_is_encrypted(c);
    struct bytes urls = {0};
    for (size_t i = 0; i < c->cluster->registry_n; i++) {
        const struct connect_http *h = &c->cluster->registry[i];
        if (uses_https(c, h) == is_encrypted)
            bytes_printf(&urls, "%s%s", urls.n ? "," : "", connect_registry_url(c, h, a));
    }
    return keep(&urls, a);
}

/* Basic authentication ends the name at the first colon. A token goes with any name. */
bool connect_registry_has_login(const struct connect_client *c)
{
    return c->http_token || (c->logs_in && connect_registry_is_encrypted(c) &&
                             (connect_uses_oauth(c) || !strchr(c->user, ':')));
}

static void set_registry_login(const struct connect_client *c, bool for_java, struct arena *a,
                               struct connect_settings *out)
{
    if (!connect_registry_has_login(c))
        return;
    if (c->http_token || !connect_uses_oauth(c)) {
        set(out, "basic.auth.credentials.source", for_java ? "USER_INFO" : NULL);
        set(out, "basic.auth.user.info",
            c->http_token ? arena_printf(a, "token:%s", c->http_token)
                          : arena_printf(a, "%s:%s", c->user, c->password));
        return;
    }
    set(out, "bearer.auth.credentials.source", "OAUTHBEARER");
    set(out, "bearer.auth.issuer.endpoint.url", c->token_endpoint);
    set(out, "bearer.auth.client.id", c->user);
    set(out, "bearer.auth.client.secret", c->password);
    /* The Python client insists on a scope and a cluster. Writ ignores the latter. */
    set(out, "bearer.auth.scope", c->scope || for_java ? c->scope : "");
    set(out, "bearer.auth.logical.cluster", "writ");
}

bool connect_registry_has_certificate(const struct connect_client *c)
{
    return c->certificate_file && connect_registry_is_encrypted(c) &&
           c->cluster->registry[0].certificates != CONNECT_CERTIFICATES_NONE;
}

void connect_registry_settings(const struct connect_client *c, struct arena *a,
                               struct connect_settings *out)
{
    set(out, "url", registry_urls(c, a));
    set_registry_login(c, false, a, out);
    if (connect_registry_is_encrypted(c))
        set(out, "ssl.ca.location", c->authorities_file);
    if (connect_registry_has_certificate(c)) {
        set(out, "ssl.certificate.location", c->certificate_file);
        set(out, "ssl.key.location", c->key_file);
    }
}

/* ---- Java ---- */

/* Kafka reads the value with java.io.StreamTokenizer, which knows octal escapes. */
static void add_jaas_option(struct bytes *out, const char *name, const char *value)
{
    bytes_printf(out, " %s=\"", name);
    for (const uint8_t *p = (const uint8_t *)value; *p; p++) {
        if (*p == '"' || *p == '\\')
            bytes_printf(out, "\\%c", *p);
        else if (*p < ' ' || (*p == '$' && p[1] == '{')) /* "${" would name a config provider */
            bytes_printf(out, "\\%03o", *p);
        else
            bytes_add_u8(out, *p);
    }
    bytes_add_u8(out, '"');
}

static const char *jaas_config(const struct connect_client *c, struct arena *a)
{
    static const char *const modules[CONNECT_MECHANISMS] = {
        [CONNECT_SCRAM_SHA_512] = "scram.ScramLoginModule",
        [CONNECT_SCRAM_SHA_256] = "scram.ScramLoginModule",
        [CONNECT_PLAIN] = "plain.PlainLoginModule",
        [CONNECT_OAUTHBEARER] = "oauthbearer.OAuthBearerLoginModule"};
    bool oauth = connect_uses_oauth(c);
    struct bytes text = {0};
    bytes_printf(&text, JAVA_SECURITY "%s required", modules[c->mechanism]);
    add_jaas_option(&text, oauth ? "clientId" : "username", c->user);
    add_jaas_option(&text, oauth ? "clientSecret" : "password", c->password);
    if (oauth && c->scope)
        add_jaas_option(&text, "scope", c->scope);
    bytes_add_u8(&text, ';');
    return keep(&text, a);
}

static void set_java_stores(const struct connect_client *c, const char *prefix,
                            bool with_certificate, struct arena *a, struct connect_settings *out)
{
    if (c->authorities) {
        set(out, arena_printf(a, "%sssl.truststore.type", prefix), "PEM");
        set(out, arena_printf(a, "%sssl.truststore.certificates", prefix), c->authorities);
    }
    if (with_certificate) {
        set(out, arena_printf(a, "%sssl.keystore.type", prefix), "PEM");
        set(out, arena_printf(a, "%sssl.keystore.location", prefix), c->key_file);
    }
}

static void set_java_credentials(const struct connect_client *c, struct arena *a,
                                 struct connect_settings *out)
{
    if (c->logs_in)
        set(out, "sasl.jaas.config", jaas_config(c, a));
    if (connect_uses_oauth(c)) {
        set(out, "sasl.login.callback.handler.class",
            JAVA_SECURITY "oauthbearer.OAuthBearerLoginCallbackHandler");
        set(out, "sasl.oauthbearer.token.endpoint.url", c->token_endpoint);
    }
    if (c->listener->security.tls)
        set_java_stores(c, "", c->certificate_file != NULL, a, out);
}

static void set_java_registry(const struct connect_client *c, struct arena *a,
                              struct connect_settings *out)
{
    set(out, "schema.registry.url", registry_urls(c, a));
    set_registry_login(c, true, a, out);
    if (connect_registry_is_encrypted(c))
        set_java_stores(c, "schema.registry.", connect_registry_has_certificate(c), a, out);
}

static const char *large_size(int64_t limit_bytes, struct arena *a)
{
    return arena_printf(a, "%lld", (long long)(limit_bytes ? limit_bytes : CONNECT_LARGE_BYTES));
}

void connect_java_settings(const struct connect_client *c, unsigned parts, struct arena *a,
                           struct connect_settings *out)
{
    if (parts & CONNECT_PART_SERVERS)
        set_servers(c, a, out);
    if (parts & CONNECT_PART_CONNECTION)
        set_protocol(c, out);
    if (parts & CONNECT_PART_PRODUCER && c->partitioner == PARTITIONER_MURMUR2)
        set(out, "partitioner.ignore.keys", "false"); /* the default, which hashes by murmur2 */
    /* JoinGroup has a longer timeout, and a quota's pause is not counted. */
    if (parts & CONNECT_PART_CONNECTION)
        set(out, "request.timeout.ms", SHORT_TIMEOUT_MS);
    if (parts & CONNECT_PART_CONSUMER) {
        set(out, "fetch.max.bytes", SHORT_FETCH_BYTES);
        set(out, "isolation.level", CONNECT_ISOLATION);
    }
    if (parts & CONNECT_PART_CONNECTION)
        set_java_credentials(c, a, out);
    if (parts & CONNECT_PART_REGISTRY)
        set_java_registry(c, a, out);
    if (parts & CONNECT_PART_IDEMPOTENCE) /* without it, an invalid record fails its whole batch */
        set(out, "enable.idempotence", "true");
    if (parts & CONNECT_PART_LARGE_REQUESTS)
        set(out, "max.request.size", large_size(c->cluster->request_bytes, a));
    if (parts & CONNECT_PART_INTERNAL_TOPICS)
        set(out, "max.message.bytes", large_size(c->cluster->internal_batch_bytes, a));
}

/* ---- librdkafka ---- */

void connect_librdkafka_settings(const struct connect_client *c, struct arena *a,
                                 struct connect_settings *out)
{
    static const char *const partitioners[] = {
        [PARTITIONER_MURMUR2] = "murmur2_random", [PARTITIONER_CRC32] = "consistent_random"};
    set_servers(c, a, out);
    set_protocol(c, out);
    set(out, "partitioner", partitioners[c->partitioner]);
    /* Fetch adds its wait to it, and JoinGroup has a longer one */
    set(out, "socket.timeout.ms", SHORT_TIMEOUT_MS);
    set(out, CONNECT_SETUP_TIMEOUT, SHORT_TIMEOUT_MS);
    set(out, "fetch.max.bytes", SHORT_FETCH_BYTES);
    /* It sends during a quota's pause, and repeats what times out meanwhile. */
    set(out, "enable.idempotence", "true");
    if (connect_uses_oauth(c)) {
        set(out, "sasl.oauthbearer.method", "oidc");
        set(out, "sasl.oauthbearer.token.endpoint.url", c->token_endpoint);
        set(out, "sasl.oauthbearer.client.id", c->user);
        set(out, "sasl.oauthbearer.client.secret", c->password);
        set(out, "sasl.oauthbearer.scope", c->scope);
    } else if (c->logs_in) {
        set(out, "sasl.username", c->user);
        set(out, "sasl.password", c->password);
    }
    if (!c->listener->security.tls)
        return;
    set(out, "ssl.endpoint.identification.algorithm", "https"); /* not the default before 2.0 */
    if (c->authorities_file)
        set(out, "ssl.ca.location", c->authorities_file);
    else
        set(out, "ssl.ca.pem", c->authorities);
    set(out, "ssl.certificate.location", c->certificate_file);
    set(out, "ssl.key.location", c->key_file);
}
