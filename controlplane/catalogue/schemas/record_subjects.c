#include "catalogue/schemas/record_subjects.h"

#include "base/mem.h"
#include "catalogue/schemas/subject.h"

#include <stdatomic.h>
#include <stdio.h>

enum {
    TYPE_VERSIONS_COMPARED_MAX = 100, /* earlier schemas of a contract */
    TYPE_CACHE_SLOTS = 256,           /* for each topic */
    TYPE_STATUS_MASK = 3,
    TYPE_NAME_SHOWN_MAX = 80,
};

static bool name_ends_with(struct slice name, const char *end)
{
    size_t n = strlen(end);
    return name.n >= n && slice_eq_str(slice_from(name, name.n - n), end);
}

bool record_type_name_is_valid(struct slice name)
{
    return name.n > 0 && !slice_find(name, '/') && !slice_find(name, ':') &&
           !name_ends_with(name, "-value") && !name_ends_with(name, "-key") &&
           !slice_eq_str(name, "value") && !slice_eq_str(name, "key");
}

/* ---- Comparing a writer with a contract ---- */

bool type_list_open(struct type_list *out, const struct view *v, const struct view_topic *t)
{
    if (!contract_lists_types(t->contract))
        return false;
    *out = (struct type_list){
        .view = v, .contract = t->contract, .history = view_topic_subject(v, t, false)};
    return view_topic_schema(t, &out->schema) && out->schema != NULL;
}

struct schema *type_list_compile(const struct type_list *l, const struct view_schema *s)
{
    struct schema *made = NULL;
    if (s->format == l->contract->value.format)
        (void)schema_leaf_compiled(l->view, (const struct leaf_schema *)s,
                                   contract_variant(l->contract, s), &made);
    return made;
}

/* The newest schema of the contract's history that has this version of the type, or NULL. */
static const struct view_version *version_with_type(const struct type_list *l, struct slice name,
                                                    const struct schema *writer)
{
    size_t left = TYPE_VERSIONS_COMPARED_MAX, bytes = 0;
    for (size_t i = l->history != NULL ? l->history->versions_n : 0; i-- > 0 && left > 0;) {
        const struct view_version *v = &l->history->version[i];
        if (v->deleted || v->since == 0)
            continue;
        left--;
        bytes += ((const struct leaf_schema *)v->schema)->text.n;
        const struct schema *had =
            bytes <= CATALOGUE_COMPARED_MAX_BYTES ? type_list_compile(l, v->schema) : NULL;
        if (had != NULL && schema_type_relates(had, writer, name, TYPE_IS_SAME))
            return v;
    }
    return NULL;
}

/* An incompatible change of one type retires the whole earlier schema, but not its other types. A
 * schema that is readable as a whole was retired on purpose, and its types with it. */
static bool was_retired_on_purpose(const struct type_list *l, const struct view_version *had)
{
    return !l->is_planned && schema_reads(l->schema, type_list_compile(l, had->schema), NULL);
}

enum type_status type_list_judge(const struct type_list *l, struct slice name,
                                 const struct schema *writer, bool is_adopted)
{
    enum contract_accept accept = l->contract->value.accept;
    if (schema_type_relates(l->schema, writer, name, TYPE_IS_SAME) ||
        (accept == ACCEPT_RESOLVABLE &&
         schema_type_relates(l->schema, writer, name, TYPE_RESOLVES)))
        return TYPE_ACCEPTED;
    const struct view_version *had = version_with_type(l, name, writer);
    if (had == NULL && !is_adopted)
        return TYPE_UNKNOWN;
    if (accept == ACCEPT_LATEST)
        return TYPE_RETIRED;
    if (had != NULL && !l->is_planned && had->version >= view_contract_version(l->history)->since)
        return TYPE_ACCEPTED;
    return schema_type_relates(l->schema, writer, name, TYPE_IS_READ) &&
                   (had == NULL || !was_retired_on_purpose(l, had))
               ? TYPE_ACCEPTED
               : TYPE_RETIRED;
}

/* ---- Subjects ---- */

static const struct view_version *living_version_with(const struct view_subject *s, int32_t id)
{
    for (size_t i = s != NULL ? s->versions_n : 0; i-- > 0;)
        if (s->version[i].schema->id == id && !s->version[i].deleted)
            return &s->version[i];
    return NULL;
}

const struct view_version *view_kept_type(const struct view *v, struct slice topic, int32_t id)
{
    return living_version_with(view_topic_writers(v, &(struct view_topic){.name = topic}, false),
                               id);
}

static bool take_listed_name(struct type_users *u, struct slice name)
{
    u->name = name;
    return record_type_name_is_valid(name) && schema_lists_type(u->list.schema, name);
}

bool type_users_next(struct type_users *u)
{
    if (!record_type_name_is_valid(u->subject))
        return false;
    while (u->at < u->view->topics_n) {
        const struct view_topic *t = u->topic = view_topic_at(u->view, u->at++);
        if (!contract_lists_types(t->contract) || view_topic_live(u->view, t->name) != t ||
            !type_list_open(&u->list, u->view, t))
            continue;
        bool has_prefix = u->subject.n > t->name.n && slice_starts(u->subject, t->name) &&
                          u->subject.p[t->name.n] == '-';
        if (take_listed_name(u, u->subject) ||
            (has_prefix && take_listed_name(u, slice_from(u->subject, t->name.n + 1))))
            return true;
    }
    return false;
}

/* ---- Validation ---- */

