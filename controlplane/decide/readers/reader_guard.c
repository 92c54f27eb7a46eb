/* Who is protected, and who decides. Accepting the guard is enough for an administrator and for the
 * reader's own team. For anyone else, the change then waits for that team. */
#include "decide/readers/plan_readers.h"

#include "base/codec.h"
#include "decide/plan_caller.h"
#include "decide/plan_waiting.h"
#include "policy/name_list.h"
#include "policy/replies/reply_fields.h"

enum { CONTACT_SHOWN_MAX_BYTES = 80, FIELDS_NAMED_MAX = 10 };

struct declared_reads readers_declared(struct plan *p)
{
    struct declared_reads *all = p->declared_reads;
    if (!all) {
        all = arena_alloc(&p->arena, sizeof *all);
        *all = declared_reads_of(p->v, SLICE_NULL, &p->arena);
        p->declared_reads = all;
    }
    return *all;
}

const struct reader_access *readers_access(struct plan *p)
{
    if (!p->reader_access)
        p->reader_access = reader_access_new(p->v, p->v->access, &p->arena);
    return p->reader_access;
}

struct slice readers_owner(struct plan *p, struct slice topic)
{
    const struct request_document *now = plan_document(p, DOCUMENT_TOPIC, topic);
    const struct view_topic *t = view_topic_live(p->v, topic);
    return now ? now->document->topic.team : t ? view_topic_team(p->v, t) : SLICE_NULL;
}

void readers_spend_on_topic(struct plan *p, struct declared_reads of_topic)
{
    const struct slice name = of_topic.item[0].read->topic;
    const struct request_document *now = plan_document(p, DOCUMENT_TOPIC, name);
    const struct view_topic *t = view_topic_live(p->v, name);
    size_t schema_bytes = t && t->contract ? leaf_of(t)->body->schema_text.n : 0;
    if (now)
        schema_bytes = now->document->topic.value.schema_text.n;
    uint64_t units = (uint64_t)schema_bytes * WORK_SCHEMA_BYTE;
    for (size_t i = 0; i < of_topic.n; i++)
        units += WORK_CHECK + of_topic.item[i].read->fields.n * WORK_LOOKUP;
    (void)work_spend(p->work, units);
}

/* The declaration after the request, or NULL. Only its team or an administrator can change it. */
static const struct producer_read *read_after(struct plan *p, const struct declared_read *d)
{
    const struct request_document *now = plan_document(p, DOCUMENT_PRODUCER, d->service->name);
    if (now)
        return reads_find(producer_all_reads(&now->document->producer, &p->arena), d->read->topic);
    return plan_goes(p, DOCUMENT_PRODUCER, d->service->name) ? NULL : d->read;
}

static bool declares_field(const struct producer_read *read, struct slice pointer)
{
    return name_list_has(read->fields, pointer);
}

/* The active declarations or, with `regained`, the others that are active under those rules. */
static struct protected_readers select_readers(struct plan *p, struct slice topic,
                                               const struct reader_access *regained)
{
    struct declared_reads all = declared_reads_find(readers_declared(p), topic);
    struct protected_readers out = {0};
    size_t most = 0;
    if (all.n == 0)
        return out;
    for (size_t i = 0; i < all.n; i++)
        most += all.item[i].read->fields.n;
    out.item = arena_zalloc(&p->arena, all.n, sizeof *out.item);
    out.field = arena_zalloc(&p->arena, most + 1, sizeof *out.field);
    for (const struct declared_read *d = all.item; d < all.item + all.n; d++) {
        const struct producer_read *after = read_after(p, d);
        if (!after ||
            declared_read_is_active(readers_access(p), d, &p->arena) == (regained != NULL))
            continue;
        if (regained &&
            reader_principals(regained, d->service, topic, readers_owner(p, topic), &p->arena).n ==
                0)
            continue;
        struct protected_reader *r = &out.item[out.n++];
        *r = (struct protected_reader){d->service, d->read->topic, out.field + out.fields_n, 0};
        for (size_t k = 0; k < d->read->fields.n; k++)
            if (after == d->read || declares_field(after, d->read->fields.item[k]))
                r->field[r->n++].pointer = d->read->fields.item[k];
        out.fields_n += r->n;
    }
    return out;
}

/* Permissions count as they are, so that one request cannot both revoke and break. */
struct protected_readers readers_protected(struct plan *p, struct slice topic)
{
    return select_readers(p, topic, NULL);
}

