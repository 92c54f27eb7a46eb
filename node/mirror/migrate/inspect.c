/* The steps of an inspection, and its checks of the connection and of groups. */
#include "mirror/migrate/inspection.h"

#include "base/check.h"
#include "base/mem.h"

enum {
    INSPECTIONS_MAX = 8,
    INSPECTION_TIMEOUT_MS = 50000,
    FIRST_CALL_TIMEOUT_MS = 35000, /* long enough to learn why a connection fails */
    GROUPS_CHECKED_MAX = 1000,
    CHECK_FINDINGS_PER_CODE = 50,
    ACL_FINDINGS_PER_CODE = 10000,
};

static void *open_slots(struct gateway *g)
{
    (void)g;
    return mem_zalloc(INSPECTIONS_MAX, sizeof(struct inspection *));
}

static const struct gateway_service slots = {.open = open_slots, .close = mem_free};

static void end(struct inspection *x, const struct err *err)
{
    x->request.done(x->request.arg, err);
    *x->slot = NULL;
    gateway_timer_stop(x->task.gateway, &x->timeout);
    findings_free(&x->findings);
    registry_client_close(&x->registry);
    task_reset(&x->task);
    source_close(x->task.source);
    document_free(x->document);
    view_unref(x->view);
    mem_free(x);
}

static void respond(struct inspection *x)
{
    struct json_writer w;
    json_writer_init(&w, x->request.json);
    json_begin_object(&w);
    json_member_int(&w, "node", gateway_node_id(x->task.gateway));
    json_member_text(&w, "cluster_id", x->cluster_id);
    if (x->request.lists_acls)
        inspect_write_acls(x, &w);
    else if (x->request.lists_histories)
        inspect_write_histories(x, &w);
    else
        json_member_known(&w, "topics", x->topics_n);
    inspect_write_subjects(x, &w);
    json_name(&w, "findings");
    findings_write(&x->findings, &w);
    json_end_object(&w);
    end(x, NULL);
}

static void on_timeout(void *arg)
{
    struct inspection *x = arg;
    FINDINGS_ERROR(&x->findings, "link.unreachable",
                   "the source did not respond to all requests within %d seconds",
                   INSPECTION_TIMEOUT_MS / 1000);
    respond(x);
}

/* ---- Groups ---- */

/* This also tests the address that each broker advertises. */
static void ask_groups(struct inspection *x, const struct wire_metadata_response *metadata)
{
    x->groups.item = TASK_NEW(&x->task, struct inspection_reply, metadata->brokers_n);
    for (int32_t i = 0; i < metadata->brokers_n; i++)
        x->groups.item[x->groups.n++].reply =
            task_ask_source(&x->task, metadata->brokers[i].node_id, WIRE_LIST_GROUPS,
                            &wire_list_groups_request_default);
}

/* FindCoordinator needs the same ACL on a group as OffsetFetch. */
static void ask_coordinator(struct inspection *x, struct slice group)
{
    if (x->coordinators.n == GROUPS_CHECKED_MAX) {
        FINDINGS_WARN(&x->findings, "link.unchecked", "the ACLs of only %d groups were checked",
                      GROUPS_CHECKED_MAX);
        return;
    }
    struct wire_find_coordinator_request *body =
        TASK_NEW(&x->task, struct wire_find_coordinator_request, 1);
    body->key = group;
    x->coordinators.item[x->coordinators.n++] = (struct inspection_reply){
        group, task_ask_source(&x->task, SOURCE_ANY_BROKER, WIRE_FIND_COORDINATOR, body)};
}

static void read_groups(struct inspection *x)
{
    const struct name_list *patterns = &x->link->groups;
    bool *matches = TASK_NEW(&x->task, bool, patterns->n), is_complete = true;
    x->coordinators.item = TASK_NEW(&x->task, struct inspection_reply, GROUPS_CHECKED_MAX);
    for (size_t i = 0; i < x->groups.n; i++) {
        const struct wire_list_groups_response *r = inspection_response(x, x->groups.item[i].reply);
        is_complete &= r && r->error_code == 0;
        if (!r || patterns->n == 0)
            continue;
        inspection_add_error(x, r->error_code, "Describe", "cluster", SLICE_LIT(""));
        for (int32_t k = 0; k < r->groups_n; k++) {
            if (!link_selects_group(x->link, r->groups[k].group_id))
                continue;
            if (slice_eq_str(r->groups[k].protocol_type, "share"))
                FINDINGS_WARN(&x->findings, "link.share-group",
                              "the progress of the share group %.*s is not copied, so it would "
                              "process all records again here; set its start with writ group reset "
                              "--share before you move its members",
                              SLICE_FMT(r->groups[k].group_id));
            else
                ask_coordinator(x, r->groups[k].group_id);
            for (size_t p = 0; p < patterns->n; p++)
                matches[p] |= access_pattern_fits(patterns->item[p], r->groups[k].group_id);
        }
    }
    for (size_t p = 0; is_complete && p < patterns->n; p++)
        if (!matches[p])
            FINDINGS_WARN(&x->findings, "link.no-match",
                          "groups: %.*s matches no group that the link's user may describe",
                          SLICE_FMT(patterns->item[p]));
}

/* ---- The steps, last first ---- */

static void read_last(void *owner)
{
    respond(owner);
}

static void read_registry(void *owner)
{
    inspect_read_registry(owner);
    respond(owner);
}

static void check_registry(void *owner)
{
    inspect_ask_registry(owner, read_registry);
}

