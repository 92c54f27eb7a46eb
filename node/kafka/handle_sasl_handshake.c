/* SaslHandshake (17): starts a login. A listener without SASL responds with an error, as in
 * Kafka. Without that response, the Java client only reports that it could not reach a node. */
#include "broker/sessions/login.h"
#include "kafka/handlers.h"

static void sasl_handshake_begin(struct broker *b, struct request_row *row)
{
    const struct wire_sasl_handshake_request *req = row->request;
    struct wire_sasl_handshake_response resp = wire_sasl_handshake_response_default;
    struct slice offered[SASL_MECHANISMS];
    unsigned offers = login_offers(b, row->conn);
    for (int m = 0; m < SASL_MECHANISMS; m++)
        if (offers >> m & 1)
            offered[resp.mechanisms_n++] = slice_str(sasl_mechanism_name((enum sasl_mechanism)m));
    resp.mechanisms = offered;
    resp.error_code = login_begin(b, row, req->mechanism);
    row_answer(b, row, &resp);
}

const struct handler handler_sasl_handshake = {
    .when_head = true, /* an earlier login may still be pending */
    .begin = sasl_handshake_begin,
};
