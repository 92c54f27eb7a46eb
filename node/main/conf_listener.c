#include "main/conf_listener.h"

#include "address/address.h"
#include "base/ip.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

static const char WORDS[] = "advertise, tls, certificates, login or after-handover";

/* As the system reads it: 0, 0.0 and 0x0 are 0.0.0.0, and getaddrinfo takes * for it. */
bool conf_is_any_host(const char *host)
{
    static const uint8_t mapped[16] = {[10] = 0xff, [11] = 0xff}, none[16];
    uint8_t address[IP_V6_BYTES];
    if (!ip_parse_as_resolver(host, address))
        return !strcmp(host, "*");
    return !memcmp(address, none, sizeof none) || !memcmp(address, mapped, sizeof mapped);
}

bool conf_is_loopback_host(const char *host)
{
    struct addresses at;
    return strcasecmp(host, "localhost") == 0 ||
           (address_number(host, 0, &at) && address_is_loopback(&at.v[0]));
}

static int parse_logins(struct slice v, unsigned *out, struct err *err)
{
    static const struct {
        const char *word;
        enum login_mechanism login;
    } known[] = {{"plain", LOGIN_PLAIN},
                 {"scram-sha-256", LOGIN_SCRAM_SHA_256},
                 {"scram-sha-512", LOGIN_SCRAM_SHA_512},
                 {"oauthbearer", LOGIN_OAUTHBEARER}};
    enum { KNOWN_N = sizeof known / sizeof *known };
    while (v.n) {
        const uint8_t *comma = memchr(v.p, ',', v.n);
        struct slice word = slice_of(v.p, comma ? (size_t)(comma - v.p) : v.n);
        size_t i = 0;
        while (i < KNOWN_N && !slice_eq_str(word, known[i].word))
            i++;
        if (i == KNOWN_N)
            return err_set(err, ERR_INVALID,
                           "\"%.*s\" is not a login mechanism; use plain, scram-sha-256, "
                           "scram-sha-512 and oauthbearer",
                           SLICE_FMT(word));
        *out |= known[i].login;
        v = slice_of(v.p + word.n + (comma != NULL), v.n - word.n - (comma != NULL));
    }
    return *out ? 0 : err_set(err, ERR_INVALID, "login: no mechanism is given");
}

static int parse_address(struct slice v, char out[256], struct err *err)
{
    char host[256];
    int port;
    (void)snprintf(out, 256, "%.*s", v.n < 256 ? (int)v.n : 0, (const char *)v.p);
    return address_split(out, host, &port)
               ? 0
               : err_set(err, ERR_INVALID, "\"%.*s\" is not host:port or [address]:port",
                         SLICE_FMT(v));
}

bool conf_certificates(struct slice text, enum conf_certificates *out)
{
    static const char *const word[] = {"none", "optional", "required"};
    for (int i = 0; i < 3; i++) {
        *out = (enum conf_certificates)i;
        if (slice_eq_str(text, word[i]))
            return true;
    }
    return false;
}

int conf_after_handover(const char *key, struct slice text, enum after_handover *out,
                        struct err *err)
{
    static const char *const word[] = {[AFTER_HANDOVER_AUTO] = "auto",
                                       [AFTER_HANDOVER_SERVE] = "serve",
                                       [AFTER_HANDOVER_REFUSE] = "refuse"};
    for (size_t i = 0; i < sizeof word / sizeof *word; i++) {
        if (slice_eq_str(text, word[i])) {
            *out = (enum after_handover)i;
            return 0;
        }
    }
    return err_set(err, ERR_INVALID, "%s must be auto, serve or refuse", key);
}

enum after_handover conf_first_after_handover(const struct config *c)
{
    enum after_handover option = AFTER_HANDOVER_AUTO;
    (void)conf_after_handover("", slice_str(c->kafka_after_handover), &option, NULL);
    return option;
}

