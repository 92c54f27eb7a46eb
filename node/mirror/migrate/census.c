/* The steps of a census. The source is read before this cluster, so an offset or a record that the
 * link copies meanwhile is not reported as missing. */
#include "mirror/migrate/census_state.h"

#include "base/mem.h"
#include "mirror/running.h"
#include "wire/api.h"

static void *open_censuses(struct gateway *g)
{
    (void)g;
    return mem_zalloc(LINKS_MAX, sizeof(struct census *));
}

static const struct gateway_service censuses = {.open = open_censuses, .close = mem_free};

static void end_census(struct census *c, struct slice json, const struct err *err)
{
    for (const struct census_request *r = c->request; r < c->request + c->requests_n; r++) {
        if (!err)
            bytes_add_slice(r->json, json);
        r->done(r->arg, err);
    }
    *c->slot = NULL;
    gateway_timer_stop(c->task.gateway, &c->timeout);
    map_free(&c->topics_by_name);
    map_free(&c->groups_by_id);
    task_reset(&c->task);
    source_close(c->task.source);
    view_unref(c->view);
    mem_free(c);
}

static void on_census_timeout(void *arg)
{
    end_census(arg, SLICE_NULL,
               &(struct err){ERR_UNAVAILABLE, "the source or this cluster responds too slowly to "
                                              "find out where the applications run: try again"});
}

static void write_gaps(const struct census *c, struct json_writer *w)
{
    static const char *const names[CENSUS_GAPS] = {[CENSUS_GAP_SOURCE] = "source",
                                                   [CENSUS_GAP_SOURCE_GROUPS] = "source-groups",
                                                   [CENSUS_GAP_SOURCE_OFFSETS] = "source-offsets",
                                                   [CENSUS_GAP_LOCAL_GROUPS] = "local-groups",
                                                   [CENSUS_GAP_SHARE_GROUPS] = "share-groups",
                                                   [CENSUS_GAP_LIMIT] = "too-many-groups"};
    json_name(w, "gaps");
    json_begin_array(w);
    for (size_t i = 0; i < CENSUS_GAPS; i++) {
        if (c->gap[i].count == 0)
            continue;
        json_begin_object(w);
        json_member_cstr(w, "name", names[i]);
        census_write_problem(w, &c->gap[i].cause);
        json_end_object(w);
    }
    json_end_array(w);
}

/* ---- The steps, last first ---- */

static void report_census(void *owner)
{
    struct census *c = owner;
    struct bytes json = {0};
    struct json_writer w;
    json_writer_init(&w, &json);
    json_begin_object(&w);
    census_write_topics(c, &w);
    census_write_groups(c, &w);
    write_gaps(c, &w);
    json_end_object(&w);
    end_census(c, bytes_slice(&json), NULL);
    bytes_free(&json);
}

static void read_this_cluster(void *owner)
{
    struct census *c = owner;
    census_ask_local_offsets(c);
    census_ask_local_ends(c);
    task_then(&c->task, report_census);
}

static void take_second_sample(void *owner)
{
    struct census *c = owner;
    if (c->metadata->response) {
        census_repeat_source_offsets(c, c->metadata->response);
        census_ask_source_ends(c, 1);
    }
    census_list_local_groups(c);
    task_then(&c->task, read_this_cluster);
}

static void await_second_sample(void *owner)
{
    struct census *c = owner;
    task_pause(&c->task, CENSUS_INTERVAL_MS, take_second_sample);
}

/* The offsets are read after the groups' states, so those of a group without members are final. */
static void take_first_sample(void *owner)
{
    struct census *c = owner;
    census_ask_source_offsets(c, c->metadata->response);
    census_ask_source_ends(c, 0);
    task_then(&c->task, await_second_sample);
}

static void on_census_metadata(void *owner)
{
    struct census *c = owner;
    const struct wire_metadata_response *m = c->metadata->response;
    census_find_topics(c, m);
    if (m)
        census_list_source_groups(c, m);
    else
        census_note_gap(c, CENSUS_GAP_SOURCE, c->metadata->problem);
    task_then(&c->task, m ? take_first_sample : take_second_sample);
}

/* It has connections of its own, because the link's end when its document changes. */
static struct census *begin_census(struct gateway *g, struct census **slot, struct slice name)
{
    static const struct wire_metadata_request all_topics = {.topics_n = -1};
    struct census *c = *slot = MEM_NEW(struct census);
    c->slot = slot;
    c->view = view_ref(gateway_view(g));
    const struct view_document *d = view_document_by_name(c->view, DOCUMENT_LINK, name);
    c->name = d->name;
    c->link = &d->document->link;
    map_init(&c->topics_by_name, gateway_seed(g));
    map_init(&c->groups_by_id, gateway_seed(g));
    task_init(&c->task, g, source_open(g, &c->link->source, view_link_of(c->view, name)), c);
    gateway_timer_start(g, &c->timeout, CENSUS_TIMEOUT_MS, on_census_timeout, c);
    c->metadata = task_ask_source(&c->task, SOURCE_ANY_BROKER, WIRE_METADATA, &all_topics);
    task_then(&c->task, on_census_metadata);
    return c;
}

void census_start(struct gateway *g, struct slice link, struct census_request request)
{
    struct census **slot = gateway_service(g, &censuses), **unused = NULL, *c = NULL;
    if (!mirror_find(g, link) || !view_document_by_name(gateway_view(g), DOCUMENT_LINK, link)) {
        request.done(request.arg,
                     &(struct err){ERR_UNAVAILABLE, "the link is not running, as during a restore "
                                                    "or at a standby site"});
        return;
    }
    for (size_t i = 0; i < LINKS_MAX; i++) {
        if (!slot[i])
            unused = &slot[i];
        else if (slice_eq(slot[i]->name, link))
            c = slot[i];
    }
    if (!c && unused)
        c = begin_census(g, unused, link);
    if (c && c->requests_n < CENSUS_REQUESTS_MAX)
        c->request[c->requests_n++] = request;
    else
        request.done(request.arg, &(struct err){ERR_UNAVAILABLE,
                                                "too many such requests are waiting: try again"});
}

void census_stop_all(struct gateway *g)
{
    struct census **slot = gateway_service(g, &censuses);
    for (size_t i = 0; i < LINKS_MAX; i++)
        if (slot[i])
            end_census(slot[i], SLICE_NULL, &(struct err){ERR_UNAVAILABLE, "the node is stopping"});
}
