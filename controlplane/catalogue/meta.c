#include "catalogue/meta.h"

#include "base/check.h"

#include <string.h>

static const struct {
    const char *name;
    enum meta_treatment treatment;
} declared[META_KEY_END] = {
#define DECLARE(key, name, treatment, reason) {name, treatment},
    META_KEYS(DECLARE)
#undef DECLARE
};

const char *meta_name(enum meta_key key)
{
    return declared[key].name;
}

enum meta_key meta_key_of(struct slice name)
{
    enum meta_key key = 0;
    for (; key < META_KEY_END; key++) {
        struct slice its = slice_str(declared[key].name);
        bool prefix = its.p[its.n - 1] == '/' || its.p[its.n - 1] == ':';
        if (prefix ? slice_starts(name, its) : slice_eq(name, its))
            break;
    }
    return key;
}

enum meta_treatment meta_treatment_of(enum meta_key key)
{
    return key < META_KEY_END ? declared[key].treatment : META_LEFT_OUT;
}

struct row meta_row_named(const char *name, int64_t number, struct slice content)
{
    struct row r = row_new(TABLE_META);
    ASSERT(meta_key_of(slice_str(name)) != META_KEY_END);
    r.cell[META_NAME].b = slice_str(name);
    r.cell[META_NUMBER].i = number;
    r.cell[META_CONTENT].b = content;
    return r;
}

struct row meta_row(enum meta_key key, int64_t number, struct slice content)
{
    return meta_row_named(meta_name(key), number, content);
}
