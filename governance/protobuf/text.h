/* Reads and writes Protobuf schema texts with libprotobuf. Only text.cc and edition.cc use that
 * library, and they are C++. Each function depends only on its arguments.
 *
 * A text is a .proto file (proto2, proto3 or an edition), or the base64 of a
 * FileDescriptorProto, as some serializers register it. References are files that it may import
 * by name. The text may also embed them, each after a line such as "//// file
 * common/money.proto". Protobuf's own files (google/protobuf/timestamp.proto, ...) and those of
 * standard.h are always available. */
#ifndef PROTOBUF_TEXT_H
#define PROTOBUF_TEXT_H

#include "base/record_format.h"

struct proto_text {
    struct slice text;
    const struct schema_reference *refs;
    size_t refs_n;
    bool bounded; /* as in schema_options */
};

struct proto_text_error {
    char file[160];   /* a reference's name; "": the text itself */
    int line, column; /* from 1; 0: not known */
    char message[256];
    bool limit;
};

enum proto_text_form {
    PROTO_TEXT_SET,    /* a resolved FileDescriptorSet of all files; main file last */
    PROTO_TEXT_PROTO,  /* the main file as .proto text */
    PROTO_TEXT_BASE64, /* the main file as base64 of a FileDescriptorProto */
    /* The normal form: .proto text that is identical for equivalent schemas. References are not
     * read. Their types appear by name, and the options that they define are left out. */
    PROTO_TEXT_NORMAL,
};

/* Appends to out. On failure, returns false with the reason in *error. */
bool proto_text_read(const struct proto_text *t, enum proto_text_form form, struct bytes *out,
                     struct proto_text_error *error);

#endif
