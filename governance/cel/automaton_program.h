/* The program that automaton_build.c writes and automaton_search.c runs. */
#ifndef CEL_AUTOMATON_PROGRAM_H
#define CEL_AUTOMATON_PROGRAM_H

#include "cel/automaton.h"

enum {
    AUTOMATON_STATES_MAX = 8192,
    AUTOMATON_DEPTH_MAX = 64,         /* of groups */
    AUTOMATON_SETS_MAX = 128,         /* different characters and classes */
    AUTOMATON_CLASSES_MAX = 24,       /* those of them that the library compiles */
    AUTOMATON_COUNT_MAX = 65535,      /* in {n,m} */
    AUTOMATON_RING_MAX = 64 * 1024,   /* entries in the rings of all states */
    AUTOMATON_VISITS_PER_CLASS = 512, /* the price of compiling one */
    AUTOMATON_VISITS_PER_QUERY = 16,  /* the price of asking the library about a character */
};

#define AUTOMATON_UNBOUNDED UINT32_MAX

enum state_kind {
    STATE_RUN,   /* from `min` to `max` characters of a set, with min >= 1; then the next state */
    STATE_SPLIT, /* the next state, and the one at `offset` */
    STATE_JUMP,  /* the state at `offset` */
    STATE_TEXT_START,
    STATE_TEXT_END,
    STATE_LINE_START,
    STATE_LINE_END,
    STATE_WORD_BOUNDARY,
    STATE_MATCH,
};

struct automaton_state {
    uint8_t kind, set;
    int32_t offset; /* relative to this state, so that a group can be copied */
    uint32_t min, max;
    uint32_t ring, ring_mask; /* a run's part of the search's ring has more than `min` entries */
};

/* A class that is written in ASCII treats all other characters alike, except these: two that fold
 * to s and k, and two that end a line. The last one stands for the rest. */
enum { SET_SPECIALS = 5 };
extern const char automaton_specials[SET_SPECIALS][4];

struct automaton_set {
    uint64_t ascii[2];
    uint8_t specials; /* bit i: it matches automaton_specials[i] */
    void *compiled;   /* not NULL: the library decides about each character beyond ASCII */
};

struct automaton {
    const struct automaton_library *library;
    struct automaton_state *state;
    struct automaton_set *set;
    uint32_t states_n, sets_n, ring_n;
};

#endif
