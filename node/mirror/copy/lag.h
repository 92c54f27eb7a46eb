/* The lag of a partition: the age of the latest response whose reported end has been copied. */
#ifndef MIRROR_LAG_H
#define MIRROR_LAG_H

#include "mirror/limits.h"

#include <stdbool.h>
#include <stdint.h>

struct lag {
    int64_t reached_ms; /* that response's time; before there is one, when copying began */
    bool has_reached;
    int64_t source_end; /* as last reported; -1: never */
    struct {
        int64_t end, at_ms;
    } pending[MIRROR_LAG_SAMPLES];
    int pending_n;
};

void lag_init(struct lag *l, int64_t now_ms);
void lag_forget_ends(struct lag *l); /* the source's log may have become shorter */
void lag_observe(struct lag *l, int64_t source_end, int64_t now_ms);
void lag_advance(struct lag *l, int64_t local_end);
int64_t lag_age_ms(const struct lag *l, int64_t now_ms);

#endif
