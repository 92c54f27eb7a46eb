/* A directory of documents, with the schemas and AsyncAPI files that they refer to. The input is
 * the file a.yaml, in which each line "== NAME" begins another file. They exist only in memory, so
 * a path in the input never reaches the disk. The result is JSON, and each of its nodes has a line.
 */
#include "base/check.h"
#include "base/mem.h"
#include "base/text_encoding.h"
#include "documents/documents.h"
#include "os/files.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

enum { FILES_MAX = 8, NAME_MAX_BYTES = 40 };

static struct {
    char name[NAME_MAX_BYTES + 1];
    struct slice text;
} files[FILES_MAX];
static size_t files_n; /* 0 outside a run, when libFuzzer uses the real functions */

static void split_files(struct slice rest)
{
    struct slice name = SLICE_LIT("a.yaml");
    for (bool more = true; more && files_n < FILES_MAX; files_n++) {
        const uint8_t *mark = rest.n > 0 ? memmem(rest.p, rest.n, "\n== ", 4) : NULL;
        (void)snprintf(files[files_n].name, sizeof files[0].name, "%.*s", SLICE_FMT(name));
        files[files_n].text = slice_of(rest.p, mark ? (size_t)(mark - rest.p) : rest.n);
        rest = slice_from(rest, mark ? files[files_n].text.n + 4 : rest.n);
        const uint8_t *end = slice_find(rest, '\n');
        name = slice_of(rest.p, end ? (size_t)(end - rest.p) : 0);
        more = name.n > 0 && name.p[0] != '.' && name.p[0] != '\0' && !slice_find(name, '/');
        rest = slice_from(rest, name.n + more);
    }
}

/* Every directory is the same one. */
static bool is_directory(const char *path)
{
    struct slice name = path_last_name(slice_str(path));
    return name.n == 0 || slice_eq_str(name, ".") || slice_eq_str(name, "..");
}

/* Returns files_n if there is no such file. */
static size_t find_file(const char *path)
{
    size_t i = 0;
    while (i < files_n && !slice_eq_str(path_last_name(slice_str(path)), files[i].name))
        i++;
    errno = ENOENT;
    return i;
}

int __real_stat(const char *path, struct stat *st);
int __wrap_stat(const char *path, struct stat *st)
{
    if (files_n == 0)
        return __real_stat(path, st);
    *st = (struct stat){.st_mode = is_directory(path) ? S_IFDIR : S_IFREG};
    return is_directory(path) || find_file(path) < files_n ? 0 : -1;
}

int __real_lstat(const char *path, struct stat *st);
int __wrap_lstat(const char *path, struct stat *st)
{
    return files_n == 0 ? __real_lstat(path, st) : __wrap_stat(path, st);
}

int __real_access(const char *path, int mode);
int __wrap_access(const char *path, int mode)
{
    return files_n == 0 ? __real_access(path, mode) : 0;
}

char *__real_realpath(const char *path, char *out);
char *__wrap_realpath(const char *path, char *out)
{
    if (files_n == 0)
        return __real_realpath(path, out);
    size_t i = find_file(path);
    if (i == files_n)
        return NULL;
    out = out != NULL ? out : malloc(NAME_MAX_BYTES + 2);
    (void)snprintf(out, NAME_MAX_BYTES + 2, "/%s", files[i].name);
    return out;
}

int __wrap_scandir(const char *path, struct dirent ***list, void *filter, void *compare)
{
    (void)path, (void)filter, (void)compare;
    *list = calloc(FILES_MAX, sizeof(struct dirent *));
    for (size_t i = 0; i < files_n; i++) {
        (*list)[i] = calloc(1, sizeof(struct dirent));
        memcpy((*list)[i]->d_name, files[i].name, sizeof files[i].name);
    }
    return (int)files_n;
}

int __wrap_file_read(const char *path, size_t most, struct bytes *out, struct err *err)
{
    size_t i = find_file(path);
    if (i == files_n || files[i].text.n > most)
        return err_set(err, ERR_IO, "%s: cannot be read", path);
    bytes_add_slice(out, files[i].text);
    return 0;
}

/* The linker does not replace the call of file_read within its own file. */
int __wrap_file_read_text(const char *path, size_t most, struct bytes *out, struct err *err)
{
    int rc = __wrap_file_read(path, most, out, err);
    return rc != 0 ? rc : text_decode(path, out, err);
}

static void check_document(const struct documents *d, size_t i)
{
    const struct document_place *place = &d->place[i];
    struct json_doc doc = {0};
    struct bytes pointer = {0}, text = {0};
    ASSERT(json_parse(&doc, slice_of(d->json.p + place->from, place->n),
                      &(struct json_limits){.max_depth = 1000}, NULL) == 0);
    for (uint32_t node = 0; node < doc.n; node++)
        ASSERT(place->node_lines[node] > 0);
    bytes_printf(&pointer, "/documents/%zu", i);
    json_pointer(&doc, doc.n - 1, &pointer);
    documents_put_place(d, bytes_cstr(&pointer), &text);
    ASSERT(slice_starts(bytes_slice(&text), slice_str(place->file)));
    documents_put_detail(d, bytes_cstr(&pointer), "at /$defs/b.json/type", &text);
    bytes_free(&pointer);
    bytes_free(&text);
    json_free(&doc);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct documents d = {.team = "t"};
    struct err err = {0};
    split_files(slice_of(data, size));
    int rc = documents_add(&d, ".", &err);
    files_n = 0;
    ASSERT(rc == 0 ? d.n > 0 : err.msg[0] != '\0');
    for (size_t i = 0; rc == 0 && i < d.n; i++)
        check_document(&d, i);
    documents_free(&d);
    return 0;
}
