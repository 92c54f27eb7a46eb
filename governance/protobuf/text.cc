// The interface to libprotobuf. Its parser recurses and takes quadratic time for some lists, so
// input that is too deep or too large is rejected before it is parsed.
extern "C" {
#include "protobuf/text.h"
#include "base/codec.h"
#include "base/text_encoding.h"
#include "protobuf/limits.h"
#include "protobuf/standard.h"
}

#include "protobuf/edition.h"

#include "protobuf/weight.h"

#include <google/protobuf/any.pb.h>
#include <google/protobuf/api.pb.h>
#include <google/protobuf/compiler/parser.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/duration.pb.h>
#include <google/protobuf/empty.pb.h>
#include <google/protobuf/field_mask.pb.h>
#include <google/protobuf/io/tokenizer.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/source_context.pb.h>
#include <google/protobuf/struct.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/type.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace pb = google::protobuf;

namespace
{

// Stops libprotobuf from printing warnings to standard error. This runs before any thread starts.
// NOLINTNEXTLINE(cert-err58-cpp): it only exchanges a pointer
const auto former_log_handler = pb::SetLogHandler(nullptr);

const char own_name[] = "schema.proto";

using Places = pb::compiler::SourceLocationTable;

// File texts, keyed by import name. The schema itself is stored under own_name.
using Files = std::map<std::string, struct slice>;

struct Refused {
};

class Reader final : public pb::io::ErrorCollector, public pb::DescriptorPool::ErrorCollector
{
  public:
    // If alone is set, imports are not loaded.
    Reader(const Files &files, bool alone, struct proto_text_error *error)
        : files_(files), error_(error), pool_(own_files()), alone_(alone)
    {
        if (alone)
            pool_.AllowUnknownDependencies();
    }

    const pb::FileDescriptor *read(const std::string &name)
    {
        return read_file(name, files_.at(name));
    }

    // Counts the superlinear work that libprotobuf would do for a file, and rejects the file if it
    // is excessive. Returns false for any other error, which is reported if the file is used.
    bool weigh(const std::string &name, size_t *steps)
    {
        pb::FileDescriptorProto proto;
        int edition = 0;
        file_ = name;
        try {
            load(files_.at(name), &proto, &edition);
        } catch (const Refused &) {
            return false;
        }
        *steps += proto_weight(proto, proto.package().size());
        if (*steps > PROTO_COMPILE_STEPS)
            refuse("would take too long to compile: its names are too long for so many parts, or "
                   "many of its numbers and ranges overlap",
                   true);
        return true;
    }

    // Keeps only the first error, because later ones usually follow from it.
    void AddError(int line, int column, const std::string &message) override
    {
        note(line, column, message, false);
    }

    void AddError(const std::string &, const std::string &element, const pb::Message *descriptor,
                  ErrorLocation location, const std::string &message) override
    {
        int line = -1, column = 0;
        if (places_)
            places_->Find(descriptor, location, &line, &column);
        bool named = element.empty() || message.find(element) != std::string::npos;
        note(line, column, named ? message : element + ": " + message, false);
    }

  private:
    // Protobuf's built-in files are available only if their code is linked, so each is referenced.
    static const pb::DescriptorPool *own_files()
    {
        (void)pb::Any::descriptor();
        (void)pb::Api::descriptor();
        (void)pb::Duration::descriptor();
        (void)pb::Empty::descriptor();
        (void)pb::FieldMask::descriptor();
        (void)pb::SourceContext::descriptor();
        (void)pb::Struct::descriptor();
        (void)pb::Timestamp::descriptor();
        (void)pb::Type::descriptor();
        (void)pb::Int32Value::descriptor();
        return pb::DescriptorPool::generated_pool();
    }

    void note(int line, int column, const std::string &message, bool limit)
    {
        if (failed_)
            return;
        failed_ = true;
        snprintf(error_->file, sizeof error_->file, "%s", file_ == own_name ? "" : file_.c_str());
        error_->line = line + 1;
        error_->column = line < 0 ? 0 : column + 1;
        snprintf(error_->message, sizeof error_->message, "%s", message.c_str());
        error_->limit = limit;
    }

