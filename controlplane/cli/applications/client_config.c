/* Secrets come only from files, and never from the caller's own login. They go into a private file,
 * or with --show-secrets to standard output. All remarks go to standard error. */
#include "cli/applications/applications.h"

#include "base/codec.h"
#include "cli/applications/client_files.h"
#include "cli/commands.h"
#include "cli/development.h"
#include "clientconfig/formats.h"

#include <stdarg.h>

const struct cli_option cli_client_config_options[] = {
    {"out", 0, "FILE", "write a file that only you can read (default: standard output)"},
    {"listener", 0, "NAME", "the Kafka listener (default: the safest that fits the credentials)"},
    {"topic", 0, "NAME",
     "a topic that the application writes, whose key.partitioner is used; can be repeated"},
    {"user", 0, "NAME", "the application's user, for SCRAM or PLAIN"},
    {"password-file", 0, "FILE", "file with its password, or - for standard input"},
    {"mechanism", 0, "NAME",
     "scram-sha-512, scram-sha-256, plain or oauthbearer (default: the first that is offered)"},
    {"client-id", 0, "ID", "the application's client at the token issuer, for OAUTHBEARER"},
    {"client-secret-file", 0, "FILE", "file with that client's secret"},
    {"token-endpoint", 0, "URL", "where it gets tokens (default: as the issuer publishes it)"},
    {"scope", 0, "SCOPE", "the scope that it requests (default: the nodes' oauth-scope)"},
    {"certificate", 0, "FILE", "the application's certificate, in PEM, DER or PKCS#12"},
    {"key", 0, "FILE", "its private key (default: in the same file)"},
    {"key-password-file", 0, "FILE", "file with the password of an encrypted key"},
    {"authority", 0, "FILE",
     "the certificate authorities that the application trusts (default: as the nodes report them)"},
    {"http-token-file", 0, "FILE", "file with its token for the schema registry and for events"},
    {"show-secrets", 0, NULL, "allow passwords and tokens on standard output"},
    END_OF_OPTIONS,
};

/* In the order of enum connect_format. The last is no client's format. */
static const char *const client_formats[] = {"java",       "spring", "streams", "connect",
                                             "librdkafka", "kcat",   "json",    "ca"};
enum { CLIENT_FORMAT_CA = CONNECT_JSON + 1, CLIENT_SIDE_FILES_MAX = 2 };

struct client_job {
    struct cli *cli;
    struct arena arena;
    int format;
    const char *out; /* NULL: standard output */
    struct connect_description cluster;
    struct connect_wish wish;
    struct connect_client client;
    struct {
        const char *path, *text;
    } side_file[CLIENT_SIDE_FILES_MAX]; /* those to which the settings refer */
    size_t side_files_n;
};

__attribute__((format(printf, 1, 2))) static void client_note(const char *fmt, ...)
{
    va_list ap;
    (void)fputs("note: ", stderr);
    va_start(ap, fmt);
    (void)vfprintf(stderr, fmt, ap);
    va_end(ap);
    (void)fputc('\n', stderr);
}

static bool is_for_jvm(const struct client_job *j)
{
    return j->format == CONNECT_JAVA || j->format == CONNECT_SPRING ||
           j->format == CONNECT_STREAMS || j->format == CONNECT_WORKER;
}

static bool has_registry(const struct client_job *j)
{
    return is_for_jvm(j) || j->format == CONNECT_JSON;
}

/* ---- The command line ---- */

