#include "commands/survey/settings.h"

#include "base/base64.h"
#include "base/codec.h"
#include "base/shell_word.h"
#include "base/uri_parts.h"
#include "commands/survey/properties.h"
#include "os/files.h"

#include <strings.h>
#include <unistd.h>

enum {
    PROPERTIES_MAX_BYTES = 4 << 20,
    STORE_MAX_BYTES = 16 << 20,
    TIMEOUT_DEFAULT_MS = 10000,
    TIMEOUT_MIN_MS = 100,
};

#define REGISTRY "schema.registry."

struct config {
    const struct property *last;
    const char *prefix; /* of all names */
    struct arena *arena;
};

/* An empty value counts as absent. */
static const struct property *find_set(const struct config *c, const char *name)
{
    const struct property *p =
        properties_find(c->last, arena_printf(c->arena, "%s%s", c->prefix, name));
    return p != NULL && *p->value != '\0' ? p : NULL;
}

/* Kafka's clients remove the white space around a value. */
static const char *trimmed(const struct config *c, const char *text)
{
    struct slice s = slice_str(text);
    while (s.n > 0 && s.p[0] <= ' ')
        s = slice_from(s, 1);
    while (s.n > 0 && s.p[s.n - 1] <= ' ')
        s.n--;
    return arena_strdup(c->arena, s);
}

/* The value of a Java client's setting, or else of librdkafka's, or else "". */
static const char *text_of(const struct config *c, const char *java, const char *librdkafka)
{
    const struct property *p = java != NULL ? find_set(c, java) : NULL;
    if (p != NULL)
        return trimmed(c, p->value);
    p = librdkafka != NULL ? find_set(c, librdkafka) : NULL;
    return p != NULL ? trimmed(c, p->raw) : "";
}

/* ---- TLS ---- */

/* The settings that can give one part, in the order of their precedence. */
struct store_names {
    const char *text, *librdkafka_text, *location, *librdkafka_location, *password;
};

static const struct store_names authority_names = {"ssl.truststore.certificates", "ssl.ca.pem",
                                                   "ssl.truststore.location", "ssl.ca.location",
                                                   "ssl.truststore.password"};
static const struct store_names issuer_names = {"https.ca.pem", "https.ca.pem", "https.ca.location",
                                                "https.ca.location", "ssl.truststore.password"};
static const struct store_names chain_names = {"ssl.keystore.certificate.chain",
                                               "ssl.certificate.pem", "ssl.keystore.location",
                                               "ssl.certificate.location", "ssl.keystore.password"};
static const struct store_names key_names = {"ssl.keystore.key", "ssl.key.pem",
                                             "ssl.keystore.location", "ssl.key.location",
                                             "ssl.keystore.password"};

/* Continuation lines join PEM into one line, which Kafka accepts and OpenSSL does not. */
static void add_pem_lines(const char *text, struct bytes *out)
{
    enum { LINE_BYTES = 64, DASHES_N = 5 };
    size_t column = 0;
    for (const char *p = text; *p != '\0'; p++) {
        const char *end = strncmp(p, "-----", DASHES_N) == 0 ? strstr(p + DASHES_N, "-----") : NULL;
        if (end != NULL) {
            bytes_printf(out, "%s%.*s\n", column > 0 ? "\n" : "", (int)(end + DASHES_N - p), p);
            p = end + DASHES_N - 1;
            column = 0;
        } else if ((uint8_t)*p > ' ') {
            bytes_add_u8(out, (uint8_t)*p);
            column = (column + 1) % LINE_BYTES;
            bytes_add_str(out, column == 0 ? "\n" : "");
        }
    }
}

static int explain_conversion(const struct config *c, const struct property *location,
                              const char *path, struct err *err)
{
    struct bytes command = {0};
    const char *converted = arena_printf(c->arena, "%s.p12", path);
    bytes_add_str(&command, "keytool -importkeystore -srckeystore ");
    shell_add_word(&command, slice_str(path));
    bytes_add_str(&command, " -destkeystore ");
    shell_add_word(&command, slice_str(converted));
    bytes_add_str(&command, " -deststoretype pkcs12");
    const char *key_password = text_of(c, "ssl.key.password", NULL);
    if (strstr(location->name, "keystore") != NULL && *key_password != '\0' &&
        strcmp(key_password, text_of(c, key_names.password, NULL)) != 0)
        bytes_add_str(&command, " -destkeypass STORE_PASSWORD"); /* PKCS#12 has only one */
    (void)err_set(err, ERR_UNSUPPORTED,
                  "%s is a JKS store. Convert it with the same password, and set this property to "
                  "the new file:\n  %s",
                  location->name, bytes_cstr(&command));
    bytes_free(&command);
    return ERR_UNSUPPORTED;
}