    [[noreturn]] void refuse(const std::string &message, bool limit = false, int line = -1,
                             int column = 0)
    {
        note(line, column, message, limit);
        throw Refused();
    }

    [[noreturn]] void refuse(edition::Invalid e, const Places *places)
    {
        for (ErrorLocation part : {OPTION_NAME, NAME})
            if (places && e.element && e.line < 0)
                places->Find(e.element, part, &e.line, &e.column);
        refuse(e.message, false, e.line, e.column);
    }

    // Loads file_ from source text or from a base64 descriptor, which has no source positions.
    std::unique_ptr<Places> load(struct slice text, pb::FileDescriptorProto *proto, int *edition)
    {
        std::unique_ptr<Places> places;
        struct bytes decoded = {};
        bool packed = text.n > 0 && base64_get(trimmed(text), &decoded);
        bool read = packed && proto->ParseFromArray(decoded.p, static_cast<int>(decoded.n));
        bytes_free(&decoded);
        if (packed && !read)
            refuse("is base64, but not that of a FileDescriptorProto");
        if (!packed)
            places = parse(text, proto, edition);
        proto->set_name(file_);
        check_parts(*proto, 0);
        return places;
    }

    const pb::FileDescriptor *read_file(const std::string &name, struct slice text)
    {
        if (!open_.insert(name).second)
            refuse("imports itself, by way of " + file_);
        file_ = name;
        pb::FileDescriptorProto proto;
        int edition = 0;
        std::unique_ptr<Places> places = load(text, &proto, &edition);
        try {
            edition::lower(&proto, edition);
        } catch (const edition::Invalid &e) {
            refuse(e, places.get());
        }
        for (int i = 0; i < proto.dependency_size(); i++) {
            int line = -1, column = 0;
            if (places)
                places->FindImport(&proto, proto.dependency(i), &line, &column);
            import(proto.dependency(i), line, column);
            file_ = name;
        }
        edition::lower_importer(&proto, pool_);
        const pb::FileDescriptor *file = nullptr;
        if (places && edition::non_finite_options(&proto, false)) {
            file = pool_.BuildFile(proto); // succeeds if the words are symbols of an enum
            edition::non_finite_options(&proto, true);
        }
        places_ = places.get();
        file = file ? file : pool_.BuildFileCollectingErrors(proto, this);
        places_ = nullptr;
        if (!file)
            refuse("is refused by libprotobuf");
        open_.erase(name);
        return file;
    }

    void import(const std::string &name, int line, int column)
    {
        if (alone_ || pool_.FindFileByName(name))
            return;
        // Like the built-in files, a standard file takes precedence over a supplied one.
        struct slice text = proto_standard_file(slice_of(name.data(), name.size()));
        if (!text.p && files_.count(name) == 0)
            refuse("imports \"" + name + "\", which is not among the references", false, line,
                   column);
        read_file(name, text.p ? text : files_.at(name));
    }

    static struct slice trimmed(struct slice s)
    {
        while (s.n > 0 && s.p[s.n - 1] <= ' ')
            s.n--;
        return s;
    }

    std::unique_ptr<Places> parse(struct slice text, pb::FileDescriptorProto *proto, int *edition)
    {
        (void)text_take_mark(&text); // schemas also arrive through the registry
        check_tokens(text);
        std::string rewritten;
        try {
            pb::io::ArrayInputStream input(text.p, static_cast<int>(text.n));
            pb::io::Tokenizer tokens(&input, this);
            bool has_sign = text.n > 0 && (memmem(text.p, text.n, "-inf", 4) ||
                                           memmem(text.p, text.n, "-nan", 4));
            *edition = edition::rewrite(&tokens, has_sign, &rewritten);
        } catch (const edition::Invalid &e) {
            refuse(e, nullptr);
        }
        if (!rewritten.empty())
            text = slice_of(rewritten.data(), rewritten.size());
        pb::io::ArrayInputStream input(text.p, static_cast<int>(text.n));
        pb::io::Tokenizer tokens(&input, this);
        pb::compiler::Parser parser;
        auto places = std::make_unique<Places>();
        parser.RecordErrorsTo(this);
        parser.RecordSourceLocationsTo(places.get());
        if (!parser.Parse(&tokens, proto) || failed_)
            refuse("is no .proto text");
        proto->clear_source_code_info();
        return places;
    }

