/* Compiles the values of state.def and messages.def, with their irregular fields. */
#include "catalogue/values.h"

#include "catalogue/erasure/erasure_receipts.h"
#include "catalogue/erasure/erasure_rows.h"
#include "catalogue/erasure/erasure_site.h"
#include "catalogue/erasure/record_search.h"
#include "catalogue/partition.h"
#include "catalogue/replies/relations.h"
#include "catalogue/request_wire.h"
#include "catalogue/schemas/subject.h"
#include "catalogue/standby/audit_copies.h"
#include "catalogue/standby/checkpoint.h"
#include "catalogue/standby/site_lease.h"
#include "catalogue/standby/site_page.h"
#include "catalogue/webhooks/webhooks.h"

#include "catalogue/coder_fields.h"

enum { NAMES_MAX = 1000, CONFIGS_MAX = 1000, VIOLATION_TEXT_MAX = 1024 };

/* A flag, and the ID if it differs from `usual` or that is NULL. */
static void code_other_id(struct coder *c, struct topic_id *id, const struct topic_id *usual)
{
    if (code_uint(c, !usual || memcmp(id, usual, sizeof *id) != 0, 1))
        (void)code_buffer(c, id, sizeof *id, sizeof *id, sizeof *id);
    else if (coder_reads(c) && usual)
        *id = *usual;
}

static void code_violations(struct coder *c, struct document_errors *all)
{
    char code[VIOLATION_TEXT_MAX], pointer[VIOLATION_TEXT_MAX], detail[VIOLATION_TEXT_MAX];
    for (size_t i = 0, n = code_count(c, all->n, CATALOGUE_VIOLATIONS_MAX); i < n; i++) {
        code_string(c, c->out ? all->item[i].code : code, sizeof code);
        code_string(c, c->out ? all->item[i].pointer : pointer, sizeof pointer);
        code_string(c, c->out ? all->item[i].detail : detail, sizeof detail);
        if (coder_reads(c))
            document_errors_copy(all, code, pointer, detail);
    }
}

#include "catalogue/messages.def"
