/* Determines, for the data path, which schemas a topic's records may use. */
#include "catalogue/proofs/retired_keys.h"
#include "catalogue/schemas/record_subjects.h"
#include "catalogue/schemas/subject.h"

#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

/* A key for looking up the subject `<topic>-value` without building its name. */
struct subject_name {
    struct slice topic, suffix;
};

static int compare_name(const void *item, const void *key)
{
    const struct view_subject *s = item;
    const struct subject_name *n = key;
    size_t both = n->topic.n + n->suffix.n;
    if (s->context.n)
        return 1;
    struct slice head = slice_of(s->name.p, s->name.n < n->topic.n ? s->name.n : n->topic.n);
    int cmp = slice_cmp(head, n->topic);
    if (cmp || s->name.n <= n->topic.n)
        return cmp ? cmp : -1;
    cmp = slice_cmp(slice_of(s->name.p + n->topic.n, s->name.n - n->topic.n), n->suffix);
    return cmp ? cmp : (s->name.n > both) - (s->name.n < both);
}

const struct view_subject *view_topic_subject(const struct view *v, const struct view_topic *t,
                                              bool is_key)
{
    const struct subject_name name = {t->name, is_key ? SLICE_LIT("-key") : SLICE_LIT("-value")};
    return sorted_get(&subjects_of(v)->subjects, compare_name, &name);
}

const struct view_subject *view_topic_writers(const struct view *v, const struct view_topic *t,
                                              bool is_key)
{
    const struct subject_name name = {t->name, is_key ? SLICE_LIT("-key" SUBJECT_WRITERS_SUFFIX)
                                                      : SLICE_LIT("-value" SUBJECT_WRITERS_SUFFIX)};
    return sorted_get(&subjects_of(v)->subjects, compare_name, &name);
}

int64_t view_schemas_revision(const struct view *v, const struct view_topic *t)
{
    const struct view_topic *parent = view_parent(v, t);
    uint64_t sum = 0;
    for (int is_key = 0; is_key < 2; is_key++) {
        const struct view_subject *own = view_topic_subject(v, parent ? parent : t, is_key);
        const struct view_subject *writers = view_topic_writers(v, parent ? parent : t, is_key);
        sum += (own ? own->rev : 0) + (writers ? writers->rev : 0);
    }
    return (int64_t)sum;
}

/* The latest version with this schema. */
static const struct view_version *version_with(const struct view_subject *s, int32_t id)
{
    for (size_t i = s ? s->versions_n : 0; i-- > 0;)
        if (s->version[i].schema->id == id)
            return &s->version[i];
    return NULL;
}

/* The version of the subject that the contract of `t` has, also if that is an earlier contract. */
static const struct view_version *version_of_contract(const struct view_subject *s,
                                                      const struct view_topic *t)
{
    if (!leaf_of(t)->is_earlier)
        return view_contract_version(s);
    for (size_t i = s->versions_n; i-- > 0;)
        if (s->version[i].since && s->version[i].time_ms <= t->updated_ms)
            return &s->version[i];
    return NULL;
}

enum { INTERCHANGEABLE = 1, RESOLVES = 2, RELATION_BITS = 2 };

/* How a schema relates to the contract's schema, whose ID is `own_id`. This is needed for every
 * batch, so the last result is cached with that ID. */
static uint64_t relation_of(const struct view_schema *s, const struct schema *compiled,
                            int32_t own_id, const struct schema *own)
{
    struct leaf_schema *leaf = (struct leaf_schema *)(uintptr_t)s;
    uint64_t known = atomic_load_explicit(&leaf->relation, memory_order_relaxed);
    if (known >> RELATION_BITS == (uint64_t)own_id)
        return known;
    known = (uint64_t)own_id << RELATION_BITS |
            (schema_interchangeable(compiled, own) ? INTERCHANGEABLE : 0) |
            (schema_resolves(own, compiled) ? RESOLVES : 0);
    atomic_store_explicit(&leaf->relation, known, memory_order_relaxed);
    return known;
}

