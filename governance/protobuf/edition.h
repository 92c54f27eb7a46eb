// Editions, and the built-in options that are newer than the libprotobuf of Debian 12. C++, for
// text.cc only.
//
// libprotobuf builds a file of an edition as proto2, which permits everything that an edition can
// declare. Features and newer options travel as unknown fields of the options, under the numbers
// that descriptor.proto gives them, so a restored descriptor is the one that protoc writes.
#ifndef PROTOBUF_EDITION_H
#define PROTOBUF_EDITION_H

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/io/tokenizer.h>

#include <string>

namespace edition
{

struct Invalid {
    std::string message;
    const google::protobuf::Message *element; // where it is, or nullptr
    int line, column;                         // from 0; -1: see element
};

// If the tokens begin with `edition`, returns its number and writes text that the parser accepts,
// with every token on its original line. Otherwise returns 0, and writes such text only if
// `all_tokens` is set and an option is -inf or -nan. Throws Invalid.
int rewrite(google::protobuf::io::Tokenizer *tokens, bool all_tokens, std::string *out);

// libprotobuf takes inf and nan in an option for the symbols of an enum. Returns whether a parsed
// file has such an option, or one that is infinite. With `convert`, makes the words numbers.
bool non_finite_options(google::protobuf::FileDescriptorProto *file, bool convert);

// Prepares a parsed or decoded file for a DescriptorPool. number: the result of rewrite, or 0.
// Throws Invalid.
void lower(google::protobuf::FileDescriptorProto *file, int number);

// libprotobuf rejects the enums of a proto2 file in a proto3 message, so a proto3 file that imports
// a lowered file is lowered too. Call it when the imports are in the pool.
void lower_importer(google::protobuf::FileDescriptorProto *file,
                    const google::protobuf::DescriptorPool &pool);

// Undoes both in a descriptor that was copied from the pool.
void restore(google::protobuf::FileDescriptorProto *file);

// The file as .proto text. May add a file to its pool, which must not be the generated pool.
std::string text(const google::protobuf::FileDescriptor *file);

} // namespace edition

#endif
