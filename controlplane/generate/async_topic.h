/* The module of one topic in a package for asyncio: its classes, its codecs and its TOPIC. */
#ifndef GENERATE_ASYNC_TOPIC_H
#define GENERATE_ASYNC_TOPIC_H

#include "base/json.h"
#include "generate/proto_files.h"

/* The formats that need a module of their own in the package. */
enum async_format { ASYNC_AVRO, ASYNC_JSON, ASYNC_MSGPACK, ASYNC_PROTOBUF, ASYNC_FORMATS };

struct async_topics {
    struct arena *arena;
    struct proto_files protos;
    struct slice notes; /* lines for the user about the latest module */
    bool uses[ASYNC_FORMATS];
    struct map *shared; /* as in struct module */
};

/* Appends the module for the Topic document `contract`. Returns NULL, or why its schema cannot be
 * used. */
const char *async_topic_write(struct async_topics *all, const struct json_doc *doc,
                              uint32_t contract, struct slice module_name, struct bytes *out);

#endif
