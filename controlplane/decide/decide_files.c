/* A contract's Protobuf schema embeds the files that it imports, so that a record needs nothing
 * else. Registry clients expect separate files, so version N of the subject
 * `orders-value/common/money.proto` is the file that version N of `orders-value` imports under
 * that name. Topic names cannot contain '/', so these subjects never collide with a topic's. */
#include "decide/schemas/subject_plan.h"
#include "schema/files.h"

struct contract_files {
    struct slice subject; /* the contract's subject */
    struct schema_file *file;
    struct subject_edit *edit; /* one for each file's subject */
    size_t n;                  /* number of files; the first is the schema itself */
};

static struct slice file_subject(struct plan *p, struct slice subject, struct slice file)
{
    return slice_str(arena_printf(&p->arena, "%.*s/%.*s", SLICE_FMT(subject), SLICE_FMT(file)));
}

struct contract_files *contract_files_open(struct plan *p, const struct subject_edit *s,
                                           const struct contract_schema *of)
{
    size_t n = of->format == SCHEMA_PROTOBUF ? schema_files(of->text, NULL, 0) : 0;
    struct slice context;
    if (n < 2 || n > CATALOGUE_REFERENCES_MAX)
        return NULL;
    struct contract_files *f = arena_zalloc(&p->arena, 1, sizeof *f);
    f->n = n;
    f->file = arena_zalloc(&p->arena, n, sizeof *f->file);
    f->edit = arena_zalloc(&p->arena, n, sizeof *f->edit);
    schema_files(of->text, f->file, n);
    subject_split(s->row.cell[SUBJECT_KEY].b, &context, &f->subject);
    for (size_t i = 1; i < f->n; i++) {
        struct slice name = file_subject(p, f->subject, f->file[i].name);
        /* In a schema's row, an empty text means that it was deleted. */
        if (f->file[i].text.n == 0 || !subject_name_ok(SLICE_NULL, name))
            return NULL; /* the registry then serves a single text */
        f->edit[i] = subject_open(p, SLICE_NULL, name);
    }
    return f;
}

int32_t contract_files_last(const struct contract_files *f)
{
    int64_t last = 0;
    for (size_t i = 1; f && i < f->n; i++)
        if (f->edit[i].row.cell[SUBJECT_LAST].i > last)
            last = f->edit[i].row.cell[SUBJECT_LAST].i;
    return (int32_t)last;
}

/* Builds references to the files that a file imports, at the same version of their subjects. */
static size_t references_of(struct plan *p, const struct contract_files *f, size_t of,
                            int32_t version, struct view_reference *out)
{
    struct schema_imports imports = {.rest = f->file[of].text};
    struct slice name;
    size_t n = 0;
    while (n < CATALOGUE_REFERENCES_MAX && schema_import_next(&imports, &name)) {
        bool known = false;
        for (size_t i = 0; i < n; i++)
            known |= slice_eq(out[i].name, name);
        for (size_t i = 1; i < f->n && !known; i++)
            if (slice_eq(f->file[i].name, name)) {
                out[n++] =
                    (struct view_reference){name, file_subject(p, f->subject, name), version};
                known = true;
            }
    }
    return n;
}

/* The ID of a schema with references: that of an identical schema, or a new one. */
static int32_t number_of(struct plan *p, const uint8_t identity[DIGEST_BYTES])
{
    struct slice key = arena_copy(&p->arena, slice_of(identity, DIGEST_BYTES));
    const struct leaf_schema *known = schema_leaf_by_identity(p->v, SLICE_NULL, identity);
    struct row *given = map_get(&p->schemas, key);
    if (given || known)
        return given ? (int32_t)given->cell[SCHEMA_ID_ID].i : known->v.id;
    given = arena_alloc(&p->arena, sizeof *given);
    *given = row_new(TABLE_SCHEMA_ID);
    given->cell[SCHEMA_ID_ID].i = plan_schema_number(p);
    plan_note_schema(p, key, given);
    return (int32_t)given->cell[SCHEMA_ID_ID].i;
}

static void add_file(struct plan *p, struct contract_files *f, size_t i, int32_t version,
                     int64_t time_ms)
{
    struct view_reference refs[CATALOGUE_REFERENCES_MAX];
    struct contract_schema of = {.format = SCHEMA_PROTOBUF, .text = f->file[i].text};
    struct text_part *part = arena_zalloc(&p->arena, 1, sizeof *part);
    struct bytes packed = {0};
    size_t n = references_of(p, f, i, version, refs);
    part->text = of.text;
    digest_of(part->text, part->digest);
    text_compress(part, &p->arena);
    references_pack(refs, n, &packed);
    of.references = arena_copy(&p->arena, bytes_slice(&packed));
    of.part = part;
    of.digest = slice_of(part->digest, DIGEST_BYTES);
    parsed_identity(p->apply->parsed, of.format, of.text, refs, n, SLICE_NULL, SLICE_NULL,
                    of.identity);
    of.id = n ? number_of(p, of.identity) : contract_schema_id(p, of.format, of.text);
    f->edit[i].row.cell[SUBJECT_LAST].i = version - 1;
    contract_version_put(p, &f->edit[i], &of, 0, time_ms);
    subject_close(p, &f->edit[i], 1);
    bytes_free(&packed);
}

void contract_files_add(struct plan *p, struct contract_files *f, int32_t version, int64_t time_ms)
{
    for (size_t i = 1; f && i < f->n; i++)
        add_file(p, f, i, version, time_ms);
}

/* Is the schema used only as a file of the same contract? */
static bool is_file_of(const struct view *v, const struct view_schema *s, struct slice subject)
{
    const struct view_version *use;
    for (size_t i = 0; (use = view_schema_use(v, s, i)) != NULL; i++)
        if (use->subject->name.n <= subject.n || use->subject->name.p[subject.n] != '/' ||
            !slice_starts(use->subject->name, subject))
            return false;
    return true;
}

bool contract_version_needed(const struct view *v, const struct view_version *version)
{
    const struct view_subject *s = version->subject, *file = s;
    const struct view_schema *by;
    for (size_t i = 0; file; file = view_subject_file(v, s->name, i++))
        for (size_t k = 0;
             (by = view_schema_referring(v, SLICE_NULL, file->name, version->version, k)) != NULL;
             k++)
            if (!is_file_of(v, by, s->name))
                return true;
    return false;
}
