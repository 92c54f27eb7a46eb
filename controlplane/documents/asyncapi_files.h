/* Merges an AsyncAPI document and the files that it refers to into the single document that
 * asyncapi/read.h expects. The files are appended to it, and every $ref is rewritten to point
 * into the result. */
#ifndef DOCUMENTS_ASYNCAPI_FILES_H
#define DOCUMENTS_ASYNCAPI_FILES_H

#include "base/json.h"
#include "documents/bundle.h"

struct asyncapi_file;

struct asyncapi_files {
    struct json_doc doc;  /* the result */
    struct bundles used;  /* every file that was read */
    struct bytes trouble; /* lines that say why files could not be read */
    struct bytes notes;   /* lines that name the files used in place of URLs */
    struct bytes text;
    struct arena arena;
    struct asyncapi_file *file;
    size_t n, cap;
};

/* `path` is the file that doc came from, `name` is what messages call it, and `line` gives the
 * line of each node. A reference that cannot be followed is left unchanged, because it may be in
 * a part that is never imported. Always call asyncapi_files_free afterwards. */
int asyncapi_files_merge(struct asyncapi_files *f, const char *path, const char *name,
                         const struct json_doc *doc, const uint32_t *line, struct err *err);
/* The file that a node of the result is from, and its line there. */
const char *asyncapi_files_place(const struct asyncapi_files *f, uint32_t node, uint32_t *line);
void asyncapi_files_free(struct asyncapi_files *f);

#endif
