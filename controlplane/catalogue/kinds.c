#include "catalogue/kinds.h"

#include "base/check.h"

#define KIND(name, level, backup, standby, recovery, deletion, ...)                                \
    {name, VIEW_LEVEL_##level, STATE_##backup, STATE_##standby, STATE_##recovery, STATE_##deletion},

static const struct {
    struct state_kind table[TABLE_ID_END], meta[META_KEY_END + 1], topic[TOPIC_STATE_END + 1];
} kinds = {
#define TABLE(key, ...) .table[TABLE_##key] = KIND(__VA_ARGS__)
#define META(key, ...)  .meta[META_KEY_##key] = KIND(__VA_ARGS__)
#define TOPIC(key, ...) .topic[TOPIC_STATE_##key] = KIND(__VA_ARGS__)
#include "catalogue/state.def"
};

const enum table_id state_tables[TABLE_ID_END] = {
#define TABLE(key, ...) TABLE_##key,
#include "catalogue/state.def"
};

static unsigned find_kind(const struct state_kind *kind, struct slice name)
{
    unsigned i = 0;
    for (; kind[i].name; i++) {
        struct slice its = slice_str(kind[i].name);
        bool is_prefix = its.p[its.n - 1] == '/' || its.p[its.n - 1] == ':';
        if (is_prefix ? slice_starts(name, its) : slice_eq(name, its))
            break;
    }
    return i;
}

const struct state_kind *state_of_table(enum table_id id)
{
    return &kinds.table[id];
}

const struct state_kind *state_of_meta(enum meta_key key)
{
    return &kinds.meta[key];
}

const struct state_kind *state_of_row(const struct row *r)
{
    enum table_id id = r->table->id;
    if (id == TABLE_META)
        return &kinds.meta[meta_key_of(r->cell[META_NAME].b)];
    enum topic_state key =
        id == TABLE_CONFIG ? topic_state_of(r->cell[CONFIG_NAME].b) : TOPIC_STATE_END;
    return key == TOPIC_STATE_END ? &kinds.table[id] : &kinds.topic[key];
}

const char *meta_name(enum meta_key key)
{
    return kinds.meta[key].name;
}

enum meta_key meta_key_of(struct slice name)
{
    return find_kind(kinds.meta, name);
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

const char *topic_state_name(enum topic_state key)
{
    return kinds.topic[key].name;
}

enum topic_state topic_state_of(struct slice name)
{
    return name.n > 0 && name.p[0] == '~' ? find_kind(kinds.topic, name) : TOPIC_STATE_END;
}

int32_t topic_state_partition(enum topic_state key, struct slice name)
{
    return slice_take(&name, topic_state_name(key)) ? (int32_t)slice_to_int(name, INT32_MAX) : -1;
}

struct row config_row(struct slice topic_id, struct slice name, struct slice value)
{
    struct row r = row_new(TABLE_CONFIG);
    r.cell[CONFIG_TOPIC].b = topic_id;
    r.cell[CONFIG_NAME].b = name;
    r.cell[CONFIG_VALUE].b = value;
    return r;
}

struct row topic_state_row(struct slice topic_id, enum topic_state key, struct slice value)
{
    return config_row(topic_id, slice_str(topic_state_name(key)), value);
}

struct row partition_state_row(struct slice topic_id, enum topic_state key, int32_t partition,
                               struct slice value, struct arena *a)
{
    const char *name = arena_printf(a, "%s%d", topic_state_name(key), partition);
    return config_row(topic_id, slice_str(name), value);
}
