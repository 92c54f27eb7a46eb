#include "harness/modes.h"
#include "harness/accident.h"
#include "harness/backups.h"
#include "harness/cluster_calls.h"
#include "harness/cluster_plant.h"
#include "harness/damage.h"
#include "harness/erasing.h"
#include "harness/exact_plant.h"
#include "harness/sites.h"
#include "harness/table_plant.h"
#include "harness/tiered_plant.h"
#include "harness/workload.h"

enum {
    ANY_WORKLOAD = (1 << WORKLOADS) - 1,
    MAIN_WORKLOADS = MODE_BIT(basic) | MODE_BIT(exact) | MODE_BIT(compact) | MODE_BIT(losses),
    WITHOUT_RECORDS = MODE_BIT(access) | MODE_BIT(backup), /* they need those of other clients */
    NEED_OTHERS = WITHOUT_RECORDS | MODE_BIT(careless),
    /* The main workloads cost the most, so the others meet each other mostly without them. */
    WITHOUT_MAIN_ONE_IN = 3,
    AMONG_OTHERS_ONE_IN = 2,
    BESIDE_MAIN_ONE_IN = 8,
    COPIES_ONE_IN = 3,
    STANDBY_ONE_IN = 4, /* it displaces the clients of the other workloads */
};

const char *mode_option(int mode)
{
    static const char *const option[MODES] = {[MODE_ladder] = "--ladder",
                                              [MODE_schemas] = "--schemas",
                                              [MODE_damage] = "--damage",
                                              [MODE_snapshots] = "--snapshots",
                                              [MODE_calls] = "--calls"};
    return mode < WORKLOADS ? workloads[mode]->option : option[mode];
}

uint64_t modes_complete(uint64_t modes)
{
    return !(modes & ANY_WORKLOAD & ~(uint64_t)NEED_OTHERS) ||
                   modes & (MODE_BIT(ladder) | MODE_BIT(illness))
               ? modes | MODE_BIT(basic)
               : modes;
}

bool modes_go_together(uint64_t modes)
{
    modes = modes_complete(modes);
    for (int i = 0; i < WORKLOADS; i++)
        if (modes & UINT64_C(1) << i && modes & workloads[i]->excludes)
            return false;
    if (modes & MODE_BIT(losses) &&
        (modes & ANY_WORKLOAD & ~(MODE_BIT(tier) | WITHOUT_RECORDS)) != MODE_BIT(losses))
        return false;
    /* The checks of damage remember the bytes of a disk, which accidents replace. */
    if (modes & MODE_BIT(damage) && modes & (MODE_BIT(snapshots) | MODE_BIT(losses)))
        return false;
    return __builtin_popcountll(modes & MAIN_WORKLOADS) <= 1;
}

static uint64_t choose(uint64_t seed, const char *choice, uint64_t values)
{
    uint64_t x = seed;
    for (; *choice; choice++) {
        x = (x ^ (uint8_t)*choice) * 0x9E3779B97F4A7C15u;
        x ^= x >> 29;
    }
    return x % values;
}

static uint64_t perhaps_add(uint64_t modes, uint64_t seed, int mode, uint64_t one_in)
{
    uint64_t more = modes | UINT64_C(1) << mode;
    bool is_drawn = choose(seed, mode_option(mode) + strlen("--"), one_in) == 0;
    return is_drawn && modes_go_together(more) ? more : modes;
}

