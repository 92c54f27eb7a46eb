/* A topic's team has all permissions on the subjects that are named after the topic. A subject that
 * exists before its topic belongs to no team, so creating the topic takes it over. That needs
 * approval. A retry or dead-letter topic cannot wait for one, so it takes nothing over. */
#include "catalogue/config.h"
#include "decide/plan_caller.h"
#include "decide/plan_consent.h"
#include "decide/plan_waiting.h"

/* Versions left by a deleted topic do not prevent its team from creating it again. */
static bool is_in_use(const struct view_subject *s, bool topic_existed)
{
    return s->living_n || (s->versions_n && !topic_existed);
}

static const char *full_name(struct plan *p, const struct view_subject *s)
{
    return s->context.n
               ? arena_printf(&p->arena, ":.%.*s:%.*s", SLICE_FMT(s->context), SLICE_FMT(s->name))
               : arena_strdup(&p->arena, s->name);
}

static bool may_delete(struct plan *p, const char *subject)
{
    return viewer_may(plan_viewer(p), (struct access_need){ACCESS_DELETE, ACCESS_SUBJECT},
                      slice_str(subject));
}

const struct view_subject *subjects_next_under(const struct plan *p, struct slice prefix,
                                               size_t *at)
{
    const struct slice last = SLICE_LIT("\xff"); /* sorts after every name in a context */
    while (*at < view_subjects_n(p->v) && work_spend(p->work, (uint64_t)2 * WORK_LOOKUP)) {
        const struct view_subject *s = view_subject_at(p->v, (*at)++);
        if (slice_starts(s->name, prefix))
            return s;
        const size_t next =
            view_subject_find(p->v, s->context, slice_cmp(s->name, prefix) < 0 ? prefix : last);
        *at = next > *at ? next : *at;
    }
    return NULL;
}

bool consent_reaches_subjects(struct plan *p, struct slice prefix)
{
    size_t at = 0;
    for (const struct view_subject *s; (s = subjects_next_under(p, prefix, &at));) {
        bool is_key;
        if (s->living_n && !view_subject_topic(p->v, s->context, s->name, &is_key) &&
            !view_subject_file_topic(p->v, s->context, s->name) && !may_delete(p, full_name(p, s)))
            return true;
    }
    return false;
}

static void ask(struct plan *p, struct slice topic, const struct view_subject *s, void *arg)
{
    const char *name = full_name(p, s);
    (void)arg;
    if (!is_in_use(s, view_topic_by_name(p->v, topic) != NULL) || may_delete(p, name))
        return;
    plan_impact(p, IMPACT_NEEDS_CONSENT, DOCUMENT_TOPIC, topic, -1,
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

typedef void subject_fn(struct plan *p, struct slice topic, const struct view_subject *s,
                        void *arg);

/* TOPIC, TOPIC-value and TOPIC-key, and the files under the last two. */
static void each_in_context(struct plan *p, struct slice topic, struct slice context,
                            subject_fn *visit, void *arg)
{
    static const char *const ends[] = {"-value", "-key"};
    const struct view_subject *s = view_subject_by_name(p->v, context, topic);
    if (s && !ends_with(topic, ends[0]) && !ends_with(topic, ends[1]))
        visit(p, topic, s, arg);
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        struct slice files =
            slice_str(arena_printf(&p->arena, "%.*s%s/", SLICE_FMT(topic), ends[i]));
        s = view_subject_by_name(p->v, context, slice_of(files.p, files.n - 1));
        if (s)
            visit(p, topic, s, arg);
        for (size_t k = view_subject_find(p->v, context, files); k < view_subjects_n(p->v); k++) {
            s = view_subject_at(p->v, k);
            if (!slice_eq(s->context, context) || !slice_starts(s->name, files))
                break;
            visit(p, topic, s, arg);
        }
    }
}

static void each_subject(struct plan *p, struct slice topic, subject_fn *visit, void *arg)
{
    const struct slice last = SLICE_LIT("\xff"); /* sorts after every name in a context */
    for (size_t i = 0; i < view_subjects_n(p->v);) {
        struct slice context = view_subject_at(p->v, i)->context;
        (void)work_spend(p->work, (uint64_t)3 * WORK_CHECK);
        each_in_context(p, topic, context, visit, arg);
        size_t next = view_subject_find(p->v, context, last);
        i = next > i ? next : i + 1;
    }
}

void consent_ask_subjects(struct plan *p, struct slice topic)
{
    if (p->r->owner_checked)
        each_subject(p, topic, ask, NULL);
}

/* Soft-deleted versions count too, because the team can delete the topic and create it again. */
static void note_versions(struct plan *p, struct slice topic, const struct view_subject *s,
                          void *found)
{
    (void)p;
    (void)topic;
    *(bool *)found |= s->versions_n > 0;
}

void consent_leave_subjects(struct plan *p, struct slice topic, struct slice id)
{
    bool found = false;
    each_subject(p, topic, note_versions, &found);
    if (!found)
        return;
    struct row r = config_row(id, SLICE_LIT(CONFIG_SUBJECTS_UNOWNED), SLICE_LIT("1"));
    facts_put_any(&p->facts, &r);
}
