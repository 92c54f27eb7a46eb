#include "gateway/read_audit.h"

#include "api/api.h"
#include "gateway/internal.h"

void read_audit_note(struct exchange *x, struct slice topic)
{
    struct gateway *g = x->gateway;
    if (api_is_browser(&x->caller,
                       slice_eq_str(exchange_field(x, "sec-fetch-site"), "same-origin")))
        g->config.audit_read(g->config.arg, &x->caller, topic, x->request_id);
}
