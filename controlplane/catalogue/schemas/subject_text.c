/* A registry schema's identity, text and compiled form. */
#include "base/codec.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/schemas/subject.h"
#include "schema/bundle.h"

#include <stdatomic.h>

/* --- identity ------------------------------------------------------------------------------------
 */

static void add(struct bytes *b, struct slice s)
{
    bytes_add_be32(b, (uint32_t)s.n);
    bytes_add_slice(b, s);
}

void schema_identity(enum schema_format format, struct slice text,
                     const struct view_reference *refs, size_t refs_n, struct slice metadata,
                     struct slice rules, uint8_t out[32])
{
    struct bytes normal = {0};
    schema_normal(format, text, NULL, 0, &normal);
    schema_identity_normal(format, normal.n ? bytes_slice(&normal) : text, refs, refs_n, metadata,
                           rules, out);
    bytes_free(&normal);
}

void schema_identity_normal(enum schema_format format, struct slice normal,
                            const struct view_reference *refs, size_t refs_n, struct slice metadata,
                            struct slice rules, uint8_t out[32])
{
    struct bytes b = {0};
    bytes_add_u8(&b, (uint8_t)format);
    add(&b, normal);
    add(&b, metadata);
    add(&b, rules);
    for (size_t i = 0; i < refs_n; i++) {
        add(&b, refs[i].name);
        add(&b, refs[i].subject);
        bytes_add_be32(&b, (uint32_t)refs[i].version);
    }
    digest_of(bytes_slice(&b), out);
    bytes_free(&b);
}

void schema_guid(const uint8_t identity[DIGEST_BYTES], uint8_t guid[16])
{
    memcpy(guid, identity, 16);
    guid[6] = (uint8_t)((guid[6] & 0x0f) | 0x80);
    guid[8] = (uint8_t)((guid[8] & 0x3f) | 0x80);
}

static void options_guid(const uint8_t identity[DIGEST_BYTES], uint64_t options, uint8_t guid[16])
{
    uint8_t both[DIGEST_BYTES + 8], digest[DIGEST_BYTES];
    memcpy(both, identity, DIGEST_BYTES);
    be64_put(both + DIGEST_BYTES, options);
    digest_of(slice_of(both, sizeof both), digest);
    schema_guid(digest, guid);
}

void schema_new_guid(const struct view *v, struct slice context, enum schema_format format,
                     const uint8_t identity[DIGEST_BYTES], uint64_t options, uint8_t guid[16])
{
    if (options || (format == SCHEMA_PROTOBUF && schema_leaf_by_identity(v, context, identity)))
        options_guid(identity, options, guid);
    else
        schema_guid(identity, guid);
}

void subject_prepare(struct request_subject *s)
{
    bool is_schema = s->change == SUBJECT_REGISTER || s->change == SUBJECT_PROPOSE;
    if (s->prepared || !s->text.n || !is_schema)
        return;
    struct request_prepared *p = s->prepared = MEM_NEW(struct request_prepared);
    arena_init(&p->arena, 0);
    schema_identity(s->format, s->text, s->reference, s->references_n, s->metadata, s->rules,
                    p->content);
    p->schema.text = s->text;
    digest_of(s->text, p->schema.digest);
    text_compress(&p->schema, &p->arena);
}

/* --- texts ---------------------------------------------------------------------------------------
 */

struct slice contract_text(struct slice value, struct arena *a)
{
    static const struct document contract = {.kind = DOCUMENT_TOPIC};
    return document_join(&contract, value, SLICE_NULL, a)->topic.value.schema_text;
}

static struct slice text_of(const struct leaf_schema *s, struct arena *a)
{
    struct slice text = text_unpack(&s->text, a);
    return s->is_value ? contract_text(text, a) : text;
}

struct slice view_schema_text(const struct view_schema *s, struct arena *a)
{
    return text_of((const struct leaf_schema *)s, a);
}

struct slice view_proposal_text(const struct view_proposal *p, struct arena *a)
{
    return text_unpack(&((const struct leaf_proposal *)p)->text, a);
}

static const struct view_schema *referred(const struct view *v, struct slice context,
                                          const struct view_reference *r)
{
    const struct view_subject *s = view_subject_by_name(v, context, r->subject);
    size_t from = 0, to = s ? s->versions_n : 0;
    while (from < to) {
        size_t mid = from + (to - from) / 2;
        if (s->version[mid].version < r->version)
            from = mid + 1;
        else
            to = mid;
    }
    return s && from < s->versions_n && s->version[from].version == r->version
               ? s->version[from].schema
               : NULL;
}

