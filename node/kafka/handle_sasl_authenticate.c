/* SaslAuthenticate (36): a message of the login, again and again until it has ended. */
#include "broker/login.h"
#include "kafka/handlers.h"

static void sasl_authenticate_begin(struct broker *b, struct request_row *row)
{
    const struct wire_sasl_authenticate_request *req = row->request;
    login_token(b, row, req->auth_bytes);
}

const struct handler handler_sasl_authenticate = {
    .when_head = true, /* one message after the other */
    .begin = sasl_authenticate_begin,
    .expire = login_expire,
    .abandon = login_abandon,
};
