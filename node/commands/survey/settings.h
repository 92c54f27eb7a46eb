/* What a survey takes from a client's properties, in the spelling of Java or of librdkafka. It
 * ignores all other properties. */
#ifndef COMMANDS_SURVEY_SETTINGS_H
#define COMMANDS_SURVEY_SETTINGS_H

#include "base/arena.h"
#include "httpclient/tls_settings.h"
#include "sasl/client.h"

enum { SURVEY_REGISTRY_URLS_MAX = 16 };

struct survey_settings {
    struct arena arena; /* owns all texts */
    bool uses_tls, uses_login;
    struct tls_settings tls, registry_tls;
    struct sasl_credential credential;
    struct {
        const char *url;                        /* file:, http: or https: */
        const char *client_id, *secret, *scope; /* "": none */
    } token;                                    /* for OAUTHBEARER */
    int timeout_ms;
    const char *registry_url[SURVEY_REGISTRY_URLS_MAX]; /* without credentials */
    size_t registry_urls_n;
    const char *registry_fields; /* the header lines of each request */
};

/* Either argument may be NULL. No message has a password. Call survey_settings_free in any case. */
int survey_settings_read(struct survey_settings *s, const char *path, const char *registry_urls,
                         struct err *err);
void survey_settings_free(struct survey_settings *s);

#endif
