/* A topic's team has all permissions on the subjects that are named after the topic. A subject that
 * exists before its topic belongs to no team, so creating the topic takes it over. */
#include "catalogue/plan_caller.h"
#include "catalogue/plan_consent.h"
#include "catalogue/plan_waiting.h"

/* What a deleted topic left behind does not keep its team from creating it again. */
static bool is_in_use(const struct view_subject *s, bool topic_existed)
{
    return s && (s->living_n || (s->versions_n && !topic_existed));
}

static void ask(struct plan *p, struct slice topic, const struct view_subject *s)
{
    const char *name = s->context.n ? arena_printf(&p->arena, ":.%.*s:%.*s", SLICE_FMT(s->context),
                                                   SLICE_FMT(s->name))
                                    : arena_strdup(&p->arena, s->name);
    if (viewer_may(plan_viewer(p), (struct access_need){ACCESS_DELETE, ACCESS_SUBJECT},
                   slice_str(name)))
        return;
    plan_impact(p, "needs-consent", DOCUMENT_TOPIC, topic, -1,
                "takes over the subject %s, which no team owns: this change waits for an "
                "administrator",
                name);
    waiting_need(p, &(struct need){.kind = DOCUMENT_TOPIC,
                                   .name = topic,
                                   .what = arena_printf(&p->arena,
                                                        "Topic %.*s takes over the subject %s, "
                                                        "which no team owns",
                                                        SLICE_FMT(topic), name)});
}

static bool ends_with(struct slice s, const char *end)
{
    size_t n = strlen(end);
    return s.n > n && memcmp(s.p + s.n - n, end, n) == 0;
}

/* TOPIC, TOPIC-value and TOPIC-key, and the files under the last two. */
static void ask_in_context(struct plan *p, struct slice topic, struct slice context)
{
    static const char *const ends[] = {"-value", "-key"};
    bool existed = view_topic_by_name(p->v, topic) != NULL;
    const struct view_subject *s = view_subject_by_name(p->v, context, topic);
    if (is_in_use(s, existed) && !ends_with(topic, ends[0]) && !ends_with(topic, ends[1]))
        ask(p, topic, s);
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        struct slice files =
            slice_str(arena_printf(&p->arena, "%.*s%s/", SLICE_FMT(topic), ends[i]));
        s = view_subject_by_name(p->v, context, slice_of(files.p, files.n - 1));
        if (is_in_use(s, existed))
            ask(p, topic, s);
        for (size_t k = view_subject_find(p->v, context, files); k < view_subjects_n(p->v); k++) {
            s = view_subject_at(p->v, k);
            if (!slice_eq(s->context, context) || !slice_starts(s->name, files))
                break;
            if (is_in_use(s, existed))
                ask(p, topic, s);
        }
    }
}

void consent_ask_subjects(struct plan *p, struct slice topic)
{
    const struct slice last = SLICE_LIT("\xff"); /* sorts after every name of a context */
    for (size_t i = 0; p->r->owner_checked && i < view_subjects_n(p->v);) {
        struct slice context = view_subject_at(p->v, i)->context;
        ask_in_context(p, topic, context);
        size_t next = view_subject_find(p->v, context, last);
        i = next > i ? next : i + 1;
    }
}
