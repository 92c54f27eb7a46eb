/* Schema texts of Protobuf, read and written by libprotobuf. Only text.cc and edition.cc know that
 * library and are C++; each function depends on its arguments alone.
 *
 * A text is a .proto file (proto2, proto3 or an edition), or the base64 of a FileDescriptorProto,
 * as some serializers register it. References are files that it may import by their names; the text
 * may also bring them itself, each behind a line "//// file common/money.proto". Protobuf's own
 * (google/protobuf/timestamp.proto, ...) are there, and those of standard.h. */
#ifndef PROTOBUF_TEXT_H
#define PROTOBUF_TEXT_H

#include "base/record_format.h"

struct proto_text {
    struct slice text;
    const struct schema_reference *refs;
    size_t refs_n;
    bool bounded; /* as in schema_options */
    bool *newer;  /* set if it uses something that release 0.2.0 rejects; may be NULL */
};

struct proto_text_error {
    char file[160];   /* a reference's name; "": the text itself */
    int line, column; /* from 1; 0: not known */
    char message[256];
    bool limit;
};

enum proto_text_form {
    PROTO_TEXT_SET,    /* all files that it takes, resolved, as a FileDescriptorSet; its own last */
    PROTO_TEXT_PROTO,  /* its own as .proto text */
    PROTO_TEXT_BASE64, /* its own as base64 of a FileDescriptorProto */
    /* As .proto text that is the same for schemas that mean the same. References are not looked at:
     * the types that come from them stand by their names, and options that they define are left
     * out. */
    PROTO_TEXT_NORMAL,
};

/* Appends to out; false: *error says why. */
bool proto_text_read(const struct proto_text *t, enum proto_text_form form, struct bytes *out,
                     struct proto_text_error *error);

#endif
