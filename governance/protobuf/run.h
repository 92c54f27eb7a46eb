/* One value being judged: what validate.c and fault.c share. */
#ifndef PROTOBUF_RUN_H
#define PROTOBUF_RUN_H

#include "protobuf/internal.h"
#include "protobuf/wire.h"

/* A message that is open. */
struct frame {
    const struct proto_message *message;
    const struct proto_field *field; /* of the frame below that it stands in; NULL: unknown there */
    const uint8_t *at;               /* its tag there */
    const uint8_t *start, *end;
    uint32_t group;   /* the number that ends it; 0: it has a size */
    uint32_t missing; /* required fields that have not come */
    uint32_t bits;    /* where its own begin in the scratch: which have come */
};

struct run {
    struct wire w;
    const uint8_t *start, *end; /* of the value; w ends with the message at hand */
    const struct proto_message *root;
    struct proto_scratch *scratch;
    struct frame *frame;
    uint32_t frames_n;
    enum schema_verdict verdict;
    struct schema_problem *problem;
    size_t max, found;
};

/* Notes what is wrong with a field (NULL: the message) of the topmost frame that begins at `at`.
 * Can judging go on behind it? */
bool proto_fault(struct run *v, enum schema_verdict verdict, const struct proto_field *f,
                 const uint8_t *at, const char *rule, const char *fmt, ...)
    __attribute__((cold, format(printf, 6, 7)));

#endif
