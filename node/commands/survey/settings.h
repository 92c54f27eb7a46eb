/* What a survey takes from a client's properties, in the spelling of Java or of librdkafka. It
 * ignores all other properties. */
#ifndef COMMANDS_SURVEY_SETTINGS_H
#define COMMANDS_SURVEY_SETTINGS_H

#include "base/arena.h"
#include "httpclient/tls_settings.h"
#include "sasl/client.h"

enum { SURVEY_REGISTRY_URLS_MAX = 16 };

/* Where an OAuth token comes from. Each text is "" if it is not given. */
struct token_source {
    const char *setting; /* that gives `url` or `token`, for messages; NULL: there is no token */
    const char *token;
    const char *url; /* file:, http: or https: */
    const char *client_id, *secret, *scope, *audience;
    struct tls_settings tls; /* of the issuer */
    /* Kept by token_get. */
    struct slice current;
    int64_t renew_ms, expires_ms; /* Unix times */
    int64_t delay_ms;             /* after the last attempt, if that has failed */
    struct err failure;           /* of that attempt */
};

struct survey_settings {
    struct arena arena; /* owns all texts */
    bool uses_tls, uses_login;
    struct tls_settings tls, registry_tls;
    struct sasl_credential credential;
    struct token_source token, registry_token;
    int timeout_ms;
    const char *registry_url[SURVEY_REGISTRY_URLS_MAX]; /* without credentials */
    size_t registry_urls_n;
    const char *registry_fields; /* the header lines of each request, except that of a token */
};

/* Either argument may be NULL. No message has a password. Call survey_settings_free in any case. */
int survey_settings_read(struct survey_settings *s, const char *path, const char *registry_urls,
                         struct err *err);
void survey_settings_free(struct survey_settings *s);

#endif
