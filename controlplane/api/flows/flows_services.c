/* The services of flows. Only what the caller may see counts as evidence, so that the name of a
 * service reveals no hidden group or Producer. */
#include "api/flows/flows.h"

#include "api/visible.h"

bool api_wants_services(struct api_ctx *x)
{
    return slice_eq_str(api_query(x, "services"), "true");
}

static bool is_evidence(const struct api_ctx *x, const struct flow *f)
{
    const struct view_topic *t = view_topic_by_name(x->view, f->id.topic);
    return flow_is_traffic(f->id.kind) && t &&
           memcmp(f->id.topic_id, t->id.bytes, sizeof t->id.bytes) == 0 &&
           api_sees_topic(x, t->name) && api_flow_is_visible(x, f);
}

void api_flows_find_services(struct api_ctx *x, struct api_flows *all)
{
    struct viewer viewer = api_viewer(x);
    size_t from = 0, documents_n = view_documents_of(x->view, DOCUMENT_PRODUCER, &from);
    size_t producers_n = 0, n = flows_size(all->table);
    const struct producer **producer =
        (const struct producer **)arena_zalloc(x->arena, documents_n + 1, sizeof(void *));
    for (size_t i = from; i < from + documents_n; i++) {
        const struct document *d = view_document_at(x->view, i)->document;
        if (viewer_sees_document(&viewer, d) != VISIBLE_NOT)
            producer[producers_n++] = &d->producer;
    }
    all->services = arena_zalloc(x->arena, n + 1, sizeof *all->services);
    for (size_t i = 0; i < n; i++) {
        const struct flow *f = flows_at(all->table, i);
        if (!is_evidence(x, f))
            continue;
        all->services[i].flow = f;
        if (f->id.kind == FLOW_PRODUCER)
            all->services[i].producer = api_flow_producer(x->view, f);
    }
    services_assign(producer, producers_n, all->services, n,
                    hash_bytes(x->view->cluster_id, (uint64_t)all->now_ms));
}

void api_put_service(const struct api_ctx *x, struct json_writer *w, const struct service *s)
{
    static const char *const kinds[] = {NULL, "producer", "principal", "group"};
    static const char *const sources[] = {"document", "transaction", "principal"};
    if (s->kind == SERVICE_NONE) {
        json_put_null(w);
        return;
    }
    const struct team *team = s->kind == SERVICE_GROUP ? team_of_name(x->view, s->name) : NULL;
    json_begin_object(w);
    json_member_text(w, "name", s->name);
    json_member_cstr(w, "kind", kinds[s->kind]);
    json_member_text(w, "team", s->producer ? s->producer->team : team ? team->name : SLICE_NULL);
    json_member_bool(w, "inferred", s->source != SERVICE_BY_DOCUMENT);
    json_member_cstr(w, "source", sources[s->source]);
    json_end_object(w);
}