static int parse_word(struct conf_listener *l, struct slice key, struct slice v, struct err *err)
{
    if (slice_eq_str(key, "advertise"))
        return parse_address(v, l->advertise, err);
    if (slice_eq_str(key, "after-handover"))
        return conf_after_handover("after-handover", v, &l->after_handover, err);
    if (slice_eq_str(key, "login"))
        return parse_logins(v, &l->logins, err);
    if (slice_eq_str(key, "tls") && (slice_eq_str(v, "on") || slice_eq_str(v, "off"))) {
        l->tls = slice_eq_str(v, "on");
        return 0;
    }
    if (slice_eq_str(key, "certificates"))
        return conf_certificates(v, &l->certificates)
                   ? 0
                   : err_set(err, ERR_INVALID, "certificates must be none, optional or required");
    return err_set(err, ERR_INVALID, "\"%.*s=%.*s\" is not understood; the options are %s",
                   SLICE_FMT(key), SLICE_FMT(v), WORDS);
}

static bool is_name(struct slice name)
{
    static const char of_names[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
    for (size_t i = 0; i < name.n; i++)
        if (!name.p[i] || !strchr(of_names, name.p[i]))
            return false;
    return name.n && name.n <= CONF_LISTENER_NAME_MAX && !slice_eq_str(name, "kafka");
}

static int parse_first(struct conf_listener *l, struct slice name, struct slice v, struct err *err)
{
    if (!is_name(name))
        return err_set(err, ERR_INVALID,
                       "it must begin with NAME=HOST:PORT; a name has up to %d letters, digits, - "
                       "and _, and \"kafka\" is reserved for kafka-listen",
                       CONF_LISTENER_NAME_MAX);
    (void)snprintf(l->name, sizeof l->name, "%.*s", SLICE_FMT(name));
    return parse_address(v, l->listen, err);
}

static int check_one(struct conf_listener *l, const char *own_host, struct err *err)
{
    char host[256];
    int port;
    if (l->certificates != CERTIFICATES_NONE && !l->tls)
        return err_set(err, ERR_INVALID, "certificates need tls=on");
    if (!*l->advertise && *own_host && address_split(l->listen, host, &port) &&
        conf_is_any_host(host))
        address_join(own_host, port, l->advertise, sizeof l->advertise);
    if (!*l->advertise)
        memcpy(l->advertise, l->listen, sizeof l->advertise);
    if (address_split(l->advertise, host, &port) && conf_is_any_host(host))
        return err_set(err, ERR_INVALID,
                       "clients cannot connect to %s: advertise= must give the address at which "
                       "clients reach this node",
                       l->advertise);
    return 0;
}

static int parse(struct slice text, const char *own_host, struct conf_listener *l, struct err *err)
{
    *l = (struct conf_listener){0};
    for (bool first = true; text.n; first = false) {
        size_t n = 0, at = 0;
        while (n < text.n && text.p[n] != ' ')
            n++;
        while (at < n && text.p[at] != '=')
            at++;
        struct slice key = slice_of(text.p, at);
        struct slice v = at < n ? slice_of(text.p + at + 1, n - at - 1) : SLICE_LIT("");
        int rc = first ? parse_first(l, key, v, err) : parse_word(l, key, v, err);
        if (rc)
            return rc;
        while (n < text.n && text.p[n] == ' ')
            n++;
        text = slice_of(text.p + n, text.n - n);
    }
    return check_one(l, own_host, err);
}

int conf_listeners(const struct config *c, struct conf_listener out[CONF_LISTENERS_MAX], size_t *n,
                   struct err *err)
{
    *n = 0;
    for (const char *p = c->listener; *p; p = strchr(p, '\n') + 1) {
        struct slice text = slice_of(p, (size_t)(strchr(p, '\n') - p));
        if (*n == CONF_LISTENERS_MAX)
            return err_set(err, ERR_INVALID, "listener: at most %d are allowed",
                           CONF_LISTENERS_MAX);
        int rc = parse(text, c->advertise_host, &out[*n], err);
        for (size_t i = 0; i < *n && !rc; i++)
            if (!strcmp(out[i].name, out[*n].name))
                rc = err_set(err, ERR_INVALID, "the name is used twice");
        if (rc) {
            err_wrap(err, "listener: %.*s", SLICE_FMT(text));
            return rc;
        }
        ++*n;
    }
    return 0;
}
