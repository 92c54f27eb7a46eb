/* Adds the schemas of record types to `<topic>-value/writers`. */
#include "decide/schemas/schemas.h"

enum {
    KEPT_PER_SUBJECT_MAX = 100, /* the latest versions, when a contract is applied */
    PROPOSED_TOPICS_MAX = 100,  /* by one registration */
};

struct keeper {
    struct plan *p;
    struct slice topic;
    struct subject_edit writers;
    struct map added;    /* by ID */
    struct map compared; /* by ID and type */
    size_t versions_n;
    bool is_full;
};

static struct keeper keeper_open(struct plan *p, struct slice topic)
{
    const char *name =
        arena_printf(&p->arena, "%.*s-value" SUBJECT_WRITERS_SUFFIX, SLICE_FMT(topic));
    struct keeper k = {
        .p = p, .topic = topic, .writers = subject_open(p, SLICE_NULL, slice_str(name))};
    k.versions_n = k.writers.is != NULL ? k.writers.is->versions_n : 0;
    return k;
}

/* An adopted schema is marked by a `since` other than 0. */
static void keeper_add(struct keeper *k, int32_t id, bool is_adopted, bool shares_references)
{
    struct slice key = slice_of(&id, sizeof id);
    if (view_kept_type(k->p->v, k->topic, id) != NULL || map_get(&k->added, key) != NULL)
        return;
    k->is_full = k->versions_n >= CATALOGUE_SUBJECT_VERSIONS_MAX ||
                 k->writers.row.cell[SUBJECT_LAST].i >= INT32_MAX;
    if (k->is_full)
        return;
    struct row row = row_new(TABLE_VERSION);
    int64_t version = ++k->writers.row.cell[SUBJECT_LAST].i;
    row.cell[VERSION_SUBJECT].b = k->writers.row.cell[SUBJECT_KEY].b;
    row.cell[VERSION_NUMBER].i = version;
    row.cell[VERSION_SCHEMA].i = id;
    row.cell[VERSION_SINCE].i = is_adopted ? version : 0;
    row.cell[VERSION_TIME].i = k->p->r->now_ms;
    if (shares_references)
        version_share_references(&row);
    facts_put(&k->p->facts, &row, 0);
    (void)map_put(&k->added, key, k);
    k->versions_n++;
}

static void keeper_close(struct keeper *k)
{
    if (k->added.n > 0)
        subject_close(k->p, &k->writers, k->versions_n);
    map_free(&k->added);
    map_free(&k->compared);
}

/* ---- When a contract is applied ---- */

static size_t first_kept_of(const struct view_subject *s)
{
    return s->versions_n > KEPT_PER_SUBJECT_MAX ? s->versions_n - KEPT_PER_SUBJECT_MAX : 0;
}

size_t record_types_older_n(const struct type_list *l, const struct view_subject *s,
                            struct slice name)
{
    for (size_t i = s->versions_n; i-- > first_kept_of(s);) {
        const struct schema *writer = type_list_compile(l, s->version[i].schema);
        if (writer != NULL && schema_type_relates(l->schema, writer, name, TYPE_IS_SAME))
            return i;
    }
    return s->versions_n;
}

/* True once for each schema and type, unless the topic keeps the schema already. */
static bool is_undecided(struct keeper *k, int32_t id, struct slice name)
{
    const uint64_t key[] = {(uint64_t)id, hash_bytes(name, 0)};
    return map_put(&k->compared, slice_of(key, sizeof key), k) == NULL &&
           view_kept_type(k->p->v, k->topic, id) == NULL;
}

/* When a type is first listed, stored records may have any of its versions, so all are kept. Those
 * before the contract's are adopted, as a topic's first contract adopts those of its own subject.
 */
static void keep_subject(struct keeper *k, const struct type_list *l, struct slice subject,
                         struct slice name, bool is_first)
{
    const struct view_subject *s = view_subject_by_name(l->view, SLICE_NULL, subject);
    if (s == NULL)
        return;
    size_t older_n = is_first ? record_types_older_n(l, s, name) : 0;
    for (size_t i = first_kept_of(s); i < s->versions_n; i++) {
        const struct view_version *v = &s->version[i];
        const struct schema *writer =
            is_undecided(k, v->schema->id, name) ? type_list_compile(l, v->schema) : NULL;
        if (writer != NULL && schema_writes_type(writer, name) &&
            (is_first || type_list_judge(l, name, writer, false) != TYPE_UNKNOWN))
            keeper_add(k, v->schema->id, i < older_n && !v->deleted, v->shares_references);
    }
}

/* A running producer may have got its ID from another topic with the same type, without any version
 * in the shared subject. */