enum view_taken view_topic_takes(const struct view *v, const struct view_topic *t, bool is_key,
                                 const struct view_schema *s, struct schema **out)
{
    *out = NULL;
    if (!s)
        return VIEW_UNKNOWN;
    if (!is_key && s->id == t->schema_id && !s->context.n)
        return view_topic_schema(t, out) ? VIEW_TAKEN : VIEW_BROKEN;
    const struct view_subject *subject = s->context.n ? NULL : view_topic_subject(v, t, is_key);
    const struct view_version *its = version_with(subject, s->id);
    if (!its && subject)
        its = version_with(view_topic_writers(v, t, is_key), s->id);
    const struct view_version *now = its ? version_of_contract(subject, t) : NULL;
    if (!its)
        return VIEW_OTHER_SUBJECT;
    if (is_key && now && now->schema->id == s->id)
        return view_topic_key_schema(t, out) ? VIEW_TAKEN : VIEW_BROKEN;
    if (!schema_leaf_compiled(v, (const struct leaf_schema *)s, contract_variant(t->contract, s),
                              out))
        return VIEW_BROKEN;
    enum contract_accept accept = t->contract->value.accept;
    struct schema *own = NULL;
    if (!now || its->deleted)
        return VIEW_RETIRED;
    /* since == 0 means that it was never a version of the contract. */
    if (accept != ACCEPT_LATEST && its->subject == subject && its->since &&
        its->version >= now->since && its->version <= now->version)
        return VIEW_TAKEN;
    if (!(is_key ? view_topic_key_schema(t, &own) : view_topic_schema(t, &own)) || !own)
        return VIEW_RETIRED;
    uint64_t enough = accept == ACCEPT_RESOLVABLE ? INTERCHANGEABLE | RESOLVES : INTERCHANGEABLE;
    return relation_of(s, *out, now->schema->id, own) & enough ? VIEW_TAKEN : VIEW_RETIRED;
}

/* --- callbacks for record validation --- */

enum { OLDER_MAX = 32 };

static bool find_key(void *arg, struct slice kid, struct judge_key *out)
{
    const struct view_judging *j = arg;
    const struct view_key *k = view_key_ever(j->view, kid);
    if (!k)
        return false;
    *out = (struct judge_key){k->producer, k->key};
    return true;
}

static const struct producer *next_producer(void *arg, struct slice principal, size_t *at)
{
    const struct view_judging *j = arg;
    return view_next_writer(j->view, principal, j->topic->name, at);
}

/* "7", or the beginning of its GUID. */
static void name_text(const struct frame_name *name, char out[24])
{
    if (name->id)
        (void)snprintf(out, 24, "%d", name->id);
    else
        (void)snprintf(out, 24, "%02x%02x%02x%02x-...", name->guid[0], name->guid[1], name->guid[2],
                       name->guid[3]);
}

static void tell_other(const struct view_judging *j, bool is_key, const struct view_schema *s,
                       const char *name, struct judge_named *out)
{
    const struct view_version *use = view_schema_use(j->view, s, 0);
    struct slice subject = use ? use->subject->name : SLICE_LIT("no subject");
    out->code = VERDICT_SCHEMA_WRONG_SUBJECT;
    if (!is_key && contract_lists_types(j->topic->contract)) {
        (void)snprintf(out->detail, sizeof out->detail,
                       "the schema %s of the subject %.*s is not a type that the contract lists",
                       name, (int)(subject.n < 80 ? subject.n : 80), (const char *)subject.p);
        return;
    }
    (void)snprintf(out->detail, sizeof out->detail,
                   "the schema %s belongs to %.*s, not to this topic's %s: send the record to its "
                   "own topic, or with the contract's schema",
                   name, (int)(subject.n < 80 ? subject.n : 80), (const char *)subject.p,
                   is_key ? "keys" : "values");
}

static void tell_retired(const struct view_judging *j, bool is_key, const struct view_schema *s,
                         const char *name, struct judge_named *out)
{
    const struct view_subject *subject = view_topic_subject(j->view, j->topic, is_key);
    const struct view_version *latest = view_contract_version(subject);
    bool all = j->topic->contract->value.accept != ACCEPT_LATEST;
    out->code = VERDICT_SCHEMA_RETIRED;
    if (!version_with(subject, s->id)) {
        (void)snprintf(out->detail, sizeof out->detail,
                       "the %sschema %s is accepted only with value.accept: resolvable, and while "
                       "it resolves to the contract's schema without loss: send with version %d",
                       is_key ? "key's " : "", name, latest ? latest->version : 0);
        return;
    }
    (void)snprintf(
        out->detail, sizeof out->detail,
        "the %sschema %s is an older version (version %d of its subject); the contract accepts %s: "
        "send with version %d%s",
        is_key ? "key's " : "", name, version_with(subject, s->id)->version,
        all ? "those since the last incompatible change" : "the latest only",
        latest ? latest->version : 0, all ? "" : ", or set value.accept: compatible");
}

