/* GET /v1/personal: for each topic, where it has personal data, how long that stays, and who sees
 * it. A derived topic is listed with its parent. */
#include "access/rules.h"
#include "api/access/topic_permissions.h"
#include "api/internal.h"
#include "api/visible.h"
#include "base/json_write.h"
#include "base/mem.h"
#include "catalogue/access/internal_topics.h"
#include "catalogue/access/view_permits.h"
#include "catalogue/kept_records.h"
#include "catalogue/masks/view_mask.h"
#include "catalogue/masks/view_personal.h"
#include "catalogue/readers/declared_reads.h"
#include "catalogue/webhooks/webhooks.h"

static void put_names(struct json_writer *w, const char *member, const struct name_list *list)
{
    json_name(w, member);
    json_begin_array(w);
    for (size_t i = 0; i < list->n; i++)
        json_put_string(w, list->item[i]);
    json_end_array(w);
}

/* ---- where it is ---- */

struct field_list {
    struct json_writer *w;
    bool masks;
};

static void put_field(struct json_writer *w, struct slice name, bool is_tagged,
                      const char *replacement)
{
    json_begin_object(w);
    json_member_text(w, "field", name);
    json_member_bool(w, "tagged", is_tagged);
    json_member_cstr(w, "replacement", replacement);
    json_end_object(w);
}

static void put_value_field(void *arg, const struct schema_mask_field *f)
{
    static const char *const names[] = {
        [MASK_ABSENT] = "absent", [MASK_NULL] = "null",   [MASK_DEFAULT] = "default",
        [MASK_ZERO] = "zero",     [MASK_GIVEN] = "given", [MASK_IMPOSSIBLE] = "withheld"};
    const struct field_list *list = arg;
    if (!f->edge->is_unlisted)
        put_field(list->w, personal_field_name(f->pointer), f->is_tagged,
                  !list->masks      ? NULL
                  : f->edge->kind.p ? "pseudonym"
                                    : names[f->replacement]);
}

static void put_kinds(struct json_writer *w, const char *name, const struct name_list *places,
                      const struct name_list *kinds)
{
    json_name(w, name);
    json_begin_object(w);
    for (size_t i = 0; i < places->n; i++) {
        json_name_slice(w, places->item[i]);
        json_put_string(w, kinds->item[i]);
    }
    json_end_object(w);
}

static void put_lists(struct json_writer *w, const struct personal *p)
{
    if (personal_is_closed(p)) {
        put_names(w, "show", &p->show);
    } else {
        json_name(w, "show");
        json_put_null(w);
    }
    put_kinds(w, "pseudonyms", &p->pseudonym_places, &p->pseudonym_kinds);
}

static void put_fields(const struct view *v, struct json_writer *w, const struct view_topic *t)
{
    const struct personal *p = &t->contract->personal;
    struct field_list list = {w, contract_masks(t->contract)};
    struct view_mask *mask = view_mask_open(v, t);
    json_name(w, "fields");
    json_begin_array(w);
    bool is_complete = schema_mask_fields(view_mask_schema(mask), put_value_field, &list);
    view_mask_close(mask);
    for (size_t i = 0; i < p->fields.n; i++) {
        struct slice detail;
        if (personal_item_parse(p->fields.item[i], &detail) != PERSONAL_IN_VALUE)
            put_field(w, p->fields.item[i], false, list.masks ? "absent" : NULL);
    }
    for (size_t i = 0; i < p->pseudonym_places.n; i++) {
        struct slice detail;
        if (personal_item_parse(p->pseudonym_places.item[i], &detail) != PERSONAL_IN_VALUE)
            put_field(w, p->pseudonym_places.item[i], false, "pseudonym");
    }
    json_end_array(w);
    json_member_bool(w, "fields_complete", is_complete);
    put_lists(w, p);
    put_names(w, "tags", &p->tags);
    json_member_text(w, "subject", p->subject_places.n ? p->subject_places.item[0] : p->subject);
    put_kinds(w, "subjects", &p->subject_places, &p->subject_kinds);
}

/* ---- how long it stays ---- */

static void put_retention(struct json_writer *w, const struct view *v, const struct view_topic *t)
{
    bool expires = t->cleanup != CLEANUP_COMPACT;
    json_member_known(w, "retention_ms", expires ? view_longest_retention_ms(v, t) : -1);
    json_member_bool(w, "compacted", t->cleanup != CLEANUP_DELETE);
    json_member_bool(w, "tiered", t->tiering.on || t->tier);
    json_member_time_if(w, "kept_until", t->kept_until_ms > 0, t->kept_until_ms);
}

/* A topic, followed by those that are derived from it. */
struct topic_family {
    const struct view_topic **item; /* owned */
    size_t n, cap;
};

static void add_to_family(struct topic_family *f, const struct view_topic *t)
{
    MEM_ROOM(f->item, f->n, f->cap, 4); /* NOLINT(bugprone-sizeof-expression): pointers */
    f->item[f->n++] = t;
}

