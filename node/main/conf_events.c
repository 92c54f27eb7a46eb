#include "main/conf_events.h"

#include "address/address.h"
#include "events/http/origins.h"

#include <stdio.h>
#include <string.h>

static int parse_switch(const char *key, const char *value, bool *out, struct err *err)
{
    *out = strcmp(value, "on") == 0;
    return *out || strcmp(value, "off") == 0
               ? 0
               : err_set(err, ERR_INVALID, "%s must be on or off", key);
}

static int parse_advertise(struct conf_events *l, const char *url, struct err *err)
{
    bool is_http = strncmp(url, "http://", 7) == 0 || strncmp(url, "https://", 8) == 0;
    if (!is_http || strpbrk(url, "*,") || strlen(url) >= sizeof l->advertise ||
        origins_check(slice_str(url), NULL))
        return err_set(
            err, ERR_INVALID,
            "advertise must be a URL without a path, such as https://events.example.com");
    (void)snprintf(l->advertise, sizeof l->advertise, "%s", url);
    return 0;
}

static int parse_option(struct conf_events *l, char *key, struct err *err)
{
    char *value = key + strcspn(key, "=");
    if (*value)
        *value++ = 0;
    if (strcmp(key, "tls") == 0)
        return parse_switch(key, value, &l->tls, err);
    if (strcmp(key, "anonymous") == 0)
        return parse_switch(key, value, &l->anonymous, err);
    if (strcmp(key, "advertise") == 0)
        return parse_advertise(l, value, err);
    if (strcmp(key, "after-handover") == 0)
        return conf_after_handover(key, slice_str(value), &l->after_handover, err);
    if (strcmp(key, "certificates") == 0)
        return conf_certificates(slice_str(value), &l->certificates)
                   ? 0
                   : err_set(err, ERR_INVALID, "certificates must be none, optional or required");
    if (strcmp(key, "origins") != 0)
        return err_set(err, ERR_INVALID,
                       "\"%s\" is not understood; the options are tls, certificates, anonymous, "
                       "origins, advertise and after-handover",
                       key);
    (void)snprintf(l->origins, sizeof l->origins, "%s", value);
    return origins_check(slice_str(value), err);
}

static int check(const struct config *c, const struct conf_events *l, struct err *err)
{
    if (l->tls && (!*c->tls_certificate || !*c->tls_key))
        return err_set(err, ERR_INVALID, "tls=on needs tls-certificate and tls-key");
    if (l->certificates != CERTIFICATES_NONE && (!l->tls || !*c->tls_client_ca))
        return err_set(err, ERR_INVALID, "client certificates need tls=on and tls-client-ca");
    return 0;
}

static int parse(const struct config *c, struct slice line, struct conf_events *l, struct err *err)
{
    char text[CONFIG_TEXT_MAX], *rest = NULL;
    *l = (struct conf_events){0};
    (void)snprintf(text, sizeof text, "%.*s", SLICE_FMT(line));
    char *word = strtok_r(text, " ", &rest);
    if (!word || strchr(word, '=') || !address_split(word, l->host, &l->port))
        return err_set(err, ERR_INVALID, "it must begin with host:port or [address]:port");
    while ((word = strtok_r(NULL, " ", &rest))) {
        int rc = parse_option(l, word, err);
        if (rc)
            return rc;
    }
    return check(c, l, err);
}

int conf_events(const struct config *c, struct conf_events out[GATEWAY_LISTENERS_MAX], size_t *n,
                struct err *err)
{
    *n = 0;
    for (const char *p = c->events_listen; *p; p = strchr(p, '\n') + 1) {
        struct slice line = slice_of(p, strcspn(p, "\n"));
        if (slice_eq_str(line, "off"))
            continue;
        if (*n == GATEWAY_LISTENERS_MAX)
            return err_set(err, ERR_INVALID, "events-listen: at most %d are allowed",
                           GATEWAY_LISTENERS_MAX);
        int rc = parse(c, line, &out[*n], err);
        if (rc) {
            err_wrap(err, "events-listen: %.*s", SLICE_FMT(line));
            return rc;
        }
        ++*n;
    }
    return 0;
}