/* A store has its own password, and a key in PEM has ssl.key.password. */
static int parse_store(const struct config *c, const struct store_names *names,
                       struct slice contents, struct keyfile *out, struct err *err)
{
    bool is_pem = contents.n > 0 && memmem(contents.p, contents.n, "-----BEGIN", 10) != NULL;
    const char *setting = is_pem ? "ssl.key.password" : names->password;
    const char *password = find_set(c, key_names.librdkafka_location) != NULL
                               ? text_of(c, NULL, setting)
                               : text_of(c, setting, NULL);
    return keyfile_parse(contents, names == &key_names ? KEYFILE_KEY : KEYFILE_CERTIFICATES,
                         *password != '\0' ? slice_str(password) : SLICE_NULL,
                         arena_printf(c->arena, "%s%s", c->prefix, setting), out, err);
}

/* Leaves *out zero if no setting gives the part. */
static int read_store(const struct config *c, const struct store_names *names, struct keyfile *out,
                      struct err *err)
{
    const char *order[] = {names->text, names->librdkafka_text, names->location,
                           names->librdkafka_location};
    const struct property *p = NULL;
    struct bytes contents = {0};
    size_t at = 0;
    int rc = 0;
    while (at < 4 && (p = find_set(c, order[at])) == NULL)
        at++;
    if (p == NULL || strcmp(p->value, "probe") == 0)
        return 0;
    const char *path = text_of(c, names->location, names->librdkafka_location);
    if (at < 2)
        add_pem_lines(p->value, &contents);
    else
        rc = file_read(path, STORE_MAX_BYTES, &contents, err);
    if (rc == 0)
        rc = parse_store(c, names, bytes_slice(&contents), out, err);
    bytes_free(&contents);
    if (rc == ERR_UNSUPPORTED)
        return explain_conversion(c, p, path, err);
    return rc != 0 ? err_wrap(err, "%s", p->name) : 0;
}

static int read_certificate(const struct config *c, struct tls_settings *tls, struct err *err)
{
    int rc = read_store(c, &chain_names, &tls->chain, err);
    if (rc == 0)
        rc = read_store(c, &key_names, &tls->key, err);
    if (rc != 0 || (tls->key.key == NULL && tls->chain.certificates == NULL))
        return rc;
    if (tls->key.key == NULL || tls->chain.certificates == NULL)
        return err_set(err, ERR_INVALID, "a client certificate needs both %s%s and %s%s", c->prefix,
                       chain_names.text, c->prefix, key_names.text);
    SSL_CTX *trial = SSL_CTX_new(TLS_client_method());
    rc = trial != NULL ? tls_settings_present(tls, trial, err) : 0;
    SSL_CTX_free(trial);
    return rc != 0 ? err_wrap(err, "the client certificate") : 0;
}

static int read_tls(const struct config *c, struct tls_settings *tls, struct err *err)
{
    struct err second;
    const struct property *check = properties_find(
        c->last, arena_printf(c->arena, "%sssl.endpoint.identification.algorithm", c->prefix));
    const char *algorithm = check != NULL ? trimmed(c, check->value) : "https";
    tls->accepts_any_name = *algorithm == '\0' || strcasecmp(algorithm, "none") == 0;
    int rc = read_store(c, &authority_names, &tls->authorities, err);
    tls->trusts_system = tls->authorities.certificates == NULL;
    if (rc == 0)
        return read_certificate(c, tls, err);
    if (read_certificate(c, tls, &second) != 0 &&
        strlen(err->msg) + 1 + strlen(second.msg) < sizeof err->msg)
        (void)err_set(err, err->code, "%s\n%s", err->msg, second.msg);
    return rc;
}

