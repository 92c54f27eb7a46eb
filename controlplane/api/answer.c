#include "api/internal.h"

#include "api/problem.h"
#include "api/violations.h"
#include "base/check.h"
#include "base/omissions.h"

#include <stdio.h>

void api_response_free(struct api_response *r)
{
    bytes_free(&r->body);
    bytes_free(&r->cookie[0]);
    bytes_free(&r->cookie[1]);
    bytes_free(&r->topics_read);
}

void api_field(struct api_ctx *x, const char *name, const char *fmt, ...)
{
    ASSERT(x->resp->fields_n < sizeof x->resp->field / sizeof x->resp->field[0]);
    va_list ap;
    va_start(ap, fmt);
    size_t i = x->resp->fields_n++;
    x->resp->field[i].name = name;
    vsnprintf(x->resp->field[i].value, sizeof x->resp->field[i].value, fmt, ap);
    va_end(ap);
}

void api_json(struct api_ctx *x, int status, struct json_writer *w)
{
    x->resp->status = status;
    x->resp->content_type = "application/json";
    bytes_clear(&x->resp->body);
    json_writer_init(w, &x->resp->body);
}

void api_begin_list(struct api_ctx *x, struct json_writer *w)
{
    api_json(x, 200, w);
    json_begin_object(w);
    json_name(w, "items");
    json_begin_array(w);
}

void api_end_list(struct json_writer *w)
{
    json_end_array(w);
    json_name(w, "next");
    json_put_null(w);
    json_end_object(w);
}

static const char *title_of(int status)
{
    switch (status) {
    case 400:
        return "The request cannot be understood";
    case 401:
        return "A token is needed";
    case 403:
        return "Not allowed";
    case 404:
        return "Not found";
    case 405:
        return "Method not allowed";
    case 409:
        return "Conflict";
    case 412:
        return "Precondition failed";
    case 413:
        return "Too large";
    case 422:
        return "Refused by the rules";
    case 429:
        return "Too many attempts";
    case 501:
        return "Not built yet";
    case 503:
        return "Try again later";
    default:
        return "Failed";
    }
}

void api_begin_problem(struct api_ctx *x, int status, const char *code, struct slice detail,
                       struct json_writer *w)
{
    if (status == 503 || status == 429)
        api_field(x, "Retry-After", "%d", API_RETRY_AFTER_S);
    api_json(x, status, w);
    x->resp->content_type = "application/problem+json";
    json_begin_object(w);
    json_name(w, "type");
    json_put_cstr(w, arena_printf(x->arena, "urn:writ:problem:%s", code));
    json_name(w, "title");
    json_put_cstr(w, title_of(status));
    json_name(w, "status");
    json_put_int(w, status);
    json_name(w, "detail");
    json_put_string(w, detail);
    json_name(w, "code");
    json_put_cstr(w, code);
}

void api_problem(struct api_ctx *x, int status, const char *code, const char *fmt, ...)
{
    char detail[640];
    va_list ap;
    va_start(ap, fmt);
    vsnprintf(detail, sizeof detail, fmt, ap);
    va_end(ap);
    struct json_writer w;
    api_begin_problem(x, status, code, slice_str(detail), &w);
    json_end_object(&w);
}

/* The arguments are those of violations_write. */
static void put_errors(struct json_writer *w, const struct document_errors *errors, size_t skipped,
                       const struct result *r)
{
    struct omissions omitted = {0};
    json_name(w, "errors");
    violations_write(errors, skipped, r, w);
    omissions_add(&omitted, OMITTED_EXACTLY, "violations", SLICE_NULL, errors->omitted);
    omissions_write(&omitted, w);
    omissions_free(&omitted);
}

void api_problem_list(struct api_ctx *x, int status, const char *code, const char *detail,
                      const struct document_errors *errors)
{
    api_problem_list_with(x, status, code, detail, errors, &(struct result){0});
}

void api_problem_list_with(struct api_ctx *x, int status, const char *code, const char *detail,
                           const struct document_errors *errors, const struct result *r)
{
    struct document_errors all = {0};
    struct json_writer w;
    document_errors_append(&all, errors);
    document_errors_append(&all, &r->violations);
    api_begin_problem(x, status, code, slice_str(detail), &w);
    put_errors(&w, &all, errors->n, r);
    json_end_object(&w);
    document_errors_free(&all);
}

int api_status_of(enum err_code code, const char *reason)
{
    switch (code) {
    case ERR_OK:
        return 200;
    case ERR_INVALID:
        return 422;
    case ERR_NOT_FOUND:
        return 404;
    case ERR_CONFLICT:
        return strncmp(reason, "if-", 3) == 0 ? 412 : 409;
    case ERR_LIMIT:
        return 413;
    case ERR_UNSUPPORTED:
        return 501;
    case ERR_DENIED:
        return 403;
    case ERR_UNAVAILABLE:
        return 503;
    case ERR_CORRUPT:
    case ERR_IO:
        break;
    }
    return 500;
}

void api_problem_result(struct api_ctx *x, const struct result *r)
{
    const char *code = r->reason[0] ? r->reason : err_code_name(r->code);
    struct json_writer w;
    api_begin_problem(x, api_status_of(r->code, r->reason), code, slice_str(r->message), &w);
    json_name(&w, "catalogue_version");
    json_put_int(&w, (int64_t)r->version);
    if (r->violations.n)
        put_errors(&w, &r->violations, 0, r);
    json_end_object(&w);
}

void api_no_content(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    if (r->code)
        api_problem_result(x, r);
    else
        x->resp->status = 204;
}

void api_no_content_with_version(struct api_ctx *x, struct api_pending *p, const struct result *r)
{
    (void)p;
    if (r->code) {
        api_problem_result(x, r);
        return;
    }
    api_field(x, "Catalogue-Version", "%llu", (unsigned long long)r->version);
    x->resp->status = 204;
}
