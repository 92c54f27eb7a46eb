/* Folders of YAML (and JSON) files -> the documents of a plan or an apply. */
#ifndef DOCUMENTS_DOCUMENTS_H
#define DOCUMENTS_DOCUMENTS_H

#include "asyncapi/read.h"
#include "base/bytes.h"
#include "base/err.h"
#include "documents/bundle.h"
#include "documents/limits.h"

struct document_place {
    char *file; /* owned */
    size_t line;
    size_t from, n;         /* of its JSON */
    uint32_t *node_lines;   /* of each node of its JSON's tape, names too; owned */
    struct bundles bundled; /* into its schemas, from files that these refer to */
};

struct documents {
    struct bytes json;            /* the documents, with commas between */
    struct document_place *place; /* where each stands; owned */
    size_t n;
    size_t files_n;
    bool found_none;  /* the last documents_add failed only because the path has no documents */
    const char *team; /* of topics in AsyncAPI documents that name none; may be NULL */
    const char
        *parameter[DOCUMENTS_PARAMETERS_MAX]; /* NAME=VALUE, for the addresses of their channels */
    size_t parameters_n;
    struct bytes notes; /* lines for the user about AsyncAPI documents; appended to, owned */
    void (*on_file)(void *arg, size_t files_n); /* before each file is read; may be NULL */
    void *arg;
    struct asyncapi_options asyncapi; /* its team and parameters are replaced by those above */
};

/* Adds what path holds: a file, "-" for standard input, or a folder with all .yaml and .yml files
 * in it and below, in the order of their names, without hidden ones, schemas and files that
 * documents refer to. A text that is JSON is read as JSON, whatever its name: one document, a list
 * of them, what `writ export -o json` printed, or several of these after one another; otherwise
 * YAML. Of an AsyncAPI document the channels are topics, and what cannot be taken over is described
 * in `notes`. value.schema and value.examples that begin with ./, ../ or / are replaced by the text
 * of the file that they name, relative to their own, and what a schema refers to in other files
 * comes along (bundle.h). Messages begin with file:line. */
int documents_add(struct documents *d, const char *path, struct err *err);
/* "/documents/3/value/format", as the node names places -> "orders.yaml:12 /value/format", with the
 * field's line, or where it is missing that of what it is missing in. */
void documents_put_place(const struct documents *d, const char *pointer, struct bytes *out);
/* What a node says of that place, with the files that people wrote instead of places in a bundle.
 */
void documents_put_detail(const struct documents *d, const char *pointer, const char *detail,
                          struct bytes *out);
void documents_free(struct documents *d);

#endif