/* Another server than the brokers. Without authorities of its own, it is verified with the system's
 * and those of the brokers, because it often has the same private one. */
static int read_other_tls(const struct config *own, const struct config *of_brokers,
                          struct tls_settings *tls, struct err *err)
{
    int rc = read_tls(own, tls, err);
    if (rc == 0 && tls->trusts_system && of_brokers != NULL)
        rc = read_store(of_brokers, &authority_names, &tls->authorities, err);
    return rc;
}

/* ---- the login ---- */

static const char *option_of(const struct config *c, const struct property *jaas, const char *name,
                             const char *java, const char *librdkafka)
{
    const struct property *p = properties_find(jaas, name);
    return p != NULL ? p->value : text_of(c, java, librdkafka);
}

/* Grants other than client credentials, by the beginnings of the settings that select them. A
 * refresh token is among them because its use can revoke it. */
static int check_grant(const struct property *last, struct err *err)
{
    static const char *const others[] = {
        "oauth.refresh.token",       "oauth.password.grant.",
        "oauth.client.assertion",    "sasl.oauthbearer.assertion.",
        "sasl.oauthbearer.config",   "sasl.oauthbearer.metadata.authentication.",
        "unsecuredLoginStringClaim_"};
    for (const struct property *p = last; p != NULL; p = p->earlier)
        for (size_t i = 0; i < sizeof others / sizeof *others && *p->value != '\0'; i++)
            if (slice_starts(slice_str(p->name), slice_str(others[i])))
                return err_set(err, ERR_UNSUPPORTED,
                               "%s is not supported; use client credentials, or put a token "
                               "into a file and set sasl.oauthbearer.token.endpoint.url=file:PATH",
                               p->name);
    return 0;
}

static struct slice read_extensions(const struct config *c, const struct property *jaas)
{
    struct bytes extensions = {0};
    for (const struct property *p = jaas; p != NULL; p = p->earlier) {
        struct slice name = slice_str(p->name);
        if (slice_take(&name, "extension_") || slice_take(&name, "oauth.sasl.extension."))
            bytes_printf(&extensions, "%.*s=%s\1", SLICE_FMT(name), p->value);
    }
    const char *list = text_of(c, NULL, "sasl.oauthbearer.extensions");
    for (; *(list += strspn(list, ", ")) != '\0'; list += strcspn(list, ","))
        bytes_printf(&extensions, "%.*s\1", (int)strcspn(list, ","), list);
    struct slice kept = arena_copy(c->arena, bytes_slice(&extensions));
    bytes_free(&extensions);
    return kept;
}

static struct token_source kafka_token_source(const struct config *c, const struct property *jaas)
{
    static const char endpoint[] = "sasl.oauthbearer.token.endpoint.url";
    return (struct token_source){
        .setting = endpoint,
        .token = "",
        .url = text_of(c, endpoint, NULL),
        .client_id = option_of(c, jaas, "clientId", "sasl.oauthbearer.client.credentials.client.id",
                               "sasl.oauthbearer.client.id"),
        .secret =
            option_of(c, jaas, "clientSecret", "sasl.oauthbearer.client.credentials.client.secret",
                      "sasl.oauthbearer.client.secret"),
        .scope = option_of(c, jaas, "scope", "sasl.oauthbearer.scope", NULL),
        .audience = ""};
}

/* `c` has the options of sasl.jaas.config. The setting is NULL if they give no token. */
static struct token_source strimzi_token_source(const struct config *c)
{
    const struct property *token = find_set(c, "access.token");
    const struct property *file = find_set(c, "access.token.location");
    const struct property *endpoint = find_set(c, "token.endpoint.uri");
    struct token_source t = {.token = "",
                             .url = "",
                             .client_id = text_of(c, "client.id", NULL),
                             .secret = text_of(c, "client.secret", NULL),
                             .scope = text_of(c, "scope", NULL),
                             .audience = text_of(c, "audience", NULL)};
    if (file != NULL) {
        t.setting = file->name;
        t.url = arena_printf(c->arena, "file:%s", file->value);
    } else if (token != NULL) {
        t.setting = token->name;
        t.token = token->value;
    } else if (endpoint != NULL) {
        t.setting = endpoint->name;
        t.url = endpoint->value;
    }
    return t;
}

