/* A link's secret and commands. Its document is handled in document.c. */
#include "api/links/link_commands.h"

#include "api/masks/clearance.h"
#include "base/codec.h"
#include "base/json_value.h"
#include "catalogue/links/links.h"

enum { DEFAULT_TIMEOUT_MS = 60000 };

static bool invalid(struct api_ctx *x, const char *why)
{
    api_problem(x, 422, "value.invalid", "%s", why);
    return false;
}

static bool take_secret(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    static const char *const members[] = {"secret", "registry"};
    uint32_t secret = json_get(doc, 0, "secret"), registry = json_get(doc, 0, "registry");
    if (!api_known_members(x, doc, 0, members, 2))
        return false;
    if (json_type(doc, secret) != JSON_STRING)
        return invalid(x, "secret must be a string");
    if (registry != JSON_NONE && json_type(doc, registry) != JSON_TRUE &&
        json_type(doc, registry) != JSON_FALSE)
        return invalid(x, "registry must be true or false");
    struct slice text = arena_copy(&r->arena, json_string(doc, secret, x->arena));
    if (json_type(doc, registry) == JSON_TRUE) {
        r->kind = REQUEST_LINK_RULES;
        r->link_rules = (struct request_link_rules){.sets_secret = true, .text = text};
    } else {
        r->link.text = text;
    }
    r->call = SLICE_NULL; /* it must never be stored as a pending change */
    return true;
}

static bool take_patterns(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    uint32_t list = json_get(doc, 0, "topics");
    struct name_list *out = &r->link.patterns;
    if (json_type(doc, list) != JSON_ARRAY || doc->node[list].count > REQUEST_LINK_ITEMS_MAX)
        return false;
    out->item = arena_zalloc(&r->arena, doc->node[list].count + 1, sizeof *out->item);
    for (uint32_t i = json_first(doc, list); i != JSON_NONE; i = json_sibling(doc, list, i)) {
        struct slice text = json_string_or_null(doc, i, x->arena);
        if (text.n == 0 || slice_find(text, 0))
            return false;
        out->item[out->n++] = arena_copy(&r->arena, text);
    }
    return true;
}

static bool take_switch(struct api_ctx *x, const struct json_doc *doc, const char *name, bool *out)
{
    uint32_t at = json_get(doc, 0, name);
    *out = json_type(doc, at) == JSON_TRUE;
    return at == JSON_NONE || *out || json_type(doc, at) == JSON_FALSE ||
           invalid(x, arena_printf(x->arena, "%s must be true or false", name));
}

static bool take_options(struct api_ctx *x, const struct json_doc *doc, struct request *r,
                         int64_t *timeout_ms)
{
    uint32_t timeout = json_get(doc, 0, "timeout");
    *timeout_ms = DEFAULT_TIMEOUT_MS;
    if (timeout != JSON_NONE && (json_type(doc, timeout) != JSON_STRING ||
                                 !duration_parse(json_string(doc, timeout, x->arena), timeout_ms)))
        return invalid(x, "timeout must be a duration, such as \"5m\"");
    return take_switch(x, doc, "dry_run", &r->dry_run) &&
           api_take_guards(x, doc, json_get(doc, 0, "accept"), r);
}

static bool take_handover(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    struct link_handover *h = &r->link.handover;
    uint32_t quiet = json_get(doc, 0, "when_idle");
    if (quiet != JSON_NONE &&
        (json_type(doc, quiet) != JSON_STRING ||
         !duration_parse(json_string(doc, quiet, x->arena), &h->quiet_ms) || h->quiet_ms <= 0))
        return invalid(x, "when_idle must be a duration, such as \"10s\"");
    return take_switch(x, doc, "await_producers", &h->awaits_producers) &&
           take_switch(x, doc, "deny_writes", &h->denies_writes) &&
           take_switch(x, doc, "cancel", &r->link.cancels) &&
           take_switch(x, doc, "merge", &h->merges);
}

/* A promotion and a revert share one schema, in which some members apply to only one of them. */
static bool has_known_members(struct api_ctx *x, const struct json_doc *doc,
                              enum link_action action)
{
    static const char *const members[] = {"topics",          "timeout",     "accept",
                                          "dry_run",         "merge",       "when_idle",
                                          "await_producers", "deny_writes", "cancel"};
    enum { COMMON_N = 4, MERGE = COMMON_N, MEMBERS_N = sizeof members / sizeof *members };
    if (action != LINK_PROMOTE && action != LINK_REVERT)
        return api_known_members(x, doc, 0, members, COMMON_N);
    for (size_t i = COMMON_N; i < MEMBERS_N; i++)
        if (json_get(doc, 0, members[i]) != JSON_NONE && (i == MERGE) != (action == LINK_REVERT))
            return invalid(x, arena_printf(x->arena, "%s applies only to a %s", members[i],
                                           i == MERGE ? "revert" : "promotion"));
    return api_known_members(x, doc, 0, members, MEMBERS_N);
}

static bool take_command(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    if (!has_known_members(x, doc, r->link.action) || !take_handover(x, doc, r))
        return false;
    if (!take_patterns(x, doc, r))
        return invalid(x, arena_printf(x->arena,
                                       "topics must be a list of at most %d names or "
                                       "prefixes that end in *",
                                       REQUEST_LINK_ITEMS_MAX));
    return take_options(x, doc, r, &r->link.timeout_ms);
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

static bool take_number(struct api_ctx *x, const struct json_doc *doc, const char *name,
                        int64_t *out)
{
    uint32_t at = json_get(doc, 0, name);
    return at == JSON_NONE || (json_int64(doc, at, out) && *out >= 0) ||
           invalid(x, arena_printf(x->arena, "%s must be a non-negative integer", name));
}

static bool take_max_pause(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    uint32_t at = json_get(doc, 0, "max_pause");
    int64_t *ms = &r->site.status.max_pause_ms;
    if (at == JSON_NONE)
        return true;
    if (r->site.action != SITE_SWITCHOVER)
        return invalid(x, "max_pause applies only to a switchover");
    return (json_type(doc, at) == JSON_STRING &&
            duration_parse(json_string(doc, at, x->arena), ms) && *ms > 0 &&
            *ms <= SITE_PAUSE_MAX_MS) ||
           invalid(x, "max_pause must be a duration between 1ms and 1d, such as \"20s\"");
}

static bool take_site_command(struct api_ctx *x, const struct json_doc *doc, struct request *r)
{
    static const char *const members[] = {"timeout",      "accept",   "dry_run",
                                          "site_version", "saved_ms", "max_pause"};
    int64_t version = 0;
    if (!api_known_members(x, doc, 0, members, sizeof members / sizeof *members) ||
        !take_number(x, doc, "site_version", &version) ||
        !take_number(x, doc, "saved_ms", &r->site.saved_ms) || !take_max_pause(x, doc, r))
        return false;
    r->site.version = (uint64_t)version;
    return take_options(x, doc, r, &r->site.timeout_ms);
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
