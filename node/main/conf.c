#include "main/conf.h"

#include "address/address.h"
#include "admin/proxies.h"
#include "base/check.h"
#include "base/codec.h"
#include "main/conf_events.h"
#include "main/conf_host.h"
#include "main/conf_key.h"
#include "main/conf_link.h"
#include "main/conf_listener.h"
#include "main/conf_loopback.h"
#include "main/conf_parts.h"
#include "main/conf_table.h"
#include "oidc/oidc.h"
#include "threads/logger.h"

#include <stdio.h>
#include <stdlib.h>

#define FIELD_SIZE(field) sizeof(((struct config *)0)->field)
#define NO_SECTION(title)
#define AS_KEY(key_, field_, type_, default_, least_, most_, sample_, help_)                       \
    {.key = (key_),                                                                                \
     .type = CONFIG_##type_,                                                                       \
     .offset = offsetof(struct config, field_),                                                    \
     .size = FIELD_SIZE(field_),                                                                   \
     .fallback = (default_),                                                                       \
     .least = (least_),                                                                            \
     .most = (most_),                                                                              \
     .sample = (sample_),                                                                          \
     .help = (help_)},
#define AS_SECTION(title_) {.section = (title_)},

const struct conf_key conf_keys[] = {CONFIG_KEYS(AS_SECTION, AS_KEY)};
const size_t conf_keys_n = sizeof conf_keys / sizeof *conf_keys;
_Static_assert(sizeof conf_keys / sizeof *conf_keys <= CONFIG_ROWS_MAX,
               "config.given is too short");

static const struct conf_key *find(struct slice key)
{
    for (size_t i = 0; i < conf_keys_n; i++)
        if (conf_keys[i].key && slice_eq_str(key, conf_keys[i].key))
            return &conf_keys[i];
    return NULL;
}

static int unknown(struct slice key, struct err *err)
{
    const char *nearest = NULL;
    unsigned least = 0;
    for (size_t i = 0; i < conf_keys_n; i++) {
        if (!conf_keys[i].key)
            continue;
        unsigned d = text_distance(key, slice_str(conf_keys[i].key));
        if (!nearest || d < least) {
            nearest = conf_keys[i].key;
            least = d;
        }
    }
    return err_set(err, ERR_INVALID, "unknown key %.*s; did you mean %s?", SLICE_FMT(key), nearest);
}

static bool parse_bool(struct slice v, bool *out)
{
    static const char *const yes[] = {"on", "true", "yes"}, *const no[] = {"off", "false", "no"};
    for (size_t i = 0; i < 3; i++) {
        if (slice_eq_str(v, yes[i]) || slice_eq_str(v, no[i])) {
            *out = slice_eq_str(v, yes[i]);
            return true;
        }
    }
    return false;
}

static bool parse_number(struct slice v, int64_t *out)
{
    char text[24], *end;
    if (!v.n || v.n >= sizeof text)
        return false;
    memcpy(text, v.p, v.n);
    text[v.n] = 0;
    long long n = strtoll(text, &end, 10);
    *out = n;
    return *end == 0;
}

static bool parse_duration(struct slice v, int64_t *out)
{
    *out = 0;
    return slice_eq_str(v, "0") || duration_parse(v, out); /* nothing needs no unit */
}

static void bound_text(const struct conf_key *k, int64_t v, char out[TIME_TEXT_SIZE])
{
    if (k->type == CONFIG_SIZE)
        size_text(v, out);
    else if (k->type == CONFIG_DURATION)
        duration_text(v, out);
    else
        snprintf(out, TIME_TEXT_SIZE, "%lld", (long long)v);
}

