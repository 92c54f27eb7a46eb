/* Decides changes to the schema registry: adding versions (decide_register.c), deleting them,
 * and settings. */
#include "decide/decide.h"
#include "decide/decisions.h"
#include "decide/schemas/schemas.h"
#include "decide/schemas/subject_plan.h"
#include "decide/soft_delete.h"

#include <stdio.h>

/* --- deleting ------------------------------------------------------------------------------------
 */

static bool is_meant(const struct request_subject *r, const struct view_version *v)
{
    return r->version ? v->version == r->version : r->permanent || !v->deleted;
}

static bool is_living(const struct view *v, const struct view_schema *s)
{
    const struct view_version *use;
    for (size_t i = 0; (use = view_schema_use(v, s, i)) != NULL; i++)
        if (!use->deleted)
            return true;
    return false;
}

static bool is_referred(struct plan *p, const struct view_version *v)
{
    const struct view_schema *by;
    const struct view_subject *s = v->subject;
    for (size_t i = 0;
         (by = view_schema_referring(p->v, s->context, s->name, v->version, i)) != NULL; i++) {
        if (!is_living(p->v, by) && !p->r->subject->permanent)
            continue;
        outcome_set(p->out, ERR_CONFLICT, "schema.referenced",
                    "version %d of %.*s is referred to by the schema %d", v->version,
                    SLICE_FMT(s->name), by->id);
        return true;
    }
    return false;
}

static void refuse_version(struct plan *p, enum err_code code, const char *reason, const char *why)
{
    outcome_set(p->out, code, reason, "version %d of %.*s %s", p->r->subject->version,
                SLICE_FMT(p->r->subject->subject), why);
}

/* A version must be soft-deleted before it can be deleted permanently. */
static bool may_go(struct plan *p, const struct view_subject *s)
{
    const struct request_subject *r = p->r->subject;
    const struct view_version *v = NULL;
    for (size_t i = 0; s && r->version && i < s->versions_n; i++)
        if (s->version[i].version == r->version)
            v = &s->version[i];
    if (!s || !s->versions_n)
        outcome_set(p->out, ERR_NOT_FOUND, "subject.unknown", "there is no subject %.*s",
                    SLICE_FMT(r->subject));
    else if (!r->version && !r->permanent && !s->living_n)
        outcome_set(
            p->out, ERR_NOT_FOUND, "subject.deleted",
            "the subject %.*s is already deleted; use permanent=true to delete it permanently",
            SLICE_FMT(r->subject));
    else if (!r->version && r->permanent && s->living_n)
        outcome_set(p->out, ERR_CONFLICT, "subject.not-deleted",
                    "the subject %.*s must be soft-deleted before it is deleted permanently",
                    SLICE_FMT(r->subject));
    else if (r->version && !v)
        refuse_version(p, ERR_NOT_FOUND, "version.unknown", "does not exist");
    else if (v && v->deleted && !r->permanent)
        refuse_version(p, ERR_NOT_FOUND, "version.deleted",
                       "is already deleted; use permanent=true to delete it permanently");
    else if (v && !v->deleted && r->permanent)
        refuse_version(p, ERR_CONFLICT, "version.not-deleted",
                       "must be soft-deleted before it is deleted permanently");
    else
        return true;
    return false;
}

static void delete_versions(struct plan *p)
{
    const struct request_subject *r = p->r->subject;
    struct subject_edit s = subject_open(p, r->context, r->subject);
    enum subject_mode mode = view_subject_mode(p->v, r->context, r->subject);
    if (!may_go(p, s.is))
        return;
    if (mode == SUBJECT_READONLY || mode == SUBJECT_READONLY_OVERRIDE) {
        outcome_set(p->out, ERR_CONFLICT, "mode.read-only", "the subject is in read-only mode");
        return;
    }
    size_t left = s.is->versions_n;
    plan_add_body(p, "\"versions\":[");
    for (size_t i = 0, n = 0; i < s.is->versions_n; i++) {
        const struct view_version *v = &s.is->version[i];
        if (!is_meant(r, v))
            continue;
        if (is_referred(p, v))
            return;
        struct row row = version_row(&s, v);
        row.cell[VERSION_DELETED].i = 1;
        plan_add_body(p, "%s%d", n++ ? "," : "", v->version);
        if (!r->permanent) {
            facts_put_any(&p->facts, &row);
            continue;
        }
        facts_delete_any(&p->facts, &row);
        schema_let_go(p, v->schema, s.is, r->version);
        left--;
    }
    plan_add_body(p, "]}");
    subject_close(p, &s, left);
}

/* --- settings ------------------------------------------------------------------------------------
 */

static void set_level(struct plan *p)
{
    const struct request_subject *r = p->r->subject;
    struct subject_edit s = subject_open(p, r->context, r->subject);
    int64_t level = r->remove ? -1 : r->level;
    struct slice config = !r->remove && r->config.n ? r->config : SLICE_LIT("");
    plan_add_body(p, "\"set\":true}");
    if (s.row.cell[SUBJECT_LEVEL].i == level && slice_eq(s.row.cell[SUBJECT_SETTINGS].b, config))
        return;
    s.row.cell[SUBJECT_LEVEL].i = level;
    s.row.cell[SUBJECT_SETTINGS].b = config;
    subject_close(p, &s, s.is ? s.is->versions_n : 0);
}

/* Does the subject, or any subject in the context, have non-deleted versions? */
static bool has_versions(const struct view *v, const struct request_subject *r)
{
    for (size_t i = view_subject_find(v, r->context, r->subject); i < view_subjects_n(v); i++) {
        const struct view_subject *s = view_subject_at(v, i);
        if (!slice_eq(s->context, r->context) || (r->subject.n && !slice_eq(s->name, r->subject)))
            return false;
        if (s->living_n)
            return true;
    }
    return false;
}

