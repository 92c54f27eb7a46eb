#include "api/handlers.h"

#include "clientconfig/merge.h"

void api_connection_gather(struct api_ctx *x, struct api_pending *p)
{
    api_gather_all(x, p, SLICE_LIT("/v1/connection"), SLICE_NULL);
}

/* A node of an earlier release responds with 404, and counts as missing. */
void api_connection_write(struct api_ctx *x, const struct api_part *part, size_t n,
                          struct bytes *out)
{
    struct connect_part *own = arena_zalloc(x->arena, n + 1, sizeof *own);
    size_t own_n = 0;
    for (size_t i = 0; i < n; i++)
        if (part[i].status == 200 &&
            connect_read(bytes_slice(&part[i].body), x->arena, &own[own_n].own))
            own[own_n++].node = part[i].node;
    struct connect_description all = connect_merge(x->view, own, own_n, x->arena);
    connect_write(&all, out);
}

static void on_descriptions(struct api_ctx *x, struct api_pending *p, const struct api_part *part,
                            size_t n)
{
    struct json_writer w;
    (void)p;
    api_json(x, 200, &w);
    api_connection_write(x, part, n, w.out);
}

void api_get_connection(struct api_ctx *x)
{
    struct api_pending *p = api_pending_new(x);
    if (api_scope_node(x)) {
        api_ask(x, p);
        return;
    }
    p->on_gathered = on_descriptions;
    api_connection_gather(x, p);
}