static int set_number(struct config *c, const struct conf_key *k, struct slice v, struct err *err)
{
    static const char *const what[] = {[CONFIG_NUMBER] = "a whole number",
                                       [CONFIG_SIZE] = "a size such as 64KiB or 1GiB",
                                       [CONFIG_DURATION] = "a duration such as 500ms, 30s or 7d"};
    int64_t n;
    bool ok = k->type == CONFIG_SIZE       ? size_parse(v, &n)
              : k->type == CONFIG_DURATION ? parse_duration(v, &n)
                                           : parse_number(v, &n);
    if (!ok)
        return err_set(err, ERR_INVALID, "%s: \"%.*s\" is not %s", k->key, SLICE_FMT(v),
                       what[k->type]);
    if (n < k->least || n > k->most) {
        char least[TIME_TEXT_SIZE], most[TIME_TEXT_SIZE];
        bound_text(k, k->least, least);
        bound_text(k, k->most, most);
        return err_set(err, ERR_INVALID, "%s: %.*s is out of range: %s to %s", k->key, SLICE_FMT(v),
                       least, k->most == INT64_MAX ? "any" : most);
    }
    memcpy((char *)c + k->offset, &n, sizeof n);
    return 0;
}

/* One more of a list; nothing empties it. */
static int add_text(struct config *c, const struct conf_key *k, struct slice v, struct err *err)
{
    char *to = (char *)c + k->offset;
    size_t n = strlen(to);
    if (!v.n) {
        *to = 0;
        return 0;
    }
    if ((int64_t)v.n > k->most || n + v.n + 2 > k->size || memchr(v.p, '\n', v.n))
        return err_set(err, ERR_INVALID, "%s: the text is too long, or has several lines", k->key);
    memcpy(to + n, v.p, v.n);
    memcpy(to + n + v.n, "\n", 2);
    return 0;
}

static int set_text(struct config *c, const struct conf_key *k, struct slice v, struct err *err)
{
    if ((int64_t)v.n < k->least || (int64_t)v.n > k->most || v.n >= k->size)
        return err_set(err, ERR_INVALID, "%s: the text is %s", k->key,
                       (int64_t)v.n < k->least ? "empty" : "too long");
    char *to = (char *)c + k->offset;
    memcpy(to, v.p, v.n);
    to[v.n] = 0;
    char host[256];
    int port;
    bool address = k->type == CONFIG_ADDRESS || (k->type == CONFIG_LISTEN && strcmp(to, "off"));
    if (address && *to && !address_split(to, host, &port))
        return err_set(err, ERR_INVALID, "%s: \"%s\" is not host:port or [address]:port%s", k->key,
                       to, k->type == CONFIG_LISTEN ? ", or off" : "");
    return 0;
}

int conf_set(struct config *c, struct slice key, struct slice value, struct err *err)
{
    const struct conf_key *k = find(key);
    if (!k)
        return unknown(key, err);
    c->given[k - conf_keys] = true;
    switch (k->type) {
    case CONFIG_LIST:
        return add_text(c, k, value, err);
    case CONFIG_TEXT:
    case CONFIG_ADDRESS:
    case CONFIG_LISTEN:
        return set_text(c, k, value, err);
    case CONFIG_GOVERNANCE:
        c->governance_optional = slice_eq_str(value, "optional");
        if (!c->governance_optional && !parse_bool(value, &c->governance))
            return err_set(err, ERR_INVALID, "%s: \"%.*s\" is neither on, optional nor off", k->key,
                           SLICE_FMT(value));
        c->governance = c->governance && !c->governance_optional;
        return 0;
    case CONFIG_BOOL:
        if (!parse_bool(value, (bool *)((char *)c + k->offset)))
            return err_set(err, ERR_INVALID, "%s: \"%.*s\" is neither on nor off", k->key,
                           SLICE_FMT(value));
        return 0;
    case CONFIG_NUMBER:
    case CONFIG_SIZE:
    case CONFIG_DURATION:
        return set_number(c, k, value, err);
    }
    UNREACHABLE();
}

