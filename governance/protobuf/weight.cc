#include "protobuf/weight.h"
#include "protobuf/limits.h"

#include <algorithm>
#include <vector>

namespace pb = google::protobuf;

// Counts the ranges that overlap `first` to `last`. An enum's ranges include their end (`closed`).
template <typename Ranges>
static size_t overlaps(const Ranges &ranges, int first, int last, bool closed)
{
    size_t n = 0;
    for (const auto &range : ranges)
        n += range.start() <= last && (first < range.end() || (closed && first == range.end()));
    return n;
}

// Counts the errors that libprotobuf would report, up to `most`: one for each number that lies in
// a range, and one for each pair of overlapping ranges.
template <typename Parts, typename Ranges, typename Others>
static size_t conflicts(const Parts &parts, const Ranges &ranges, const Others &others, bool closed,
                        size_t most)
{
    size_t n = 0;
    for (int i = 0; i < parts.size() && n <= most; i++)
        n += overlaps(ranges, parts[i].number(), parts[i].number(), closed);
    for (int i = 0; i < ranges.size() && n <= most; i++) {
        int first = ranges[i].start(),
            last = std::max(first, ranges[i].end() - (!closed && ranges[i].end() > 0));
        n += std::max<size_t>(overlaps(ranges, first, last, closed), 1) - 1; // excluding itself
        n += closed ? 0 : overlaps(others, first, last, closed);
    }
    return n;
}

// libprotobuf builds the full name of each element, and repeats it in each error.
size_t proto_weight(const pb::Message &m, size_t scope_bytes)
{
    enum { ERROR_STEPS = 200, CONFLICTS_MAX = PROTO_COMPILE_STEPS / ERROR_STEPS };
    std::vector<const pb::FieldDescriptor *> fields;
    const pb::Reflection *values = m.GetReflection();
    size_t errors = 0;
    if (const auto *type = dynamic_cast<const pb::DescriptorProto *>(&m)) {
        scope_bytes += type->name().size();
        errors = conflicts(type->field(), type->reserved_range(), type->extension_range(), false,
                           CONFLICTS_MAX) +
                 conflicts(type->field(), type->extension_range(), type->reserved_range(), false,
                           CONFLICTS_MAX);
    } else if (const auto *symbols = dynamic_cast<const pb::EnumDescriptorProto *>(&m)) {
        scope_bytes += symbols->name().size();
        errors = conflicts(symbols->value(), symbols->reserved_range(), symbols->reserved_range(),
                           true, CONFLICTS_MAX);
    } else if (const auto *service = dynamic_cast<const pb::ServiceDescriptorProto *>(&m)) {
        scope_bytes += service->name().size();
    }
    size_t steps = scope_bytes + errors * (ERROR_STEPS + scope_bytes);
    values->ListFields(m, &fields);
    for (const pb::FieldDescriptor *f : fields) {
        if (f->cpp_type() != pb::FieldDescriptor::CPPTYPE_MESSAGE)
            continue;
        if (!f->is_repeated())
            steps += proto_weight(values->GetMessage(m, f), scope_bytes);
        for (int i = 0; f->is_repeated() && i < values->FieldSize(m, f); i++)
            steps += proto_weight(values->GetRepeatedMessage(m, f, i), scope_bytes);
    }
    return steps;
}