struct protected_readers readers_returning(struct plan *p, struct slice topic,
                                           const struct reader_access *after)
{
    return select_readers(p, topic, after);
}

/* The longest beginning that is valid UTF-8 and on one line, as a pending change's items are. */
static struct slice one_line(struct slice text, size_t most)
{
    const uint8_t *end = text.n > 0 ? slice_find(text, '\n') : NULL;
    text.n = end ? (size_t)(end - text.p) : text.n;
    text.n = text.n < most ? text.n : most;
    while (text.n > 0 && !utf8_valid(text))
        text.n--;
    return text;
}

const char *readers_label(struct plan *p, const struct producer *service)
{
    struct slice contact = one_line(declared_read_contact(p->v, service), CONTACT_SHOWN_MAX_BYTES);
    return arena_printf(
        &p->arena, "%.*s of the team %.*s%s", SLICE_FMT(service->name), SLICE_FMT(service->team),
        contact.n > 0 ? arena_printf(&p->arena, " (%.*s)", SLICE_FMT(contact)) : "");
}

static void ask_reader(struct plan *p, const struct protected_reader *r, const char *text)
{
    struct slice team = r->service->team;
    plan_impact(p, IMPACT_READS_BROKEN, DOCUMENT_TOPIC, r->topic, -1, "%s", text);
    if (plan_by_administrator(p) || plan_is_member(p, team, p->r->principal))
        return;
    const char *told = arena_printf(&p->arena, "%.*s %.*s", SLICE_FMT(team), SLICE_FMT(r->topic));
    if (marks_add(&p->marks, MARK_READER_TEAM, slice_str(told)))
        plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_TOPIC, r->topic, -1,
                    "it breaks a reader: this change waits for the team %.*s", SLICE_FMT(team));
    waiting_need(p, &(struct need){.kind = DOCUMENT_TOPIC,
                                   .name = r->topic,
                                   .team = team,
                                   .topic = view_topic_live(p->v, r->topic),
                                   .what = text,
                                   .is_collected = true});
}

void readers_guard(struct plan *p, int index, const char *pointer,
                   const struct protected_reader *reader, const char *what)
{
    enum { TEXT_MAX_BYTES = 239 }; /* plan_guard cuts a longer message */
    const char *text =
        plan_shows_topic(p, reader->topic)
            ? arena_printf(&p->arena, "%s %s", readers_label(p, reader->service), what)
            : arena_printf(&p->arena, "a service of the team %.*s relies on what this changes",
                           SLICE_FMT(reader->service->team));
    text = arena_strdup(&p->arena, one_line(slice_str(text), TEXT_MAX_BYTES));
    bool is_deletion = p->r->kind == REQUEST_TOPIC_DELETE;
    if (!is_deletion && p->r->kind != REQUEST_GRANTS) {
        if (plan_guard(p, index, GUARD_BREAKS_READER, pointer, "%s", text))
            ask_reader(p, reader, text);
    } else if (p->out->code == ERR_OK) { /* Kafka's requests can neither accept nor wait */
        outcome_set(p->out, ERR_DENIED, is_deletion ? "topic.governed" : "breaks-reader",
                    "%s: use writ %s with --accept breaks-reader", text,
                    is_deletion ? "delete topic" : "apply or writ delete");
    }
}

static const char *field_text(struct plan *p, struct slice topic, const struct field_change *f)
{
    struct slice part = slice_str(f->part), end = f->pointer;
    bool is_own = part.n == 0 || (end.n > part.n && end.p[end.n - part.n - 1] == '/' &&
                                  slice_eq(slice_from(end, end.n - part.n), part));
    return arena_printf(&p->arena, "relies on %.*s of %.*s, %s%s %s", SLICE_FMT(f->pointer),
                        SLICE_FMT(topic), is_own ? "which" : "where ", is_own ? "" : f->part,
                        f->why);
}

void readers_guard_fields(struct plan *p, int index, const char *pointer,
                          struct protected_readers readers)
{
    for (size_t i = 0; i < readers.n; i++) {
        const struct protected_reader *r = &readers.item[i];
        size_t named = 0;
        for (size_t k = 0; k < r->n; k++)
            if (r->field[k].why[0] != '\0' &&
                plan_lists(p, GUARD_BREAKS_READER, r->topic, &named, FIELDS_NAMED_MAX))
                readers_guard(p, index, pointer, r, field_text(p, r->topic, &r->field[k]));
    }
}
