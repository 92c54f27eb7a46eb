#include "control/lag_division.h"

#include "base/mem.h"

#include <stdlib.h>
#include <string.h>

/* The highest maximum for one holder with which all fit into `room`, and at least 1. */
static uint64_t common_max(const struct lag *l, enum lag_room kind, uint64_t room)
{
    uint64_t low = 1, high = room;
    while (low < high) {
        uint64_t most = high - (high - low) / 2, sum = 0;
        for (size_t i = 0; i < l->holders_n; i++)
            sum += l->holder[i].needs[kind] < most ? l->holder[i].needs[kind] : most;
        if (sum <= room)
            low = most;
        else
            high = most - 1;
    }
    return low;
}

void lag_divide(struct lag *l, const struct lag *before)
{
    l->is_divided = true;
    l->holder_max[LAG_GROUPS] = common_max(before, LAG_GROUPS, LAG_GROUPS_MAX);
    l->holder_max[LAG_ROWS] = common_max(before, LAG_ROWS, LAG_ROWS_MAX);
}

struct ranked {
    uint64_t holder_rows;
    size_t index;
};

static int by_rank(const void *a, const void *b)
{
    const struct ranked *x = a, *y = b;
    if (x->holder_rows != y->holder_rows)
        return x->holder_rows < y->holder_rows ? -1 : 1;
    return (x->index > y->index) - (x->index < y->index);
}

static void sort_groups(struct lag *l)
{
    struct ranked *rank = mem_zalloc(l->groups_n, sizeof *rank);
    struct lag_group *group = mem_zalloc(l->groups_n, sizeof *group);
    struct lag_row *row = mem_zalloc(l->rows_n, sizeof *row);
    for (size_t i = 0; i < l->groups_n; i++)
        rank[i] = (struct ranked){l->holder[l->group[i].holder].has[LAG_ROWS], i};
    qsort(rank, l->groups_n, sizeof *rank, by_rank);
    for (uint32_t i = 0, rows_n = 0; i < l->groups_n; i++) {
        const struct lag_group *g = &l->group[rank[i].index];
        group[i] = *g;
        group[i].first_row = rows_n;
        for (size_t k = 0; k < g->rows_n; k++) {
            row[rows_n] = l->row[g->first_row + k];
            row[rows_n++].group = i;
        }
        map_put(&l->groups, g->id, (void *)((uintptr_t)i + 1)); // NOLINT(performance-no-int-to-ptr)
    }
    mem_free(rank);
    mem_free(l->group);
    mem_free(l->row);
    l->group = group;
    l->groups_cap = l->groups_n;
    l->row = row;
    l->rows_cap = l->rows_n;
}

void lag_arrange(struct lag *l)
{
    if (l->holders_n < 2)
        return;
    sort_groups(l);
    uint64_t most = common_max(l, LAG_ROWS, LAG_SERIES_MAX);
    for (struct lag_group *g = l->group; g < l->group + l->groups_n; g++) {
        if (g->is_dormant)
            continue;
        uint64_t *series = &l->holder[g->holder].series;
        g->is_folded = *series + g->rows_n > most;
        *series += g->is_folded ? 0 : g->rows_n;
    }
}
