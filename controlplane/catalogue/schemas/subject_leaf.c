/* Converts the registry's rows to the leaves that views hold. */
#include "base/check.h"
#include "base/codec.h"
#include "base/mem.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/values.h"

#include <stdatomic.h>

/* --- keys ----------------------------------------------------------------------------------------
 */

struct slice subject_key(struct slice context, struct slice name, struct arena *a)
{
    return slice_str(arena_printf(a, ":%.*s:%.*s", SLICE_FMT(context), SLICE_FMT(name)));
}

void subject_split(struct slice key, struct slice *context, struct slice *name)
{
    const uint8_t *colon = key.n ? memchr(key.p + 1, ':', key.n - 1) : NULL;
    ASSERT(colon != NULL);
    *context = slice_of(key.p + 1, (size_t)(colon - key.p) - 1);
    *name = slice_of(colon + 1, (size_t)(key.p + key.n - colon) - 1);
}

struct slice subject_touched(const struct row *r, enum registry_kind *kind,
                             uint8_t key[SUBJECT_KEY_MAX])
{
    size_t n = 0;
    if (r->table->id == TABLE_PROPOSAL) {
        *kind = REGISTRY_PROPOSAL;
        be32_put(key, (uint32_t)r->cell[PROPOSAL_ID].i);
        return slice_of(key, 4);
    }
    *kind = r->table->id == TABLE_SCHEMA ? REGISTRY_SCHEMA : REGISTRY_SUBJECT;
    n = r->cell[0].b.n < SUBJECT_KEY_MAX - 4 ? r->cell[0].b.n : SUBJECT_KEY_MAX - 4;
    memcpy(key, r->cell[0].b.p, n);
    if (*kind == REGISTRY_SUBJECT)
        return slice_of(key, n);
    be32_put(key + n, (uint32_t)r->cell[SCHEMA_ID].i);
    return slice_of(key, n + 4);
}

/* --- references ----------------------------------------------------------------------------------
 */

void references_pack(const struct view_reference *refs, size_t n, struct bytes *out)
{
    if (n > 0)
        pack_references(out, &(struct reference_list){refs, n}, VIEW_LEVEL_FOURTH);
}

size_t references_count(struct slice packed)
{
    struct unpack u = unpack_of(packed);
    return packed.n ? unpack_count(&u, CATALOGUE_REFERENCES_MAX) : 0;
}

bool references_unpack(struct slice packed, struct view_reference *out, size_t n)
{
    struct unpack u = unpack_of(packed);
    if (packed.n == 0)
        return n == 0;
    for (size_t i = 0; i < n; i++)
        out[i] = (struct view_reference){0};
    return unpack_references(&u, NULL, &(struct reference_list){out, n}) && unpack_is_done(&u);
}

/* --- schemas -------------------------------------------------------------------------------------
 */

/* Copies s into the leaf's storage at *at, and advances *at. */
static struct slice put(uint8_t **at, struct slice s)
{
    uint8_t *p = *at;
    if (s.n)
        memcpy(p, s.p, s.n);
    *at += s.n;
    return slice_of(p, s.n);
}

static struct slice put_optional(uint8_t **at, struct slice s)
{
    return s.n ? put(at, s) : SLICE_NULL;
}

