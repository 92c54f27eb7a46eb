#include "main/conf_parts.h"

#include "tlsproxy/tlsproxy.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

static bool can_open(const char *setting, const char *path, struct bytes *warnings)
{
    if (!*path || access(path, R_OK) == 0)
        return true;
    bytes_printf(warnings, "%s: %s cannot be read (%s); a node cannot use it in this state\n",
                 setting, path, strerror(errno));
    return false;
}

int conf_keys_check(const struct config *c, struct bytes *warnings, struct err *err)
{
    const struct tlsproxy_config files = {.certificate = c->tls_certificate,
                                          .key = c->tls_key,
                                          .password_file = c->tls_key_password_file,
                                          .client_ca = c->tls_client_ca,
                                          .client_crl = c->tls_client_crl};
    (void)can_open("oauth-jwks-ca", c->oauth_jwks_ca, warnings);
    (void)can_open("oauth-jwks-token-file", c->oauth_jwks_token_file, warnings);
    (void)can_open("oauth-console-secret-file", c->oauth_console_secret_file, warnings);
    if (!strstr(c->listener, " tls=on") && strcmp(c->admin_tls, "off") == 0)
        return 0;
    bool all = can_open("tls-certificate", files.certificate, warnings);
    all &= can_open("tls-key", files.key, warnings);
    all &= can_open("tls-key-password-file", files.password_file, warnings);
    all &= can_open("tls-client-ca", files.client_ca, warnings);
    all &= can_open("tls-client-crl", files.client_crl, warnings);
    return all ? tlsproxy_check(&files, err) : 0;
}
