#include "catalogue/features_used.h"

#include "base/check.h"
#include "base/codec.h"
#include "catalogue/access/tokens.h"
#include "catalogue/erasure/erasure_view.h"
#include "catalogue/schemas/newer_schemas.h"
#include "catalogue/schemas/subject.h"
#include "policy/access/approval.h"
#include "policy/field_features.h"
#include "policy/limits.h"
#include "policy/masks/personal.h"
#include "policy/name_list.h"
#include "schema/files.h"
#include "schema/newer.h"

/* ---- documents ---- */

static void add_if(struct feature_list *l, bool used, enum feature feature)
{
    for (size_t i = 0; used && i < l->n; i++)
        used = l->item[i] != feature;
    if (used)
        l->item[l->n++] = feature;
}

/* Defaults are stored as they were written, and releases before 0.6.0 reject these two values. */
static bool undoes_edition(const struct defaults *d)
{
    for (size_t i = 0; i < d->paths.n; i++) {
        struct slice path = d->paths.item[i], json = d->values.item[i];
        int64_t ms;
        if (!slice_take(&json, "\""))
            continue;
        struct slice text = slice_of(json.p, json.n - 1);
        if ((slice_eq_str(path, "key.partitioner") && slice_eq_str(text, "any")) ||
            (slice_eq_str(path, "timestamp.past") && duration_parse(text, &ms) && ms < 0))
            return true;
    }
    return false;
}

static void add_contract(struct feature_list *l, const struct contract *k)
{
    bool checked = k->value.compatibility.n > 0 && !slice_eq_str(k->value.compatibility, "NONE");
    bool framed = k->value.framing != FRAMING_NONE || k->key.framing != FRAMING_NONE ||
                  k->value.accept != ACCEPT_LATEST;
    add_if(l, k->key.schema_text.n > 0, FEATURE_KEY_SCHEMA);
    add_if(l, k->value.schema_text.n > POLICY_SMALL_SCHEMA_MAX_BYTES, FEATURE_PUBLISHED_SCHEMAS);
    add_if(l, k->mode == MODE_SHADOW, FEATURE_SHADOW);
    add_if(l, k->mode == MODE_QUARANTINE, FEATURE_QUARANTINE);
    add_if(l, k->once.id == ONCE_CLOUDEVENT, FEATURE_ONCE_CLOUDEVENT);
    add_if(l, checked, FEATURE_COMPATIBILITY);
    add_if(l, k->value.unknown_fields, FEATURE_UNKNOWN_FIELDS);
    add_if(l, framed, FEATURE_FRAMING);
    add_if(l, k->value.accept == ACCEPT_RESOLVABLE, FEATURE_RESOLVABLE);
    for (size_t i = 0; i < k->personal.replace_values.n; i++)
        add_if(l,
               k->personal.replace_values.item[i].n > PERSONAL_ITEM_MAX_BYTES ||
                   k->personal.replace_pointers.item[i].n > PERSONAL_ITEM_MAX_BYTES,
               FEATURE_SHOW);
    add_if(l, k->flush == FLUSH_REPLICATED, FEATURE_DEFERRED_SYNC);
    add_if(l, undoes_edition(&k->defaults), FEATURE_EDITION);
}

static void add_policy(struct feature_list *l, const struct policy *k)
{
    add_if(l, k->governance == GOVERNANCE_OPTIONAL, FEATURE_OPTIONAL_GOVERNANCE);
    add_if(l, k->compatibility.n > 0, FEATURE_COMPATIBILITY);
    add_if(l, name_list_has_str(k->allowed_formats, "avro"), FEATURE_AVRO);
    add_if(l, name_list_has_str(k->allowed_formats, "msgpack"), FEATURE_MSGPACK);
    add_if(l, name_list_has_str(k->allowed_formats, "protobuf"), FEATURE_PROTOBUF);
    add_if(l, name_list_has_str(k->modes_allowed, "shadow"), FEATURE_SHADOW);
    add_if(l, name_list_has_str(k->modes_allowed, "quarantine"), FEATURE_QUARANTINE);
    add_if(l, k->proposals, FEATURE_PROPOSALS);
    add_if(l, k->deletion_grace_ms > 0, FEATURE_DELETION_POLICY);
    add_if(l, k->deletion_approval == APPROVAL_INDEPENDENT, FEATURE_INDEPENDENT_APPROVAL);
    add_if(l, k->adopt.team.n > 0, FEATURE_ADOPTION);
    add_if(l, undoes_edition(&k->defaults), FEATURE_EDITION);
}

