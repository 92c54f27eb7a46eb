#include "main/conf_parts.h"

#include "base/log.h"
#include "decide/decide_production.h"
#include "identity/secret_file.h"

#include <sodium.h>
#include <stdio.h>

enum { FIRST_PASSWORD_BYTES = 1024 };

_Static_assert((int)LINK_VERIFIERS_BYTES == (int)PRODUCTION_VERIFIERS_BYTES, "a bundle holds them");

int conf_check_administrator(const char *what, const char *name, struct err *err)
{
    if (strlen(name) <= LINK_ADMINISTRATOR_MAX && production_is_user_name(slice_str(name)))
        return 0;
    return err_set(err, ERR_INVALID,
                   "%s: the name must have 1 to %d of the characters A-Z a-z 0-9 . _ - @, and "
                   "must not be admin or anonymous, which stand for other callers",
                   what, LINK_ADMINISTRATOR_MAX);
}

void conf_set_administrator(struct link_production *p, const char *name, const char *password)
{
    uint8_t salts[PRODUCTION_SALTS_BYTES];
    randombytes_buf(salts, sizeof salts);
    (void)snprintf(p->administrator, sizeof p->administrator, "%s", name);
    production_verifiers(slice_str(password), salts, p->verifiers);
}

int conf_check_production(const struct config *c, struct err *err)
{
    if (!c->form_production)
        return 0;
    if (*c->bundle != '\0' || *c->join != '\0')
        return err_set(err, ERR_INVALID,
                       "form-production cannot be combined with bundle or join; use writ init");
    if (strcmp(c->form_cluster, "on") == 0 && *c->first_password_file == '\0')
        return err_set(err, ERR_INVALID, "form-production needs first-password-file");
    return conf_check_administrator("first-administrator", c->first_administrator, err);
}

int conf_first_administrator(const struct config *c, struct link_production *out, struct err *err)
{
    char password[FIRST_PASSWORD_BYTES];
    int rc = secret_file_line(c->first_password_file, password, sizeof password, err);
    if (rc == 0)
        conf_set_administrator(out, c->first_administrator, password);
    sodium_memzero(password, sizeof password);
    return rc;
}

void conf_production(const struct config *c, struct discovery_config *out)
{
    struct err err;
    out->production = (struct link_production){.is_on = c->form_production};
    if (!c->form_production || !out->may_form || out->await_restore || out->is_standby)
        return;
    int rc = out->named_n < PRODUCTION_NODES_MIN
                 ? err_set(&err, ERR_INVALID, "form-production needs at least three nodes")
                 : conf_first_administrator(c, &out->production, &err);
    if (rc != 0) { /* a node that has its cluster must still start */
        out->may_form = false;
        log_event(LOG_WARN, "main", "this node will not form a new cluster", LOG_T("why", err.msg),
                  LOG_T("do", "fix that and restart it; if the cluster exists, set form-cluster "
                              "to off"));
    }
}
