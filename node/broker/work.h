/* What costs more than a step of the broker may: done on a thread of the judge pool. */
#ifndef BROKER_WORK_H
#define BROKER_WORK_H

#include <stdbool.h>
#include <stdint.h>

struct disk;

/* First in a struct of whoever wants it done. Pure: `run` touches nothing but that struct. */
struct work {
    uint64_t id; /* comes back with it */
    /* Not NULL: it reads and writes files through this, for as long as it takes. A shell with
     * threads gives it one apart from the pool, and that thread's disk, in the order of coming. */
    struct disk *disk;
    bool overwrites;   /* it writes into the middle of a file; else it only appends */
    struct work *next; /* the shell's */
    void (*run)(struct work *w);
    void (*free)(struct work *w); /* when nobody waits for it any more */
};

#endif
