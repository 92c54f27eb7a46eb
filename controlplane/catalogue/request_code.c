/* Requests and results as bytes: what a node forwards to the controller, and what comes back. */
#include "base/mem.h"

#include "base/check.h"
#include "catalogue/outcome.h"
#include "catalogue/request_wire.h"
#include "catalogue/values.h"

enum { REQUEST_FORMAT = 1, RESULT_FORMAT = 1 };

/* --- requests ------------------------------------------------------------------------------------
 */

/* A prune scope belongs to documents, which are not sent this way. Its place tells how the caller
 * came in and, on a second line, its reason. */
static void put_caller(const struct request *r, struct bytes *out)
{
    char text[CALLER_TEXT_BYTES];
    caller_write(&r->caller, text);
    bytes_printf(out, "%s\n%.*s", text, SLICE_FMT(r->reason));
}

static void get_caller(struct slice both, struct request *r)
{
    const uint8_t *end = both.n ? memchr(both.p, '\n', both.n) : NULL;
    size_t n = end ? (size_t)(end - both.p) : 0;
    if (end && caller_read(slice_of(both.p, n), &r->caller))
        r->reason = slice_of(end + 1, both.n - n - 1);
}

void request_encode_at(const struct request *r, enum view_level level, struct bytes *out)
{
    struct bytes caller = {0};
    ASSERT(request_can_be_forwarded(r));
    put_caller(r, &caller);
    struct request_message m = {(struct request *)r, request_to_wire(r), bytes_slice(&caller),
                                request_is_about_site(r), request_is_about_erasure(r)};
    bytes_add_u8(out, REQUEST_FORMAT);
    pack_u64(out, r->kind);
    pack_request(out, &m, level);
    bytes_free(&caller);
}

void request_encode(const struct request *r, struct bytes *out)
{
    request_encode_at(r, VIEW_LEVEL_LAST, out);
}

int request_decode(struct slice in, struct request **out, struct err *err)
{
    *out = NULL;
    if (in.n < 2 || in.p[0] != REQUEST_FORMAT)
        return err_set(err, ERR_INVALID,
                       "not a forwarded request that this version of writ can read");
    struct unpack u = unpack_of(slice_of(in.p + 1, in.n - 1));
    uint64_t kind = unpack_u64(&u);
    if (u.failed || kind >= REQUEST_KINDS)
        return err_set(err, ERR_INVALID, "a forwarded request of an unknown kind");
    struct request *r = request_new((enum request_kind)kind);
    struct request_message m = {
        .r = r, .has_site = request_is_about_site(r), .has_erasure = request_is_about_erasure(r)};
    (void)unpack_request(&u, &r->arena, &m);
    get_caller(m.caller, r);
    request_from_wire(r, m.w);
    if (!unpack_is_done(&u) || !request_can_be_forwarded(r)) {
        request_free(r);
        return err_set(err, ERR_INVALID, "a forwarded request is damaged");
    }
    *out = r;
    return 0;
}

/* --- results -------------------------------------------------------------------------------------
 */

void result_encode(const struct result *r, struct bytes *out)
{
    struct bytes partitions = {0};
    outcome_pack_partitions(r, &partitions);
    struct result_message m = {(struct result *)r, result_to_wire(r), bytes_slice(&partitions)};
    bytes_add_u8(out, RESULT_FORMAT);
    pack_result(out, &m, VIEW_LEVEL_FOURTH);
    bytes_free(&partitions);
}

int result_decode(enum request_kind kind, struct slice in, struct result **out, struct err *err)
{
    *out = NULL;
    if (in.n < 2 || in.p[0] != RESULT_FORMAT)
        return err_set(err, ERR_INVALID, "not a result that this version of writ can read");
    struct unpack u = unpack_of(slice_of(in.p + 1, in.n - 1));
    struct result *r = MEM_NEW(struct result);
    struct result_message m = {.r = r};
    (void)unpack_result(&u, NULL, &m);
    result_from_wire(r, kind, &m.w);
    if (!unpack_is_done(&u) || !outcome_unpack_partitions(m.partitions, r)) {
        result_free(r);
        mem_free(r);
        return err_set(err, ERR_INVALID, "a result is damaged");
    }
    *out = r;
    return 0;
}
