/* Collects the Protobuf files of all topics as the input of protoc.
 *
 * Each file is renamed to PACKAGE/proto/MODULE.proto, so that the generated modules import one
 * another within the package. python/aio/_proto_pool.py registers it under its import path.
 * Python keeps all types of a process in one pool. Identical files are therefore shared, a
 * file imports the types that an earlier one has in the same form, and a file that defines a name
 * again with a different type gets a prefix before its Protobuf package. Files below google/ come
 * from Google's Python packages. */
#ifndef GENERATE_PROTO_FILES_H
#define GENERATE_PROTO_FILES_H

#include "base/map.h"
#include "generate/names.h"
#include "protobuf/text.h"

struct proto_files {
    struct arena *arena; /* owns all results */
    struct slice package;
    struct names modules;           /* of the files that protoc must generate, without "_pb2" */
    struct map by_content, by_name; /* the files in `set`; the top-level names that they define */
    struct bytes set;               /* a FileDescriptorSet */
    struct map by_signature;        /* the top-level types in `set` */
    struct bytes paths;             /* the items of a Python dict from new to original names */
    bool needs_google_apis;
};

struct proto_class {
    struct slice module, path; /* "money", "Outer.Inner" */
    struct slice full_name;    /* as in the schema */
    struct slice imported;     /* the name of its file, unless that is the schema's own */
    size_t position;           /* of its outermost message in that file */
};

struct proto_classes {
    struct proto_class *value; /* the messages that a value can be */
    size_t values_n;
    struct proto_class *declared; /* the top-level messages and enums of the schema's own file */
    size_t declared_n;
};

struct proto_request {
    struct slice text;
    struct slice name; /* for the module of the schema's own file */
    struct slice type; /* the contract's; may be empty */
    bool lists_types;  /* value.subjects: record */
};

void proto_files_init(struct proto_files *p, struct slice package, struct arena *a);
/* Returns false with the reason in *error if the schema is not valid or has no message. */
bool proto_files_add(struct proto_files *p, const struct proto_request *r,
                     struct proto_classes *out, struct proto_text_error *error);
void proto_files_free(struct proto_files *p);

#endif
