/* A link's secret and commands. Its document is handled in document.c. */
#include "api/links/links.h"

#include "api/bodies.h"
#include "api/masks/clearance.h"
#include "base/codec.h"
#include "catalogue/links/links.h"

enum { DEFAULT_TIMEOUT_MS = 60000 };

static bool invalid(struct api_ctx *x, const char *why)
{
    api_problem(x, 422, "value.invalid", "%s", why);
    return false;
}

static bool take_secret(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    const struct body_link_secret *body = API_READ(x, doc, link_secret);
    if (!body || !API_CHECK(x, body, secret) || !API_CHECK(x, body, registry))
        return false;
    struct slice text = arena_copy(&r->arena, body->secret);
    if (body->registry) {
        r->kind = REQUEST_LINK_RULES;
        r->link_rules = (struct request_link_rules){.sets_secret = true, .text = text};
    } else {
        r->link.text = text;
    }
    r->call = SLICE_NULL; /* it must never be stored as a pending change */
    return true;
}

static bool take_patterns(const struct body_link_command *body, struct request *r)
{
    struct name_list *out = &r->link.patterns;
    if (!BODY_HAS(body, topics) || BODY_IS_INVALID(body, topics) ||
        body->topics.n > REQUEST_LINK_ITEMS_MAX)
        return false;
    out->item = arena_zalloc(&r->arena, body->topics.n + 1, sizeof *out->item);
    BODY_EACH (pattern, body->topics) {
        if (pattern->n == 0 || slice_find(*pattern, 0))
            return false;
        out->item[out->n++] = arena_copy(&r->arena, *pattern);
    }
    return true;
}

static bool take_timeout(struct api_ctx *x, bool is_given, struct slice text, int64_t *ms)
{
    *ms = DEFAULT_TIMEOUT_MS;
    return !is_given || duration_parse(text, ms) ||
           invalid(x, "timeout must be a duration, such as \"5m\"");
}

static bool take_handover(struct api_ctx *x, const struct body_link_command *body,
                          struct request *r)
{
    struct link_handover *h = &r->link.handover;
    if (BODY_HAS(body, when_idle) &&
        (!duration_parse(body->when_idle, &h->quiet_ms) || h->quiet_ms <= 0))
        return invalid(x, "when_idle must be a duration, such as \"10s\"");
    h->awaits_producers = body->await_producers;
    h->denies_writes = body->deny_writes;
    h->merges = body->merge;
    r->link.cancels = body->cancel;
    return API_CHECK(x, body, await_producers) && API_CHECK(x, body, deny_writes) &&
           API_CHECK(x, body, cancel) && API_CHECK(x, body, merge);
}

/* The commands share one table. Its members before merge apply to all, merge only to a revert,
 * and the rest only to a promotion. */
static bool has_known_members(struct api_ctx *x, const struct json_doc *doc,
                              const struct body_link_command *body, enum link_action action)
{
    const struct body_row *merge = body_member_row(&body->parsed, &body->merge);
    bool moves = action == LINK_PROMOTE || action == LINK_REVERT;
    struct body_text_array names = {0};
    for (const struct body_row *m = body->parsed.type + 1; m->name && (moves || m < merge); m++) {
        if (m >= merge && json_get(doc, 0, m->name) != JSON_NONE &&
            (m == merge) != (action == LINK_REVERT))
            return invalid(x, arena_printf(x->arena, "%s applies only to a %s", m->name,
                                           m == merge ? "revert" : "promotion"));
        *BODY_ADD(&names, x->arena) = m->name;
    }
    return api_known_members(x, doc, 0, names.item, names.n);
}

static bool take_command(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    const struct body_link_command *body = body_read_doc(body_link_command_type, doc, x->arena);
    if (!has_known_members(x, doc, body, r->link.action) || !take_handover(x, body, r))
        return false;
    if (!take_patterns(body, r))
        return invalid(x, arena_printf(x->arena,
                                       "topics must be a list of at most %d names or "
                                       "prefixes that end in *",
                                       REQUEST_LINK_ITEMS_MAX));
    r->dry_run = body->dry_run;
    return take_timeout(x, BODY_HAS(body, timeout), body->timeout, &r->link.timeout_ms) &&
           API_CHECK(x, body, dry_run) && api_take_guards(x, doc, json_get(doc, 0, "accept"), r);
}

