#include "admin/masked_entries.h"

#include "audit/lines.h"
#include "base/codec.h"
#include "base/problem.h"
#include "catalogue/access/disclosure.h"
#include "catalogue/masks/view_redact.h"
#include "events/hidden_ids.h"

#include <stdio.h>

#define NO_DIGEST "0000000000000000000000000000000000000000000000000000000000000000"

/* Entries outlive their topic, so a deleted one counts while it is kept. */
static const struct view_topic *topic_of_entries(const struct view *v, struct slice name)
{
    const struct view_topic *t = view_topic_by_name(v, name);
    return t && !t->deleted ? t : view_topic_kept(v, name);
}

/* ---- entries ---- */

struct entry {
    const struct json_doc *doc;
    uint32_t node;
    struct arena *arena;
};

static struct slice member_text(const struct entry *e, const char *name)
{
    uint32_t i = json_get(e->doc, e->node, name);
    return json_type(e->doc, i) == JSON_STRING ? json_string(e->doc, i, e->arena) : SLICE_LIT("");
}

static void read_redacted(const struct entry *e, const struct view_topic *origin, struct verdict *v)
{
    struct slice code = member_text(e, "code");
    *v = (struct verdict){0};
    (void)snprintf(v->rule, sizeof v->rule, "%.*s", SLICE_FMT(member_text(e, "rule")));
    (void)snprintf(v->path, sizeof v->path, "%.*s", SLICE_FMT(member_text(e, "path")));
    (void)snprintf(v->detail, sizeof v->detail, "%.*s", SLICE_FMT(member_text(e, "detail")));
    while (v->code < VERDICT_CODE_COUNT && !slice_eq_str(code, verdict_code_name(v->code)))
        v->code++;
    if (v->code < VERDICT_CODE_COUNT)
        view_redact_verdict(origin, v);
    else if (phrase_in(PHRASE_NEIGHBOUR_REJECTED, v->detail))
        v->detail[strcspn(v->detail, ":")] = '\0';
}

static void put_redacted(const struct entry *e, const struct view_topic *origin, struct bytes *out)
{
    const struct json_doc *doc = e->doc;
    struct json_writer w;
    struct verdict v;
    read_redacted(e, origin, &v);
    const char *const replaced[][2] = {
        {"path", v.path},
        {"detail", v.detail},
        {"digest", member_text(e, "digest").n ? NO_DIGEST : NULL},
        {"correlation_id", view_hides_correlation(origin) ? "" : NULL}};
    json_writer_init(&w, out);
    json_begin_object(&w);
    for (uint32_t name = json_first(doc, e->node); name != JSON_NONE;) {
        uint32_t value = json_sibling(doc, e->node, name);
        const char *text = NULL;
        for (size_t i = 0; i < sizeof replaced / sizeof *replaced; i++)
            if (json_string_is(doc, name, slice_str(replaced[i][0])))
                text = replaced[i][1];
        json_name(&w, arena_strdup(e->arena, json_raw(doc, name)));
        if (text || json_type(doc, value) == JSON_STRING)
            json_put_string(&w, text ? slice_str(text) : json_string(doc, value, e->arena));
        else
            json_put_raw(&w, json_raw(doc, value));
        name = json_sibling(doc, e->node, value);
    }
    json_end_object(&w);
}

bool masked_entries_redact(const struct view *v, const struct caller *c, struct bytes *entries)
{
    /* The ledger has no real details of a masked topic for anyone. The API has checked the leases.
     */
    struct recipient to = recipient_of_api(v, c);
    to.as_uncleared = true;
    struct bytes array = {0};
    struct json_doc doc = {0};
    struct arena arena;
    arena_init(&arena, 0);
    bytes_add_u8(&array, '[');
    bytes_add_slice(&array, bytes_slice(entries));
    bytes_add_u8(&array, ']');
    bytes_clear(entries);
    bool parsed = json_parse(&doc, bytes_slice(&array), AUDIT_JSON_LIMITS, NULL) == 0;
    for (uint32_t i = parsed ? json_first(&doc, 0) : JSON_NONE; i != JSON_NONE;
         i = json_sibling(&doc, 0, i)) {
        const struct entry e = {&doc, i, &arena};
        const struct view_topic *t = topic_of_entries(v, member_text(&e, "topic"));
        enum disclosure disclosed = view_disclose(v, &to, t, PURPOSE_QUOTE, VIEW_LEASE_VALID);
        if (disclosed == DISCLOSURE_UNCONFIRMED)
            continue;
        if (entries->n)
            bytes_add_u8(entries, ',');
        if (disclosed != DISCLOSURE_REAL)
            put_redacted(&e, view_mask_origin(v, t), entries);
        else
            bytes_add_slice(entries, json_raw(&doc, i));
    }
    json_free(&doc);
    arena_free(&arena);
    bytes_free(&array);
    return parsed;
}

/* ---- searches ---- */

static void list_topic(struct bytes *list, struct slice name)
{
    bytes_printf(list, "%s%.*s\n", list->n ? "" : "\n", SLICE_FMT(name));
}

static void sort_topic(struct masked_search *s, const struct view *v, const struct caller *c,
                       struct slice name)
{
    const struct view_topic *t = topic_of_entries(v, name), *origin = view_mask_origin(v, t);
    bool is_hidden = view_lacks_clearance(v, c, t);
    unsigned kinds = is_hidden ? hidden_ids_kinds(v, origin) : 0;
    s->hides_a_quarantine |= is_hidden && view_resolve(v, name).kind == TOPIC_QUARANTINE;
    if (is_hidden && !kinds && origin->version > 1)
        list_topic(&s->changed, name);
    s->hides_some |= kinds != 0;
    s->hides_headers |= (kinds & HIDDEN_IDS_IN_HEADERS) != 0;
    if (!(kinds & HIDDEN_IDS_IN_HEADERS))
        list_topic(kinds ? &s->by_header : &s->by_any_id, name);
}

void masked_search_init(struct masked_search *s, const struct view *v, const struct caller *c,
                        struct slice topics)
{
    *s = (struct masked_search){0};
    if (!v->access || caller_is_root(c))
        return;
    bytes_add_u8(&s->by_any_id, '\n');
    for (size_t i = 0; !topics.p && i < v->topics_all_n; i++)
        sort_topic(s, v, c, view_topic_name(view_topic_at(v, i)));
    for (const uint8_t *end; topics.n && (end = slice_find(topics, '\n'));) {
        struct slice name = slice_of(topics.p, (size_t)(end - topics.p));
        topics = slice_from(topics, name.n + 1);
        if (name.n)
            sort_topic(s, v, c, name);
    }
}

void masked_search_free(struct masked_search *s)
{
    bytes_free(&s->by_any_id);
    bytes_free(&s->by_header);
    bytes_free(&s->changed);
}

bool masked_entry_is_outdated(const struct view *v, const struct caller *c,
                              const struct json_doc *doc, uint32_t entry)
{
    const struct view_topic *t = topic_of_entries(v, json_raw(doc, json_get(doc, entry, "topic")));
    const struct view_topic *origin = view_mask_origin(v, t);
    int64_t version, time_ms;
    if (!view_lacks_clearance(v, c, t) || origin->version == 1)
        return false;
    if (t == origin)
        return !json_int64(doc, json_get(doc, entry, "contract_version"), &version) ||
               (uint64_t)version != origin->version;
    /* A derived topic follows its parent's `index`, but has versions of its own. */
    return !time_parse(json_raw(doc, json_get(doc, entry, "time")), &time_ms) ||
           time_ms < origin->updated_ms;
}
