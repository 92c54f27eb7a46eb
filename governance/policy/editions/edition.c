#include "policy/editions/edition.h"

#include "base/json_write.h"
#include "base/minmax.h"
#include "policy/delivery/retry.h"
#include "policy/foreign_signature.h"
#include "policy/masks/personal.h"

#define VALUE_ROW(edition, path, json, production, ...) {EDITION_##edition, path, json, production},

const struct edition_value edition_defaults[EDITION_DEFAULTS] = {
#define DEFAULT VALUE_ROW
#include "policy/editions/editions.def"
};

static const struct edition_value policy_values[] = {
#define POLICY VALUE_ROW
#include "policy/editions/editions.def"
};

bool edition_has(enum edition edition, enum edition_rule rule)
{
    static const enum edition since[EDITION_RULES] = {
#define RULE(edition, ...) EDITION_##edition,
#include "policy/editions/editions.def"
    };
    return edition >= since[rule];
}

bool edition_parse(struct slice text, enum edition *out)
{
    *out = EDITION_NONE;
#define MATCH_YEAR(year)                                                                           \
    if (slice_eq_str(text, #year))                                                                 \
        *out = EDITION_##year;
    EDITIONS(MATCH_YEAR, MATCH_YEAR)
    return *out != EDITION_NONE || slice_eq_str(text, "none");
}

bool edition_default_applies(const struct contract *c, const struct edition_value *row)
{
    const bool has_meaning[EDITION_DEFAULTS] = {
#define DEFAULT(edition, path, json, production, when, effect) (when),
#include "policy/editions/editions.def"
    };
    return c->edition >= row->since && has_meaning[row - edition_defaults];
}

const struct edition_value *edition_default_find(enum edition edition, const char *path)
{
    for (size_t i = 0; i < EDITION_DEFAULTS; i++)
        if (edition >= edition_defaults[i].since && strcmp(edition_defaults[i].path, path) == 0)
            return &edition_defaults[i];
    return NULL;
}

bool edition_supplies(const struct contract *c, const char *path)
{
    const struct edition_value *row = edition_default_find(c->edition, path);
    return row && edition_default_applies(c, row);
}

void edition_complete_policy(enum edition edition, struct policy *resolved)
{
#define POLICY(since, path, json, production, member, value, effect)                               \
    if (edition >= EDITION_##since && resolved->member < 0)                                        \
        resolved->member = (value);
#include "policy/editions/editions.def"
}

/* The fields of a group are next to each other, apart from those that production lacks. */
static void put_production_values(struct json_writer *w, const struct edition_value *rows, size_t n)
{
    struct slice open = SLICE_NULL;
    for (const struct edition_value *row = rows; row < rows + n; row++) {
        const char *dot = strchr(row->path, '.');
        struct slice group = dot ? slice_of(row->path, (size_t)(dot - row->path)) : SLICE_NULL;
        if (!row->is_in_production)
            continue;
        if (open.n && !slice_eq(open, group))
            json_end_object(w);
        if (group.n && !slice_eq(open, group)) {
            json_name_slice(w, group);
            json_begin_object(w);
        }
        open = group;
        json_name(w, dot ? dot + 1 : row->path);
        json_put_raw(w, slice_str(row->json));
    }
    if (open.n)
        json_end_object(w);
}

void edition_write_production_policy(struct bytes *out)
{
    struct json_writer w;
    json_writer_init(&w, out);
    json_begin_object(&w);
    json_member_cstr(&w, "kind", "Policy");
    json_member_cstr(&w, "name", "root");
    json_name(&w, "replicas");
    json_put_raw(&w, SLICE_LIT("{\"min\":3}"));
    json_name(&w, "min_insync_replicas");
    json_put_raw(&w, SLICE_LIT("{\"min\":2}"));
    put_production_values(&w, policy_values, sizeof policy_values / sizeof *policy_values);
    json_name(&w, "defaults");
    json_begin_object(&w);
    put_production_values(&w, edition_defaults, EDITION_DEFAULTS);
    json_end_object(&w);
    json_end_object(&w);
}

int64_t contract_past_ms(const struct contract *c)
{
    if (c->timestamp.source == TIMESTAMP_APPEND || c->timestamp.past_ms == CONTRACT_PAST_FOREVER)
        return -1;
    bool follows_retention = c->timestamp.past_ms < 0 && c->retention.cleanup != CLEANUP_COMPACT &&
                             edition_has(c->edition, EDITION_REJECTS_EXPIRED);
    return follows_retention ? c->retention.time_ms : c->timestamp.past_ms;
}

int64_t contract_unfinished_ms(const struct contract *c, int64_t retention_ms, int64_t most_ms)
{
    if (retention_ms < 0 || !edition_has(contract_edition(c), EDITION_KEEPS_UNFINISHED))
        return retention_ms;
    int64_t ms = retention_ms + min_i64(retention_ms, INT64_MAX - retention_ms);
    if (most_ms >= 0)
        ms = min_i64(ms, most_ms);
    if (contract_has_personal_data(c) && c->retention.time_ms >= 0)
        ms = min_i64(ms, c->retention.time_ms);
    return max_i64(ms, retention_ms);
}