static bool is_listed(const struct schema_reference *list, size_t n, struct slice name)
{
    for (size_t i = 0; i < n; i++)
        if (slice_eq(list[i].name, name))
            return true;
    return false;
}

/* An Avro type must be defined before it is used, so each text goes behind those that it refers to.
 * A schema that is referred to by several names is listed once. */
static size_t sort_references(struct schema_reference *list, const struct view_schema *const *of,
                              size_t n, struct arena *a)
{
    struct schema_reference *was = arena_zalloc(a, n + 1, sizeof *was);
    size_t stack[CATALOGUE_REFERENCES_MAX], sorted = 0;
    bool seen[CATALOGUE_REFERENCES_MAX] = {0};
    memcpy(was, list, n * sizeof *list);
    for (size_t first = 0; first < n; first++) {
        size_t depth = 0;
        if (!seen[first])
            seen[stack[depth++] = first] = true;
        while (depth > 0) {
            const struct view_schema *s = of[stack[depth - 1]];
            size_t next = n, twin = 0;
            for (size_t i = 0; i < s->references_n && next == n; i++)
                for (size_t k = 0; k < n && next == n; k++)
                    if (!seen[k] && slice_eq(was[k].name, s->reference[i].name))
                        next = k;
            if (next < n) {
                seen[stack[depth++] = next] = true;
                continue;
            }
            struct schema_reference done = was[stack[--depth]];
            while (twin < sorted && !slice_eq(list[twin].text, done.text))
                twin++;
            if (twin == sorted)
                list[sorted++] = done;
        }
    }
    return sorted;
}

bool view_references(const struct view *v, struct slice context, const struct view_reference *refs,
                     size_t refs_n, struct arena *a, struct schema_reference **out, size_t *out_n,
                     size_t *missing)
{
    const struct view_schema *of[CATALOGUE_REFERENCES_MAX];
    size_t root_of[CATALOGUE_REFERENCES_MAX]; /* the caller's reference that led to each */
    struct schema_reference *list = arena_zalloc(a, CATALOGUE_REFERENCES_MAX, sizeof *list);
    size_t n = 0, next = 0;
    for (bool first = true;; first = false) {
        for (size_t i = 0; i < refs_n; i++) {
            size_t root = *missing = first ? i : root_of[next - 1];
            const struct view_schema *s = referred(v, context, &refs[i]);
            if (!s || n == CATALOGUE_REFERENCES_MAX)
                return false;
            if (is_listed(list, n, refs[i].name))
                continue;
            of[n] = s;
            root_of[n] = root;
            list[n++] = (struct schema_reference){refs[i].name, view_schema_text(s, a)};
        }
        if (next == n)
            break;
        refs = of[next]->reference; /* continue with its own references */
        refs_n = of[next++]->references_n;
    }
    *out = list;
    *out_n = n > 1 && of[0]->format == SCHEMA_AVRO ? sort_references(list, of, n, a) : n;
    return true;
}

/* --- custom options ------------------------------------------------------------------------------
 */

uint64_t view_schema_options(const struct view *v, const struct view_schema *s)
{
    struct leaf_schema *leaf = (struct leaf_schema *)(uintptr_t)s;
    if (s->format != SCHEMA_PROTOBUF || atomic_load(&leaf->options_known))
        return atomic_load(&leaf->options);
    struct schema_reference *refs;
    size_t refs_n, missing;
    uint64_t options = 0;
    struct arena a;
    arena_init(&a, 0);
    if (view_references(v, s->context, s->reference, s->references_n, &a, &refs, &refs_n, &missing))
        options = schema_custom_options(s->format, text_of(leaf, &a), refs, refs_n);
    arena_free(&a);
    atomic_store(&leaf->options, options);
    atomic_store(&leaf->options_known, true);
    return options;
}

bool view_schema_guid_has_options(const struct view *v, const struct view_schema *s)
{
    uint8_t guid[16];
    options_guid(((const struct leaf_schema *)s)->identity, view_schema_options(v, s), guid);
    return memcmp(s->guid, guid, sizeof guid) == 0;
}

