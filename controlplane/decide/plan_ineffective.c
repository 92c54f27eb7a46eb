/* The guard checks-nothing. It blocks a document that does not do what its author evidently meant.
 * Only a new mistake is guarded, so a stored document that has one can still be changed in other
 * ways. */
#include "decide/plan_steps.h"

#include "base/check.h"
#include "base/decimal.h"
#include "catalogue/webhooks/webhooks.h"
#include "decide/plan_caller.h"
#include "policy/webhooks/webhook_condition.h"
#include "schema/field_path.h"
#include "schema/gaps.h"

enum { GUARDED_MISTAKES_MAX = 10 }; /* that a plan lists for one schema */

/* The requester of an earlier release's pending change could not accept this guard. */
static void guard_mistake(struct plan *p, int index, const char *pointer, const char *detail)
{
    if (!plan_approves_earlier_change(p))
        (void)plan_guard(p, index, GUARD_CHECKS_NOTHING, pointer, "%s", detail);
}

/* ---- Schemas ---- */

static bool has_mistake_at(const struct json_mistakes *all, struct slice path)
{
    for (size_t i = 0; i < all->n; i++)
        if (slice_eq(all->item[i].path, path))
            return true;
    return false;
}

/* Mistakes are compared by their places. If a list is incomplete, only their numbers can be. */
static void guard_json_schema(struct plan *p, int index, const char *pointer,
                              const struct json_mistakes *now, const struct json_mistakes *was)
{
    if (was->omitted > 0 && now->n + now->omitted <= was->n + was->omitted)
        return;
    size_t listed = 0, unlisted = now->omitted;
    for (size_t i = 0; i < now->n; i++) {
        const struct json_warning *m = &now->item[i];
        if (has_mistake_at(was, m->path))
            continue;
        if (listed++ >= GUARDED_MISTAKES_MAX)
            unlisted++;
        else
            guard_mistake(p, index, pointer,
                          arena_printf(&p->arena, "%s%.*s %.*s", m->path.n ? "" : "the schema",
                                       SLICE_FMT(m->path), SLICE_FMT(m->message)));
    }
    if (unlisted > 0)
        guard_mistake(p, index, pointer,
                      arena_printf(&p->arena, "%zu more keywords are misspelled", unlisted));
}

/* The only warning of a Protobuf schema is that the type names none of its messages. */
static bool lacks_message(const struct schema *s, struct slice *message)
{
    struct slice path;
    return s != NULL && schema_format_of(s) == SCHEMA_PROTOBUF &&
           schema_warning(s, 0, &path, message);
}

static void guard_value_schema(struct plan *p, int index, const struct contract *k,
                               const struct schema *now, const struct view_topic *stored)
{
    struct slice message, ignored;
    struct schema *was = NULL;
    const bool lacks = lacks_message(now, &message);
    if (!lacks && schema_mistakes(now)->n == 0)
        return;
    if (stored != NULL)
        (void)view_topic_schema(stored, &was);
    if (!lacks) {
        guard_json_schema(p, index, "/value/schema", schema_mistakes(now), schema_mistakes(was));
        return;
    }
    if (stored == NULL || !slice_eq(stored->contract->type, k->type) ||
        !lacks_message(was, &ignored))
        guard_mistake(p, index, "/type",
                      arena_printf(&p->arena, "the schema %.*s", SLICE_FMT(message)));
}

static void guard_key_schema(struct plan *p, int index, const struct document *d,
                             const struct view_topic *stored)
{
    struct document_errors errors = {0}; /* they are reported with the document */
    struct schema *now = NULL, *was = NULL;
    (void)document_compile_key(d, &now, &errors);
    if (schema_mistakes(now)->n > 0 && stored != NULL)
        (void)view_topic_key_schema(stored, &was);
    guard_json_schema(p, index, "/key/schema", schema_mistakes(now), schema_mistakes(was));
    schema_unref(now);
    document_errors_free(&errors);
}

void plan_guard_schema_mistakes(struct plan *p, int index, const struct document *d,
                                const struct schema *schema, const struct view_topic *old)
{
    ASSERT(d->kind == DOCUMENT_TOPIC);
    /* Nobody could accept a guard for a contract that the cluster derives. Without that contract,
     * the topic would be checked even less. */
    if (p->r->kind != REQUEST_APPLY)
        return;
    const struct view_topic *stored = old != NULL && old->contract != NULL ? old : NULL;
    guard_value_schema(p, index, &d->topic, schema, stored);
    guard_key_schema(p, index, d, stored);
}

/* ---- Filters of webhooks ---- */

/* A topic's value schema. Without `compiled`, nothing is known about its values. */
struct filtered_schema {
    const struct schema *compiled;
    struct slice text;
};

static struct filtered_schema stored_schema_of(struct plan *p, struct slice topic)
{
    const struct view_topic *t = view_topic_live(p->v, topic);
    struct schema *compiled = NULL;
    if (!t || !t->contract || view_is_derived(t) || !plan_shows_topic(p, topic) ||
        !view_topic_schema(t, &compiled))
        return (struct filtered_schema){0};
    return (struct filtered_schema){compiled,
                                    view_topic_document(t, &p->arena)->topic.value.schema_text};
}