    [[noreturn]] void refuse_parts()
    {
        refuse("has more than " + std::to_string(PROTO_PARTS_MAX) +
                   " fields, symbols, types and options, with all that it imports",
               true);
    }

    // Uses the parser's own tokenizer, so that both see the same brackets.
    void check_tokens(struct slice text)
    {
        pb::io::ArrayInputStream input(text.p, static_cast<int>(text.n));
        pb::io::Tokenizer tokens(&input, this);
        int depth = 0;
        int parts = 0;
        while (tokens.Next() && !failed_) {
            const std::string &token = tokens.current().text;
            if (tokens.current().type != pb::io::Tokenizer::TYPE_SYMBOL)
                continue;
            if ((token == ";" || token == "," || token == "{") && ++parts > PROTO_PARTS_MAX)
                refuse_parts();
            if (token == "{" || token == "[" || token == "<" || token == "(")
                depth++;
            else if (depth > 0 && (token == "}" || token == "]" || token == ">" || token == ")"))
                depth--;
            if (depth > PROTO_SCHEMA_DEPTH_MAX)
                refuse("nests deeper than " + std::to_string(PROTO_SCHEMA_DEPTH_MAX), true,
                       tokens.current().line, tokens.current().column);
        }
        if (failed_)
            throw Refused();
    }

    // Limits the number of messages, fields, symbols and options, because libprotobuf scans some
    // lists once for each of their items.
    void check_parts(const pb::Message &m, int depth)
    {
        std::vector<const pb::FieldDescriptor *> fields;
        const pb::Reflection *values = m.GetReflection();
        if (depth > PROTO_SCHEMA_DEPTH_MAX + 8) // allows for fields and their options
            refuse("nests deeper than " + std::to_string(PROTO_SCHEMA_DEPTH_MAX), true);
        if (++parts_ > PROTO_PARTS_MAX)
            refuse_parts();
        if (auto *option = dynamic_cast<const pb::UninterpretedOption *>(&m))
            check_tokens(
                slice_of(option->aggregate_value().data(),
                         option->aggregate_value().size())); // a descriptor stores it as text
        values->ListFields(m, &fields);
        for (const pb::FieldDescriptor *f : fields) {
            if (f->cpp_type() != pb::FieldDescriptor::CPPTYPE_MESSAGE)
                continue;
            if (!f->is_repeated()) {
                check_parts(values->GetMessage(m, f), depth + 1);
                continue;
            }
            int n = values->FieldSize(m, f);
            if (n > PROTO_RANGES_MAX && f->name().find("_range") != std::string::npos)
                refuse("a type has more than " + std::to_string(PROTO_RANGES_MAX) +
                           " reserved ranges, or ranges for extensions",
                       true);
            for (int i = 0; i < n; i++)
                check_parts(values->GetRepeatedMessage(m, f, i), depth + 1);
        }
    }