static int check_client_options(const struct client_job *j)
{
    static const char *const needs[][2] = {{"password-file", "user"},
                                           {"client-secret-file", "client-id"},
                                           {"key", "certificate"},
                                           {"key-password-file", "certificate"}};
    static const char *const secrets[] = {"password-file", "client-secret-file", "http-token-file"};
    const struct cli *c = j->cli;
    for (size_t i = 0; i < c->given_n; i++) {
        const struct cli_option *o = c->given[i].option;
        bool is_own = false;
        for (const struct cli_option *own = cli_client_config_options; own->name; own++)
            is_own |= own == o;
        if (is_own && o->value &&
            (!*c->given[i].value || !utf8_valid(slice_str(c->given[i].value))))
            return cli_usage(c, "--%s needs a value in UTF-8: %s", o->name, o->value);
    }
    for (size_t i = 0; i < sizeof needs / sizeof *needs; i++)
        if (cli_flag(c, needs[i][0]) && !cli_flag(c, needs[i][1]))
            return cli_usage(c, "--%s needs --%s", needs[i][0], needs[i][1]);
    if (cli_flag(c, "http-token-file") && !has_registry(j))
        return cli_usage(
            c, "--http-token-file is for the formats java, spring, streams, connect and json");
    if (cli_flag(c, "topic") && j->format == CLIENT_FORMAT_CA)
        return cli_usage(c, "--topic is not for the format ca");
    for (size_t i = 0; i < sizeof secrets / sizeof *secrets; i++)
        if (cli_flag(c, secrets[i]) && !j->out && !cli_flag(c, "show-secrets"))
            return cli_usage(c,
                             "with --%s the settings contain a secret: write them with --out FILE, "
                             "or print them with --show-secrets",
                             secrets[i]);
    return 0;
}

static int take_wish(struct client_job *j)
{
    const struct cli *c = j->cli;
    const char *name = cli_value(c, "mechanism");
    bool has_user = cli_flag(c, "user");
    bool has_client =
        cli_flag(c, "client-id") || cli_flag(c, "token-endpoint") || cli_flag(c, "scope");
    unsigned named = 0, fitting = has_user     ? CONNECT_WITH_PASSWORD
                                  : has_client ? CONNECT_WITH_TOKEN
                                               : 0;
    for (unsigned m = 0; name && m < CONNECT_MECHANISMS; m++)
        if (slice_eq_nocase(slice_str(name), slice_str(connect_mechanism_name(m))))
            named = 1U << m;
    if (name && !named)
        return cli_usage(c,
                         "--mechanism must be scram-sha-512, scram-sha-256, plain or oauthbearer");
    if ((has_user && has_client) || (named && fitting && !(named & fitting)))
        return cli_usage(c, "--user is for SCRAM and PLAIN, and --client-id, --token-endpoint and "
                            "--scope are for OAUTHBEARER; choose one kind of login");
    j->wish = (struct connect_wish){.listener = cli_value(c, "listener"),
                                    .mechanisms = named ? named : fitting,
                                    .has_certificate = cli_flag(c, "certificate")};
    return 0;
}

/* ---- The cluster and its listener ---- */

static int fetch_description(struct client_job *j)
{
    struct cli *c = j->cli;
    struct answer a;
    struct bytes path = {0};
    bytes_add_str(&path, "/v1/connection");
    query_add(&path, "writer", cli_value(c, "user"));
    int rc = answer_any(c, "GET", bytes_cstr(&path), NULL, &a);
    if (!rc && a.status != 200)
        rc = answer_tell(&a);
    else if (!rc && !connect_read(bytes_slice(&a.body), &j->arena, &j->cluster))
        rc = cli_fail(CLI_UNREACHABLE, "the response is not a description of listeners");
    answer_free(&a);
    bytes_free(&path);
    return rc;
}

static void print_listener(const struct connect_listener *l)
{
    struct connect_security s = l->security;
    (void)fprintf(stderr, "  %s: %s", l->name,
                  l->is_known ? connect_protocol_name(s) : "not known, because its nodes are down");
    for (unsigned m = 0; m < CONNECT_MECHANISMS; m++)
        if (s.mechanisms & 1U << m)
            (void)fprintf(stderr, ", %s", connect_mechanism_name(m));
    if (s.certificates != CONNECT_CERTIFICATES_NONE)
        (void)fprintf(stderr, ", client certificate %s",
                      s.certificates == CONNECT_CERTIFICATES_REQUIRED ? "required" : "optional");
    (void)fputc('\n', stderr);
}

/* The listener of writ dev is described as open, but also accepts passwords. */
static void add_development_logins(struct client_job *j)
{
    struct connect_description *d = &j->cluster;
    bool is_development = false;
    if (d->listeners_n == 1 && (j->wish.mechanisms & CONNECT_WITH_PASSWORD) &&
        !connect_choose(d, &j->wish) && cli_is_development(j->cli, &is_development) == 0 &&
        is_development)
        d->listener[0].security.mechanisms = CONNECT_WITH_PASSWORD;
}

