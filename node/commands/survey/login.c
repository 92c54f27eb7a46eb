#include "commands/survey/login.h"

#include "base/check.h"
#include "commands/client/route.h"
#include "commands/survey/token.h"
#include "mirror/source/source_handshake.h"

#include <openssl/rand.h>

enum { HANDSHAKE_STEPS_MAX = 16 };

static const struct handshake_terms survey_terms = {
    .client_id = "writ-survey",
    .client = "a survey",
    .check_address = "check the address",
    .check_login = "check sasl.jaas.config",
    .add_login = "set security.protocol and sasl.jaas.config in the file of --command-config",
    .remove_login = "change security.protocol",
    .change_mechanism = "change sasl.mechanism",
    .tls = "security.protocol in the file of --command-config",
    .certificate = "ssl.keystore.location",
    .accepts_old_brokers = true};

static int exchange_handshake(struct survey_settings *s, struct kafka_node *n, struct err *err)
{
    struct handshake h = {.credential = s->uses_login ? &s->credential : NULL,
                          .terms = &survey_terms,
                          .uses_tls = s->uses_tls};
    struct bytes request = {0}, response = {0};
    struct arena arena;
    enum handshake_next next = HANDSHAKE_SEND;
    int has_nonce = RAND_bytes(h.nonce, sizeof h.nonce);
    ASSERT(has_nonce == 1);
    arena_init(&arena, 0);
    handshake_begin(&h, &request);
    for (int step = 0; next == HANDSHAKE_SEND; step++) {
        if (step == HANDSHAKE_STEPS_MAX ||
            !route_exchange(n->stream, bytes_slice(&request), s->timeout_ms, &response)) {
            handshake_explain_failure(&h, stream_why(n->stream));
            break;
        }
        bytes_clear(&request);
        next = handshake_take(&h, bytes_slice(&response), &arena, &request);
    }
    for (size_t i = 0; i < WIRE_API_SLOTS; i++)
        n->newest_version[i] = h.offered[i].last;
    handshake_end(&h);
    arena_free(&arena);
    bytes_free(&request);
    bytes_free(&response);
    if (next == HANDSHAKE_DONE)
        return 0;
    return err_set(err, next == HANDSHAKE_FAILED ? ERR_DENIED : ERR_UNAVAILABLE, "%s",
                   h.problem.detail);
}

static int open_stream(struct survey_settings *s, struct kafka_node *n, struct err *err)
{
    bool lacks_tls = false;
    const struct stream_to to = {.host = n->target.host,
                                 .port = n->target.port,
                                 .tls = s->uses_tls,
                                 .lacks_tls = &lacks_tls,
                                 .timeout_ms = s->timeout_ms};
    if (strchr(to.host, '/') != NULL) /* a broker must not direct us to a local socket */
        return err_set(err, ERR_INVALID, "this is not a host name");
    int rc = stream_open_with(&to, &s->tls, &n->stream, err);
    if (lacks_tls)
        return err_set(err, rc, "this listener has no TLS; change security.protocol");
    if (rc == ERR_DENIED)
        return err_set(err, rc,
                       "%s; check ssl.truststore.location and the host name, or accept any name "
                       "with ssl.endpoint.identification.algorithm=",
                       err->msg);
    if (rc != 0)
        return err_set(err, rc, "%s; check the address%s", err->msg,
                       s->uses_tls ? ", security.protocol and any client certificate" : "");
    return rc;
}

int survey_log_in(struct survey_settings *s, struct kafka_node *n, struct err *err)
{
    int rc = open_stream(s, n, err);
    if (rc == 0 && s->uses_login && s->credential.mechanism == SASL_OAUTHBEARER)
        rc = token_get(&s->token, s, &s->credential.password, err);
    if (rc == 0)
        rc = exchange_handshake(s, n, err);
    if (rc == 0)
        return 0;
    kafka_hang_up(n);
    return err_wrap(err, "%s port %s", n->target.host, n->target.port);
}
