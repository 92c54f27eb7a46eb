/* Avro types in files of their own, beside a schema that names them. */
#include "base/mem.h"
#include "cli/bundle.h"
#include "cli/internal.h"
#include "cli/text.h"

#include <dirent.h>
#include <stdlib.h>

enum { FILES_MAX = 1000, FILE_MAX_BYTES = 1024 * 1024 };

/* A type in the folder; without a name, a file that could not be read as one. */
struct named {
    char *file;
    struct bytes name, text;
};

struct folder {
    const char *file; /* whose folder it is */
    struct named *found;
    size_t found_n, found_cap;
    bool looked;
    struct bundles *made;
    int rc;
    struct err *err;
};

static int is_avsc(const struct dirent *e)
{
    size_t n = strlen(e->d_name);
    return n > 5 && e->d_name[0] != '.' && strcmp(e->d_name + n - 5, ".avsc") == 0;
}

static void look_into(struct folder *b, const char *name)
{
    struct named f = {0};
    struct bytes path = {0};
    path_beside(b->file, slice_str(name), &path);
    if (file_read(bytes_cstr(&path), FILE_MAX_BYTES, &f.text, NULL) == 0) {
        (void)text_decode(name, &f.text, NULL);
        if (!avro_type_name(bytes_slice(&f.text), &f.name))
            bytes_clear(&f.name);
        f.file = mem_strdup(bytes_cstr(&path));
        MEM_ROOM(b->found, b->found_n, b->found_cap, 8);
        b->found[b->found_n++] = f;
    } else {
        bytes_free(&f.text);
    }
    bytes_free(&path);
}

static const struct named *find(struct folder *b, struct slice name)
{
    struct dirent **entry = NULL;
    struct bytes folder = {0};
    path_beside(b->file, SLICE_LIT("."), &folder);
    int n = b->looked ? 0 : scandir(bytes_cstr(&folder), &entry, is_avsc, alphasort);
    b->looked = true;
    for (int i = 0; i < n; i++) {
        if (i < FILES_MAX)
            look_into(b, entry[i]->d_name);
        free(entry[i]);
    }
    free(entry);
    bytes_free(&folder);
    for (size_t i = 0; i < b->found_n; i++)
        if (slice_eq(bytes_slice(&b->found[i].name), name))
            return &b->found[i];
    return NULL;
}

static struct slice last_part(struct slice name)
{
    const uint8_t *dot = name.n > 0 ? memrchr(name.p, '.', name.n) : NULL;
    return dot == NULL ? name : slice_of(dot + 1, name.n - (size_t)(dot + 1 - name.p));
}

/* Does a text that is not JSON say "name": "TYPE"? */
static bool seems_to_have(struct slice text, struct slice type)
{
    static const char word[] = "\"name\"";
    const uint8_t *p = text.p, *end = slice_end(text);
    while (p < end && (p = memmem(p, (size_t)(end - p), word, sizeof word - 1)) != NULL) {
        p += sizeof word - 1;
        while (p < end && (*p <= ' ' || *p == ':'))
            p++;
        const uint8_t *close =
            end - p > 1 && *p == '"' ? memchr(p + 1, '"', (size_t)(end - p) - 1) : NULL;
        if (close != NULL &&
            slice_eq(last_part(slice_of(p + 1, (size_t)(close - p) - 1)), last_part(type)))
            return true;
    }
    return false;
}

/* A type that is nowhere: perhaps its file has a comment. Then that is told, not its absence. */
static void refuse_unread(struct folder *b, struct slice type)
{
    for (size_t i = 0; i < b->found_n && b->rc == 0; i++) {
        struct slice text = bytes_slice(&b->found[i].text);
        struct json_doc doc = {0};
        if (b->found[i].name.n == 0 && seems_to_have(text, type) &&
            json_parse(&doc, text, NULL, NULL) == ERR_INVALID)
            b->rc = text_refuse_json(b->found[i].file, &doc, b->err);
        json_free(&doc);
    }
}

static bool find_type(void *arg, struct slice name, struct slice *text)
{
    const struct named *f = find(arg, name);
    if (f != NULL)
        *text = bytes_slice(&f->text);
    else
        refuse_unread(arg, name);
    return f != NULL;
}

static void note_place(void *arg, struct slice name, struct slice pointer)
{
    struct folder *b = arg;
    struct bytes where = {0};
    bytes_add_slice(&where, pointer);
    bundles_add(b->made, bytes_cstr(&where), find(b, name)->file);
    bytes_free(&where);
}

int bundle_avro(const char *file, struct bytes *text, struct bundles *made, struct err *err)
{
    struct folder b = {.file = file, .made = made, .err = err};
    const struct avro_source source = {find_type, note_place, &b};
    struct bytes out = {0};
    if (avro_bundle(bytes_slice(text), &source, &out)) {
        bytes_clear(text);
        bytes_add_slice(text, bytes_slice(&out));
    }
    for (size_t i = 0; i < b.found_n; i++) {
        mem_free(b.found[i].file);
        bytes_free(&b.found[i].name);
        bytes_free(&b.found[i].text);
    }
    mem_free(b.found);
    bytes_free(&out);
    return b.rc;
}
