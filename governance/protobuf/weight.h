// Estimates the superlinear work that libprotobuf would do for a descriptor.
#ifndef PROTOBUF_WEIGHT_H
#define PROTOBUF_WEIGHT_H

#include <google/protobuf/descriptor.pb.h>

// Returns steps (PROTO_COMPILE_STEPS). scope_bytes is the length of the name of the scope of `m`.
size_t proto_weight(const google::protobuf::Message &m, size_t scope_bytes);

#endif