/* A request need not have compiled a schema that it leaves as it is. */
static struct filtered_schema planned_schema_of(struct plan *p, struct slice topic)
{
    const struct request_document *now = plan_document(p, DOCUMENT_TOPIC, topic);
    if (now != NULL && now->schema != NULL)
        return (struct filtered_schema){now->schema, now->document->topic.value.schema_text};
    const struct filtered_schema stored = stored_schema_of(p, topic);
    if (now != NULL && !slice_eq(stored.text, now->document->topic.value.schema_text))
        return (struct filtered_schema){0};
    return stored;
}

static bool never_matches(const struct webhook_condition *c, struct filtered_schema s)
{
    return s.compiled != NULL && !schema_filter_may_match(s.compiled, s.text, c->pointer, c->text);
}

static bool is_stored_condition(const struct plan *p, const struct webhook *w, struct slice text)
{
    const struct view_document *old = view_document_by_name(p->v, DOCUMENT_WEBHOOK, w->name);
    const struct webhook *was = old != NULL ? &old->document->webhook : NULL;
    if (was == NULL || !slice_eq(was->topic, w->topic))
        return false;
    for (size_t i = 0; i < was->filter.values.n; i++)
        if (slice_eq(was->filter.values.item[i], text))
            return true;
    return false;
}

/* A time, a duration, an object and an array can be written in several ways. */
static bool has_other_spellings(struct slice text)
{
    struct decimal seconds;
    return slice_find(text, ':') != NULL || slice_starts(text, SLICE_LIT("{")) ||
           slice_starts(text, SLICE_LIT("[")) ||
           (text.n > 0 && text.p[text.n - 1] == 's' &&
            decimal_parse(slice_of(text.p, text.n - 1), &seconds));
}

static bool exclude_each_other(struct slice first, struct slice second)
{
    struct webhook_condition a, b;
    struct decimal x, y;
    if (!webhook_condition_split(first, &a) || !webhook_condition_split(second, &b) ||
        !slice_eq(a.pointer, b.pointer) || slice_eq(a.text, b.text) ||
        webhook_condition_has_other_operator(a) || webhook_condition_has_other_operator(b))
        return false;
    if (decimal_parse(a.text, &x) && decimal_parse(b.text, &y))
        return decimal_cmp(&x, &y) != 0;
    return !has_other_spellings(a.text) || !has_other_spellings(b.text);
}

/* A record must meet all conditions, whereas their author may have meant any of them. */
static void guard_contradiction(struct plan *p, int index, const char *pointer,
                                const struct webhook *w)
{
    for (size_t i = 0; i < w->filter.values.n; i++) {
        for (size_t k = 0; k < i; k++) {
            const struct slice a = w->filter.values.item[k], b = w->filter.values.item[i];
            if (!exclude_each_other(a, b) ||
                (is_stored_condition(p, w, a) && is_stored_condition(p, w, b)))
                continue;
            guard_mistake(p, index, pointer,
                          arena_printf(&p->arena,
                                       "the filter of the webhook %.*s skips every record: none "
                                       "has both %.*s and %.*s; use one webhook for each value",
                                       SLICE_FMT(w->name), SLICE_FMT(a), SLICE_FMT(b)));
            return;
        }
    }
}

void plan_check_webhook_filter(struct plan *p, int index, const char *pointer,
                               const struct webhook *w)
{
    if (w->filter.values.n == 0)
        return;
    if (p->r->kind == REQUEST_APPLY)
        guard_contradiction(p, index, pointer, w);
    const struct filtered_schema schema = planned_schema_of(p, w->topic);
    for (size_t i = 0; i < w->filter.values.n; i++) {
        const struct slice text = w->filter.values.item[i];
        struct webhook_condition c;
        if (!webhook_condition_split(text, &c) || !never_matches(&c, schema))
            continue;
        const char *why =
            arena_printf(&p->arena,
                         "skips every valid record: the schema of %.*s does not "
                         "allow \"%.*s\" at %.*s",
                         SLICE_FMT(w->topic), SLICE_FMT(c.text), SLICE_FMT(c.pointer));
        plan_impact(p, WARNING_WEBHOOK_UNMATCHED, DOCUMENT_WEBHOOK, w->name, -1, "its filter %s",
                    why);
        const bool is_known =
            is_stored_condition(p, w, text) && never_matches(&c, stored_schema_of(p, w->topic));
        /* A condition with another operator is a violation, or has been stored. */
        if (!is_known && !webhook_condition_has_other_operator(c) && p->r->kind == REQUEST_APPLY)
            guard_mistake(p, index, pointer,
                          arena_printf(&p->arena, "the filter of the webhook %.*s %s",
                                       SLICE_FMT(w->name), why));
    }
}
