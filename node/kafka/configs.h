/* Descriptions of topic and broker settings in Kafka's terms (configs.c). */
#ifndef KAFKA_CONFIGS_H
#define KAFKA_CONFIGS_H

#include "broker/state.h"

/* Values of DescribeConfigs. */
enum config_type {
    CONFIG_BOOLEAN = 1,
    CONFIG_STRING = 2,
    CONFIG_INT = 3,
    CONFIG_LONG = 5,
    CONFIG_LIST = 7
};
enum config_source {
    CONFIG_OF_TOPIC = 1,
    CONFIG_STATIC_BROKER = 4,
    CONFIG_DEFAULT = 5,
    CONFIG_OF_GROUP = 8
};

struct config_entry {
    const char *name;
    const char *value;    /* effective value */
    const char *fallback; /* default value */
    bool set;             /* set for this topic or node */
    bool read_only;
    enum config_type type;
    const char *broker_name; /* synonym, or NULL */
    const char *about;
};
size_t config_topic_count(void);
/* Returns entry i of a topic's settings. Strings are allocated in the arena. */
struct config_entry config_topic_entry(const struct broker *b, const struct view_topic *t, size_t i,
                                       struct arena *a);
size_t config_broker_count(void);
struct config_entry config_broker_entry(const struct broker *b, size_t i, struct arena *a);

#endif