static void set_mode(struct plan *p)
{
    const struct request_subject *r = p->r->subject;
    struct subject_edit s = subject_open(p, r->context, r->subject);
    enum subject_mode mode = r->remove ? SUBJECT_UNSET : r->mode;
    plan_add_body(p, "\"set\":true}");
    if (s.row.cell[SUBJECT_MODE_CELL].i == mode)
        return;
    if (mode == SUBJECT_IMPORT && !r->force && has_versions(p->v, r)) {
        outcome_set(
            p->out, ERR_CONFLICT, "mode.not-empty",
            "IMPORT mode requires that no versions exist yet; override this with force=true");
        return;
    }
    s.row.cell[SUBJECT_MODE_CELL].i = mode;
    subject_close(p, &s, s.is ? s.is->versions_n : 0);
}

/* --- all changes ---------------------------------------------------------------------------------
 */

static bool is_ready(struct plan *p)
{
    if (p->r->subject->change == SUBJECT_ADOPT || (!decide_subjects_due(p->c) && registry_is_on(p)))
        return true;
    outcome_set(p->out, ERR_UNAVAILABLE, "registry.starting",
                "the contracts' schemas are being added to the registry: try again");
    return false;
}

/* The subjects of a soft-deleted topic, including those of its schemas' files, cannot be
 * changed, because undeleting the topic restores them. */
static bool is_kept(struct plan *p)
{
    static const char *const ends[] = {"-value", "-key"};
    const struct request_subject *r = p->r->subject;
    const uint8_t *slash = r->subject.n ? slice_find(r->subject, '/') : NULL;
    struct slice name = slash ? slice_of(r->subject.p, (size_t)(slash - r->subject.p)) : r->subject;
    for (size_t i = 0; !r->context.n && i < 2; i++) {
        size_t n = strlen(ends[i]);
        if (name.n <= n || memcmp(name.p + name.n - n, ends[i], n) != 0)
            continue;
        const struct view_topic *t = view_topic_kept(p->v, slice_of(name.p, name.n - n));
        if (!t || !t->contract)
            continue;
        outcome_set(p->out, ERR_DENIED, "subject.contract", "%s", soft_delete_says(p, t->name));
        return true;
    }
    return false;
}

/* Validates a change that addresses a subject by name. */
static bool may_change(struct plan *p)
{
    const struct request_subject *r = p->r->subject;
    bool is_key, settings = r->change == SUBJECT_CONFIG || r->change == SUBJECT_MODE;
    bool registers = r->change == SUBJECT_PROPOSE || r->change == SUBJECT_REGISTER;
    if ((r->subject.n == 0 && !settings) || !subject_name_ok(r->context, r->subject)) {
        outcome_set(p->out, ERR_INVALID, "subject.invalid",
                    "a subject name must have 1 to %d characters, including its context, and no "
                    "control characters",
                    CATALOGUE_SUBJECT_NAME_MAX_BYTES);
        return false;
    }
    if (is_kept(p))
        return false;
    if (r->change == SUBJECT_DELETE && view_subject_is_kept_types(p->v, r->context, r->subject)) {
        outcome_set(p->out, ERR_DENIED, "subject.contract",
                    "the topic needs these schemas to read and mask its stored records; to reject "
                    "a type or a version, change the contract");
        return false;
    }
    if (!settings && view_subject_is_writers(p->v, r->context, r->subject))
        return true;
    const struct view_topic *t = view_subject_file_topic(p->v, r->context, r->subject);
    if (!t && !registers)
        t = view_subject_topic(p->v, r->context, r->subject, &is_key);
    if (!t)
        return true;
    outcome_set(p->out, ERR_DENIED, "subject.contract",
                "the subject belongs to the contract of the topic %.*s: change the contract",
                SLICE_FMT(t->name));
    return false;
}

void decide_subject(struct plan *p)
{
    static const struct {
        const char *action;
        void (*decide)(struct plan *p);
    } changes[] = {
        [SUBJECT_REGISTER] = {"subject.register", subject_register},
        [SUBJECT_PROPOSE] = {"subject.propose", subject_propose},
        [SUBJECT_DELETE] = {"subject.delete", delete_versions},
        [SUBJECT_CONFIG] = {"subject.config", set_level},
        [SUBJECT_MODE] = {"subject.mode", set_mode},
        [SUBJECT_REFUSE] = {"subject.refuse", subject_refuse},
        [SUBJECT_RESTORE] = {"subject.restore", subjects_import},
        [SUBJECT_ADOPT] = {"subject.adopt", subjects_adopt},
        [SUBJECT_RESERVE] = {"subject.reserve", subjects_reserve},
        [SUBJECT_CONTRACT] = {"topic.adopt", adoption_at_registration},
    };
    const struct request_subject *r = p->r->subject;
    if (!r) { /* forwarded by a node; only HTTP carries a subject */
        outcome_set(p->out, ERR_UNSUPPORTED, "request.unknown", "the request has no subject");
        return;
    }
    bool named = r->change <= SUBJECT_MODE;
    if (!is_ready(p) || (named && !may_change(p)))
        return;
    plan_set_schema_context(p, r->context);
    plan_set_action(p, changes[r->change].action);
    plan_set_target(
        p,
        slice_str(r->context.n ? arena_printf(&p->arena, "Subject/:%.*s:%.*s",
                                              SLICE_FMT(r->context), SLICE_FMT(r->subject))
                               : arena_printf(&p->arena, "Subject/%.*s", SLICE_FMT(r->subject))));
    changes[r->change].decide(p);
}
