// An estimate of what libprotobuf would do for a descriptor beyond what is linear in its size.
#ifndef PROTOBUF_WEIGHT_H
#define PROTOBUF_WEIGHT_H

#include <google/protobuf/descriptor.pb.h>

// In steps (PROTO_COMPILE_STEPS). scope_bytes: the length of the name that `m` stands in.
size_t proto_weight(const google::protobuf::Message &m, size_t scope_bytes);

#endif