struct leaf_schema *leaf_schema_make(const struct row *r, const struct packed_text *text)
{
    const struct cell *c = r->cell;
    size_t refs_n = references_count(c[SCHEMA_REFERENCES].b);
    size_t refs_bytes = refs_n * (sizeof(struct view_reference) + sizeof(struct leaf_reference));
    struct leaf_schema *leaf =
        mem_zalloc(1, sizeof *leaf + refs_bytes + c[SCHEMA_CONTEXT].b.n + text->packed.n +
                          c[SCHEMA_REFERENCES].b.n + c[SCHEMA_METADATA].b.n + c[SCHEMA_RULES].b.n);
    struct view_reference *ref = (struct view_reference *)(void *)leaf->data;
    uint8_t *at = leaf->data + refs_bytes;
    atomic_init(&leaf->refs, 1);
    leaf->rev = r->rev;
    leaf->reference = (struct leaf_reference *)(void *)(ref + refs_n);
    leaf->is_value = c[SCHEMA_SOURCE].i != 0;
    leaf->text = *text;
    leaf->text.packed = put(&at, text->packed);
    leaf->v = (struct view_schema){.context = put(&at, c[SCHEMA_CONTEXT].b),
                                   .id = (int32_t)c[SCHEMA_ID].i,
                                   .format = (enum schema_format)c[SCHEMA_FORMAT].i,
                                   .reference = ref,
                                   .references_n = refs_n,
                                   .metadata = put_optional(&at, c[SCHEMA_METADATA].b),
                                   .rules = put_optional(&at, c[SCHEMA_RULES].b)};
    ASSERT(c[SCHEMA_IDENTITY].b.n == sizeof leaf->identity && c[SCHEMA_GUID].b.n == 16);
    memcpy(leaf->identity, c[SCHEMA_IDENTITY].b.p, sizeof leaf->identity);
    memcpy(leaf->v.guid, c[SCHEMA_GUID].b.p, sizeof leaf->v.guid);
    bool sound = references_unpack(put(&at, c[SCHEMA_REFERENCES].b), ref, refs_n);
    ASSERT(sound);
    for (size_t i = 0; i < refs_n; i++)
        leaf->reference[i] = (struct leaf_reference){&ref[i], leaf};
    return leaf;
}

void leaf_schema_unref(const void *schema)
{
    struct leaf_schema *leaf = (struct leaf_schema *)(uintptr_t)schema;
    if (!leaf || atomic_fetch_sub_explicit(&leaf->refs, 1, memory_order_acq_rel) != 1)
        return;
    schema_unref(leaf->compiled[0]);
    schema_unref(leaf->compiled[1]);
    mem_free(leaf);
}

/* --- subjects ------------------------------------------------------------------------------------
 */

/* Reads this subject's rows from the statement. Afterwards the statement is on the next row, or
 * *more is false. */
static size_t read_versions(sqlite3_stmt *st, bool *more, struct slice key, struct bytes *ids,
                            struct bytes *versions)
{
    size_t n = 0;
    for (; *more; *more = rows_step(st), n++) {
        struct row r;
        rows_column_row(st, TABLE_VERSION, &r);
        if (!slice_eq(r.cell[VERSION_SUBJECT].b, key))
            break;
        int64_t since = r.cell[VERSION_SINCE].i;
        const struct view_version v = {.version = (int32_t)r.cell[VERSION_NUMBER].i,
                                       .since = (int32_t)(since & ~VERSION_SHARES_REFERENCES),
                                       .shares_references =
                                           (since & VERSION_SHARES_REFERENCES) != 0,
                                       .deleted = r.cell[VERSION_DELETED].i != 0,
                                       .time_ms = r.cell[VERSION_TIME].i};
        int32_t id = (int32_t)r.cell[VERSION_SCHEMA].i;
        bytes_add(versions, &v, sizeof v);
        bytes_add(ids, &id, sizeof id);
    }
    return n;
}

