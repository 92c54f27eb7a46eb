/* Which settings of a source's topic its copy takes over. */
#ifndef MIRROR_SETTINGS_H
#define MIRROR_SETTINGS_H

#include "catalogue/view.h"
#include "wire/message.h"

enum setting_treatment {
    SETTING_FOLLOWED,
    SETTING_LOCAL,       /* it concerns replication or storage, which each cluster decides itself */
    SETTING_UNSUPPORTED, /* Writ does not know it, or does not accept the value */
};

/* Is it an empty cleanup.policy, with which Kafka keeps all records whatever the retention is? Writ
 * lacks that value, so the copy gets an unlimited retention. */
bool mirror_disables_cleanup(struct view_config given);

/* The i-th of the source's settings, with the value that has the same effect in Writ. */
struct view_config mirror_source_setting(const struct wire_describe_configs_response_result *source,
                                         int32_t i);

/* For SETTING_FOLLOWED, *out is the setting as it is stored, in the arena. For SETTING_UNSUPPORTED,
 * *why has the reason. */
enum setting_treatment mirror_setting(struct view_config given, struct arena *a,
                                      struct view_config *out, struct err *why);

/* The changes that give `local` the values that are in force at the source, also those that come
 * from its brokers' defaults. `local` is NULL for a new topic, which also gets min.insync.replicas.
 */
size_t mirror_setting_changes(const struct view *v,
                              const struct wire_describe_configs_response_result *source,
                              const struct view_topic *local, struct arena *a,
                              struct view_config **out);

#endif