static bool has_long_principal(const struct document *d)
{
    const struct name_list *list = d->kind == DOCUMENT_TEAM       ? &d->team.members
                                   : d->kind == DOCUMENT_PRODUCER ? &d->producer.principals
                                   : d->kind == DOCUMENT_GRANT    ? &d->grant.principals
                                                                  : NULL;
    for (size_t i = 0; list && i < list->n; i++)
        if (list->item[i].n > POLICY_SHORT_PRINCIPAL_MAX)
            return true;
    return d->kind == DOCUMENT_QUOTA && d->quota.principal.n > POLICY_SHORT_PRINCIPAL_MAX;
}

static enum feature feature_of_name(const char *name)
{
    static const char *const names[FEATURES] = {
#define FEATURE(symbol, ...) #symbol,
#include "catalogue/features.def"
#undef FEATURE
    };
    for (enum feature f = 0; f < FEATURES; f++)
        if (strcmp(names[f], name) == 0)
            return f;
    UNREACHABLE();
}

struct feature_list document_features(const struct document *d)
{
    struct feature_list l = {0};
    const char *name;
    if (d->kind == DOCUMENT_TOPIC)
        add_contract(&l, &d->topic);
    if (d->kind == DOCUMENT_POLICY)
        add_policy(&l, &d->policy);
    add_if(&l, d->kind == DOCUMENT_WEBHOOK, FEATURE_WEBHOOKS);
    add_if(&l, d->kind == DOCUMENT_LINK, FEATURE_LINK);
    add_if(&l, d->kind == DOCUMENT_LINK && d->link.source.login.mechanism == LINK_LOGIN_OAUTHBEARER,
           FEATURE_LINK_SELECTION);
    add_if(&l, has_long_principal(d), FEATURE_LONG_PRINCIPALS);
    for (size_t row = 0; (name = document_next_feature(d, &row)) != NULL;)
        add_if(&l, true, feature_of_name(name));
    return l;
}

static bool level_has_feature(const void *level, const char *name)
{
    return feature_row(feature_of_name(name))->level <= *(const enum view_level *)level;
}

void document_write_at(const struct document *d, enum view_level level, struct bytes *out)
{
    document_write_for(d, level_has_feature, &level, out);
}

/* ---- the catalogue ---- */

static void note(struct feature_use *use, enum feature feature, const char *kind, struct slice name)
{
    const struct feature_row *row = feature_row(feature);
    if (row->level > use->level)
        *use = (struct feature_use){row->level, row->description, kind, name};
}

static void note_document(struct feature_use *use, const struct document *d)
{
    struct feature_list l = document_features(d);
    for (size_t i = 0; i < l.n; i++)
        note(use, l.item[i], document_kind_name(d->kind), d->name);
}

struct feature_use document_newest_feature(const struct document *d, const struct schema *schema)
{
    struct feature_use use = {0};
    note_document(&use, d);
    if (schema && schema_is_newer(schema))
        note(&use, FEATURE_PUBLISHED_SCHEMAS, document_kind_name(d->kind), d->name);
    return use;
}

static void note_topic(struct feature_use *use, const struct view_topic *t)
{
    if (t->contract)
        note_document(use, &(struct document){
                               .kind = DOCUMENT_TOPIC, .name = t->name, .topic = *t->contract});
    if (t->tiering.on)
        note(use, FEATURE_TIERING, "topic", t->name);
}