/* Reads where the brokers' token comes from. */
static int read_token_source(const struct config *c, const struct property *jaas, bool uses_tls,
                             struct token_source *t, struct err *err)
{
    struct config options = {jaas, "oauth.", c->arena};
    *t = strimzi_token_source(&options);
    if (t->setting == NULL) {
        *t = kafka_token_source(c, jaas);
        options.prefix = "";
    }
    if (*t->token != '\0' || strncmp(t->url, "file:", 5) == 0)
        return 0;
    if (check_grant(jaas, err) != 0 || check_grant(c->last, err) != 0)
        return ERR_UNSUPPORTED;
    if (*t->url == '\0' || *t->client_id == '\0')
        return err_set(err, ERR_INVALID,
                       "OAUTHBEARER needs sasl.oauthbearer.token.endpoint.url: either file:PATH of "
                       "a token, or an issuer's URL, with clientId and clientSecret in "
                       "sasl.jaas.config; Strimzi's oauth.* options are accepted too");
    int rc = read_store(c, &issuer_names, &t->tls.authorities, err);
    if (rc != 0 || t->tls.authorities.certificates != NULL)
        return rc;
    return read_other_tls(&options, uses_tls ? c : NULL, &t->tls, err);
}

static int read_oauth(const struct config *c, const struct property *jaas,
                      struct survey_settings *s, struct err *err)
{
    s->credential.extensions = read_extensions(c, jaas);
    return read_token_source(c, jaas, s->uses_tls, &s->token, err);
}

static int read_jaas(const struct config *c, const struct property **out, struct err *err)
{
    const char *module = text_of(c, "sasl.jaas.config", NULL);
    *out = NULL;
    return *module != '\0' ? properties_parse_jaas(module, c->arena, out, err) : 0;
}

static int read_login(const struct config *c, struct survey_settings *s, struct err *err)
{
    const struct property *jaas = NULL;
    const char *mechanism = text_of(c, "sasl.mechanism", "sasl.mechanisms");
    if (!sasl_mechanism_find(slice_str(mechanism), &s->credential.mechanism))
        return err_set(
            err, ERR_UNSUPPORTED,
            "sasl.mechanism is %.40s, but must be PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or "
            "OAUTHBEARER; use a listener with one of these, or with client certificates",
            *mechanism != '\0' ? mechanism : "GSSAPI by default");
    if (read_jaas(c, &jaas, err) != 0)
        return ERR_INVALID;
    if (s->credential.mechanism == SASL_OAUTHBEARER)
        return read_oauth(c, jaas, s, err);
    if (strcasecmp(option_of(c, jaas, "tokenauth", NULL, NULL), "true") == 0)
        return err_set(err, ERR_UNSUPPORTED,
                       "delegation tokens (tokenauth) are not supported; log in with a password");
    s->credential.user = slice_str(option_of(c, jaas, "username", NULL, "sasl.username"));
    s->credential.password = slice_str(option_of(c, jaas, "password", NULL, "sasl.password"));
    if (s->credential.user.n == 0 || s->credential.password.n == 0)
        return err_set(err, ERR_INVALID, "%s needs a username and a password in sasl.jaas.config",
                       mechanism);
    return 0;
}

