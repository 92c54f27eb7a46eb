#include "api/visible.h"

#include "api/overdue/internal.h"
#include "base/json_read.h"
#include "catalogue/access/team_names.h"
#include "catalogue/schemas/subjects.h"

static bool names_nothing(const struct document *d)
{
    return d->kind == DOCUMENT_GRANT &&
           d->grant.topics.n + d->grant.groups.n + d->grant.transactional_ids.n == 0;
}

static bool sees_subjects(struct api_ctx *x)
{
    for (size_t i = 0; i < view_subjects_n(x->view); i++) {
        const struct view_subject *s = view_subject_at(x->view, i);
        if (s->living_n &&
            !api_sees(x, (struct access_need){ACCESS_DESCRIBE, ACCESS_SUBJECT}, s->name))
            return false;
    }
    return true;
}

bool api_may_see_documents(struct api_ctx *x)
{
    if (api_oversees_cluster(x))
        return true;
    struct viewer s = api_viewer(x);
    bool sees = api_sees_all_topics(x) || sees_subjects(x);
    for (size_t i = 0; sees && !s.all_documents && i < x->view->documents_n; i++) {
        const struct document *d = view_document_at(x->view, i)->document;
        sees = names_nothing(d) || viewer_sees_document(&s, d) == VISIBLE_WHOLLY;
    }
    if (!sees)
        api_problem(x, 403, "access.denied",
                    "the catalogue includes documents or subjects that %.*s may not view",
                    SLICE_FMT(x->principal));
    return sees;
}

/* Only a rule for all names matches the empty one. */
bool api_sees_all_usage(const struct api_ctx *x)
{
    return api_sees(x, (struct access_need){ACCESS_DESCRIBE_CONFIGS, ACCESS_CLUSTER}, SLICE_NULL) &&
           api_sees_topic(x, SLICE_LIT(""));
}

bool api_sees_usage_of(const struct api_ctx *x, struct slice team)
{
    return api_sees_all_usage(x) ||
           view_team_has_member(x->view, team, caller_principal(&x->caller));
}

/* ---- JSON that the node has written ---- */

enum { COPY_DEPTH_MAX = 16 };

struct copy {
    struct api_ctx *x;
    struct json_writer *w;
    struct json_doc doc;
};

static bool is_name_byte(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
}

/* A long name may be truncated with "...". Soft-deleted topics count too, because they still
 * have replicas. */
static bool is_hidden_topic(struct api_ctx *x, struct slice word)
{
    if (word.n > 3 && slice_eq_str(slice_of(slice_end(word) - 3, 3), "..."))
        return !api_sees_topic(x, slice_of(word.p, word.n - 3));
    if (word.n > 1 && word.p[word.n - 1] == '.' && !view_topic_by_name(x->view, word))
        word.n--; /* the end of a sentence */
    return (view_topic_by_name(x->view, word) || view_topic_kept(x->view, word)) &&
           !api_sees_topic(x, word);
}

static void put_text(struct copy *c, struct slice text)
{
    struct bytes out = {0};
    for (size_t from = 0, to; from < text.n; from = to) {
        bool is_word = is_name_byte(text.p[from]);
        for (to = from + 1; to < text.n && is_name_byte(text.p[to]) == is_word;)
            to++;
        struct slice word = slice_of(text.p + from, to - from);
        bytes_add_slice(&out,
                        is_word && is_hidden_topic(c->x, word) ? SLICE_LIT("<hidden>") : word);
    }
    json_put_string(c->w, bytes_slice(&out));
    bytes_free(&out);
}

/* The element is an item of "named_alarms", or its text in "alarms". */
static bool is_hidden_alarm(struct copy *c, uint32_t element)
{
    const struct json_doc *d = &c->doc;
    JSON_EACH (alarm, d, json_find(d, 0, "named_alarms")) {
        uint32_t team = json_find(d, json_find(d, alarm, "subject"), "team");
        if (json_type(d, team) == JSON_STRING &&
            (alarm == element || (json_type(d, element) == JSON_STRING &&
                                  json_equal(d, element, d, json_find(d, alarm, "message")))))
            return !api_sees_usage_of(c->x, json_string(d, team, c->x->arena));
    }
    return false;
}

static bool has_hidden_service(struct copy *c, uint32_t element)
{
    uint32_t service = json_find(&c->doc, element, "service");
    if (json_type(&c->doc, service) != JSON_STRING)
        return false;
    struct viewer viewer = api_viewer(c->x);
    return !overdue_sees_service(&viewer, json_string(&c->doc, service, c->x->arena));
}

static bool is_left_out(struct copy *c, uint32_t element)
{
    if (is_hidden_alarm(c, element) || has_hidden_service(c, element))
        return true;
    uint32_t topic = json_type(&c->doc, element) == JSON_OBJECT
                         ? json_get(&c->doc, element, "topic")
                         : JSON_NONE;
    return json_type(&c->doc, topic) == JSON_STRING &&
           !api_sees_topic(c->x, json_string(&c->doc, topic, c->x->arena));
}

static bool holds_messages(struct slice member)
{
    return slice_eq_str(member, "alarms") || slice_eq_str(member, "message") ||
           slice_eq_str(member, "detail") || slice_eq_str(member, "subject");
}

/* NOLINTNEXTLINE(misc-no-recursion): at most COPY_DEPTH_MAX levels */
static void copy_value(struct copy *c, uint32_t at, bool is_message)
{
    const struct json_doc *d = &c->doc;
    enum json_type type = json_type(d, at);
    if (type == JSON_STRING && is_message) {
        put_text(c, json_string(d, at, c->x->arena));
    } else if (type == JSON_STRING) {
        json_put_string(c->w, json_string(d, at, c->x->arena));
    } else if (type == JSON_ARRAY) {
        json_begin_array(c->w);
        for (uint32_t i = json_first(d, at); i != JSON_NONE; i = json_sibling(d, at, i))
            if (!is_left_out(c, i))
                copy_value(c, i, is_message);
        json_end_array(c->w);
    } else if (type == JSON_OBJECT) {
        json_begin_object(c->w);
        for (uint32_t i = json_first(d, at); i != JSON_NONE;) {
            struct slice name = json_string(d, i, c->x->arena);
            uint32_t value = json_sibling(d, at, i);
            json_name_slice(c->w, name);
            copy_value(c, value, is_message || holds_messages(name));
            i = json_sibling(d, at, value);
        }
        json_end_object(c->w);
    } else {
        json_put_raw(c->w, json_raw(d, at));
    }
}

void api_put_without_topics(struct api_ctx *x, struct json_writer *w, struct slice json)
{
    struct copy c = {.x = x, .w = w};
    if (api_sees_all_topics(x) && api_sees_all_usage(x))
        json_put_raw(w, json);
    else if (json_parse(&c.doc, json, &(struct json_limits){.max_depth = COPY_DEPTH_MAX}, NULL) ==
             0)
        copy_value(&c, 0, false);
    else
        json_put_null(w);
    json_free(&c.doc);
}
