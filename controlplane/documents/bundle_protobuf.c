/* Bundles the files that a .proto file imports. A node stores one text per schema, so the files
 * are appended to it, each after a line such as "//// file common/money.proto". */
#include "base/mem.h"
#include "base/text_encoding.h"
#include "documents/bundle.h"
#include "documents/limits.h"
#include "os/files.h"
#include "schema/files.h"

#include <limits.h>
#include <stdlib.h>

/* One more than a node accepts, so that it reports its limit and not a missing file. */
enum { FILES_MAX = 256 + 1 };

struct files {
    char *name[FILES_MAX]; /* owned; as written in the imports */
    size_t n;
};

static void note_import(struct files *f, struct slice name)
{
    if (schema_file_is_known(name) || f->n == FILES_MAX || name.n == 0 || name.p[0] == '/')
        return;
    for (size_t i = 0; i < f->n; i++)
        if (slice_eq_str(name, f->name[i]))
            return;
    f->name[f->n++] = mem_strndup((const char *)name.p, name.n);
}

static void note_imports(struct files *f, struct slice text)
{
    struct schema_imports imports = {.rest = text};
    struct slice name;
    while (schema_import_next(&imports, &name))
        note_import(f, name);
}

/* Searches the schema's directory and then its ancestors, because imports are relative to the
 * directory that is passed to the compiler. */
static int find_file(const char *file, const char *name, struct bytes *out, struct err *err)
{
    char folder[PATH_MAX];
    struct bytes path = {0};
    bool found = false;
    if (!realpath(file, folder))
        return ERR_NOT_FOUND;
    for (char *slash; !found && (slash = strrchr(folder, '/')) != NULL;) {
        *slash = 0;
        bytes_clear(&path);
        bytes_printf(&path, "%s/%s", folder, name);
        bytes_clear(out);
        found = file_read(bytes_cstr(&path), DOCUMENTS_FILE_MAX_BYTES, out, NULL) == 0;
    }
    int rc = found ? text_decode(bytes_cstr(&path), out, err) : ERR_NOT_FOUND;
    bytes_free(&path);
    return rc;
}

int bundle_protobuf(const char *file, struct bytes *text, struct err *err)
{
    int rc = 0;
    struct files f = {0};
    struct bytes more = {0};
    note_imports(&f, bytes_slice(text));
    for (size_t i = 0; rc == 0 && i < f.n && text->n <= DOCUMENTS_FILE_MAX_BYTES; i++) {
        rc = find_file(file, f.name[i], &more, err);
        if (rc == ERR_NOT_FOUND) {
            rc = 0; /* the node reports it as missing */
        } else if (rc == 0) {
            bytes_printf(text, "%s//// file %s\n",
                         text->n > 0 && text->p[text->n - 1] == '\n' ? "\n" : "\n\n", f.name[i]);
            bytes_add_slice(text, bytes_slice(&more));
            note_imports(&f, bytes_slice(&more));
        }
    }
    for (size_t i = 0; i < f.n; i++)
        mem_free(f.name[i]);
    bytes_free(&more);
    return rc;
}
