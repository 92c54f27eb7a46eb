extern "C" {
#include "bench_protobuf.h"
}

#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

namespace pb = google::protobuf;

namespace {
struct Reader {
    pb::DescriptorPool pool;
    pb::DynamicMessageFactory factory;
    pb::Message *message = nullptr;
    const void *value = nullptr;
    int n = 0;
};
} // namespace

void *libprotobuf_reader(const char *schema, size_t schema_n, const void *value, size_t value_n)
{
    pb::io::ArrayInputStream input(schema, static_cast<int>(schema_n));
    pb::io::Tokenizer tokens(&input, nullptr);
    pb::compiler::Parser parser;
    pb::FileDescriptorProto file;
    auto *reader = new Reader;
    file.set_name("order.proto");
    parser.Parse(&tokens, &file);
    const pb::Descriptor *type = reader->pool.BuildFile(file)->message_type(0);
    reader->message = reader->factory.GetPrototype(type)->New();
    reader->value = value;
    reader->n = static_cast<int>(value_n);
    return reader;
}

bool libprotobuf_read(void *reader)
{
    auto *r = static_cast<Reader *>(reader);
    return r->message->ParseFromArray(r->value, r->n);
}