void conf_defaults(struct config *c)
{
    *c = (struct config){0};
    for (size_t i = 0; i < conf_keys_n; i++) {
        const struct conf_key *k = &conf_keys[i];
        struct err err;
        if (!k->key || !*k->fallback)
            continue;
        int rc = conf_set(c, slice_str(k->key), slice_str(k->fallback), &err);
        ASSERT(rc == 0);
    }
    memset(c->given, 0, sizeof c->given);
}

/* The flag at argv[i]: its key and value; returns how many arguments it took, 0 on error. */
static int take_flag(int argc, char **argv, int i, struct slice *key, struct slice *value,
                     struct err *err)
{
    const char *arg = argv[i];
    if (strncmp(arg, "--", 2) || !arg[2]) {
        err_set(err, ERR_INVALID, "unexpected argument %s; flags are --key value", arg);
        return 0;
    }
    const char *equals = strchr(arg, '=');
    if (equals) {
        *key = slice_of(arg + 2, (size_t)(equals - arg - 2));
        *value = slice_str(equals + 1);
        return 1;
    }
    *key = slice_str(arg + 2);
    const struct conf_key *k = find(*key);
    if (k && (k->type == CONFIG_BOOL || k->type == CONFIG_GOVERNANCE) &&
        (i + 1 >= argc || !strncmp(argv[i + 1], "--", 2))) {
        *value = SLICE_LIT("on");
        return 1;
    }
    if (i + 1 >= argc) {
        err_set(err, ERR_INVALID, "%s needs a value", arg);
        return 0;
    }
    *value = slice_str(argv[i + 1]);
    return 2;
}

/* A list of flags takes the place of the file's. */
static void begin_list(struct config *c, struct slice key, bool begun[])
{
    const struct conf_key *k = find(key);
    if (k && k->type == CONFIG_LIST && !begun[k - conf_keys])
        *((char *)c + k->offset) = 0;
    if (k)
        begun[k - conf_keys] = true;
}

int conf_args(struct config *c, int argc, char **argv, struct err *err)
{
    bool begun[sizeof conf_keys / sizeof *conf_keys] = {0};
    /* Two passes: a flag beats the file wherever --config stands. */
    for (int pass = 0; pass < 2; pass++) {
        for (int i = 0; i < argc;) {
            struct slice key, value;
            int took = take_flag(argc, argv, i, &key, &value, err);
            if (!took)
                return ERR_INVALID;
            bool file = slice_eq_str(key, "config");
            int rc = 0;
            if (!file && pass == 1)
                begin_list(c, key, begun);
            if (file && pass == 0)
                rc = conf_load(c, (const char *)value.p, err);
            else if (!file && pass == 1 && (rc = conf_set(c, key, value, err)))
                err_wrap(err, "--%.*s", SLICE_FMT(key));
            if (rc)
                return rc;
            i += took;
        }
        /* In the file, it would also apply to a later start whose disk is not mounted. */
        if (pass == 0)
            c->new_cluster = false;
    }
    return 0;
}

static int check_join(const struct config *c, struct err *err)
{
    char host[256];
    int port = 0;
    if (*c->join_token && *c->join_token_file)
        return err_set(err, ERR_INVALID, "join-token and join-token-file: set only one");
    if (!*c->join != !(*c->join_token || *c->join_token_file))
        return err_set(err, ERR_INVALID, "join and join-token must be set together");
    if (c->new_cluster && (*c->join || *c->bundle))
        return err_set(
            err, ERR_INVALID,
            "new-cluster and %s: a node either starts a cluster alone or with others; set only one",
            *c->join ? "join" : "bundle");
    const char *address = *c->peer_advertise ? c->peer_advertise : c->peer_listen;
    if (*c->join && (!*c->peer_listen || !address_split(address, host, &port) || !port))
        return err_set(
            err, ERR_INVALID,
            "peer-listen: a node that joins needs an address and port at which the other "
            "nodes reach it");
    return 0;
}

static bool is_any(const char *address)
{
    char host[256];
    int port;
    return *address && address_split(address, host, &port) && conf_is_any_host(host);
}

