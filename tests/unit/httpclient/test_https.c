/* Blocking calls: which responses count as complete. */
#include "httpclient/https.h"
#include "httpclient/response.h"
#include "server.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { PATIENT_MS = 120000 };

static void expect(const char *path, int call_ms, int step_ms, int code, const char *text)
{
    struct https *h;
    struct bytes body = {0};
    struct err err = {0};
    int status = 0;
    assert_int_equal(https_new(server_url(""), NULL, &h, &err), 0);
    https_patience(h, call_ms, step_ms);
    int rc = https_call(h, "GET", path, SLICE_NULL, SLICE_NULL, 5, &status, &body, &err);
    if (rc != code || strstr(rc == 0 ? bytes_cstr(&body) : err.msg, text) == NULL)
        fail_msg("%s: %d, \"%s\", \"%s\"", path, rc, err.msg, bytes_cstr(&body));
    if (rc == 0) {
        assert_int_equal(status, 200);
        assert_int_equal(https_retry_after_s(h), strcmp(path, "/plain") == 0      ? 7
                                                 : strcmp(path, "/fraction") == 0 ? 1
                                                                                  : 0);
    }
    bytes_free(&body);
    https_free(h);
}

static void test_framings(void **state)
{
    (void)state;
    expect("/plain", 0, PATIENT_MS, 0, "hello");
    expect("/fraction", 0, PATIENT_MS, 0, "hello");
    expect("/chunks", 0, PATIENT_MS, 0, "hello");
    expect("/until-closed", 0, PATIENT_MS, 0, "hello");
    expect("/hint", 0, PATIENT_MS, 0, "hello");
}

static void test_incomplete_responses(void **state)
{
    (void)state;
    expect("/closes", 0, PATIENT_MS, ERR_UNAVAILABLE, "no response: it closed the connection");
    expect("/half-head", 0, PATIENT_MS, ERR_UNAVAILABLE, "no response");
    expect("/half-body", 0, PATIENT_MS, ERR_UNAVAILABLE, "the response was truncated");
    expect("/half-chunks", 0, PATIENT_MS, ERR_UNAVAILABLE, "the response was truncated");
    expect("/ssh", 0, PATIENT_MS, ERR_CORRUPT, "does not speak HTTP");
    expect("/long-head", 0, PATIENT_MS, ERR_CORRUPT, "the response headers are too long");
    expect("/echo", 0, PATIENT_MS, ERR_LIMIT, "a response of more than 5 bytes");
}

static void test_a_timeout_does_not_end_a_body(void **state)
{
    (void)state;
    expect("/stalls", 300, PATIENT_MS, ERR_UNAVAILABLE, "timed out");
    expect("/stalls", 0, 1000, ERR_UNAVAILABLE, "timed out");
}

static void test_an_invalid_chunk_size_does_not_end_a_body(void **state)
{
    struct bytes body = {0};
    int status;
    (void)state;
    expect("/size-letters", 0, PATIENT_MS, ERR_UNAVAILABLE, "the response was truncated");
    expect("/size-prefix", 0, PATIENT_MS, ERR_UNAVAILABLE, "the response was truncated");
    struct slice raw =
        SLICE_LIT("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0x2\r\nlo\r\n0\r\n\r\n");
    assert_int_equal(response_decode(raw, true, &status, &body), RESPONSE_MALFORMED);
    bytes_free(&body);
}

static bool has_arrived(void *before)
{
    return server_requests > *(int *)before;
}

static void test_a_call_can_be_stopped(void **state)
{
    struct https *h;
    struct bytes body = {0};
    struct err err;
    int status, before = server_requests;
    (void)state;
    assert_int_equal(https_new(server_url(""), NULL, &h, &err), 0);
    https_stopped(h, has_arrived, &before);
    assert_int_equal(
        https_call(h, "GET", "/silent", SLICE_NULL, SLICE_NULL, 5, &status, &body, &err),
        ERR_UNAVAILABLE);
    assert_non_null(strstr(err.msg, "canceled"));
    bytes_free(&body);
    https_free(h);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_framings), cmocka_unit_test(test_incomplete_responses),
        cmocka_unit_test(test_a_timeout_does_not_end_a_body),
        cmocka_unit_test(test_an_invalid_chunk_size_does_not_end_a_body),
        cmocka_unit_test(test_a_call_can_be_stopped)};
    return cmocka_run_group_tests(tests, server_start, server_stop);
}