struct leaf_subject *leaf_subject_make(const struct row *r, sqlite3_stmt *st, bool *more)
{
    struct slice key = r->cell[SUBJECT_KEY].b, settings = r->cell[SUBJECT_SETTINGS].b;
    struct bytes ids = {0}, versions = {0};
    size_t n = read_versions(st, more, key, &ids, &versions);
    struct leaf_subject *leaf =
        mem_zalloc(1, sizeof *leaf + versions.n + ids.n + key.n + settings.n);
    uint8_t *at = leaf->data;
    atomic_init(&leaf->refs, 1);
    leaf->version = (struct view_version *)(uintptr_t)put(&at, bytes_slice(&versions)).p;
    leaf->schema_id = (const int32_t *)(const void *)put(&at, bytes_slice(&ids)).p;
    leaf->last = (int32_t)r->cell[SUBJECT_LAST].i;
    leaf->v = (struct view_subject){.version = leaf->version,
                                    .versions_n = n,
                                    .level = (int32_t)r->cell[SUBJECT_LEVEL].i,
                                    .mode = (enum subject_mode)r->cell[SUBJECT_MODE_CELL].i,
                                    .rev = r->rev};
    subject_split(put(&at, key), &leaf->v.context, &leaf->v.name);
    leaf->v.config = put_optional(&at, settings);
    for (size_t i = 0; i < n; i++) {
        leaf->version[i].subject = &leaf->v;
        leaf->v.living_n += !leaf->version[i].deleted;
    }
    bytes_free(&ids);
    bytes_free(&versions);
    return leaf;
}

void leaf_subject_unref(const void *subject)
{
    struct leaf_subject *leaf = (struct leaf_subject *)(uintptr_t)subject;
    if (!leaf || atomic_fetch_sub_explicit(&leaf->refs, 1, memory_order_acq_rel) != 1)
        return;
    for (size_t i = 0; i < leaf->v.versions_n; i++)
        leaf_schema_unref(leaf->version[i].schema);
    mem_free((void *)leaf->type_statuses);
    mem_free(leaf);
}

/* --- proposals -----------------------------------------------------------------------------------
 */

struct leaf_proposal *leaf_proposal_make(const struct row *r, const struct packed_text *text)
{
    const struct cell *c = r->cell;
    size_t refs_n = references_count(c[PROPOSAL_REFERENCES].b);
    struct leaf_proposal *leaf = mem_zalloc(
        1, sizeof *leaf + refs_n * sizeof(struct view_reference) + text->packed.n +
               c[PROPOSAL_TOPIC].b.n + c[PROPOSAL_REFERENCES].b.n + c[PROPOSAL_METADATA].b.n +
               c[PROPOSAL_RULES].b.n + c[PROPOSAL_PRINCIPAL].b.n + c[PROPOSAL_CLIENT].b.n);
    struct view_reference *ref = (struct view_reference *)(void *)leaf->data;
    uint8_t *at = leaf->data + refs_n * sizeof *ref;
    atomic_init(&leaf->refs, 1);
    leaf->rev = r->rev;
    leaf->text = *text;
    leaf->text.packed = put(&at, text->packed);
    ASSERT(c[PROPOSAL_IDENTITY].b.n == sizeof leaf->identity);
    memcpy(leaf->identity, c[PROPOSAL_IDENTITY].b.p, sizeof leaf->identity);
    leaf->v = (struct view_proposal){.id = (int32_t)c[PROPOSAL_ID].i,
                                     .topic = put(&at, c[PROPOSAL_TOPIC].b),
                                     .is_key = c[PROPOSAL_KEY].i != 0,
                                     .format = (enum schema_format)c[PROPOSAL_FORMAT].i,
                                     .reference = ref,
                                     .references_n = refs_n,
                                     .metadata = put_optional(&at, c[PROPOSAL_METADATA].b),
                                     .rules = put_optional(&at, c[PROPOSAL_RULES].b),
                                     .principal = put(&at, c[PROPOSAL_PRINCIPAL].b),
                                     .client = put(&at, c[PROPOSAL_CLIENT].b),
                                     .first_ms = c[PROPOSAL_FIRST].i,
                                     .last_ms = c[PROPOSAL_LAST].i,
                                     .times = c[PROPOSAL_TIMES].i};
    bool sound = references_unpack(put(&at, c[PROPOSAL_REFERENCES].b), ref, refs_n);
    ASSERT(sound);
    return leaf;
}

void leaf_proposal_unref(const void *proposal)
{
    struct leaf_proposal *leaf = (struct leaf_proposal *)(uintptr_t)proposal;
    if (leaf && atomic_fetch_sub_explicit(&leaf->refs, 1, memory_order_acq_rel) == 1)
        mem_free(leaf);
}