static int choose_listener(struct client_job *j)
{
    const struct connect_description *d = &j->cluster;
    add_development_logins(j);
    const struct connect_listener *l = j->client.listener = connect_choose(d, &j->wish);
    if (!l) {
        const char *named = j->wish.listener;
        (void)cli_fail(CLI_REFUSED,
                       "no listener%s%s %s. The listeners are:", named ? " named " : "",
                       named ? named : "",
                       j->wish.mechanisms || j->wish.has_certificate ? "accepts these credentials"
                                                                     : "can be used");
        for (size_t i = 0; i < d->listeners_n; i++)
            print_listener(&d->listener[i]);
        return CLI_REFUSED;
    }
    if (d->listeners_n > 1 && !j->wish.listener)
        client_note("these settings are for the listener %s; --listener selects another", l->name);
    if (l->addresses_n < d->registry_n)
        client_note("only %zu of %zu nodes have the listener %s with these settings, so clients "
                    "cannot use the partitions that the others lead",
                    l->addresses_n, d->registry_n, l->name);
    for (size_t i = 0; i < d->missing_n; i++)
        client_note("node %d is down; it is assumed to have the "
                    "settings and the authority of the others",
                    d->missing[i]);
    return 0;
}

static int take_partitioner(struct client_job *j)
{
    if (cli_flag(j->cli, "topic"))
        return client_partitioner_find(j->cli, is_for_jvm(j), &j->client.partitioner);
    /* Applications that are older than the default run this command with each deployment. */
    if (!j->cluster.defaults_to_murmur2) {
        if (!is_for_jvm(j))
            client_note("these settings keep the client's own partitioner; for a topic that has "
                        "key.partitioner, as new topics do, use --topic");
        return 0;
    }
    if (j->cluster.copies == CONNECT_COPIES_MIXED && !is_for_jvm(j))
        (void)fprintf(stderr,
                      "warning: murmur2 would move the keys of topics from Kafka that librdkafka "
                      "has written: if the application writes one, name its topics with --topic\n");
    if (j->cluster.copies == CONNECT_COPIES_ONLY && !is_for_jvm(j)) {
        client_note(
            "these settings have no partitioner, so that the keys of topics from Kafka stay "
            "in their partitions; if the application has set one, keep it");
        return 0;
    }
    j->client.partitioner = PARTITIONER_MURMUR2;
    if (!is_for_jvm(j))
        client_note("these settings partition keys by murmur2, the default of contracts; for a "
                    "topic that has been written with librdkafka's default, use --topic");
    return 0;
}

/* ---- Credentials ---- */

static int take_issuer(struct client_job *j)
{
    const struct connect_description *d = &j->cluster;
    const char *endpoint = cli_value(j->cli, "token-endpoint"), *scope = cli_value(j->cli, "scope");
    j->client.token_endpoint = endpoint ? endpoint : d->token_endpoint;
    j->client.scope = scope ? scope : *d->scope ? d->scope : NULL;
    if (!*j->client.token_endpoint)
        return cli_fail(CLI_REFUSED,
                        "the nodes do not know the token endpoint of %s: give it with "
                        "--token-endpoint URL",
                        *d->issuer ? d->issuer : "the issuer");
    if (is_for_jvm(j))
        client_note("start Java with -Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=%s",
                    j->client.token_endpoint);
    else if (j->format != CONNECT_JSON)
        client_note("OAUTHBEARER needs a librdkafka with the feature oidc, which Debian's lacks");
    return 0;
}

static int take_login(struct client_job *j)
{
    struct connect_client *k = &j->client;
    struct connect_security s = k->listener->security;
    unsigned usable = j->wish.mechanisms ? s.mechanisms & j->wish.mechanisms : s.mechanisms;
    bool by_certificate = j->wish.has_certificate && !j->wish.mechanisms &&
                          s.certificates == CONNECT_CERTIFICATES_OPTIONAL;
    k->logs_in = usable && !by_certificate;
    if (!k->logs_in)
        return 0;
    k->mechanism = (enum connect_mechanism)__builtin_ctz(usable);
    bool oauth = connect_uses_oauth(k);
    const char *who = oauth ? "client-id" : "user";
    const char *secret = oauth ? "client-secret-file" : "password-file";
    int rc = client_files_secret(j->cli, secret, &j->arena, &k->password);
    if (rc)
        return rc;
    k->user = cli_value(j->cli, who);
    if (!k->password)
        client_note("the settings have placeholders for the login; --%s and --%s fill them in", who,
                    secret);
    k->user = k->user ? k->user : oauth ? "CLIENT_ID" : "USER";
    k->password = k->password ? k->password : oauth ? "CLIENT_SECRET" : "PASSWORD";
    if (!s.tls && (oauth || k->mechanism == CONNECT_PLAIN))
        client_note("the listener %s has no TLS, so the %s is sent unencrypted", k->listener->name,
                    oauth ? "token" : "password");
    return oauth ? take_issuer(j) : 0;
}