static void keep_from_other_topics(struct keeper *k, const struct type_list *l)
{
    (void)work_spend(k->p->work, l->view->topics_n * 4 * WORK_COMPARISON);
    for (size_t i = 0; i < l->view->topics_n; i++) {
        const struct view_topic *t = view_topic_at(l->view, i);
        const struct view_subject *writers =
            contract_lists_types(t->contract) ? view_topic_writers(l->view, t, false) : NULL;
        struct type_list other;
        struct slice name;
        if (writers == NULL || slice_eq(t->name, k->topic) || !type_list_open(&other, l->view, t))
            continue;
        (void)work_spend(k->p->work, WORK_CHECK);
        for (size_t n = 0; (name = schema_listed_type(l->schema, n)).p != NULL; n++)
            if (schema_lists_type(other.schema, name))
                keep_subject(k, l, writers->name, name, false);
    }
}

void record_types_keep_registered(struct plan *p, const struct type_list *now,
                                  const struct type_list *was)
{
    struct keeper k = keeper_open(p, now->contract->name);
    struct slice name;
    for (size_t i = 0; (name = schema_listed_type(now->schema, i)).p != NULL; i++) {
        bool is_first = was == NULL || !schema_lists_type(was->schema, name);
        const char *own = arena_printf(&p->arena, "%.*s-%.*s", SLICE_FMT(k.topic), SLICE_FMT(name));
        keep_subject(&k, now, slice_str(own), name, is_first);
        keep_subject(&k, now, name, name, is_first);
    }
    keep_from_other_topics(&k, now);
    if (k.is_full)
        plan_impact(p, IMPACT_SCHEMA_PRODUCERS, DOCUMENT_TOPIC, k.topic, -1,
                    "producers that send further schemas will be rejected, because a topic keeps "
                    "at most %d schemas of its types",
                    CATALOGUE_SUBJECT_VERSIONS_MAX);
    keeper_close(&k);
}

/* ---- When a schema is registered ---- */

struct registered_type {
    struct plan *p;
    int32_t id;
    struct schema *compiled[2]; /* owned; by contract_variant, on first use */
    struct map settled;         /* names of the topics that keep it */
    const struct view_topic *lacking[PROPOSED_TOPICS_MAX];
    size_t lacking_n;
};

static const struct schema *registered_compiled(struct registered_type *x, const struct contract *k)
{
    const struct request_subject *r = x->p->r->subject;
    bool variant = contract_variant(k, &(struct view_schema){.format = r->format});
    const struct schema_options options = {
        .check_formats = variant, .unknown_fields = variant, .no_values = true, .lenient = true};
    struct schema_reference *refs = NULL;
    size_t refs_n = 0, missing = 0;
    if (r->format != k->value.format)
        return NULL;
    if (x->compiled[variant] == NULL &&
        view_references(x->p->v, r->context, r->reference, r->references_n, &x->p->arena, &refs,
                        &refs_n, &missing))
        (void)schema_compile(r->format, r->text, refs, refs_n, &options, &x->compiled[variant],
                             NULL, NULL);
    return x->compiled[variant];
}

static void offer_to_users(struct registered_type *x, struct slice subject)
{
    struct type_users u = {.view = x->p->v, .subject = subject};
    while (type_users_next(&u)) {
        struct slice topic = u.topic->name;
        if (map_get(&x->settled, topic) != NULL || view_kept_type(u.view, topic, x->id) != NULL)
            continue;
        const struct schema *writer = registered_compiled(x, u.list.contract);
        if (writer == NULL || !schema_writes_type(writer, u.name))
            continue;
        if (type_list_judge(&u.list, u.name, writer, false) != TYPE_UNKNOWN) {
            struct keeper k = keeper_open(x->p, topic);
            keeper_add(&k, x->id, false, x->p->r->subject->shares_references);
            keeper_close(&k);
            (void)map_put(&x->settled, topic, x);
        } else if (u.topic->governed && x->lacking_n < PROPOSED_TOPICS_MAX) {
            x->lacking[x->lacking_n++] = u.topic;
        }
    }
}

/* The client registers with one topic directly, but may send the ID to all that list the type. */
static void offer_from_topic(struct registered_type *x, const struct view_topic *t)
{
    struct type_list l;
    struct slice name;
    const struct schema *writer =
        type_list_open(&l, x->p->v, t) ? registered_compiled(x, t->contract) : NULL;
    (void)map_put(&x->settled, t->name, x);
    for (size_t i = 0; writer != NULL && (name = schema_listed_type(l.schema, i)).p != NULL; i++)
        if (schema_writes_type(writer, name))
            offer_to_users(x, name);
}

void record_types_register(struct plan *p, int32_t id, bool is_new)
{
    const struct request_subject *r = p->r->subject;
    struct registered_type x = {.p = p, .id = id};
    if (r->context.n > 0)
        return;
    const struct view_topic *owner = view_subject_file_topic(p->v, r->context, r->subject);
    if (owner == NULL)
        offer_to_users(&x, r->subject);
    else if (view_subject_is_kept_types(p->v, r->context, r->subject))
        offer_from_topic(&x, owner);
    if (owner == NULL && is_new && r->id == 0)
        proposals_add_for_values(p, x.lacking, x.lacking_n);
    schema_unref(x.compiled[0]);
    schema_unref(x.compiled[1]);
    map_free(&x.settled);
}
