#include "policy/trace/id_headers.h"

enum header_kind id_header_kind(struct slice name)
{
    static const struct {
        char name[20];
        enum header_kind kind;
    } known[] = {
        {"traceparent", HEADER_ID},
        {"cetraceparent", HEADER_ID},
        {"correlationid", HEADER_ID},
        {"xcorrelationid", HEADER_ID},
        {"ceid", HEADER_ID},
        {"cecorrelationid", HEADER_ID},
        {"xrequestid", HEADER_ID},
        {"kafkacorrelationid", HEADER_ID},
        {"requestid", HEADER_ID},
        {"b3", HEADER_TRACE},
        {"xb3traceid", HEADER_TRACE},
        {"ubertraceid", HEADER_TRACE},
        {"xamzntraceid", HEADER_TRACE},
        {"awstraceheader", HEADER_TRACE},
        {"sentrytrace", HEADER_TRACE},
        {"xdatadogtraceid", HEADER_DATADOG},
        {"xdatadogtags", HEADER_DATADOG_TAGS},
    };
    for (size_t i = 0; name.n && i < sizeof known / sizeof *known; i++)
        if ((name.p[0] | 0x20) == known[i].name[0] &&
            field_names_alike(name, slice_str(known[i].name)))
            return known[i].kind;
    return HEADER_OTHER;
}