static void read_coordinators(void *owner)
{
    struct inspection *x = owner;
    for (size_t i = 0; i < x->coordinators.n; i++) {
        const struct inspection_reply *group = &x->coordinators.item[i];
        const struct wire_find_coordinator_response *r = inspection_response(x, group->reply);
        if (r)
            inspection_add_error(x, r->error_code, "Describe", "group", group->name);
    }
    inspect_start_time(x, check_registry);
}

static void read_details(void *owner)
{
    struct inspection *x = owner;
    if (!x->request.lists_acls) {
        inspect_read_topics(x);
        read_groups(x);
    }
    inspect_read_acls(x);
    inspect_read_quotas(x);
    task_then(&x->task, read_coordinators);
}

static void read_site(void *owner)
{
    inspect_read_site(owner);
    respond(owner);
}

static const char *unchecked_without_secret(struct inspection *x)
{
    if (x->link->source.kind == LINK_KIND_WRIT)
        return "the servers, TLS, the token and the other site's role";
    return arena_printf(&x->task.arena,
                        "%sthe login, the advertised addresses, topics, settings and ACLs",
                        x->link->source.tls.certificate.n > 0 ? "the servers, TLS, " : "");
}

static bool read_cluster(struct inspection *x)
{
    const struct mirror_problem *problem = x->metadata->problem;
    if (problem && strcmp(problem->code, "link.no-secret") == 0 && !x->request.lists_acls &&
        !x->request.lists_histories && x->request.secret.n == 0) {
        FINDINGS_WARN(
            &x->findings, problem->code,
            "without the secret, %s were not checked; use writ plan --link-secret %.*s=FILE",
            unchecked_without_secret(x), SLICE_FMT(x->link->name));
        return false;
    }
    const struct wire_metadata_response *metadata = inspection_response(x, x->metadata);
    if (!metadata)
        return false;
    x->cluster_id = metadata->cluster_id;
    if (!slice_eq(x->cluster_id, x->view->cluster_id))
        return true;
    FINDINGS_ERROR(&x->findings, "link.self",
                   "source.servers leads to this cluster; name the cluster to copy from");
    return false;
}

static void read_metadata(void *owner)
{
    struct inspection *x = owner;
    if (!read_cluster(x)) {
        respond(x);
        return;
    }
    if (x->request.lists_histories) {
        inspect_ask_histories(x, x->metadata->response);
        task_then(&x->task, read_last);
        return;
    }
    if (x->link->source.kind == LINK_KIND_WRIT) {
        inspect_ask_site(x, x->metadata->response);
        task_then(&x->task, read_site);
        return;
    }
    if (!x->request.lists_acls) {
        ask_groups(x, x->metadata->response);
        inspect_ask_topics(x, x->metadata->response);
    }
    inspect_ask_acls(x);
    task_then(&x->task, read_details);
}

/* The stored secret is sent only to the source for which it was set. */
static struct source *open_source(struct gateway *g, const struct inspection *x)
{
    const struct view_document *stored =
        view_document_by_name(x->view, DOCUMENT_LINK, x->link->name);
    struct view_link state = view_link_of(x->view, x->link->name);
    if (x->request.secret.n > 0 || !stored ||
        !link_sources_are_equal(&stored->document->link.source, &x->link->source))
        state.secret = x->request.secret;
    struct source *s = source_open(g, &x->link->source, state);
    if (!x->request.lists_acls)
        source_try_without_password(s);
    return s;
}

static struct document *parse_link(struct slice text)
{
    struct json_doc json = {0};
    struct document_errors errors = {0};
    struct document *d =
        json_parse(&json, text, NULL, NULL) == 0 ? document_parse(&json, 0, &errors) : NULL;
    ASSERT(d && d->kind == DOCUMENT_LINK);
    document_errors_free(&errors);
    json_free(&json);
    return d;
}

static void begin(struct gateway *g, struct inspection **slot,
                  const struct inspect_request *request)
{
    static const struct wire_metadata_request no_topics = {0};
    static const struct wire_metadata_request all_topics = {
        .topics_n = -1, .include_topic_authorized_operations = true};
    struct inspection *x = *slot = MEM_NEW(struct inspection);
    *x = (struct inspection){.slot = slot,
                             .request = *request,
                             .document = parse_link(request->document),
                             .view = view_ref(gateway_view(g)),
                             .topics_n = -1};
    x->link = &x->document->link;
    x->findings.arena = &x->task.arena;
    x->findings.per_code_max =
        request->lists_acls ? ACL_FINDINGS_PER_CODE : CHECK_FINDINGS_PER_CODE;
    task_init(&x->task, g, open_source(g, x), x);
    gateway_timer_start(g, &x->timeout, INSPECTION_TIMEOUT_MS, on_timeout, x);
    struct source_request first = {.broker = SOURCE_ANY_BROKER,
                                   .api_key = WIRE_METADATA,
                                   .body = request->lists_acls ? &no_topics : &all_topics,
                                   .timeout_ms = FIRST_CALL_TIMEOUT_MS};
    x->metadata = task_call_source(&x->task, first);
    task_then(&x->task, read_metadata);
}

void inspect_start(struct gateway *g, struct inspect_request *request)
{
    struct inspection **slot = gateway_service(g, &slots);
    size_t i = 0;
    while (i < INSPECTIONS_MAX && slot[i])
        i++;
    if (i < INSPECTIONS_MAX)
        begin(g, &slot[i], request);
    else
        request->done(request->arg, &(struct err){ERR_UNAVAILABLE,
                                                  "too many links are being checked: try again"});
    mem_free(request);
}

void inspect_stop_all(struct gateway *g)
{
    struct inspection **slot = gateway_service(g, &slots);
    for (size_t i = 0; i < INSPECTIONS_MAX; i++)
        if (slot[i])
            end(slot[i], &(struct err){ERR_UNAVAILABLE, "the node is stopping"});
}