static const char *add_side_file(struct client_job *j, const char *suffix, const char *text)
{
    const char *path =
        arena_printf(&j->arena, "%s%s", client_files_absolute(j->out, &j->arena), suffix);
    j->side_file[j->side_files_n].path = path;
    j->side_file[j->side_files_n++].text = text;
    return path;
}

static int take_certificate(struct client_job *j)
{
    struct connect_client *k = &j->client;
    struct client_identity own;
    if (!j->wish.has_certificate) {
        if (k->listener->security.certificates != CONNECT_CERTIFICATES_REQUIRED)
            return 0;
        client_note("the settings have a placeholder for the client certificate that the listener "
                    "requires; --certificate fills it in");
        k->certificate_file = k->key_file = "CERTIFICATE_AND_KEY.pem";
        return 0;
    }
    int rc = client_files_identity(j->cli, is_for_jvm(j), &j->arena, &own);
    if (rc)
        return rc;
    k->certificate_file = own.certificate_file;
    k->key_file = own.key_file;
    if (!own.converted)
        return 0;
    if (!j->out)
        return cli_usage(j->cli, "this client cannot read the certificate and key as they are; "
                                 "with --out FILE they are converted");
    k->certificate_file = k->key_file = add_side_file(j, ".key.pem", own.converted);
    client_note("%s is an unencrypted copy of the key and certificate; run this command again "
                "when they are renewed",
                k->key_file);
    return 0;
}

static int take_registry_login(struct client_job *j)
{
    struct connect_client *k = &j->client;
    if (!has_registry(j))
        return 0;
    int rc = client_files_secret(j->cli, "http-token-file", &j->arena, &k->http_token);
    if (rc || !j->cluster.registry_n || connect_registry_has_certificate(k))
        return rc;
    const struct connect_http *first = &j->cluster.registry[0];
    if (first->certificates == CONNECT_CERTIFICATES_REQUIRED)
        client_note("the schema registry requires a client certificate, which these settings lack");
    else if (!first->anonymous && !connect_registry_has_login(k))
        client_note("the schema registry will treat this client as anonymous%s; --http-token-file "
                    "gives it a token",
                    k->logs_in && !connect_registry_is_encrypted(k)
                        ? ", because its login is not sent over HTTP"
                        : "");
    return 0;
}

/* ---- The authority ---- */

static bool is_trusted_connection(const struct client_target *t)
{
    return t->tls || *t->socket || strcmp(t->host, "localhost") == 0 ||
           strcmp(t->host, "127.0.0.1") == 0 || strcmp(t->host, "::1") == 0;
}

static int find_authorities(struct client_job *j, const char **file)
{
    const struct connect_description *d = &j->cluster;
    const char *named = cli_value(j->cli, "authority"), *own = j->cli->target->authorities, *pem;
    *file = named ? named : *own ? own : NULL;
    if (named)
        return client_files_authorities(named, &j->arena, &j->client.authorities);
    if (d->trust == CONNECT_TRUST_PRIVATE ||
        (d->trust == CONNECT_TRUST_SYSTEM && j->format == CLIENT_FORMAT_CA))
        j->client.authorities = d->authorities;
    if (j->client.authorities && !is_trusted_connection(j->cli->target))
        client_note("the authority was received over HTTP, where it can be forged; use an "
                    "https:// server, or --authority FILE");
    if (d->trust != CONNECT_TRUST_UNKNOWN)
        return 0;
    if (!*own)
        return cli_fail(CLI_REFUSED,
                        "a node does not have the authority of its certificate: give it with "
                        "--authority FILE, or put it beside tls-certificate as ca.crt");
    int rc = client_files_authorities(own, &j->arena, &pem);
    j->client.authorities =
        arena_printf(&j->arena, "%s%s", pem, strstr(pem, d->authorities) ? "" : d->authorities);
    return rc;
}

