/* The other side of bench_protobuf, in C++. */
#ifndef BENCH_PROTOBUF_H
#define BENCH_PROTOBUF_H

#include <stdbool.h>
#include <stddef.h>

/* Reads the value as the first message of the schema; never freed. */
void *libprotobuf_reader(const char *schema, size_t schema_n, const void *value, size_t value_n);
bool libprotobuf_read(void *reader);

#endif