static void find_derived_among(const struct view *v, struct topic_family *f, size_t from, size_t to)
{
    const struct view_topic *t = f->item[0];
    for (size_t i = from; i < to; i++) {
        const struct view_topic *d = view_topic_at(v, i);
        if (!d->kept_until_ms && !slice_starts(d->name, view_topic_name(t)))
            break;
        if (view_is_derived(d) && view_contract_origin(v, d) == t)
            add_to_family(f, d);
    }
}

/* Names are sorted among the live topics, and again among the deleted ones, which begin with a
 * mark. */
static struct topic_family family_of(const struct view *v, const struct view_topic *t)
{
    struct topic_family f = {0};
    add_to_family(&f, t);
    find_derived_among(v, &f, view_topic_find(v, view_topic_name(t)), v->topics_n);
    find_derived_among(v, &f, v->topics_n, v->topics_all_n);
    return f;
}

static void put_derived_topic(struct api_ctx *x, struct json_writer *w, const struct view_topic *d)
{
    static const char *const kinds[] = {[TOPIC_QUARANTINE] = "quarantine",
                                        [TOPIC_RETRY] = "retry",
                                        [TOPIC_DEAD_LETTERS] = "dead_letters",
                                        [TOPIC_OBJECT_STORE] = "attachments"};
    json_begin_object(w);
    json_member_text(w, "topic",
                     api_sees_topic(x, view_topic_name(d)) ? view_topic_name(d) : SLICE_NULL);
    json_member_cstr(w, "kind", kinds[d->kind]);
    put_retention(w, x->view, d);
    json_end_object(w);
}

/* The internal topics of all applications, in the order of their names. */
struct state_topics {
    struct state_topic {
        const struct view_topic *topic;
        struct internal_topic of;
    } * item;
    size_t n;
};

static struct state_topics find_state_topics(struct api_ctx *x)
{
    const struct view *v = x->view;
    struct state_topics all = {arena_zalloc(x->arena, v->topics_all_n + 1, sizeof *all.item), 0};
    for (size_t i = 0; i < v->topics_all_n; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (view_is_of_application(t))
            all.item[all.n++] = (struct state_topic){t, view_internal_topic(v, view_topic_name(t))};
    }
    return all;
}

/* A Producer need not declare what it reads, so its permissions and its team's count too. */
static bool application_may_read(const struct view *v, struct internal_topic of, struct slice topic)
{
    if (!of.producer)
        return view_team_may_read(v, of.team, topic);
    for (size_t i = 0; i < of.producer->principals.n; i++)
        if (view_permits_api(&(struct access_question){.principal = of.producer->principals.item[i],
                                                       .need = {ACCESS_READ, ACCESS_TOPIC},
                                                       .name = topic,
                                                       .rules = v->access,
                                                       .view = v}))
            return true;
    return producer_read_of(of.producer, topic) || view_team_may_read(v, of.team, topic);
}

static void put_possible_copies(struct api_ctx *x, struct json_writer *w,
                                const struct state_topics *all, const struct view_topic *t)
{
    bool may_read = false;
    for (size_t i = 0; i < all->n; i++) {
        const struct state_topic *s = &all->item[i];
        struct slice name = view_topic_name(s->topic);
        if (i == 0 || !s->of.producer || s->of.producer != all->item[i - 1].of.producer)
            may_read = application_may_read(x->view, s->of, view_topic_name(t));
        if (!may_read)
            continue;
        json_begin_object(w);
        json_member_text(w, "topic", api_sees_topic(x, name) ? name : SLICE_NULL);
        json_member_cstr(w, "kind", "internal");
        put_retention(w, x->view, s->topic);
        json_end_object(w);
    }
}

static void put_derived(struct api_ctx *x, struct json_writer *w, const struct state_topics *state,
                        const struct topic_family *family)
{
    json_name(w, "derived");
    json_begin_array(w);
    for (size_t i = 1; i < family->n; i++)
        put_derived_topic(x, w, family->item[i]);
    put_possible_copies(x, w, state, family->item[0]);
    json_end_array(w);
}

/* ---- who sees it ---- */

/* The store of attachments is left out: only readers of the topic read it, and they do so without a
 * mask if the attachments are no personal data. */
static void put_readers(struct api_ctx *x, struct json_writer *w, struct viewer *s,
                        struct accessors *all, const struct topic_family *family)
{
    const struct view_topic **topic =
        arena_zalloc(x->arena, family->n, sizeof(struct view_topic *));
    size_t n = 0;
    for (size_t i = 0; i < family->n; i++)
        if (!view_is_object_store(family->item[i]))
            topic[n++] = family->item[i];
    const struct access_report report = access_report_values(all, s, topic, n);
    json_name(w, "readers");
    json_begin_array(w);
    for (const struct report_row *row = report.first; row; row = row->next) {
        json_begin_object(w);
        json_member_cstr(w, "kind", row->kind);
        json_member_string(w, "name", row->name);
        api_put_report_row(x, w, row);
        if (row->depends_on_groups)
            json_member_bool(w, "needs_read", true);
        if (row->through.n > 0)
            json_member_string(w, "through", row->through);
        json_end_object(w);
    }
    json_end_array(w);
    json_member_int(w, "readers_hidden", (int64_t)report.hidden_n);
    api_put_report_omissions(x, w, "other_readers", all, &report);
}