    const Files &files_;
    struct proto_text_error *error_;
    pb::DescriptorPool pool_;
    std::set<std::string> open_;
    std::string file_;
    const Places *places_ = nullptr;
    bool alone_;
    int parts_ = 0;
    bool failed_ = false;
};

// Lists each file after the files that it imports.
void add_files(const pb::FileDescriptor *file, std::set<const pb::FileDescriptor *> *seen,
               pb::FileDescriptorSet *out)
{
    if (!seen->insert(file).second)
        return;
    for (int i = 0; i < file->dependency_count(); i++)
        add_files(file->dependency(i), seen, out);
    pb::FileDescriptorProto *proto = out->add_file();
    file->CopyTo(proto);
    file->CopyJsonNameTo(proto);
    edition::restore(proto);
}

// ---- the normal form ----

// An imported type can be named in full or relative to the package. The normal form keeps the
// part that both share: in shop.v1, both shop.v2.Money and v2.Money become v2.Money.
const char imported[] = ".imported_.";

void normal_name(const std::string &package, std::string *name)
{
    size_t from = (*name)[0] == '.', in = 0;
    while (in < package.size()) {
        size_t end = std::min(package.find('.', in), package.size());
        if (name->compare(from, end - in + 1, package.substr(in, end - in) + '.') != 0)
            break;
        from += end - in + 1;
        in = end + 1;
    }
    *name = imported + name->substr(from);
}

// Returns libprotobuf's default for json_name.
std::string json_name(const std::string &name)
{
    std::string made;
    bool upper = false;
    for (char c : name) {
        if (c != '_')
            made += upper && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
        upper = c == '_';
    }
    return made;
}

void normal_field(const pb::FileDescriptor *file, const std::set<std::string> &known,
                  pb::FieldDescriptorProto *f)
{
    for (std::string *name : {f->has_type_name() ? f->mutable_type_name() : nullptr,
                              f->has_extendee() ? f->mutable_extendee() : nullptr}) {
        if (!name || known.count(*name) > 0 || name->compare(0, 17, ".google.protobuf.") == 0)
            continue;
        normal_name(file->package(), name);
        if (name == &f->type_name())
            f->clear_type(); // source text does not distinguish messages from enums
    }
    if (f->json_name() == json_name(f->name()))
        f->clear_json_name();
}

// Removes details that differ between equivalent forms of a schema.
void normalize(const pb::FileDescriptor *file, const std::set<std::string> &known, pb::Message *m)
{
    std::vector<const pb::FieldDescriptor *> fields;
    const pb::Reflection *values = m->GetReflection();
    if (auto *f = dynamic_cast<pb::FieldDescriptorProto *>(m))
        normal_field(file, known, f);
    values->ListFields(*m, &fields);
    for (const pb::FieldDescriptor *f : fields) {
        if (f->name() == "uninterpreted_option")
            values->ClearField(m, f);
        else if (f->cpp_type() == pb::FieldDescriptor::CPPTYPE_MESSAGE && !f->is_repeated())
            normalize(file, known, values->MutableMessage(m, f));
        else if (f->cpp_type() == pb::FieldDescriptor::CPPTYPE_MESSAGE)
            for (int i = 0; i < values->FieldSize(*m, f); i++)
                normalize(file, known, values->MutableRepeatedMessage(m, f, i));
    }
}

void add_names(const pb::Descriptor *m, std::set<std::string> *known)
{
    known->insert("." + m->full_name());
    for (int i = 0; i < m->enum_type_count(); i++)
        known->insert("." + m->enum_type(i)->full_name());
    for (int i = 0; i < m->nested_type_count(); i++)
        add_names(m->nested_type(i), known);
}

std::string normal_text(const pb::FileDescriptor *file)
{
    pb::FileDescriptorProto proto;
    std::set<std::string> known;
    for (int i = 0; i < file->enum_type_count(); i++)
        known.insert("." + file->enum_type(i)->full_name());
    for (int i = 0; i < file->message_type_count(); i++)
        add_names(file->message_type(i), &known);
    file->CopyTo(&proto);
    normalize(file, known, &proto);
    pb::DescriptorPool pool(pb::DescriptorPool::generated_pool());
    pool.AllowUnknownDependencies();
    const pb::FileDescriptor *made = pool.BuildFile(proto);
    if (!made)
        throw Refused();
    std::string text = edition::text(made);
    for (size_t at = 0; (at = text.find(imported, at)) != std::string::npos;)
        text.erase(at, sizeof imported - 1);
    return text;
}

void write(const pb::FileDescriptor *file, enum proto_text_form form, struct bytes *out)
{
    std::string text;
    if (form == PROTO_TEXT_SET) {
        pb::FileDescriptorSet set;
        std::set<const pb::FileDescriptor *> seen;
        add_files(file, &seen, &set);
        text = set.SerializeAsString();
    } else if (form == PROTO_TEXT_PROTO) {
        text = edition::text(file);
    } else if (form == PROTO_TEXT_NORMAL) {
        text = normal_text(file);
    } else {
        pb::FileDescriptorProto proto;
        file->CopyTo(&proto);
        edition::restore(&proto);
        text = proto.SerializeAsString();
    }
    struct slice made = slice_of(text.data(), text.size());
    if (form == PROTO_TEXT_BASE64)
        base64_add(out, made);
    else
        bytes_add_slice(out, made);
}

// A text can embed the files that it imports, each after a line "//// file NAME".
Files split(const struct proto_text *t, std::vector<std::string> *brought)
{
    static const char mark[] = "\n//// file ";
    Files files;
    std::string name = own_name;
    struct slice rest = t->text;
    for (size_t i = 0; i < t->refs_n; i++)
        files[std::string(reinterpret_cast<const char *>(t->refs[i].name.p), t->refs[i].name.n)] =
            t->refs[i].text;
    for (;;) {
        const void *at = rest.n > 0 ? memmem(rest.p, rest.n, mark, sizeof mark - 1) : nullptr;
        size_t n = at ? static_cast<size_t>(static_cast<const uint8_t *>(at) - rest.p) : rest.n;
        files[name] = slice_of(rest.p, n);
        if (!at)
            return files;
        rest = slice_of(rest.p + n + sizeof mark - 1, rest.n - n - (sizeof mark - 1));
        const void *line = memchr(rest.p, '\n', rest.n);
        n = line ? static_cast<size_t>(static_cast<const uint8_t *>(line) - rest.p) : rest.n;
        name.assign(reinterpret_cast<const char *>(rest.p), n);
        while (!name.empty() && name.back() <= ' ')
            name.pop_back();
        brought->push_back(name);
        n += line != nullptr;
        rest = slice_of(rest.p + n, rest.n - n);
    }
}

// The number of files is limited too, because imports are read recursively.
void refuse_size(struct proto_text_error *error)
{
    error->limit = true;
    snprintf(error->message, sizeof error->message,
             "has more than %d bytes or %d references, all texts together", PROTO_SCHEMA_SIZE_MAX,
             PROTO_REFERENCES_MAX);
}

void read_text(const struct proto_text *t, enum proto_text_form form, struct bytes *out,
               struct proto_text_error *error)
{
    std::vector<std::string> brought;
    const Files files = split(t, &brought);
    bool normal = form == PROTO_TEXT_NORMAL;
    if (files.size() > PROTO_REFERENCES_MAX + 1) {
        refuse_size(error);
        throw Refused();
    }
    size_t steps = 0;
    for (auto file = files.begin(); t->bounded && file != files.end(); ++file)
        if (!Reader(files, true, error).weigh(file->first, &steps))
            *error = {};
    Reader reader(files, normal, error);
    write(reader.read(own_name), form, out);
    std::sort(brought.begin(), brought.end());
    for (const std::string &name : brought) {
        if (!normal)
            break;
        if (proto_standard_file(slice_of(name.data(), name.size())).p)
            continue; // it is not used
        Reader other(files, true, error);
        bytes_printf(out, "\n//// file %s\n", name.c_str());
        write(other.read(name), form, out);
    }
}

} // namespace

extern "C" bool proto_text_read(const struct proto_text *t, enum proto_text_form form,
                                struct bytes *out, struct proto_text_error *error)
{
    *error = {};
    size_t size = t->text.n;
    for (size_t i = 0; i < t->refs_n; i++)
        size += t->refs[i].text.n;
    if (size > PROTO_SCHEMA_SIZE_MAX || t->refs_n > PROTO_REFERENCES_MAX) {
        refuse_size(error);
        return false;
    }
    try {
        read_text(t, form, out, error);
        return true;
    } catch (const Refused &) {
    } catch (const edition::Invalid &e) {
        snprintf(error->message, sizeof error->message, "%s", e.message.c_str());
    } catch (const std::exception &e) { // libprotobuf's own checks
        snprintf(error->message, sizeof error->message, "libprotobuf: %s", e.what());
    }
    return false;
}