/* A revert writes the real records to the other cluster. */
static bool take_revert(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    const struct name_list *patterns = &r->link.patterns;
    bool ok = take_command(x, doc, r);
    for (size_t i = 0; ok && i < x->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(x->view, i);
        bool is_linked = t->link && slice_eq(t->link->link, r->name);
        for (size_t k = 0; ok && is_linked && k < patterns->n; k++)
            ok = !access_pattern_fits(patterns->item[k], t->name) ||
                 api_gets_real_data(x, t->name, PURPOSE_COMPARE);
    }
    return ok;
}

static bool take_max_pause(struct api_ctx *x, const struct body_site_command *body,
                           struct request *r)
{
    int64_t *ms = &r->site.status.max_pause_ms;
    if (!BODY_HAS(body, max_pause))
        return true;
    if (r->site.action != SITE_SWITCHOVER)
        return invalid(x, "max_pause applies only to a switchover");
    return (duration_parse(body->max_pause, ms) && *ms > 0 && *ms <= SITE_PAUSE_MAX_MS) ||
           invalid(x, "max_pause must be a duration between 1ms and 1d, such as \"20s\"");
}

static bool take_site_command(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    const struct body_site_command *body = API_READ(x, doc, site_command);
    if (!body || !API_CHECK(x, body, site_version) || !API_CHECK(x, body, saved_ms) ||
        !take_max_pause(x, body, r))
        return false;
    r->site.version = (uint64_t)body->site_version;
    r->site.saved_ms = body->saved_ms;
    r->dry_run = body->dry_run;
    return take_timeout(x, BODY_HAS(body, timeout), body->timeout, &r->site.timeout_ms) &&
           API_CHECK(x, body, dry_run) && api_take_guards(x, doc, json_get(doc, 0, "accept"), r);
}

static void on_result(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    if (r->code == ERR_OK && p->route->status == 204)
        x->resp->status = 204;
    else
        api_put_plan(x, r, p->dry_run);
}

static void submit_request(struct api_ctx *x, struct request *r,
                           bool (*take)(struct api_ctx *x, const struct json_doc *doc,
                                        struct request *r))
{
    struct json_doc doc = {0};
    r->name = arena_copy(&r->arena, x->param[0]);
    if (api_body(x, &doc) && take(x, &doc, r)) {
        struct api_pending *p = api_pending_new(x);
        p->dry_run = r->dry_run;
        p->on_result = on_result;
        api_ask_catalogue(x, r, p);
    } else {
        request_free(r);
    }
    json_free(&doc);
}

static void submit(struct api_ctx *x, enum link_action action)
{
    struct request *r = api_request_new(x, REQUEST_LINK_COMMAND);
    r->link.action = action;
    submit_request(x, r,
                   action == LINK_SET_SECRET ? take_secret
                   : action == LINK_REVERT   ? take_revert
                                             : take_command);
}

static void submit_for_site(struct api_ctx *x, enum site_action action)
{
    struct request *r = api_request_new(x, REQUEST_SITE_COMMAND);
    r->site.action = action;
    submit_request(x, r, take_site_command);
}

void api_switch_over(struct api_ctx *x)
{
    submit_for_site(x, SITE_SWITCHOVER);
}

void api_fail_over(struct api_ctx *x)
{
    submit_for_site(x, SITE_FAILOVER);
}

void api_put_link_secret(struct api_ctx *x)
{
    submit(x, LINK_SET_SECRET);
}

void api_promote_link(struct api_ctx *x)
{
    submit(x, LINK_PROMOTE);
}

void api_revert_link(struct api_ctx *x)
{
    submit(x, LINK_REVERT);
}

void api_resync_link(struct api_ctx *x)
{
    const struct view_document *site = view_site_link(x->view);
    if (site && slice_eq(site->name, x->param[0]))
        submit_for_site(x, SITE_RESYNC);
    else
        submit(x, LINK_RESYNC);
}
