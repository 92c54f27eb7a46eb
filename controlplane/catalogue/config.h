/* Kafka's topic settings: which there are, what they mean here, and their bounds. */
#ifndef CATALOGUE_CONFIG_H
#define CATALOGUE_CONFIG_H

#include "base/arena.h"
#include "base/err.h"
#include "catalogue/view.h"

enum {
    CONFIG_NAMES_MAX = 48, /* explicit settings of one topic: more than Kafka has */
    CONFIG_VALUE_MAX_BYTES = 64,
    CONFIG_BATCH_OVERHEAD_BYTES = 4096, /* a batch around its largest record */
};

/* Kafka 4.4's limit on each record of a compressed batch. Storing it needs
 * FEATURE_DECOMPRESSED_LIMIT. */
#define CONFIG_DECOMPRESSED "max.decompressed.message.bytes"

#define CONFIG_COMPACTION "writ.compaction" /* "on", "held": plan_compaction.c */
/* 1 on a retry or dead-letter topic that was created when a subject already had its name: the team
 * does not own that topic's subjects. Kafka's requests neither show nor accept it, and release
 * 0.2.0 stores it without reading it. */
#define CONFIG_SUBJECTS_UNOWNED "writ.subjects.unowned"

/* As DescribeConfigs numbers them. */
enum setting_type {
    SETTING_BOOLEAN = 1,
    SETTING_STRING = 2,
    SETTING_INT = 3,
    SETTING_LONG = 5,
    SETTING_DOUBLE = 6,
    SETTING_LIST = 7
};

struct config_setting {
    const char *name;
    enum setting_type type;
    const char *fallback;    /* when a topic does not set it */
    const char *broker_name; /* the setting of a Kafka broker that gives the default, or NULL */
    const char *about;       /* what happens here */
    bool past;               /* not in every Kafka 4: shown where a topic has it */
};

/* All of them, sorted by name. */
size_t config_settings(void);
struct config_setting config_setting(size_t i);

/* Reads a value as Kafka does ("compact, delete", "False", " 7"); out: as it is kept, in the arena.
 * ERR_INVALID with the reason for an unknown name or a bad value, ERR_UNSUPPORTED for a value whose
 * promise is not kept here. */
int config_read(const struct view_config *given, struct arena *a, struct view_config *out,
                struct err *err);
/* Kafka's defaults (server defaults of 4.x) into the topic's settings. */
void config_defaults(struct view_topic *t);
/* The min.insync.replicas of a new topic with so many replicas that states none. */
int32_t config_default_min_insync(const struct view *v, int32_t replicas);
/* One setting that config_read gave into the topic's settings. */
void config_apply(const struct view_config *config, struct view_topic *t);
/* Does this setting have another effect in `now`? A higher max.message.bytes does not count. */
bool config_differs(struct slice name, const struct view_topic *was, const struct view_topic *now);

/* After the last config_apply: turns the requested t->tiering into what is in force. */
void config_settle_tiering(struct view_topic *t);
/* The number that the topic itself sets, 0: it sets none, so what each node is set to counts. */
int64_t config_own_number(const struct view_topic *t, const char *name);
/* The topic's own CONFIG_DECOMPRESSED, also if a contract replaces it; 0: it states no limit. */
int64_t config_decompressed_bytes(const struct view_topic *t);
/* The largest max.message.bytes under a Policy's limits.record, which may be -1. As for a contract,
 * the limit on records does not lower the default size of a batch. */
int64_t config_batch_max_bytes(int64_t record_max_bytes);

#endif
