#include "mirror/migrate/settings.h"

#include "catalogue/config.h"

enum { CONFIG_SOURCE_TOPIC = 1 };

static bool is_local(struct slice name)
{
    static const char *const prefixes[] = {"min.insync.replicas",
                                           "leader.replication.",
                                           "follower.replication.",
                                           "remote.",
                                           "local.retention.",
                                           "message.format.version",
                                           "writ."};
    for (size_t i = 0; i < sizeof prefixes / sizeof *prefixes; i++)
        if (slice_starts(name, slice_str(prefixes[i])))
            return true;
    return false;
}

bool mirror_disables_cleanup(struct view_config given)
{
    return slice_eq_str(given.name, "cleanup.policy") && given.value.p && given.value.n == 0;
}

enum setting_treatment mirror_setting(struct view_config given, struct arena *a,
                                      struct view_config *out, struct err *why)
{
    if (is_local(given.name))
        return SETTING_LOCAL;
    return config_read(&given, a, out, why) == 0 ? SETTING_FOLLOWED : SETTING_UNSUPPORTED;
}

static bool is_default(struct view_config c)
{
    for (size_t i = 0; i < config_settings(); i++)
        if (slice_eq_str(c.name, config_setting(i).name))
            return slice_eq_str(c.value, config_setting(i).fallback);
    return false;
}

static struct slice own_value(const struct view_topic *t, struct slice name)
{
    for (size_t i = 0; t && i < t->config_n; i++)
        if (slice_eq(t->config[i].name, name))
            return t->config[i].value;
    return SLICE_NULL;
}

static bool keeps_everything(const struct wire_describe_configs_response_result *source)
{
    for (int32_t i = 0; i < source->configs_n; i++)
        if (mirror_disables_cleanup(
                (struct view_config){source->configs[i].name, source->configs[i].value}))
            return true;
    return false;
}

struct view_config mirror_source_setting(const struct wire_describe_configs_response_result *source,
                                         int32_t i)
{
    struct view_config c = {source->configs[i].name, source->configs[i].value};
    bool is_retention =
        slice_eq_str(c.name, "retention.ms") || slice_eq_str(c.name, "retention.bytes");
    if (mirror_disables_cleanup(c))
        c.value = SLICE_LIT("delete");
    else if (is_retention && keeps_everything(source))
        c.value = SLICE_LIT("-1");
    return c;
}

size_t mirror_setting_changes(const struct view *v,
                              const struct wire_describe_configs_response_result *source,
                              const struct view_topic *local, struct arena *a,
                              struct view_config **out)
{
    size_t n = 0;
    *out = arena_zalloc(a, (size_t)source->configs_n, sizeof **out);
    for (int32_t i = 0; i < source->configs_n; i++) {
        const struct wire_describe_configs_response_config *c = &source->configs[i];
        struct view_config given = mirror_source_setting(source, i), wanted;
        /* The catalogue limits the value to the replicas. Kafka's default of 1 is not copied. */
        if (!local && slice_eq_str(c->name, "min.insync.replicas") &&
            (slice_to_int(c->value, INT32_MAX) > 1 || c->config_source == CONFIG_SOURCE_TOPIC))
            (*out)[n++] = (struct view_config){arena_copy(a, c->name), arena_copy(a, c->value)};
        if (!given.value.p || mirror_setting(given, a, &wanted, NULL) != SETTING_FOLLOWED)
            continue;
        if (slice_eq_str(wanted.name, CONFIG_DECOMPRESSED) &&
            !view_allows(v, FEATURE_DECOMPRESSED_LIMIT)) /* it follows after the upgrade */
            continue;
        if (c->config_source != CONFIG_SOURCE_TOPIC && is_default(wanted))
            wanted.value = SLICE_NULL;
        if (!slice_eq(wanted.value, own_value(local, wanted.name)))
            (*out)[n++] = wanted;
    }
    return n;
}
