/* The sizes and limits of the index of IDs. */
#ifndef IDINDEX_LIMITS_H
#define IDINDEX_LIMITS_H

enum {
    ID_HASH_BYTES = 12, /* at least 96 bits, because a collision would lose a record */
    ID_PAGE_BYTES = 4096,
    ID_ENTRY_BYTES = 32,
    ID_PAGE_ENTRIES = (ID_PAGE_BYTES - 4) / ID_ENTRY_BYTES,

    ID_BLOOM_BITS = 14,     /* for each ID, which gives about 0.2% false positives */
    ID_BLOOM_FOLDS_MAX = 4, /* each halves a filter, and the last removes it */

    /* A merge holds the filter of its output in addition to those of its inputs. */
    ID_RUN_ENTRIES_MAX = 1 << 24,
    ID_MERGE_RUNS_MIN = 4,
    ID_MERGE_RUNS_MAX = 16,
    ID_MERGE_SMALL_ENTRIES = 1024, /* such a run is merged whatever the size of its neighbours */
    ID_UNMIXED_RUNS_MAX = 32,      /* with more, runs of different home layouts are merged too */
    ID_MERGE_STEP_ENTRIES = 1 << 17,
    ID_IO_PAGES = 64,              /* read or written at a time by a merge */
    ID_LOAD_STEP_BYTES = 16 << 20, /* of filters that one job loads, unless one is larger */
    ID_RESULT_TICKS = 4,           /* for which the result of a lookup on the disk is kept */
};

#endif