static bool uses_any_tls(const struct client_job *j)
{
    bool tls = j->client.listener->security.tls;
    if (has_registry(j))
        tls |= connect_registry_is_encrypted(&j->client);
    for (size_t i = 0; j->format == CONNECT_JSON && i < j->cluster.events_n; i++)
        tls |= j->cluster.events[i].tls;
    return tls;
}

static int take_authorities(struct client_job *j)
{
    struct connect_client *k = &j->client;
    const char *file = NULL;
    int rc = uses_any_tls(j) ? find_authorities(j, &file) : 0;
    if (rc || !k->authorities || is_for_jvm(j) ||
        (j->format == CONNECT_JSON && !connect_registry_is_encrypted(k)))
        return rc;
    if (j->out) {
        k->authorities_file = add_side_file(j, ".ca.crt", k->authorities);
    } else if (file && client_files_contains(file, k->authorities)) {
        k->authorities_file = client_files_absolute(file, &j->arena);
    } else {
        k->authorities_file = "ca.crt";
        client_note("the settings refer to ca.crt: create it with writ client-config ca --out "
                    "ca.crt, or use --out FILE, which writes both files");
    }
    return 0;
}

/* ---- Output ---- */

static int deliver(struct client_job *j, struct slice text)
{
    int rc = 0;
    if (!j->out)
        return fwrite(text.p, 1, text.n, stdout) == text.n && fflush(stdout) == 0
                   ? 0
                   : cli_fail(CLI_REFUSED, "cannot write to standard output");
    for (size_t i = 0; i < j->side_files_n && !rc; i++)
        rc = client_files_write(j->side_file[i].path, slice_str(j->side_file[i].text), &j->arena);
    if (!rc)
        rc = client_files_write(j->out, text, &j->arena);
    for (size_t i = 0; i < j->side_files_n && !rc; i++)
        (void)fprintf(stderr, "wrote %s\n", j->side_file[i].path);
    if (!rc)
        (void)fprintf(stderr, "wrote %s\n", j->out);
    return rc;
}

static int deliver_authorities(struct client_job *j)
{
    const char *file;
    int rc = find_authorities(j, &file);
    if (!rc && !j->client.authorities)
        return cli_fail(CLI_REFUSED, "no listener uses TLS");
    return rc ? rc : deliver(j, slice_str(j->client.authorities));
}

static int deliver_settings(struct client_job *j)
{
    static int (*const steps[])(struct client_job *) = {take_partitioner,    choose_listener,
                                                        take_login,          take_certificate,
                                                        take_registry_login, take_authorities};
    struct bytes text = {0};
    struct err err = {0};
    int rc = 0;
    for (size_t i = 0; i < sizeof steps / sizeof *steps && !rc; i++)
        rc = steps[i](j);
    if (!rc && connect_format(&j->client, (enum connect_format)j->format, &j->arena, &text, &err))
        rc = cli_fail(CLI_REFUSED, "%s", err.msg);
    if (!rc)
        rc = deliver(j, bytes_slice(&text));
    if (text.p)
        explicit_bzero(text.p, text.cap);
    bytes_free(&text);
    return rc;
}

int cli_client_config(struct cli *c)
{
    const char *out = cli_value(c, "out");
    struct client_job j = {.cli = c, .out = out && strcmp(out, "-") != 0 ? out : NULL};
    while (j.format <= CLIENT_FORMAT_CA && strcmp(c->argument[0], client_formats[j.format]) != 0)
        j.format++;
    if (j.format > CLIENT_FORMAT_CA)
        return cli_usage(
            c, "FORMAT must be java, spring, streams, connect, librdkafka, kcat, json or ca");
    j.client.cluster = &j.cluster;
    arena_init(&j.arena, 0);
    int rc = check_client_options(&j);
    if (!rc)
        rc = take_wish(&j);
    if (!rc)
        rc = fetch_description(&j);
    if (!rc)
        rc = j.format == CLIENT_FORMAT_CA ? deliver_authorities(&j) : deliver_settings(&j);
    arena_free(&j.arena);
    return rc;
}