uint64_t modes_mix(uint64_t modes, uint64_t seed)
{
    static const int main_mode[] = {MODE_exact,  MODE_exact,  MODE_compact, MODE_compact,
                                    MODE_ladder, MODE_ladder, MODE_losses,  MODE_basic};
    bool has_main = choose(seed, "main", WITHOUT_MAIN_ONE_IN) != 0;
    int drawn = main_mode[choose(seed, "clients", sizeof main_mode / sizeof *main_mode)];
    for (int i = 0; i < WORKLOADS; i++)
        if (MODES_OF_COPIES & UINT64_C(1) << i)
            modes = perhaps_add(modes, seed, i, i == MODE_standby ? STANDBY_ONE_IN : COPIES_ONE_IN);
    if (has_main)
        modes = modes_complete(perhaps_add(modes, seed, drawn, 1));
    for (int i = MODE_losses + 1; i < MODE_link; i++)
        modes = perhaps_add(modes, seed, i, has_main ? BESIDE_MAIN_ONE_IN : AMONG_OTHERS_ONE_IN);
    modes = perhaps_add(modes, seed, MODE_schemas, 4);
    modes = perhaps_add(modes, seed, MODE_damage, 3);
    if (!(modes & MODE_BIT(losses)))
        modes = perhaps_add(modes, seed, MODE_snapshots, 2);
    return perhaps_add(modes, seed, MODE_calls, 3);
}

static uint64_t modes_of_plant(unsigned number)
{
    static const struct {
        unsigned first, end;
        uint64_t modes;
    } range[] = {
        {PLANT_SUBJECT_MOVED, PLANT_SUBJECT_MOVED + 1, MODE_BIT(schemas)},
        {PLANT_EXACT_FIRST, PLANT_EXACT_END, MODE_BIT(exact)},
        {PLANT_TABLE_FIRST, PLANT_TABLE_END, MODE_BIT(compact)},
        {PLANT_DAMAGE_FIRST, PLANT_DAMAGE_END, MODE_BIT(damage)},
        {PLANT_CALLS_FIRST, PLANT_CALLS_END, MODE_BIT(calls)},
        {PLANT_ACCIDENT_FIRST, PLANT_LOSS_FIRST, MODE_BIT(snapshots)},
        {PLANT_LOSS_FIRST, PLANT_ACCIDENT_END, MODE_BIT(losses)},
        {PLANT_NO_ABORTED_LIST, PLANT_NOT_ALIGNED, MODE_BIT(exact)},
        {PLANT_NOT_ALIGNED, PLANT_UPLOAD_NOT_READ_BACK, MODE_BIT(losses)},
        {PLANT_REBUILD_FORGETS_ERASURES, PLANT_TIER_END, MODE_BIT(erase)},
        {PLANT_ERASE_REPAIR_UNFILTERED, PLANT_ERASE_OTHERS, MODE_BIT(damage)},
        {PLANT_TIERED_BATCH_SKIPPED, PLANT_TIERED_BATCH_SKIPPED + 1, MODE_BIT(tier)},
        {PLANT_ERASED_RECORDS_STAY, PLANT_ERASED_RECORDS_STAY + 1, MODE_BIT(erase)},
        {PLANT_STANDBY_DOES_NOT_MASK, PLANT_STANDBY_DOES_NOT_MASK + 1, MODE_BIT(masks)},
        {PLANT_BACKUP_KEEPS_ERASED, PLANT_RESTORE_WITHOUT_ACCESS, MODE_BIT(erase)},
        {PLANT_RESTORE_WITHOUT_ACCESS, PLANT_HISTORY_FORGOTTEN, MODE_BIT(masks)},
        {PLANT_HISTORY_FORGOTTEN, PLANT_LOST_DECISION_AWAITED, MODE_BIT(losses)},
        {PLANT_LOST_DECISION_AWAITED, PLANT_BACKUP_END, MODE_BIT(standby)},
    };
    for (size_t i = 0; i < sizeof range / sizeof *range; i++)
        if (number >= range[i].first && number < range[i].end)
            return range[i].modes;
    return cluster_plant_is_of_ladder(number) ? MODE_BIT(ladder) : 0;
}

const struct cluster_plant *modes_plant_at(unsigned place, uint64_t *modes)
{
    for (int i = -1; i < WORKLOADS; i++) {
        const struct cluster_plant *p = i < 0 ? cluster_plants : workloads[i]->plants;
        for (; p && p->rule; p++) {
            if (place-- > 0)
                continue;
            *modes = modes_of_plant(p->number) | (i < 0 ? 0 : UINT64_C(1) << i);
            return p;
        }
    }
    return NULL;
}
