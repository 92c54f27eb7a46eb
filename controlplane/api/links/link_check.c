#include "api/links/links.h"

#include "api/bodies.h"
#include "catalogue/links/links.h"

static bool may_connect(struct api_ctx *x)
{
    if (api_is_administrator(x))
        return true;
    api_problem(x, 403, "access.denied", "only administrators may connect to the source of a link");
    return false;
}

static void inspect(struct api_ctx *x, const struct document *link, struct slice secret)
{
    struct api_pending *p = api_pending_new(x);
    struct bytes text = {0};
    document_write(link, &text);
    p->question.source.document = arena_copy(&p->arena, bytes_slice(&text));
    p->question.source.secret = arena_copy(&p->arena, secret);
    bytes_free(&text);
    api_ask(x, p);
}

static void inspect_stored(struct api_ctx *x, struct slice secret)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->param[0]);
    if (d)
        inspect(x, d->document, secret);
    else
        api_problem(x, 404, "not-found", "there is no Link %.*s", SLICE_FMT(x->param[0]));
}

static void inspect_given(struct api_ctx *x, const struct json_doc *doc, uint32_t node,
                          struct slice secret)
{
    struct document_errors errors = {0};
    struct document *d = document_parse(doc, node, &errors);
    if (!d)
        api_problem_list(x, 422, "invalid", "the document is not valid", &errors);
    else if (d->kind != DOCUMENT_LINK || !slice_eq(d->name, x->param[0]))
        api_problem(x, 422, "invalid", "the document must be the Link %.*s",
                    SLICE_FMT(x->param[0]));
    else
        inspect(x, d, secret);
    if (d)
        document_free(d);
    document_errors_free(&errors);
}

static void check_body(struct api_ctx *x, const struct json_doc *doc)
{
    const struct body_link_check_request *body = API_READ(x, doc, link_check_request);
    if (!body)
        return;
    struct slice secret = BODY_HAS(body, secret) ? body->secret : SLICE_NULL;
    if (secret.p && (secret.n == 0 || secret.n > LINK_SECRET_MAX_BYTES || slice_find(secret, 0)))
        api_problem(x, 422, "invalid", "secret must be a text of 1 to %d bytes",
                    LINK_SECRET_MAX_BYTES);
    else if (!BODY_HAS(body, document))
        inspect_stored(x, secret);
    else
        inspect_given(x, doc, json_get(doc, 0, "document"), secret);
}

void api_check_link(struct api_ctx *x)
{
    struct json_doc doc = {0};
    if (!may_connect(x))
        return;
    if (x->call->body.n == 0)
        inspect_stored(x, SLICE_NULL);
    else if (api_body(x, &doc))
        check_body(x, &doc);
    json_free(&doc);
}

void api_list_link_acls(struct api_ctx *x)
{
    if (may_connect(x))
        inspect_stored(x, SLICE_NULL);
}

void api_get_link_histories(struct api_ctx *x)
{
    const struct view_document *d = view_document_by_name(x->view, DOCUMENT_LINK, x->param[0]);
    if (!may_connect(x))
        return;
    if (d && d->document->link.source.kind != LINK_KIND_WRIT)
        api_problem(x, 422, "invalid", "the source of this Link is not a Writ site");
    else
        inspect_stored(x, SLICE_NULL);
}
