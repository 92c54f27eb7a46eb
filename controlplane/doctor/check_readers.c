/* Checks of the fields that services declare to read, and of their replies. */
#include "doctor/checks.h"

#include "base/bytes.h"
#include "catalogue/readers/declared_reads.h"
#include "catalogue/replies/relations.h"

static void add_missing_fields(struct examination *e, const struct reader_access *access,
                               struct declared_reads of_topic)
{
    const struct view_topic *t = view_topic_by_name(e->view, of_topic.item[0].read->topic);
    struct schema *schema = NULL;
    if (!t || t->deleted || !t->contract || !view_topic_schema(t, &schema) || !schema)
        return;
    const struct field_change *f = declared_reads_look_up(of_topic, schema, e->arena);
    for (const struct declared_read *d = of_topic.item; d < of_topic.item + of_topic.n; d++) {
        struct bytes missing = {0};
        for (size_t i = 0; i < d->read->fields.n; i++, f++)
            if (!f->exists)
                bytes_printf(&missing, "%s%.*s", missing.n > 0 ? ", " : "", SLICE_FMT(f->pointer));
        if (missing.n > 0 && declared_read_is_active(access, d, e->arena))
            entry_add(e, t->name, d->service->name,
                      "%.*s of the team %.*s relies on %s, which the schema does not have",
                      SLICE_FMT(d->service->name), SLICE_FMT(d->service->team),
                      bytes_cstr(&missing))
                ->user =
                view_document_by_name(e->view, DOCUMENT_PRODUCER, d->service->name)->document;
        bytes_free(&missing);
    }
}

void check_declared_fields(struct examination *e)
{
    struct declared_reads all = declared_reads_of(e->view, SLICE_NULL, e->arena), of_topic;
    if (all.n == 0)
        return;
    const struct reader_access *access = reader_access_new(e->view, e->view->access, e->arena);
    for (size_t i = 0; i < all.n; i += of_topic.n) {
        of_topic = declared_reads_find(all, all.item[i].read->topic);
        add_missing_fields(e, access, of_topic);
    }
}

/* The reason may name a topic that the caller may not see, so only writ overdue gives it. */
void check_stopped_replies(struct examination *e)
{
    for (size_t i = 0; i < view_relations_count(e->view); i++) {
        const struct view_relation *r = view_relation_at(e->view, i);
        struct err ignored;
        if (view_relation_check(e->view, r, &ignored) != 0)
            (void)entry_add(e, r->service->name, SLICE_LIT(""),
                            "a topic, a permission or a clearance is missing");
    }
}

/* Several nodes can check relations of one service with the same topic, so counts are added. */
void check_overdue_replies(struct examination *e)
{
    struct total {
        long long replies;
        size_t entry;
    };
    struct map totals = {0};
    for (struct reported r = {.list = "unanswered"}; reported_next(e, &r);) {
        const char *service = reported_text(e, &r, "service");
        const char *topic = reported_text(e, &r, "topic"), *state = reported_text(e, &r, "state");
        const char *cause = arena_printf(e->arena, "%s %s", topic, state);
        struct slice key = slice_str(arena_printf(e->arena, "%s %s", service, cause));
        struct total *t = map_get(&totals, key);
        if (!t) {
            t = arena_zalloc(e->arena, 1, sizeof *t);
            t->entry = e->n;
            (void)map_put(&totals, key, t);
            entry_add(e, slice_str(service), slice_str(cause), "%s", "")->topic = slice_str(topic);
        }
        t->replies += reported_int(&r, "replies");
        e->entry[t->entry].detail = arena_printf(e->arena, "%lld %s to %s %s %s", t->replies,
                                                 t->replies == 1 ? "reply" : "replies", topic,
                                                 t->replies == 1 ? "is" : "are", state);
    }
    map_free(&totals);
}