static void note_group(struct feature_use *use, const struct view_group *g)
{
    for (int i = 0; i < SHARE_SETTINGS; i++)
        if (g->share.text[i].p)
            note(use, i == SHARE_ASSIGN_ALL ? FEATURE_SHARE_ASSIGNMENT : FEATURE_QUEUES, "group",
                 g->id);
}

static void note_subject(struct feature_use *use, const struct view_subject *s, struct arena *a)
{
    for (size_t i = 0; i < s->versions_n && use->level < VIEW_LEVEL_FOURTH; i++) {
        const struct view_schema *schema = s->version[i].schema;
        int release = schema->format == SCHEMA_PROTOBUF
                          ? schema_files_release(view_schema_text(schema, a))
                          : 0;
        if (release == 3)
            note(use, FEATURE_PROTOBUF_EDITIONS, "subject", s->name);
        if (release == 4)
            *use = (struct feature_use){VIEW_LEVEL_FOURTH, "a Protobuf option that is inf or nan",
                                        "subject", s->name};
        arena_reset(a);
    }
}

/* This may compile schemas, so it comes last, and is skipped if it cannot change the result. */
static void note_newer_schemas(struct feature_use *use, const struct view *v)
{
    const struct sorted *subjects = &subjects_of(v)->subjects;
    enum view_level level = feature_row(FEATURE_PUBLISHED_SCHEMAS)->level;
    for (size_t i = 0; use->level < level && i < v->topics_n; i++)
        if (view_topic_has_newer_schema(v, view_topic_at(v, i)))
            note(use, FEATURE_PUBLISHED_SCHEMAS, "topic", view_topic_at(v, i)->name);
    for (size_t i = 0; use->level < level && i < subjects->n; i++) {
        const struct view_subject *s = sorted_at(subjects, i);
        for (size_t k = 0; k < s->versions_n; k++)
            if (view_schema_is_newer(v, s->version[k].schema))
                note(use, FEATURE_PUBLISHED_SCHEMAS, "subject", s->name);
    }
}

void view_learn_schema_ages(const struct view *v, const atomic_bool *stop)
{
    const struct sorted *subjects = &subjects_of(v)->subjects;
    for (size_t i = 0; i < v->topics_n && !atomic_load(stop); i++)
        (void)view_topic_has_newer_schema(v, view_topic_at(v, i));
    for (size_t i = 0; i < subjects->n; i++) {
        const struct view_subject *s = sorted_at(subjects, i);
        for (size_t k = 0; k < s->versions_n && !atomic_load(stop); k++)
            (void)view_schema_is_newer(v, s->version[k].schema);
    }
}

struct feature_use view_newest_feature(const struct view *v)
{
    const struct sorted *subjects = &subjects_of(v)->subjects;
    struct feature_use use = {0};
    struct arena a;
    for (size_t i = 0; i < v->documents_n; i++)
        note_document(&use, view_document_at(v, i)->document);
    if (v->edition != EDITION_NONE)
        note(&use, FEATURE_EDITION, "cluster", SLICE_LIT(""));
    for (size_t i = 0; use.level < VIEW_LEVEL_LAST && i < v->topics_n; i++)
        note_topic(&use, view_topic_at(v, i));
    for (size_t i = 0; i < v->groups_n; i++)
        note_group(&use, &v->group[i]);
    for (size_t i = 0; i < v->tokens_n; i++)
        if (v->token[i].bounds.role == ACCESS_ROLE_STANDBY)
            note(&use, FEATURE_LINK, "token", v->token[i].name);
    if (view_erasures_n(v) > 0)
        note(&use, FEATURE_PERSONAL, "cluster", SLICE_LIT(""));
    if (view_erasure_totals(v).later_n > 0)
        note(&use, view_erasure_summary(v, 0) ? FEATURE_ERASURE_ARCHIVE : FEATURE_SUBJECT_KINDS,
             "cluster", SLICE_LIT(""));
    arena_init(&a, 0);
    for (size_t i = 0; i < subjects->n; i++)
        note_subject(&use, sorted_at(subjects, i), &a);
    arena_free(&a);
    note_newer_schemas(&use, v);
    return use;
}