/* A listener on all addresses has none to advertise. Unusual spellings only get a warning, because
 * existing nodes run with them. */
static int check_told(const char *key, const char *listen, const char *advertise, struct err *err)
{
    char host[256];
    int port;
    if (*advertise || !address_split(listen, host, &port) ||
        (strcmp(host, "0.0.0.0") != 0 && strcmp(host, "::") != 0))
        return 0;
    return err_set(err, ERR_INVALID,
                   "%s-listen: %s listens on all addresses; set %s-advertise to the address at "
                   "which others reach this node",
                   key, listen, key);
}

static int check_data(const struct config *c, struct err *err)
{
    return *c->data ? 0 : err_set(err, ERR_INVALID, "data: a data directory is required");
}

static int check_log(const struct config *c, struct err *err)
{
    enum log_level level;
    return logger_level(c->log_level, &level)
               ? 0
               : err_set(err, ERR_INVALID, "log-level: \"%s\" is not debug, info, warn or error",
                         c->log_level);
}

static int check_request(const struct config *c, struct err *err)
{
    return c->request_max_bytes <= c->memory_bytes / 2
               ? 0
               : err_set(err, ERR_INVALID, "request-max must be at most half of memory");
}

static int check_journal(const struct config *c, struct err *err)
{
    return c->journal_bytes >= 4 * c->journal_file_bytes
               ? 0
               : err_set(err, ERR_INVALID,
                         "journal-total must be at least four times journal-file");
}

static int check_journal_group(const struct config *c, struct err *err)
{
    return c->journal_group_bytes <= c->journal_file_bytes / 2
               ? 0
               : err_set(err, ERR_INVALID, "journal-group must be at most half of journal-file");
}

static int check_sessions(const struct config *c, struct err *err)
{
    return c->group_max_session_timeout_ms >= c->group_min_session_timeout_ms
               ? 0
               : err_set(err, ERR_INVALID,
                         "group-max-session-timeout must be at least group-min-session-timeout");
}

/* A longer liveness timeout needs no longer lease: see the grace period in placement. */
static int check_lease(const struct config *c, struct err *err)
{
    return c->lease_ms >= 1000 || c->lease_ms >= 2 * c->liveness_ms
               ? 0
               : err_set(err, ERR_INVALID,
                         "catalogue-lease must be at least 1s, or twice liveness-timeout");
}

static int check_kafka(const struct config *c, struct err *err)
{
    return check_told("kafka", c->kafka_listen, c->kafka_advertise, err);
}

static int check_after_handover(const struct config *c, struct err *err)
{
    enum after_handover option;
    return conf_after_handover("kafka-after-handover", slice_str(c->kafka_after_handover), &option,
                               err);
}

static int check_listeners(const struct config *c, struct err *err)
{
    struct conf_listener l[CONF_LISTENERS_MAX];
    size_t n;
    int rc = conf_listeners(c, l, &n, err);
    if (!rc && !n && !strcmp(c->kafka_listen, "off"))
        return err_set(err, ERR_INVALID, "kafka-listen: off needs another listener");
    for (size_t i = 0; i < n && !rc; i++) {
        if (l[i].tls && (!*c->tls_certificate || !*c->tls_key))
            rc = err_set(err, ERR_INVALID, "listener %s: tls=on needs tls-certificate and tls-key",
                         l[i].name);
        else if (l[i].certificates != CERTIFICATES_NONE && !*c->tls_client_ca)
            rc = err_set(err, ERR_INVALID, "listener %s: client certificates need tls-client-ca",
                         l[i].name);
    }
    return !rc && *c->tls_client_crl && !*c->tls_client_ca
               ? err_set(err, ERR_INVALID, "tls-client-crl needs tls-client-ca")
               : rc;
}

static int check_events(const struct config *c, struct err *err)
{
    struct conf_events l[GATEWAY_LISTENERS_MAX];
    size_t n;
    return conf_events(c, l, &n, err);
}