static void put_webhooks(struct api_ctx *x, struct json_writer *w, struct viewer *s,
                         const struct view_topic *t)
{
    const struct view *v = x->view;
    size_t from, n = view_documents_of(v, DOCUMENT_WEBHOOK, &from);
    bool sees = api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_WEBHOOK}, SLICE_NULL);
    json_name(w, "webhooks");
    json_begin_array(w);
    for (size_t i = from; i < from + n; i++) {
        const struct document *d = view_document_at(v, i)->document;
        const struct view_topic *read = slice_starts(d->webhook.topic, t->name)
                                            ? view_topic_by_name(v, d->webhook.topic)
                                            : NULL;
        if (view_contract_origin(v, read) != t ||
            !view_team_may_read(v, d->webhook.team, d->webhook.topic))
            continue;
        bool is_visible = sees && viewer_sees_document(s, d) != VISIBLE_NOT;
        json_begin_object(w);
        json_member_text(w, "name", is_visible ? d->name : SLICE_NULL);
        json_member_text(w, "team", is_visible ? d->webhook.team : SLICE_NULL);
        json_member_bool(w, "masked",
                         contract_masks(t->contract) &&
                             !view_team_is_cleared(v, d->webhook.team, read));
        json_end_object(w);
    }
    json_end_array(w);
}

/* ---- the list ---- */

enum { PAGE_CHECKS_MAX = 100000 }; /* of accessors; a page ends after so many */

static const char *mode_of(const struct view_topic *t)
{
    const char *mode = t->contract ? personal_mode_name(t->contract->personal.mode) : NULL;
    return mode ? mode : "unstated";
}

/* What all topics of one response share. */
struct inventory {
    struct viewer viewer;
    struct state_topics state;
    struct accessors accessors; /* empty until a topic needs them */
};

static void put_topic(struct api_ctx *x, struct json_writer *w, struct inventory *all,
                      const struct view_topic *t)
{
    json_begin_object(w);
    json_member_text(w, "topic", view_topic_name(t));
    json_member_text(w, "team", t->contract ? t->contract->team : t->internal_team);
    json_member_cstr(w, "mode", mode_of(t));
    put_retention(w, x->view, t);
    if (contract_has_personal_data(t->contract)) {
        json_member_cstr(w, "access", x->view->access ? "on" : "off");
        put_fields(x->view, w, t);
        struct topic_family family = family_of(x->view, t);
        if (all->accessors.n == 0)
            all->accessors = accessors_of(x->view, x->call->now_ms, x->arena);
        put_derived(x, w, &all->state, &family);
        put_readers(x, w, &all->viewer, &all->accessors, &family);
        put_webhooks(x, w, &all->viewer, t);
        mem_free(family.item);
    }
    json_end_object(w);
}

struct filter {
    struct slice pattern, team, mode;
};

static bool is_listed(struct api_ctx *x, const struct filter *f, const struct view_topic *t)
{
    struct slice name = view_topic_name(t);
    bool has_mode = !f->mode.n || slice_eq_str(f->mode, mode_of(t)) ||
                    (slice_eq_str(f->mode, "marked") && contract_has_personal_data(t->contract));
    return has_mode && !t->internal && !(view_is_derived(t) && view_contract_origin(x->view, t)) &&
           (!f->pattern.n || access_pattern_fits(f->pattern, name)) &&
           (!f->team.n || slice_eq(f->team, t->contract ? t->contract->team : t->internal_team)) &&
           api_sees_topic(x, name);
}

static struct slice stored_name_at(const struct view *v, size_t i)
{
    return view_topic_at(v, i)->name;
}

void api_list_personal(struct api_ctx *x)
{
    const struct filter f = {api_query(x, "topic"), api_query(x, "team"), api_query(x, "mode")};
    const struct view *v = x->view;
    struct slice cursor, last = SLICE_NULL, next = SLICE_NULL;
    struct json_writer w;
    int32_t limit, taken = 0;
    if (!api_page(x, &limit, &cursor))
        return;
    struct inventory all = {.viewer = api_viewer(x), .state = find_state_topics(x)};
    api_begin_list(x, &w);
    for (size_t i = api_page_start(v, 0, v->topics_all_n, stored_name_at, cursor, SLICE_LIT(""));
         i < v->topics_all_n && !next.p; i++) {
        const struct view_topic *t = view_topic_at(v, i);
        if (!is_listed(x, &f, t))
            continue;
        if (taken++ == limit || all.accessors.checks_n > PAGE_CHECKS_MAX)
            next = last;
        else
            put_topic(x, &w, &all, t);
        last = t->name;
    }
    json_end_array(&w);
    json_member_text(&w, "next", next);
    json_end_object(&w);
}
