/* Temporary files without a name, which end with the process. Any thread may call these. */
#ifndef EVENTS_LOOP_SCRATCH_H
#define EVENTS_LOOP_SCRATCH_H

#include "base/err.h"
#include "base/slice.h"

struct gateway;
struct scratch_file;

/* `open` fails rather than use the space that keeps the node writable. */
struct scratch_io {
    int (*open)(const struct gateway *g, uint64_t size_bytes, struct scratch_file **out,
                struct err *err);
    int (*write)(struct scratch_file *f, uint64_t at, struct slice data, struct err *err);
    int (*read)(struct scratch_file *f, uint64_t at, void *out, size_t n, struct err *err);
    void (*close)(struct scratch_file *f);
};

#endif
