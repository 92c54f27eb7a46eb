#include "schema/compatible.h"

#include "schema/meaning.h"

static const struct {
    const char *name;
    bool backward, forward, transitive;
} levels[] = {
    [LEVEL_NONE] = {"NONE", false, false, false},
    [LEVEL_BACKWARD] = {"BACKWARD", true, false, false},
    [LEVEL_BACKWARD_TRANSITIVE] = {"BACKWARD_TRANSITIVE", true, false, true},
    [LEVEL_FORWARD] = {"FORWARD", false, true, false},
    [LEVEL_FORWARD_TRANSITIVE] = {"FORWARD_TRANSITIVE", false, true, true},
    [LEVEL_FULL] = {"FULL", true, true, false},
    [LEVEL_FULL_TRANSITIVE] = {"FULL_TRANSITIVE", true, true, true},
};

bool schema_level_parse(struct slice name, enum schema_level *out)
{
    for (size_t i = 0; i < sizeof levels / sizeof levels[0]; i++) {
        if (slice_eq_str(name, levels[i].name)) {
            *out = (enum schema_level)i;
            return true;
        }
    }
    return false;
}

const char *schema_level_name(enum schema_level level)
{
    return levels[level].name;
}

bool schema_level_is_transitive(enum schema_level level)
{
    return levels[level].transitive;
}

bool schema_level_is_backward(enum schema_level level)
{
    return levels[level].backward;
}

bool schema_level_is_forward(enum schema_level level)
{
    return levels[level].forward;
}

enum schema_level schema_level_both(enum schema_level a, enum schema_level b)
{
    bool backward = levels[a].backward || levels[b].backward;
    bool forward = levels[a].forward || levels[b].forward;
    bool transitive = levels[a].transitive || levels[b].transitive;
    size_t i = 0;
    while (levels[i].backward != backward || levels[i].forward != forward ||
           levels[i].transitive != transitive)
        i++;
    return (enum schema_level)i;
}

bool schema_compatible(enum schema_level level, const struct schema *newer,
                       const struct schema *const *older, size_t n, struct schema_conflicts *found,
                       size_t *against)
{
    bool all = true;
    size_t most = levels[level].transitive || n == 0 ? n : 1;
    for (size_t i = 0; i < most; i++) {
        bool back = !levels[level].backward || schema_reads(newer, older[i], found);
        if (found)
            found->forward = true;
        bool forth = !levels[level].forward || schema_reads_newer(older[i], newer, found);
        if (found)
            found->forward = false;
        bool fits = back && forth;
        if (!fits && all && against)
            *against = i;
        all = all && fits;
    }
    return all;
}
