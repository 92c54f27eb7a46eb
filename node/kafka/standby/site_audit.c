#include "kafka/standby/standby.h"

#include "broker/catalogue_wait.h"
#include "catalogue/standby/site_histories.h"

static void on_audit_read(struct broker *b, struct request_row *row, uint32_t part,
                          const struct result *r)
{
    (void)part;
    if (r->code != ERR_OK)
        site_answer(b, row, WIRE_E_KAFKA_STORAGE_ERROR, catalogue_message(r, &row->arena),
                    SLICE_NULL);
    else
        site_answer(b, row, 0, NULL, arena_copy(&row->arena, bytes_slice(&r->body)));
}

void site_serve_audit(struct broker *b, struct request_row *row)
{
    const struct wire_site_request *req = row->request;
    if (!row->conn->is_link) {
        site_answer(b, row, WIRE_E_CLUSTER_AUTHORIZATION_FAILED,
                    "only a standby may copy the audit log", SLICE_NULL);
        return;
    }
    struct request *r = request_new(REQUEST_AUDIT_READ);
    r->name = arena_copy(&r->arena, req->cursor);
    if (!catalogue_ask(b, r, row, 0, on_audit_read))
        site_answer(b, row, WIRE_E_REQUEST_TIMED_OUT, "the node is busy", SLICE_NULL);
}

void site_serve_histories(struct broker *b, struct request_row *row)
{
    struct bytes page = {0};
    struct json_writer w;
    json_writer_init(&w, &page);
    view_put_site_histories(b->view, &w);
    site_answer(b, row, 0, NULL, arena_copy(&row->arena, bytes_slice(&page)));
    bytes_free(&page);
}