static _Atomic uint64_t *type_cache_of(const struct view_subject *writers)
{
    struct leaf_subject *leaf = (struct leaf_subject *)(uintptr_t)writers;
    _Atomic uint64_t *slots = atomic_load_explicit(&leaf->type_statuses, memory_order_acquire);
    _Atomic uint64_t *other = NULL;
    if (slots != NULL)
        return slots;
    slots = mem_zalloc(TYPE_CACHE_SLOTS, sizeof *slots);
    if (atomic_compare_exchange_strong(&leaf->type_statuses, &other, slots))
        return slots;
    mem_free((void *)slots); /* another thread was faster */
    return other;
}

/* Every batch needs this, so the result is cached under a digest of all that it depends on. */
static enum type_status cached_status(const struct type_list *l, const struct view_topic *t,
                                      const struct view_version *kept, struct slice name,
                                      const struct schema *writer)
{
    const uint64_t facts[] = {(uint64_t)kept->version, (uint64_t)t->schema_id,
                              l->history != NULL ? l->history->rev : 0, t->contract->value.accept,
                              contract_variant(t->contract, kept->schema)};
    uint64_t digest = hash_bytes(name, hash_bytes(slice_of(facts, sizeof facts), 0));
    _Atomic uint64_t *slot = &type_cache_of(kept->subject)[digest % TYPE_CACHE_SLOTS];
    uint64_t known = atomic_load_explicit(slot, memory_order_relaxed);
    digest |= TYPE_STATUS_MASK;
    if ((known | TYPE_STATUS_MASK) == digest)
        return (enum type_status)(known & TYPE_STATUS_MASK);
    enum type_status status = type_list_judge(l, name, writer, kept->since != 0);
    atomic_store_explicit(slot, (digest ^ TYPE_STATUS_MASK) | status, memory_order_relaxed);
    return status;
}

static struct slice shortened_name(struct slice name)
{
    size_t n = name.n < TYPE_NAME_SHOWN_MAX ? name.n : TYPE_NAME_SHOWN_MAX;
    while (n > 0 && n < name.n && (name.p[n] & 0xc0) == 0x80)
        n--;
    return slice_of(name.p, n);
}

static void tell_unlisted_type(const struct type_list *l, struct slice name, const char *label,
                               struct judge_named *out)
{
    struct bytes text = {0};
    struct slice listed;
    bytes_printf(&text, "the contract does not list the type %.*s (schema %s); it lists",
                 SLICE_FMT(shortened_name(name)), label);
    for (size_t i = 0; (listed = schema_listed_type(l->schema, i)).p != NULL; i++) {
        if (text.n + listed.n + strlen(", , ...") >= sizeof out->detail) {
            bytes_add_str(&text, i > 0 ? ", ..." : " others");
            break;
        }
        bytes_printf(&text, "%s %.*s", i > 0 ? "," : "", SLICE_FMT(listed));
    }
    out->code = VERDICT_SCHEMA_WRONG_SUBJECT;
    (void)snprintf(out->detail, sizeof out->detail, "%s", bytes_cstr(&text));
    bytes_free(&text);
}

static void report_status(const struct type_list *l, enum type_status status, struct slice name,
                          const char *label, struct judge_named *out)
{
    const char *why = "a version that the contract lacks, or is not registered under the type's "
                      "subject: see writ proposal list";
    if (status == TYPE_RETIRED)
        why =
            l->contract->value.accept == ACCEPT_LATEST
                ? "an older version; the contract accepts the latest only: send with that, or set "
                  "value.accept: compatible"
                : "an older version that the contract no longer accepts: send with the latest";
    out->code = status == TYPE_ACCEPTED  ? VERDICT_ACCEPTED
                : status == TYPE_RETIRED ? VERDICT_SCHEMA_RETIRED
                                         : VERDICT_SCHEMA_WRONG_SUBJECT;
    (void)snprintf(out->detail, sizeof out->detail, "the schema %s of %.*s is %s", label,
                   SLICE_FMT(shortened_name(name)), why);
}

bool view_judge_record_type(const struct view_judging *j, const struct view_schema *s,
                            const char *label, struct slice index, struct judge_named *out)
{
    const struct view_topic *t = j->topic;
    struct type_list l;
    struct schema *writer =
        type_list_open(&l, j->view, t) && s->context.n == 0 ? type_list_compile(&l, s) : NULL;
    struct slice name = writer != NULL ? schema_value_type(writer, index) : SLICE_NULL;
    if (name.p == NULL)
        return false;
    bool is_own = living_version_with(l.history, s->id) != NULL;
    if (!schema_lists_type(l.schema, name)) {
        /* The title of a whole list is not a type. Protobuf has no value of the whole schema. */
        if (is_own && s->format == SCHEMA_JSON && !schema_lists_type(writer, name))
            return false;
        tell_unlisted_type(&l, name, label, out);
        return true;
    }
    const struct view_version *kept = view_kept_type(j->view, t->name, s->id);
    if (is_own && (kept == NULL || s->id == t->schema_id))
        return false;
    out->schema = writer;
    report_status(&l, kept != NULL ? cached_status(&l, t, kept, name, writer) : TYPE_UNKNOWN, name,
                  label, out);
    return true;
}

bool view_judging_listed_value(struct view_judging *j, const struct judge_record *rec,
                               struct slice *payload, struct schema **schema, struct slice *type)
{
    const struct contract *c = j->topic->contract;
    struct frame frame = {0};
    struct judge_named named = {0};
    if (!contract_lists_types(c) || rec->value.p == NULL ||
        !frame_read(c->value.framing, false, judge_frame_header(rec, false), rec->value, &frame,
                    named.detail, sizeof named.detail))
        return false;
    named.index = *frame_index(&frame);
    j->ctx.find_schema(j, false, &frame.name, &named);
    if (named.code != VERDICT_ACCEPTED)
        return false;
    *schema = named.schema;
    *type = schema_value_type(named.schema, named.index);
    (void)schema_skip_index(named.schema, frame_index(&frame));
    *payload = frame.payload;
    return type->p != NULL;
}