static int check_oauth(const struct config *c, struct err *err)
{
    struct conf_listener l[CONF_LISTENERS_MAX];
    size_t n = 0;
    bool asked = false;
    if (!conf_listeners(c, l, &n, NULL))
        for (size_t i = 0; i < n; i++)
            asked |= (l[i].logins & LOGIN_OAUTHBEARER) != 0;
    if (!*c->oauth_issuer)
        return asked || *c->oauth_jwks || *c->oauth_audience || *c->oauth_jwks_token_file ||
                       *c->oauth_console_client_id || *c->oauth_groups_claim
                   ? err_set(err, ERR_INVALID, "oauth-issuer: the token issuer must be set")
                   : 0;
    if (!*c->oauth_audience)
        return err_set(
            err, ERR_INVALID,
            "oauth-audience: must be set, or tokens for other services would be accepted");
    if (!*c->oauth_jwks && !strstr(c->oauth_issuer, "://"))
        return err_set(err, ERR_INVALID,
                       "oauth-issuer: %s is not a URL; set oauth-jwks to the location of the keys",
                       c->oauth_issuer);
    int rc = oidc_check_source(*c->oauth_jwks ? c->oauth_jwks : c->oauth_issuer, err);
    return rc ? err_wrap(err, *c->oauth_jwks ? "oauth-jwks" : "oauth-issuer") : 0;
}

static int check_admin(const struct config *c, struct err *err)
{
    static const char *const word[] = {"off", "optional", "on"};
    enum conf_certificates certificates;
    size_t i = 0;
    while (i < 3 && strcmp(c->admin_tls, word[i]) != 0)
        i++;
    if (i == 3)
        return err_set(err, ERR_INVALID, "admin-tls: \"%s\" is not on, optional or off",
                       c->admin_tls);
    if (!conf_certificates(slice_str(c->admin_certificates), &certificates))
        return err_set(err, ERR_INVALID,
                       "admin-certificates: \"%s\" is not none, optional or required",
                       c->admin_certificates);
    if (i && (!*c->tls_certificate || !*c->tls_key))
        return err_set(err, ERR_INVALID, "admin-tls needs tls-certificate and tls-key");
    if (certificates != CERTIFICATES_NONE && (!i || !*c->tls_client_ca))
        return err_set(err, ERR_INVALID, "admin-certificates needs admin-tls and tls-client-ca");
    if (certificates == CERTIFICATES_REQUIRED && strcmp(c->admin_tls, "optional") == 0)
        return err_set(err, ERR_INVALID,
                       "admin-certificates: required needs admin-tls: on; with optional, plain "
                       "HTTP clients could connect without a certificate");
    return 0;
}

static int check_proxies(const struct config *c, struct err *err)
{
    struct proxies proxies;
    return proxies_parse(c->trusted_proxies, &proxies, err);
}

static int check_peer(const struct config *c, struct err *err)
{
    return check_told("peer", c->peer_listen, c->peer_advertise, err);
}

static int check_replica(const struct config *c, struct err *err)
{
    return check_told("replica", c->replica_listen, c->replica_advertise, err);
}

static const struct {
    int (*holds)(const struct config *c, struct err *err);
    const char *keys; /* that it is about: when one of them was refused it says nothing */
} checks[] = {
    {check_data, "data"},
    {check_log, "log-level"},
    {check_request, "request-max memory"},
    {conf_check_memory, "memory-limit memory request-max compaction-memory tier-cache"},
    {check_journal, "journal-total journal-file"},
    {check_journal_group, "journal-group journal-file"},
    {check_sessions, "group-max-session-timeout group-min-session-timeout"},
    {check_lease, "catalogue-lease liveness-timeout"},
    {check_kafka, "kafka-listen kafka-advertise"},
    {check_after_handover, "kafka-after-handover"},
    {check_listeners, "listener kafka-listen tls-certificate tls-key tls-client-ca tls-client-crl"},
    {check_events, "events-listen tls-certificate tls-key tls-client-ca"},
    {check_oauth, "oauth-issuer oauth-audience oauth-jwks oauth-console-client-id listener"},
    {check_admin, "admin-tls admin-certificates tls-certificate tls-key tls-client-ca"},
    {check_proxies, "trusted-proxies"},
    {check_peer, "peer-listen peer-advertise"},
    {check_replica, "replica-listen replica-advertise"},
    {check_join, "join join-token join-token-file bundle new-cluster peer-listen peer-advertise"},
    {conf_check_formation, "cluster-nodes cluster-secret-file node peer-listen peer-advertise"},
    {conf_check_production,
     "form-production first-administrator first-password-file cluster-nodes"},
    {conf_check_tier, "tier-store tier-endpoint tier-region tier-rate data"},
    {conf_check_link_tokens, "link-token"},
};