static int read_connection(const struct config *c, struct survey_settings *s, struct err *err)
{
    const char *protocol = text_of(c, "security.protocol", NULL);
    const char *timeout = text_of(c, "request.timeout.ms", NULL);
    int64_t timeout_ms = slice_to_int(slice_str(timeout), INT32_MAX);
    s->timeout_ms = timeout_ms >= TIMEOUT_MIN_MS ? (int)timeout_ms : TIMEOUT_DEFAULT_MS;
    s->uses_login = strncasecmp(protocol, "SASL_", 5) == 0;
    const char *transport = s->uses_login ? protocol + 5 : protocol;
    s->uses_tls = strcasecmp(transport, "SSL") == 0;
    if (!s->uses_tls && *protocol != '\0' && strcasecmp(transport, "PLAINTEXT") != 0)
        return err_set(err, ERR_INVALID,
                       "security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
    int rc = s->uses_login ? read_login(c, s, err) : 0;
    return rc == 0 && s->uses_tls ? read_tls(c, &s->tls, err) : rc;
}

/* ---- the registry ---- */

/* Returns the USER:PASSWORD that a URL has, or "". */
static const char *read_registry_urls(struct survey_settings *s, const char *list)
{
    const char *user_info = "";
    while (*(list += strspn(list, ", ")) != '\0' && s->registry_urls_n < SURVEY_REGISTRY_URLS_MAX) {
        const char *url = arena_strdup(&s->arena, slice_of(list, strcspn(list, ", ")));
        const char *host = (const char *)uri_parse_server(slice_str(url)).authority.p;
        const char *at = strrchr(url, '@'); /* a secret may contain a slash */
        list += strlen(url);
        if (at != NULL && at >= host) {
            struct slice encoded = slice_of(host, (size_t)(at - host));
            user_info = arena_strdup(&s->arena, percent_decode(encoded, false, &s->arena));
            url = arena_printf(&s->arena, "%.*s%s", (int)(host - url), url, at + 1);
        }
        s->registry_url[s->registry_urls_n++] = url;
    }
    return user_info;
}

/* Confluent's clients take these settings with and without the prefix. */
static const char *registry_text_of(const struct config *c, const char *name)
{
    const char *text = text_of(c, arena_printf(c->arena, REGISTRY "%s", name), NULL);
    return *text != '\0' ? text : text_of(c, name, NULL);
}

/* With SASL_OAUTHBEARER_INHERIT, the brokers' settings are the defaults of the registry's. */
static int read_registry_issuer(const struct config *c, struct survey_settings *s, bool inherits,
                                struct err *err)
{
    static const char endpoint[] = "bearer.auth.issuer.endpoint.url";
    const struct config own = {c->last, REGISTRY, c->arena};
    struct token_source *t = &s->registry_token;
    const struct property *jaas = NULL;
    const char *names[] = {endpoint, "bearer.auth.client.id", "bearer.auth.client.secret",
                           "bearer.auth.scope"};
    const char **values[] = {&t->url, &t->client_id, &t->secret, &t->scope};
    *t = (struct token_source){.setting = endpoint, .token = "", .audience = ""};
    int rc = inherits ? read_jaas(c, &jaas, err) : 0;
    if (rc == 0)
        rc = inherits ? read_token_source(c, jaas, s->uses_tls, t, err)
                      : read_other_tls(&own, s->uses_tls ? c : NULL, &t->tls, err);
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (!inherits || *registry_text_of(c, names[i]) != '\0')
            *values[i] = registry_text_of(c, names[i]);
    if (rc == 0 && *t->token == '\0' && *t->url == '\0')
        return err_set(err, ERR_INVALID, "bearer.auth.credentials.source needs %s", endpoint);
    return rc;
}

static int read_registry_token(const struct config *c, struct survey_settings *s, struct err *err)
{
    static const char setting[] = "bearer.auth.token";
    const char *source = registry_text_of(c, "bearer.auth.credentials.source");
    const char *token = registry_text_of(c, setting);
    bool inherits = strcmp(source, "SASL_OAUTHBEARER_INHERIT") == 0;
    if (inherits || strcmp(source, "OAUTHBEARER") == 0)
        return read_registry_issuer(c, s, inherits, err);
    if (*source != '\0' && strcmp(source, "STATIC_TOKEN") != 0)
        return err_set(err, ERR_UNSUPPORTED,
                       "bearer.auth.credentials.source=%.40s is not supported; use OAUTHBEARER, "
                       "SASL_OAUTHBEARER_INHERIT or STATIC_TOKEN",
                       source);
    if (*token != '\0')
        s->registry_token = (struct token_source){.setting = setting, .token = token, .url = ""};
    return 0;
}

static void add_field(struct bytes *out, const char *name, const char *value)
{
    if (*value != '\0')
        bytes_printf(out, "%s: %.*s\r\n", name, (int)strcspn(value, "\r\n\1"), value);
}

/* Confluent Cloud needs these beside a token. */
static void add_confluent_fields(const struct config *c, const struct survey_settings *s,
                                 struct bytes *out)
{
    static const char extension[] = "identityPoolId=";
    const char *pool = registry_text_of(c, "bearer.auth.identity.pool.id");
    const char *of_brokers = strstr(arena_strdup(c->arena, s->credential.extensions), extension);
    if (*pool == '\0' && of_brokers != NULL)
        pool = of_brokers + strlen(extension);
    add_field(out, "target-sr-cluster", registry_text_of(c, "bearer.auth.logical.cluster"));
    add_field(out, "Confluent-Identity-Pool-Id", pool);
}

static int read_registry(const struct config *c, struct survey_settings *s, const char *urls,
                         struct err *err)
{
    const struct config own = {c->last, REGISTRY, c->arena};
    struct bytes fields = {0};
    const char *user_info = read_registry_urls(s, urls ? urls : text_of(c, REGISTRY "url", NULL));
    if (*user_info == '\0')
        user_info = registry_text_of(c, "basic.auth.user.info");
    if (strcmp(registry_text_of(c, "basic.auth.credentials.source"), "SASL_INHERIT") == 0 &&
        s->credential.user.n > 0)
        user_info = arena_printf(c->arena, "%.*s:%.*s", SLICE_FMT(s->credential.user),
                                 SLICE_FMT(s->credential.password));
    int rc = *user_info == '\0' && s->registry_urls_n > 0 ? read_registry_token(c, s, err) : 0;
    bytes_add_str(&fields, "Accept: application/json\r\n");
    if (*user_info != '\0') {
        bytes_add_str(&fields, "Authorization: Basic ");
        base64_add_secret(&fields, slice_str(user_info));
        bytes_add_str(&fields, "\r\n");
    } else if (s->registry_token.setting != NULL) {
        add_confluent_fields(c, s, &fields);
    }
    s->registry_fields = arena_strdup(c->arena, bytes_slice(&fields));
    bytes_free(&fields);
    bool uses_tls = false;
    for (size_t i = 0; i < s->registry_urls_n; i++)
        uses_tls |= strncmp(s->registry_url[i], "https:", 6) == 0;
    if (rc == 0 && uses_tls)
        rc = read_other_tls(&own, s->uses_tls ? c : NULL, &s->registry_tls, err);
    return rc;
}

/* ---- the file ---- */

/* Confluent Cloud prints {{ NAME }} where a value is to be filled in. */
static int check_placeholders(const struct config *c, struct err *err)
{
    bool has_providers = find_set(c, "config.providers") != NULL;
    for (const struct property *p = c->last; p != NULL; p = p->earlier) {
        bool is_used = strstr(p->name, "ssl.") || strstr(p->name, "sasl.") ||
                       strstr(p->name, ".auth.") || strstr(p->name, REGISTRY "url");
        if (is_used && strstr(p->value, "{{ ") != NULL && strstr(p->value, " }}") != NULL)
            return err_set(err, ERR_INVALID, "%s still has a placeholder in {{ }}", p->name);
        if (is_used && has_providers && strstr(p->value, "${") != NULL)
            return err_set(err, ERR_UNSUPPORTED,
                           "%s refers to one of config.providers, which are Java classes; put the "
                           "value itself into a copy of the file",
                           p->name);
    }
    return 0;
}

int survey_settings_read(struct survey_settings *s, const char *path, const char *registry_urls,
                         struct err *err)
{
    struct bytes text = {0};
    struct config c = {.prefix = "", .arena = &s->arena};
    *s = (struct survey_settings){0};
    arena_init(&s->arena, 0);
    if (path != NULL && file_read_text(path, PROPERTIES_MAX_BYTES, &text, err) != 0) {
        bytes_free(&text);
        return (int)err->code;
    }
    int rc = properties_parse(bytes_slice(&text), &s->arena, &c.last, err);
    bytes_free(&text);
    if (rc != 0)
        return err_wrap(err, "%s", path);
    rc = check_placeholders(&c, err);
    if (rc == 0)
        rc = read_connection(&c, s, err);
    return rc != 0 ? rc : read_registry(&c, s, registry_urls, err);
}

void survey_settings_free(struct survey_settings *s)
{
    tls_settings_free(&s->tls);
    tls_settings_free(&s->registry_tls);
    tls_settings_free(&s->token.tls);
    tls_settings_free(&s->registry_token.tls);
    arena_free(&s->arena);
}
