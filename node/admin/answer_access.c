/* Reports the recent operations of this node's clients. */
#include "admin/ask.h"

#include "access/seen.h"
#include "base/codec.h"
#include "base/json_write.h"
#include "broker/broker.h"

int answer_seen(struct ask *a, struct broker *b, struct err *err)
{
    const struct access_seen *seen = broker_seen(b);
    struct access_seen_row row;
    (void)err;
    for (size_t at = 0; access_seen_next(seen, &at, &row);) {
        struct json_writer w;
        if (a->reply->body.n)
            bytes_add_u8(&a->reply->body, ',');
        json_writer_init(&w, &a->reply->body);
        json_begin_object(&w);
        json_member_text(&w, "principal", row.principal);
        if (row.issuer_groups.n) {
            char groups[ISSUER_GROUPS_TEXT_BYTES];
            issuer_groups_write(row.issuer_groups, groups);
            json_member_cstr(&w, "group_digests", groups);
        }
        json_member_cstr(&w, "operation", access_operation_name(row.need.operation));
        json_member_cstr(&w, "resource", access_resource_name(row.need.resource));
        json_member_string_if(&w, "name", row.name.p != NULL, row.name);
        json_member_text(&w, "host", row.host);
        json_member_int(&w, "times", (int64_t)row.times);
        json_member_time(&w, "last", row.last_ms);
        json_end_object(&w);
    }
    return 0;
}
