#include "protobuf/edition.h"

#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/unknown_field_set.h>

#include <cmath>
#include <cstring>
#include <functional>
#include <map>
#include <vector>

namespace pb = google::protobuf;
using Token = pb::io::Tokenizer::Token;

namespace edition
{
namespace
{

enum { PROTO3 = 999, EDITION_2023 = 1000, EDITION_2024 = 1001 }; // google.protobuf.Edition
enum { FILE_EDITION = 14 };                                      // in FileDescriptorProto

// Unknown fields of options that exist only between lower and restore. WAS holds a file's edition,
// or marks a field as proto3_optional. SHOWN holds a feature as text, for DebugString.
enum { WAS = 536870001, SHOWN = 536870002 };

struct Setting {
    const char *name;
    int number;
    const char *values[10]; // indexed by number; null or empty if unused
};

// Those without a number are dropped, as protoc drops them from descriptors.
const Setting features[] = {
    {"field_presence", 1, {"", "EXPLICIT", "IMPLICIT", "LEGACY_REQUIRED"}},
    {"enum_type", 2, {"", "OPEN", "CLOSED"}},
    {"repeated_field_encoding", 3, {"", "PACKED", "EXPANDED"}},
    {"utf8_validation", 4, {"", "", "VERIFY", "NONE"}},
    {"message_encoding", 5, {"", "LENGTH_PREFIXED", "DELIMITED"}},
    {"json_format", 6, {"", "ALLOW", "LEGACY_BEST_EFFORT"}},
    {"enforce_naming_style", 0, {"", "STYLE2024", "STYLE_LEGACY"}},
    {"default_symbol_visibility", 0, {"", "EXPORT_ALL", "EXPORT_TOP_LEVEL", "LOCAL_ALL", "STRICT"}},
};

// The number of `features` in each kind of options.
const struct {
    const char *kind;
    int number;
} features_fields[] = {
    {"FileOptions", 50},    {"MessageOptions", 12}, {"FieldOptions", 21},
    {"OneofOptions", 1},    {"EnumOptions", 7},     {"EnumValueOptions", 2},
    {"ServiceOptions", 34}, {"MethodOptions", 35},  {"ExtensionRangeOptions", 50},
};

// None of these affects values. Those without a number are read only by compilers, and are dropped.
const struct {
    const char *kind;
    Setting setting;
} newer_options[] = {
    {"FieldOptions", {"debug_redact", 16, {"false", "true"}}},
    {"FieldOptions",
     {"retention", 17, {"RETENTION_UNKNOWN", "RETENTION_RUNTIME", "RETENTION_SOURCE"}}},
    {"FieldOptions",
     {"targets",
      19,
      {"TARGET_TYPE_UNKNOWN", "TARGET_TYPE_FILE", "TARGET_TYPE_EXTENSION_RANGE",
       "TARGET_TYPE_MESSAGE", "TARGET_TYPE_FIELD", "TARGET_TYPE_ONEOF", "TARGET_TYPE_ENUM",
       "TARGET_TYPE_ENUM_ENTRY", "TARGET_TYPE_SERVICE", "TARGET_TYPE_METHOD"}}},
    {"FieldOptions", {"edition_defaults", 0, {}}},
    {"FieldOptions", {"feature_support", 0, {}}},
    {"EnumValueOptions", {"debug_redact", 3, {"false", "true"}}},
    {"EnumValueOptions", {"feature_support", 0, {}}},
    {"MessageOptions", {"deprecated_legacy_json_field_conflicts", 11, {"false", "true"}}},
    {"EnumOptions", {"deprecated_legacy_json_field_conflicts", 6, {"false", "true"}}},
    {"ExtensionRangeOptions", {"declaration", 0, {}}},
    {"ExtensionRangeOptions", {"verification", 0, {}}},
};

int features_field(const std::string &kind)
{
    for (const auto &field : features_fields)
        if (kind == field.kind)
            return field.number;
    throw Invalid{kind + " cannot have features", nullptr, -1, 0};
}

bool has_value(const Setting &s, uint64_t v)
{
    return v < sizeof s.values / sizeof *s.values && s.values[v] && s.values[v][0] != '\0';
}

// Calls `each` for the file and every element in it. Nesting is bounded by text.cc.
void visit(pb::Message *m, const std::function<void(pb::Message *)> &each)
{
    std::vector<const pb::FieldDescriptor *> fields;
    const pb::Reflection *values = m->GetReflection();
    each(m);
    values->ListFields(*m, &fields);
    for (const pb::FieldDescriptor *f : fields)
        if (f->is_repeated() && f->cpp_type() == pb::FieldDescriptor::CPPTYPE_MESSAGE)
            for (int i = 0; i < values->FieldSize(*m, f); i++)
                visit(values->MutableRepeatedMessage(m, f, i), each);
}

// Returns nullptr if the element has no options.
pb::Message *options_of(pb::Message *element)
{
    const pb::FieldDescriptor *f = element->GetDescriptor()->FindFieldByName("options");
    const pb::Reflection *values = element->GetReflection();
    return f && values->HasField(*element, f) ? values->MutableMessage(element, f) : nullptr;
}

pb::UnknownFieldSet *unknown_of(pb::Message *m)
{
    return m->GetReflection()->MutableUnknownFields(m);
}

// Returns 0 if the field is absent.
uint64_t number_in(const pb::UnknownFieldSet &set, int number)
{
    uint64_t found = 0;
    for (int i = 0; i < set.field_count(); i++)
        if (set.field(i).number() == number && set.field(i).type() == pb::UnknownField::TYPE_VARINT)
            found = set.field(i).varint();
    return found;
}

uint64_t lowered_from(const pb::FileOptions &options)
{
    return number_in(options.unknown_fields(), WAS);
}

uint64_t value_of(const Setting &s, const std::string &word, const pb::Message *option)
{
    std::string known;
    for (size_t i = 0; i < sizeof s.values / sizeof *s.values; i++) {
        if (!has_value(s, i))
            continue;
        if (s.values[i] == word)
            return i;
        known.append(known.empty() ? "" : ", ").append(s.values[i]);
    }
    throw Invalid{std::string(s.name) + " must be one of " + known, option, -1, 0};
}

void set_feature(const std::string &name, const std::string &word, const pb::Message *option,
                 pb::UnknownFieldSet *out)
{
    for (const Setting &s : features) {
        if (name == s.name) {
            uint64_t value = value_of(s, word, option);
            if (s.number > 0)
                out->AddVarint(s.number, value);
            return;
        }
    }
    throw Invalid{"there is no feature " + name, option, -1, 0};
}

struct Silent final : pb::io::ErrorCollector {
    void AddError(int, int, const std::string &) override {}
};

// `features.NAME = VALUE`, or `features = { NAME: VALUE ... }`. The features of programming
// languages, such as features.(pb.go), do not affect values and are dropped.
void read_features(const pb::UninterpretedOption &option, pb::UnknownFieldSet *out)
{
    if (option.name_size() > 1) {
        if (!option.name(1).is_extension())
            set_feature(option.name(1).name_part(), option.identifier_value(), &option, out);
        return;
    }
    const std::string &text = option.aggregate_value();
    pb::io::ArrayInputStream input(text.data(), static_cast<int>(text.size()));
    Silent silent; // the file's tokenizer has already accepted this text
    pb::io::Tokenizer tokens(&input, &silent);
    std::string name;
    for (int depth = 0; tokens.Next();) {
        const Token &t = tokens.current();
        if (t.type == pb::io::Tokenizer::TYPE_SYMBOL)
            depth += (strchr("{[<", t.text[0]) != nullptr) - (strchr("}]>", t.text[0]) != nullptr);
        if (depth > 0 || t.type != pb::io::Tokenizer::TYPE_IDENTIFIER)
            continue;
        if (!name.empty())
            set_feature(name, t.text, &option, out);
        name = name.empty() ? t.text : "";
    }
}

// Moves the options that the parser left uninterpreted, and that the pool would reject, to unknown
// fields.
void interpret(pb::Message *options, bool is_edition)
{
    const std::string &kind = options->GetDescriptor()->name();
    const pb::FieldDescriptor *f =
        options->GetDescriptor()->FindFieldByName("uninterpreted_option");
    const pb::Reflection *values = options->GetReflection();
    pb::UnknownFieldSet set;
    int n = values->FieldSize(*options, f), kept = 0;
    for (int i = 0; i < n; i++) {
        const auto &option = dynamic_cast<const pb::UninterpretedOption &>(
            values->GetRepeatedMessage(*options, f, i));
        bool built_in = option.name_size() > 0 && !option.name(0).is_extension();
        const std::string name = built_in ? option.name(0).name_part() : "";
        const Setting *newer = nullptr;
        for (const auto &known : newer_options)
            newer = kind == known.kind && name == known.setting.name ? &known.setting : newer;
        if (name == "features" && !is_edition)
            throw Invalid{"features need an edition: begin with edition = \"2023\"", &option, -1,
                          0};
        if (name == "features")
            read_features(option, &set);
        else if (!newer)
            values->SwapElements(options, f, kept++, i);
        else if (newer->number > 0)
            unknown_of(options)->AddVarint(newer->number,
                                           value_of(*newer, option.identifier_value(), &option));
    }
    for (int i = kept; i < n; i++)
        values->RemoveLast(options, f);
    if (!set.empty())
        set.SerializeToString(unknown_of(options)->AddLengthDelimited(features_field(kind)));
}

// Leaves one FeatureSet in the options, with the known features in order, and adds their text.
void settle_features(pb::Message *options)
{
    int number = features_field(options->GetDescriptor()->name());
    pb::UnknownFieldSet *all = unknown_of(options), given, known;
    std::string bytes;
    for (int i = 0; i < all->field_count(); i++)
        if (all->field(i).number() == number &&
            all->field(i).type() == pb::UnknownField::TYPE_LENGTH_DELIMITED)
            bytes += all->field(i).length_delimited();
    all->DeleteByNumber(number);
    if (!given.ParseFromString(bytes))
        throw Invalid{"has features that cannot be decoded", nullptr, -1, 0};
    for (const Setting &s : features) {
        uint64_t v = number_in(given, s.number);
        if (!has_value(s, v))
            continue;
        known.AddVarint(s.number, v);
        all->AddLengthDelimited(SHOWN, std::string("features.") + s.name + " = " + s.values[v]);
    }
    if (!known.empty())
        known.SerializeToString(all->AddLengthDelimited(number));
}

// As protoc does, gives the key and the value of a map the features of its field.
void share_with_entries(pb::DescriptorProto *m)
{
    std::map<std::string, const pb::FieldDescriptorProto *> by_type;
    for (const pb::FieldDescriptorProto &f : m->field())
        by_type[f.type_name()] = &f;
    for (pb::DescriptorProto &entry : *m->mutable_nested_type()) {
        auto map = by_type.find(entry.name());
        if (!entry.options().map_entry() || map == by_type.end())
            continue;
        for (const pb::UninterpretedOption &o : map->second->options().uninterpreted_option())
            if (o.name(0).name_part() == "features" && !o.name(0).is_extension())
                for (pb::FieldDescriptorProto &f : *entry.mutable_field())
                    *f.mutable_options()->add_uninterpreted_option() = o;
    }
}

void check_field(const pb::FieldDescriptorProto &f)
{
    if (f.proto3_optional() || f.label() == pb::FieldDescriptorProto::LABEL_REQUIRED)
        throw Invalid{"editions have no labels optional and required; use features.field_presence",
                      &f, -1, 0};
    if (f.type() == pb::FieldDescriptorProto::TYPE_GROUP)
        throw Invalid{"editions have no groups; use features.message_encoding = DELIMITED", &f, -1,
                      0};
}

// A file that defines a language's features extends a message that this libprotobuf lacks.
void drop_feature_extensions(pb::RepeatedPtrField<pb::FieldDescriptorProto> *list)
{
    for (int i = list->size(); i-- > 0;) {
        const std::string &of = list->Get(i).extendee();
        if (of == "google.protobuf.FeatureSet" || of == ".google.protobuf.FeatureSet") {
            list->DeleteSubrange(i, 1);
        }
    }
}

// Whether token i is the sign in `OPTION = -inf` or `OPTION = -nan`. The parser accepts these only
// for `default`.
bool negates_word(const std::vector<Token> &all, size_t i)
{
    return i > 1 && i + 1 < all.size() && all[i].text == "-" && all[i - 1].text == "=" &&
           all[i - 2].text != "default" && (all[i + 1].text == "inf" || all[i + 1].text == "nan");
}

// Returns the text that replaces token i for the parser. Its statement begins at token `start`.
std::string replacement(const std::vector<Token> &all, size_t start, size_t i, int number)
{
    const Token &t = all[i];
    const std::string &first = all[start].text, next = i + 1 < all.size() ? all[i + 1].text : "";
    if (negates_word(all, i) && next == "nan")
        return " ";
    if (i > 0 && negates_word(all, i - 1) && t.text == "inf")
        return "1e999";
    if (number == 0 || t.type != pb::io::Tokenizer::TYPE_IDENTIFIER)
        return t.text;
    bool listed = i == start + 1 || (i > start && all[i - 1].text == ",");
    if (first == "reserved" && listed && (next == "," || next == ";"))
        return '"' + t.text + '"';
    bool visibility = i == start && (first == "export" || first == "local") &&
                      (next == "message" || next == "enum");
    bool for_options = first == "import" && i == start + 1 && t.text == "option";
    return number >= EDITION_2024 && (visibility || for_options) ? "" : t.text;
}

void replace_all(std::string *text, const std::string &what, const std::string &with)
{
    std::string made;
    size_t from = 0;
    for (size_t at; (at = text->find(what, from)) != std::string::npos; from = at + what.size())
        made.append(*text, from, at - from).append(with);
    *text = made.append(*text, from);
}

// Extensions by which DebugString prints SHOWN, as (.shown_.FieldOptions) = "features...".
void define_shown(const pb::DescriptorPool *pool)
{
    pb::FileDescriptorProto file;
    file.set_name("writ/shown features.proto");
    file.set_package("shown_");
    file.add_dependency("google/protobuf/descriptor.proto");
    for (const auto &field : features_fields) {
        pb::FieldDescriptorProto *f = file.add_extension();
        f->set_name(field.kind);
        f->set_extendee(std::string(".google.protobuf.") + field.kind);
        f->set_number(SHOWN);
        f->set_label(pb::FieldDescriptorProto::LABEL_REPEATED);
        f->set_type(pb::FieldDescriptorProto::TYPE_STRING);
    }
    if (!pool->FindFileByName(file.name()))
        const_cast<pb::DescriptorPool *>(pool)->BuildFile(file);
}

// Converts a line of DebugString to the syntax of editions.
std::string edition_line(std::string line)
{
    static const char mark[] = "(.shown_.";
    size_t begin = std::min(line.find_first_not_of(' '), line.size());
    if (line.compare(begin, 9, "optional ") == 0)
        line.erase(begin, 9);
    if (line.compare(begin, 10, "reserved \"") == 0)
        replace_all(&line, "\"", "");
    for (size_t at = 0; (at = line.find(mark, at)) != std::string::npos; at++) {
        size_t open = line.find('"', at), close = line.find('"', open + 1);
        if (open != std::string::npos && close != std::string::npos)
            line.erase(close, 1).erase(at, open + 1 - at);
    }
    return line;
}

// Replaces the first statement by that of proto3, whose grammar has fields without labels.
int take_edition(std::vector<Token> &all)
{
    std::string year;
    if (all.size() > 2 && all[1].text == "=" && all[2].type == pb::io::Tokenizer::TYPE_STRING)
        pb::io::Tokenizer::ParseString(all[2].text, &year);
    if (year != "2023" && year != "2024")
        throw Invalid{"the edition must be \"2023\" or \"2024\"", nullptr, all[0].line,
                      all[0].column};
    all[0].text = "syntax";
    all[2].text = "\"proto3\"";
    return year == "2023" ? EDITION_2023 : EDITION_2024;
}

} // namespace

bool non_finite_options(pb::FileDescriptorProto *file, bool convert)
{
    bool found = false;
    const auto check = [&](pb::Message *m) {
        auto *option = dynamic_cast<pb::UninterpretedOption *>(m);
        if (!option)
            return;
        bool is_inf = option->identifier_value() == "inf";
        bool is_word = is_inf || option->identifier_value() == "nan";
        found |= is_word || std::isinf(option->double_value());
        if (is_word && convert) {
            option->clear_identifier_value();
            option->set_double_value(is_inf ? INFINITY : NAN);
        }
    };
    visit(file, [&](pb::Message *element) {
        if (pb::Message *options = options_of(element))
            visit(options, check);
    });
    return found;
}

int rewrite(pb::io::Tokenizer *tokens, bool all_tokens, std::string *out)
{
    std::vector<Token> all;
    while (tokens->Next() && (all_tokens || !all.empty() || tokens->current().text == "edition"))
        all.push_back(tokens->current());
    int number = !all.empty() && all[0].text == "edition" ? take_edition(all) : 0;
    bool changes = number != 0;
    for (size_t i = 0; i < all.size() && !changes; i++)
        changes = negates_word(all, i);
    if (!changes)
        return 0;
    int line = 0, column = 0;
    for (size_t i = 0, start = 0; i < all.size(); i++) {
        for (; line < all[i].line; line++, column = 0)
            *out += '\n';
        out->append(static_cast<size_t>(std::max(all[i].column - column, 0)), ' ');
        *out += replacement(all, start, i, number);
        column = all[i].end_column;
        if (all[i].text == ";" || all[i].text == "{" || all[i].text == "}")
            start = i + 1;
    }
    return number;
}

void lower(pb::FileDescriptorProto *file, int number)
{
    bool parsed = number != 0;
    if (file->syntax() == "editions") {
        uint64_t given = number_in(file->unknown_fields(), FILE_EDITION);
        if (given != EDITION_2023 && given != EDITION_2024)
            throw Invalid{"the edition must be \"2023\" or \"2024\"", nullptr, -1, 0};
        number = static_cast<int>(given);
    }
    drop_feature_extensions(file->mutable_extension());
    visit(file, [&](pb::Message *element) {
        auto *m = dynamic_cast<pb::DescriptorProto *>(element);
        if (m && parsed)
            share_with_entries(m);
        auto *f = dynamic_cast<pb::FieldDescriptorProto *>(element);
        if (f && number)
            check_field(*f);
        pb::Message *options = options_of(element);
        if (!options)
            return;
        unknown_of(options)->DeleteByNumber(WAS);
        unknown_of(options)->DeleteByNumber(SHOWN);
        interpret(options, number != 0);
        if (number)
            settle_features(options);
    });
    if (number) {
        file->clear_syntax();
        unknown_of(file->mutable_options())->AddVarint(WAS, static_cast<uint64_t>(number));
    }
}

void lower_importer(pb::FileDescriptorProto *file, const pb::DescriptorPool &pool)
{
    bool imports = false;
    for (const std::string &name : file->dependency()) {
        const pb::FileDescriptor *other = pool.FindFileByName(name);
        imports |= other && lowered_from(other->options()) != 0;
    }
    if (!imports || lowered_from(file->options()) != 0 || file->syntax() != "proto3")
        return;
    file->clear_syntax();
    unknown_of(file->mutable_options())->AddVarint(WAS, PROTO3);
    visit(file, [](pb::Message *element) {
        auto *f = dynamic_cast<pb::FieldDescriptorProto *>(element);
        if (f && f->proto3_optional()) {
            f->clear_proto3_optional();
            unknown_of(f->mutable_options())->AddVarint(WAS, 1);
        }
    });
}

void restore(pb::FileDescriptorProto *file)
{
    uint64_t was = lowered_from(file->options());
    if (was == 0)
        return;
    file->set_syntax(was == PROTO3 ? "proto3" : "editions");
    if (was != PROTO3)
        unknown_of(file)->AddVarint(FILE_EDITION, was);
    visit(file, [](pb::Message *element) {
        pb::Message *options = options_of(element);
        if (!options)
            return;
        auto *f = dynamic_cast<pb::FieldDescriptorProto *>(element);
        if (f && number_in(*unknown_of(options), WAS) != 0)
            f->set_proto3_optional(true);
        unknown_of(options)->DeleteByNumber(WAS);
        unknown_of(options)->DeleteByNumber(SHOWN);
        if (options->ByteSizeLong() == 0)
            element->GetReflection()->ClearField(
                element, element->GetDescriptor()->FindFieldByName("options"));
    });
}

std::string text(const pb::FileDescriptor *file)
{
    uint64_t was = lowered_from(file->options());
    if (was == PROTO3) { // without its imports it is an ordinary proto3 file
        pb::FileDescriptorProto proto;
        pb::DescriptorPool pool(pb::DescriptorPool::generated_pool());
        pool.AllowUnknownDependencies();
        file->CopyTo(&proto);
        restore(&proto);
        const pb::FileDescriptor *alone = pool.BuildFile(proto);
        if (!alone)
            throw Invalid{"is not valid proto3", nullptr, -1, 0};
        return alone->DebugString();
    }
    if (was == 0)
        return file->DebugString();
    define_shown(file->pool());
    const std::string lowered = file->DebugString();
    std::string made = was == EDITION_2023 ? "edition = \"2023\";\n" : "edition = \"2024\";\n";
    for (size_t from = lowered.find('\n') + 1, end; from < lowered.size(); from = end + 1) {
        end = std::min(lowered.find('\n', from), lowered.size());
        made += edition_line(lowered.substr(from, end - from)) + '\n';
    }
    return made;
}

} // namespace edition
