#include "api/abridge.h"

#include "api/handlers.h"
#include "base/json_read.h"
#include "base/json_write.h"
#include "catalogue/features.h"
#include "catalogue/limits.h"
#include "policy/access/ownership.h"

/* Without a Policy, a prune would give contracts other defaults. The Grant of an access request
 * outlives its topic only if the request has it. */
static bool can_be_left_out(struct api_ctx *x, const struct document *d)
{
    return d->kind != DOCUMENT_POLICY &&
           !(d->kind == DOCUMENT_GRANT && grant_is_requested(&d->grant)) && api_is_unchanged(x, d);
}

static void write_abridged(struct api_ctx *x, const struct json_doc *body, const struct request *r,
                           struct bytes *out)
{
    const struct request_document *d = r->apply.documents;
    uint32_t list = json_get(body, 0, "documents");
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_bool(&w, API_ABRIDGED, true);
    for (uint32_t i = json_first(body, 0); i != JSON_NONE; i = json_sibling(body, 0, i + 1)) {
        if (i + 1 == list)
            continue;
        json_name(&w, json_cstr(body, i, x->arena));
        if (json_type(body, i + 1) == JSON_STRING)
            json_put_string(&w, json_string(body, i + 1, x->arena));
        else
            json_put_raw(&w, json_raw(body, i + 1));
    }
    json_name(&w, "documents");
    json_begin_array(&w);
    JSON_EACH (i, body, list) {
        if (out->n <= CATALOGUE_CHANGE_MAX_BYTES && !can_be_left_out(x, d->document))
            json_put_raw(&w, json_raw(body, i));
        d++;
    }
    json_end_array(&w);
    json_end_object(&w);
}

void api_abridge(struct api_ctx *x, const struct json_doc *body, struct request *r)
{
    if (r->call.n || x->consent.change)
        return;
    struct bytes text = {0}, encoded = {0};
    struct api_call call = *x->call;
    write_abridged(x, body, r, &text);
    call.body = bytes_slice(&text);
    api_call_encode(&call, &x->caller, SLICE_NULL, &encoded);
    if (encoded.n <= CATALOGUE_CHANGE_MAX_BYTES)
        r->call = arena_copy(&r->arena, bytes_slice(&encoded));
    bytes_free(&text);
    bytes_free(&encoded);
}