int conf_check(const struct config *c, struct err *err)
{
    int rc = 0;
    for (size_t i = 0; i < sizeof checks / sizeof *checks && rc == 0; i++)
        rc = checks[i].holds(c, err);
    return rc;
}

static void warn_advertised(const char *key, const char *listen, const char *advertise,
                            const char *users, struct bytes *out)
{
    const char *address = *advertise ? advertise : listen;
    if (is_any(address))
        bytes_printf(out,
                     "%s-%s: only %s on this machine can connect to %s; set %s-advertise to the "
                     "address at which the others reach this node\n",
                     key, *advertise ? "advertise" : "listen", users, address, key);
}

void conf_warnings(const struct config *c, struct bytes *out)
{
    if (c->outdated.code != 0)
        bytes_printf(out, "%s\n", c->outdated.msg);
    warn_advertised("kafka", c->kafka_listen, c->kafka_advertise, "clients", out);
    warn_advertised("peer", c->peer_listen, c->peer_advertise, "nodes", out);
    warn_advertised("replica", c->replica_listen, c->replica_advertise, "nodes", out);
    warn_advertised("admin", "", c->admin_advertise, "clients", out);
    conf_tier_warnings(c, out);
    conf_memory_warnings(c, out);
}

/* Is one of the words among the refused keys? */
static bool any_refused(struct conf_problems *p, const char *words)
{
    char key[64];
    for (size_t n; *words; words += n + strspn(words + n, " ")) {
        n = strcspn(words, " ");
        snprintf(key, sizeof key, " %.*s ", (int)n, words);
        if (strstr(bytes_cstr(&p->keys), key))
            return true;
    }
    return false;
}

size_t conf_examine(const char *path, struct bytes *problems, struct bytes *warnings)
{
    struct config c;
    struct err err;
    struct conf_problems p = {0};
    conf_defaults(&c);
    conf_load_all(&c, path, &p);
    struct conf_host host = conf_this_host();
    if (!p.cut && conf_complete(&c, &host, &err)) {
        bytes_printf(&p.text, "%s\n", err.msg);
        p.n++;
        p.cut = true;
    }
    if (c.outdated.code != 0) {
        bytes_printf(&p.text, "%s\n", c.outdated.msg);
        p.n++;
    }
    for (size_t i = 0; i < sizeof checks / sizeof *checks && !p.cut; i++) {
        if (any_refused(&p, checks[i].keys) || !checks[i].holds(&c, &err))
            continue;
        bytes_printf(&p.text, "%s: %s\n", path, err.msg);
        p.n++;
    }
    if (!p.n) {
        conf_warnings(&c, warnings);
        conf_loopback_warnings(&c, warnings);
        conf_secret_warnings(&c, warnings);
        conf_tier_file_warnings(&c, warnings);
    }
    if (!p.n && conf_keys_check(&c, warnings, &err) != 0) {
        bytes_printf(&p.text, "%s: %s\n", path, err.msg);
        p.n++;
    }
    bytes_add_slice(problems, bytes_slice(&p.text));
    bytes_free(&p.text);
    bytes_free(&p.keys);
    return p.n;
}