static void find_schema(void *arg, bool is_key, const struct frame_name *name,
                        struct judge_named *out)
{
    const struct view_judging *j = arg;
    const struct view_schema *s = name->id ? view_schema_by_id(j->view, SLICE_LIT(""), name->id)
                                           : view_schema_by_guid(j->view, name->guid, 0);
    char text[24];
    name_text(name, text);
    if (s && !is_key && view_judge_record_type(j, s, text, out->index, out))
        return;
    out->code = VERDICT_SCHEMA_UNKNOWN;
    switch (s ? view_topic_takes(j->view, j->topic, is_key, s, &out->schema) : VIEW_UNKNOWN) {
    case VIEW_TAKEN:
        out->code = VERDICT_ACCEPTED;
        return;
    case VIEW_OTHER_SUBJECT:
        tell_other(j, is_key, s, text, out);
        return;
    case VIEW_RETIRED:
        tell_retired(j, is_key, s, text, out);
        return;
    case VIEW_BROKEN:
        (void)snprintf(out->detail, sizeof out->detail,
                       "the schema %s does not compile on this node: register it again", text);
        return;
    case VIEW_UNKNOWN:
        (void)snprintf(out->detail, sizeof out->detail,
                       "no schema %s is known in this cluster: configure the serializer to use "
                       "this cluster's registry (schema.registry.url)",
                       text);
    }
}

static struct schema *older_schema(void *arg, bool is_key, size_t i)
{
    const struct view_judging *j = arg;
    const struct view_subject *s = view_topic_subject(j->view, j->topic, is_key);
    const struct view_version *latest = view_contract_version(s);
    for (size_t k = latest ? (size_t)(latest - s->version) : 0; k-- > 0 && i < OLDER_MAX;) {
        struct schema *schema;
        if (!s->version[k].deleted &&
            view_topic_takes(j->view, j->topic, is_key, s->version[k].schema, &schema) ==
                VIEW_TAKEN &&
            i-- == 0)
            return schema;
    }
    return NULL;
}

bool view_judging_begin(struct view_judging *j, const struct view *v, const struct view_topic *t,
                        struct slice principal, int64_t now_ms)
{
    *j = (struct view_judging){.view = v, .topic = t};
    j->ctx = (struct judge_context){
        .topic = t->name,
        .contract = t->contract,
        .contract_version = t->version,
        .now_ms = now_ms,
        .principal = principal,
        .principal_granted = view_principal_may_write(v, principal, t->name),
        .find_key = find_key,
        .find_key_arg = j,
        .find_schema = find_schema,
        .older_schema = older_schema,
        .find_schema_arg = j,
        .seen = &j->seen,
        .rules = t->rules,
        .next_producer = next_producer,
    };
    return view_topic_schema(t, &j->ctx.schema) && view_topic_key_schema(t, &j->ctx.key_schema);
}

bool view_judging_payload(struct view_judging *j, bool is_key, const struct judge_record *rec,
                          struct slice *payload, struct schema **schema)
{
    const struct contract *c = j->topic->contract;
    enum framing framing = is_key ? c->key.framing : c->value.framing;
    *payload = is_key ? rec->key : rec->value;
    *schema = is_key ? j->ctx.key_schema : j->ctx.schema;
    if (!payload->p || !*schema || framing == FRAMING_NONE)
        return payload->p && *schema;
    struct frame frame = {0};
    struct judge_named named;
    if (!frame_read(framing, is_key, judge_frame_header(rec, is_key), *payload, &frame,
                    named.detail, sizeof named.detail))
        return false;
    named.index = *frame_index(&frame);
    find_schema(j, is_key, &frame.name, &named);
    *payload = frame.payload;
    *schema = named.schema;
    return named.code == VERDICT_ACCEPTED &&
           schema_skip_index(named.schema, framing == FRAMING_HEADER ? &frame.index : payload);
}
