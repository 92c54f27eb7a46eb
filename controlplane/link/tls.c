/* TLS 1.3 on both ends: both sides show a certificate of the cluster's authority, and the
 * dialler expects the name of the node that it dials. */
#include "link/internal.h"
#include "link/tls_engine.h"

#include <stdio.h>

static int configure(nng_tls_config *c, const struct link_identity *id, const char *server_name)
{
    int rv = nng_tls_config_version(c, NNG_TLS_1_3, NNG_TLS_1_3);
    rv = rv ? rv : nng_tls_config_ca_chain(c, id->ca_cert_pem, NULL);
    rv = rv ? rv : nng_tls_config_own_cert(c, id->cert_pem, id->key_pem, NULL);
    rv = rv ? rv : nng_tls_config_auth_mode(c, NNG_TLS_AUTH_MODE_REQUIRED);
    if (!rv && server_name)
        rv = nng_tls_config_server_name(c, server_name);
    return rv;
}

static int make(struct link *l, nng_tls_mode mode, const char *server_name, nng_tls_config **out,
                struct err *err)
{
    *out = NULL;
    if (l->plain)
        return 0;
    link_tls_engine_use();
    int rv = nng_tls_config_alloc(out, mode);
    if (!rv && (rv = configure(*out, l->identity, server_name)) != 0) {
        nng_tls_config_free(*out);
        *out = NULL;
    }
    return rv ? err_set(err, ERR_INVALID, "certificates of node %d: %s", l->identity->node_id,
                        nng_strerror(rv))
              : 0;
}

bool link_renewed(const struct link_identity *id)
{
    return link_tls_engine_renew(id->ca_cert_pem, id->cert_pem, id->key_pem);
}

int link_tls_listener(struct link *l, nng_tls_config **out, struct err *err)
{
    return make(l, NNG_TLS_MODE_SERVER, NULL, out, err);
}

int link_tls_dialer(struct link *l, int32_t node_id, nng_tls_config **out, struct err *err)
{
    char name[32];
    snprintf(name, sizeof name, "writ-node-%d", node_id);
    return make(l, NNG_TLS_MODE_CLIENT, name, out, err);
}
