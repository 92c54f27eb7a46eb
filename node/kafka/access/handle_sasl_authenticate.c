/* SaslAuthenticate (36): carries one message of the login exchange, repeated until it ends. */
#include "broker/sessions/login.h"
#include "kafka/handlers.h"

static void sasl_authenticate_begin(struct broker *b, struct request_row *row)
{
    const struct wire_sasl_authenticate_request *req = row->request;
    login_token(b, row, req->auth_bytes);
}

const struct handler handler_sasl_authenticate = {
    .when_head = true, /* process one message at a time */
    .begin = sasl_authenticate_begin,
    .expire = login_expire,
    .abandon = login_abandon,
};
