#include "catalogue/subject.h"

#include "base/mem.h"

struct request *request_new(enum request_kind kind)
{
    struct request *r = MEM_NEW(struct request);
    r->kind = kind;
    arena_init(&r->arena, 0);
    return r;
}

void request_prepare(struct request *r)
{
    if (r->kind == REQUEST_SUBJECT)
        subject_prepare(r->subject);
    for (size_t i = 0; i < r->documents_n; i++) {
        struct request_document *d = &r->documents[i];
        if (d->prepared || !d->document || d->document->kind != DOCUMENT_TOPIC)
            continue;
        d->prepared = prepared_new(d->document);
        prepared_compress(d->prepared);
    }
}

bool request_free_some(struct request *r, size_t documents)
{
    for (; documents && r->documents_n; documents--) {
        struct request_document *d = &r->documents[--r->documents_n];
        document_free(d->document);
        schema_unref(d->schema);
        prepared_free(d->prepared);
    }
    return r->documents_n > 0;
}

void request_free(struct request *r)
{
    if (!r)
        return;
    request_free_some(r, SIZE_MAX);
    mem_free(r->documents);
    if (r->subject)
        prepared_free(r->subject->prepared);
    arena_free(&r->arena);
    mem_free(r);
}

void result_free(struct result *r)
{
    bytes_free(&r->body);
    mem_free(r->partition);
    document_errors_free(&r->violations);
    *r = (struct result){0};
}