/* If a schema's text is gone, only its GUID identifies its options. */
const struct leaf_schema *schema_leaf_find(const struct view *v, struct slice context,
                                           const uint8_t identity[DIGEST_BYTES], uint64_t options)
{
    const struct sorted *list = &subjects_of(v)->by_identity;
    const struct leaf_schema *gone = NULL;
    struct leaf_schema key = {.v = {.context = context}};
    uint8_t guid[16];
    memcpy(key.identity, identity, sizeof key.identity);
    options_guid(identity, options, guid);
    for (size_t i = sorted_find(list, kind_identity.compare, &key); i < list->n; i++) {
        const struct leaf_schema *s = sorted_at(list, i);
        if (!view_schema_has_identity(&s->v, identity) || !slice_eq(s->v.context, context))
            break;
        if (s->text.n && view_schema_options(v, &s->v) == options)
            return s;
        if (!s->text.n && !gone && (!options || memcmp(s->v.guid, guid, sizeof guid) == 0))
            gone = s;
    }
    return gone;
}

/* --- compiled ------------------------------------------------------------------------------------
 */

static struct schema *compile(const struct view *v, const struct leaf_schema *s, bool variant,
                              struct err *err)
{
    const struct schema_options options = {
        .check_formats = variant, .unknown_fields = variant, .no_values = true, .lenient = true};
    struct schema_reference *refs;
    size_t refs_n, missing;
    struct schema *made = NULL;
    struct arena a;
    arena_init(&a, 0);
    if (!view_references(v, s->v.context, s->v.reference, s->v.references_n, &a, &refs, &refs_n,
                         &missing))
        err_set(err, ERR_INVALID, "a schema that it refers to does not exist");
    else if (schema_compile(s->v.format, text_of(s, &a), refs, refs_n, &options, &made, NULL, err))
        made = NULL;
    arena_free(&a);
    return made;
}

static void tell_broken(struct leaf_schema *leaf, const struct err *err)
{
    if (!atomic_exchange(&leaf->broken, true))
        log_event(LOG_WARN, "catalogue", "a registered schema does not compile",
                  LOG_S("context", leaf->v.context), LOG_I("id", leaf->v.id),
                  LOG_T("why", err->msg));
}

bool schema_leaf_compiled(const struct view *v, const struct leaf_schema *s, bool variant,
                          struct schema **out)
{
    struct leaf_schema *leaf = (struct leaf_schema *)(uintptr_t)s;
    _Atomic(struct schema *) *kept = &leaf->compiled[variant && s->v.format != SCHEMA_AVRO];
    *out = atomic_load_explicit(kept, memory_order_acquire);
    if (*out)
        return true;
    if (atomic_load_explicit(&leaf->broken, memory_order_relaxed))
        return false;
    struct err err = {0};
    struct schema *made = compile(v, s, variant, &err), *other = NULL;
    if (!made) {
        tell_broken(leaf, &err);
        return false;
    }
    if (!atomic_compare_exchange_strong(kept, &other, made)) {
        schema_unref(made); /* another thread was faster */
        made = other;
    }
    *out = made;
    return true;
}

struct schema *view_schema_compile(const struct view *v, const struct view_schema *s)
{
    struct leaf_schema *leaf = (struct leaf_schema *)(uintptr_t)s;
    struct schema *kept = atomic_load_explicit(&leaf->compiled[0], memory_order_acquire);
    struct err err = {0};
    if (kept)
        return schema_ref(kept);
    struct schema *made = atomic_load_explicit(&leaf->broken, memory_order_relaxed)
                              ? NULL
                              : compile(v, leaf, false, &err);
    if (!made)
        tell_broken(leaf, &err);
    return made;
}

struct slice view_schema_whole(const struct view *v, enum schema_format format, struct slice text,
                               const struct view_reference *refs, size_t refs_n, struct arena *a)
{
    struct schema_reference *of = NULL;
    struct bytes whole = {0};
    size_t n = 0, missing = 0;
    if (!view_references(v, SLICE_LIT(""), refs, refs_n, a, &of, &n, &missing))
        return text;
    schema_make_readable(format, &text, of, n, a);
    if (n && schema_bundle(format, text, of, n, &whole))
        text = arena_copy(a, bytes_slice(&whole));
    bytes_free(&whole);
    return text;
}
